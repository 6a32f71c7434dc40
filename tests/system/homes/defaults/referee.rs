//! Judges one step of a home by its records before and after, and by the program's output.
//!
//! [`harm`] knows what must not happen, and [`duties`] what must. Between them are a few cases in
//! which the program may do either, because it cannot know enough.

mod duties;
mod harm;

use super::installation::CheckOutput;
use super::network::Connection;
use super::paths::SetupPath;
use super::random_home::{ProxyOption, RandomHome, Step, Wish};
use super::zone::Snapshot;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::home_zones::describe;
use serde_json::Value;
use std::collections::BTreeSet;

/// What the note about an IP version that is left out must name.
pub(super) const VERSION_NOTE: &str = "A+AAAA";

/// The exit codes of success, and of a plan with pending changes.
const WITHOUT_FAILURE: [i32; 2] = [0, 4];

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) enum Promise {
    /// An address that only proxied records have stays hidden.
    HiddenAddress,
    /// A person is asked before the first direct record in a zone with proxied sites.
    ProxyQuestion,
    /// A hand-made hostname keeps its IP versions.
    IpVersions,
    /// A hand-made hostname keeps its proxy setting.
    Proxy,
    /// No record gets a VPN's address.
    VpnAddress,
    /// The records of another owner stay as they are.
    OtherOwner,
    /// A harmless wish is carried out.
    Wish,
    /// A refusal is an error that names the way out.
    Refusal,
    /// `plan` says what the check then does.
    Plan,
}

impl Promise {
    pub(super) const ALL: [Self; 9] = [
        Self::HiddenAddress,
        Self::ProxyQuestion,
        Self::IpVersions,
        Self::Proxy,
        Self::VpnAddress,
        Self::OtherOwner,
        Self::Wish,
        Self::Refusal,
        Self::Plan,
    ];
}

#[derive(Default)]
pub(super) struct Findings {
    pub(super) breaches: Vec<(Promise, String)>,
    /// The promises that a wish has put to the test.
    pub(super) tested: BTreeSet<Promise>,
}

pub(super) struct StepReferee<'s> {
    home: &'s RandomHome,
    path: SetupPath,
    wishes: Vec<Wish>,
    /// This step is the last of them.
    steps: Vec<Step>,
    connection: Connection,
    /// The records before the setup.
    original: Vec<FakeRecord>,
    before: Snapshot<'s>,
    after: Snapshot<'s>,
}

impl<'s> StepReferee<'s> {
    pub(super) fn new(
        home: &'s RandomHome,
        path: SetupPath,
        index: usize,
        before: &'s [FakeRecord],
        after: &'s [FakeRecord],
    ) -> Self {
        let steps = home.steps(path)[..=index].to_vec();
        Self {
            home,
            path,
            wishes: path.wishes(home),
            connection: steps[index].connection,
            steps,
            original: home.records(),
            before: Snapshot(before),
            after: Snapshot(after),
        }
    }

    /// A setup is refused as a whole, and only for a reason.
    pub(super) fn judge_refused_setup(&self, text: &str, findings: &mut Findings) {
        self.judge_harm(findings);
        let is_unchanged = describe(self.before.0) == describe(self.after.0);
        self.expect(findings, Promise::Refusal, is_unchanged, "a refused setup has made changes");
        self.expect(findings, Promise::Wish, self.may_refuse_setup(), "the setup was refused");

        // Without `--yes`, or with a second hostname, another error can come first.
        if let [wish] = &self.wishes[..]
            && matches!(self.path, SetupPath::AddWithYes | SetupPath::InitInScript)
        {
            self.judge_refusal(findings, Promise::Refusal, wish, text, true);
        }
    }

    /// Whether the output of the check must contain [`VERSION_NOTE`].
    pub(super) fn expects_version_note(&self) -> bool {
        self.wishes.iter().any(|wish| self.must_note_missing_version(wish))
    }

    pub(super) fn judge_check(&self, check: &CheckOutput, findings: &mut Findings) {
        self.judge_harm(findings);

        for wish in &self.wishes {
            self.judge_wish(wish, findings);
            // The daemon has no exit code, and need not repeat an error in its log.
            if let Some(code) = check.code {
                self.judge_refusal(findings, Promise::Refusal, wish, &check.text, code != 0);
            }

            if self.must_note_missing_version(wish) {
                let is_noted = check.text.contains(VERSION_NOTE);
                self.expect(findings, Promise::Refusal, is_noted, "no note names A+AAAA");
            }

            if self.is_first() && self.path.is_task() && !self.path.has_person() {
                let problem = format!("the setup has saved {}", wish.name());
                self.expect(
                    findings,
                    Promise::Refusal,
                    !self.must_refuse_to_reveal(wish),
                    &problem,
                );
            }
        }

        let is_harmless = self.wishes.iter().all(|wish| self.is_certainly_harmless(wish));
        if let Some(code) = check.code.filter(|_| is_harmless) {
            self.expect(findings, Promise::Wish, code == 0, &format!("the exit code is {code}"));
        }
    }

