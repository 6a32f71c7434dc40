//! Adds names: finds the account that can update each of them, and chooses its record.

use super::draft::ConfigDraft;
use super::file_edit::{FileEdit, option_pairs, provider_of, selects, with_options};
use super::nat_warning::nat_warning;
use super::prepared::PreparedEdit;
use super::{EditError, lookup};
use crate::output_file::unused_name;
use dynflare_command::exit::Exit;
use dynflare_config::record::full_name;
use dynflare_config::{Environment, SecretsToRead, Settings, secret_from_variables};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::name::DomainName;
use dynflare_core::record::{Record, RecordType};
use dynflare_core::record_notation::{RecordNotation, split_options};
use dynflare_engine::event::{RecordEvent, RecordOutcome};
use dynflare_engine::round::RoundMode;
use dynflare_provider::ProviderZone;
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use dynflare_report::clean::Cleaner;
use dynflare_report::human::fault_block;
use dynflare_report::words::join_and;
use std::collections::{BTreeMap, BTreeSet};

/// The TTL of new records, in seconds. Visitors keep an old address for this long.
const SHORT_TTL: u32 = 60;

/// The TTL that Cloudflare calls automatic, and what it means.
const AUTOMATIC_TTL: (u32, u32) = (1, 300);

/// The credentials of an account that the configuration does not have.
#[derive(Clone)]
pub(crate) struct NewAccount {
    pub(crate) info: &'static ProviderInfo,
    pub(crate) values: BTreeMap<String, String>,
}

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
    pub(crate) zone: Option<DomainName>,
    /// `A`, `AAAA` or `A+AAAA`. Without them, the addresses of this machine decide.
    pub(crate) types: Option<String>,
    /// Whether a name is also added if its provider does not answer.
    pub(crate) accepts_untested: bool,
}

/// Why no name was added.
pub(crate) enum AddError {
    /// No account can update this name. Contains the error of each one that was tried, the new one last.
    NoAccount(DomainName, Vec<AccountRefusal>),
    Other(EditError),
}

/// Why an account cannot update a name.
pub(crate) struct AccountRefusal {
    pub(crate) error: EditError,
    /// Whether the provider has rejected the credentials.
    pub(crate) is_denied: bool,
}

impl From<EditError> for AddError {
    fn from(error: EditError) -> Self {
        Self::Other(error)
    }
}

/// Splits what the user has typed into records. A comma in options does not separate.
pub(crate) fn split_records<'w>(words: impl IntoIterator<Item = &'w str>) -> Vec<String> {
    let words = words.into_iter().flat_map(|word| word.split(|c| c == ',' && !word.contains('?')));
    words.map(str::trim).filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// Adds the records to the draft. A name that it has already only gets the given options.
pub(crate) async fn prepare(draft: ConfigDraft, options: &AddOptions) -> Result<PreparedEdit, AddError> {
    let mut edit = PreparedEdit::new(draft);
    let (mut added, mut new_account) = (Vec::new(), None);
    for record in &options.records {
        let (selector, given) = split_options(record);
        if let Some(option) = given.split('&').find(|option| !option.is_empty() && !option.contains('=')) {
            let cause = format!("the option `{option}` has no value");
            let hint = Some("write it like `proxied=true`");
            return Err(EditError::usage(&format!("cannot add {selector}"), &cause, hint).into());
        }
        let existing = edit.draft.file.records();
        if existing.iter().any(|text| selects(selector, text) && has_addresses(text, selector)) {
            edit.apply(FileEdit::SetOptions { selector: selector.to_owned(), options: given.to_owned() })?;
            edit.notes.push(format!("{} is already in the configuration", full_name(record)));
        } else {
            edit = add_record(&edit, record, options, &mut new_account).await?;
            added.push(full_name(record));
        }
        // The new record can have another account than the one that was written.
        edit.updated.push(full_name(record));
    }
    edit.summary = match (added.is_empty(), new_account) {
        (true, _) => "saved the options".to_owned(),
        (false, None) => format!("added {}", join_and(&added)),
        (false, Some(account)) => format!("added {}, and the account `{account}`", join_and(&added)),
    };
    if options.types.is_none() && !added.is_empty() {
        let settings = edit.draft.settings(SecretsToRead::ReadRecords)?;
        let (events, _) = edit.round(&settings, RoundMode::Plan).await;
        leave_out_unknown_ipv6(&mut edit, &events)?;
        edit.notes.extend(Box::pin(nat_warning(&settings, &events)).await);
    }
    Ok(edit)
}

/// Whether an existing record makes a new one unnecessary. A name without types stands for its addresses.
fn has_addresses(existing: &str, selector: &str) -> bool {
    let types =
        |text| RecordNotation::parse(text)?.zone_and_types.map(|(_, types)| types.text.to_uppercase());
    types(selector).is_some() || types(existing).is_none_or(|types| types.starts_with('A'))
}

/// The provider of a name, according to its domain or its name servers.
pub(crate) async fn suggest_provider(
    draft: &ConfigDraft,
    name: &DomainName,
) -> Option<&'static ProviderInfo> {
    match lookup::domain_owner(name) {
        Some(owner) => Some(owner),
        None => lookup::public_zone(&draft.settings(SecretsToRead::None).ok()?, name).await?.1,
    }
}

