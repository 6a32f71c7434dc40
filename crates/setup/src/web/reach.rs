//! The form that checks whether visitors can reach a service at a name, and its result.

use super::layout::{FormField, FormPage, hidden};
use crate::edit::EditError;
use crate::edit::draft::ConfigDraft;
use crate::reach::{self, ServiceTarget};
use dynflare_config::{RecordSelector, SecretsToRead};
use dynflare_daemon::page::{capitalize, prose};
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::FieldVisibility;
use maud::{Markup, html};

/// The form for the name of this page.
pub(super) fn form(page: &FormPage) -> Markup {
    let hint = "such as 443, or 51820/udp; the check changes nothing";
    let fields = html! {
        (hidden("name", page.form.text("name")))
        (page.field(&FormField { name: "port", label: "Port", hint, visibility: FieldVisibility::Plain }, false))
        button.secondary { "Check the port" }
    };
    page.form_to("reach", &fields)
}

/// Runs the check. Only names in the configuration are accepted.
pub(super) async fn answer(draft: &ConfigDraft, page: &FormPage) -> Result<ServerResponse, EditError> {
    let settings = draft.settings(SecretsToRead::Sources)?;
    let selector = RecordSelector::parse(page.form.text("name"));
    let record = settings.all_records().find(|record| selector.selects(record));
    let record = record
        .ok_or_else(|| EditError::usage("cannot check this name", "it is not in the configuration", None))?;
    let title = format!("Reach {}", record.key().name);
    let target =
        match ServiceTarget::parse(&format!("{}:{}", record.key().name, page.form.text("port").trim())) {
            Ok(target) if page.is_submitted => target,
            result => return Ok(page.respond(&title, result.err().as_deref(), &form(page))),
        };
    let paths = reach::follow(&target, &settings).await;
    let body = html! {
        @for path in &paths {
            h2 { (path.family) }
            p { strong { (prose(&capitalize(&path.headline()))) } }
            @for hint in path.hints() { p { (prose(&capitalize(hint))) } }
            @if path.is_tested() {
                ul.changes {
                    @for (name, outcome) in path.links() {
                        li { strong { (capitalize(name)) ", " (outcome.state.as_str()) ": " } (prose(&outcome.message)) }
                    }
                }
            }
        }
        (form(page))
    };
    Ok(page.respond(&title, None, &body))
}
