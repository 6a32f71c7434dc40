//! A month of life at home, with cron and with the daemon. The configuration, the rounds, the
//! scheduler, the saved state and the status are the real ones. The clock, the sources, the
//! providers and their name servers are simulated.
//!
//! [`home`] creates the events, and [`referee`] checks two things after every check and every
//! minute: each name has what the user asked for as soon as that is possible, and the status is
//! never green while a check could have known better.

mod home;
mod provider;
mod referee;

use dynflare::config::{self, ConfigArguments, Environment, SecretsToRead, Settings};
use dynflare_check::last_run::LastRunRecords;
use dynflare_check::{CheckFacts, close_single_run};
use dynflare_core::scheduler::{DetectionPath, RoundCause};
use dynflare_daemon::service::ServiceManager;
use dynflare_daemon::trigger::{Sentinel, SentinelAnswer};
use dynflare_daemon::{
    ConfigLoadResult, ConfigLoader, DaemonActions, DaemonDependencies, DaemonHost,
    LateResultSender, RoundEvent,
};
use dynflare_engine::confirm::{ConfirmationSettings, Resolvers};
use dynflare_engine::round::{Round, RoundMode, RoundOutcome};
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::{self, LoadedState, StateFile};
use dynflare_messages::clean::Cleaner;
use dynflare_net::BoxFuture;
use dynflare_provider::RequestBudgets;
use dynflare_report::event::LogEvent;
use dynflare_report::history_event::HistoryEvent;
use dynflare_report::status::DaemonStatus;
use dynflare_round_setup::RoundSetup;
use dynflare_testkit::deadline::LoopDeadline;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::length::length;
use home::{MonthHome, now};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::ready;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::{mpsc, watch};
use tokio::time::sleep;

const MINUTE: Duration = Duration::from_secs(60);

/// How many minutes are simulated. Only a long run has the whole month.
fn minutes() -> u64 {
    length(10, 30) * 24 * 60
}

/// The current configuration. The pool and the accounts are replaced in each round.
fn settings(home: &MonthHome) -> Settings {
    let account = |name: &str| {
        format!("[providers.{name}]\ntype = \"cloudflare\"\ntoken = \"{}\"\n", "0".repeat(40))
    };
    let text = format!(
        "version = 1\n\
         records = {:?}\n\
         sentinel = \"2m\"\n\
         panel = 3\n\
         pool = [\"akamai\", \"amazon\", \"ipify\"]\n\
         allow = [\"203.0.113.0/24\", \"198.51.100.0/24\", \"2001:db8::/32\"]\n\
         {}",
        home.lock().records(),
        provider::ACCOUNTS.map(account).concat(),
    );
    let file = (Path::new("dynflare.toml"), text.as_str());
    let loaded = config::load_text(
        &Environment::from_os([]),
        &ConfigArguments::default(),
        file,
        SecretsToRead::All,
    );
    loaded.expect("the configuration is valid").0
}

async fn month_with_cron(seed: u64) {
    let (home, folder) = (MonthHome::new(seed), Folder::new());
    let mut settings = settings(&home);
    let mut setup = RoundSetup::new(&settings, &RequestBudgets::new());
    let mut status = DaemonStatus::default();
    for minute in 0..minutes() {
        if minute > 0 && home.live_one_minute().contains(&home::RELOAD) {
            settings = self::settings(&home);
            setup = RoundSetup::new(&settings, &RequestBudgets::new());
        }
        if minute % 5 == 0 && !home.lock().is_asleep() {
            let LoadedState { file, saved_state, .. } = StateFile::open(folder.path());
            let state = StateHandle::new(saved_state, file).for_single_run();
            let round =
                setup.round(&settings, setup.records.to_vec(), state.clone(), RoundMode::Apply);
            let mut round = home.clone().check(round, None).await;
            let cleaner = Cleaner::default();
            let facts = CheckFacts::of_single_round(&settings, &cleaner, &mut round, now());
            let run = close_single_run(&setup, &mut state.lock(), facts, true, &[]);
            home.lock().referee.note_events(&run.events);
            let warning = state.finish_run(now());
            assert!(warning.is_none(), "{warning:?}");
            let saved_state = state_file::load_read_only(folder.path()).saved_state;
            status = LastRunRecords::new(&saved_state, Vec::new(), None).status(Some(now()));
        }
        home.judge_minute(&status);
        sleep(MINUTE).await;
    }
    home.lock().referee.judge_month();
}

