//! Which questions a review has, and their wording.

use crate::review::{Audience, RevealedNames, Review};
use dynflare_report::words::capitalize;

/// Something to which the user must agree.
#[derive(Clone)]
pub enum Question {
    /// The setup cannot plan its first update.
    Failure,
    /// A consequence outside of DNS, such as a secret that is saved in a file.
    Consequence(String),
    /// Visitors of existing hostnames get something else.
    Records(RecordEffect),
    /// A hostname gets this machine's address beside that of one of the provider's products.
    OtherServer,
    /// `add` narrows an entry, so that one of its records is no longer updated.
    GiveUp,
    /// The address belongs to the VPN on this interface, and the task saves `allow_vpn`.
    Vpn(String),
    /// These hostnames make an address public that the proxy has hidden.
    Reveal(RevealedNames),
}

/// What happens to existing records. This is one question, because scripts count their answers.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum RecordEffect {
    /// One that Dynflare does not manage gets another address.
    Replace,
    /// One is deleted.
    Delete,
    /// Both.
    ReplaceAndDelete,
    /// Neither, but a hostname leads elsewhere afterwards, for example because it leaves a wildcard.
    Redirect,
}

impl Review {
    /// The open questions, in the order in which a terminal asks them. Those that need an answer of
    /// their own wait until the [questions about the zones](Self::zone_questions) are answered.
    pub fn questions(&self) -> Vec<Question> {
        let mut questions = Vec::new();
        if self.audience == Audience::Confirmed {
            return questions;
        }

        if !self.is_plan_agreed() {
            questions.extend(self.questions_about_plan());
        }
        if self.audience == Audience::Unattended {
            // The warnings about the other effects are enough for a script.
            questions.retain(Question::needs_yes_from_script);
        } else if self.zone_questions().is_none() {
            questions.extend(self.edit.vpn.clone().map(Question::Vpn));
            if !self.revealed.is_empty() {
                questions.push(Question::Reveal(self.revealed.clone()));
            }
        }
        questions
    }

    fn questions_about_plan(&self) -> Vec<Question> {
        let planned = &self.planned;
        let mut questions = Vec::new();
        if self.failure.is_some() {
            questions.push(Question::Failure);
        }
        questions.extend(self.edit.consequences.iter().cloned().map(Question::Consequence));

        let effect = match (planned.replaces_address, planned.deletes_records) {
            (true, true) => Some(RecordEffect::ReplaceAndDelete),
            (true, false) => Some(RecordEffect::Replace),
            (false, true) => Some(RecordEffect::Delete),
            (false, false) => planned.redirects().then_some(RecordEffect::Redirect),
        };
        questions.extend(effect.map(Question::Records));

        if self.audience == Audience::Person && planned.adds_beside_other_server() {
            questions.push(Question::OtherServer);
        }
        if planned.gives_up_record() && !planned.deletes_records {
            questions.push(Question::GiveUp);
        }
        questions
    }
}

impl Question {
    /// Whether no button of another question may answer it, because a published address cannot be
    /// taken back.
    pub fn needs_own_answer(&self) -> bool {
        matches!(self, Self::Vpn(_) | Self::Reveal(_))
    }

    fn needs_yes_from_script(&self) -> bool {
        match self {
            Self::Consequence(_) => true,
            Self::Records(effect) => *effect != RecordEffect::Redirect,
            _ => false,
        }
    }

    /// What would happen, as the cause of an error.
    pub(super) fn consequence(&self) -> String {
        match self {
            Self::Consequence(text) => text.clone(),
            Self::Records(RecordEffect::Replace) => {
                "an existing record would get another IP address".to_owned()
            }
            Self::Records(RecordEffect::Delete) => "a DNS record would be deleted".to_owned(),
            Self::Records(RecordEffect::ReplaceAndDelete) => {
                "an existing record would get another IP address, and one would be deleted"
                    .to_owned()
            }
            other => other.statement(),
        }
    }

    /// What happens if the user agrees, in whole sentences.
    pub fn statement(&self) -> String {
        let text = match self {
            Self::Failure => "The hostnames cannot be updated now.",
            Self::Consequence(text) => return format!("{}.", capitalize(text)),
            Self::Records(RecordEffect::Replace) => {
                "This replaces the IP address of an existing record."
            }
            Self::Records(RecordEffect::Delete) => "This deletes a DNS record.",
            Self::Records(RecordEffect::ReplaceAndDelete) => {
                "This replaces the IP address of an existing record, and deletes another one."
            }
            Self::Records(RecordEffect::Redirect) => "This changes where the hostname points.",
            Self::OtherServer => "Some visitors would still reach the other server.",
            Self::GiveUp => "A record will no longer be updated.",
            Self::Vpn(interface) => {
                return format!(
                    "This IP address probably belongs to your VPN on the interface `{interface}`. \
                     If you publish it, Dynflare saves `allow_vpn = true`, and from then on gives \
                     all your hostnames the address of any VPN that is on."
                );
            }
            Self::Reveal(names) => return names.statement(),
        };
        text.to_owned()
    }
}