/// Whether a variable sets a field of the account that has the name of this provider.
pub(crate) fn has_variables(info: &ProviderInfo, environment: &Environment) -> bool {
    let mut names: Vec<String> = info.variables().into_iter().map(|(name, _)| name).collect();
    names.extend(info.setup_fields().iter().chain(info.fields).flat_map(|field| field.variables(info.id)));
    secret_from_variables(&names, "the value", environment).is_some()
}

/// The names of the accounts: those with a table, and those from variables.
pub(crate) fn account_names(draft: &ConfigDraft, settings: &Settings) -> BTreeSet<String> {
    let used = settings.all_records().map(|record| record.account.clone());
    let unused = settings.unused_accounts.iter().map(|account| account.value.clone());
    let tables = draft.file.keys(&["providers"]).into_iter().map(str::to_owned);
    used.chain(unused).chain(tables).filter(|name| !name.is_empty()).collect()
}

/// Lets the names without an account keep theirs if there is a further one.
pub(crate) fn name_default_account(edit: &mut PreparedEdit) -> Result<(), EditError> {
    let settings = edit.draft.settings(SecretsToRead::None)?;
    let unnamed = settings.all_records().find(|record| !split_options(&record.text).0.contains(':'));
    // The domains of `[discovery]` can only lack an account if there is just one.
    let only = || Some(account_names(&edit.draft, &settings)).filter(|names| names.len() == 1)?.pop_first();
    match unnamed.map(|record| record.account.clone()).or_else(only).filter(|account| !account.is_empty()) {
        Some(account) => edit.apply(FileEdit::NameAccount(account)),
        None => Ok(()),
    }
}

/// Adds an account, and returns its name.
pub(crate) fn add_account(
    edit: &mut PreparedEdit,
    account: &NewAccount,
    base_url: Option<&str>,
) -> Result<String, EditError> {
    let names = account_names(&edit.draft, &edit.draft.settings(SecretsToRead::None)?);
    // Variables would replace some of the new values, so a secret in them could reach another server.
    let is_reserved = has_variables(account.info, &edit.draft.environment);
    let name = unused_name(account.info.id, |name| {
        !(names.contains(name) || is_reserved && name == account.info.id)
    });
    name_default_account(edit)?;
    let (provider, values) = (account.info.id.to_owned(), account.values.clone());
    edit.apply(FileEdit::SetAccount { name: name.clone(), provider, values })?;
    if let Some(base_url) = base_url {
        edit.draft.file.set(&["providers", &name, "base_url"], base_url);
    }
    Ok(name)
}

