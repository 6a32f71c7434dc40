//! The HTML pages of the form. They work without scripts.
//!
//! Secrets are never sent to the browser: after an error, only the other fields keep their values.

use super::flow::{SetupPage, SetupStage};
use super::form::FormData;
use super::session::TOKEN_FIELD;
use crate::init::NOTHING_WRITTEN;
use crate::init::dialogue::{Dialogue, ListingState, QuestionTopic, is_asked};
use crate::init::finish::SetupResult;
use crate::init::{notification, question};
use crate::service::ServiceInstallation;
use dynflare_core::name::DomainName;
use dynflare_core::quantity::pluralize;
use dynflare_daemon::page::{STYLE, capitalize, favicon, policy_hash, prose};
use dynflare_net::http_server::ServerResponse;
use dynflare_notify::kinds::{ChannelField, ChannelFieldRequirement, ChannelKind};
use dynflare_provider::registry::{self, AccountField, FieldRequirement, FieldVisibility, ProviderInfo};
use hyper::header::{
    CONTENT_SECURITY_POLICY, HeaderName, HeaderValue, LOCATION, REFERRER_POLICY, X_FRAME_OPTIONS,
};
use maud::{DOCTYPE, Markup, PreEscaped, html};
use std::path::Path;
use std::sync::LazyLock;

const FORM_STYLE: &str = include_str!("style.css");

/// Forbids scripts, requests to other sites, and embedding in other pages.
static POLICY: LazyLock<HeaderValue> = LazyLock::new(|| {
    let policy = format!(
        "default-src 'none'; style-src {} {}; img-src data:; form-action 'self'; base-uri 'none'; \
         frame-ancestors 'none'",
        policy_hash(STYLE),
        policy_hash(FORM_STYLE)
    );
    HeaderValue::from_str(&policy).expect("invariant: the policy is ASCII")
});

/// The maximum number of names in a list. Others can be typed.
const MAX_LISTED: usize = 200;

/// The steps that the top of each page lists.
const STEPS: [(SetupPage, &str); 5] = [
    (SetupPage::Provider, "Provider"),
    (SetupPage::Credentials, "Access"),
    (SetupPage::Zone, "Domain"),
    (SetupPage::Names, "Names"),
    (SetupPage::Review, "Save"),
];

/// The name of a system that can start Dynflare.
fn deployment_name(kind: &str) -> &str {
    match kind {
        "compose" => "Docker Compose",
        "kubernetes" => "Kubernetes",
        "launchd" => "launchd (macOS)",
        "openrc" => "OpenRC (Alpine Linux)",
        "procd" => "procd (OpenWrt)",
        "systemd" => "systemd (most Linux systems)",
        "windows" => "Task Scheduler (Windows)",
        _ => kind,
    }
}

/// What a page shows.
pub(super) struct PageView<'a> {
    pub(super) stage: &'a SetupStage,
    /// The pages that the user has reached.
    pub(super) reached: &'a [SetupPage],
    /// Why the last answers were not accepted.
    pub(super) problem: Option<&'a str>,
    /// The last answers.
    pub(super) entered: &'a FormData,
    pub(super) form_token: &'a str,
    /// Whether the user selects how Dynflare is started.
    pub(super) asks_deployment: bool,
}

/// Adds the headers that protect a page.
fn respond(status: u16, document: Markup) -> ServerResponse {
    let same_origin = HeaderValue::from_static("same-origin");
    ServerResponse::new(status, "text/html; charset=utf-8", document.into_string())
        .with_header(CONTENT_SECURITY_POLICY, POLICY.clone())
        .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
        .with_header(X_FRAME_OPTIONS, HeaderValue::from_static("DENY"))
        .with_header(HeaderName::from_static("cross-origin-opener-policy"), same_origin.clone())
        .with_header(HeaderName::from_static("cross-origin-resource-policy"), same_origin)
}

/// Leads to another page after a form was submitted.
pub(super) fn redirect(path: &'static str) -> ServerResponse {
    ServerResponse::text(303, "continue")
        .with_header(LOCATION, HeaderValue::from_static(path))
        .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
}

