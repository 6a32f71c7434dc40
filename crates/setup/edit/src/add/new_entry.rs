//! Reads what the user wants to add, and separates it from what the configuration has already.

use crate::EditError;
use crate::add::type_split::TypeSplit;
use crate::add::{AccountRefusal, AddOptions};
use crate::draft::ConfigDraft;
use crate::entries::{ConfigEntries, ConfigEntry, list_names};
use crate::entry_parts::EntryOptions;
use crate::file_edit::FileEdit;
use crate::options::{self, OptionRequest};
use crate::prepared::{NamedRecord, PreparedEdit};
use dynflare_config::record::{parse_typed, with_options};
use dynflare_config::{RecordSelector, RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::{RecordNotation, split_options};
use dynflare_net::text::suggest::{nearest, quoted_list};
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
    /// The alias that the user has typed instead of this hostname.
    pub(super) typed_alias: Option<DomainName>,
    /// The records in another account, if they are moved.
    pub(super) moved: Vec<RecordSettings>,
    pub(super) refusals: Vec<AccountRefusal>,
}

/// The user's records, sorted by whether the configuration has them.
pub(super) struct SortedRequests {
    pub(super) new: Vec<NewEntry>,
    /// The options and types for entries that exist.
    pub(super) existing: Vec<OptionRequest>,
    /// The names that have got an entry for their other type, each with that type.
    pub(super) further_types: Vec<String>,
}

/// Parses the user's records, and looks for each in the configuration. An entry that moves counts
/// as new.
pub(super) async fn sort_requests(
    edit: &mut PreparedEdit,
    options: &AddOptions,
    accounts: &BTreeMap<String, &'static ProviderInfo>,
    settings: &Settings,
) -> Result<SortedRequests, EditError> {
    let entries = ConfigEntries::new(settings);

    let mut new = Vec::new();
    let mut existing = Vec::new();
    let mut known_names = Vec::new();
    let mut further_types = Vec::new();
    let mut copies = BTreeMap::new();
    let mut narrowed = BTreeMap::new();
    for text in &options.records {
        let entry =
            NewEntry::parse(text, options, accounts, settings).map_err(|error| match error {
                // A location would refer to the command line.
                EditError::Invalid(errors) if edit.draft.is_for_browser => {
                    EditError::in_draft(errors)
                }
                error => error,
            })?;

        let mut found = entries.find(&entry.selector(text, options));
        if options.moves_names {
            let Some(moved) = entry.for_moving(&found) else {
                return Err(moving_error(text, &found, &entries));
            };
            new.extend(moved);
            continue;
        }

        // A complete record for the other type is a further entry, because it can have other
        // options.
        let is_complete = is_complete_record(text);
        if is_complete {
            found.retain(|other| entry.shares_type_with(other));
        }
        found.retain(|other| {
            let account = &other.record.account;
            entry.accepts(account, accounts.get(account).copied())
                && options.fits(account, &edit.draft)
        });

        let Some(first) = found.first() else {
            new.push(entry);
            continue;
        };

        let split = Box::pin(entry.find_split(&found, is_complete, &edit.draft)).await?;
        if let Some(TypeSplit { kept, .. }) = split {
            narrowed.extend(first.edits(first.change_to_types(&[kept])));
        }

        let separate = split.map(|split| split.added).or_else(|| entry.separate_type(&found));
        match separate {
            Some(rtype) if found.iter().all(|other| other.types != [rtype]) => {
                copies.extend(first.edits(first.change_to_types(&[rtype])));
                edit.named.insert(first.key(rtype), NamedRecord::default());
                further_types.push(format!("{} {rtype}", first.label));
            }
            _ => known_names.extend(found.iter().map(|other| other.label.clone())),
        }
        existing.extend(entry.request_for(&found, separate, is_complete));
    }

    if !copies.is_empty() {
        edit.draft.check_can_change()?;
        edit.apply(&FileEdit::CopyEntries(copies))?;
        edit.apply(&FileEdit::ChangeEntries(narrowed))?;
        edit.draft.check_valid()?;
    }

    if !known_names.is_empty() {
        let verb = if known_names.iter().all_equal() { "is" } else { "are" };
        edit.note(format!("{} {verb} already in the configuration", list_names(&known_names)));
    }

    let identity = |entry: &NewEntry| {
        (entry.record.account.clone(), entry.record.key().clone(), entry.options.clone())
    };
    Ok(SortedRequests {
        new: new.into_iter().unique_by(identity).collect(),
        existing,
        further_types,
    })
}

