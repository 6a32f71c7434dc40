//! A change that a form has asked for, before the user confirms it.

use crate::form::FormData;
use crate::zone_fields;
use dynflare_edit::EditError;
use dynflare_edit::add::questions::AddQuestions;
use dynflare_edit::add::{AddAudience, Addition};
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_report::words::capitalize;

/// A change that a form has asked for.
pub(super) struct PageTask {
    pub(super) edit: PreparedEdit,
    /// The new hostnames, until the user has answered the questions about them.
    pub(super) addition: Option<Addition>,
    /// What the user reads once it is made.
    pub(super) confirmation: String,
    /// The relative address of the page that shows this.
    pub(super) return_address: String,
    /// Set if the user must agree although DNS does not change.
    pub(super) question: Option<PageQuestion>,
    /// Whether the user has already agreed, but to other changes.
    pub(super) is_asked_again: bool,
}

impl PageTask {
    /// A task whose summary is its confirmation.
    pub(super) fn new(edit: PreparedEdit, return_address: &str) -> Self {
        let confirmation = summary_sentence(&edit);
        Self {
            edit,
            addition: None,
            confirmation,
            return_address: return_address.to_owned(),
            question: None,
            is_asked_again: false,
        }
    }

    /// A task that adds hostnames.
    pub(super) fn for_addition(
        mut addition: Addition,
        return_address: &str,
    ) -> Result<Self, EditError> {
        let task = Self::new(addition.preview()?, return_address);
        Ok(Self { addition: Some(addition), ..task })
    }

    /// The open questions about the zones of new hostnames.
    pub(super) fn zone_questions(&self) -> Option<&AddQuestions> {
        let questions = &self.addition.as_ref()?.questions;
        (!questions.is_empty()).then_some(questions)
    }

    /// Replaces the change with the one for the user's answers to those questions.
    pub(super) async fn apply_answers(&mut self, form: &FormData) -> Result<(), EditError> {
        let Some(addition) = self.addition.take() else { return Ok(()) };
        let answers = zone_fields::read_answers(&addition.questions, form);
        let mut edit = addition.answer(answers).await?;
        edit.limit_ttl_offer(&self.edit.long_ttls);

        self.edit = edit;
        self.confirmation = summary_sentence(&self.edit);
        Ok(())
    }

    /// The most important question that the user must answer before this change, if there is any.
    pub(super) fn required_question(&self, planned: &DnsEffect) -> Option<PageQuestion> {
        let zone_questions = self.zone_questions();
        let is_person =
            self.addition.as_ref().is_some_and(|one| one.audience == AddAudience::Person);

        let mut question = if planned.reveals_address() {
            PageQuestion::new("Make your IP address public?", "Make it public")
        } else if planned.deletes_records {
            PageQuestion::new("Delete these DNS records?", "Delete the records")
        } else if planned.replaces_address {
            PageQuestion::new(
                "Replace the IP address of an existing record?",
                "Replace the address",
            )
        } else if planned.redirects() {
            PageQuestion::new("Change where this hostname points?", "Replace the address")
        } else if planned.gives_up_record() {
            PageQuestion::new("Stop updating a record?", "Stop updating it")
        } else if is_person && planned.adds_beside_other_server() {
            PageQuestion::new("Add your IP address beside another server?", "Add the address")
        } else if zone_questions.is_some_and(|questions| !questions.proxies.is_empty()) {
            PageQuestion::new("Keep your IP address hidden?", "Save")
        } else if zone_questions.is_some() {
            return Some(PageQuestion::new("Update your other hostnames too?", "Save"));
        } else if planned.remaining_proxy().is_some() {
            PageQuestion::new("The proxy will stay on", "Save")
        } else if !planned.concerns.is_empty() {
            PageQuestion::new("This hostname also has another IP address", "Save")
        } else if let Some(question) = &self.question {
            question.clone()
        } else if !self.edit.consequences.is_empty() {
            PageQuestion::new("Save the secret in a file?", "Save")
        } else if is_person && !self.edit.warnings.is_empty() {
            PageQuestion::new("Add the hostname anyway?", "Save")
        } else if !self.edit.long_ttls.is_empty() {
            PageQuestion::new("Shorten the TTL?", "Save")
        } else {
            return None;
        };

        if zone_questions.is_some_and(|questions| !questions.offered.is_empty()) {
            let first = question.title.trim_end_matches('?');
            question.title = format!("{first}, and update your other hostnames too?");
        }
        Some(question)
    }
}

fn summary_sentence(edit: &PreparedEdit) -> String {
    capitalize(&edit.summary.to_string().replace('`', ""))
}

/// The heading of a page that asks for consent, and the text of the button that gives it.
#[derive(Clone)]
pub(super) struct PageQuestion {
    pub(super) title: String,
    pub(super) button: &'static str,
}

impl PageQuestion {
    pub(super) fn new(title: &str, button: &'static str) -> Self {
        Self { title: title.to_owned(), button }
    }
}
