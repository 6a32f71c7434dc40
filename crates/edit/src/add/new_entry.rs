//! Reads what the user wants to add, and separates it from what the configuration has already.

use super::{AccountRefusal, AddOptions};
use crate::entries::{ConfigEntries, ConfigEntry, list_names};
use crate::entry_parts::EntryOptions;
use crate::options::OptionRequest;
use crate::prepared::PreparedEdit;
use crate::{EditError, options};
use dynflare_config::record::{parse_typed, with_options};
use dynflare_config::{RecordSelector, RecordSettings, SecretsToRead, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::record_notation::{RecordNotation, split_options};
use dynflare_net::suggest::{nearest, quoted_list};
use dynflare_provider::registry::{self, ProviderInfo};
use itertools::Itertools as _;
use std::collections::BTreeMap;

/// One entry to add.
#[derive(Clone)]
pub(super) struct NewEntry {
    /// Its first record. The account is not decided yet.
    pub(super) record: RecordSettings,
    /// The options, as the user has written them.
    pub(super) options: EntryOptions,
    /// The types, unless they are chosen automatically.
    pub(super) types: Option<Vec<RecordType>>,
    /// The account that the user has named.
    pub(super) account: Option<String>,
    pub(super) provider: Option<&'static ProviderInfo>,
    /// The records in another account, if they are moved.
    pub(super) moved: Vec<RecordSettings>,
    pub(super) refusals: Vec<AccountRefusal>,
}

/// Returns the new entries, and the requests for the options of existing ones.
pub(super) fn sort_requests(
    edit: &mut PreparedEdit,
    options: &AddOptions,
    accounts: &BTreeMap<String, &'static ProviderInfo>,
) -> Result<(Vec<NewEntry>, Vec<OptionRequest>), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);

    let (mut new, mut existing, mut known_names) = (Vec::new(), Vec::new(), Vec::new());
    for text in &options.records {
        let entry = NewEntry::parse(text, options, accounts, &settings).map_err(|error| match error {
            // A location would speak of the command line.
            EditError::Invalid(errors) if edit.draft.is_for_browser => EditError::in_draft(errors),
            error => error,
        })?;
        let (name, rtype) = (entry.record.key().name.to_string(), entry.record.key().rtype);
        let types = match rtype.family() {
            _ if options.moves_names => RecordSelector::parse(text).types,
            Some(_) => vec![RecordType::A, RecordType::Aaaa],
            None => vec![rtype],
        };

        let found = entries.find(&RecordSelector { account: None, name, types });
        if options.moves_names {
            new.extend(entry.for_moving(&found).ok_or_else(|| moving_error(text, &found, &entries))?);
            continue;
        }

        // A complete record for the other type is a further entry, because it can have other options.
        let is_complete =
            RecordNotation::parse(text).is_some_and(|notation| notation.zone_and_types.is_some());
        let has_types = |found: &&ConfigEntry<'_>| {
            !is_complete || entry.types.iter().flatten().any(|rtype| found.types.contains(rtype))
        };
        let is_meant = |found: &&ConfigEntry<'_>| {
            entry.accepts(&found.record.account, accounts.get(&found.record.account).copied())
                && options.fits(&found.record.account, &edit.draft)
        };
        let meant = found.iter().filter(has_types).filter(is_meant).collect_vec();
        known_names.extend(meant.iter().map(|found| found.label.clone()));
        existing.extend(entry.request_for(&meant, is_complete));
        new.extend(meant.is_empty().then_some(entry));
    }

    if !known_names.is_empty() {
        let verb = if known_names.iter().all_equal() { "is" } else { "are" };
        edit.note(format!("{} {verb} already in the configuration", list_names(&known_names)));
    }

    let identity =
        |entry: &NewEntry| (entry.record.account.clone(), entry.record.key().clone(), entry.options.clone());
    Ok((new.into_iter().unique_by(identity).collect(), existing))
}

