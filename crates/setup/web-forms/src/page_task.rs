//! A change that a form has asked for, and the heading of its question.

use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::review::{Audience, Question, RecordEffect, Review};
use dynflare_report::words::capitalize;

/// A change that a form has asked for.
pub(super) struct PageTask {
    pub(super) edit: PreparedEdit,
    pub(super) texts: TaskTexts,
}

/// The same while its review has questions.
#[derive(Clone)]
pub(super) struct ReviewedTask {
    pub(super) review: Review,
    pub(super) texts: TaskTexts,
    /// Whether a listing has failed, so that a new start may lead to other questions.
    pub(super) has_unread_zones: bool,
}

/// What the web UI shows before and after a change.
#[derive(Clone)]
pub(super) struct TaskTexts {
    /// What the user reads once it is made, if that is not its summary.
    pub(super) confirmation: Option<String>,
    /// The relative address of the page that shows this.
    pub(super) return_address: String,
    /// Set if the user must agree although DNS does not change.
    pub(super) question: Option<PageQuestion>,
}

impl PageTask {
    /// A task whose summary is its confirmation.
    pub(super) fn new(edit: PreparedEdit, return_address: &str) -> Self {
        Self { edit, texts: TaskTexts::new(return_address) }
    }

    /// The same task with another confirmation.
    pub(super) fn confirmed_with(mut self, confirmation: String) -> Self {
        self.texts.confirmation = Some(confirmation);
        self
    }
}

impl TaskTexts {
    pub(super) fn new(return_address: &str) -> Self {
        Self { confirmation: None, return_address: return_address.to_owned(), question: None }
    }

    /// The sentence after a change.
    pub(super) fn confirmation(&self, edit: &PreparedEdit) -> String {
        let summary = || capitalize(&edit.summary.to_string().replace('`', ""));
        self.confirmation.clone().unwrap_or_else(summary)
    }
}

impl ReviewedTask {
    /// The heading of the page that the user must see before this change, if there is any.
    pub(super) fn heading(&self) -> Option<PageQuestion> {
        let offers_others = self.review.zone_questions().is_some_and(|one| !one.offered.is_empty());
        let Some(mut heading) = self.about_dns().or_else(|| self.about_proxy()) else {
            let offer = PageQuestion::new("Update your other hostnames too?", "Save");
            return if offers_others { Some(offer) } else { self.about_the_rest() };
        };

        if offers_others {
            let first = heading.title.trim_end_matches('?');
            heading.title = format!("{first}, and update your other hostnames too?");
        }
        Some(heading)
    }

    /// The last question of the review is the most important one. If it needs an answer of its
    /// own, that is the page's only button.
    fn about_dns(&self) -> Option<PageQuestion> {
        let questions = self.review.questions();
        let own = questions.iter().rfind(|question| question.needs_own_answer());

        let (title, button) = own.into_iter().chain(&questions).find_map(|question| {
            Some(match question {
                Question::Reveal(_) => ("Make your IP address public?", "Make it public"),
                Question::Vpn(_) => ("Publish the address of your VPN?", "Publish it"),
                Question::Records(RecordEffect::Delete) => {
                    ("Delete these DNS records?", "Delete the records")
                }
                Question::Records(RecordEffect::Replace) => {
                    ("Replace the IP address of an existing record?", "Replace the address")
                }
                Question::Records(RecordEffect::ReplaceAndDelete) => {
                    ("Replace one record's IP address, and delete another?", "Change the records")
                }
                Question::Records(RecordEffect::Redirect) => {
                    ("Change where this hostname points?", "Replace the address")
                }
                Question::GiveUp => ("Stop updating a record?", "Stop updating it"),
                Question::OtherServer => {
                    ("Add your IP address beside another server?", "Add the address")
                }
                Question::Failure | Question::Consequence(_) => return None,
            })
        })?;
        Some(PageQuestion::new(title, button))
    }

    fn about_proxy(&self) -> Option<PageQuestion> {
        let has_question = !self.review.zone_questions()?.proxies.is_empty();
        has_question.then(|| PageQuestion::new("Keep your IP address hidden?", "Save"))
    }

    /// A terminal prints warnings on its way, but a browser needs a page to show them in time.
    fn about_the_rest(&self) -> Option<PageQuestion> {
        let review = &self.review;
        let title = if review.planned().remaining_proxy().is_some() {
            "The proxy will stay on"
        } else if !review.planned().concerns.is_empty() {
            "This hostname also has another IP address"
        } else if review.is_outdated() {
            return Some(PageQuestion::new("Continue?", "Continue"));
        } else if self.texts.question.is_some() {
            return self.texts.question.clone();
        } else if !review.questions().is_empty() {
            "Save the secret in a file?"
        } else if review.audience() == Audience::Person && !review.edit().warnings.is_empty() {
            "Add the hostname anyway?"
        } else if !review.edit().long_ttls.is_empty() {
            "Shorten the TTL?"
        } else {
            return None;
        };
        Some(PageQuestion::new(title, "Save"))
    }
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
