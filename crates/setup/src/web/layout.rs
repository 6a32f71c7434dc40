//! What all forms have in common. They work without scripts.
//!
//! Secrets are never sent to the browser: after an error, only the other fields keep their values.

use super::form::FormData;
use super::sessions::TOKEN_FIELD;
use dynflare_daemon::page::{STYLE, capitalize, favicon, policy_hash, prose};
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::FieldVisibility;
use hyper::header::{
    CONTENT_SECURITY_POLICY, HeaderName, HeaderValue, LOCATION, REFERRER_POLICY, X_FRAME_OPTIONS,
};
use maud::{DOCTYPE, Markup, PreEscaped, html};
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

/// The request for a page by a browser that has access.
#[derive(Clone, Default)]
pub(crate) struct FormPage {
    pub(crate) path: String,
    pub(crate) is_submitted: bool,
    /// The submitted fields, or the query.
    pub(crate) form: FormData,
    /// The token for the forms of this session.
    pub(crate) token: String,
    /// Whether there is a status page to return to.
    pub(crate) has_status: bool,
}

/// A field of a form.
pub(crate) struct FormField<'f> {
    pub(crate) name: &'f str,
    pub(crate) label: &'f str,
    pub(crate) hint: &'f str,
    pub(crate) visibility: FieldVisibility,
}

impl FormPage {
    /// A page with a heading, and the reason why the last answers were not accepted.
    pub(crate) fn respond(&self, title: &str, problem: Option<&str>, body: &Markup) -> ServerResponse {
        let body = html! {
            @if self.has_status { nav aria-label="Back" { a href="./" { "Back to the status" } } }
            h1 { (title) }
            @if let Some(problem) = problem { (problem_text(problem)) }
            (body)
        };
        respond(200, &if problem.is_some() { format!("Error: {title}") } else { title.to_owned() }, &body)
    }

    /// A form that is sent to this page.
    pub(crate) fn form(&self, fields: &Markup) -> Markup {
        self.form_to(self.path.trim_start_matches('/'), fields)
    }

    /// A form that is sent to another page.
    pub(crate) fn form_to(&self, action: &str, fields: &Markup) -> Markup {
        html! { form method="post" action=(action) { (hidden(TOKEN_FIELD, &self.token)) (fields) } }
    }

    /// A field with its label and a hint. Only a field that is not secret keeps what was entered.
    pub(crate) fn field(&self, field: &FormField<'_>, has_focus: bool) -> Markup {
        let FormField { name, label, hint, visibility } = *field;
        let (is_secret, hint_id) = (visibility == FieldVisibility::Secret, format!("{name}-hint"));
        html! {
            div.field {
                label for=(name) { (label) }
                p.quiet id=(hint_id) { (prose(&capitalize(hint))) }
                input type=(if is_secret { "password" } else { "text" }) id=(name) name=(name)
                    value=[(!is_secret).then(|| self.form.text(name))] autofocus[has_focus] autocomplete="off"
                    autocapitalize="none" spellcheck="false" aria-describedby=(hint_id);
            }
        }
    }
}

pub(crate) fn hidden(name: &str, value: &str) -> Markup {
    html! { input type="hidden" name=(name) value=(value); }
}

/// A check box or a radio button.
pub(crate) fn choice(kind: &str, (name, value): (&str, &str), is_checked: bool, text: &str) -> Markup {
    html! { label.choice { input type=(kind) name=(name) value=(value) checked[is_checked]; span { (text) } } }
}

/// A remark below the main content.
pub(crate) fn note(text: &str) -> Markup {
    html! { p.quiet.remark { (prose(&without_label(text))) } }
}

/// The changes to DNS, and the notes about them.
pub(crate) fn changes(lines: &[String], notes: &[String]) -> Markup {
    let lines: Vec<&str> = lines.iter().flat_map(|line| line.lines()).collect();
    html! {
        @if !lines.is_empty() {
            ul.changes { @for line in lines { li { (prose(&without_label(line).replace(" -> ", " → "))) } } }
        }
        @for text in notes { (note(text)) }
    }
}

/// The name of a key as a label: `user_key` becomes `User key`.
pub(crate) fn label(key: &str, is_required: bool) -> String {
    let words = key.split('_').map(|word| match word {
        "api" | "id" | "url" => word.to_uppercase(),
        _ => word.to_owned(),
    });
    capitalize(&words.collect::<Vec<_>>().join(" ")) + if is_required { "" } else { " (optional)" }
}

/// Leads to another page after a form was submitted.
pub(crate) fn redirect(path: &'static str) -> ServerResponse {
    ServerResponse::text(303, "continue")
        .with_header(LOCATION, HeaderValue::from_static(path))
        .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
}

/// A page that only contains a message.
pub(crate) fn message(status: u16, title: &str, text: &str) -> ServerResponse {
    respond(status, title, &html! { h1 { (title) } p { (prose(text)) } })
}

/// An error message: its first line, its cause and its hint.
pub(crate) fn problem_text(text: &str) -> Markup {
    // The lines to change in a file are indented, or start with a sign.
    let is_listing =
        |line: &&str| line.starts_with("    ") || line.starts_with("  + ") || line.starts_with("  - ");
    let (listing, lines): (Vec<&str>, Vec<&str>) =
        text.lines().filter(|line| !line.is_empty()).partition(is_listing);
    html! {
        div.problem #problem role="alert" {
            @for (index, line) in lines.into_iter().enumerate() {
                @if index == 0 { p { strong { (prose(&without_label(line))) } } }
                @else { p { (prose(&without_label(line))) } }
            }
            @if !listing.is_empty() { pre { (listing.join("\n")) } }
        }
    }
}

/// A line of a message without its label.
fn without_label(line: &str) -> String {
    let (line, labels) = (line.trim(), ["error: ", "warning: ", "note: ", "cause: ", "hint: "]);
    capitalize(labels.iter().find_map(|label| line.strip_prefix(label)).unwrap_or(line))
}

/// A complete document with the headers that protect it.
fn respond(status: u16, title: &str, body: &Markup) -> ServerResponse {
    let document = html! {
        (DOCTYPE)
        html lang="en" {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                meta name="robots" content="noindex";
                title { (title) " · Dynflare" }
                link rel="icon" href=(favicon(true));
                style { (PreEscaped(STYLE)) }
                style { (PreEscaped(FORM_STYLE)) }
            }
            body.setup { main.card { (body) } }
        }
    };
    let same_origin = HeaderValue::from_static("same-origin");
    ServerResponse::new(status, "text/html; charset=utf-8", document.into_string())
        .with_header(CONTENT_SECURITY_POLICY, POLICY.clone())
        .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
        .with_header(X_FRAME_OPTIONS, HeaderValue::from_static("DENY"))
        .with_header(HeaderName::from_static("cross-origin-opener-policy"), same_origin.clone())
        .with_header(HeaderName::from_static("cross-origin-resource-policy"), same_origin)
}
