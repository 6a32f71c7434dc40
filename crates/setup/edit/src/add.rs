//! Adds hostnames, or moves them to another account. This has the shape of an update check:
//!
//! 1. [`account_search`] finds the account of each typed hostname, and writes a first entry for it.
//! 2. [`gather`] collects the [`facts`]: the existing records, the zones, our addresses, and NAT.
//! 3. [`decision`] chooses the final entries, the [`questions`] and the notes. It has no effects.
//! 4. [`apply`] writes that decision into the draft.
//!
//! Once a person has answered the questions, the [`Addition`] repeats the last two steps.

mod account_search;
mod addition;
mod aliases;
mod apply;
mod candidates;
mod decision;
mod facts;
mod first_entries;
mod gather;
mod inactive_zones;
mod missing_account;
mod moves;
mod new_entry;
mod notes;
pub mod questions;
mod trial;
mod type_split;
mod vpn;
mod www;
mod zone_access;

use crate::accounts::{self, NewAccount};
use crate::draft::ConfigDraft;
use crate::entries::list_names;
use crate::nat_warning::NatCheck;
use crate::options::{self, OptionRequest};
use crate::prepared::{PreparedEdit, TaskKind};
use crate::removal::RemovalKind;
use crate::summary::TaskSummary;
use crate::{EditError, write_test};
use account_search::AccountSearch;
pub use addition::Addition;
pub(crate) use apply::leave_out;
use decision::{AddDecision, decide};
use dynflare_config::Settings;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_engine::event::RecordEvent;
use dynflare_net::debug_log;
use dynflare_net::text::suggest::quoted_list;
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use gather::FactSources;
use itertools::Itertools as _;
pub use missing_account::{AccountRefusal, MissingAccount, similar_name, suggest_provider};
use new_entry::{NewEntry, SortedRequests, sort_requests};
use questions::OfferedName;
use std::collections::{BTreeMap, BTreeSet};

/// Who adds hostnames.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum AddAudience {
    /// Gets exactly the hostnames that it has named, under the same rules as in an update check.
    #[default]
    Script,
    /// Gets entries that fit the existing records, and answers questions about the rest of the zone.
    Person,
}

/// What to add.
#[derive(Clone, Default)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "independent choices of the user and the command"
)]
pub struct AddOptions {
    /// Names or records, with their options.
    pub records: Vec<String>,
    /// Only accounts at this provider are tried.
    pub provider: Option<&'static ProviderInfo>,
    /// An account for the names that no other one can update.
    pub account: Option<NewAccount>,
    /// The URL of the new account's API, if it is not the default.
    pub base_url: Option<String>,
    /// The values of `--credential`. An account with another server or user is skipped.
    pub given_fields: BTreeMap<String, String>,
    /// Whether the user has given credentials without being asked.
    pub has_credentials: bool,
    /// Whether the existing accounts get no new names, because one has turned out to be unable to
    /// write.
    pub needs_new_account: bool,
    /// The zone of the names that do not contain one.
    pub zone: Option<DomainName>,
    /// Whether the user has named a zone, so that no other one is searched for hostnames.
    pub is_limited_to_zone: bool,
    /// A, AAAA or both. Without them, the other names and the addresses of this machine decide.
    pub types: Option<Vec<RecordType>>,
    /// Whether a name is also added if its provider does not answer. That is so in the setup, which
    /// leaves the first update to a check.
    pub accepts_untested: bool,
    /// Whether a new account must show now that it can write, because the task updates no records.
    pub tests_writing: bool,
    /// Whether nothing may be written, not even for a test.
    pub is_dry_run: bool,
    /// Whether the entries may differ from what was typed.
    pub audience: AddAudience,
    /// Whether the names leave the account that they have.
    pub moves_names: bool,
    /// The offered hostnames that the user has accepted in an attempt that has failed. They are
    /// offered again, because that attempt may have changed the record by which they were found.
    pub accepted: Vec<OfferedName>,
}

impl AddOptions {
    /// Whether an account has the server and the other plain values that the user has given.
    fn fits(&self, account: &str, draft: &ConfigDraft) -> bool {
        let fields = draft.provider_of(account).map_or_default(ProviderInfo::setup_fields);
        let is_same = |key: &str, value: &str| {
            draft.account_setting(account, key).is_none_or(|saved| saved == value)
        };

        let has_value = |(key, value): (&String, &String)| {
            let field = fields.iter().find(|field| field.key == key);
            field.is_some_and(|field| {
                field.visibility == FieldVisibility::Secret || is_same(key, value)
            })
        };
        self.given_fields.iter().all(has_value)
            && self.base_url.as_ref().is_none_or(|url| is_same("base_url", url))
    }
}

