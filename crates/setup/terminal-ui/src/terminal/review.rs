//! Shows the [review](dynflare_edit::review) of a change, and asks its questions.

use crate::prompt::{self, StepOutcome};
use crate::terminal::{TerminalSession, require_yes};
use dynflare_edit::EditError;
use dynflare_edit::concerns::NameConcern;
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::review::{
    AgreedEdit, Answers, Audience, Question, RevealedNames, Review, ReviewStep,
};
use dynflare_messages::problem::{Problem, ProblemLevel};
use dynflare_report::block::plain_text;
use std::collections::BTreeSet;

/// What the program does while the user waits for a plan.
pub(crate) const PLANNING: &str = "detecting the IP address and reading the records";

/// When a review shows the changes in DNS.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PlanDisplay {
    /// Only before a question, because the command prints them afterwards anyway.
    WithQuestion,
    /// A daemon makes them later.
    Always,
}

impl TerminalSession<'_> {
    /// Asks the providers what the change would do.
    pub(crate) async fn plan(&self, edit: &mut PreparedEdit) -> Result<DnsEffect, EditError> {
        self.wait(PLANNING, edit.plan()).await
    }

    /// Plans a change for its review. It `is_confirmed` by `--yes`.
    pub(crate) async fn start_review(
        &self,
        edit: PreparedEdit,
        is_confirmed: bool,
    ) -> Result<Review, EditError> {
        self.wait(PLANNING, Review::start(edit, self.audience(is_confirmed))).await
    }

    /// Asks the questions of a review. Fails unless the user agrees.
    pub(crate) async fn review(&self, review: Review) -> Result<AgreedEdit, EditError> {
        self.ask_until_agreed(review, PlanDisplay::WithQuestion).await
    }

    /// Shows what a dry run would be asked, apart from its changes. Returns the change with its
    /// plan.
    pub(crate) fn review_dry_run(&self, review: &Review) -> (PreparedEdit, DnsEffect) {
        self.warn(&review.planned().concerns);
        for question in review.questions().iter().filter(|question| question.needs_own_answer()) {
            self.say(&format!("note: you will be asked to confirm this: {}", question.statement()));
        }

        let mut edit = review.edit().clone();
        edit.note_long_ttls();
        (edit, review.planned().clone())
    }

    /// Reviews a change that a daemon applies later. Scripts are not asked, and the user may ignore
    /// errors. After its last question, the caller must [write](PreparedEdit::write_shortened_ttls)
    /// the TTLs.
    pub(crate) async fn review_before_start(
        &self,
        edit: PreparedEdit,
        is_confirmed: bool,
    ) -> Result<PreparedEdit, EditError> {
        let review = self.start_review(edit, is_confirmed || !self.is_interactive).await?;
        if !self.is_dry_run() {
            return Ok(self.ask_until_agreed(review, PlanDisplay::Always).await?.into_edit());
        }

        self.show_plan(&review, PlanDisplay::Always);
        Ok(self.review_dry_run(&review).0)
    }

    async fn ask_until_agreed(
        &self,
        mut review: Review,
        display: PlanDisplay,
    ) -> Result<AgreedEdit, EditError> {
        loop {
            if review.is_outdated() {
                self.say("The records have changed in the meantime, so nothing was done yet.");
            }
            self.show_plan(&review, display);
            self.warn(&review.planned().concerns);

            if matches!(review.audience(), Audience::Confirmed | Audience::Unattended) {
                return review.accept();
            }
            let StepOutcome { result, has_asked } = prompt::run_step(self.ask(&review)).await;
            let answers = result?;
            if !has_asked {
                return review.accept();
            }

            match self.wait(PLANNING, review.answer(answers)).await? {
                ReviewStep::Ask(next) => review = *next,
                ReviewStep::Agreed(agreed) => return Ok(*agreed),
            }
        }
    }

    fn show_plan(&self, review: &Review, display: PlanDisplay) {
        let planned = review.planned();
        let is_shown = match display {
            PlanDisplay::Always => self.is_interactive,
            PlanDisplay::WithQuestion => {
                let can_ask =
                    matches!(review.audience(), Audience::Person | Audience::PipedAnswers);
                let is_about_dns =
                    |question: &Question| !matches!(question, Question::Consequence(_));
                review.questions().iter().any(is_about_dns)
                    || (can_ask && !planned.concerns.is_empty())
            }
        };
        if !is_shown {
            return;
        }

        match review.failure() {
            Some(error) => self.say(&error.text(ProblemLevel::Error)),
            None => self.say(&plain_text(&planned.lines)),
        }
    }

    /// Asks each question, and makes each offer.
    async fn ask(&self, review: &Review) -> Result<Answers, EditError> {
        let mut answers = Answers { agrees_to_publish: true, ..Answers::default() };
        for question in review.questions() {
            if let Question::Reveal(names) = &question
                && let Some(offered) = review.revealing_offer()
            {
                self.say(&question.statement());
                let advice = format!(
                    "Enter n to continue without {offered}, or y for a VPN, SSH, mail or games."
                );
                self.say(&advice);
                answers.leaves_out_offered = !self.ask_to_reveal(names, &advice).await?;
            } else {
                self.require_consent(&question, review.audience()).await?;
            }
        }

        if review.failure().is_none() {
            answers.deletions = offer_deletions(review).await?;
            answers.shortens_ttls = self.offer_shorter_ttls(review.edit()).await?;
        }
        Ok(answers)
    }

    async fn require_consent(
        &self,
        question: &Question,
        audience: Audience,
    ) -> Result<(), EditError> {
        match question {
            Question::Failure => {
                require_yes(&format!("{} Continue anyway?", question.statement())).await
            }
            Question::Vpn(_) => {
                self.say(&question.statement());
                require_yes("Publish the VPN's address?").await
            }
            Question::Reveal(names) if audience == Audience::Person => {
                self.say(&question.statement());
                let advice = "Enter y for a VPN, SSH, mail or games, or n to cancel.";
                let agrees = self.ask_to_reveal(names, advice).await?;
                if agrees { Ok(()) } else { Err(EditError::Cancelled) }
            }
            Question::Reveal(_) => {
                require_yes("This reveals the IP address behind Cloudflare's proxy. Continue?")
                    .await
            }
            _ => require_yes(&format!("{} Continue?", question.statement())).await,
        }
    }

    async fn ask_to_reveal(&self, names: &RevealedNames, advice: &str) -> Result<bool, EditError> {
        let text = format!("Update {}, and make the address public?", names.list());
        self.ask_without_default(&text, advice).await
    }

    /// Repeats a question until the answer is yes or no.
    pub(super) async fn ask_without_default(
        &self,
        text: &str,
        advice: &str,
    ) -> Result<bool, EditError> {
        loop {
            match prompt::line(&format!("{text} [y/n]: ")).await?.to_lowercase().as_str() {
                "y" | "yes" => return Ok(true),
                "n" | "no" => return Ok(false),
                _ => self.say(advice),
            }
        }
    }

    /// This comes before the change, so that a command that is killed has warned, too.
    pub(crate) fn warn(&self, concerns: &[NameConcern]) {
        for NameConcern { message, hint, .. } in concerns {
            self.output.problem(&Problem::warning(message).with_optional_hint(hint.as_deref()));
        }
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
async fn offer_deletions(review: &Review) -> Result<BTreeSet<usize>, EditError> {
    let mut chosen = BTreeSet::new();
    for (index, offer) in review.deletion_offers() {
        if prompt::confirm(&format!("{offer}?")).await? {
            chosen.insert(index);
        }
    }
    Ok(chosen)
}
