//! Makes a change to which the user has agreed, and words its result.

use crate::checks::DaemonChecks;
use crate::layout::{self, FormPage, NOT_CHANGED};
use crate::page_task::TaskTexts;
use crate::tasks::TaskPages;
use crate::{follow_setting, zone_fields};
use dynflare_daemon::trigger::Trigger;
use dynflare_edit::review::AgreedEdit;
use dynflare_edit::transaction::{self, TaskContext};
use dynflare_edit::{EditError, removal};
use dynflare_messages::hint::Hint;
use dynflare_net::http_server::ServerResponse;
use dynflare_report::words::join_some;
use maud::html;

impl TaskPages {
    /// Makes the change, and leads back to where it has started.
    pub(super) async fn finish(
        &self,
        agreed: &AgreedEdit,
        texts: &TaskTexts,
        page: &FormPage,
    ) -> Result<ServerResponse, EditError> {
        let edit = agreed.edit();
        let planned = agreed.planned();
        let lock = transaction::lock(&edit.draft).await?;
        let checks = DaemonChecks::new(page);
        let setup_link = follow_setting::link_after_setup(edit, page);
        let context =
            TaskContext { lock, interrupt: self.interrupt.clone(), after_saving: &|_| None };
        let result = transaction::run(agreed, context).await?;

        let has_changes = result.has_changed_config || planned.has_changes();
        if has_changes && let Some(sender) = page.sender {
            (self.log)(format!("page: change from {sender} ({})", edit.summary));
        }

        // The next page must not show the state from before the change. A new configuration starts
        // a check by itself.
        if result.has_changed_config {
            checks.wait_for_new_config().await;
        } else if has_changes {
            self.triggers.try_send(Trigger::Kick).ok();
            checks.wait_for_next().await;
        }

        let emptied = removal::emptied_accounts(edit)?.into_iter().map(|account| {
            Hint::from(format!(
                "the account `{account}` has no hostnames left; you can remove it under Accounts"
            ))
        });
        let details = html! {
            (zone_fields::explanations(edit))
            @if !result.lines.is_empty() {
                details { summary { "Changes in DNS" } (layout::changes(&result.lines)) }
            }
            (zone_fields::warnings(edit))
            @for note in result.notes.into_iter().chain(emptied) {
                (page.frame.optional_advice(&note))
            }
            (setup_link)
        };
        let headline = match planned.remaining_proxy() {
            _ if !has_changes => NOT_CHANGED.to_owned(),
            Some(reason) => format!("Saved, but {reason}"),
            None if result.kept_values.is_empty() => texts.confirmation(edit),
            None => format!(
                "{}, but DNS still has {}, which Dynflare does not manage",
                texts.confirmation(edit),
                join_some(&result.kept_values)
            ),
        };
        Ok(self.confirmations.redirect(&texts.return_address, &headline, &details))
    }
}
