//! Recognizes aliases in DNS, if no provider can be asked: the hostname has no account yet, or its
//! provider cannot list its records. DNS only shows whether an alias is needless.

use crate::add::aliases::note_left_out;
use crate::add::candidates::EntryCandidate;
use crate::add::{AddAudience, AddOptions, NewEntry};
use crate::name_answer::look_up;
use crate::prepared::PreparedEdit;
use crate::{EditError, lookup};
use dynflare_config::Settings;
use dynflare_config::record::full_name;
use dynflare_core::name::DomainName;
use dynflare_core::record::zone::MAX_ALIASES;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::confirm::Confirmer;
use dynflare_provider::alias_hint;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;
use std::time::Duration;
use tokio::time::Instant;

/// How long the name servers may take for all names.
const DNS_TIME: Duration = Duration::from_secs(2);

/// The target of each alias.
type Aliases = BTreeMap<DomainName, DomainName>;

/// Handles the entries without an account that already follow a name of the draft, so that the user
/// is not asked for further credentials. Such an entry is an error, unless it can be left out.
pub(in crate::add) async fn check_pending(
    entries: &mut Vec<NewEntry>,
    edit: &mut PreparedEdit,
    options: &AddOptions,
) -> Result<(), EditError> {
    let names =
        entries.iter().filter(|entry| may_be_needless(entry)).map(NewEntry::name).collect_vec();
    if names.is_empty() {
        return Ok(());
    }

    let Ok(settings) = edit.draft.settings_without_secrets() else { return Ok(()) };
    let with_address = settings.records.iter().filter(|record| record.key().rtype.is_address());
    let configured: BTreeSet<_> = with_address.map(|record| &record.key().name).collect();
    if configured.is_empty() {
        return Ok(());
    }

    let mut aliases = aliases_in_dns(names, &settings).await;
    aliases.retain(|_, target| configured.contains(target));
    if options.audience == AddAudience::Person {
        let needless = note_needless(&aliases, edit, options);
        entries.retain(|entry| !entry.is_new_address() || !needless.contains(entry.name()));
        aliases.retain(|name, _| !needless.contains(name));
    }

    let Some((name, target)) = aliases.first_key_value() else { return Ok(()) };
    let cause = format!("the hostname is an alias (CNAME) of {target}");
    let hint = alias_hint::for_configured(target);
    Err(EditError::usage(&format!("cannot add {name}"), &cause, Some(&hint)))
}

/// Removes the candidates at a write-only provider that are aliases of another typed hostname.
/// Returns whether there are any.
pub(super) async fn leave_out_aliases(
    candidates: &mut Vec<EntryCandidate>,
    edit: &mut PreparedEdit,
    options: &AddOptions,
    settings: &Settings,
) -> bool {
    if options.records.len() < 2 {
        return false;
    }

    let entries = candidates.iter().map(|candidate| &candidate.entry);
    let public =
        entries.filter(|entry| entry.is_new_address() && entry.record.is_compared_with_dns);
    let aliases = aliases_in_dns(public.map(NewEntry::name).collect(), settings).await;

    let needless = note_needless(&aliases, edit, options);
    candidates.retain(|one| !one.entry.is_new_address() || !needless.contains(one.entry.name()));
    !needless.is_empty()
}

/// Returns the aliases that lead to a typed hostname, and adds a note about each.
fn note_needless(
    aliases: &Aliases,
    edit: &mut PreparedEdit,
    options: &AddOptions,
) -> BTreeSet<DomainName> {
    let typed: BTreeSet<_> = options.records.iter().map(|record| full_name(record)).collect();

    let mut needless = BTreeSet::new();
    for (name, target) in aliases {
        let mut chain = successors(Some(target), |link| aliases.get(*link)).take(MAX_ALIASES);
        let end = chain.find(|link| !aliases.contains_key(*link));
        if end.is_some_and(|end| typed.contains(end.as_str())) {
            note_left_out(name, target, edit);
            needless.insert(name.clone());
        }
    }
    needless
}

async fn aliases_in_dns(names: Vec<&DomainName>, settings: &Settings) -> Aliases {
    let confirmer = lookup::confirmer(settings);
    let deadline = Instant::now() + DNS_TIME;

    let mut aliases = Aliases::new();
    for name in names {
        if let Some(target) = own_alias_target(&confirmer, name, deadline).await {
            aliases.insert(name.clone(), target);
        }
    }
    aliases
}

/// A provider that the user has named is tried first, because some of them can update an alias.
fn may_be_needless(entry: &NewEntry) -> bool {
    let awaits_provider = entry.provider.is_some() && entry.refusals.is_empty();
    !awaits_provider && entry.is_new_address() && entry.record.is_compared_with_dns
}

/// The target of an alias, unless it may come from a wildcard. Such a name can get its own record.
async fn own_alias_target(
    confirmer: &Confirmer,
    name: &DomainName,
    deadline: Instant,
) -> Option<DomainName> {
    let target = alias_target(confirmer, name, deadline).await?;

    let wildcard = DomainName::parse(&format!("*.{}", name.parent()?)).ok()?;
    let is_inherited = wildcard != *name
        && alias_target(confirmer, &wildcard, deadline).await.as_ref() == Some(&target);
    (!is_inherited).then_some(target)
}

async fn alias_target(
    confirmer: &Confirmer,
    name: &DomainName,
    deadline: Instant,
) -> Option<DomainName> {
    let key = RrSetKey { name: name.clone(), rtype: RecordType::Cname };
    let answer = look_up(confirmer, &key, deadline).await?;
    DomainName::parse(answer.values.first()?).ok()
}
