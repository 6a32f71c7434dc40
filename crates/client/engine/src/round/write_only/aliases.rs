//! A user may list `www.example.org`, although it is an alias (CNAME) of `home.example.org`. The
//! provider cannot give an alias an address, so it refuses the update or answers for the other
//! name.
//!
//! This module recognizes such replies. The update counts as accepted if the reply names the
//! alias's target. If the name is an alias of another record, the error gets a hint.

use crate::confirm::DnsQuestion;
use crate::round::write_only::pass::{PendingPush, PushResult, PushTarget};
use dynflare_core::fault::FaultClass;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::alias_hint;
use dynflare_provider::push::PushOutcome;
use std::time::Duration;
use tokio::time::Instant;

/// The time for all lookups that only improve a hint. The responses are saved afterwards.
const HINT_TIME: Duration = Duration::from_secs(1);

/// Turns a refusal into a success if DNS shows that the name is an alias of the updated one.
pub(super) async fn accept(pushes: &[PendingPush<'_>], results: &mut [PushResult]) {
    for (push, result) in pushes.iter().zip(results) {
        if let Some(outcome) = outcome_at_canonical_name(&push.target, result).await {
            *result = Ok(outcome);
        }
    }
}

async fn outcome_at_canonical_name(
    PushTarget { account, record, .. }: &PushTarget<'_>,
    result: &PushResult,
) -> Option<PushOutcome> {
    let update = account.adapter.redirected_update(&result.as_ref().err()?.fault)?;

    let access = account.round().dns.as_ref().filter(|_| record.is_compared_with_dns)?;
    let name = access.name_servers.canonical_name(record.key()).await?;
    update.names.contains(&name).then_some(update.outcome)
}

/// Corrects the hint for names that the provider does not know, and that follow another record.
pub(super) async fn explain(pushes: &[PendingPush<'_>], results: &mut [PushResult]) {
    let deadline = Instant::now() + HINT_TIME;
    for (push, result) in pushes.iter().zip(results) {
        if let Err(error) = result
            && error.fault.class == FaultClass::NoSuchName
            && Instant::now() < deadline
            && let Some(target) = followed_name(&push.target, deadline).await
        {
            error.fault.hint = Some(alias_hint::for_configured(&target));
        }
    }
}

/// The other name of this round to which a record's name points. The resolvers are not asked,
/// because they would remember for a while that a new name does not exist.
async fn followed_name(
    PushTarget { account, record, .. }: &PushTarget<'_>,
    deadline: Instant,
) -> Option<DomainName> {
    let round = account.round();
    let access = round.dns.as_ref().filter(|_| record.is_compared_with_dns)?;
    let names = || round.records.iter().map(|other| &other.template.key().name);
    if names().all(|name| name == record.name()) {
        return None;
    }

    let key = &RrSetKey { name: record.name().clone(), rtype: RecordType::Cname };
    let parent = key.name.parent()?;
    let question = DnsQuestion { zone: Some(&parent), key, expected: &[], deadline };
    let answer = access.name_servers.look_up(question).await.ok()?.pop()?;

    let target = DomainName::parse(answer.values.first()?).ok()?;
    names().any(|name| *name == target).then_some(target)
}