/// Why no name was added.
#[derive(derive_more::From)]
pub enum AddError {
    /// No account can update one of the names.
    NoAccount(Box<MissingAccount>),
    /// An error that another account would not solve.
    Other(EditError),
}

/// Prepares the new entries. A name that the account has already only gets the given options.
pub async fn prepare(draft: ConfigDraft, options: &AddOptions) -> Result<Addition, AddError> {
    let mut edit = PreparedEdit::of_kind(TaskKind::Add, draft.clone());
    edit.is_left_to_checks = options.accepts_untested;

    let before = edit.draft.settings_without_secrets()?;
    let accounts = accounts::all(&edit.draft)?;
    let requests = sort_requests(&mut edit, options, &accounts, &before).await?;

    // The router may need a second, so it is asked while the providers are.
    let nat_check = needs_nat_check(&requests.new, options).then(|| NatCheck::start(&before));
    let has_entries =
        Box::pin(write_typed_entries(&mut edit, requests, options, &accounts, &before)).await?;

    if !has_entries {
        // Only aliases were typed, and all were left out, so a new account is not needed either.
        let notes = edit.notes;
        edit = PreparedEdit::of_kind(TaskKind::Add, draft);
        edit.notes = notes;
    }

    notes::warn_about_http(&mut edit);

    let mut addition = Addition::new(edit.clone(), options);
    let (examined, notes) = tokio::join!(
        Box::pin(examine(&mut addition, options, nat_check, &before)),
        inactive_zones::of_saved_accounts(&edit),
    );
    examined?;

    addition.note_all(notes);
    Ok(addition)
}

/// Gathers the facts, and makes the first decision, which gives the questions. The setup leaves the
/// first update to the service, so it also tests now whether a new account can write.
async fn examine(
    addition: &mut Addition,
    options: &AddOptions,
    nat_check: Option<NatCheck>,
    before: &Settings,
) -> Result<(), AddError> {
    if !needs_facts(&addition.typed, options) {
        return Ok(());
    }

    let edit = &mut addition.typed;
    let mut settings = edit.round_settings()?;
    let mut verdicts = edit.verdicts().await?;
    if vpn::offer_or_refuse(edit, &verdicts, options.audience, &settings)? {
        settings = edit.round_settings()?;
        verdicts = edit.verdicts().await?;
    }
    edit.check_owners(&verdicts, &settings)?;

    let events = gather::possible_updates(&verdicts);
    let sources = FactSources {
        edit,
        verdicts: &verdicts,
        events: &events,
        options,
        settings: &settings,
        before,
    };
    addition.facts = Box::pin(sources.gather(nat_check)).await?.into();
    notes::add_incomplete_search(&addition.facts.further_zones, &settings.cleaner(), edit);

    let decision = decide(&addition.facts, options.audience, None).map_err(EditError::from)?;

    if options.tests_writing {
        let events = without_dropped_types(events, &decision);
        Box::pin(test_new_account(edit, &events, &settings)).await?;
    }

    addition.questions = decision.questions;
    Ok(())
}

/// A script that names all types gets no advice about the connection.
fn needs_nat_check(new: &[NewEntry], options: &AddOptions) -> bool {
    let is_guided = options.audience == AddAudience::Person && !options.moves_names;
    new.iter().any(|entry| is_guided || entry.types.is_none())
}

/// Gives each new hostname an account and an entry, and the existing ones their options.
/// Returns whether any typed hostname has an entry now.
async fn write_typed_entries(
    edit: &mut PreparedEdit,
    SortedRequests { new, existing, further_types }: SortedRequests,
    options: &AddOptions,
    accounts: &BTreeMap<String, &'static ProviderInfo>,
    before: &Settings,
) -> Result<bool, AddError> {
    debug_log::note_new_hostnames(new.iter().map(NewEntry::name));
    let new_names = new.iter().map(|entry| entry.name().clone()).collect_vec();

    Box::pin(moves::read_previous_answers(edit, &new)).await?;
    AccountSearch { options, accounts, before, pending: new }.run(edit).await?;

    let added = [names_with_entry(edit, &new_names), further_types].concat();
    if added.is_empty() && existing.is_empty() {
        return Ok(false);
    }

    summarize(edit, &added, &existing, options, accounts.len());
    options::change(edit, &existing, RemovalKind::DeleteRecords)?;
    note_other_accounts(edit, before);
    Ok(true)
}

