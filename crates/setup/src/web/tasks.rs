//! The page of each task, and the last step that they share: confirm, change DNS, save.

use super::add::{self, credential_fields, read_credentials};
use super::layout::{self, FormField, FormPage, choice, hidden};
use super::{notification_fields, reach, sessions};
use crate::edit::add::AddOptions;
use crate::edit::draft::ConfigDraft;
use crate::edit::file_edit::{FileEdit, provider_of, selects};
use crate::edit::prepared::PreparedEdit;
use crate::edit::tasks::{self, RemovalKind};
use crate::edit::{EditError, request};
use crate::terminal::describe_long_ttls;
use dynflare_config::{ConfigArguments, Environment, SecretsToRead};
use dynflare_daemon::page::capitalize;
use dynflare_net::encoding::percent;
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::{AttributeKind, FieldVisibility};
use maud::{Markup, html};

/// The paths of the pages.
pub(super) const PATHS: [&str; 6] = ["/add", "/confirm", "/credentials", "/name", "/notifications", "/reach"];

const NOT_CHANGED: &str = "The configuration was not changed";

/// The configuration to change, and the change that waits for a confirmation.
pub(super) struct TaskPages {
    environment: Environment,
    arguments: ConfigArguments,
    /// The change with its ID. It stays here, because it can contain secrets.
    pending: Option<(String, PreparedEdit)>,
}

impl TaskPages {
    pub(super) fn new(environment: Environment, arguments: ConfigArguments) -> Self {
        Self { environment, arguments, pending: None }
    }

    pub(super) async fn answer(&mut self, page: &FormPage) -> ServerResponse {
        let result = Box::pin(self.try_answer(page)).await;
        result.unwrap_or_else(|error| page.respond(NOT_CHANGED, Some(&error.text()), &html! {}))
    }

    async fn try_answer(&mut self, page: &FormPage) -> Result<ServerResponse, EditError> {
        let mut draft = ConfigDraft::open(&self.environment, &self.arguments)?;
        draft.is_for_browser = true;
        if self.arguments.values().any(|(key, _)| key == "records") {
            let cause = "the names are arguments of `dynflare run`";
            let hint = Some("move them to the file");
            return Err(EditError::failed("cannot change the configuration", cause, hint));
        }
        let (edit, form_again): (_, PageRenderer) = match (page.path.as_str(), page.is_submitted) {
            ("/add", _) => {
                return match add::answer(draft, AddOptions::default(), page).await {
                    Ok(edit) => self.review(edit, page).await,
                    Err(question) => Ok(question),
                };
            }
            ("/confirm", _) => return self.confirm(page).await,
            ("/reach", _) => return reach::answer(&draft, page).await,
            ("/name", false) => return name_page(&draft, page, None),
            ("/name", true) => (change_name(draft.clone(), page), name_page),
            ("/credentials", false) => return credentials_page(&draft, page, None),
            ("/credentials", true) => (replace_credentials(draft.clone(), page).await, credentials_page),
            (_, false) => return notifications_page(&draft, page, None),
            (_, true) => (change_notifications(draft.clone(), page).await, notifications_page),
        };
        let result = match edit {
            Ok(edit) => self.review(edit, page).await,
            Err(error) => Err(error),
        };
        result.or_else(|error| form_again(&draft, page, Some(&error.text())))
    }

    /// Makes the change, unless the user must decide something first.
    async fn review(&mut self, edit: PreparedEdit, page: &FormPage) -> Result<ServerResponse, EditError> {
        check_writable(&edit)?;
        let planned = edit.plan().await?;
        if !planned.is_destructive && edit.long_ttls.is_empty() {
            return finish(&edit, page).await;
        }
        let id = sessions::random_text().expose().to_owned();
        let (title, button) = match (&edit.deleted, planned.is_destructive) {
            (Some(_), _) => ("Delete these DNS records?", "Delete the records"),
            (None, true) => ("Replace the address of an existing record?", "Replace the address"),
            (None, false) => ("Shorten the TTL?", "Save"),
        };
        let fields = html! { (layout::changes(&planned.lines, &[])) (ttl_choice(&edit)) (hidden("id", &id)) button.primary { (button) } };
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
        check_writable(&edit)?;
        finish(&edit, page).await
    }
}

/// Shows a form, and the reason why its last answers were not accepted.
type PageRenderer = fn(&ConfigDraft, &FormPage, Option<&str>) -> Result<ServerResponse, EditError>;

/// The offer to shorten long TTLs, if there are any.
pub(crate) fn ttl_choice(edit: &PreparedEdit) -> Markup {
    html! {
        @for sentence in describe_long_ttls(edit) { p { (capitalize(&sentence)) "." } }
        @if let Some((_, _, ttl)) = edit.long_ttls.first() {
            (choice("checkbox", ("shorten_ttl", "true"), true, &format!("Shorten this to {ttl} seconds")))
        }
    }
}

