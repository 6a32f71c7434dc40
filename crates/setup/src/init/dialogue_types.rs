//! The types of the dialogue: questions, answers, lookups and their outcomes.

use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_provider::registry::AccountField;

/// The next step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum DialogueStep {
    /// Ask the user.
    Ask(QuestionTopic),
    /// Look something up.
    LookUp(SetupLookup),
    /// Every question is answered.
    Done,
}

/// The topic of a question.
#[derive(Clone, Copy, Debug)]
pub(super) enum QuestionTopic {
    Provider,
    Credential(&'static AccountField),
    Zone,
    Names,
    Types,
    File,
    Deployment,
}

impl PartialEq for QuestionTopic {
    fn eq(&self, other: &Self) -> bool {
        self.flag() == other.flag()
    }
}

impl Eq for QuestionTopic {}

impl QuestionTopic {
    /// The command line argument that answers the question.
    pub(super) fn flag(self) -> String {
        match self {
            Self::Provider => "--provider".to_owned(),
            Self::Credential(field) if field.key == "token" => "--token-file".to_owned(),
            Self::Credential(field) => format!("--credential {}=…", field.key),
            Self::Zone => "--zone".to_owned(),
            Self::Names => "--name".to_owned(),
            Self::Types => "--type".to_owned(),
            Self::File => "--config".to_owned(),
            Self::Deployment => "--generate".to_owned(),
        }
    }
}

/// A lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SetupLookup {
    /// The zones that the credentials give access to.
    Zones,
    /// The address records in the zone.
    Records,
    /// The address records of the chosen names, if the zone cannot be listed.
    ChosenNames,
    /// The addresses of this machine.
    Detect,
}

#[derive(Debug)]
pub(super) enum UserAnswer {
    Text(String),
    Secret(Secret),
}

/// The outcome of a lookup.
#[derive(Debug)]
pub(super) enum SetupLookupOutcome {
    /// The zones, or `None` if the provider cannot list them.
    Zones(Result<Option<Vec<DomainName>>, SetupLookupError>),
    /// The records, or `None` if the provider cannot list them.
    Records(Result<Option<Vec<RecordSummary>>, SetupLookupError>),
    /// The records of the chosen names, or `None` if the provider cannot read them.
    ChosenNames(Result<Option<Vec<RecordSummary>>, SetupLookupError>),
    /// The result of the detection for each address family.
    Detect(Vec<FamilySummary>),
}

/// The result of a detection for one address family.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct FamilySummary {
    pub(super) family: Family,
    pub(super) presence: AddressPresence,
    /// The result as text.
    pub(super) verdict: String,
}

/// Whether this machine has an address of a family.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum AddressPresence {
    Present,
    Absent,
    Unknown,
}

/// An existing record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct RecordSummary {
    pub(super) name: DomainName,
    pub(super) rtype: RecordType,
    pub(super) content: String,
}

/// The reason why a lookup failed.
#[derive(Clone, Debug)]
pub(super) struct SetupLookupError {
    pub(super) kind: SetupLookupErrorKind,
    /// The complete error message.
    pub(super) text: String,
}

/// The consequence of a failed lookup for the answers so far.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SetupLookupErrorKind {
    /// The credentials were rejected.
    Refused,
    /// The zone does not exist.
    NoZone,
    /// None: the answers could not be checked.
    Unknown,
}

/// The messages after a lookup, and whether a question has to be answered again.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct DialogueFeedback {
    pub(super) lines: Vec<String>,
    pub(super) repeats_question: bool,
    /// The required credentials, if they were rejected. Only printed without a terminal, because a repeated
    /// question contains them.
    pub(super) required_credentials: Option<String>,
}

impl DialogueFeedback {
    pub(super) fn with_lines(lines: Vec<String>) -> Self {
        Self { lines, repeats_question: false, required_credentials: None }
    }

    pub(super) fn again(text: impl Into<String>) -> Self {
        Self { lines: vec![text.into()], repeats_question: true, required_credentials: None }
    }
}

/// What is known of a list from the provider.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum ListingState<T> {
    NotRequested,
    Unavailable,
    Listed(Vec<T>),
}

impl<T> ListingState<T> {
    pub(super) fn items(&self) -> &[T] {
        match self {
            Self::NotRequested | Self::Unavailable => &[],
            Self::Listed(items) => items,
        }
    }
}

/// A choice of the user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum UserChoice<T> {
    Undecided,
    /// The user wants none.
    Declined,
    Chosen(T),
}

impl<T> UserChoice<T> {
    pub(super) fn get(&self) -> Option<&T> {
        match self {
            Self::Undecided | Self::Declined => None,
            Self::Chosen(chosen) => Some(chosen),
        }
    }
}

/// The answer for one credential.
#[derive(Clone, Debug)]
pub(super) enum CredentialAnswer {
    Secret(Secret),
    Plain(String),
    /// An optional credential that is not used.
    Omitted,
}
