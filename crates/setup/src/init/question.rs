//! The wording of each question: the text before it, the prompt and the default answer.

use super::dialogue::{Dialogue, ListingState, QuestionTopic};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_provider::registry::{AccountField, FieldRequirement, FieldVisibility, ProviderInfo};
use std::path::Path;

/// The maximum number of lines in a list.
const MAX_LISTED: usize = 40;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct InitQuestion {
    /// The text before the prompt.
    pub(super) intro: Vec<String>,
    /// The prompt without the default answer.
    pub(super) prompt: String,
    /// The default answer, and how the prompt shows it.
    pub(super) default: Option<(String, String)>,
    /// Whether the answer is visible while it is typed.
    pub(super) visibility: FieldVisibility,
}

impl InitQuestion {
    fn new(prompt: impl Into<String>) -> Self {
        Self { intro: Vec::new(), prompt: prompt.into(), default: None, visibility: FieldVisibility::Plain }
    }

    fn with_default(self, text: impl Into<String>) -> Self {
        let text = text.into();
        Self { default: Some((text.clone(), text)), ..self }
    }

    /// The prompt with the default answer.
    pub(super) fn line(&self) -> String {
        match &self.default {
            Some((_, default)) => format!("{} [{default}]: ", self.prompt),
            None => format!("{}: ", self.prompt),
        }
    }
}

/// The wording of a question. `default_path` is the default path of the configuration file.
pub(super) fn for_topic(topic: QuestionTopic, dialogue: &Dialogue, default_path: &Path) -> InitQuestion {
    match topic {
        QuestionTopic::Provider => {
            let question = InitQuestion::new("DNS provider (for example cloudflare; ? for a list)");
            match dialogue.suggested {
                Some(suggestion) => question.with_default(suggestion),
                None => question,
            }
        }
        QuestionTopic::Credential(field) => credential(field, dialogue),
        QuestionTopic::Zone => zone(dialogue),
        QuestionTopic::Names => names(dialogue),
        QuestionTopic::Types => types(dialogue),
        QuestionTopic::File => {
            InitQuestion::new("Configuration file").with_default(default_path.display().to_string())
        }
        QuestionTopic::Deployment => {
            let words = dialogue.offered_deployment_kinds().join(", ");
            InitQuestion::new(format!("Start Dynflare automatically with ({words}, none)"))
                .with_default(dialogue.default_deployment_kind)
        }
    }
}

fn credential(field: &'static AccountField, dialogue: &Dialogue) -> InitQuestion {
    let name = dialogue.info.map_or("", |info| info.name);
    let mut intro = vec![format!("{name}: {}", field.description)];
    let is_first = dialogue.credentials.is_empty();
    if is_first && let Some(info) = dialogue.info {
        intro.push(page(info));
    }
    let hidden = if field.visibility == FieldVisibility::Secret { " (not shown)" } else { "" };
    let question = InitQuestion {
        intro,
        visibility: field.visibility,
        ..InitQuestion::new(format!("{}{hidden}", field.key))
    };
    match field.requirement {
        FieldRequirement::Required => question,
        FieldRequirement::Optional => {
            InitQuestion { default: Some((String::new(), "none".to_owned())), ..question }
        }
    }
}

/// The page where the user can create credentials.
fn page(info: &ProviderInfo) -> String {
    match info.credential_page() {
        Some(page) => format!("  create it at {page}"),
        None => format!("  see {}", info.docs),
    }
}

fn zone(dialogue: &Dialogue) -> InitQuestion {
    let ListingState::Listed(zones) = &dialogue.zones else {
        return InitQuestion::new("Zone, such as example.org");
    };
    let mut intro = vec![format!("The account has {}:", count(zones.len(), "zone"))];
    intro.extend(
        zones.iter().take(MAX_LISTED).enumerate().map(|(index, zone)| format!("  {}  {zone}", index + 1)),
    );
    if let Some(hidden_count) = zones.len().checked_sub(MAX_LISTED).filter(|hidden_count| *hidden_count > 0) {
        intro.push(format!("  and {hidden_count} more"));
    }
    let question = InitQuestion { intro, ..InitQuestion::new("Zone (number or name)") };
    match zones.as_slice() {
        [only] => question.with_default(only.as_str()),
        _ => question,
    }
}

fn names(dialogue: &Dialogue) -> InitQuestion {
    let zone = dialogue.zone.get();
    let Some(zone) = zone else {
        return InitQuestion::new("Records to update (full names such as home.example.org, comma-separated)");
    };
    let numbered = dialogue.existing_names();
    let record = dialogue.existing.items();
    let mut intro = Vec::new();
    if dialogue.existing != ListingState::Unavailable {
        intro.push(match numbered.len() {
            0 => format!("{zone} has no address records yet."),
            _ => format!("Names with addresses in {zone}:"),
        });
    }
    let width = numbered
        .iter()
        .take(MAX_LISTED)
        .map(|name| relative_name(name, zone).chars().count())
        .max()
        .unwrap_or(0);
    for (index, name) in numbered.iter().take(MAX_LISTED).enumerate() {
        let addresses =
            record.iter().filter(|record| record.name == **name && record.rtype.family().is_some());
        let values: Vec<String> =
            addresses.map(|record| format!("{} {}", record.rtype, record.content)).collect();
        intro.push(format!("  {}  {:width$}  {}", index + 1, relative_name(name, zone), values.join(", ")));
    }
    if let Some(hidden_count) =
        numbered.len().checked_sub(MAX_LISTED).filter(|hidden_count| *hidden_count > 0)
    {
        intro.push(format!("  and {hidden_count} more"));
    }
    let (answers, new_names) =
        if numbered.is_empty() { ("names", "") } else { ("numbers or names", "; new names are created") };
    let allows_apex = dialogue.info.is_none_or(|info| info.capabilities.apex);
    let apex_hint = if allows_apex { format!("@ for {zone}") } else { format!("below {zone}") };
    InitQuestion {
        intro,
        ..InitQuestion::new(format!("Records to update ({answers}, comma-separated; {apex_hint}{new_names})"))
    }
}

fn relative_name<'n>(name: &'n DomainName, zone: &DomainName) -> &'n str {
    name.relative_to(zone).unwrap_or("@")
}

fn types(dialogue: &Dialogue) -> InitQuestion {
    let question = InitQuestion::new("Record type: A (IPv4), AAAA (IPv6) or A+AAAA");
    let is_supported = |family: &Family| {
        dialogue.info.is_none_or(|info| info.families().any(|supported| supported == *family))
    };
    let found = dialogue.families.as_deref().unwrap_or_default();
    let found: Vec<&str> = Family::BOTH
        .iter()
        .filter(|family| found.contains(family) && is_supported(family))
        .map(|family| RecordType::from(*family).as_str())
        .collect();
    if found.is_empty() { question.with_default("A+AAAA") } else { question.with_default(found.join("+")) }
}

fn count(count: usize, noun: &str) -> String {
    dynflare_report::words::pluralize(count, noun)
}
