//! The page of each task, and the last step that they share: confirm the change, and make it.

use super::add::{self, credential_fields, read_credentials};
use super::form::FormData;
use super::layout::{self, FormField, FormPage, choice, hidden};
use super::{notification_fields, reach, sessions};
use crate::edit::accounts::NewAccount;
use crate::edit::add::AddOptions;
use crate::edit::draft::ConfigDraft;
use crate::edit::entries::ConfigEntries;
use crate::edit::file_edit::provider_of;
use crate::edit::prepared::{DnsEffect, PreparedEdit};
use crate::edit::removal::{self, RemovalKind};
use crate::edit::transaction::{self, TaskContext};
use crate::edit::{EditError, login, notifications, options};
use crate::terminal::describe_long_ttls;
use dynflare_config::open_adapters::OpenAdapters;
use dynflare_config::{ConfigArguments, Environment, SecretsToRead};
use dynflare_daemon::page::{capitalize, prose};
use dynflare_engine::round::Interrupt;
use dynflare_net::encoding::percent;
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::{AttributeKind, FieldVisibility, ProviderInfo};
use itertools::Itertools as _;
use maud::{Markup, html};
use std::collections::BTreeMap;

/// The paths of the pages.
pub(super) const PATHS: [&str; 6] = ["/add", "/confirm", "/credentials", "/name", "/notifications", "/reach"];

const NOT_CHANGED: &str = "The configuration was not changed";

/// The configuration to change, and the change that waits for a confirmation.
pub(super) struct TaskPages {
    environment: Environment,
    arguments: ConfigArguments,
    /// The change with its ID. It stays here, because it can contain secrets.
    pending: Option<(String, PreparedEdit)>,
    /// The sessions at the providers. Each request has its own runtime, so they end with it.
    adapters: OpenAdapters,
    interrupt: Interrupt,
}

impl TaskPages {
    pub(super) fn new(environment: Environment, arguments: ConfigArguments, interrupt: Interrupt) -> Self {
        Self { environment, arguments, pending: None, adapters: OpenAdapters::default(), interrupt }
    }

    pub(super) async fn answer(&mut self, page: &FormPage) -> ServerResponse {
        let result = Box::pin(self.try_answer(page)).await;
        self.adapters.close().await;

        result.unwrap_or_else(|error| {
            let title = if matches!(error, EditError::Incomplete(_)) {
                "The change is incomplete"
            } else {
                NOT_CHANGED
            };
            page.respond(title, Some(&error.text()), &html! {})
        })
    }

    async fn try_answer(&mut self, page: &FormPage) -> Result<ServerResponse, EditError> {
        let mut draft = ConfigDraft::open(&self.environment, &self.arguments)?;
        draft.is_for_browser = true;
        draft.adapters = self.adapters.clone();
        if self.arguments.values().any(|(key, _)| key == "records") {
            let cause = "the names are arguments of `dynflare run`";
            let hint = Some("move them to the file");
            return Err(EditError::failed("cannot change the configuration", cause, hint));
        }
        let (edit, form_again): (_, PageRenderer) = match (page.path.as_str(), page.is_submitted) {
            ("/add", _) => return self.add_names(&draft, page).await,
            ("/confirm", _) => return self.confirm(page).await,
            ("/reach", _) => return reach::answer(&draft, page).await,
            ("/name", false) => return name_page(&draft, page, None),
            ("/name", true) => (change_name(draft.clone(), page), name_page),
            ("/credentials", false) => return credentials_page(&draft, page, None),
            ("/credentials", true) => (replace_credentials(draft.clone(), page).await, credentials_page),
            (_, false) => return notifications_page(&draft, page, None),
            (_, true) if page.form.get("test").is_some() => return test_notification(&draft, page).await,
            (_, true) => (change_notifications(draft.clone(), page).await, notifications_page),
        };
        let result = match edit {
            Ok(edit) => self.review(edit, page).await,
            Err(error) => Err(error),
        };
        result.or_else(|error| match error {
            EditError::Incomplete(_) => Err(error),
            error => form_again(&draft, page, Some(&error.text())),
        })
    }

