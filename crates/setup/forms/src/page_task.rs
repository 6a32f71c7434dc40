//! A change that a form has asked for, before the user confirms it.

use crate::form::FormData;
use crate::zone_fields;
use dynflare_edit::EditError;
use dynflare_edit::plan::DnsEffect;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::zone_choices::AddAudience;
use dynflare_report::words::capitalize;

/// A change that a form has asked for.
pub(super) struct PageTask {
    pub(super) edit: PreparedEdit,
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
            confirmation,
            return_address: return_address.to_owned(),
            question: None,
            is_asked_again: false,
        }
    }

    /// Applies the user's answers about the rest of the zone.
    pub(super) fn apply_choices(&mut self, form: &FormData) -> Result<(), EditError> {
        zone_fields::apply(&mut self.edit, form)?;
        self.confirmation = summary_sentence(&self.edit);
        Ok(())
    }

    /// The most important question that the user must answer before this change, if there is any.
    pub(super) fn required_question(&self, planned: &DnsEffect) -> Option<PageQuestion> {
        let question = if planned.reveals_address() {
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
        } else if !self.edit.choices.proxies.is_empty() {
            PageQuestion::new("Keep your IP address hidden?", "Save")
        } else if !self.edit.choices.offered.is_empty() {
            PageQuestion::new("Update your other hostnames too?", "Save")
        } else if !planned.concerns.is_empty() {
            PageQuestion::new("This hostname also has another IP address", "Save")
        } else if let Some(question) = &self.question {
            question.clone()
        } else if !self.edit.consequences.is_empty() {
            PageQuestion::new("Save the secret in a file?", "Save")
        } else if self.edit.audience == AddAudience::Person && !self.edit.warnings.is_empty() {
            PageQuestion::new("Add the hostname anyway?", "Save")
        } else if !self.edit.long_ttls.is_empty() {
            PageQuestion::new("Shorten the TTL?", "Save")
        } else {
            return None;
        };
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
