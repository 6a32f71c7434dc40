//! What the commands and the page know about notification targets: their last results, and what a
//! monitor needs.

use dynflare_config::Settings;
use dynflare_core::fault::Fault;
use dynflare_messages::hint::Hint;
use dynflare_notify::losses::MessageLosses;
use dynflare_report::status::DaemonProblem;
use std::collections::BTreeMap;

/// The warning for each configured target that has lost a message.
pub fn warnings(settings: &Settings) -> BTreeMap<&str, DaemonProblem> {
    let losses = MessageLosses::read(settings.state_dir.value.as_deref());
    let now = dynflare_engine::now();
    settings
        .notify
        .keys()
        .filter_map(|name| Some((name.as_str(), losses.warning(name, now)?)))
        .collect()
}

/// Saves the results of tests, and lets a running daemon show them.
pub async fn note_tests(settings: &Settings, results: &[(String, Result<(), Fault>)]) {
    // A directory that a test creates could belong to the wrong user.
    let Some(folder) = settings.state_dir.value.as_deref().filter(|folder| folder.is_dir()) else {
        return;
    };
    let mut losses = MessageLosses::read(Some(folder));
    let cleaner = settings.cleaner();

    let mut has_news = false;
    for (name, result) in results {
        let kind = settings.notify[name].kind;
        has_news |= match result {
            Ok(()) => losses.note_delivery(name),
            Err(fault) => losses.note_loss(name, kind, fault, &cleaner, dynflare_engine::now()),
        };
    }

    if has_news {
        // Usually, no daemon is running.
        crate::kick::send_kick(folder).await.ok();
    }
}

/// What to enter at the service of a target, if that is a monitor.
pub fn monitor_advice(settings: &Settings, name: &str) -> Option<Hint> {
    let kind = settings.notify.get(name)?.kind;
    kind.monitor_advice(|| settings.schedule.value.max_gap(dynflare_engine::now()))
}