/// Lets the browser load another page, as if the user had followed a link on this site.
pub(super) fn reload(path: &'static str) -> ServerResponse {
    let refresh = html! { meta http-equiv="refresh" content={ "0; url=" (path) }; };
    respond(200, document("Dynflare setup", &refresh, &html! { p { a href=(path) { "Continue" } } }))
}

/// A page that only contains a message.
pub(super) fn message(status: u16, title: &str, text: &str) -> ServerResponse {
    let body = html! { h1 { (title) } p { (prose(text)) } };
    respond(status, document(title, &html! {}, &body))
}

fn document(title: &str, head: &Markup, body: &Markup) -> Markup {
    html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="robots" content="noindex";
                (head)
                title { (title) " · Dynflare" }
                link rel="icon" href=(favicon(true));
                style { (PreEscaped(STYLE)) }
                style { (PreEscaped(FORM_STYLE)) }
            }
            body.setup { main.card { (body) } }
        }
    }
}

/// The page of a stage.
pub(super) fn render(status: u16, view: &PageView<'_>) -> ServerResponse {
    let dialogue = &view.stage.dialogue;
    let provider = dialogue.info.map_or("the provider", |info| info.name);
    let (title, fields, button) = match view.stage.page {
        SetupPage::Provider => ("Who manages your domain?".to_owned(), provider_fields(view), "Continue"),
        SetupPage::Credentials => {
            (format!("Access to {provider}"), credential_fields(view), "Check and continue")
        }
        SetupPage::Zone => ("Which domain?".to_owned(), zone_fields(view), "Continue"),
        SetupPage::Names => {
            ("Which names should point to this machine?".to_owned(), name_fields(view), "Continue")
        }
        SetupPage::Types => ("Which addresses?".to_owned(), type_fields(view), "Continue"),
        SetupPage::Review => ("Check and save".to_owned(), review_fields(view), "Save"),
    };
    let body = html! {
        (steps(view))
        h1 { (title) }
        @if let Some(problem) = view.problem { (problem_text(problem)) }
        form method="post" action=(view.stage.page.path()) {
            input type="hidden" name=(TOKEN_FIELD) value=(view.form_token);
            (fields)
            @if view.stage.page != SetupPage::Provider { button.primary { (button) } }
        }
    };
    let title = if view.problem.is_some() { format!("Error: {title}") } else { title };
    respond(status, document(&title, &html! {}, &body))
}

/// The steps. Those that the user has reached are links.
fn steps(view: &PageView<'_>) -> Markup {
    let current = view.stage.page;
    // A step without a page was not necessary.
    let is_shown =
        |page: SetupPage| view.reached.contains(&page) || view.reached.iter().all(|reached| *reached < page);
    html! {
        nav aria-label="Steps" { ol {
            @for (page, name) in STEPS.into_iter().filter(|(page, _)| is_shown(*page)) {
                li {
                    @if page == current { strong aria-current="step" { (name) } }
                    @else if view.reached.contains(&page) { a href=(page.path()) { (name) } }
                    @else { (name) }
                }
            }
        } }
    }
}

/// An error message: its first line, its cause and its hint.
fn problem_text(text: &str) -> Markup {
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty() && *line != NOTHING_WRITTEN);
    html! {
        div.problem #problem role="alert" {
            @for (index, line) in lines.enumerate() {
                @if index == 0 { p { strong { (prose(&without_label(line))) } } }
                @else { p { (prose(&without_label(line))) } }
            }
        }
    }
}

/// A line of a message without its label.
fn without_label(line: &str) -> String {
    let labels = ["error: ", "warning: ", "note: ", "cause: ", "hint: "];
    capitalize(labels.iter().find_map(|label| line.strip_prefix(label)).unwrap_or(line))
}

/// The element that describes a field after an error.
fn described_by(view: &PageView<'_>, hint: &str) -> String {
    if view.problem.is_some() { format!("problem {hint}") } else { hint.to_owned() }
}

/// A text field with its label and a hint.
fn text_field(view: &PageView<'_>, (name, label, hint): (&str, &str, &str), is_first: bool) -> Markup {
    let hint_id = format!("{name}-hint");
    html! {
        div.field {
            label for=(name) { (label) }
            p.quiet id=(hint_id) { (prose(hint)) }
            input type="text" id=(name) name=(name) value=(view.entered.text(name)) autofocus[is_first]
                autocomplete="off" autocapitalize="none" spellcheck="false"
                aria-describedby=(described_by(view, &hint_id));
        }
    }
}

