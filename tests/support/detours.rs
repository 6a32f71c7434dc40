//! A detour changes nothing. Each seed gives a task in the web UI random answers, and runs it
//! twice: straight through, and with detours. Both runs must end with the same files and records.
//!
//! The [`user`] gives the answers, and the [`referee`] judges what each form leads to.
//! `DYNFLARE_TEST_PROGRAM` is the path of another build.

pub(crate) mod home;
mod referee;
pub(crate) mod tab;
mod task;
pub(crate) mod token_server;
mod user;

use dynflare_core::pacing::random::Random;
use futures_util::{StreamExt as _, stream};
use home::{DetourHome, NotificationServer, Outage};
use itertools::Itertools as _;
use referee::PreviewPromise;
use std::ops::Range;
use tab::BrowserTab;
pub(crate) use task::Resolver;
use task::{Goal, Task};
use user::User;

const MOST_DETOURS: usize = 6;

/// After this many forms, the user is going round in circles.
const MOST_MOVES: usize = 50;

/// The last request of a form that may fail. Few forms make more.
const LAST_FAILING_REQUEST: u64 = 10;

const PARALLEL_SEEDS: usize = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Detour {
    Back,
    Reload,
    DoubleClick,
    EndedLogin,
    /// It gets its permission once the user has read about a failure.
    ReadOnlyToken,
    FailedRequest,
    Outage,
    /// The user first names the wrong server, with secrets for that one.
    ChangedServer,
    /// The user ticks everything, which fails. They go back, correct the ticks, and press Enter.
    RemovedTick,
    Enter,
    /// The user abandons the task, and starts it again.
    NewStart,
}

const DETOURS: [Detour; 12] = [
    Detour::Back,
    Detour::Back,
    Detour::Reload,
    Detour::DoubleClick,
    Detour::EndedLogin,
    Detour::ReadOnlyToken,
    Detour::FailedRequest,
    Detour::Outage,
    Detour::RemovedTick,
    Detour::RemovedTick,
    Detour::Enter,
    Detour::NewStart,
];

/// A notification target needs no request to the provider, and has no question.
const NOTIFICATION_DETOURS: [Detour; 6] = [
    Detour::Back,
    Detour::Reload,
    Detour::DoubleClick,
    Detour::EndedLogin,
    Detour::ChangedServer,
    Detour::NewStart,
];

/// How a run has ended.
struct Run {
    /// The files and the records, or why the task has not ended.
    result: Result<String, String>,
    transcript: String,
}

/// Fails with the transcripts of the seeds whose runs differ.
pub(crate) async fn compare_runs(seeds: Range<u64>, resolver: Resolver) {
    let comparisons = stream::iter(seeds).map(|seed| compare(seed, resolver));
    let results: Vec<_> = comparisons.buffered(PARALLEL_SEEDS).collect().await;

    let failures = results.iter().flatten().collect_vec();
    let summary = format!("{} of {} seeds fail", failures.len(), results.len());
    assert!(failures.is_empty(), "{}\n\n{summary}", failures.iter().join("\n\n"));
}

async fn compare(seed: u64, resolver: Resolver) -> Option<String> {
    let task = Task::generate(seed, resolver);
    let straight = run(&task, seed, 0).await;
    let winding = run(&task, seed, MOST_DETOURS).await;

    if straight.result.is_ok() && straight.result == winding.result {
        return None;
    }
    let [straight, winding] = [straight, winding].map(|Run { result, transcript }| {
        format!("{transcript}=> {}", result.unwrap_or_else(|reason| reason))
    });
    Some(format!("seed {seed}: {task:?}\n--- straight\n{straight}\n--- with detours\n{winding}"))
}

async fn run(task: &Task, seed: u64, detours: usize) -> Run {
    let home = DetourHome::start(task.zones, task.entries, task.saved_token).await;
    let mut tab = home.log_in().await;
    tab.open(&task.start_page()).await;

    let ending = walk(task, seed, detours, &home, &mut tab).await;
    Run { result: ending.map(|()| home.snapshot()), transcript: tab.transcript }
}

fn draw_detour(task: &Task, tab: &BrowserTab, random: &mut Random) -> Option<Detour> {
    let possible: &[Detour] = match task.goal {
        // The right server would end this task at once.
        Goal::Notify { .. } if tab.is_at_start() => return Some(Detour::ChangedServer),
        Goal::Notify { .. } => &NOTIFICATION_DETOURS,
        _ => &DETOURS,
    };
    random.chance(2, 3).then(|| task::pick(random, possible))
}

async fn walk(
    task: &Task,
    seed: u64,
    mut detours: usize,
    home: &DetourHome,
    tab: &mut BrowserTab,
) -> Result<(), String> {
    let random = &mut Random::new(!seed);
    let mut user = User::new(task, seed);

    for _ in 0..MOST_MOVES {
        if tab.page().result.is_some() {
            return Ok(());
        }
        if home.has_new_token_on_disk() {
            return Err("a file has the token before the task has succeeded".to_owned());
        }
        if tab.shows_failure() {
            home.restore_permissions();
        }

        let detour = if detours > 0 { draw_detour(task, tab, random) } else { None };
        if detour.is_some() {
            detours -= 1;
        }
        tab.note(&detour.map_or_default(|detour| format!("({detour:?})")));

        match detour {
            Some(Detour::Back) if tab.can_go_back() => {
                tab.back().await;
                user.forget_answers();
                continue;
            }
            Some(Detour::NewStart) => {
                tab.open(&task.start_page()).await;
                user.forget_answers();
                continue;
            }
            Some(Detour::RemovedTick) if let Some((form, button)) = user::tick_everything(tab) => {
                home.set_outage(Outage::FromRequest(0));
                tab.submit(&form, &button).await;
                home.set_outage(Outage::Nothing);

                tab.back().await;
                user.forget_answers();
            }
            Some(Detour::Reload) => {
                tab.reload().await;
                continue;
            }
            Some(Detour::EndedLogin) => tab.end_login(),
            Some(Detour::ReadOnlyToken) if task.allows_read_only_token() => {
                home.revoke_write_access();
            }
            Some(Detour::FailedRequest) => {
                home.set_outage(Outage::OneRequest(random.below(LAST_FAILING_REQUEST)));
            }
            Some(Detour::Outage) => {
                home.set_outage(Outage::FromRequest(random.below(LAST_FAILING_REQUEST)));
            }
            _ => {}
        }

        let (mut form, mut button) = user.answer(tab).ok_or("a dead end")?;
        let is_wrong = detour == Some(Detour::ChangedServer);
        let server = if is_wrong { NotificationServer::Wrong } else { NotificationServer::Right };
        user.name_server(&mut form, server, home);
        if matches!(detour, Some(Detour::Enter | Detour::RemovedTick)) {
            button = user::use_enter_key(&mut form, button);
        }

        let promise = PreviewPromise::of(tab, &form, &button, home);
        if detour == Some(Detour::DoubleClick) {
            tab.double_click(&form, &button).await;
        } else {
            tab.submit(&form, &button).await;
        }
        home.set_outage(Outage::Nothing);

        referee::check_secrets(home)?;
        if let Some(promise) = promise {
            promise.check(home)?;
        }
    }
    Err("the task does not end".to_owned())
}
