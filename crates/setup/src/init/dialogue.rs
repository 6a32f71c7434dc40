//! The state of the interactive setup: the answers so far, the next question or lookup, and the effect of
//! each answer.
//!
//! This module does no I/O, so tests can run a whole dialogue from a list of answers. The wording is in
//! [`question`](super::question).

pub(super) use super::dialogue_types::{
    AddressPresence, CredentialAnswer, DialogueFeedback, DialogueStep, FamilySummary, ListingState,
    QuestionTopic, RecordSummary, SetupLookup, SetupLookupError, SetupLookupErrorKind, SetupLookupOutcome,
    UserAnswer, UserChoice,
};

use super::notification::NotificationDraft;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_net::idn;
use dynflare_net::suggest::nearest;
use dynflare_provider::registry::{
    self, AccountField, AdapterKind, FieldRequirement, FieldVisibility, ProviderInfo,
};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// The kinds of deployment that are init systems. A machine has only one.
const INIT_SYSTEMS: [&str; 5] = ["launchd", "openrc", "procd", "systemd", "windows"];

/// The answers and the lookup results so far.
#[derive(Clone, Debug)]
pub(super) struct Dialogue {
    pub(super) info: Option<&'static ProviderInfo>,
    /// The provider that an unknown name may have meant.
    pub(super) suggested: Option<&'static str>,
    pub(super) credentials: BTreeMap<&'static str, CredentialAnswer>,
    pub(super) zones: ListingState<DomainName>,
    /// The zone, or none if the provider takes complete names.
    pub(super) zone: UserChoice<DomainName>,
    pub(super) existing: ListingState<RecordSummary>,
    pub(super) names: Vec<DomainName>,
    has_looked_up: bool,
    /// The address families that records can have, once they are detected: a family that this machine certainly lacks
    /// is skipped until it has one, but an unknown address would be reported as a failure.
    pub(super) families: Option<Vec<Family>>,
    pub(super) types: Option<Vec<RecordType>>,
    pub(super) file: Option<PathBuf>,
    /// The system that runs the program, or none if the user takes care of that.
    pub(super) deployment_kind: UserChoice<&'static str>,
    /// The choices for `deployment_kind`.
    deployment_kinds: Vec<&'static str>,
    /// The default choice.
    pub(super) default_deployment_kind: &'static str,
    /// Where problems are reported. Only the setup in the browser asks for it.
    pub(super) notification: Option<NotificationDraft>,
    /// Whether the user knows that the answers cannot be checked.
    has_reported_failure: bool,
}

impl Dialogue {
    /// Starts a dialogue. `deployment_kinds` are the systems for which files can be generated.
    pub(super) fn new(deployment_kinds: Vec<&'static str>) -> Self {
        Self {
            info: None,
            suggested: None,
            credentials: BTreeMap::new(),
            zones: ListingState::NotRequested,
            zone: UserChoice::Undecided,
            existing: ListingState::NotRequested,
            names: Vec::new(),
            has_looked_up: false,
            families: None,
            types: None,
            file: None,
            deployment_kind: UserChoice::Undecided,
            deployment_kinds,
            default_deployment_kind: "none",
            notification: None,
            has_reported_failure: false,
        }
    }

