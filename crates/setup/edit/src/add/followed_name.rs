//! A user may add `www.example.org`, although it is an alias (CNAME) of a name that Dynflare
//! already updates. The alias needs no record of its own.
//!
//! This module recognizes that, so that the user is not asked for the credentials of another
//! provider.

use crate::add::NewEntry;
use crate::draft::ConfigDraft;
use crate::name_answer::look_up;
use crate::{EditError, lookup};
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_engine::confirm::Confirmer;
use dynflare_provider::alias_hint;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

/// How long the name servers may take for all names.
const DNS_TIME: Duration = Duration::from_secs(2);

/// Fails if one of these entries without an account already follows a name of the draft.
pub(super) async fn refuse_aliases(
    entries: &[NewEntry],
    draft: &ConfigDraft,
) -> Result<(), EditError> {
    let entries: Vec<_> = entries.iter().filter(|entry| may_be_needless(entry)).collect();
    if entries.is_empty() {
        return Ok(());
    }

    let Ok(settings) = draft.settings_without_secrets() else { return Ok(()) };
    let with_address = settings.records.iter().filter(|record| record.key().rtype.is_address());
    let configured: BTreeSet<_> = with_address.map(|record| &record.key().name).collect();
    if configured.is_empty() {
        return Ok(());
    }

    let confirmer = lookup::confirmer(&settings);
    let deadline = Instant::now() + DNS_TIME;
    for name in entries.into_iter().map(NewEntry::name) {
        if let Some(target) = own_alias_target(&confirmer, name, deadline).await
            && configured.contains(&target)
        {
            let cause = format!("the hostname is an alias (CNAME) of {target}");
            let hint = alias_hint::for_configured(&target);
            return Err(EditError::usage(&format!("cannot add {name}"), &cause, Some(&hint)));
        }
    }
    Ok(())
}

/// A provider that the user has named is tried first, because some of them can update an alias.
fn may_be_needless(entry: &NewEntry) -> bool {
    let awaits_provider = entry.provider.is_some() && entry.refusals.is_empty();
    !awaits_provider
        && entry.moved.is_empty()
        && entry.record.key().rtype.is_address()
        && entry.record.is_compared_with_dns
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
