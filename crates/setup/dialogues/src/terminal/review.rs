//! Shows what a change does to DNS, and asks for the user's consent.

use crate::prompt::{self, StepOutcome};
use crate::terminal::{TerminalSession, require_yes};
use dynflare_edit::EditError;
use dynflare_edit::concerns::NameConcern;
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_messages::problem::{Problem, ProblemLevel};
use dynflare_report::block::plain_text;
use dynflare_report::words::capitalize;

/// The offers that the user has accepted.
#[derive(Default)]
struct AcceptedOffers<'p> {
    /// The concerns whose records are deleted.
    deletions: Vec<&'p NameConcern>,
    shortens_ttls: bool,
}

impl TerminalSession<'_> {
    /// Asks the providers what the change would do.
    pub(crate) async fn plan(&self, edit: &mut PreparedEdit) -> Result<DnsEffect, EditError> {
        self.wait("detecting the IP address and reading the records", edit.plan()).await
    }

    /// Asks about the effects of a change unless it `is_confirmed`. Returns the final plan.
    pub(crate) async fn review(
        &self,
        edit: &mut PreparedEdit,
        mut planned: DnsEffect,
        is_confirmed: bool,
    ) -> Result<DnsEffect, EditError> {
        if !self.may_ask(is_confirmed) {
            self.warn(&planned.concerns);
            note_long_ttls(edit);
            return Ok(planned);
        }

        loop {
            let StepOutcome { result, has_asked } =
                prompt::run_step(self.ask_about_plan(edit, &planned)).await;
            let offers = result?;
            if !has_asked {
                note_long_ttls(edit);
                return Ok(planned);
            }

            // A question can stay open for long, and the user has only agreed to what it showed.
            let current = self.plan(edit).await?;
            if current.is_same_as(&planned) {
                return self.apply_answers(edit, &offers, current).await;
            }
            self.say("The records have changed in the meantime, so nothing was done yet.");
            planned = current;
        }
    }

    /// Shows the plan if there is a question about it. Fails unless the user agrees.
    async fn ask_about_plan<'p>(
        &self,
        edit: &PreparedEdit,
        planned: &'p DnsEffect,
    ) -> Result<AcceptedOffers<'p>, EditError> {
        let has_question = planned.is_destructive()
            || self.is_interactive && !planned.concerns.is_empty()
            || self.asks_about_other_server(planned);
        if has_question {
            self.say(&plain_text(&planned.lines));
        }
        self.warn(&planned.concerns);
        self.ask_for_consent(edit, planned).await?;

        if !self.is_interactive {
            return Ok(AcceptedOffers::default());
        }
        Ok(AcceptedOffers {
            deletions: offer_deletions(&planned.concerns).await?,
            shortens_ttls: self.offer_shorter_ttls(edit).await?,
        })
    }

    /// Applies the user's answers, and returns the final plan.
    async fn apply_answers(
        &self,
        edit: &mut PreparedEdit,
        offers: &AcceptedOffers<'_>,
        planned: DnsEffect,
    ) -> Result<DnsEffect, EditError> {
        edit.save_consent(&planned)?;
        for concern in &offers.deletions {
            edit.delete_other_family(concern)?;
        }
        if offers.shortens_ttls {
            edit.shorten_ttls()?;
        }

        let changes_plan = offers.shortens_ttls || !offers.deletions.is_empty();
        if changes_plan { self.plan(edit).await } else { Ok(planned) }
    }

    /// Reviews a change that a daemon applies later. Scripts are not asked, and the user may ignore
    /// errors. After its last question, the caller must [write](PreparedEdit::write_shortened_ttls)
    /// the TTLs.
    pub(crate) async fn review_before_start(
        &self,
        edit: &mut PreparedEdit,
        is_confirmed: bool,
    ) -> Result<(), EditError> {
        let planned = match self.plan(edit).await {
            Ok(planned) => planned,
            Err(_) if !self.is_interactive => DnsEffect::default(),
            Err(error) => {
                self.say(&error.text(ProblemLevel::Error));
                return require_yes("The hostnames cannot be updated now. Continue anyway?").await;
            }
        };

        if self.is_interactive {
            self.say(&plain_text(&planned.lines));
        }
        self.warn(&planned.concerns);

        if self.is_interactive && self.may_ask(is_confirmed) {
            self.ask_for_consent(edit, &planned).await?;
            edit.save_consent(&planned)?;
            if self.offer_shorter_ttls(edit).await? {
                edit.shorten_ttls()?;
            }
        } else {
            note_long_ttls(edit);
        }
        Ok(())
    }

    fn may_ask(&self, is_confirmed: bool) -> bool {
        !is_confirmed && !self.is_dry_run()
    }

    /// A script that sends its answers in advance does not expect this question.
    fn asks_about_other_server(&self, planned: &DnsEffect) -> bool {
        self.is_interactive && self.has_person && planned.adds_beside_other_server()
    }

    /// This comes before the change, so that a command that is killed has warned, too.
    pub(crate) fn warn(&self, concerns: &[NameConcern]) {
        for NameConcern { message, hint, .. } in concerns {
            self.output.problem(&Problem::warning(message).with_optional_hint(hint.as_deref()));
        }
    }

    /// Fails unless the user agrees. For a script, the warnings about the whole name are enough.
    async fn ask_for_consent(
        &self,
        edit: &PreparedEdit,
        planned: &DnsEffect,
    ) -> Result<(), EditError> {
        for consequence in &edit.consequences {
            self.confirm(consequence, &format!("{}. Continue?", capitalize(consequence))).await?;
        }

        if planned.replaces_address {
            let question = "This replaces the IP address of an existing record. Continue?";
            self.confirm("an existing record would get another IP address", question).await?;
        } else if planned.deletes_records {
            self.confirm("a DNS record would be deleted", "This deletes a DNS record. Continue?")
                .await?;
        } else if self.is_interactive && planned.redirects() {
            require_yes("This changes where the hostname points. Continue?").await?;
        }

        if self.asks_about_other_server(planned) {
            require_yes("Some visitors would still reach the other server. Continue?").await?;
        }
        if self.is_interactive && planned.gives_up_record() && !planned.deletes_records {
            require_yes("A record will no longer be updated. Continue?").await?;
        }
        if self.is_interactive && planned.reveals_address() {
            require_yes("This reveals the IP address behind Cloudflare's proxy. Continue?").await?;
        }
        Ok(())
    }

    async fn confirm(&self, consequence: &str, question: &str) -> Result<(), EditError> {
        if !self.is_interactive {
            return Err(EditError::usage(
                "cannot continue",
                consequence,
                Some("add `--yes` to allow it"),
            ));
        }
        require_yes(question).await
    }

    /// Returns whether the user has accepted the offer.
    async fn offer_shorter_ttls(&self, edit: &PreparedEdit) -> Result<bool, EditError> {
        let Some(ttl) = edit.long_ttls.first().map(|long| long.recommended) else {
            return Ok(false);
        };
        for long in &edit.long_ttls {
            self.say(&long.description());
        }

        Ok(prompt::offer(&format!("Shorten this time to {ttl} seconds (ttl={ttl})?")).await?)
    }
}

/// Offers to delete each record of the other family. Returns the concerns that the user has chosen.
async fn offer_deletions(concerns: &[NameConcern]) -> Result<Vec<&NameConcern>, EditError> {
    let mut chosen = Vec::new();
    for concern in concerns {
        if let Some(offer) = concern.deletion_offer()
            && prompt::confirm(&format!("{offer}?")).await?
        {
            chosen.push(concern);
        }
    }
    Ok(chosen)
}

/// Tells a user who is not asked how to shorten long TTLs.
fn note_long_ttls(edit: &mut PreparedEdit) {
    for long in edit.long_ttls.clone() {
        edit.note(long.note());
    }
}
