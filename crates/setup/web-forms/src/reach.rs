//! The form that checks whether visitors can reach a service at a name, and its result.

use crate::layout::{FormField, FormPage};
use dynflare_config::{RecordSelector, SecretsToRead};
use dynflare_core::address::Family;
use dynflare_core::record::RecordType;
use dynflare_diagnose::reach::link::{LinkOutcome, LinkState, VisitorLink};
use dynflare_diagnose::reach::{self, ReachTarget, VisitorPath};
use dynflare_edit::EditError;
use dynflare_edit::draft::ConfigDraft;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::ServerResponse;
use dynflare_report::status::RecordCondition;
use dynflare_report::words::capitalize;
use dynflare_web_pages::page::{
    PageRoute, StatusIcon, hidden, name_address, paragraph, prose, text,
};
use maud::{Html, html};

/// The form for the name with this selector.
pub(super) fn form(page: &FormPage, selector: &str) -> Html {
    let hint = "the port that visitors use, such as 443 or 51820/udp";
    let fields = html! {
        (hidden("name", selector))
        div.fields {
            (page.field(&FormField::plain("port", "Port", hint), false))
        }
        button.secondary { "Check the port" }
    };
    page.frame.form(PageRoute::Reach, &fields)
}

/// Runs the check. Only names in the configuration are accepted.
pub(super) async fn answer(
    draft: &ConfigDraft,
    page: &FormPage,
) -> Result<ServerResponse, EditError> {
    let settings = draft
        .settings(SecretsToRead::ReadRecords)
        .or_else(|_| draft.settings(SecretsToRead::Sources))?;
    let selector = RecordSelector::parse(page.form.text("name"));
    let record = settings.all_records().find(|record| selector.selects(record));
    let record = record.ok_or_else(|| {
        EditError::usage("cannot check this hostname", "it is not in the configuration", None)
    })?;

    let name = record.name().as_str();
    let title = format!("Can visitors reach {name}?");
    let form = html! {
        div.card.panel { (form(page, page.form.text("name"))) }
        p { a href=(name_address(&record.account, name)) { "Back to " (text(name)) } }
    };
    let target = match ReachTarget::at_port(record.name(), page.form.text("port").trim()) {
        Ok(target) if page.is_submitted => target,
        Ok(_) => return Ok(page.respond_with_boxes(&title, &[], &form)),
        Err(reason) => {
            return Ok(page.respond_with_boxes(&title, &[Problem::error(reason)], &form));
        }
    };

    let paths = reach::follow(&target, &settings).await;
    Ok(page.respond_with_boxes(
        &title,
        &[],
        &html! { @for path in &paths { (render_path(path, name, page)) } (form) },
    ))
}

fn render_path(path: &VisitorPath, name: &str, page: &FormPage) -> Html {
    if !path.is_tested() {
        return html! { p.card.panel.quiet { (path.family) ": " (prose(&path.headline())) } };
    }

    let first_broken = path.first_broken().map(|(link, _)| link);
    let (icon, result) = match path.first_broken() {
        Some((link, outcome)) => (StatusIcon::Bad, link.consequence(outcome)),
        None if path.failure.is_some() => (StatusIcon::Warning, "updates of the hostname fail"),
        None if path.links().all(|(_, outcome)| outcome.state == LinkState::Ok) => {
            (StatusIcon::Good, "visitors can connect")
        }
        None => (StatusIcon::Waiting, "no problem found, but not everything could be tested"),
    };

    let repair = match first_broken {
        Some(VisitorLink::Record) => known_repair(name, path.family, page),
        _ => None,
    };
    html! {
        div.card.panel {
            h2 { (icon.with_text(&format!("{}: {result}", path.family))) }
            @if let Some(cause) = &path.failure { (paragraph(cause)) }
            @if let Some(note) = &path.note { p.quiet { (prose(note)) "." } }
            ol.chain {
                @for (link, outcome) in path.used_links() {
                    @let repair = repair.as_ref().filter(|_| link == VisitorLink::Record);
                    (render_link(link, outcome, repair, first_broken, page))
                }
            }
        }
    }
}

/// What the status page advises if the daemon cannot keep this record up to date. Another update
/// check alone would not help then.
fn known_repair(name: &str, family: Family, page: &FormPage) -> Option<Hint> {
    let status = page.status.as_ref()?.status.borrow();
    let rtype = RecordType::from(family);
    let record = status.records.iter().find(|one| {
        let has_problem =
            matches!(one.condition(), RecordCondition::Failing | RecordCondition::Outdated);
        has_problem && one.record.name == name && one.record.rtype == rtype.as_str()
    })?;

    let hint = record.explain_problems().next()?.hint?;
    Some(if hint.action().is_some() { hint } else { hint.with_action(HintAction::CheckNow) })
}

/// Only the first broken link gets a box. One that was not tested says why. A `repair` replaces the
/// link's own hint.
fn render_link(
    link: VisitorLink,
    outcome: &LinkOutcome,
    repair: Option<&Hint>,
    first_broken: Option<VisitorLink>,
    page: &FormPage,
) -> Html {
    let (icon, state) = match outcome.state {
        LinkState::Ok => (StatusIcon::Good, "works"),
        LinkState::Broken => (StatusIcon::Bad, "broken"),
        LinkState::NotTested => (StatusIcon::Waiting, "not tested"),
    };
    let explanation = html! {
        p { (prose(&capitalize(&outcome.message))) }
        @if let Some(hint) = repair.or(outcome.hint.as_ref()) { (page.frame.advice(hint)) }
    };

    html! {
        li.broken[outcome.state == LinkState::Broken] {
            (icon.with_text(&format!("{}: {state}", link.title())))
            @if first_broken == Some(link) { div.problem { (explanation) } }
            @else if outcome.state == LinkState::NotTested { div.quiet { (explanation) } }
        }
    }
}
