//! The checkboxes for the other hostnames of a zone, and for the proxy of new hostnames.

use crate::form::FormData;
use crate::layout::{FormPage, choice};
use dynflare_daemon::page::{GUIDED_FIELD, PageRoute, hidden, prose};
use dynflare_edit::EditError;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::zone_choices::{PROXY_EXPLANATION, ZoneChoices};
use dynflare_net::idn::to_unicode;
use maud::{Markup, html};

/// The checkbox that adds an offered hostname. Its value is that hostname.
const OFFERED_FIELD: &str = "also";

/// The checkbox that turns on the proxy. Its value is the new hostname.
const PROXY_FIELD: &str = "use_proxy";

/// The warnings and the open questions of a change.
pub fn render(edit: &PreparedEdit, page: &FormPage) -> Markup {
    // A form that is shown again keeps the user's answers.
    let mut choices = edit.choices.clone();
    if page.is_submitted && page.frame.route != PageRoute::Add {
        read_answers(&mut choices, &page.form);
    }

    html! {
        (warnings(edit))
        (hidden(GUIDED_FIELD, "true"))
        @if !choices.proxies.is_empty() { (proxy_fields(&choices)) }
        @if !choices.offered.is_empty() { (offered_fields(&choices)) }
    }
}

/// Changes the draft according to a submitted form.
pub fn apply(edit: &mut PreparedEdit, form: &FormData) -> Result<(), EditError> {
    read_answers(&mut edit.choices, form);
    edit.apply_choices()
}

pub(super) fn warnings(edit: &PreparedEdit) -> Markup {
    html! {
        @for warning in &edit.warnings {
            p {
                strong { "Warning: " } (prose(&warning.sentence()))
                @if let Some(hint) = warning.hint() { "; " (prose(hint)) }
                "."
            }
        }
    }
}

fn read_answers(choices: &mut ZoneChoices, form: &FormData) {
    for offered in &mut choices.offered {
        offered.is_selected = form.has_value(OFFERED_FIELD, offered.name().as_str());
    }
    for proxy in &mut choices.proxies {
        proxy.uses_proxy = form.has_value(PROXY_FIELD, proxy.name.as_str());
    }
}

fn proxy_fields(choices: &ZoneChoices) -> Markup {
    html! {
        fieldset.hostnames {
            legend { "Cloudflare's proxy" }
            p.quiet { (PROXY_EXPLANATION) " Without it, your address becomes public." }
            @for proxy in &choices.proxies {
                @let name = proxy.name.as_str();
                @let label = format!("Use the proxy for {}", to_unicode(name));
                (choice("checkbox", PROXY_FIELD, name, proxy.uses_proxy, &label))
                @if let Some(warning) = proxy.certificate_warning() { p.quiet { (warning) } }
            }
        }
    }
}

fn offered_fields(choices: &ZoneChoices) -> Markup {
    html! {
        fieldset.hostnames {
            legend { "Other hostnames to update" }
            p.quiet { (choices.offer_introduction()) }
            div.fields {
                @for offered in &choices.offered {
                    @let name = offered.name().as_str();
                    (choice("checkbox", OFFERED_FIELD, name, offered.is_selected, &offered.label()))
                }
            }
        }
    }
}
