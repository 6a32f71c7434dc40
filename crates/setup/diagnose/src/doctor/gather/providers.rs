//! Checks of the providers: the records, read by a round that changes nothing, and the permissions
//! of each credential.

use crate::findings::credential::{self, CredentialFacts, CredentialReport};
use crate::findings::{Finding, FindingSubject, record};
use dynflare_config::{AccountSettings, Settings};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::saved_state::SavedState;
use dynflare_edit::lookup;
use dynflare_engine::round::RoundMode;
use dynflare_engine::state::StateHandle;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::Network;
use dynflare_provider::credential_source::CredentialSource;
use dynflare_provider::{Adapter, CredentialPermissions};
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::fault_text::credential_hint;
use dynflare_round_setup::open_adapters::OpenAdapters;
use dynflare_round_setup::{self as round_setup, RoundSetup};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

/// The result of a round that changes nothing. The caller closes the `adapters`.
pub(super) fn plan_changes(
    settings: &Settings,
    saved_state: SavedState,
    network: &Network,
    adapters: &OpenAdapters,
) -> impl Future<Output = Vec<RecordEvent>> + Send + use<> {
    let setup = RoundSetup::with_adapters(network.clone(), settings, adapters);
    let round = setup.round(
        settings,
        setup.records.to_vec(),
        StateHandle::new(saved_state, None),
        RoundMode::Plan,
    );
    async move { round.run().await.records }
}

/// For each account, the requests of [`plan_changes`] that the estimate for its quota lacks.
pub(super) fn unforeseen_reads(
    settings: &Settings,
    network: &Network,
    adapters: &OpenAdapters,
) -> BTreeMap<String, usize> {
    let setup = RoundSetup::with_adapters(network.clone(), settings, adapters);

    let mut by_account = BTreeMap::new();
    for record in setup.records.iter().unique_by(|record| record.adapter_key()) {
        if let Some(Adapter::RrSets(adapter)) = setup.adapter(record) {
            *by_account.entry(record.account.clone()).or_default() += adapter.unforeseen_reads();
        }
    }
    by_account
}

/// Whether the provider has answered while this record was read.
pub(super) fn has_answered(event: &RecordEvent) -> bool {
    match &event.outcome {
        RecordOutcome::Failed(fault, _) => fault.class != FaultClass::Unavailable,
        RecordOutcome::NotAgreed(_) | RecordOutcome::Absent(_) => false,
        _ => true,
    }
}

/// The permissions of each account's credential, if the provider reports them.
pub(super) fn query_permissions(
    settings: &Settings,
    network: &Network,
) -> impl Future<Output = BTreeMap<String, CredentialPermissions>> + Send + use<> {
    let accounts = round_setup::open_accounts(settings, network);
    async move {
        let mut tasks = tokio::task::JoinSet::new();
        for (name, adapter) in accounts {
            tasks.spawn(async move { (name, lookup::permissions(Some(&adapter)).await) });
        }

        let mut permissions = BTreeMap::new();
        while let Some(result) = tasks.join_next().await {
            // A panic is ignored here. If the account has a problem, reading its records reports
            // it.
            if let Ok((name, Some(reported))) = result {
                permissions.insert(name, reported);
            }
        }
        permissions
    }
}

/// The findings about the credentials, from their permissions and from the results of reading the
/// records.
pub(super) fn check_credentials(
    settings: &Settings,
    events: &[RecordEvent],
    permissions: &BTreeMap<String, CredentialPermissions>,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    let adapters = round_setup::open_accounts(settings, &round_setup::network(settings));

    for account in settings.accounts.keys() {
        let account_events = events.iter().filter(|event| event.account == *account);
        let zones: BTreeSet<DomainName> =
            account_events.filter_map(|event| event.zone.clone()).collect();
        let report = match (permissions.get(account), record::credential_fault(events, account)) {
            (Some(permissions), _) => CredentialReport::Permissions(permissions),
            (None, Some(fault)) => CredentialReport::Refused(fault),
            (None, None) if matches!(adapters.get(account), Some(Adapter::Push(_))) => {
                CredentialReport::NotTried
            }
            (None, None) if record::has_read_record(events, account) => CredentialReport::Accepted,
            (None, None) => CredentialReport::NoRequest,
        };

        let facts = CredentialFacts {
            account,
            report,
            zones: &zones,
            updates_unlisted: settings.general.update_unlisted.value,
            now: dynflare_engine::now(),
        };
        let source = settings.credential_sources.get(account).filter(|_| !is_blocked(report));
        for finding in credential::judge(&facts, cleaner) {
            findings.push(with_source(finding, account, source));
        }
    }
    findings
}

/// Whether a page in front of the API has refused the request. Other credentials would not help.
fn is_blocked(report: CredentialReport<'_>) -> bool {
    match report {
        CredentialReport::Refused(fault)
        | CredentialReport::Permissions(CredentialPermissions { validity: Err(fault), .. }) => {
            fault.is_from_gateway
        }
        _ => false,
    }
}

/// Adds to the hint about an unusable credential where it is set.
fn with_source(mut finding: Finding, account: &str, source: Option<&CredentialSource>) -> Finding {
    let is_unusable = finding.subject == FindingSubject::Credential
        && finding.problem.level == ProblemLevel::Error;
    if is_unusable && let Some(source) = source {
        finding.problem.explanation.hint =
            finding.problem.explanation.hint.map(|hint| credential_hint(hint, account, source));
    }
    finding
}

/// The accounts whose signatures include the time (TSIG, RFC 8945 §5.2.3).
pub(super) fn signed_accounts(settings: &Settings) -> Vec<&str> {
    // Only the adapters of the other accounts know whether they sign messages.
    let is_signed = |account: &AccountSettings| {
        account.name_server().is_some_and(|server| server.key.is_some())
    };
    settings
        .accounts
        .iter()
        .filter(|(_, account)| is_signed(account))
        .map(|(name, _)| name.as_str())
        .collect()
}
