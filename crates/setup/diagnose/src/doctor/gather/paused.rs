//! Finds the paused hostnames that no longer have this machine's address. The user may have
//! forgotten the pause, and no update check looks at them.

use crate::doctor::gather::providers::plan_changes;
use crate::findings::{Finding, FindingSubject};
use dynflare_config::Settings;
use dynflare_core::saved_state::SavedState;
use dynflare_messages::step::HintStep;
use dynflare_net::Network;
use dynflare_report::event::RecordOutcome;
use dynflare_report::words::{group, join_some};
use dynflare_round_setup::open_adapters::OpenAdapters;
use std::collections::BTreeMap;

/// One note for each such hostname. A provider that fails adds none.
pub(super) async fn check(
    settings: &Settings,
    state: &SavedState,
    network: &Network,
    adapters: &OpenAdapters,
) -> Vec<Finding> {
    let mut records = settings.paused.clone();
    records.retain(|record| record.key().rtype.is_address());
    if records.is_empty() {
        return Vec::new();
    }

    let mut resumed = settings.clone();
    resumed.records = records;
    let events = plan_changes(&resumed, state.clone(), network, adapters).await;

    let mut outdated = Vec::new();
    for event in &events {
        if let RecordOutcome::Pending(_, effect) = &event.outcome {
            outdated.extend(effect.removed.iter().map(|address| (&event.key.name, address)));
        }
    }

    let entries: BTreeMap<_, _> = resumed.records.iter().map(|one| (one.name(), one)).collect();
    let mut findings = Vec::new();
    for (name, addresses) in group(outdated) {
        let addresses = settings.cleaner().clean(&join_some(&addresses));
        let message = format!("{name} is paused, and still points to the old address {addresses}");
        let record = entries[name];
        let step = HintStep::set(record.step_hostname(), "paused", false);
        let hint = step.hint_for("to resume", &record.list());
        findings.push(Finding::prominent_note(FindingSubject::Record, message).hint(hint));
    }
    findings
}