/// A field whose value is hidden and never sent to the browser.
fn secret_field(view: &PageView<'_>, (name, label, hint): (&str, &str, &str), is_first: bool) -> Markup {
    let hint_id = format!("{name}-hint");
    html! {
        div.field {
            label for=(name) { (label) }
            p.quiet id=(hint_id) { (prose(hint)) }
            input type="password" id=(name) name=(name) autofocus[is_first] autocomplete="off"
                aria-describedby=(described_by(view, &hint_id));
        }
    }
}

/// The name of a key as a label: `user_key` becomes `User key`.
fn label(key: &str) -> String {
    let words = key.split('_').map(|word| match word {
        "api" | "id" | "url" => word.to_uppercase(),
        _ => word.to_owned(),
    });
    capitalize(&words.collect::<Vec<_>>().join(" "))
}

fn provider_fields(view: &PageView<'_>) -> Markup {
    let mut providers: Vec<&ProviderInfo> = registry::all();
    providers.retain(|info| !info.setup_fields().is_empty() && info.closed().is_none());
    providers.sort_by_key(|info| info.name.to_lowercase());
    html! {
        div.field {
            label for="provider" { "DNS provider" }
            p.quiet #provider-hint { "The company where you manage the domain's DNS records. Type a few letters." }
            input type="text" #provider name="provider" value=(view.entered.text("provider")) list="providers" autofocus
                autocomplete="off" autocapitalize="none" spellcheck="false" required
                aria-describedby=(described_by(view, "provider-hint"));
            datalist #providers { @for info in &providers { option value=(info.name) {} } }
        }
        button.primary { "Continue" }
        details {
            summary { "Show all " (providers.len()) " providers" }
            ul.choices {
                @for info in &providers {
                    li { button.link name="provider" value=(info.id) formnovalidate { (info.name) } }
                }
            }
        }
    }
}

fn credential_fields(view: &PageView<'_>) -> Markup {
    let dialogue = &view.stage.dialogue;
    let Some(info) = dialogue.info else { return html! {} };
    let is_open = |field: &&AccountField| is_asked(field) && !dialogue.credentials.contains_key(field.key);
    let open: Vec<&AccountField> = info.setup_fields().iter().filter(is_open).collect();
    // Most providers need a token or key. A user name and a password already exist.
    let (what, pronoun) = match open.as_slice() {
        [field] => (format!("the {}", label(field.key).to_lowercase().replace("api", "API")), "it"),
        _ => ("the credentials".to_owned(), "them"),
    };
    let (url, action) = match info.credential_page() {
        Some(page) => (page, format!("Create {what} at")),
        None => (info.docs, format!("Read where to find {what} at")),
    };
    html! {
        p {
            (action) " " a href=(url) target="_blank" rel="noreferrer" { (info.name) " (new tab)" } ", then copy "
            (pronoun) " here."
        }
        @for (index, field) in open.into_iter().enumerate() {
            @let optional = if field.requirement == FieldRequirement::Optional { " (optional)" } else { "" };
            @let text = (field.key, &*(label(field.key) + optional), &*capitalize(field.description));
            @match field.visibility {
                FieldVisibility::Secret => (secret_field(view, text, index == 0)),
                FieldVisibility::Plain => (text_field(view, text, index == 0)),
            }
        }
        p.quiet { "Secrets are saved in files that only you can read." }
    }
}

fn zone_fields(view: &PageView<'_>) -> Markup {
    let ListingState::Listed(zones) = &view.stage.dialogue.zones else {
        return text_field(view, ("zone", "Domain", "For example `example.org`"), true);
    };
    html! {
        div.field {
            label for="zone" { "Domain" }
            select #zone name="zone" autofocus aria-describedby=[view.problem.map(|_| "problem")] {
                @for zone in zones {
                    option selected[view.entered.text("zone") == zone.as_str()] { (zone.as_str()) }
                }
            }
        }
    }
}

