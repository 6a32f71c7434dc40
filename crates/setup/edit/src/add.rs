//! Adds names, or moves them to another account. [`account_search`] finds the account that can
//! update each of them.
//!
//! For a person, the new entries also fit what the zone already has: [`existing_types`] keeps the
//! record types, [`followed_name`] leaves out aliases, and [`zone_survey`] prepares the questions
//! about the proxy and the other hostnames.

mod account_search;
mod answers;
mod candidates;
mod existing_types;
mod followed_name;
mod missing_account;
mod moves;
mod new_entry;
mod trial;
mod zone_survey;

use crate::accounts::{self, NewAccount};
use crate::draft::ConfigDraft;
use crate::entries::{ConfigEntries, ConfigEntry, list_names};
use crate::entry_parts::{EntryEdit, EntryHead};
use crate::file_edit::FileEdit;
use crate::nat_warning::{self, NatCheck};
use crate::options::{self, OptionRequest};
use crate::own_addresses::OwnAddresses;
use crate::prepared::{PreparedEdit, TaskKind};
use crate::removal::RemovalKind;
use crate::summary::TaskSummary;
use crate::zone_choices::AddAudience;
use crate::{EditError, write_test};
use account_search::AccountSearch;
use dynflare_config::{RecordSelector, RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_engine::event::RecordEvent;
use dynflare_net::debug_log;
use dynflare_net::suggest::quoted_list;
use dynflare_provider::registry::{FieldVisibility, ProviderInfo};
use itertools::Itertools as _;
pub use missing_account::{AccountRefusal, MissingAccount, similar_name, suggest_provider};
use new_entry::{NewEntry, SortedRequests, sort_requests};
use std::collections::{BTreeMap, BTreeSet};
use zone_survey::ZoneSurvey;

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
    /// A, AAAA or both. Without them, the other names and the addresses of this machine decide.
    pub types: Option<Vec<RecordType>>,
    /// Whether a name is also added if its provider does not answer.
    pub accepts_untested: bool,
    /// Whether a new account must show now that it can write, because the task updates no records.
    pub tests_writing: bool,
    /// Whether the entries may differ from what was typed.
    pub audience: AddAudience,
    /// Whether the names leave the account that they have.
    pub moves_names: bool,
}