/// Whether a text has the fields for the zone and the types.
fn is_complete_record(text: &str) -> bool {
    RecordNotation::parse(text).is_some_and(|notation| notation.zone_and_types.is_some())
}

/// The provider of a record, whose `prefix` is an account, a provider or empty. `chosen` applies to
/// all records.
fn choose_provider(
    text: &str,
    prefix: &str,
    chosen: Option<&'static ProviderInfo>,
    accounts: &BTreeMap<String, &'static ProviderInfo>,
) -> Result<Option<&'static ProviderInfo>, EditError> {
    let head = format!("cannot add {}", split_options(text).0);

    // Before its account exists, a name can start with the provider.
    let named = accounts.get(prefix).copied().or_else(|| registry::find(prefix));
    if named.is_none() && !prefix.is_empty() {
        let known = accounts
            .keys()
            .map(String::as_str)
            .chain(registry::all().into_iter().map(|info| info.id));
        let hint = nearest(prefix, known).map(|similar| format!("did you mean `{similar}`?"));
        let cause = format!("there is no account or provider `{prefix}`");
        return Err(EditError::usage(&head, &cause, hint.as_deref()));
    }

    if let Some(named) = named
        && let Some(chosen) = chosen
        && named.id != chosen.id
    {
        let cause = format!("it names {}, but the provider is {}", named.name, chosen.name);
        return Err(EditError::usage(&head, &cause, None));
    }
    Ok(named.or(chosen))
}

impl NewEntry {
    fn parse(
        text: &str,
        options: &AddOptions,
        accounts: &BTreeMap<String, &'static ProviderInfo>,
        settings: &Settings,
    ) -> Result<Self, EditError> {
        options::check_notation(text)?;
        let (given, option_types) =
            options::take_types(&EntryOptions::parse(split_options(text).1))?;
        // The empty value removes `type`, which is not an option in the file.
        let text = with_options(text, "type=");
        let records = parse_typed(&text, &settings.owner.value).map_err(EditError::Invalid)?;

        let types = if is_complete_record(&text) {
            Some(records.iter().map(|record| record.key().rtype).collect())
        } else {
            option_types.or_else(|| options.types.clone())
        };

        let record = records[0].clone();
        let account = accounts.contains_key(&record.account).then(|| record.account.clone());
        let provider = choose_provider(&text, &record.account, options.provider, accounts)?;
        Ok(Self {
            record,
            options: given,
            types,
            account,
            provider,
            typed_alias: None,
            moved: Vec::new(),
            refusals: Vec::new(),
        })
    }

    /// Selects the configured records that the user may mean with this entry, in all accounts.
    fn selector(&self, text: &str, options: &AddOptions) -> RecordSelector {
        let rtype = self.record.key().rtype;
        let types = if options.moves_names {
            RecordSelector::parse(text).types
        } else if rtype.is_address() {
            vec![RecordType::A, RecordType::Aaaa]
        } else {
            vec![rtype]
        };
        RecordSelector { account: None, name: self.name().to_string(), types }
    }

    fn shares_type_with(&self, other: &ConfigEntry<'_>) -> bool {
        self.types.iter().flatten().any(|rtype| other.types.contains(rtype))
    }

    pub(super) fn name(&self) -> &DomainName {
        self.record.name()
    }

    /// Whether it is a further A or AAAA entry, and not one that moves.
    pub(super) fn is_new_address(&self) -> bool {
        self.moved.is_empty() && self.record.key().rtype.is_address()
    }

    /// Whether the user has written `A+AAAA`, now or in the entry that moves.
    pub(super) fn names_both_types(&self) -> bool {
        let moves_without_types = self.moved.first().is_some_and(RecordSettings::is_name_only);
        self.types.as_ref().is_some_and(|types| types.len() > 1) && !moves_without_types
    }

