//! The page of a name: its state, its settings, and the buttons that pause and remove it.

use crate::address_fields::{TYPES, source_field};
use crate::form::FormData;
use crate::layout;
use crate::layout::{FormField, FormPage, redirect};
use crate::page_task::PageTask;
use crate::reach;
use dynflare_config::{AUTOMATIC_TTL, RecordSelector, RecordSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::notation::split_options;
use dynflare_core::record::zone::ANSWERING_TYPES;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::entries::{ConfigEntries, ConfigEntry, list_names};
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::removal::{self, RemovalKind};
use dynflare_edit::summary::TaskSummary;
use dynflare_edit::{EditError, options};
use dynflare_messages::hint::HintAction;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::ServerResponse;
use dynflare_net::text::encoding::percent;
use dynflare_net::text::quantity::pluralize;
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use dynflare_report::words::{capitalize, join_and};
use dynflare_web_pages::page::{PageBody, PageRoute, hidden, name_address, name_page, text};
use itertools::Itertools as _;
use maud::{Html, html};

const PROXY_CHOICES: [(&str, &str); 4] = [
    ("", "As set at Cloudflare"),
    ("new", "As set at Cloudflare, and on for a new hostname"),
    ("true", "On (hides your IP address)"),
    ("false", "Off (makes your IP address public)"),
];

const CONFIRM_CHOICES: [(&str, &str); 2] = [("true", "On"), ("false", "Off")];

/// The keys of the settings.
const KEYS: [&str; 5] = ["confirm", "proxied", "source", "ttl", "type"];

/// The value of a setting in which the entries of a name differ.
const MIXED: &str = "differs between its records";

/// The value of `type` if the entry has none written.
const AUTOMATIC: &str = "Automatic";

/// The value that a form has shown for a TTL that was changed at the provider. Any answer differs.
const CHANGED_TTL: &str = "changed";

/// A name in the configuration.
struct ConfiguredName {
    account: String,
    name: String,
    provider: Option<&'static ProviderInfo>,
    has_addresses: bool,
    has_paused_entries: bool,
    has_active_entries: bool,
    /// What kept records do after a removal, if the configuration has a wildcard for the name.
    effect_of_keeping: Option<String>,
    /// The values for the [`KEYS`], as the configuration has them.
    saved: [String; 5],
}

impl ConfiguredName {
    fn find(draft: &ConfigDraft, page: &FormPage) -> Result<Self, EditError> {
        let settings = draft.settings_without_secrets()?;
        let mut entries =
            ConfigEntries::new(&settings).require(page.form.text("name"), "change")?;
        let record = entries[0].record;
        entries.retain(|entry| entry.record.account == record.account);

        let has_paused_entries = entries.iter().any(|entry| entry.record.is_paused);
        let has_active_entries = entries.iter().any(|entry| !entry.record.is_paused);

        // The settings are those of the addresses, if the name has any.
        let has_addresses = entries.iter().any(ConfigEntry::has_addresses);
        entries.retain(|entry| entry.has_addresses() == has_addresses);
        let common = |value: fn(&RecordSettings) -> String| {
            entries
                .iter()
                .map(|entry| value(entry.record))
                .all_equal_value()
                .unwrap_or_else(|_| MIXED.to_owned())
        };
        let saved = [
            common(|record| record.is_compared_with_dns.to_string()),
            common(proxy_option),
            common(source_option),
            common(|record| record.attributes.ttl.iter().join("")),
            saved_types(&entries),
        ];

        Ok(Self {
            account: record.account.clone(),
            name: record.name().to_string(),
            provider: draft.provider_of(&record.account),
            has_addresses,
            has_paused_entries,
            has_active_entries,
            effect_of_keeping: (has_addresses && is_below_wildcard(record.name(), &settings))
                .then(|| removal::effect_of_keeping([record.name()])),
            saved,
        })
    }

    /// Whether the provider has another value for this option than the `saved` one. The warning
    /// about that offers to set the saved value again.
    fn is_changed_at_provider(&self, key: &str, saved: &str, page: &FormPage) -> bool {
        let Some(data) = &page.status else { return false };
        let status = data.status.borrow();
        let records = status
            .records
            .iter()
            .filter(|one| one.record.account == self.account && one.record.name == self.name);

        let warnings = records.flat_map(|record| &record.explanations);
        let mut actions = warnings.filter_map(|warning| warning.hint.as_ref()?.action());
        actions.any(|action| match action {
            HintAction::SetOptions { options, .. } => {
                options.iter().any(|(option, value)| *option == key && value == saved)
            }
            _ => false,
        })
    }

    /// What a new form has for an option, and the value with which the answer is compared.
    fn initial_values<'v>(&self, key: &str, saved: &'v str, page: &FormPage) -> [&'v str; 2] {
        match (key, saved) {
            _ if !self.is_changed_at_provider(key, saved, page) => [saved; 2],
            // Only the user's choice may turn the proxy off.
            ("proxied", "false") => ["On (changed at Cloudflare)"; 2],
            ("proxied", _) => ["Off (changed at Cloudflare)"; 2],
            ("ttl", _) => [saved, CHANGED_TTL],
            _ => [saved; 2],
        }
    }

    fn supports(&self, attribute: AttributeKind) -> bool {
        self.provider.is_some_and(|info| info.supports(attribute))
    }

    fn settings_fields(&self, page: &FormPage) -> Html {
        let hint = if self.supports(AttributeKind::Proxied) {
            "how many seconds the record may be cached; 1 means Auto"
        } else {
            "how many seconds the record may be cached"
        };
        let ttl = FormField::plain("ttl", "TTL (optional)", hint);
        html! {
            @if self.has_addresses {
                (source_field(page))
                (page.select("type", "IP versions", &TYPES))
                @if self.supports(AttributeKind::Proxied) {
                    (page.select("proxied", "Cloudflare's proxy", &PROXY_CHOICES))
                }
            }
            @if self.supports(AttributeKind::Ttl) { (page.field(&ttl, false)) }
            (page.select("confirm", "Verify the IP address in public DNS", &CONFIRM_CHOICES))
        }
    }
}

