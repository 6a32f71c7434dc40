//! The wording of the notes and warnings of a [decision](crate::add::decision).

use crate::add::decision::{AddDecision, AddNote, TypeLimit};
use crate::add::facts::{NewHostname, UnreadZone};
use crate::entries::list_names;
use crate::long_ttl::{LongTtl, MAX_USUAL_TTL};
use crate::prepared::PreparedEdit;
use crate::unlisted_names::{self, UnlistedName};
use crate::{EditError, nat_warning};
use dynflare_config::RecordSelector;
use dynflare_core::name::DomainName;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::quote;
use dynflare_provider::NEW_RECORD_TTL;
use itertools::Itertools as _;

/// Adds them to the edit. The user sees the warnings before the change, and the notes afterwards.
pub(super) fn add(decision: &AddDecision<'_>, edit: &mut PreparedEdit) -> Result<(), EditError> {
    let settings = edit.draft.settings_without_secrets()?;

    for note in &decision.notes {
        match note {
            AddNote::OneType(limit, hostnames) => edit.note_all(one_type(*limit, hostnames)),
            AddNote::RevealedAddress(names) => edit.warnings.push(revealed_address(names)),
            AddNote::UnreadZone(unread) => edit.warnings.push(unread_zone(unread)),
            AddNote::Unlisted(names) => {
                let names = names.iter().copied().cloned().collect_vec();
                for note in unlisted_names::notes::describe(&names, &settings) {
                    edit.note(Hint::from(note.message).and(note.hint));
                }
            }
            AddNote::Connection(nat) => edit.note_all(nat_warning::warning(nat)),
        }
    }

    edit.note_all(decision.further.iter().copied().filter_map(long_ttl));
    Ok(())
}

fn one_type(limit: TypeLimit, hostnames: &[&NewHostname]) -> Option<Hint> {
    let first = &hostnames.first()?.label;
    let family = limit.kept_type().family()?;
    let names = list_names(hostnames.iter().map(|hostname| &hostname.label));

    let reason = match limit {
        TypeLimit::AsBefore(_) => "as before",
        TypeLimit::LikeOtherNames => "as for your other hostnames",
        TypeLimit::BrokenIpv6 => "because IPv6 does not work here",
    };
    let note = Hint::from(format!("only {family} is published for {names}, {reason}"));
    if limit == TypeLimit::BrokenIpv6 {
        return Some(note);
    }

    let scope = if hostnames.len() > 1 { format!(" for {first}") } else { String::new() };
    let command = format!(
        "to add {}{scope}, run `dynflare set {} type=A+AAAA`",
        family.other(),
        quote(first)
    );
    Some(note.and_command(command, HintAction::set(first, "type", "A+AAAA")))
}

fn revealed_address(names: &[&DomainName]) -> Problem {
    let title = format!(
        "{} will make your IP address public, which Cloudflare's proxy hides for your other \
         hostnames",
        list_names(names)
    );
    let hint = "to keep it hidden, add the option `proxied=true`, which only works for websites";
    Problem::warning(title).with_hint(hint)
}

fn unread_zone(UnreadZone { zone, cause }: &UnreadZone) -> Problem {
    Problem::warning(format!("cannot list the other hostnames of {zone}"))
        .with_cause(cause)
        .with_hint(
            "check at Cloudflare whether you need to add any of them, and whether your new \
             hostname needs the proxy to keep your IP address hidden",
        )
}

/// A selected hostname keeps its TTL, so the user must know if that delays each change.
fn long_ttl(unlisted: &UnlistedName) -> Option<Hint> {
    if unlisted.is_proxied || unlisted.ttl? <= MAX_USUAL_TTL {
        return None;
    }

    let selector = RecordSelector::for_addresses(None, unlisted.name.as_str());
    Some(LongTtl { selector, current: unlisted.ttl, recommended: NEW_RECORD_TTL }.note())
}