/// Tries the existing accounts, and then the new one. `new_account` is its name once it is part of the draft.
async fn add_record(
    edit: &PreparedEdit,
    record: &str,
    options: &AddOptions,
    new_account: &mut Option<String>,
) -> Result<PreparedEdit, AddError> {
    // Reports errors in the text before a provider is asked.
    let mut alone = ConfigDraft::new(edit.draft.path.clone(), &Environment::default(), &edit.draft.arguments);
    alone.file.add_record(&full_name(record));
    let name = alone.settings(SecretsToRead::None)?.records.swap_remove(0).key().name.clone();

    let settings = edit.draft.settings(SecretsToRead::None)?;
    let named = RecordNotation::parse(record).and_then(|notation| notation.account).map(|field| field.text);
    let accounts = account_names(&edit.draft, &settings);
    let mut refusals = Vec::new();
    for account in accounts.iter().filter(|account| named.is_none_or(|named| named == *account)) {
        let Some(info) = provider_of(&edit.draft.file, account) else { continue };
        let is_chosen = named.is_some() || new_account.as_ref() == Some(account) || options.accepts_untested;
        let trial = Trial { record, name: &name, account, info, options, settings: &settings };
        if options.provider.is_none_or(|provider| provider.id == info.id) && trial.is_plausible(is_chosen) {
            match trial.run(edit.clone(), accounts.len() > 1).await? {
                Ok(edit) => return Ok(edit),
                Err(refusal) => refusals.push(refusal),
            }
        }
    }
    if let Some(new) = options.account.as_ref().filter(|_| new_account.is_none()) {
        let mut edit = edit.clone();
        let account = add_account(&mut edit, new, options.base_url.as_deref())?;
        let trial =
            Trial { record, name: &name, account: &account, info: new.info, options, settings: &settings };
        match trial.run(edit, !accounts.is_empty()).await? {
            Ok(edit) => {
                *new_account = Some(account);
                return Ok(edit);
            }
            Err(refusal) => refusals.push(refusal),
        }
    }
    Err(AddError::NoAccount(name, refusals))
}

/// The attempt to add a record with one account.
struct Trial<'t> {
    record: &'t str,
    name: &'t DomainName,
    account: &'t str,
    info: &'static ProviderInfo,
    options: &'t AddOptions,
    /// The settings without the record.
    settings: &'t Settings,
}

