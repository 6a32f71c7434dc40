//! Accepts the update of an alias (CNAME), for which the provider's reply names the target.

use crate::round::write_only::pass::{PendingPush, PushResult, PushTarget};
use dynflare_provider::push::PushOutcome;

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