impl DaemonActions for MonthHome {
    fn read_permissions(
        &self,
        _: dynflare_provider::Adapter,
    ) -> BoxFuture<'static, Option<dynflare_provider::CredentialPermissions>> {
        Box::pin(std::future::ready(None))
    }

    fn round(
        &self,
        round: Round,
        _: RoundCause,
        late: LateResultSender,
    ) -> BoxFuture<'static, RoundOutcome> {
        Box::pin(self.clone().check(round, Some(late)))
    }

    fn withdraw(&self, _: Round) -> BoxFuture<'static, RoundOutcome> {
        unreachable!("the daemon is never stopped")
    }

    fn ask(&self, _: Arc<Sentinel>, path: DetectionPath) -> BoxFuture<'static, SentinelAnswer> {
        let address = self.lock().seen_from_outside(path.family);
        Box::pin(ready(address.map_or(SentinelAnswer::Silence, SentinelAnswer::Address)))
    }

    fn load(&self, load: ConfigLoader) -> BoxFuture<'static, ConfigLoadResult> {
        Box::pin(ready(load()))
    }
}

impl DaemonHost for MonthHome {
    fn log_events(&self, _: &[LogEvent], _: &Cleaner) {}

    fn publish_events(&mut self, events: &[HistoryEvent], _: &Cleaner) {
        self.lock().referee.note_events(events);
    }

    fn reconfigure(&mut self, _: &Settings) {}

    fn notify_round(&mut self, _: &RoundEvent) {}

    fn complete_status(&mut self, _: &mut DaemonStatus) {}
}

async fn month_with_daemon(seed: u64) {
    let home = MonthHome::new(seed);
    let (sender, triggers) = mpsc::channel(8);
    let for_loading = home.clone();
    let dependencies = DaemonDependencies {
        actions: Box::new(home.clone()),
        load_config: Arc::new(move || Ok((settings(&for_loading), Vec::new()))),
        host: Rc::new(RefCell::new(home.clone())),
        triggers,
        watcher_states: watch::channel(BTreeMap::new()).1,
        // No resolver, so that no query leaves the simulation.
        confirmation_settings: ConfirmationSettings {
            resolvers: Resolvers::Addresses(Vec::new()),
            ..Default::default()
        },
        service: ServiceManager::default(),
        replica: None,
        state: StateHandle::default(),
        wall_clock: now,
        seed,
    };
    let (daemon, status) = dynflare_daemon::run(settings(&home), dependencies);
    let life = async {
        for _ in 0..minutes() {
            if home.lock().is_asleep() {
                // The monotonic clock stops during a suspend.
                home::skip_time(MINUTE);
            } else {
                sleep(MINUTE).await;
                // The referee needs to know what a check has seen.
                let deadline = LoopDeadline::start();
                while status.borrow().in_round {
                    deadline.check();
                    sleep(Duration::from_secs(1)).await;
                }
            }
            home.judge_minute(&status.borrow());
            for trigger in home.live_one_minute() {
                sender.send(trigger).await.expect("the daemon runs");
            }
        }
    };
    tokio::select! {
        () = life => home.lock().referee.judge_month(),
        () = daemon => panic!("the daemon has stopped"),
    }
}

#[dynflare_testkit::test(start_paused)]
async fn cron_keeps_names_and_status_correct_day_after_day() {
    month_with_cron(7).await;
}

#[dynflare_testkit::test(start_paused)]
async fn the_daemon_keeps_names_and_status_correct_day_after_day() {
    Box::pin(month_with_daemon(2)).await;
}