impl Trial<'_> {
    /// Whether the account is worth trying. Some cannot be asked, and a resolver in the own network accepts every name.
    fn is_plausible(&self, is_chosen: bool) -> bool {
        let own_zones = self.info.own_zones();
        let is_own_name = self.name.longest_zone(&own_zones).is_some();
        let can_be_asked = self.info.adapter != AdapterKind::Push && self.info.has_public_zones();
        let mut records = self.settings.records.iter().filter(|record| record.account == self.account);
        let has_sibling = records.any(|record| record.key().name.parent() == self.name.parent());
        let is_only_account = self.settings.records.iter().all(|record| record.account == self.account);
        let has_addresses = self.info.has_public_zones() || is_only_account;
        can_be_asked || is_own_name || is_chosen && own_zones.is_empty() || has_sibling && has_addresses
    }

    /// The zone, if the record must contain it.
    async fn zone(&self) -> Option<DomainName> {
        if self.options.zone.is_some() || self.info.capabilities.zone_lookup {
            return self.options.zone.clone();
        }
        let records = self.settings.records.iter().filter(|record| record.account == self.account);
        let known: Vec<DomainName> =
            records.filter_map(|record| record.zone.clone()).chain(self.info.own_zones()).collect();
        if let Some(zone) = self.name.longest_zone(&known) {
            return Some(zone.clone());
        }
        if self.info.ignores_zones() {
            return None;
        }
        let public = lookup::public_zone(self.settings, self.name).await.map(|(zone, _)| zone);
        let ancestors = std::iter::successors(Some(self.name.clone()), DomainName::parent);
        public.or_else(|| ancestors.filter(|name| name.as_str().contains('.')).last())
    }

    /// The text of the record without options. A name is enough if it has all types and the provider finds its zone.
    fn text(&self, zone: Option<&DomainName>, needs_account: bool) -> String {
        let Self { name, account, info, .. } = self;
        let notation = RecordNotation::parse(self.record);
        if notation.is_some_and(|notation| notation.zone_and_types.is_some()) {
            let (_, fields) = split_options(self.record).0.split_once(':').unwrap_or_default();
            return format!("{account}:{fields}");
        }
        let mut all: Vec<&str> = info.families().map(|family| RecordType::from(family).as_str()).collect();
        let has_all_types = !info.needs_account_per_record();
        all.truncate(if has_all_types { all.len() } else { 1 });
        let types = self.options.types.clone().unwrap_or_else(|| all.join("+"));
        let is_zone_found = info.ignores_zones() || info.capabilities.zone_lookup && zone.is_none();
        match (has_all_types && types == all.join("+") && is_zone_found, needs_account) {
            (true, false) => name.to_string(),
            (true, true) => format!("{account}:{name}"),
            (false, _) => complete_text(account, zone, &types, name),
        }
    }

    /// Adds the record if the provider has its zone. The outer error ends the search for an account.
    async fn run(
        &self,
        mut edit: PreparedEdit,
        needs_account: bool,
    ) -> Result<Result<PreparedEdit, AccountRefusal>, EditError> {
        let (zone, given) = (self.zone().await, split_options(self.record).1);
        let own_zones = self.info.own_zones();
        if !own_zones.is_empty() && self.name.longest_zone(&own_zones).is_none() {
            let cause = format!("{} only has names below {}", self.info.name, join_and(&own_zones));
            let error = EditError::usage(&format!("cannot add {}", self.name), &cause, None);
            return Ok(Err(AccountRefusal { error, is_denied: false }));
        }
        let mut draft = edit.draft.clone();
        let text = self.text(zone.as_ref(), needs_account);
        FileEdit::AddRecord(with_options(&text, given)).apply(&mut draft)?;
        let settings = match draft.settings(SecretsToRead::ReadRecords) {
            Ok(settings) => settings,
            // Other accounts would have the same error, unless it is about what this one supports.
            Err(error) if self.options.account.is_none() && self.info.adapter != AdapterKind::Push => {
                return Err(error);
            }
            Err(error) => return Ok(Err(AccountRefusal { error, is_denied: false })),
        };
        let (found_zone, existing) = match self.read(&settings, &text).await {
            Ok(found) => found.map(|(zone, records)| (zone.name, records)).unzip(),
            Err(fault) => {
                let head = format!("cannot add {} with the account `{}`", self.name, self.account);
                let message = fault_block(&head, &fault, &Cleaner::new(settings.secrets()));
                let is_denied = fault.class == FaultClass::Denied;
                let exit = if fault.class == FaultClass::NoSuchZone { Exit::Usage } else { Exit::Failed };
                if is_denied || exit == Exit::Usage {
                    return Ok(Err(AccountRefusal { error: EditError::Failed(message, exit), is_denied }));
                } else if !self.options.accepts_untested {
                    return Err(EditError::Failed(message, Exit::TemporaryFailure));
                }
                let name = self.name;
                let provider = self.info.name;
                edit.notes.push(format!("{name} was not tested, because {provider} does not answer"));
                (None, None)
            }
        };
        // A record with types contains its zone, which saves a request in each run.
        let zone = if text.contains(":auto:") { found_zone } else { zone };
        let text = self.text(zone.as_ref(), needs_account);
        let ttl = existing.and_then(|existing| self.choose_ttl(&existing, &text, &mut edit));
        edit.apply(FileEdit::AddRecord(with_options(&with_options(&text, given), &ttl.unwrap_or_default())))?;
        Ok(Ok(edit))
    }

    /// The zone and the existing records, if the provider shows them.
    async fn read(
        &self,
        settings: &Settings,
        text: &str,
    ) -> Result<Option<(ProviderZone, Vec<Record>)>, Fault> {
        let records = settings.all_records().filter(|record| split_options(&record.text).0 == text);
        let Some(adapter) = lookup::open(settings, self.account) else { return Ok(None) };
        let found = lookup::records(&adapter, &records.collect::<Vec<_>>()).await;
        adapter.close().await;
        found
    }

    /// The option with the TTL of a new record. The TTL of an existing one only changes if the user agrees.
    fn choose_ttl(&self, existing: &[Record], text: &str, edit: &mut PreparedEdit) -> Option<String> {
        let decides_ttl = |option| matches!(option, ("ttl", _) | ("proxied", "true"));
        if !self.info.supports(AttributeKind::Ttl)
            || option_pairs(split_options(self.record).1).any(decides_ttl)
        {
            return None;
        }
        let ttl = SHORT_TTL.max(self.info.min_ttl);
        let direct = existing.iter().filter(|record| record.attributes.proxied != Some(true));
        let seconds = |ttl| if ttl == AUTOMATIC_TTL.0 { AUTOMATIC_TTL.1 } else { ttl };
        let longest = direct.filter_map(|record| record.attributes.ttl).map(seconds).max();
        edit.long_ttls
            .extend(longest.filter(|longest| *longest > ttl).map(|long| (text.to_owned(), long, ttl)));
        (existing.is_empty() && self.info.check_ttl(ttl).is_ok()).then(|| format!("ttl={ttl}"))
    }
}