    async fn add_names(&mut self, draft: &ConfigDraft, page: &FormPage) -> Result<ServerResponse, EditError> {
        let mut options = AddOptions::default();
        loop {
            let edit = match add::answer(draft.clone(), options.clone(), page).await {
                Ok(edit) => edit,
                Err(question) => return Ok(question),
            };
            match self.review(edit, page).await {
                Err(EditError::NameNotAllowed(_)) if !options.needs_new_account => {
                    options.needs_new_account = true;
                }
                result => return result,
            }
        }
    }

    /// Makes the change, unless the user must decide something first.
    async fn review(&mut self, edit: PreparedEdit, page: &FormPage) -> Result<ServerResponse, EditError> {
        edit.draft.check_writable()?;
        let planned = edit.plan().await?;
        let (title, button) = match planned {
            DnsEffect { deletes_records: true, .. } => ("Delete these DNS records?", "Delete the records"),
            DnsEffect { replaces_address: true, .. } => {
                ("Replace the address of an existing record?", "Replace the address")
            }
            _ if !edit.consequences.is_empty() => ("Save the secret in a file?", "Save"),
            _ if !edit.long_ttls.is_empty() => ("Shorten the TTL?", "Save"),
            _ => return finish(&edit, &planned, page, &self.interrupt).await,
        };

        let id = sessions::random_text().expose().to_owned();
        let fields = html! {
            (layout::changes(&planned.lines, &[]))
            @for consequence in &edit.consequences { p { (prose(&capitalize(consequence))) "." } }
            (ttl_choice(&edit))
            (hidden("id", &id))
            button.primary { (button) }
        };
        self.pending = Some((id, edit));
        Ok(page.respond(title, None, &page.form_to("confirm", &fields)))
    }

    async fn confirm(&mut self, page: &FormPage) -> Result<ServerResponse, EditError> {
        let pending = self.pending.take_if(|(id, _)| page.is_submitted && id == page.form.text("id"));
        let cause = "it was already made, or another one followed it";
        let (_, mut edit) =
            pending.ok_or_else(|| EditError::failed("cannot make this change", cause, None))?;
        if page.form.get("shorten_ttl").is_some() {
            edit.shorten_ttls()?;
        }
        edit.draft.check_unchanged()?;
        finish(&edit, &edit.plan().await?, page, &self.interrupt).await
    }
}

/// Shows a form, and the reason why its last answers were not accepted.
type PageRenderer = fn(&ConfigDraft, &FormPage, Option<&str>) -> Result<ServerResponse, EditError>;

/// The offer to shorten long TTLs, if there are any.
pub(crate) fn ttl_choice(edit: &PreparedEdit) -> Markup {
    html! {
        @for sentence in describe_long_ttls(edit) { p { (capitalize(&sentence)) "." } }
        @if let Some(ttl) = edit.long_ttls.first().map(|long| long.recommended) {
            (choice("checkbox", ("shorten_ttl", "true"), true, &format!("Shorten this to {ttl} seconds")))
        }
    }
}

/// Makes the change, and shows the result.
async fn finish(
    edit: &PreparedEdit,
    planned: &DnsEffect,
    page: &FormPage,
    interrupt: &Interrupt,
) -> Result<ServerResponse, EditError> {
    let context = TaskContext {
        lock: transaction::lock(&edit.draft).await?,
        interrupt: interrupt.clone(),
        after_saving: &|_| None,
    };
    let mut result = transaction::run(edit, planned, context).await?;

    for account in removal::emptied_accounts(edit)? {
        result
            .notes
            .push(format!("the account `{account}` has no names now; you can remove it under Credentials"));
    }
    let title = if result.has_changed_config {
        capitalize(&edit.summary.replace('`', ""))
    } else {
        NOT_CHANGED.to_owned()
    };
    Ok(page.respond(&title, None, &layout::changes(&result.lines, &result.notes)))
}

