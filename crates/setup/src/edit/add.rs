//! Adds names, or moves them to another account. [`trial`] finds the account that can update each of them.

mod trial;

use super::accounts::{self, NewAccount};
use super::draft::ConfigDraft;
use super::entries::{ConfigEntries, ConfigEntry, list_names};
use super::file_edit::{FileEdit, provider_of};
use super::nat_warning::nat_warning;
use super::prepared::PreparedEdit;
use super::removal::RemovalKind;
use super::{EditError, lookup, options};
use dynflare_config::record::parse_typed;
use dynflare_config::{RecordSelector, RecordSettings, SecretsToRead, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_core::record_notation::{RecordNotation, split_options};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::{Interrupt, RoundMode};
use dynflare_net::suggest::{nearest, quoted_alternatives, quoted_list};
use dynflare_provider::registry::{self, FieldVisibility, ProviderInfo};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use toml_edit::Item;
use trial::AccountTrial;

/// What to add.
#[derive(Clone, Default)]
pub(crate) struct AddOptions {
    /// Names or records, with their options.
    pub(crate) records: Vec<String>,
    /// Only accounts at this provider are tried.
    pub(crate) provider: Option<&'static ProviderInfo>,
    /// An account for the names that no other one can update.
    pub(crate) account: Option<NewAccount>,
    /// The URL of the new account's API, if it is not the default.
    pub(crate) base_url: Option<String>,
    /// The values of `--credential`. An account with another server or user is not meant.
    pub(crate) given_fields: BTreeMap<String, String>,
    /// Whether the existing accounts get no new names, because one has turned out to be unable to write.
    pub(crate) needs_new_account: bool,
    pub(crate) zone: Option<DomainName>,
    /// A, AAAA or both. Without them, the other names and the addresses of this machine decide.
    pub(crate) types: Option<Vec<RecordType>>,
    /// Whether a name is also added if its provider does not answer.
    pub(crate) accepts_untested: bool,
    /// Whether the names leave the account that they have.
    pub(crate) moves_names: bool,
}

impl AddOptions {
    /// Whether an account has the server and the other plain values that the user has given.
    fn fits(&self, account: &str, draft: &ConfigDraft) -> bool {
        let saved = |key: &str| draft.file.get(&["providers", account, key]).and_then(Item::as_str);
        let fields = provider_of(&draft.file, account).map(ProviderInfo::setup_fields).unwrap_or_default();
        let plain = fields.iter().filter(|field| field.visibility == FieldVisibility::Plain);

        let given = plain.filter_map(|field| Some((field.key, self.given_fields.get(field.key)?)));
        let mut given = given.chain(self.base_url.as_ref().map(|url| ("base_url", url)));
        given.all(|(key, value)| saved(key).is_none_or(|saved| saved == value))
    }
}

/// Why no name was added.
pub(crate) enum AddError {
    NoAccount(Box<MissingAccount>),
    Other(EditError),
}

/// A name that no account can update.
pub(crate) struct MissingAccount {
    pub(crate) name: DomainName,
    /// The provider that the user has named.
    pub(crate) provider: Option<&'static ProviderInfo>,
    /// The accounts that were tried, with their errors. The new one is the last.
    pub(crate) refusals: Vec<AccountRefusal>,
}

/// Why an account cannot update a name.
#[derive(Clone)]
pub(crate) struct AccountRefusal {
    pub(crate) account: String,
    pub(crate) error: EditError,
    /// Whether the account works, and only lacks the zone. That is normal for a further domain.
    pub(crate) lacks_zone: bool,
}

impl MissingAccount {
    /// Why a further account is necessary, if there are others. It is normal that they lack the zone.
    pub(crate) fn explanation(&self) -> Vec<String> {
        let (normal, problems): (Vec<_>, Vec<_>) =
            self.refusals.iter().partition(|refusal| refusal.lacks_zone);
        let accounts = quoted_alternatives(normal.iter().map(|refusal| refusal.account.as_str()));
        let normal = (!normal.is_empty())
            .then(|| format!("{} is not in the account {accounts}, so it needs another one.", self.name));

        problems
            .iter()
            .map(|refusal| refusal.error.text().replacen("error:", "note:", 1))
            .chain(normal)
            .collect()
    }

    /// The error of the last account that was tried.
    pub(crate) fn error(&self) -> EditError {
        let Self { name, refusals, .. } = self;
        if let Some(refusal) = refusals.last() {
            return refusal.error.clone();
        }
        let hint = format!("run `dynflare add {name}` alone, which asks for credentials");
        EditError::usage(&format!("cannot add {name}"), "no account can update it", Some(&hint))
    }
}

impl From<EditError> for AddError {
    fn from(error: EditError) -> Self {
        Self::Other(error)
    }
}

/// One entry to add.
#[derive(Clone)]
struct NewEntry {
    /// Its first record. The account is not decided yet.
    record: RecordSettings,
    /// The options, as the user has written them.
    options: String,
    /// The types, unless they are chosen automatically.
    types: Option<Vec<RecordType>>,
    /// The account that the user has named.
    account: Option<String>,
    provider: Option<&'static ProviderInfo>,
    /// The records in another account, if they are moved.
    moved: Vec<RecordSettings>,
    refusals: Vec<AccountRefusal>,
}

/// Adds the records to the draft. A name that the account has already only gets the given options.
pub(crate) async fn prepare(draft: ConfigDraft, options: &AddOptions) -> Result<PreparedEdit, AddError> {
    let mut edit = PreparedEdit::new(draft);
    let before = edit.draft.settings(SecretsToRead::None)?;
    let accounts = accounts::all(&edit.draft)?;

    let (mut pending, existing) = sort_requests(&mut edit, options, &accounts)?;
    let names = list_names(&pending.iter().map(|entry| entry.record.key().name.to_string()).collect_vec());
    let is_automatic = pending.iter().any(|entry| entry.types.is_none());
    let has_new_entries = !pending.is_empty();

    let is_usable = |account: &str| !options.needs_new_account && options.fits(account, &edit.draft);
    for (account, info) in accounts.iter().filter(|(account, _)| is_usable(account)).collect_vec() {
        let trial = AccountTrial {
            account,
            info,
            options,
            before: &before,
            is_new: false,
            needs_prefix: accounts.len() > 1,
        };
        pending = trial.run(&mut edit, pending).await?;
    }
    if let Some(new) = options.account.as_ref().filter(|_| !pending.is_empty()) {
        let account = &accounts::add(&mut edit, new, options.base_url.as_deref())?;
        let trial = AccountTrial {
            account,
            info: new.info,
            options,
            before: &before,
            is_new: true,
            needs_prefix: !accounts.is_empty(),
        };
        pending = trial.run(&mut edit, pending).await?;
    }
    if let Some(NewEntry { record, provider, refusals, .. }) = pending.into_iter().next() {
        return Err(AddError::NoAccount(Box::new(MissingAccount {
            name: record.key().name.clone(),
            provider,
            refusals,
        })));
    }

    let targets = quoted_list(edit.named.keys().map(|key| key.account.as_str()).unique());
    let names = if has_new_entries {
        names
    } else {
        list_names(&existing.iter().map(|text| RecordSelector::parse(text).name).collect_vec())
    };
    edit.listed_names.clone_from(&names);
    edit.summary = match &edit.new_credentials {
        _ if !has_new_entries => format!("changed {names}"),
        _ if options.moves_names => format!("moved {names} to the account {targets}"),
        Some(account) => format!("added {names}, and the account `{account}`"),
        None => format!("added {names}"),
    };
    options::change(&mut edit, &existing, RemovalKind::DeleteRecords)?;
    note_other_accounts(&mut edit, &before);

    if is_automatic {
        let settings = edit.draft.settings(SecretsToRead::ReadRecords)?;
        let events =
            edit.round(&settings, &edit.saved_state()?, RoundMode::Plan, &Interrupt::default()).await;
        edit.notes.extend(Box::pin(nat_warning(&settings, &events)).await);
        edit.planned = Some(events.clone());
        leave_out_unknown_ipv6(&mut edit, &events, &before)?;
    }
    Ok(edit)
}

/// Returns the new entries, and the requests for the options of existing ones.
fn sort_requests(
    edit: &mut PreparedEdit,
    options: &AddOptions,
    accounts: &BTreeMap<String, &'static ProviderInfo>,
) -> Result<(Vec<NewEntry>, Vec<String>), EditError> {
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
        edit.notes.push(format!("{} {verb} already in the configuration", list_names(&known_names)));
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
        let (text, types) = options::take_types(text)?;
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
            options: split_options(&text).1.to_owned(),
            types: written_types.or(types).or_else(|| options.types.clone()),
            account,
            provider: provider.or(options.provider),
            record,
            moved: Vec::new(),
            refusals: Vec::new(),
        })
    }

    /// Whether the user's choice allows an account.
    fn accepts(&self, account: &str, info: Option<&ProviderInfo>) -> bool {
        self.account.as_ref().is_none_or(|named| named == account)
            && self.provider.is_none_or(|provider| info.is_some_and(|info| info.id == provider.id))
    }

    /// The request that gives the options and types to the entries that the configuration has already.
    fn request_for(&self, entries: &[&ConfigEntry<'_>], is_complete: bool) -> Option<String> {
        let record = entries.first()?.record;
        let has_one_account = entries.iter().map(|entry| &entry.record.account).all_equal();
        let account = if has_one_account { format!("{}:", record.account) } else { String::new() };
        let types = entries.iter().flat_map(|entry| &entry.types).unique().join("+");

        // A complete record can only add a type, because the user has not asked to remove one.
        let new_types = self.types.as_ref().filter(|types| !is_complete || types.len() > 1);
        let new_types =
            new_types.map(|types| format!("&type={}", types.iter().join("+"))).unwrap_or_default();
        Some(format!("{account}{}:{types}?{}{new_types}", record.key().name, self.options))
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

/// Says which of the added names another account updates, too.
fn note_other_accounts(edit: &mut PreparedEdit, before: &Settings) {
    let added: BTreeSet<_> = edit.named.keys().map(|key| &key.key).collect();
    let is_other = |record: &&RecordSettings| {
        let key = record.account_rrset_key();
        added.contains(record.key()) && !edit.named.contains_key(&key) && !edit.removed.contains(&key)
    };

    let others = before
        .all_records()
        .filter(is_other)
        .map(|record| format!("{}:{}", record.account, record.key().name));
    let others = others.collect_vec();
    if !others.is_empty() {
        edit.notes.push(format!("the configuration also keeps {}", list_names(&others)));
    }
}

/// The provider of a name, according to its domain or its name servers.
pub(crate) async fn suggest_provider(
    draft: &ConfigDraft,
    name: &DomainName,
) -> Option<&'static ProviderInfo> {
    match lookup::domain_owner(name) {
        Some(owner) => Some(owner),
        None => lookup::public_zone(&*draft.settings(SecretsToRead::None).ok()?, name).await?.1,
    }
}

/// The name in a domain of the configuration that the user may have meant.
pub(crate) fn similar_name(draft: &ConfigDraft, name: &DomainName) -> Option<String> {
    let with_parents =
        |name: &DomainName| std::iter::successors(Some(name.clone()), DomainName::parent).collect_vec();
    let domain_of =
        |name: &DomainName| with_parents(name).into_iter().rfind(|parent| parent.as_str().contains('.'));
    let settings = draft.settings(SecretsToRead::None).ok()?;
    let known: BTreeSet<DomainName> =
        settings.all_records().filter_map(|record| domain_of(&record.key().name)).collect();

    // The same domain with another ending is more likely to be a further one.
    let domain = domain_of(name).filter(|domain| !known.contains(domain))?;
    let candidates = known.iter().filter(|other| {
        other.parent() == domain.parent() && other.as_str().len().abs_diff(domain.as_str().len()) <= 1
    });
    let similar = nearest(domain.as_str(), candidates.map(DomainName::as_str))?;
    Some(format!("{}{similar}", name.as_str().strip_suffix(domain.as_str())?))
}

/// Limits the new records to IPv4 if the IPv6 address cannot be found. A family that this machine certainly lacks is
/// skipped until it has one, but an unknown address would be reported as a failure in every check.
fn leave_out_unknown_ipv6(
    edit: &mut PreparedEdit,
    events: &[RecordEvent],
    before: &Settings,
) -> Result<(), EditError> {
    let is_unknown = |event: &&RecordEvent| matches!(event.outcome, RecordOutcome::NotAgreed(_));
    let without_ipv4 = events.iter().filter(is_unknown).filter(|event| event.key.rtype == RecordType::A);
    let without_ipv4: BTreeSet<_> = without_ipv4.map(|event| &event.record_text).collect();
    let configured: BTreeSet<_> = before.all_records().map(RecordSettings::account_rrset_key).collect();

    let settings = edit.draft.settings(SecretsToRead::None)?;
    let entries = ConfigEntries::new(&settings);
    let (mut heads, mut names) = (BTreeMap::new(), Vec::new());
    for event in events.iter().filter(is_unknown).filter(|event| !without_ipv4.contains(&event.record_text)) {
        let selector = RecordSelector {
            account: Some(event.account.clone()),
            name: event.key.name.to_string(),
            types: vec![event.key.rtype],
        };
        let is_new = |entry: &ConfigEntry<'_>| {
            entry.is_partly_selected() && !configured.contains(&event.account_rrset_key())
        };

        for entry in entries.find(&selector).into_iter().filter(is_new) {
            let zone = events
                .iter()
                .find(|other| other.record_text == event.record_text)
                .and_then(|ipv4| ipv4.zone.as_ref());
            let head = super::entries::complete_text(&event.account, zone, &[RecordType::A], &event.key.name);
            heads.insert(entry.record.text.clone(), head);
            edit.named.remove(&event.account_rrset_key());
            names.push(entry.label);
        }
    }

    if !heads.is_empty() {
        edit.apply(FileEdit::SetHeads(heads))?;
        edit.notes.push(format!(
            "only IPv4 is published for {}, because IPv6 does not work here",
            list_names(&names)
        ));
    }
    Ok(())
}