impl AddOptions {
    /// Whether an account has the server and the other plain values that the user has given.
    fn fits(&self, account: &str, draft: &ConfigDraft) -> bool {
        let fields = draft.provider_of(account).map(ProviderInfo::setup_fields).unwrap_or_default();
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

/// Adds the records to the draft. A name that the account has already only gets the given options.
pub async fn prepare(draft: ConfigDraft, options: &AddOptions) -> Result<PreparedEdit, AddError> {
    let mut edit = PreparedEdit { kind: TaskKind::Add, ..PreparedEdit::new(draft) };
    edit.audience = options.audience;
    let before = edit.draft.settings_without_secrets()?;
    let accounts = accounts::all(&edit.draft)?;

    let SortedRequests { new, existing, further_types } =
        sort_requests(&mut edit, options, &accounts, &before)?;
    debug_log::note_new_hostnames(new.iter().map(NewEntry::name));
    let automatic = new.iter().filter(|entry| entry.types.is_none());
    let automatic: BTreeSet<_> = automatic.map(|entry| entry.name().clone()).collect();
    let new_names = new.iter().map(|entry| entry.name().clone()).collect_vec();
    let adds_names = !new.is_empty() && !options.moves_names;
    let is_guided = adds_names && options.audience == AddAudience::Person;
    let nat_check = (is_guided || !automatic.is_empty()).then(|| NatCheck::start(&before));

    Box::pin(moves::read_previous_answers(&mut edit, &new)).await?;
    AccountSearch { options, accounts: &accounts, before: &before, pending: new }
        .run(&mut edit)
        .await?;
    let added = [names_with_entry(&edit, &new_names), further_types].concat();
    summarize(&mut edit, &added, &existing, options, accounts.len());
    options::change(&mut edit, &existing, RemovalKind::DeleteRecords)?;
    note_other_accounts(&mut edit, &before);

    // With chosen types, it is up to the caller's own plan whether unreadable secrets are an error.
    if adds_names && (!automatic.is_empty() || edit.round_settings().is_ok()) {
        Box::pin(fit_new_names(&mut edit, options, &automatic, nat_check, &before)).await?;
    }
    Ok(edit)
}

/// Plans the first update, and adapts the new entries to what it finds. The user has chosen no
/// types for the `automatic` names.
async fn fit_new_names(
    edit: &mut PreparedEdit,
    options: &AddOptions,
    automatic: &BTreeSet<DomainName>,
    nat_check: Option<NatCheck>,
    before: &Settings,
) -> Result<(), AddError> {
    let settings = edit.round_settings()?;
    let all_events = edit.plan_round(&settings).await?;
    edit.planned = Some(all_events.clone());

    match options.audience {
        AddAudience::Person => {
            Box::pin(existing_types::keep(edit, automatic, &all_events, before)).await?;
        }
        // Other tasks fail with an error about the alias.
        AddAudience::Script if options.accepts_untested => {
            edit.warnings.extend(followed_name::alias_warnings(&all_events));
        }
        AddAudience::Script => {}
    }
    let mut events = all_events.clone();
    events.retain(|event| edit.named.contains_key(&event.account_rrset_key()));

    if options.tests_writing {
        Box::pin(test_new_account(edit, &events, &settings)).await?;
    }

    let nat = match nat_check {
        Some(check) => check.finish(&all_events).await,
        None => None,
    };
    let survey = ZoneSurvey {
        events: &events,
        addresses: OwnAddresses::of_round(&all_events),
        is_address_shared: nat_warning::is_address_shared(nat.as_ref(), &all_events),
        settings: &settings,
        before,
    };
    Box::pin(survey.run(edit)).await?;

    if !automatic.is_empty() {
        if events.iter().any(|event| event.key.rtype == RecordType::A) {
            edit.note_all(nat.as_ref().and_then(nat_warning::warning));
        }
        leave_out_unknown_ipv6(edit, &events, before)?;
    }
    Ok(())
}

/// The names without the aliases that were left out.
fn names_with_entry(edit: &PreparedEdit, names: &[DomainName]) -> Vec<String> {
    let added: BTreeSet<_> = edit.named.keys().map(|key| &key.key.name).collect();
    names.iter().filter(|name| added.contains(name)).map(ToString::to_string).collect()
}

/// Fails if the new account cannot write. `events` are its planned updates.
async fn test_new_account(
    edit: &mut PreparedEdit,
    events: &[RecordEvent],
    settings: &Settings,
) -> Result<(), AddError> {
    let Some(account) = edit.new_credentials.clone() else { return Ok(()) };
    let Some(first) = events.first() else { return Ok(()) };

    match write_test::run(&account, events, settings, &edit.draft.adapters).await {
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

/// The events without an agreed address, except for the entries whose IPv4 address is unknown, too.
fn unknown_ipv6_events(events: &[RecordEvent]) -> Vec<&RecordEvent> {
    let unknown = events.iter().filter(|event| event.outcome.is_not_agreed());
    let unknown_ipv4 = unknown.clone().filter(|event| event.key.rtype == RecordType::A);
    let entries_without_ipv4: BTreeSet<_> = unknown_ipv4.map(|event| &event.entry.text).collect();

    unknown.filter(|event| !entries_without_ipv4.contains(&event.entry.text)).collect()
}

/// The head that limits the entry of an event to IPv4. It has the zone that was found for the A
/// record.
fn ipv4_head(event: &RecordEvent, events: &[RecordEvent]) -> EntryHead {
    let ipv4_event = events.iter().find(|other| other.entry.text == event.entry.text);
    EntryHead::Complete {
        account: event.account.clone(),
        zone: ipv4_event.and_then(|ipv4| ipv4.zone.clone()),
        types: vec![RecordType::A],
        name: event.key.name.clone(),
    }
}

/// Limits the new records to IPv4 if the IPv6 address cannot be found. A family that this machine
/// certainly lacks is skipped until it has one, but an unknown address would be reported as a
/// failure in every check.
fn leave_out_unknown_ipv6(
    edit: &mut PreparedEdit,
    events: &[RecordEvent],
    before: &Settings,
) -> Result<(), EditError> {
    let configured: BTreeSet<_> =
        before.all_records().map(RecordSettings::account_rrset_key).collect();
    let settings = edit.draft.settings_without_secrets()?;
    let entries = ConfigEntries::new(&settings);

    let mut heads = BTreeMap::new();
    let mut names = Vec::new();
    for event in unknown_ipv6_events(events) {
        if configured.contains(&event.account_rrset_key()) {
            continue;
        }

        let selector = RecordSelector {
            account: Some(event.account.clone()),
            name: event.key.name.to_string(),
            types: vec![event.key.rtype],
        };
        for entry in entries.find(&selector).into_iter().filter(ConfigEntry::is_partly_selected) {
            heads.extend(entry.edits(EntryEdit::of_head(ipv4_head(event, events))));
            edit.named.remove(&event.account_rrset_key());
            names.push(entry.label);
        }
    }

    if !heads.is_empty() {
        edit.apply(&FileEdit::ChangeEntries(heads))?;
        edit.note(format!(
            "only IPv4 is published for {}, because IPv6 does not work here",
            list_names(&names)
        ));
    }
    Ok(())
}