    /// The ways to start the program on this machine, with the default first. Other init systems than that of this
    /// machine are left out, but are valid answers.
    pub(super) fn offered_deployment_kinds(&self) -> Vec<&'static str> {
        let default = self.default_deployment_kind;
        let has_init_system = INIT_SYSTEMS.contains(&default);
        let is_offered = |kind: &&'static str| !has_init_system || !INIT_SYSTEMS.contains(kind);
        let others = self.deployment_kinds.iter().copied().filter(is_offered);
        has_init_system.then_some(default).into_iter().chain(others).collect()
    }

    /// The next question or lookup.
    pub(super) fn next(&self) -> DialogueStep {
        let Some(info) = self.info else { return DialogueStep::Ask(QuestionTopic::Provider) };
        let is_open = |field: &&AccountField| is_asked(field) && !self.credentials.contains_key(field.key);
        if let Some(field) = info.setup_fields().iter().find(is_open) {
            return DialogueStep::Ask(QuestionTopic::Credential(field));
        }
        if self.zones == ListingState::NotRequested {
            return DialogueStep::LookUp(SetupLookup::Zones);
        }
        if self.zone == UserChoice::Undecided {
            return DialogueStep::Ask(QuestionTopic::Zone);
        }
        if self.existing == ListingState::NotRequested {
            return DialogueStep::LookUp(SetupLookup::Records);
        }
        if self.names.is_empty() {
            return DialogueStep::Ask(QuestionTopic::Names);
        }
        if !self.has_looked_up
            && self.existing == ListingState::Unavailable
            && info.adapter != AdapterKind::Push
        {
            return DialogueStep::LookUp(SetupLookup::ChosenNames);
        }
        if self.types.is_none() {
            let step = if self.families.is_some() {
                DialogueStep::Ask(QuestionTopic::Types)
            } else {
                DialogueStep::LookUp(SetupLookup::Detect)
            };
            return step;
        }
        match (&self.file, &self.deployment_kind) {
            (None, _) => DialogueStep::Ask(QuestionTopic::File),
            (Some(_), UserChoice::Undecided) => DialogueStep::Ask(QuestionTopic::Deployment),
            (Some(_), UserChoice::Declined | UserChoice::Chosen(_)) => DialogueStep::Done,
        }
    }

    /// Stores an answer, or returns the reason why it is invalid.
    pub(super) fn answer(&mut self, topic: QuestionTopic, answer: UserAnswer) -> Result<(), String> {
        let text = match (topic, answer) {
            (QuestionTopic::Credential(field), UserAnswer::Secret(secret)) => {
                self.credentials.insert(field.key, CredentialAnswer::Secret(secret));
                return Ok(());
            }
            (_, UserAnswer::Secret(_)) => return Err("this value is not a secret".to_owned()),
            (_, UserAnswer::Text(text)) => text.trim().to_owned(),
        };
        match topic {
            QuestionTopic::Provider => self.choose_provider(&text),
            QuestionTopic::Credential(field) => self.set_plain_credential(field, text),
            QuestionTopic::Zone => self.choose_zone(&text),
            QuestionTopic::Names => self.choose_names(&text),
            QuestionTopic::Types => self.choose_types(&text),
            QuestionTopic::File if text.is_empty() => Err("the path is empty".to_owned()),
            QuestionTopic::File => {
                self.file = Some(PathBuf::from(text));
                Ok(())
            }
            QuestionTopic::Deployment => self.choose_deployment(&text),
        }
    }

    fn choose_provider(&mut self, text: &str) -> Result<(), String> {
        let word = text.to_lowercase();
        let providers = registry::all();
        let info = providers.iter().copied().find(|info| info.id == word || info.name.to_lowercase() == word);
        let Some(info) = info else {
            return Err(self.unknown_provider_error(text, &word, &providers));
        };
        if info.setup_fields().is_empty() {
            return Err(format!("`{}` can only be set up in the configuration file: {}", info.id, info.docs));
        }
        self.info = Some(info);
        if !has_several_families(info) {
            self.types = Some(info.families().map(RecordType::from).collect());
        }
        Ok(())
    }

    fn unknown_provider_error(
        &mut self,
        text: &str,
        word: &str,
        providers: &[&'static ProviderInfo],
    ) -> String {
        self.suggested = nearest(word, providers.iter().map(|info| info.id));
        if word.is_empty() {
            return "a provider is required".to_owned();
        }
        let similar = |info: &&&ProviderInfo| {
            word.len() > 2 && (info.id.contains(word) || info.name.to_lowercase().contains(word))
        };
        let similar: Vec<String> =
            providers.iter().filter(similar).map(|info| format!("`{}`", info.id)).take(6).collect();
        match (self.suggested, similar.as_slice()) {
            (_, [_, ..]) => format!("unknown provider `{text}`; did you mean {}?", similar.join(" or ")),
            (Some(suggestion), []) => format!("unknown provider `{text}`; did you mean `{suggestion}`?"),
            (None, []) => {
                format!("unknown provider `{text}`; run `dynflare providers` to list all providers")
            }
        }
    }

    fn set_plain_credential(&mut self, field: &'static AccountField, text: String) -> Result<(), String> {
        let value = match (text.is_empty(), field.requirement) {
            (true, FieldRequirement::Required) => return Err(format!("`{}` is required", field.key)),
            (true, FieldRequirement::Optional) => CredentialAnswer::Omitted,
            (false, FieldRequirement::Required | FieldRequirement::Optional)
                if text.chars().any(char::is_control) =>
            {
                return Err(format!("`{}` contains a control character", field.key));
            }
            (false, FieldRequirement::Required | FieldRequirement::Optional) => CredentialAnswer::Plain(text),
        };
        self.credentials.insert(field.key, value);
        Ok(())
    }

    fn choose_zone(&mut self, text: &str) -> Result<(), String> {
        let zones = self.zones.items();
        if let Some(zone) = text.parse::<usize>().ok().and_then(|number| zones.get(number.checked_sub(1)?)) {
            self.zone = UserChoice::Chosen(zone.clone());
            return Ok(());
        }
        if text.is_empty() {
            return Err("a zone is required".to_owned());
        }
        let name = parse_name(text, None)?;
        if matches!(self.zones, ListingState::Listed(_)) && !zones.contains(&name) {
            if let Some(zone) = name.longest_zone(zones) {
                return Err(format!("`{text}` is in the zone {zone}; enter only the zone here"));
            }
            let suggestion = nearest(name.as_str(), zones.iter().map(DomainName::as_str));
            let examples = zones.iter().take(5).map(DomainName::as_str).collect::<Vec<_>>().join(", ");
            let hint = suggestion.map_or_else(
                || format!("it has access to {examples}"),
                |suggestion| format!("did you mean `{suggestion}`?"),
            );
            return Err(format!("the account has no zone `{text}`; {hint}"));
        }
        if name.is_wildcard() {
            return Err("a zone cannot be a wildcard".to_owned());
        }
        self.zone = UserChoice::Chosen(name);
        Ok(())
    }

    /// The names with address records, without duplicates, in the order in which the question numbers them.
    pub(super) fn existing_names(&self) -> Vec<&DomainName> {
        let mut names: Vec<&DomainName> = Vec::new();
        for record in self.existing.items().iter().filter(|record| record.rtype.family().is_some()) {
            if !names.contains(&&record.name) {
                names.push(&record.name);
            }
        }
        names
    }

    fn choose_names(&mut self, text: &str) -> Result<(), String> {
        let zone = self.zone.get();
        let existing_names = self.existing_names();
        let mut names: Vec<DomainName> = Vec::new();
        for word in text.split([',', ' ', '\t']).filter(|word| !word.is_empty()) {
            let number = word.parse::<usize>().ok().filter(|_| !existing_names.is_empty());
            let name = match number.map(|number| existing_names.get(number.wrapping_sub(1))) {
                Some(Some(name)) => (*name).clone(),
                Some(None) => {
                    let full_name = self.parse_name_in(word, zone)?;
                    return Err(format!(
                        "the list has no number {word}; if this is a name, enter {full_name}"
                    ));
                }
                None => self.parse_name_in(word, zone)?,
            };
            self.check_name(&name)?;
            if !names.contains(&name) {
                names.push(name);
            }
        }
        if names.is_empty() {
            return Err("a name is required".to_owned());
        }
        self.names = names;
        Ok(())
    }

    /// Parses a name relative to the zone. A complete name in another zone of the account is an error,
    /// because the user did not mean a name below this zone.
    fn parse_name_in(&self, word: &str, zone: Option<&DomainName>) -> Result<DomainName, String> {
        let parsed = parse_name(word, zone)?;
        if zone.is_none() && parsed.parent().is_none() {
            return Err(format!("`{word}` is not a full name; enter a name such as {word}.example.org"));
        }
        let full_name = parse_name(word, None).ok();
        let (Some(zone), Some(full_name)) = (zone, full_name.filter(|full_name| *full_name != parsed)) else {
            return Ok(parsed);
        };
        match self.zones.items().iter().find(|other| *other != zone && full_name.is_within(other)) {
            Some(other) => Err(format!("`{word}` is in the zone {other}, not in {zone}")),
            None => Ok(parsed),
        }
    }

    /// Returns an error if the provider is known not to support this name.
    fn check_name(&self, name: &DomainName) -> Result<(), String> {
        let Some(info) = self.info else { return Ok(()) };
        let is_apex = self.zone.get() == Some(name);
        if name.is_wildcard() && !info.capabilities.wildcard {
            return Err(format!("{} does not support wildcards", info.name));
        }
        if is_apex && !info.capabilities.apex {
            return Err(format!("{} does not support address records for the zone itself", info.name));
        }
        let alias = self
            .existing
            .items()
            .iter()
            .find(|record| record.name == *name && record.rtype == RecordType::Cname);
        match alias {
            Some(alias) => Err(format!(
                "{name} is an alias of {} (CNAME) and cannot have address records; delete the alias at {} first, \
                 or choose another name",
                alias.content, info.name
            )),
            None => Ok(()),
        }
    }

    fn choose_types(&mut self, text: &str) -> Result<(), String> {
        let words = [
            ("a", 4),
            ("ipv4", 4),
            ("aaaa", 6),
            ("ipv6", 6),
            ("a+aaaa", 10),
            ("both", 10),
            ("ipv4+ipv6", 10),
        ];
        let word = text.to_lowercase().replace(' ', "");
        let Some((_, family_code)) = words.into_iter().find(|(keyword, _)| *keyword == word) else {
            return Err(format!("expected A, AAAA or A+AAAA, found `{text}`"));
        };
        let mut types = Vec::new();
        types.extend((family_code != 6).then_some(RecordType::A));
        types.extend((family_code != 4).then_some(RecordType::Aaaa));
        if let Some(info) = self.info
            && let Some(unsupported) = types.iter().find(|rtype| !info.types.contains(rtype))
        {
            return Err(format!("{} does not support {unsupported} records", info.name));
        }
        self.types = Some(types);
        Ok(())
    }

    fn choose_deployment(&mut self, text: &str) -> Result<(), String> {
        if matches!(text, "" | "none" | "no" | "nothing") {
            self.deployment_kind = UserChoice::Declined;
            return Ok(());
        }
        let word = text.to_lowercase();
        match self.deployment_kinds.iter().find(|kind| **kind == word) {
            Some(kind) => {
                self.deployment_kind = UserChoice::Chosen(kind);
                Ok(())
            }
            None => Err(match nearest(&word, self.deployment_kinds.iter().copied()) {
                Some(suggestion) => {
                    format!("there are no service files for `{text}`; did you mean `{suggestion}`?")
                }
                None => format!("expected one of {}, none, found `{text}`", self.deployment_kinds.join(", ")),
            }),
        }
    }

    /// Discards the path of the configuration file, so that the user is asked again.
    pub(super) fn clear_config_path(&mut self) {
        self.file = None;
    }

    /// Stores the outcome of a lookup.
    pub(super) fn apply_lookup(&mut self, outcome: SetupLookupOutcome) -> DialogueFeedback {
        match outcome {
            SetupLookupOutcome::Zones(Ok(Some(mut zones))) => {
                zones.sort();
                zones.dedup();
                if zones.is_empty() {
                    return self.restart_credentials("error: the account has no access to any zone");
                }
                self.zones = ListingState::Listed(zones);
                DialogueFeedback::default()
            }
            SetupLookupOutcome::Zones(Ok(None)) => {
                let own_zones = self.info.map(ProviderInfo::own_zones).unwrap_or_default();
                match own_zones.as_slice() {
                    [] if self.info.is_some_and(ProviderInfo::ignores_zones) => {
                        self.zone = UserChoice::Declined;
                    }
                    [zone] => self.zone = UserChoice::Chosen(zone.clone()),
                    _ => {}
                }
                self.zones = if own_zones.is_empty() {
                    ListingState::Unavailable
                } else {
                    ListingState::Listed(own_zones)
                };
                DialogueFeedback::default()
            }
            SetupLookupOutcome::Records(Ok(records)) => {
                self.existing = records.map_or(ListingState::Unavailable, |mut records| {
                    records.sort_by(|a, b| (&a.name, a.rtype).cmp(&(&b.name, b.rtype)));
                    ListingState::Listed(records)
                });
                DialogueFeedback::default()
            }
            SetupLookupOutcome::ChosenNames(Ok(records)) => {
                self.has_looked_up = true;
                DialogueFeedback::with_lines(self.existing_values(records.as_deref()))
            }
            SetupLookupOutcome::Detect(families) => {
                let known = families.iter().filter(|summary| summary.presence != AddressPresence::Unknown);
                self.families = Some(known.map(|summary| summary.family).collect());
                DialogueFeedback::with_lines(families.into_iter().map(|summary| summary.verdict).collect())
            }
            SetupLookupOutcome::Zones(Err(error)) => {
                self.handle_lookup_error(error, |dialogue| dialogue.zones = ListingState::Unavailable)
            }
            SetupLookupOutcome::Records(Err(error)) => {
                self.handle_lookup_error(error, |dialogue| dialogue.existing = ListingState::Unavailable)
            }
            SetupLookupOutcome::ChosenNames(Err(error)) => {
                self.handle_lookup_error(error, |dialogue| dialogue.has_looked_up = true)
            }
        }
    }

    /// Describes the existing records of the chosen names.
    fn existing_values(&self, records: Option<&[RecordSummary]>) -> Vec<String> {
        let Some(records) = records else { return Vec::new() };
        let describe = |name: &DomainName| {
            let values: Vec<String> = records
                .iter()
                .filter(|values| values.name == *name)
                .map(|values| format!("{} {}", values.rtype, values.content))
                .collect();
            if values.is_empty() {
                format!("{name} has no address record yet")
            } else {
                format!("{name} has {}", values.join(", "))
            }
        };
        self.names.iter().map(describe).collect()
    }

    fn handle_lookup_error(
        &mut self,
        error: SetupLookupError,
        skip: impl FnOnce(&mut Self),
    ) -> DialogueFeedback {
        match error.kind {
            SetupLookupErrorKind::Refused => self.restart_credentials(&error.text),
            SetupLookupErrorKind::NoZone => {
                self.zone = UserChoice::Undecided;
                self.existing = ListingState::NotRequested;
                self.names.clear();
                DialogueFeedback::again(error.text)
            }
            SetupLookupErrorKind::Unknown => {
                skip(self);
                if std::mem::replace(&mut self.has_reported_failure, true) {
                    return DialogueFeedback::default();
                }
                DialogueFeedback::with_lines(vec![
                    error.text,
                    "your credentials and names cannot be checked now".to_owned(),
                ])
            }
        }
    }

    /// Discards the credentials, so that the user is asked for them again.
    fn restart_credentials(&mut self, text: &str) -> DialogueFeedback {
        self.credentials.clear();
        self.zones = ListingState::NotRequested;
        self.existing = ListingState::NotRequested;
        let required = self.info.map(|info| {
            let required =
                info.setup_fields().iter().filter(|field| field.requirement == FieldRequirement::Required);
            let required: Vec<String> =
                required.map(|field| format!("{} ({})", field.key, field.description)).collect();
            format!("  required: {}", required.join("; "))
        });
        DialogueFeedback { required_credentials: required, ..DialogueFeedback::again(text) }
    }

    /// The records in the notation of the configuration. A name is enough if it has all address types and if the
    /// provider finds its zone.
    pub(super) fn records(&self) -> Vec<String> {
        let (Some(info), Some(types)) = (self.info, &self.types) else {
            return Vec::new();
        };
        let has_all_types = types.len() == info.families().count() && !info.needs_account_per_record();
        let types = types.iter().map(|rtype| rtype.as_str()).collect::<Vec<_>>().join("+");
        let is_zone_found = |name: &DomainName, zone: Option<&DomainName>| {
            let is_listed = || info.capabilities.zone_lookup && name.longest_zone(self.zones.items()) == zone;
            info.ignores_zones() || is_listed()
        };
        let record = |name: &DomainName| match self.zone.get() {
            zone if has_all_types && is_zone_found(name, zone) => name.to_string(),
            None => format!("{}:auto:{types}:{name}", info.id),
            Some(zone) if zone == name => format!("{}:{zone}:{types}:@", info.id),
            Some(zone) => {
                format!("{}:{zone}:{types}:{}", info.id, name.relative_to(zone).unwrap_or(name.as_str()))
            }
        };
        self.names.iter().map(record).collect()
    }
}

/// Whether the provider supports more than one address family.
fn has_several_families(info: &ProviderInfo) -> bool {
    info.families().count() > 1
}

/// Parses a name as the user types it, relative to the zone if there is one.
pub(super) fn parse_name(text: &str, zone: Option<&DomainName>) -> Result<DomainName, String> {
    let ascii = idn::to_ascii(text)
        .ok_or_else(|| format!("`{text}` contains characters that are not allowed in a name"))?;
    let parsed = zone.map_or_else(|| DomainName::parse(&ascii), |zone| DomainName::parse_in(&ascii, zone));
    parsed.map_err(|error| format!("`{text}`: {error}"))
}

/// Whether the setup asks for a field. Optional settings that are not secret have good defaults.
pub(super) fn is_asked(field: &AccountField) -> bool {
    field.requirement == FieldRequirement::Required || field.visibility == FieldVisibility::Secret
}
