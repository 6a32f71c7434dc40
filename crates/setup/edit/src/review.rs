//! Turns the plan of a task into the questions that the user must answer before it is carried out.
//!
//! The terminal, the web UI and both flows of `init` only show the [questions](Review::questions),
//! and pass on the answers. A [transaction](crate::transaction) needs the [`AgreedEdit`] that comes
//! out at the end, so none of them can forget a question.
//!
//! A question can stay open for long, and the user has only agreed to what it showed. So each answer
//! is followed by a new plan. If that differs, or if an answer has added changes, the review goes on.

mod questions;
mod revealed_names;

use crate::EditError;
use crate::add::questions::{AddAnswers, AddQuestions};
use crate::add::{self, Addition};
use crate::entries::list_names;
use crate::plan::DnsEffect;
use crate::prepared::PreparedEdit;
pub use questions::{Question, RecordEffect};
pub use revealed_names::RevealedNames;
use std::collections::BTreeSet;

/// Who answers the questions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Audience {
    /// Reads each question.
    Person,
    /// A script that has sent its answers in advance. It only gets the questions that it expects,
    /// because any other one would get an answer that was meant for something else.
    PipedAnswers,
    /// A script that agrees to replacing and deleting records, as with `--yes`. It is asked nothing.
    Confirmed,
    /// A script that has agreed to nothing, and cannot be asked.
    Unattended,
}

/// A change with its plan, before the user has agreed.
#[derive(Clone)]
pub struct Review {
    edit: PreparedEdit,
    /// The new hostnames, until the user has answered the questions about their zones.
    addition: Option<Addition>,
    audience: Audience,
    planned: DnsEffect,
    /// Why the plan has failed. Only the setup can go on without one.
    failure: Option<EditError>,
    revealed: RevealedNames,
    progress: ReviewProgress,
}

/// What the user has answered so far.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ReviewProgress {
    Unanswered,
    /// They had agreed, but the records have changed since.
    Outdated,
    /// They have agreed to everything that the plan shows. Only the questions that need an answer
    /// of their own can be left.
    Agreed,
}

/// What the user has said. Submitting answers is their consent to each question that
/// [needs none of its own](Question::needs_own_answer); a user who declines ends the task.
#[derive(Default)]
pub struct Answers {
    /// The answers to the [questions about the zones](Review::zone_questions). `None` if one of
    /// these is still open.
    pub zone: Option<AddAnswers>,
    /// Whether they have said yes to the questions that need an answer of their own.
    pub agrees_to_publish: bool,
    /// Whether they leave out the [offered hostnames](Review::revealing_offer) instead of making
    /// the address public.
    pub leaves_out_offered: bool,
    /// The positions of the concerns whose records are deleted.
    pub deletions: BTreeSet<usize>,
    /// Whether they accept the offer to shorten TTLs.
    pub shortens_ttls: bool,
}

/// What follows an answer.
pub enum ReviewStep {
    /// There are further questions, or the same ones for another plan.
    Ask(Box<Review>),
    /// The change may be made.
    Agreed(Box<AgreedEdit>),
}

/// A change to which the user has agreed. Only a [`Review`] can create it.
pub struct AgreedEdit {
    edit: PreparedEdit,
    planned: DnsEffect,
}

impl Review {
    /// Plans a change. Fails if it would reveal an address, and the audience cannot be asked that.
    pub async fn start(edit: PreparedEdit, audience: Audience) -> Result<Self, EditError> {
        let mut review = Self {
            edit,
            addition: None,
            audience,
            planned: DnsEffect::default(),
            failure: None,
            revealed: RevealedNames::default(),
            progress: ReviewProgress::Unanswered,
        };
        Box::pin(review.plan()).await?;
        Ok(review)
    }

    /// The same for new hostnames, if the questions about their zones are asked together with the
    /// others. The plan is then that of the [preview](Addition::preview).
    pub async fn of_addition(
        mut addition: Addition,
        audience: Audience,
    ) -> Result<Self, EditError> {
        let review = Self::start(addition.preview()?, audience).await?;
        Ok(Self { addition: Some(addition).filter(|one| !one.questions.is_empty()), ..review })
    }

    /// The change so far.
    pub fn edit(&self) -> &PreparedEdit {
        &self.edit
    }

    /// What it would do to DNS. That is nothing if the plan has [failed](Self::failure).
    pub fn planned(&self) -> &DnsEffect {
        &self.planned
    }

    /// Why the first update of a setup cannot be planned.
    pub fn failure(&self) -> Option<&EditError> {
        self.failure.as_ref()
    }

    /// Who answers.
    pub fn audience(&self) -> Audience {
        self.audience
    }

    /// Whether the user has already agreed, but to other changes.
    pub fn is_outdated(&self) -> bool {
        self.progress == ReviewProgress::Outdated
    }

    /// Whether the user has seen the plan and agreed to it, although a question is left.
    pub fn is_plan_agreed(&self) -> bool {
        self.progress == ReviewProgress::Agreed
    }

    /// The open questions about the other hostnames of the zones, and about the proxy.
    pub fn zone_questions(&self) -> Option<&AddQuestions> {
        self.addition.as_ref().map(|addition| &addition.questions)
    }

    /// The offers to delete a record of the other family, each with the position of its concern. A
    /// setup deletes nothing.
    pub fn deletion_offers(&self) -> Vec<(usize, String)> {
        if self.edit.is_left_to_checks || self.is_plan_agreed() {
            return Vec::new();
        }

        let concerns = self.planned.concerns.iter().enumerate();
        concerns.filter_map(|(index, concern)| Some((index, concern.deletion_offer()?))).collect()
    }

