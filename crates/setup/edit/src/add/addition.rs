//! New hostnames whose questions are still open.

use crate::EditError;
use crate::add::apply::apply;
use crate::add::decision::decide;
use crate::add::facts::AddFacts;
use crate::add::questions::{AddAnswers, AddQuestions};
use crate::add::{AddAudience, AddOptions, zone_access};
use crate::draft::ConfigDraft;
use crate::prepared::PreparedEdit;
use dynflare_messages::hint::Hint;
use std::sync::Arc;

/// The result of [`prepare`](crate::add::prepare). The caller shows the [preview](Self::preview),
/// asks the `questions`, and passes the user's answers to [`answer`](Self::answer).
#[derive(Clone)]
pub struct Addition {
    /// Whether a person or a script adds the hostnames.
    pub audience: AddAudience,
    /// What the user must still decide. A script has no questions.
    pub questions: AddQuestions,
    /// The typed hostnames with their accounts. Each decision is applied to a new copy of this.
    pub(super) typed: PreparedEdit,
    pub(super) facts: Arc<AddFacts>,
    is_dry_run: bool,
}

impl Addition {
    /// An addition without facts, which keeps the typed entries as they are.
    pub(super) fn new(typed: PreparedEdit, options: &AddOptions) -> Self {
        Self {
            audience: options.audience,
            questions: AddQuestions::default(),
            typed,
            facts: Arc::default(),
            is_dry_run: options.is_dry_run,
        }
    }

    /// The configuration with the typed hostnames.
    pub fn draft(&self) -> &ConfigDraft {
        &self.typed.draft
    }

    /// Whether a listing has failed, so that the questions may lack hostnames.
    pub fn has_unread_zones(&self) -> bool {
        !self.facts.unread_zones.is_empty() || self.facts.further_zones.has_failed()
    }

    /// Adds things that the user should know afterwards.
    pub fn note_all(&mut self, notes: impl IntoIterator<Item = impl Into<Hint>>) {
        self.typed.note_all(notes);
    }

    /// The change before any answer. If there are no questions, this is the final change.
    pub fn preview(&mut self) -> Result<PreparedEdit, EditError> {
        // Only this copy gets the plan from the gathering, because the answers can take long.
        let mut edit = self.typed.clone();
        self.typed.discard_plan();

        let decision = decide(&self.facts, self.audience, None)?;
        let questions = decision.questions.proxies.iter();
        edit.undecided_proxies = questions.map(|question| question.name.clone()).collect();
        apply(&decision, edit)
    }

    /// The final change. It leaves out the selected hostnames of a further zone that cannot be
    /// written.
    pub async fn answer(&self, mut answers: AddAnswers) -> Result<PreparedEdit, EditError> {
        let mut edit = self.typed.clone();
        edit.forget_lookups();
        if !self.is_dry_run {
            let test = zone_access::find_unwritable(&answers.selected, &self.facts, &mut edit);
            answers.unwritable = Box::pin(test).await?;
        }

        apply(&decide(&self.facts, self.audience, Some(&answers))?, edit)
    }
}
