//! The wording of the notes and warnings of a [decision](crate::add::decision).

use crate::add::decision::{AddDecision, AddNote, TypeLimit};
use crate::add::facts::NewHostname;
use crate::add::www::{RemainingWww, WwwTarget};
use crate::entries::list_names;
use crate::further_zones::{FurtherZones, MAX_ZONES};
use crate::long_ttl::{LongTtl, MAX_USUAL_TTL};
use crate::prepared::PreparedEdit;
use crate::unlisted_names::{self, UnlistedName};
use crate::{EditError, nat_warning};
use dynflare_config::RecordSelector;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_messages::hint::Hint;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::HintStep;
use dynflare_provider::NEW_RECORD_TTL;
use dynflare_provider::update_url::unencrypted_warning;
use dynflare_report::words::join_some;
use itertools::Itertools as _;

/// Warns about the accounts of the new entries whose provider has no HTTPS.
pub(super) fn warn_about_http(edit: &mut PreparedEdit) {
    let new_entries = edit.named.iter().filter(|(_, named)| named.is_new_entry);
    for account in new_entries.map(|(key, _)| &key.account).unique() {
        if edit.draft.account_setting(account, "base_url").is_none()
            && let Some(info) = edit.draft.provider_of(account)
            && let Some(warning) = unencrypted_warning(info.id)
        {
            edit.warnings.push(Problem::warning(warning));
        }
    }
}

/// Adds them to the edit. The user sees the warnings before the change, and the notes afterwards.
pub(super) fn add(decision: &AddDecision<'_>, edit: &mut PreparedEdit) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;

    for note in &decision.notes {
        match note {
            AddNote::OneType { limit, hostnames, can_add_other } => {
                edit.note_all(one_type(*limit, hostnames, *can_add_other));
            }
            AddNote::ProxyTurnedOn(hostname) => edit.note(proxy_turned_on(&hostname.label)),
            AddNote::UnreadZone(zone, cause) => edit.warnings.push(unread_zone(zone, cause)),
            AddNote::Unlisted(names) => {
                let names = names.iter().copied().cloned().collect_vec();
                for note in unlisted_names::notes::describe(&names, &settings) {
                    edit.note(Hint::from(note.message).and(note.hint));
                }
            }
            AddNote::RemainingWww(www) => edit.note(remaining_www(www, &settings.cleaner())),
            AddNote::Connection(nat, hostname) => {
                let key = hostname.key(RecordType::A);
                let record = settings.records.iter().find(|one| one.account_rrset_key() == key);
                edit.note_all(nat_warning::warning(nat, record));
            }
        }
    }

    for unlisted in &decision.further {
        if let Some(note) = long_ttl(unlisted) {
            edit.note(note.clone());
            edit.notes_of_offer.insert(unlisted.name.clone(), note);
        }
    }
    Ok(())
}

fn one_type(limit: TypeLimit, hostnames: &[&NewHostname], can_add_other: bool) -> Option<Hint> {
    let first = &hostnames.first()?.label;
    let family = limit.kept_type().family()?;
    let names = list_names(hostnames.iter().map(|hostname| &hostname.label));

    let reason = match limit {
        TypeLimit::AsBefore(_) => "as before",
        TypeLimit::LikeWildcard(_) => "as for the wildcard",
        TypeLimit::LikeOtherNames => "as for your other hostnames",
        TypeLimit::BrokenIpv6 => "because IPv6 does not work here",
        TypeLimit::BehindCgnat => "because visitors cannot reach you over IPv4 behind CGNAT",
        TypeLimit::LikeProxiedName => "as for another of your proxied hostnames",
        TypeLimit::LanDevice => "so that the A record keeps the device's LAN address",
        TypeLimit::HiddenIpv6 => "because IPv6 would reveal the address that the proxy hides",
    };
    let note = Hint::from(format!("only {family} is published for {names}, {reason}"));
    if !can_add_other {
        return Some(note);
    }

    let scope = if hostnames.len() > 1 { format!(" for {first}") } else { String::new() };
    let types = ("type", "A+AAAA".to_owned());
    let mut options = vec![types.clone()];
    if limit == TypeLimit::HiddenIpv6 {
        options.push(("proxied", false.to_string()));
    }
    let command = HintStep::SetOptions(first.as_str().into(), options).words(&RecordListKind::File);

    // The button only has the types, so that the web UI asks before it reveals the address.
    let button = HintStep::SetOptions(first.as_str().into(), vec![types]);
    Some(note.and(button.hint_in(format!("to add {}{scope}, {command}", family.other()))))
}

fn proxy_turned_on(label: &str) -> Hint {
    let note = format!(
        "{label} uses Cloudflare's proxy, which hides your IP address, but only forwards websites \
         on the usual ports"
    );
    let step = HintStep::set(label, "proxied", false);
    Hint::from(note).and(step.hint_for("to turn it off", &RecordListKind::File))
}

fn remaining_www(RemainingWww { name, domain, target }: &RemainingWww, cleaner: &Cleaner) -> Hint {
    let purpose = "if it should lead to this machine, too";
    match target {
        WwwTarget::Alias(target) => Hint::from(format!(
            "{name} is still an alias (CNAME) of {target}; {purpose}, change it to an alias of \
             {domain} at the provider"
        )),
        WwwTarget::Values(values) => {
            let note = format!("{name} still points to {}", cleaner.excerpt(&join_some(values)));
            let step = HintStep::Add(vec![name.to_string()]);
            Hint::from(note).and(step.hint_for(purpose, &RecordListKind::File))
        }
    }
}

fn unread_zone(zone: &DomainName, cause: &str) -> Problem {
    let title = format!("cannot list the other hostnames of {zone}");
    let hint = "check at Cloudflare whether you need to add any of them";
    Problem::warning(title).with_cause(cause).with_hint(hint)
}

/// Says which further zones were not searched. They are only offered with an account's first
/// hostname, so a browser gets a warning, whose page lets the user try again before the change.
pub(super) fn add_incomplete_search(
    search: &FurtherZones,
    cleaner: &Cleaner,
    edit: &mut PreparedEdit,
) {
    let zones = search.errors.iter();
    let mut failures =
        zones.map(|error| (format!("the hostnames of {}", error.zone), &error.fault)).collect_vec();
    failures
        .extend(search.account_faults.iter().map(|fault| ("your other domains".to_owned(), fault)));

    for (subject, fault) in failures {
        let title = format!("cannot list {subject}");
        let cause = fault_cause(fault, cleaner);
        if edit.draft.is_for_browser {
            let hint = "check at Cloudflare whether other hostnames have your IP address";
            edit.warnings.push(Problem::warning(title).with_cause(cause).with_hint(hint));
        } else {
            edit.note(format!(
                "{title}: {cause}; run `dynflare doctor` later, to see whether other hostnames \
                 have your IP address"
            ));
        }
    }

    if search.has_too_many_zones {
        edit.note(format!(
            "your other domains were not searched, because your account has more than \
             {MAX_ZONES}; if some of their hostnames have your IP address, add those, too"
        ));
    }
}

/// A selected hostname keeps its TTL, so the user must know if that delays each change.
fn long_ttl(unlisted: &UnlistedName) -> Option<Hint> {
    if unlisted.is_proxied || unlisted.ttl? <= MAX_USUAL_TTL {
        return None;
    }

    let selector = RecordSelector::for_addresses(None, unlisted.name.as_str());
    Some(LongTtl { selector, current: unlisted.ttl, recommended: NEW_RECORD_TTL }.note())
}