fn is_below_wildcard(name: &DomainName, settings: &Settings) -> bool {
    let keys = settings.all_records().map(RecordSettings::key);
    let wildcards =
        keys.filter(|key| key.name.is_wildcard() && ANSWERING_TYPES.contains(&key.rtype));
    let mut domains = wildcards.filter(|key| key.name != *name).filter_map(|key| key.name.parent());

    domains.any(|domain| *name != domain && name.is_within(&domain))
}

/// The value of a record's option `proxied`, or an empty text.
fn proxy_option(record: &RecordSettings) -> String {
    if record.template.proxies_new_name() {
        return "new".to_owned();
    }
    record.attributes.proxied.iter().join("")
}

/// The value of the setting `type`.
fn saved_types(entries: &[ConfigEntry<'_>]) -> String {
    if entries.iter().all(ConfigEntry::has_automatic_types) {
        return AUTOMATIC.to_owned();
    }

    let types = entries.iter().flat_map(|entry| &entry.types);
    types.map(ToString::to_string).sorted().dedup().join("+")
}

/// The value of a record's option `source`, or an empty text.
fn source_option(record: &RecordSettings) -> String {
    let (_, options) = split_options(&record.text);
    FormData::parse(options).text("source").to_owned()
}

/// The name of the hidden field with the value that the form has shown.
fn shown_field(key: &str) -> String {
    format!("shown.{key}")
}

/// Whether these fields come from the form with the settings, and not from the button of a hint.
pub(super) fn has_settings_form(form: &FormData) -> bool {
    KEYS.iter().any(|key| form.has(&shown_field(key)))
}

/// The options that the user has changed in a form. Others stay, because they may have been changed
/// elsewhere since.
pub(super) fn changed_options(form: &FormData) -> Vec<(&'static str, &str)> {
    let mut changed = Vec::new();
    for key in KEYS.into_iter().chain(["paused"]) {
        if let Some(answer) = form.get(key).map(str::trim)
            && form.get(&shown_field(key)) != Some(answer)
        {
            changed.push((key, answer));
        }
    }
    changed
}

pub(super) fn render(
    draft: &ConfigDraft,
    page: &FormPage,
    problems: &[Problem],
) -> Result<ServerResponse, EditError> {
    let configured = match ConfiguredName::find(draft, page) {
        // The browser has gone back to a name that was removed.
        Err(EditError::Failed(..)) if !page.is_submitted => {
            return Ok(redirect(PageRoute::Home.address()));
        }
        found => found?,
    };
    let ConfiguredName { account, name, saved, .. } = &configured;

    // Only a submitted form keeps its answers, so that a link cannot prepare any.
    let mut answers = Vec::new();
    for (key, saved) in KEYS.into_iter().zip(saved) {
        let initial_values = configured.initial_values(key, saved, page);
        for (field, initial) in [key.to_owned(), shown_field(key)].into_iter().zip(initial_values) {
            let answer = match page.form.get(&field) {
                Some(answer) if page.is_submitted => answer,
                _ => initial,
            };
            answers.push((field, answer.to_owned()));
        }
    }
    let mut page = FormPage { form: FormData::from(answers), ..page.clone() };
    page.frame.return_address = Some(name_address(account, name));

    let mut body = match &page.status {
        Some(data) => data.with_content(&page.frame, |content| name_page(content, account, name)),
        None => PageBody::default(),
    };
    body.main = html! {
        (page.problems(problems))
        (body.main)
        (render_forms(&configured, draft, &page))
    };

    // The result of a form cannot be loaded again.
    if page.is_submitted {
        body.reload_offer = None;
    }
    Ok(page.respond_with_body(&body))
}

fn render_forms(configured: &ConfiguredName, draft: &ConfigDraft, page: &FormPage) -> Html {
    let selector = format!("{}:{}", configured.account, configured.name);
    let form = |fields: Html| page.form(&html! { (hidden("name", &selector)) (fields) });
    let fields = configured.settings_fields(page);
    let shown =
        html! { @for field in KEYS.map(shown_field) { (hidden(&field, page.form.text(&field))) } };
    let can_delete = configured.provider.is_none_or(|info| info.adapter != AdapterKind::Push);
    let port_check = html! {
        @if configured.has_addresses {
            h2 { "Can visitors connect?" }
            div.card.panel { (reach::form(page, &selector)) }
        }
    };
    if let Err(error) = draft.check_can_change() {
        return html! { h2 { "Settings" } (layout::obstacle(&error)) (port_check) };
    }

    html! {
        @if configured.has_active_entries {
            h2 { "Settings" }
            div.card.panel {
                (form(html! {
                    div.fields { (fields) } (shown) button.primary name="task" value="options"
                        { "Save" }
                }))
            }
        }
        (port_check)
        h2 { "Pause or remove" }
        div.card.panel {
            @if configured.has_active_entries {
                p { "A paused hostname is not updated, and keeps its last IP address." }
            } @else {
                p { "This hostname is paused, and keeps its last IP address." }
            }
            @if can_delete && let Some(keeping) = &configured.effect_of_keeping {
                p {
                    "If you remove this hostname and delete its DNS records, your wildcard can \
                     answer for it instead. " (text(keeping))
                }
            }
            (form(html! { div.buttons {
                @if configured.has_paused_entries {
                    button.primary name="task" value="resume" { "Resume" }
                }
                @if configured.has_active_entries {
                    button.secondary name="task" value="pause" { "Pause" }
                }
                button.secondary name="task" value="keep" { "Remove, but keep the DNS records" }
                @if can_delete {
                    button.secondary.danger name="task" value="delete" {
                        "Remove, and delete the DNS records"
                    }
                }
            } }))
        }
    }
}

pub(super) fn change(draft: ConfigDraft, page: &FormPage) -> Result<PageTask, EditError> {
    let configured = ConfiguredName::find(&draft, page)?;
    let selector = page.form.text("name");
    let remove = |draft, kind| {
        Ok(PageTask::new(
            removal::remove(draft, &[selector.to_owned()], kind)?,
            PageRoute::Home.address(),
        ))
    };
    let changed = match page.form.text("task") {
        "keep" => return remove(draft, RemovalKind::KeepRecords),
        "delete" => return remove(draft, RemovalKind::DeleteRecords),
        "pause" => vec![("paused", "true")],
        "resume" => vec![("paused", "false")],
        _ => changed_options(&page.form),
    };

    let own_page = name_address(&configured.account, &configured.name);
    let return_address = page.return_address(&own_page);
    if changed.is_empty() {
        return Ok(PageTask::new(PreparedEdit::new(draft), return_address));
    }

    let given = changed.iter().map(|(key, value)| (*key, percent(value))).collect();
    let is_for_addresses = configured.has_addresses && page.form.has(&shown_field("ttl"));
    let types = if is_for_addresses { ":A+AAAA" } else { "" };

    // The button of a problem names all hostnames that have it.
    let selectors = page.form.values("name").into_iter().map(|name| format!("{name}{types}"));
    let selectors = selectors.collect_vec();
    let names = list_names(selectors.iter().map(|selector| RecordSelector::parse(selector).name));

    let mut edit = options::set_for_all(draft, &selectors, &given, RemovalKind::DeleteRecords)?;
    let clauses = changed.into_iter().map(|option| describe_option(option, &configured));
    let result = join_and(&clauses.collect_vec());
    edit.summary = TaskSummary::of_result(names, &result);

    // Any other page shows several names, so the confirmation there includes the name.
    let confirmation =
        if return_address == own_page { capitalize(&result) } else { edit.summary.to_string() };
    Ok(PageTask::new(edit, return_address).confirmed_with(confirmation))
}

/// Ends the note about records that have left the configuration.
pub(super) fn dismiss_note(draft: ConfigDraft, page: &FormPage) -> Result<PageTask, EditError> {
    let word = page.form.text("dismiss");
    let selector = RecordSelector::parse(word);
    let name = &selector.name;

    // The page with the button can be older than the configuration.
    if draft.settings_without_secrets()?.all_records().any(|record| selector.selects(record)) {
        let cause = format!("{name} is in the configuration again");
        return Err(EditError::usage("cannot dismiss the note", &cause, None));
    }

    let mut edit = removal::remove(draft, &[word.to_owned()], RemovalKind::KeepRecords)?;
    edit.notes.clear();
    let confirmation = format!("Dismissed the note about {name}; DNS was not changed");
    Ok(PageTask::new(edit, PageRoute::Home.address()).confirmed_with(confirmation))
}

/// The effect of an option, as a clause.
fn describe_option(option: (&str, &str), configured: &ConfiguredName) -> String {
    let clause = match option {
        ("confirm", "") => "the verification in public DNS follows the general setting",
        ("confirm", "true") => "the verification in public DNS is on",
        ("confirm", _) => "the verification in public DNS is off",
        ("paused", "true") => "updates are paused",
        ("paused", _) => "updates are on again",
        ("proxied", "") => "the proxy stays as set at Cloudflare",
        ("proxied", "new") => "the proxy stays as set at Cloudflare, and is on for a new hostname",
        ("proxied", "true") => "proxy is on",
        ("proxied", _) => "proxy is off",
        ("source", "") => "the hostname gets the public IP address",
        ("source", source) => {
            return format!(
                "the IP address comes from {}",
                source.trim_start_matches("interface:")
            );
        }
        ("ttl", "") => "the TTL stays as set at the provider",
        ("ttl", ttl) => match ttl.parse::<u32>() {
            Ok(AUTOMATIC_TTL) if configured.supports(AttributeKind::Proxied) => {
                "the TTL is automatic"
            }
            Ok(seconds) => return format!("the TTL is {}", pluralize(seconds as usize, "second")),
            Err(_) => return format!("the TTL is {ttl}"),
        },
        (_, "A") => "only IPv4 is updated",
        (_, "AAAA") => "only IPv6 is updated",
        _ => "IPv4 and IPv6 are updated",
    };
    clause.to_owned()
}
