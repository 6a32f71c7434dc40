//! The pages that add names: the names, and if no account can update them, a provider and its
//! credentials.
//!
//! Each form repeats the earlier answers in hidden fields.

use crate::address_fields::{TYPES, source_field};
use crate::earlier_input::{check_kept_secrets, marker};
use crate::form::FormData;
use crate::layout::{
    AddStep, FormField, FormPage, FormPrompt, NOT_CHANGED, choice, is_empty, label,
};
use dynflare_config::{Environment, secret_from_prompt_answer};
use dynflare_edit::EditError;
use dynflare_edit::accounts::NewAccount;
use dynflare_edit::add::{
    self, AccountRefusal, AddAudience, AddError, AddOptions, Addition, MissingAccount,
};
use dynflare_edit::config_keys::is_reference;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::entries::{append_options, parse_address_types, split_records};
use dynflare_edit::providers::{self, asked_fields};
use dynflare_messages::explanation::Explanation;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::quote;
use dynflare_net::http_server::ServerResponse;
use dynflare_net::secret::Secret;
use dynflare_net::text::encoding::percent;
use dynflare_provider::name_servers::COMMON;
use dynflare_provider::registry::{self, FieldRequirement, FieldVisibility, ProviderInfo};
use dynflare_web_pages::page::{GUIDED_FIELD, hidden, prose};
use itertools::Itertools as _;
use maud::{Html, html};
use std::collections::BTreeMap;

/// The fields of the first page that later pages do not show.
const HIDDEN_FIELDS: [&str; 3] = [GUIDED_FIELD, "source", "types"];

/// Returns the new hostnames, or what the next page must ask. `options` has the answers from
/// the command line.
pub async fn answer(
    draft: ConfigDraft,
    mut options: AddOptions,
    page: &FormPage,
) -> Result<Addition, FormPrompt> {
    let form = &page.form;
    options.audience =
        if form.has(GUIDED_FIELD) { AddAudience::Person } else { AddAudience::Script };
    options.records = read_records(form);
    options.types = parse_address_types(form.text("types")).ok().or(options.types);
    if form.has("more_options") {
        return Err(ask(AddStep::Names, None));
    }
    if options.records.is_empty() {
        return Err(ask(AddStep::Names, blank_name(form)));
    }
    if form.has("other") {
        return Err(ask(AddStep::Provider, None));
    }

    // Without a provider, the accounts are tried again, because the user may have corrected the
    // name.
    if let Some(text) = form.get("provider").filter(|text| !text.trim().is_empty()) {
        let account = read_account(page, text)?;
        options.has_credentials = true;
        options.provider = Some(account.info);
        options.account = Some(account);
    }

    match add::prepare(draft.clone(), &options).await {
        Ok(addition) => Ok(addition),
        Err(AddError::NoAccount(missing)) if options.account.is_none() => {
            Err(ask_for_account(&draft, &options, &missing, page).await)
        }
        Err(AddError::NoAccount(missing)) => Err(FormPrompt::after_error(missing.error())),
        Err(AddError::Other(error)) => Err(FormPrompt::after_error(error)),
    }
}

fn ask(step: AddStep, problem: Option<Problem>) -> FormPrompt {
    FormPrompt { step: Some(step), problems: Vec::from_iter(problem), ..FormPrompt::default() }
}

/// Whether a form leaves the provider or all its credentials empty.
pub(super) fn lacks_new_account(form: &FormData) -> bool {
    let is_blank = |key| form.text(key).trim().is_empty();
    let has_no_credentials = |info| asked_fields(info).all(|field| is_blank(field.key));

    let provider = providers::find(form.text("provider"));
    let lacks_account = is_blank("provider")
        || (form.has("has_credentials") && provider.is_ok_and(has_no_credentials));
    lacks_account && !form.has("other")
}

/// The error for a field that only has spaces or commas. The setup starts with an empty one.
fn blank_name(form: &FormData) -> Option<Problem> {
    let problem = Problem::error("the hostname is empty")
        .with_hint("enter the full hostname, such as `home.example.org`");
    (!form.text("names").is_empty()).then_some(problem)
}