fn name_fields(view: &PageView<'_>) -> Markup {
    let dialogue = &view.stage.dialogue;
    let names = dialogue.existing_names();
    let is_selected = |number: &str| view.entered.all("existing").any(|entered| entered == number);
    let zone = dialogue.zone.get();
    let hint = match zone {
        Some(zone) if dialogue.info.is_none_or(|info| info.capabilities.apex) => {
            format!(
                "For example `home` for home.{zone}, or `@` for {zone} itself. Separate several names with commas."
            )
        }
        Some(zone) => format!("For example `home` for home.{zone}. Separate several names with commas."),
        None => "Full names such as `home.example.org`. Separate several names with commas.".to_owned(),
    };
    html! {
        @if !names.is_empty() {
            fieldset {
                legend { "Existing names" }
                @for (index, name) in names.iter().take(MAX_LISTED).enumerate() {
                    @let number = (index + 1).to_string();
                    label.choice {
                        input type="checkbox" name="existing" value=(number) checked[is_selected(&number)];
                        span { (name.as_str()) " " span.quiet { (addresses(dialogue, name)) } }
                    }
                }
                @if names.len() > MAX_LISTED { p.quiet { "There are more names. Type them below." } }
            }
        }
        (text_field(view, ("new", if names.is_empty() { "Names" } else { "Other names" }, &hint), names.is_empty()))
    }
}

/// The addresses of an existing name.
fn addresses(dialogue: &Dialogue, name: &DomainName) -> String {
    let records = dialogue.existing.items().iter();
    let records = records.filter(|record| record.name == *name && record.rtype.family().is_some());
    records.map(|record| record.content.as_str()).collect::<Vec<_>>().join(", ")
}

fn type_fields(view: &PageView<'_>) -> Markup {
    let default = question::for_topic(QuestionTopic::Types, &view.stage.dialogue, Path::new("")).default;
    let default = default.map(|(text, _)| text).unwrap_or_default();
    let choices = [("A+AAAA", "IPv4 and IPv6"), ("A", "Only IPv4"), ("AAAA", "Only IPv6")];
    html! {
        @for note in &view.stage.notes { p { (prose(note)) } }
        fieldset {
            legend { "Addresses to publish" }
            @for (value, text) in choices {
                label.choice {
                    input type="radio" name="types" value=(value) checked[value == default];
                    span { (text) }
                }
            }
        }
    }
}

fn review_fields(view: &PageView<'_>) -> Markup {
    let SetupStage { dialogue, preview, .. } = view.stage;
    html! {
        h2 { "Changes to your records" }
        @for problem in &preview.problems { (problem_text(problem)) }
        @if let Some((summary, changes)) = preview.lines.split_first() {
            p { (capitalize(summary)) }
            ul.changes { @for line in changes { li { (prose(&line.replace(" -> ", " → "))) } } }
        }
        p.quiet {
            @if preview.lines.len() > 1 { "Nothing has been changed yet. " }
            @if view.reached.contains(&SetupPage::Types) {
                a href=(SetupPage::Types.path()) { "Choose between IPv4 and IPv6" }
            }
        }
        h2 { "Notifications" }
        (notification_fields(view))
        @if view.asks_deployment { (deployment_fields(view, dialogue)) }
    }
}

/// The name of the form field for a setting of a notification service.
pub(super) fn notification_field(kind: &str, key: &str) -> String {
    format!("{kind}.{key}")
}

/// A choice of services. The fields of a service are only visible while it is selected.
fn notification_fields(view: &PageView<'_>) -> Markup {
    let selected = view.entered.text("notify");
    let field = |kind: &ChannelKind, field: &ChannelField| {
        let name = notification_field(kind.name, field.key);
        let optional =
            if field.requirement == ChannelFieldRequirement::Required { "" } else { " (optional)" };
        let text = (&*name, &*(label(field.key) + optional), &*capitalize(field.description));
        if notification::is_secret(field) {
            secret_field(view, text, false)
        } else {
            text_field(view, text, false)
        }
    };
    // The name of the service ntfy is in lower case, but not descriptions such as "e-mail (SMTP)".
    let title = |kind: &ChannelKind| {
        if kind.title.contains(' ') { capitalize(kind.title) } else { kind.title.to_owned() }
    };
    let mut kinds: Vec<&ChannelKind> = notification::kinds().collect();
    kinds.sort_by_key(|kind| kind.title.to_lowercase());
    html! {
        details open[!selected.is_empty()] {
            summary { "Get a message about problems and changes" }
            fieldset {
                legend.unseen { "Notification service" }
                label.choice { input type="radio" name="notify" value="" checked[selected.is_empty()]; span { "None" } }
                @for kind in kinds {
                    div.target {
                        label.choice {
                            input type="radio" name="notify" value=(kind.name) checked[selected == kind.name];
                            span { (title(kind)) }
                        }
                        div.settings { @for row in notification::fields(kind) { (field(kind, row)) } }
                    }
                }
            }
            p.quiet { "A test message is sent when you save." }
        }
    }
}