    /// The list of the offered hostnames that would make the address public, if that is asked now.
    pub fn revealing_offer(&self) -> Option<String> {
        let names = self.revealed.offered_in(&self.edit);
        (!names.is_empty()).then(|| list_names(&names))
    }

    /// Plans again, because the user has been asked something else meanwhile.
    pub async fn refresh(&mut self) -> Result<(), EditError> {
        self.edit.forget_lookups();
        Box::pin(self.plan()).await
    }

    /// Ends a review in which the user is asked nothing. Fails if it has a question.
    pub fn accept(mut self) -> Result<AgreedEdit, EditError> {
        if let Some(question) = self.questions().first() {
            let hint = Some("add `--yes` to allow it");
            return Err(EditError::usage("cannot continue", &question.consequence(), hint));
        }

        self.edit.note_long_ttls();
        Ok(AgreedEdit { edit: self.edit, planned: self.planned })
    }

    /// Takes the answers to the current questions.
    pub async fn answer(mut self, mut answers: Answers) -> Result<ReviewStep, EditError> {
        let shown = self.planned.clone();
        let shown_names = self.revealed.clone();
        let has_own_question = self.questions().iter().any(Question::needs_own_answer);

        self.refresh().await?;
        if !self.planned.is_same_as(&shown) || !self.revealed.is_within(&shown_names) {
            return Ok(self.ask(ReviewProgress::Outdated));
        }

        let mut left_out = BTreeSet::new();
        if answers.leaves_out_offered {
            left_out = shown_names.offered_in(&self.edit);
        }

        let lacks_zone_answer = self.addition.is_some() && answers.zone.is_none();
        let lacks_own_answer =
            has_own_question && !answers.agrees_to_publish && left_out.is_empty();
        if lacks_zone_answer || lacks_own_answer {
            let progress =
                if self.is_plan_agreed() { self.progress } else { ReviewProgress::Unanswered };
            return Ok(self.ask(progress));
        }

        if has_own_question && answers.agrees_to_publish {
            self.edit.vpn = None;
        }
        let agrees_to_reveal = has_own_question && left_out.is_empty();
        if agrees_to_reveal {
            std::mem::take(&mut self.revealed).save_consent(&mut self.edit)?;
        }

        // The offer to delete a record has already named it.
        let name_of = |index: &usize| shown.concerns.get(*index)?.offered_name();
        answers
            .deletions
            .retain(|index| name_of(index).is_some_and(|name| !left_out.contains(name)));
        let deleted: BTreeSet<_> = answers.deletions.iter().filter_map(name_of).collect();

        if !left_out.is_empty() {
            add::leave_out(&left_out, &mut self.edit)?;
        }
        if Box::pin(self.apply_choices(answers, &shown)).await? || !left_out.is_empty() {
            Box::pin(self.plan()).await?;
            if agrees_to_reveal {
                self.revealed.forget(&shown_names);
            }
        }

        if self.planned.goes_beyond(&shown, &deleted) {
            Ok(self.ask(ReviewProgress::Unanswered))
        } else if self.edit.vpn.is_some() || !self.revealed.is_empty() {
            Ok(self.ask(ReviewProgress::Agreed))
        } else {
            let agreed = AgreedEdit { edit: self.edit, planned: self.planned };
            Ok(ReviewStep::Agreed(Box::new(agreed)))
        }
    }

    fn ask(self, progress: ReviewProgress) -> ReviewStep {
        ReviewStep::Ask(Box::new(Self { progress, ..self }))
    }

    /// Changes the edit as the user has chosen. Returns whether it needs a new plan.
    async fn apply_choices(
        &mut self,
        answers: Answers,
        shown: &DnsEffect,
    ) -> Result<bool, EditError> {
        let mut has_changed = false;
        if let Some((addition, zone)) = self.addition.take().zip(answers.zone) {
            let mut edit = addition.answer(zone).await?;
            edit.limit_ttl_offer(&self.edit.long_ttls);
            edit.share_lookups(&self.edit);
            self.edit = edit;
            has_changed = true;
        }

        for concern in answers.deletions.iter().filter_map(|index| shown.concerns.get(*index)) {
            self.edit.delete_other_family(concern)?;
            has_changed = true;
        }

        if answers.shortens_ttls {
            self.edit.shorten_ttls()?;
            has_changed = true;
        }
        self.edit.long_ttls.clear();
        Ok(has_changed)
    }

    async fn plan(&mut self) -> Result<(), EditError> {
        // A setup can lack secrets that only its service has.
        let verdicts = self.edit.verdicts().await.unwrap_or_default();
        self.revealed = RevealedNames::find(&self.edit, &verdicts, self.audience)?;

        self.failure = None;
        match self.edit.plan().await {
            Ok(planned) => self.planned = planned,
            Err(error) if self.edit.is_left_to_checks => {
                self.planned = DnsEffect::default();
                self.failure = Some(error);
            }
            Err(error) => return Err(error),
        }

        self.revealed.add_concerns(&self.planned.concerns);
        Ok(())
    }
}

impl AgreedEdit {
    /// The change.
    pub fn edit(&self) -> &PreparedEdit {
        &self.edit
    }

    /// What it will do to DNS.
    pub fn planned(&self) -> &DnsEffect {
        &self.planned
    }

    /// The change of a setup, which saves it together with further settings.
    pub fn into_edit(self) -> PreparedEdit {
        self.edit
    }
}
