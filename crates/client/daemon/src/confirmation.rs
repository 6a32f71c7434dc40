//! Confirms changes in the background: by querying the authoritative name servers, or only by the
//! provider's API.

use dynflare_config::{AccountSettings, Settings};
use dynflare_core::record::{AccountRrSetKey, without};
use dynflare_engine::confirm::{ConfirmationRequest, Confirmer};
use dynflare_net::Network;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::status::Confirmation;
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Instant, sleep_until};

/// How long results are collected before the status is updated, for each configured record. An
/// update takes longer with more records, so its share of the CPU time stays the same.
const COLLECTION_TIME: Duration = Duration::from_micros(200);

/// The latest result for each record.
pub(super) type ConfirmationResults = BTreeMap<AccountRrSetKey, Confirmation>;

/// The confirmations of the last change of each record.
pub(super) struct Confirmations {
    confirmer: Confirmer,
    tasks: JoinSet<()>,
    by_record: BTreeMap<AccountRrSetKey, AbortHandle>,
    /// The results that were not returned yet.
    results: watch::Sender<ConfirmationResults>,
    /// When they are returned.
    due: Option<Instant>,
}

impl Confirmations {
    pub(super) fn new(confirmer: Confirmer) -> Self {
        let results = watch::Sender::default();
        Self { confirmer, tasks: JoinSet::new(), by_record: BTreeMap::new(), results, due: None }
    }

    /// Starts to confirm the change of a record. Returns the result if it is known at once.
    pub(super) fn start(
        &mut self,
        settings: &Settings,
        network: &Network,
        event: &RecordEvent,
    ) -> Option<Confirmation> {
        let request = confirmation_request(settings, event)?;
        let key = event.account_rrset_key();
        // The confirmation of an earlier change is no longer needed.
        if let Some(previous) = self.by_record.remove(&key) {
            previous.abort();
            self.results.send_modify(|results| drop(results.remove(&key)));
        }
        let request = match request {
            Ok(request) => request,
            Err(confirmation) => return Some(confirmation),
        };
        let confirmer = self
            .confirmer
            .with_network_and_deadline(network.clone(), settings.general.confirm_deadline.value);
        let (results, task_key) = (self.results.clone(), key.clone());
        let task = self.tasks.spawn(async move {
            let report = |confirmation: &Confirmation| {
                results
                    .send_modify(|results| drop(results.insert(key.clone(), confirmation.clone())));
            };
            report(&confirmer.confirm(request, report).await);
        });
        self.by_record.insert(task_key, task);
        None
    }

    /// Waits for the next results, with this number of configured records. The future can be
    /// dropped without losing one.
    pub(super) async fn next_results(&mut self, records: usize) -> ConfirmationResults {
        // The channel is never closed, because `self` has a sender.
        drop(self.results.subscribe().wait_for(|results| !results.is_empty()).await);
        let delay = COLLECTION_TIME * u32::try_from(records).unwrap_or(u32::MAX);
        sleep_until(*self.due.get_or_insert_with(|| Instant::now() + delay)).await;
        self.due = None;
        while self.tasks.try_join_next().is_some() {}
        if self.tasks.is_empty() {
            // A handle keeps the memory of its task.
            self.by_record.clear();
        }
        self.results.send_replace(ConfirmationResults::new())
    }
}

