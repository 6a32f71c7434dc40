//! A person who runs an [errand] at a [terminal] or in the [web UI](web_ui), and gives random
//! answers. Cloudflare sometimes fails meanwhile. The referee judges each attempt by the person's
//! [choices], and each success also by its [result].

pub(super) mod choices;
pub(super) mod errand;
mod result;
mod terminal;
mod web_ui;

use super::entry::Entry;
use super::referee::LifeReferee;
use super::user::User;
use crate::homes::defaults::installation::Installation;
use choices::Choices;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::home_zones::describe;
use errand::{Errand, Place};
use result::{Report, Success};

/// The last request of an attempt that may fail. Few attempts make more.
const LAST_FAILING_REQUEST: u64 = 12;

pub(super) struct Person<'p, 'l> {
    user: &'p mut User,
    referee: &'p mut LifeReferee,
    installation: &'p mut Installation<'l>,
    random: Random,
}

/// The records and the configuration at one moment.
struct Situation {
    records: Vec<FakeRecord>,
    entries: Vec<Entry>,
}

impl<'p, 'l> Person<'p, 'l> {
    pub(super) async fn run_errand(
        errand: &Errand,
        user: &'p mut User,
        referee: &'p mut LifeReferee,
        installation: &'p mut Installation<'l>,
    ) {
        let mut person = Self { user, referee, installation, random: Random::new(errand.seed) };
        match errand.place {
            Place::Terminal => person.use_terminal(&errand.goal).await,
            Place::WebUi => person.use_web_ui(&errand.goal).await,
        }
    }

    /// Lets a random request of the next command or form fail.
    fn break_request(&mut self) {
        let number = 1 + self.random.below(LAST_FAILING_REQUEST);
        self.installation.note(format!("request {number} will fail"));
        self.installation.fail_request(usize::try_from(number).expect("a small number"));
    }

    fn situation(&self) -> Situation {
        Situation { records: self.installation.records(), entries: Entry::all(self.installation) }
    }

    /// Judges a command or a form. Only a success has a `report`.
    async fn end_attempt(
        &mut self,
        before: &Situation,
        choices: &Choices,
        report: Option<Report<'_>>,
    ) {
        if self.installation.has_daemon() {
            self.installation.wait_for_checks(1).await;
        }
        self.installation.fail_request(0);

        let after = self.situation();
        self.installation.note(format!("the zone is now `{}`", describe(&after.records)));

        self.user.adopt(choices, &after.entries);
        self.referee.judge_task(self.user, &choices.hostnames(), &before.records, &after.records);
        if let Some(report) = report {
            Success { report, choices, user: self.user, before, after: &after }.judge(self.referee);
        }
    }
}