fn deployment_fields(view: &PageView<'_>, dialogue: &Dialogue) -> Markup {
    let selected = view.entered.get("deployment").unwrap_or(dialogue.default_deployment_kind);
    let name = |kind: &str| {
        if kind == dialogue.default_deployment_kind {
            format!("As a service of this machine ({kind})")
        } else {
            deployment_name(kind).to_owned()
        }
    };
    let kinds = dialogue.offered_deployment_kinds().into_iter().map(|kind| (kind, name(kind)));
    html! {
        fieldset {
            legend { h2 { "Start Dynflare automatically" } }
            @for (kind, text) in kinds.chain([("none", "Not now".to_owned())]) {
                label.choice {
                    input type="radio" name="deployment" value=(kind) checked[kind == selected];
                    span { (text) }
                }
            }
        }
    }
}

/// The last page.
pub(super) fn render_result(result: &SetupResult, dialogue: &Dialogue) -> ServerResponse {
    if let Some(service) = &result.service {
        return render_service(service, result.warning.as_deref(), dialogue);
    }
    let is_written = result.next_steps != NOTHING_WRITTEN;
    let title = if is_written { "Dynflare is set up" } else { "Nothing was written" };
    let records = pluralize(dialogue.names.len(), "name");
    let body = html! {
        h1 { (title) }
        @if let (true, Some(file)) = (is_written, &dialogue.file) {
            p { "The configuration for " (records) " was saved to " code { (file.display().to_string()) } "." }
            pre { (result.next_steps) }
        }
        @if let Some(warning) = &result.warning { (problem_text(warning)) }
        p { "You can close this page." }
    };
    respond(200, document(title, &html! {}, &body))
}

/// The last page if the service was installed, or why it was not.
fn render_service(
    service: &ServiceInstallation,
    warning: Option<&str>,
    dialogue: &Dialogue,
) -> ServerResponse {
    let names = dialogue.names.iter().map(DomainName::as_str).collect::<Vec<_>>().join(", ");
    let (title, body) = match service {
        ServiceInstallation::Done { notes } => (
            "Dynflare is running",
            html! {
                p { "It updates your records whenever your address changes, and starts with this machine." }
                @for line in notes.lines() { p.quiet { (prose(&without_label(line))) } }
                p { "To see its status later, run this command on this machine:" }
                pre { "sudo dynflare status" }
                p { "You can close this page." }
            },
        ),
        ServiceInstallation::Command(command) => (
            "One step is left",
            html! {
                p { "Run this command on this machine. It starts Dynflare now, and whenever the machine starts:" }
                pre { (command) }
                p { "Then " strong { (names) } " is kept up to date. You can close this page." }
            },
        ),
        ServiceInstallation::Restored { errors } => (
            "The previous configuration was restored",
            html! {
                p { "The service could not start with the new configuration, so your answers have no effect:" }
                (problem_text(errors))
            },
        ),
        ServiceInstallation::Failed { errors, command } => (
            "The service could not be installed",
            html! {
                (problem_text(errors))
                p { "The configuration is complete. To install the service again, run this command on this machine:" }
                pre { (command) }
            },
        ),
    };
    let warning = warning.filter(|_| !matches!(service, ServiceInstallation::Restored { .. }));
    let body = html! { h1 { (title) } (body) @if let Some(warning) = warning { (problem_text(warning)) } };
    respond(200, document(title, &html! {}, &body))
}
