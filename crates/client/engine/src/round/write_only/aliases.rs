//! Accepts the update of an alias (CNAME), for which the provider's reply names the target.

use crate::round::readable::reconcile::ZoneReconciler;
use crate::round::write_only::PendingPush;
use crate::round::write_only::order::PushResult;
use dynflare_provider::push::PushOutcome;

impl ZoneReconciler<'_> {
    /// Turns a refusal into a success if DNS shows that the name is an alias of the updated one.
    pub(super) async fn accept_aliases(&self, pushes: &[PendingPush], results: &mut [PushResult]) {
        for (push, result) in pushes.iter().zip(results) {
            if let Some(outcome) = self.outcome_at_target(push, result).await {
                *result = Ok(outcome);
            }
        }
    }

    async fn outcome_at_target(
        &self,
        push: &PendingPush,
        result: &PushResult,
    ) -> Option<PushOutcome> {
        let update = self.push().redirected_update(&result.as_ref().err()?.fault)?;

        let round = &self.context.round;
        let access =
            round.dns.as_ref().filter(|_| round.records[push.index].is_compared_with_dns)?;
        let target = access.name_servers.canonical_name(&push.step.key).await?;
        update.names.contains(&target).then_some(update.outcome)
    }
}