/// The query that confirms a change of a record. If name servers cannot show the change, the result
/// is the final confirmation instead. `None` if nothing has changed, or if the record is in a local
/// DNS server such as Pi-hole. The caller skips records with `confirm=false`.
pub fn confirmation_request(
    settings: &Settings,
    event: &RecordEvent,
) -> Option<Result<ConfirmationRequest, Confirmation>> {
    let RecordOutcome::Changed(_, effect) = &event.outcome else { return None };
    let zone = event.zone.clone()?;
    let account = settings.accounts.get(&event.account);
    if matches!(account, Some(AccountSettings::Fields(fields)) if fields.provider.is_resolver()) {
        return None;
    }

    let is_dns = account.is_none_or(AccountSettings::has_dns_records);
    // Name servers return the addresses of the proxy.
    if event.is_proxied() == Some(true) || event.provider.is_behind_cdn() || !is_dns {
        return Some(Err(Confirmation::by_api()));
    }
    let values = event.desired.as_ref().map_or(&effect.added, |desired| &desired.values).clone();
    let removed_values = without(&effect.removed, &values);
    // The server that received the update may not be listed in the zone's NS records.
    let extra_servers =
        account.and_then(|account| account.name_server()?.address()).into_iter().collect();
    let key = event.key.clone();
    Some(Ok(ConfirmationRequest { zone, key, values, removed_values, extra_servers }))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load_text};
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::{PlanEffect, RecordChange, Steps};
    use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
    use dynflare_engine::confirm::{ConfirmationSettings, ConfirmationState};
    use dynflare_engine::event::{ProviderFacts, ReadableFacts};
    use dynflare_net::NetworkSettings;
    use std::path::Path;

    fn key() -> RrSetKey {
        RrSetKey {
            name: DomainName::parse("home.example.org").expect("a name"),
            rtype: RecordType::A,
        }
    }

    fn settings() -> Settings {
        let text = "version = 1\nrecords = [\"cloudflare:example.org:A:home\"]\nconfirm = true\n";
        let file = (Path::new("dynflare.toml"), text);
        let loaded = load_text(
            &Environment::from_os([]),
            &ConfigArguments::default(),
            file,
            SecretsToRead::None,
        );
        loaded.expect("a configuration").0
    }

    fn changed(steps: Vec<RecordChange>, value: &str) -> RecordEvent {
        let added = vec![value.to_owned()];
        let effect = PlanEffect { key: key(), added, removed: Vec::new(), deletions: 0 };
        RecordEvent {
            zone: Some(DomainName::parse("example.org").expect("a name")),
            ..RecordEvent::new(
                "cloudflare",
                key(),
                RecordOutcome::Changed(Steps::Records(steps), effect),
            )
        }
    }

    /// The query after this change.
    fn asked(step: RecordChange) -> Result<ConfirmationRequest, Confirmation> {
        confirmation_request(&settings(), &changed(vec![step], "203.0.113.7"))
            .expect("a change is confirmed")
    }

    #[test]
    fn name_servers_are_not_asked_for_a_record_behind_a_cdn() {
        let facts = ReadableFacts { is_behind_cdn: true, ..ReadableFacts::default() };
        let provider = ProviderFacts::Readable(facts);
        let event = RecordEvent { provider, ..changed(Vec::new(), "203.0.113.7") };

        let request = confirmation_request(&settings(), &event).expect("a change is confirmed");
        assert_eq!(request.err(), Some(Confirmation::by_api()));
    }

    #[test]
    fn public_name_servers_are_not_asked_for_a_record_in_pihole() {
        let text = "version = 1\nrecords = ['pihole:example.org:A:home']\n\
                    providers.pihole = { server = 'http://192.0.2.1', password = 's3cret' }\n";
        let file = (Path::new("dynflare.toml"), text);
        let arguments = ConfigArguments::default();
        let loaded = load_text(&Environment::default(), &arguments, file, SecretsToRead::Run);

        let event = RecordEvent { account: "pihole".into(), ..changed(Vec::new(), "192.168.1.2") };
        assert!(confirmation_request(&loaded.expect("valid").0, &event).is_none());
    }

    #[dynflare_testkit::test(start_paused)]
    async fn the_results_of_many_records_are_returned_together() {
        let (settings, network) = (settings(), Network::new(NetworkSettings::default()));
        let mut confirmations =
            Confirmations::new(Confirmer::new(network.clone(), ConfirmationSettings::default()));
        for number in 0..1_000 {
            // An invalid value needs no query.
            let event =
                RecordEvent { account: number.to_string(), ..changed(Vec::new(), "invalid") };
            assert_eq!(confirmations.start(&settings, &network, &event), None);
        }
        let results = confirmations.next_results(1_000).await;
        assert_eq!(
            results
                .values()
                .filter(|result| result.state == ConfirmationState::NotPossible)
                .count(),
            1_000
        );
        assert!(confirmations.by_record.is_empty());
    }

    #[test]
    fn a_proxied_record_is_not_confirmed_by_name_servers() {
        let attributes =
            |proxied: Option<bool>| RecordAttributes { proxied, ..RecordAttributes::default() };
        let content = || "203.0.113.7".to_owned();
        let created = |desired| RecordChange::Create {
            key: key(),
            content: content(),
            attributes: attributes(desired),
        };
        let updated = |current, desired| {
            let current = attributes(current);
            let record = Record {
                id: "1".to_owned(),
                key: key(),
                content: "203.0.113.6".to_owned(),
                attributes: current,
            };
            RecordChange::Update {
                record,
                content: Some(content()),
                attributes: attributes(desired),
            }
        };
        for (step, proxied) in [
            (created(Some(true)), true),
            (created(Some(false)), false),
            (created(None), false),
            (updated(Some(true), None), true),
            (updated(None, Some(true)), true),
            (updated(Some(true), Some(false)), false),
            (updated(Some(false), None), false),
        ] {
            let step_text = format!("{step:?}");
            match asked(step) {
                Ok(request) => {
                    assert!(!proxied, "{step_text}");
                    assert_eq!(request.values, ["203.0.113.7"], "{step_text}");
                }
                Err(confirmation) => {
                    assert!(proxied, "{step_text}");
                    assert_eq!(confirmation, Confirmation::by_api(), "{step_text}");
                }
            }
        }
    }
}