/// Whether there is anything to decide. A hostname that moves keeps its entry as it is.
fn needs_facts(edit: &PreparedEdit, options: &AddOptions) -> bool {
    if options.moves_names || !edit.named.values().any(|named| named.is_new_entry) {
        return false;
    }

    // With chosen types, it is up to the caller's own plan whether unreadable secrets are an error.
    edit.named.values().any(|named| named.has_automatic_types) || edit.round_settings().is_ok()
}

/// The planned updates that remain after a decision.
fn without_dropped_types(
    mut events: Vec<RecordEvent>,
    decision: &AddDecision<'_>,
) -> Vec<RecordEvent> {
    let mut dropped = BTreeSet::new();
    for entry in &decision.entries {
        let planned = entry.hostname.planned_types().into_iter();
        let types = planned.filter(|rtype| !entry.types.contains(rtype));
        dropped.extend(types.map(|rtype| entry.hostname.key(rtype)));
    }

    events.retain(|event| !dropped.contains(&event.account_rrset_key()));
    events
}

/// The typed names that have got an entry. An alias is left out, or replaced with its target.
fn names_with_entry(edit: &PreparedEdit, typed: &[DomainName]) -> Vec<String> {
    let mut entry_names = BTreeMap::new();
    for (key, named) in &edit.named {
        let name = &key.key.name;
        entry_names.insert(named.typed_alias.as_ref().unwrap_or(name), name);
    }
    typed.iter().filter_map(|name| entry_names.get(name)).map(ToString::to_string).collect()
}

/// Fails if the new account cannot write. `events` are its planned updates.
async fn test_new_account(
    edit: &mut PreparedEdit,
    events: &[RecordEvent],
    settings: &Settings,
) -> Result<(), AddError> {
    let Some(account) = edit.new_credentials.clone() else { return Ok(()) };
    let Some(first) = events.first() else { return Ok(()) };

    let adapters = &edit.draft.adapters;
    let permissions = write_test::read_permissions(&account, settings, adapters).await;
    match write_test::run(&account, permissions, events, settings, adapters).await {
        Ok(notes) => edit.note_all(notes),
        Err(error @ EditError::Denied(_)) => {
            let name = first.key.name.clone();
            let refusals = vec![AccountRefusal { account, error, lacks_zone: false }];
            let missing = MissingAccount {
                names: vec![name.clone()],
                name,
                provider: None,
                refusals,
                needs_own_account: false,
            };
            return Err(AddError::NoAccount(Box::new(missing)));
        }
        Err(_) => edit.note("write access was not tested, because the provider does not answer"),
    }
    Ok(())
}

fn summarize(
    edit: &mut PreparedEdit,
    new_names: &[String],
    existing: &[OptionRequest],
    options: &AddOptions,
    saved_accounts: usize,
) {
    if new_names.is_empty() {
        let names = list_names(existing.iter().map(|request| &request.selector.name));
        edit.summary = TaskSummary::of_names("changed", names);
        return;
    }

    let verb = if options.moves_names { "moved" } else { "added" };
    edit.summary = TaskSummary::of_names(verb, list_names(new_names));

    if !options.moves_names
        && let Some(account) = &edit.new_credentials
    {
        edit.summary.append(&format!(", and the account `{account}`"));
    } else if options.moves_names || saved_accounts > 1 {
        let targets = quoted_list(edit.named.keys().map(|key| key.account.as_str()).unique());
        edit.summary.append(&format!(" to the account {targets}"));
    }
}

/// Says which of the added names another account updates, too.
fn note_other_accounts(edit: &mut PreparedEdit, before: &Settings) {
    let added: BTreeSet<_> = edit.named.keys().map(|key| &key.key).collect();

    let mut others = Vec::new();
    for record in before.all_records() {
        let key = record.account_rrset_key();
        if added.contains(record.key())
            && !edit.named.contains_key(&key)
            && !edit.removed.contains(&key)
        {
            others.push(format!("{}:{}", record.account, record.name()));
        }
    }

    if !others.is_empty() {
        edit.note(format!("the configuration also still contains {}", list_names(&others)));
    }
}