/// The options of a name, and the buttons that pause and remove it.
fn name_page(
    draft: &ConfigDraft,
    page: &FormPage,
    problem: Option<&str>,
) -> Result<ServerResponse, EditError> {
    let (selector, settings) = (page.form.text("name"), draft.settings(SecretsToRead::None)?);
    let record = ConfigEntries::new(&settings).require(selector, "change")?[0].record;
    let is_paused = record.is_paused;
    let supports =
        |attribute| provider_of(&draft.file, &record.account).is_some_and(|info| info.supports(attribute));
    let mut page = page.clone();
    if !page.is_submitted {
        let ttl = record.attributes.ttl.map(|ttl| ttl.to_string()).unwrap_or_default();
        page.form = FormData::parse(&format!("name={}&ttl={ttl}", percent(selector)));
    }
    let hint = "how many seconds visitors keep an old address; leave it empty to keep that of the record";
    let form = |fields: Markup| page.form(&html! { (hidden("name", selector)) (fields) });
    let body = html! {
        @if supports(AttributeKind::Ttl) && !is_paused {
            (form(html! {
                (page.field(&FormField { name: "ttl", label: "TTL", hint, visibility: FieldVisibility::Plain }, false))
                @if supports(AttributeKind::Proxied) {
                    div.field {
                        label for="proxied" { "Cloudflare's proxy, which hides your address" }
                        select #proxied name="proxied" {
                            @for (value, text) in [(None, "As set at Cloudflare"), (Some(true), "On"), (Some(false), "Off")] {
                                option value=(value.map(|value| value.to_string()).unwrap_or_default())
                                    selected[value == record.attributes.proxied] { (text) }
                            }
                        }
                    }
                }
                button.primary name="task" value="options" { "Save" }
            }))
        }
        h2 { "Can visitors connect?" }
        (reach::form(&page))
        h2 { "Pause" }
        p { @if is_paused { "This name is paused, and keeps its last address." } @else { "A paused name keeps its last address." } }
        (form(html! {
            @if is_paused { button.primary name="task" value="resume" { "Resume" } }
            @else { button.secondary name="task" value="pause" { "Pause" } }
        }))
        h2 { "Remove" }
        (form(html! { div.buttons {
            button.secondary name="task" value="keep" { "Remove, and keep the DNS records" }
            button.secondary.danger name="task" value="delete" { "Remove, and delete the DNS records" }
        } }))
    };
    Ok(page.respond(&record.key().name.to_string(), problem, &body))
}

fn change_name(draft: ConfigDraft, page: &FormPage) -> Result<PreparedEdit, EditError> {
    let selector = page.form.text("name").to_owned();
    let options = match page.form.text("task") {
        "keep" => return removal::remove(draft, &[selector], RemovalKind::KeepRecords),
        "delete" => return removal::remove(draft, &[selector], RemovalKind::DeleteRecords),
        "pause" => "paused=true".to_owned(),
        "resume" => "paused=false".to_owned(),
        _ => changed_options(&draft, page)?,
    };
    options::set(draft, &selector, &options, RemovalKind::KeepRecords)
}

/// The options that the user has changed in the form. If there are none, all are applied again.
fn changed_options(draft: &ConfigDraft, page: &FormPage) -> Result<String, EditError> {
    let settings = draft.settings(SecretsToRead::None)?;
    let saved =
        &ConfigEntries::new(&settings).require(page.form.text("name"), "change")?[0].record.attributes;
    let saved = [
        ("ttl", saved.ttl.map(|ttl| ttl.to_string())),
        ("proxied", saved.proxied.map(|proxied| proxied.to_string())),
    ];

    let answers = saved
        .into_iter()
        .filter_map(|(key, saved)| Some((key, page.form.get(key)?.trim(), saved.unwrap_or_default())));
    let (changed, unchanged): (Vec<_>, Vec<_>) = answers.partition(|(_, answer, saved)| answer != saved);
    let options = if changed.is_empty() { unchanged } else { changed };
    Ok(options.iter().map(|(key, answer, _)| format!("{key}={}", percent(answer))).join("&"))
}