fn check_writable(edit: &PreparedEdit) -> Result<(), EditError> {
    match (edit.edits.is_empty(), request::is_necessary(&edit.draft)) {
        (true, _) => Ok(()),
        (false, true) => edit.draft.check_unchanged(),
        (false, false) => edit.draft.check_writable(),
    }
}

/// Changes DNS, saves the configuration, and shows the result.
async fn finish(edit: &PreparedEdit, page: &FormPage) -> Result<ServerResponse, EditError> {
    let effect = edit.update_dns().await?;
    let saved = match (edit.edits.is_empty(), request::is_necessary(&edit.draft)) {
        (true, _) => Ok(()),
        (false, true) => request::send(edit).await,
        (false, false) => edit.draft.save().map(drop),
    };
    let (title, problem, notes) = match saved {
        Ok(()) => (capitalize(&edit.summary.replace('`', "")), None, edit.notes.as_slice()),
        Err(error) => (NOT_CHANGED.to_owned(), Some(error.text()), [].as_slice()),
    };
    Ok(page.respond(&title, problem.as_deref(), &layout::changes(&effect.lines, notes)))
}

/// The options of a name, and the buttons that pause and remove it.
fn name_page(
    draft: &ConfigDraft,
    page: &FormPage,
    problem: Option<&str>,
) -> Result<ServerResponse, EditError> {
    let (selector, settings) = (page.form.text("name"), draft.settings(SecretsToRead::None)?);
    let mut records = settings.all_records();
    let record = records
        .find(|record| selects(selector, &record.text))
        .ok_or_else(|| EditError::usage("cannot change this name", "it is not in the configuration", None))?;
    let is_paused = !settings.records.iter().any(|record| selects(selector, &record.text));
    let supports =
        |attribute| provider_of(&draft.file, &record.account).is_some_and(|info| info.supports(attribute));
    let mut page = page.clone();
    if !page.is_submitted {
        let ttl = record.attributes.ttl.map(|ttl| ttl.to_string()).unwrap_or_default();
        page.form = super::form::FormData::parse(&format!("name={}&ttl={ttl}", percent(selector)));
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
    let options =
        ["ttl", "proxied"].map(|key| Some(format!("{key}={}", percent(page.form.get(key)?.trim()))));
    match page.form.text("task") {
        "pause" => tasks::set_options(draft, &selector, "paused=true"),
        "resume" => tasks::set_options(draft, &selector, "paused=false"),
        "keep" => tasks::remove(draft, &[selector], RemovalKind::KeepRecords),
        "delete" => tasks::remove(draft, &[selector], RemovalKind::DeleteRecords),
        _ => {
            tasks::set_options(draft, &selector, &options.into_iter().flatten().collect::<Vec<_>>().join("&"))
        }
    }
}

/// A form for each account.
fn credentials_page(
    draft: &ConfigDraft,
    page: &FormPage,
    problem: Option<&str>,
) -> Result<ServerResponse, EditError> {
    let accounts = tasks::accounts(draft)?;
    let body = html! {
        @if accounts.is_empty() { p { "There is no account yet. " a href="add" { "Add a name" } " to create one." } }
        @else { p { "The new credentials are only saved if they can update all names of the account." } }
        @for (index, (account, info)) in accounts.iter().enumerate() {
            h2 { (info.name) " " small { (account) } }
            (page.form(&html! {
                (credential_fields(page, &format!("{index}."), info, index == 0))
                button.primary name="account" value=(account) { "Check and save" }
            }))
        }
    };
    Ok(page.respond("Replace credentials", problem, &body))
}

async fn replace_credentials(draft: ConfigDraft, page: &FormPage) -> Result<PreparedEdit, EditError> {
    let mut accounts = tasks::accounts(&draft)?.into_iter().enumerate();
    let found = accounts.find(|(_, (account, _))| account == page.form.text("account"));
    let (index, (account, info)) =
        found.ok_or_else(|| EditError::usage("cannot save", "there is no such account", None))?;
    tasks::login(draft, (&account, info), read_credentials(page, &format!("{index}."), info)?).await
}

/// The targets, and the form for a further one.
fn notifications_page(
    draft: &ConfigDraft,
    page: &FormPage,
    problem: Option<&str>,
) -> Result<ServerResponse, EditError> {
    let targets = draft.settings(SecretsToRead::Notifications)?.notify;
    let body = html! {
        @for (name, target) in &targets {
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
    let mut edit = PreparedEdit::new(draft);
    if let Some(name) = page.form.get("remove") {
        edit.apply(FileEdit::RemoveNotification(name.to_owned()))?;
        edit.summary = format!("removed the notification target {name}");
    } else if let Some(name) = page.form.get("test") {
        tasks::test_notifications(&edit.draft.settings(SecretsToRead::Notifications)?, &[name.to_owned()])
            .await?;
        edit.summary = format!("sent a test message to {name}");
    } else {
        let name = notification_fields::add_target(&mut edit, page).await?;
        edit.summary = format!("added the notification target {name}");
    }
    Ok(edit)
}