/// The entered names, each with the chosen options.
fn read_records(form: &FormData) -> Vec<String> {
    let mut records = split_records(form.text("names").split_whitespace().map(without_url));
    for key in ["proxied", "source"] {
        if form.text(key).is_empty() {
            continue;
        }

        let value = percent(form.text(key)).replace("%3A", ":");
        append_options(&mut records, &format!("{key}={value}"));
    }
    records
}

/// The new account at this provider, or the request for what is missing or invalid.
fn read_account(page: &FormPage, provider: &str) -> Result<NewAccount, FormPrompt> {
    let info = providers::find(provider)
        .map_err(|reason| ask(AddStep::Provider, Some(Problem::error(reason))))?;
    if !page.form.has("has_credentials") {
        return Err(ask(AddStep::Credentials(info), None));
    }

    let values = read_credentials(page, "", info).map_err(FormPrompt::after_error)?;
    Ok(NewAccount { info, values })
}

/// Asks for a provider or its credentials, because no account can update a name.
async fn ask_for_account(
    draft: &ConfigDraft,
    options: &AddOptions,
    missing: &MissingAccount,
    page: &FormPage,
) -> FormPrompt {
    // A further domain is a normal step, and not a problem.
    let names = missing.names.iter().join(" or ");
    let refusal = options.needs_new_account.then(|| {
        format!(
            "The saved credentials are not allowed to update {names}. Check the spelling, and \
             whether the hostname exists at the provider. If you have corrected that or their \
             permissions, continue without entering new ones."
        )
    });
    let similar = add::similar_name(draft, &missing.name).map(|similar| {
        format!("Did you mean `{similar}`? If so, correct the hostname below, and continue.")
    });
    let has_failed = refusal.is_some() || missing.refusals.iter().any(|one| !one.lacks_zone);
    let notes = html! {
        (failed_accounts(page, missing))
        @if has_failed { p { (NOT_CHANGED) "." } }
        @for note in missing.zone_note().iter().chain(&refusal).chain(&similar)
            { p { (prose(note)) } }
    };

    let provider = match missing.provider {
        Some(info) => Some(info),
        None if similar.is_some() => None,
        None => add::suggest_provider(draft, &missing.names).await,
    };
    FormPrompt { notes, ..ask(provider.map_or(AddStep::Provider, AddStep::Credentials), None) }
}

/// The empty form, or the one with the answers in a link.
pub(super) fn first_page(page: &FormPage) -> ServerResponse {
    names_page(page, &[])
}

/// The page for a prompt, with the answers of the form that has led to it.
pub fn render(prompt: &FormPrompt, page: &FormPage) -> ServerResponse {
    let FormPrompt { problems, notes, has_rejected_secrets, step } = prompt;
    let mut page = FormPage { has_rejected_secrets: *has_rejected_secrets, ..page.clone() };

    match step.unwrap_or_else(|| last_step(&page.form)) {
        AddStep::Names => names_page(&page, problems),
        AddStep::Provider => provider_page(&page, problems, notes),
        AddStep::Credentials(info) => {
            // The fields only offer the secrets that were entered for this provider.
            page.form.set("provider", info.id);
            credentials_page(&page, info, problems, notes)
        }
    }
}

/// The page that has all answers of a form.
fn last_step(form: &FormData) -> AddStep {
    match providers::find(form.text("provider")) {
        Ok(info) if !form.text("provider").trim().is_empty() => AddStep::Credentials(info),
        _ => AddStep::Names,
    }
}

/// The host of an address that was copied from the browser. Any other text stays as it is.
fn without_url(text: &str) -> &str {
    let Some(rest) = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://")) else {
        return text;
    };

    // An update URL or a list has other names than its first host.
    if rest.trim_end_matches(',').contains(['@', '?', ',']) {
        return text;
    }
    rest.split(['/', ':', '#']).next().unwrap_or(rest)
}