/// A form for each account.
fn credentials_page(
    draft: &ConfigDraft,
    page: &FormPage,
    problem: Option<&str>,
) -> Result<ServerResponse, EditError> {
    let (accounts, unused) = (login::accounts(draft)?, removal::unused_accounts(draft)?);
    let mut page = page.clone();
    if !page.is_submitted {
        page.form = saved_plain_values(draft, &accounts);
    }

    let page = &page;
    let body = html! {
        @if accounts.is_empty() { p { "There is no account yet. " a href="add" { "Add a name" } " to create one." } }
        @else { p { "New credentials are only saved if they can update the names of the account. If writing cannot be tested, the result says so." } }
        @for (index, (account, info)) in accounts.iter().enumerate() {
            h2 { (info.name) " " small { (account) } }
            (page.form(&html! {
                (credential_fields(page, &format!("{index}."), info, index == 0))
                button.primary name="account" value=(account) { "Check and save" }
            }))
            @if unused.contains(account) {
                (page.form(&html! { button.secondary.danger name="remove" value=(account) { "Remove this account, which has no names" } }))
            }
        }
    };
    Ok(page.respond("Replace credentials", problem, &body))
}

/// The answers that need not be typed again, such as the server.
fn saved_plain_values(draft: &ConfigDraft, accounts: &[(String, &ProviderInfo)]) -> FormData {
    let mut answers = Vec::new();
    for (index, (account, info)) in accounts.iter().enumerate() {
        for field in info.setup_fields().iter().filter(|field| field.visibility == FieldVisibility::Plain) {
            let saved = draft.file.get(&["providers", account, field.key]).and_then(|item| item.as_str());
            answers.extend(saved.map(|saved| format!("{index}.{}={}", field.key, percent(saved))));
        }
    }
    FormData::parse(&answers.join("&"))
}

async fn replace_credentials(draft: ConfigDraft, page: &FormPage) -> Result<PreparedEdit, EditError> {
    if let Some(account) = page.form.get("remove") {
        let mut edit = PreparedEdit::new(draft);
        removal::forget_accounts(&mut edit, &[account.to_owned()])?;
        return Ok(edit);
    }

    let mut accounts = login::accounts(&draft)?.into_iter().enumerate();
    let found = accounts.find(|(_, (account, _))| account == page.form.text("account"));
    let (index, (account, info)) =
        found.ok_or_else(|| EditError::usage("cannot save", "there is no such account", None))?;
    let values = read_credentials(page, &format!("{index}."), info)?;
    login::replace(draft, &account, NewAccount { info, values }, BTreeMap::new()).await
}

/// The targets, and the form for a further one.
fn notifications_page(
    draft: &ConfigDraft,
    page: &FormPage,
    problem: Option<&str>,
) -> Result<ServerResponse, EditError> {
    let settings = draft.settings(SecretsToRead::Notifications)?;
    let body = html! {
        @for (name, target) in &settings.notify {
            h2 { (target.kind.title) " " small { (name) } }
            (page.form(&html! { div.buttons {
                button.secondary name="test" value=(name) { "Send a test message" }
                @if draft.file.get(&["notify", name]).is_some() { button.secondary.danger name="remove" value=(name) { "Remove" } }
            } }))
        }
        h2 { "Get a message about problems and changes" }
        (page.form(&html! { (notification_fields::render(page, false)) button.primary { "Test and save" } }))
    };
    Ok(page.respond("Notifications", problem, &body))
}

async fn change_notifications(draft: ConfigDraft, page: &FormPage) -> Result<PreparedEdit, EditError> {
    if let Some(name) = page.form.get("remove") {
        return notifications::remove(draft, &[name.to_owned()]);
    }

    let mut edit = PreparedEdit::new(draft);
    let name = notification_fields::add_target(&mut edit, page).await?;
    edit.summary = format!("added the notification target {name}");
    Ok(edit)
}

async fn test_notification(draft: &ConfigDraft, page: &FormPage) -> Result<ServerResponse, EditError> {
    let name = page.form.text("test").to_owned();
    match notifications::test(&*draft.settings(SecretsToRead::Notifications)?, std::slice::from_ref(&name))
        .await
    {
        Ok(()) => Ok(page.respond(&format!("Sent a test message to {name}"), None, &html! {})),
        Err(error) => notifications_page(draft, page, Some(&error.text())),
    }
}