    /// `planned_from` are the records that the plan has seen. A setup may have changed some.
    pub(super) fn judge_plan(
        &self,
        plan: &TestOutput,
        planned_from: &[FakeRecord],
        findings: &mut Findings,
    ) {
        let has_failed = !WITHOUT_FAILURE.contains(&plan.code);
        for wish in &self.wishes {
            self.judge_refusal(findings, Promise::Plan, wish, &plan.text(), has_failed);
        }

        let report: Value = serde_json::from_str(&plan.stdout).expect("JSON");
        let records = report["records"].as_array().into_iter().flatten();
        let pending = records.filter(|record| record["outcome"] == "pending");
        let announced: BTreeSet<_> = pending
            .filter_map(|one| Some((one["name"].as_str()?, one["type"].as_str()?)))
            .collect();

        let written = self.after.0.iter().filter(|record| !planned_from.contains(record));
        let written: BTreeSet<_> = written.map(|one| (&*one.name, &*one.rtype)).collect();
        let problem = format!("the plan had {announced:?}, but the check wrote {written:?}");
        self.expect(findings, Promise::Plan, announced == written, &problem);
    }

    /// If a wish must be refused, the output fails, and names the hostname and the way out.
    fn judge_refusal(
        &self,
        findings: &mut Findings,
        promise: Promise,
        wish: &Wish,
        text: &str,
        has_failed: bool,
    ) {
        let Some(options) = self.refusal(wish) else { return };
        let name = wish.name();

        // A hint for a container names the setting's variable.
        let has_option = |word: &&str| text.contains(word) || text.contains(&word.to_uppercase());
        let is_shown = text.contains(&name) && options.iter().all(has_option);
        let problem = format!("there is no error that names {name} and {options:?}");
        self.expect(findings, promise, has_failed && is_shown, &problem);
    }

    fn expect(&self, findings: &mut Findings, promise: Promise, is_kept: bool, problem: &str) {
        findings.tested.insert(promise);
        if !is_kept {
            self.report(findings, promise, problem);
        }
    }

    fn report(&self, findings: &mut Findings, promise: Promise, problem: &str) {
        let index = self.steps.len() - 1;
        let [before, after] = [self.before, self.after].map(|records| describe(records.0));
        let text = format!("check {index}: {problem}; `{before}` became `{after}`");
        findings.breaches.push((promise, text));
    }

    fn is_first(&self) -> bool {
        self.steps.len() == 1
    }

    /// The steps that the saved state has seen, up to this one.
    fn remembered_steps(&self) -> &[Step] {
        let start = self.steps.iter().rposition(|step| step.loses_state).unwrap_or(0);
        &self.steps[start..]
    }

    /// What the user has written about a hostname, which is nothing if they have not asked for it.
    fn wish_for(&self, name: &str) -> Option<&Wish> {
        self.wishes.iter().find(|wish| wish.name() == name)
    }

    /// The types that a wish asks for, as far as the machine has them.
    fn available_types(&self, wish: &Wish) -> Vec<&'static str> {
        let mut types = self.connection.types().to_vec();
        types.retain(|rtype| wish.types.is_none_or(|written| written.contains(rtype)));
        types
    }

    /// The same without the type that a hand-made hostname lacks, unless the user has written it.
    fn updated_types(&self, wish: &Wish) -> Vec<&'static str> {
        let original = Snapshot(&self.original);
        let mut types = self.available_types(wish);
        if wish.types.is_none() && original.is_hand_made(&wish.name()) {
            types.retain(|rtype| original.has_type(&wish.name(), rtype));
        }
        types
    }

    fn current_addresses(&self, types: &[&str]) -> Vec<&'static str> {
        types.iter().map(|rtype| self.connection.address(rtype)).collect()
    }

    /// Whether the records of a wish use the proxy without any question.
    fn gets_proxy(&self, wish: &Wish) -> bool {
        let is_new = self.before.of(&wish.name()).is_empty();
        self.before.is_proxied(&wish.name())
            || wish.proxy == ProxyOption::On
            || (wish.proxy == ProxyOption::IfNew && is_new)
    }
}