    pub(super) fn was_refused_by(&self, account: &str) -> bool {
        self.refusals.iter().any(|refusal| refusal.account == account)
    }

    /// Whether the user's choice allows an account.
    pub(super) fn accepts(&self, account: &str, info: Option<&ProviderInfo>) -> bool {
        self.account.as_ref().is_none_or(|named| named == account)
            && self.provider.is_none_or(|provider| info.is_some_and(|info| info.id == provider.id))
    }

    /// The only requested type, unless it narrows an `A+AAAA` entry. Such a type has its own entry.
    /// In a joined one, its options would also apply to the other type, and repeating the command
    /// would remove that.
    fn separate_type(&self, entries: &[ConfigEntry<'_>]) -> Option<RecordType> {
        let &[rtype] = self.types.as_deref()? else { return None };
        let has_one_account = entries.iter().map(|entry| &entry.record.account).all_equal();
        (has_one_account && entries.iter().all(|entry| entry.types.len() == 1)).then_some(rtype)
    }

    /// Finds out whether it adds a type to an entry that has none written.
    async fn find_split(
        &self,
        entries: &[ConfigEntry<'_>],
        is_complete: bool,
        draft: &ConfigDraft,
    ) -> Result<Option<TypeSplit>, EditError> {
        match (self.types.as_deref(), entries) {
            (Some(&[rtype]), [entry]) if entry.has_automatic_types() => {
                TypeSplit::find(entry, rtype, is_complete, draft).await
            }
            _ => Ok(None),
        }
    }

    /// The request that gives the options and types to the entries that the configuration has
    /// already. A `separate` type has its own entry.
    fn request_for(
        &self,
        entries: &[ConfigEntry<'_>],
        separate: Option<RecordType>,
        is_complete: bool,
    ) -> Option<OptionRequest> {
        let record = entries.first()?.record;
        let has_one_account = entries.iter().map(|entry| &entry.record.account).all_equal();
        let selector = RecordSelector {
            account: has_one_account.then(|| record.account.clone()),
            name: record.name().to_string(),
            types: entries.iter().flat_map(|entry| entry.types.clone()).collect(),
        };

        if let Some(rtype) = separate {
            let selector = RecordSelector { types: vec![rtype], ..selector };
            return Some(OptionRequest { selector, options: self.options.clone(), types: None });
        }

        // A complete record can only add a type, because the user has not asked to remove one.
        let types = self.types.clone().filter(|types| !is_complete || types.len() > 1);
        Some(OptionRequest { selector, options: self.options.clone(), types })
    }

    /// A new entry for each of the found ones. `None` unless they are in exactly one other account.
    fn for_moving(&self, found: &[ConfigEntry<'_>]) -> Option<Vec<Self>> {
        let source = found.iter().map(|entry| &entry.record.account).all_equal_value().ok()?;
        if self.account.as_ref() == Some(source)
            || found.iter().any(ConfigEntry::is_partly_selected)
        {
            return None;
        }

        let moved = |entry: &ConfigEntry<'_>| Self {
            record: RecordSettings::clone(entry.record),
            types: Some(entry.types.clone()),
            moved: entry.selected.iter().copied().cloned().collect(),
            ..self.clone()
        };
        Some(found.iter().map(moved).collect())
    }
}

fn moving_error(text: &str, found: &[ConfigEntry<'_>], entries: &ConfigEntries<'_>) -> EditError {
    let name = RecordSelector::parse(text).name;
    let labels = found.iter().map(|entry| entry.label.as_str()).unique().collect_vec();
    let error = |cause: &str, hint: &str| {
        EditError::usage(&format!("cannot move {name}"), cause, Some(hint))
    };

    match labels.len() {
        0 => entries.missing_error(&name, "move"),
        1 if found.iter().any(ConfigEntry::is_partly_selected) => {
            error("its A and AAAA records belong together", "leave out the type")
        }
        1 => error(
            "it is in this account already",
            "specify the account or the provider to move it to",
        ),
        _ => {
            let hint =
                format!("add it without `--move`, and remove one of {}", quoted_list(labels));
            error("it is in several accounts", &hint)
        }
    }
}