/// A record with all four fields.
fn complete_text(account: &str, zone: Option<&DomainName>, types: &str, name: &DomainName) -> String {
    match zone {
        None => format!("{account}:auto:{types}:{name}"),
        Some(zone) if zone == name => format!("{account}:{zone}:{types}:@"),
        Some(zone) => format!("{account}:{zone}:{types}:{}", name.relative_to(zone).unwrap_or(name.as_str())),
    }
}

/// Limits the new records to IPv4 if the IPv6 address cannot be found. A family that this machine certainly lacks is
/// skipped until it has one, but an unknown address would be reported as a failure in every check.
fn leave_out_unknown_ipv6(edit: &mut PreparedEdit, events: &[RecordEvent]) -> Result<(), EditError> {
    let is_unknown = |outcome: &RecordOutcome| matches!(outcome, RecordOutcome::NotAgreed(_));
    let with_ipv4 =
        events.iter().filter(|event| event.key.rtype == RecordType::A && !is_unknown(&event.outcome));
    for event in with_ipv4 {
        let Some(text) = event.record_text.as_deref() else { continue };
        let is_new =
            edit.edits.iter().any(|edit| matches!(edit, FileEdit::AddRecord(added) if added == text));
        if is_new
            && events.iter().any(|other| other.record_text == event.record_text && is_unknown(&other.outcome))
        {
            let (head, options) = split_options(text);
            let account = &event.account;
            let name = &event.key.name;
            let ipv4 = complete_text(account, event.zone.as_ref(), "A", name);
            edit.apply(FileEdit::RemoveRecords(complete_text(account, None, "A+AAAA", name)))?;
            edit.apply(FileEdit::AddRecord(with_options(&ipv4, options)))?;
            for selector in edit.long_ttls.iter_mut().map(|(selector, ..)| selector) {
                if selector == head {
                    selector.clone_from(&ipv4);
                }
            }
            edit.notes.push(format!("{name} only gets the IPv4 address, because IPv6 does not work here"));
        }
    }
    Ok(())
}