/// The accounts that may have the name, but do not work.
fn failed_accounts(page: &FormPage, missing: &MissingAccount) -> Html {
    html! {
        @for refusal in missing.refusals.iter().filter(|refusal| !refusal.lacks_zone) {
            div.problem {
                (page.frame.explanation(&explain_refusal(refusal), None))
            }
        }
    }
}

fn explain_refusal(AccountRefusal { account, error, .. }: &AccountRefusal) -> Explanation {
    let cause = error.problems().iter().map(Problem::sentence).join("; ");
    if !matches!(error, EditError::Denied(_)) {
        let short_cause = Some(format!("the account `{account}` cannot update this hostname"));
        return Explanation { cause, short_cause, hint: None };
    }

    let command = format!("run `dynflare login {}`", quote(account));
    let advice = error.problems().into_iter().filter_map(|one| one.explanation.hint).join("; ");
    let hint = Hint::from("if the hostname belongs to this account, replace its credentials first")
        .and_command(command, HintAction::LogIn(account.clone()))
        .with_detail(advice);
    let short_cause = Some(format!("the credentials of the account `{account}` were rejected"));
    Explanation { cause, short_cause, hint: Some(hint) }
}

fn names_field(page: &FormPage, has_focus: bool) -> Html {
    let hint = "the full hostname, such as `home.example.org`; separate several with commas";
    page.field(&FormField::plain("names", "Hostname", hint), has_focus)
}

fn proxy_field(page: &FormPage) -> Html {
    let label = "Hide my IP address behind Cloudflare's proxy";
    choice("checkbox", "proxied", "true", page.form.has("proxied"), label)
}

fn names_page(page: &FormPage, problems: &[Problem]) -> ServerResponse {
    let types = [&[("", "Automatic")], &TYPES[..]].concat();
    let fields = html! {
        (names_field(page, problems.is_empty()))
        (hidden(GUIDED_FIELD, "true"))
        (proxy_field(page))
        @if !page.form.text("names").is_empty() {
            p.quiet { "A hostname that already uses the proxy keeps it." }
        }
        details open[!page.form.text("source").is_empty()] {
            summary { "Choose which IP address to use" }
            div.fields {
                (source_field(page))
                (page.select("types", "IP versions", &types))
            }
        }
        button.primary { (submit_label(page, "Continue")) }
    };
    page.respond("Which hostname should point to this machine?", problems, &page.form(&fields))
}

