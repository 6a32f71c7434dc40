//! The page of the accounts: their names, whether they work, and the forms for new credentials.

use crate::add::{credential_fields, read_credentials};
use crate::form::FormData;
use crate::layout;
use crate::layout::FormPage;
use crate::page_task::PageTask;
use dynflare_edit::accounts::{self, NewAccount};
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::{EditError, login, removal};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server::ServerResponse;
use dynflare_provider::registry::ProviderInfo;
use dynflare_report::status::{RecordState, RecordStatus};
use dynflare_report::words::join_some;
use dynflare_web_pages::page::{PageRoute, StatusIcon, text};
use itertools::Itertools as _;
use maud::{Html, html};
use std::collections::BTreeMap;

pub(super) fn render(
    draft: &ConfigDraft,
    page: &FormPage,
    problems: &[Problem],
) -> Result<ServerResponse, EditError> {
    let all = accounts::all(draft)?;
    let with_forms = login::accounts(draft)?;
    let settings = draft.settings_without_secrets()?;
    let unused = removal::unused_accounts(draft)?;
    let status = page.status.as_ref().map_or_default(|data| data.status.borrow().clone());

    let chosen = page.form.text("account");
    let mut page = page.clone();
    if !page.is_submitted {
        page.form = saved_plain_values(draft, &with_forms);
    }

    // A link from a problem leads to the form of its account, which comes first.
    let content = html! {
        @if all.is_empty() {
            p.card.panel {
                "You have not connected a DNS provider yet. "
                a href=(PageRoute::Add.address()) { "Add a hostname" } " to connect one."
            }
        }
        @for (account, info) in all.iter().sorted_by_key(|(account, _)| *account != chosen) {
            @let records = status.records.iter().filter(
                |record| record.record.account == *account
            ).collect_vec();
            @let names =
                settings.all_records().filter(
                    |record| record.account == *account
                ).map(|record| record.name().as_str());
            @let names = names.chain(
                records.iter().map(|record| record.record.name.as_str())
            ).unique().collect_vec();
            @let form_index = with_forms.iter().position(|(other, _)| other == account);

            div.card.panel {
                h2 { (info.name) @if account != info.id { " " small { (text(account)) } } }
                (render_state(&records, &page))
                @if !names.is_empty() { p.quiet { (text(&join_some(&names))) } }
                @if draft.has_only_variables() {
                    @let step = draft.credentials_step(info);
                    (layout::note(&format!("to replace the credentials, {step}")))
                } @else if let Some(index) = form_index {
                    (render_form(&page, index, account, info, account == chosen, problems))
                }
                @if unused.contains(account) && !draft.has_only_variables() {
                    (page.form(&html! {
                        button.secondary.danger name="remove" value=(account) {
                            "Remove this account"
                        }
                    }))
                }
            }
        }
    };
    Ok(page.respond_with_boxes("Accounts", problems, &content))
}

/// Whether the provider has accepted the last requests for these records. Other problems say
/// nothing about the account.
fn render_state(records: &[&RecordStatus], page: &FormPage) -> Html {
    let has_failed = |record: &&&RecordStatus| {
        matches!(record.state, RecordState::Failed | RecordState::Unconfirmed)
    };
    let failure = records.iter().find(has_failed);
    let is_working = records.iter().any(|record| record.condition().is_accepted());

    let (icon, state) = match (failure, is_working) {
        (Some(_), true) => (StatusIcon::Bad, "Updates fail for some hostnames"),
        (Some(_), false) => (StatusIcon::Bad, "Updates fail"),
        (None, true) => (StatusIcon::Good, "No problems"),
        (None, false) if records.is_empty() => {
            (StatusIcon::Waiting, "No hostname uses this account")
        }
        (None, false) => (StatusIcon::Waiting, "Not used in the last update check"),
    };
    html! {
        p { (icon.with_text(state)) }
        @if let Some(explanation) = failure.and_then(|record| record.explain_problems().next()) {
            (page.frame.explanation(&Explanation { hint: None, ..explanation }, None))
        }
    }
}

/// The form for new credentials. `index` makes the names of its fields unique on the page.
fn render_form(
    page: &FormPage,
    index: usize,
    account: &str,
    info: &ProviderInfo,
    is_open: bool,
    problems: &[Problem],
) -> Html {
    let fields = html! {
        (credential_fields(page, &format!("{index}."), info, is_open && problems.is_empty()))
        button.primary name="account" value=(account) { "Check and save" }
        p.remark { "Dynflare tests the new credentials before it saves them, and tells you if it \
                    could not test write access." }
    };
    html! { details open[is_open] { summary { "Replace the credentials" } (page.form(&fields)) } }
}

/// The answers that need not be typed again, such as the server.
fn saved_plain_values(draft: &ConfigDraft, accounts: &[(String, &ProviderInfo)]) -> FormData {
    let mut answers = Vec::new();
    for (index, (account, info)) in accounts.iter().enumerate() {
        for (key, saved) in login::saved_plain_values(draft, account, info) {
            answers.push((format!("{index}.{key}"), saved));
        }
    }
    FormData::from(answers)
}

pub(super) async fn change(draft: ConfigDraft, page: &FormPage) -> Result<PageTask, EditError> {
    let return_address = page.return_address(PageRoute::Accounts.address());
    if let Some(account) = page.form.get("remove") {
        let mut edit = PreparedEdit::new(draft);
        removal::forget_accounts(&mut edit, &[account.to_owned()])?;
        return Ok(PageTask::new(edit, return_address));
    }

    let mut accounts = login::accounts(&draft)?.into_iter().enumerate();
    let found = accounts.find(|(_, (account, _))| account == page.form.text("account"));
    let Some((index, (account, info))) = found else {
        return Err(EditError::usage("cannot save", "there is no such account", None));
    };

    let values = read_credentials(page, &format!("{index}."), info)?;
    let edit =
        login::replace(draft, &account, NewAccount { info, values }, BTreeMap::new()).await?;
    Ok(PageTask::new(edit, return_address))
}