impl NewEntry {
    fn parse(
        text: &str,
        options: &AddOptions,
        accounts: &BTreeMap<String, &'static ProviderInfo>,
        settings: &Settings,
    ) -> Result<Self, EditError> {
        options::check_notation(text)?;
        let (given, types) = options::take_types(&EntryOptions::parse(split_options(text).1))?;
        let text = with_options(text, "type=");
        let records = parse_typed(&text, &settings.owner.value).map_err(EditError::Invalid)?;
        let is_complete =
            RecordNotation::parse(&text).is_some_and(|notation| notation.zone_and_types.is_some());
        let written_types = is_complete.then(|| records.iter().map(|record| record.key().rtype).collect());

        // Before its account exists, a name can start with the provider.
        let (record, head) = (records[0].clone(), format!("cannot add {}", split_options(&text).0));
        let account = Some(record.account.clone()).filter(|account| accounts.contains_key(account));
        let provider = accounts.get(&record.account).copied().or_else(|| registry::find(&record.account));
        if provider.is_none() && !record.account.is_empty() {
            let known =
                accounts.keys().map(String::as_str).chain(registry::all().into_iter().map(|info| info.id));
            let hint = nearest(&record.account, known).map(|similar| format!("did you mean `{similar}`?"));
            return Err(EditError::usage(
                &head,
                &format!("there is no account or provider `{}`", record.account),
                hint.as_deref(),
            ));
        }
        if let Some((named, chosen)) =
            provider.zip(options.provider).filter(|(named, chosen)| named.id != chosen.id)
        {
            return Err(EditError::usage(
                &head,
                &format!("it names {}, but the provider is {}", named.name, chosen.name),
                None,
            ));
        }

        Ok(Self {
            options: given,
            types: written_types.or(types).or_else(|| options.types.clone()),
            account,
            provider: provider.or(options.provider),
            record,
            moved: Vec::new(),
            refusals: Vec::new(),
        })
    }

    pub(super) fn name(&self) -> &DomainName {
        &self.record.key().name
    }

    pub(super) fn was_refused_by(&self, account: &str) -> bool {
        self.refusals.iter().any(|refusal| refusal.account == account)
    }

    /// Whether the user's choice allows an account.
    pub(super) fn accepts(&self, account: &str, info: Option<&ProviderInfo>) -> bool {
        self.account.as_ref().is_none_or(|named| named == account)
            && self.provider.is_none_or(|provider| info.is_some_and(|info| info.id == provider.id))
    }

    /// The request that gives the options and types to the entries that the configuration has already.
    fn request_for(&self, entries: &[&ConfigEntry<'_>], is_complete: bool) -> Option<OptionRequest> {
        let record = entries.first()?.record;
        let has_one_account = entries.iter().map(|entry| &entry.record.account).all_equal();
        let selector = RecordSelector {
            account: has_one_account.then(|| record.account.clone()),
            name: record.key().name.to_string(),
            types: entries.iter().flat_map(|entry| entry.types.clone()).collect(),
        };

        // A complete record can only add a type, because the user has not asked to remove one.
        let types = self.types.clone().filter(|types| !is_complete || types.len() > 1);
        Some(OptionRequest { selector, options: self.options.clone(), types })
    }

    /// A new entry for each of the found ones. `None` unless they are in exactly one other account.
    fn for_moving(&self, found: &[ConfigEntry<'_>]) -> Option<Vec<Self>> {
        let source = found.iter().map(|entry| &entry.record.account).all_equal_value().ok()?;
        let moved = |entry: &ConfigEntry<'_>| Self {
            record: RecordSettings::clone(entry.record),
            types: Some(entry.types.clone()),
            moved: entry.selected.iter().copied().cloned().collect(),
            ..self.clone()
        };
        let is_possible =
            self.account.as_ref() != Some(source) && !found.iter().any(ConfigEntry::is_partly_selected);
        is_possible.then(|| found.iter().map(moved).collect())
    }
}

fn moving_error(text: &str, found: &[ConfigEntry<'_>], entries: &ConfigEntries<'_>) -> EditError {
    let name = RecordSelector::parse(text).name;
    let labels = found.iter().map(|entry| entry.label.as_str()).unique().collect_vec();
    let (cause, hint) = match labels[..] {
        [] => return entries.missing_error(&name, "move"),
        [_] if found.iter().any(ConfigEntry::is_partly_selected) => {
            ("its A and AAAA records belong together", "leave out the type".to_owned())
        }
        [_] => ("it is in this account already", "name the account or the provider that gets it".to_owned()),
        _ => (
            "it is in several accounts",
            format!("add it without `--move`, and remove one of {}", quoted_list(labels)),
        ),
    };
    EditError::usage(&format!("cannot move {name}"), cause, Some(&hint))
}