/// The setup always has a further page, but a daemon may publish the hostname at once.
fn submit_label(page: &FormPage, in_setup: &'static str) -> &'static str {
    if page.frame.is_for_owner() { "Add the hostname" } else { in_setup }
}

/// The answers of the first page. The name and the proxy stay visible, because either can be why
/// the hostname was refused.
fn earlier_answers(page: &FormPage, notes: &Html) -> Html {
    html! {
        (notes)
        (names_field(page, false))
        @if page.form.has("proxied") { (proxy_field(page)) }
        @for name in HIDDEN_FIELDS {
            @if let Some(value) = page.form.get(name) { (hidden(name, value)) }
        }
    }
}

fn has_message(problems: &[Problem], notes: &Html) -> bool {
    !problems.is_empty() || !is_empty(notes)
}

fn provider_page(page: &FormPage, problems: &[Problem], notes: &Html) -> ServerResponse {
    let mut all = providers::all();
    all.sort_by_key(|info| info.name.to_lowercase());
    let mut offered = providers::similar(page.form.text("provider"));
    if offered.is_empty() || page.form.text("provider").is_empty() || page.form.has("other") {
        offered = COMMON.into_iter().filter_map(registry::find).collect();
    }

    // A user who has gone back need not choose again.
    let earlier = page.earlier.answer_to("provider").filter(|_| !page.form.has("other"));
    let chosen = earlier.and_then(|form| providers::find(form.text("provider")).ok());

    let fields = html! {
        (earlier_answers(page, notes))
        (marker("provider", "provider"))
        div.field {
            label for="provider" { "DNS provider" }
            p.quiet #provider-hint { "The company where you manage the domain's DNS records. \
                                      Choose it below, or type a few letters." }
            input type="text" #provider name="provider" list="providers"
                value=[chosen.map(|info| info.name)]
                autofocus[!has_message(problems, notes)]
                autocomplete="off"
                autocapitalize="none" spellcheck="false" aria-describedby="provider-hint";
            datalist #providers { @for info in &all { option value=(info.name) {} } }
        }
        // The first button is the one that the Enter key presses.
        button.primary { "Continue" }
        div.buttons {
            @for info in offered {
                button.secondary name="provider" value=(info.id) { (info.name) }
            }
        }
        details {
            summary { "Show all " (all.len()) " providers" }
            ul.choices {
                @for info in &all {
                    li { button.link name="provider" value=(info.id) { (info.name) } }
                }
            }
        }
    };
    page.respond("Who hosts the DNS for this domain?", problems, &page.form(&fields))
}

fn credentials_page(
    page: &FormPage,
    info: &ProviderInfo,
    problems: &[Problem],
    notes: &Html,
) -> ServerResponse {
    let fields = html! {
        (earlier_answers(page, notes))
        (hidden("provider", info.id))
        (hidden("has_credentials", "true"))
        (credential_fields(page, "", info, !has_message(problems, notes)))
        button.primary { (submit_label(page, "Check and continue")) }
        p { button.link name="other" value="true" { "Choose another provider" } }
        @if page.status.as_ref().is_some_and(|data| !data.status.borrow().records.is_empty()) {
            p { button.link name="provider" value="" { "Try my saved credentials again" } }
        }
    };
    page.respond(&format!("Connect to {}", info.name), problems, &page.form(&fields))
}

/// The fields of an account. Their names start with `prefix`.
pub(super) fn credential_fields(
    page: &FormPage,
    prefix: &str,
    info: &ProviderInfo,
    has_focus: bool,
) -> Html {
    let (url, action) = match info.credential_page {
        Some(url) => (url, "Create"),
        None => (info.docs, "Read where to find"),
    };
    html! {
        p {
            (action) " the credentials at " a href=(url) target="_blank" rel="noreferrer"
                { (info.name) " (new tab)" }
            ", then paste them here."
        }
        @for (index, field) in asked_fields(info).enumerate() {
            @let label = label(field.key, field.requirement == FieldRequirement::Required);
            @let name = format!("{prefix}{}", field.key);
            (page.field(&FormField {
                name: &name, label: &label, hint: field.description, visibility: field.visibility
            }, has_focus && index == 0))
        }
    }
}

/// The values of [`credential_fields`], without what was copied by mistake.
pub(super) fn read_credentials(
    page: &FormPage,
    prefix: &str,
    info: &ProviderInfo,
) -> Result<BTreeMap<String, String>, EditError> {
    check_kept_secrets(&page.form, prefix)?;

    let mut values = BTreeMap::new();
    for field in asked_fields(info) {
        let mut value = page.form.text(&format!("{prefix}{}", field.key)).trim().to_owned();
        let head = format!("cannot use the field “{}”", label(field.key, true));
        let error = |cause: &str| EditError::usage(&head, cause, None);
        if is_reference(&value) {
            return Err(error("enter the value itself, not a file or a program"));
        }
        if value.is_empty() {
            if field.requirement == FieldRequirement::Required {
                return Err(error("it is empty"));
            }
            continue;
        }

        if field.visibility == FieldVisibility::Secret {
            let answer = Secret::new(value);
            let origin = ("the value", "the form");
            let cleaned =
                secret_from_prompt_answer(&answer, origin, field.lines, &Environment::default());
            let (secret, _) = cleaned.map_err(|invalid| error(invalid.message()))?;
            value = String::from(secret.expose());
        }
        values.insert(field.key.to_owned(), value);
    }
    Ok(values)
}
