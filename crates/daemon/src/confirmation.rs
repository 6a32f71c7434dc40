//! Decides how a change is confirmed: by querying the authoritative name servers, or only by the provider's
//! API.

use dynflare_config::{AccountSettings, Settings};
use dynflare_core::record::AccountRrSetKey;
use dynflare_engine::confirm::ConfirmationRequest;
use dynflare_report::event::{RecordEvent, RecordOutcome};
use dynflare_report::status::Confirmation;
use std::net::SocketAddr;

/// The query that confirms a change of a record. If name servers cannot show the change, the result is the
/// final confirmation instead. `None` if nothing has changed or the user has disabled confirmation.
pub(super) fn question(
    settings: &Settings,
    event: &RecordEvent,
) -> Option<(AccountRrSetKey, Result<ConfirmationRequest, Confirmation>)> {
    let RecordOutcome::Changed(_, effect) = &event.outcome else { return None };
    let (Some(zone), true) = (&event.zone, settings.general.confirm.value) else { return None };
    let record_key = event.account_rrset_key();
    let is_dns = settings.accounts.get(&event.account).is_none_or(answers_by_dns);
    // Name servers return the addresses of the proxy.
    if event.is_proxied() == Some(true) || !is_dns {
        return Some((record_key, Err(Confirmation::by_api())));
    }
    let desired = event.desired.as_ref().map(|desired| desired.values.clone());
    let values = desired.unwrap_or_else(|| effect.added.clone());
    let removed_values = effect.removed.iter().filter(|value| !values.contains(value)).cloned().collect();
    let extra_servers = settings.accounts.get(&event.account).and_then(server).into_iter().collect();
    let request = ConfirmationRequest {
        zone: zone.clone(),
        key: event.key.clone(),
        values,
        removed_values,
        extra_servers,
    };
    Some((record_key, Ok(request)))
}

/// Whether DNS queries can show what was written to this account.
fn answers_by_dns(account: &AccountSettings) -> bool {
    match account {
        AccountSettings::Fields(account) => account.provider.has_dns_records(),
        AccountSettings::Cloudflare(_)
        | AccountSettings::Exec(_)
        | AccountSettings::Http(_)
        | AccountSettings::CustomUpdateUrl(_)
        | AccountSettings::Rfc2136(_) => true,
    }
}

/// The server that received the update. It may not be listed in the zone's NS records.
fn server(account: &AccountSettings) -> Option<SocketAddr> {
    match account {
        AccountSettings::Rfc2136(settings) => settings.address(),
        AccountSettings::Cloudflare(_)
        | AccountSettings::Exec(_)
        | AccountSettings::Fields(_)
        | AccountSettings::Http(_)
        | AccountSettings::CustomUpdateUrl(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load_text};
    use dynflare_core::name::DomainName;
    use dynflare_core::plan::{PlanEffect, RecordChange, Steps};
    use dynflare_core::record::{Record, RecordAttributes, RecordType, RrSetKey};
    use std::path::Path;

    fn key() -> RrSetKey {
        RrSetKey { name: DomainName::parse("home.example.org").expect("a name"), rtype: RecordType::A }
    }

    /// The query after this change.
    fn asked(step: RecordChange) -> Result<ConfirmationRequest, Confirmation> {
        let text = "version = 1\nrecords = [\"cloudflare:example.org:A:home\"]\nconfirm = true\n";
        let file = (Path::new("dynflare.toml"), text);
        let loaded =
            load_text(&Environment::from_os([]), &ConfigArguments::default(), file, SecretsToRead::None);
        let (settings, _) = loaded.expect("a configuration");
        let added = vec!["203.0.113.7".to_owned()];
        let effect = PlanEffect { key: key(), added, removed: Vec::new(), deletions: 0 };
        let event = RecordEvent {
            zone: Some(DomainName::parse("example.org").expect("a name")),
            ..RecordEvent::new(
                "cloudflare",
                key(),
                RecordOutcome::Changed(Steps::Records(vec![step]), effect),
            )
        };
        question(&settings, &event).expect("a change is confirmed").1
    }

    #[test]
    fn a_proxied_record_is_not_confirmed_by_name_servers() {
        let attributes = |proxied: Option<bool>| RecordAttributes { proxied, ..RecordAttributes::default() };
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
            RecordChange::Update { record, content: Some(content()), attributes: attributes(desired) }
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
