//! The fields for a new notification target.

use crate::earlier_input::check_kept_secrets;
use crate::layout::{FormField, FormPage, choice, label};
use dynflare_config::ConfigEditor;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::{EditError, notifications};
use dynflare_notification_services::kinds::{
    ChannelField, ChannelFieldKind, ChannelFieldRequirement, ChannelKind, ChannelPurpose,
    ChannelTransport, KINDS,
};
use dynflare_provider::registry::FieldVisibility;
use dynflare_report::words::capitalize;
use maud::{Html, html};
use toml_edit::Value;

/// The choice that takes the same URLs as `dynflare notify add`, and the name of its field.
const URL: &str = "url";

/// The name of the checkbox that selects [`PROBLEM_EVENTS`].
const ONLY_PROBLEMS: &str = "only_problems";

/// The value of `on` that leaves out the changes.
const PROBLEM_EVENTS: [&str; 4] = ["failing", "recovered", "refused", "config"];

/// The kinds that the form offers. A program can only be set up in the configuration file.
fn kinds() -> impl Iterator<Item = &'static ChannelKind> {
    KINDS.iter().filter(|kind| !matches!(kind.transport, ChannelTransport::Program))
}

fn is_required(field: &ChannelField) -> bool {
    field.requirement == ChannelFieldRequirement::Required
}

/// The fields of a kind: the required ones first.
fn fields(kind: &'static ChannelKind) -> impl Iterator<Item = &'static ChannelField> {
    // The other optional fields have good defaults.
    let optional: &[&str] = match kind.name {
        "mail" | "mqtt" => &["username", "password"],
        "ntfy" => &["base_url", "token", "username", "password"],
        _ => &[],
    };
    let optional =
        optional.iter().filter_map(|key| kind.fields.iter().find(|field| field.key == *key));
    kind.fields.iter().filter(|field| is_required(field)).chain(optional)
}

/// The description of a field, without what only applies to the configuration file.
fn description(kind: &ChannelKind, field: &ChannelField) -> &'static str {
    match (kind.name, field.key) {
        ("mail", "server") => "such as `smtp.example.org` or `smtp.example.org:465`",
        ("mail", "to") => "the recipients, separated by commas",
        ("mqtt", "server") => "such as `192.168.1.10`, or `broker.example.org:8883` for TLS",
        ("ntfy", "base_url") => "only needed if you host ntfy yourself",
        ("ntfy", "topic") => "the topic or its URL; anyone who knows it can read the messages",
        ("telegram", "chat_id") => "the numeric ID of the chat, or the `@name` of a channel",
        _ => field.description,
    }
}

/// A choice of services. The fields of a service are only visible while it is selected.
pub fn render(page: &FormPage, offers_none: bool) -> Html {
    let selected = page.form.text("notify");
    // The name of the service ntfy is in lower case, but not descriptions such as "e-mail (SMTP)".
    let title = |kind: &ChannelKind| {
        if kind.title.contains(' ') { capitalize(kind.title) } else { kind.title.to_owned() }
    };
    let mut kinds: Vec<&ChannelKind> = kinds().collect();
    kinds.sort_by_key(|kind| kind.title.to_lowercase());

    let url_field = FormField {
        name: URL,
        label: "Notification URL",
        hint: "a URL for Apprise or Shoutrrr, such as `ntfy://TOPIC`",
        visibility: FieldVisibility::Secret,
    };
    let only_problems = page.form.has(ONLY_PROBLEMS);

    html! {
        fieldset {
            legend { "Where should notifications go?" }
            div.targets {
                @if offers_none { (choice("radio", "notify", "", selected.is_empty(), "None")) }
                @for kind in kinds {
                    div.target {
                        (choice("radio", "notify", kind.name, selected == kind.name, &title(kind)))
                        div.settings { (render_fields(page, kind)) }
                    }
                }
                div.target {
                    (choice("radio", "notify", URL, selected == URL, "Paste a URL"))
                    div.settings { (page.field(&url_field, false)) }
                }
            }
            (choice("checkbox", ONLY_PROBLEMS, "on", only_problems, "Only problems and recoveries"))
        }
    }
}

/// The fields of a service. The optional ones are folded, unless the user has filled one in.
fn render_fields(page: &FormPage, kind: &'static ChannelKind) -> Html {
    let name = |field: &ChannelField| format!("{}.{}", kind.name, field.key);
    let render = |field: &ChannelField| {
        let form_field = FormField {
            name: &name(field),
            label: &label(field.key, is_required(field)),
            hint: description(kind, field),
            visibility: field.kind.visibility(),
        };

        // The topic is typed visibly, because the user must enter the same one in the app.
        if field.key == "topic" {
            page.field_of_type(&form_field, "text", false)
        } else {
            page.field(&form_field, false)
        }
    };

    let (required, optional): (Vec<_>, Vec<_>) = fields(kind).partition(|field| is_required(field));
    let has_answer = optional.iter().any(|field| !page.form.text(&name(field)).is_empty());
    let summary = if kind.name == "ntfy" { "Your own server or login" } else { "Login" };

    html! {
        @for field in required { (render(field)) }
        @if !optional.is_empty() {
            details.optional open[has_answer] {
                summary { (summary) }
                @for field in optional { (render(field)) }
            }
        }
    }
}

/// The keys and values of the table for a kind. `answer` returns the text for a key.
fn table<'a>(
    kind: &'static ChannelKind,
    answer: impl Fn(&str) -> &'a str,
) -> Result<String, String> {
    let mut table = ConfigEditor::default();
    for field in fields(kind) {
        match (answer(field.key).trim(), field.kind) {
            ("", _) if is_required(field) => {
                return Err(format!(
                    "{} requires the field “{}”: {}",
                    kind.title,
                    label(field.key, true),
                    description(kind, field)
                ));
            }
            ("", _) => {}
            (text, ChannelFieldKind::List(_)) => {
                table.set(&[field.key], text.split(',').map(str::trim).collect::<Value>());
            }
            (text, _) => table.set(&[field.key], text),
        }
    }

    let server = answer("server").trim();
    match kind.name {
        "mail" if server.ends_with(":465") => table.set(&["security"], "tls"),
        "mqtt" if server.ends_with(":8883") => table.set(&["security"], "tls"),
        "ntfy" => split_topic_url(&mut table, answer("topic").trim(), answer("base_url").trim())?,
        "telegram" => {
            table.set(&["chat_id"], answer("chat_id").trim().trim_matches(['"', '\'', '“', '”']));
        }
        _ => {}
    }
    Ok(table.to_string())
}

/// Sets the server and the topic if the topic is a URL, which ntfy's apps show without `https://`.
fn split_topic_url(table: &mut ConfigEditor, topic: &str, base_url: &str) -> Result<(), String> {
    let (scheme, rest) = topic.split_once("://").unwrap_or(("https", topic));
    let (server, name) = match rest.trim_end_matches('/').rsplit_once('/') {
        Some((server, name)) if !server.is_empty() => (format!("{scheme}://{server}"), name),
        _ if topic.contains('/') => {
            return Err("the URL needs a server and a topic, as in `ntfy.sh/TOPIC`".to_owned());
        }
        _ => return Ok(()),
    };

    if !base_url.is_empty() && base_url.trim_end_matches('/') != server {
        return Err("the topic's URL and the base URL name different servers".to_owned());
    }
    table.set(&["base_url"], server);
    table.set(&["topic"], name);
    Ok(())
}

/// Adds the chosen targets, sends a test message to them, and returns their names. A URL can
/// describe several ones.
pub async fn add_targets(
    edit: &mut PreparedEdit,
    page: &FormPage,
) -> Result<Vec<String>, EditError> {
    let choice = page.form.text("notify");
    let answer = |key: &str| page.form.text(&format!("{choice}.{key}"));
    check_kept_secrets(&page.form, &format!("{choice}."))?;

    let names = match kinds().find(|kind| kind.name == choice) {
        Some(kind) => {
            if let Some(url) = pasted_url(kind, answer)? {
                add_urls(edit, url, page)?
            } else {
                let table = table(kind, answer).map_err(|cause| refusal(&cause))?;
                vec![add_table(edit, kind.name, table, page)?]
            }
        }
        None if choice == URL => add_urls(edit, page.form.text(URL), page)?,
        None => return Err(refusal("choose where notifications should go")),
    };

    notifications::test_new(edit, &names).await?;
    Ok(names)
}

/// A URL such as `ntfy://TOPIC` that the user has pasted into a field of its service.
fn pasted_url<'a>(
    kind: &'static ChannelKind,
    answer: impl Fn(&str) -> &'a str,
) -> Result<Option<&'a str>, EditError> {
    let is_notification_url = |text: &&str| {
        let scheme = text.trim().split_once("://").map(|(scheme, _)| scheme.to_lowercase());
        scheme.is_some_and(|scheme| scheme != "http" && scheme != "https")
    };
    let url = [answer("topic"), answer("webhook_url")].into_iter().find(is_notification_url);

    let filled_fields = fields(kind).filter(|field| !answer(field.key).trim().is_empty());
    if url.is_some() && filled_fields.count() > 1 {
        return Err(refusal("this URL contains all settings, so leave the other fields empty"));
    }
    Ok(url)
}

fn add_urls(
    edit: &mut PreparedEdit,
    urls: &str,
    page: &FormPage,
) -> Result<Vec<String>, EditError> {
    let mut names = Vec::new();
    for table in notifications::parse_urls(urls)? {
        edit.note_all(table.remarks);
        names.push(add_table(edit, table.kind, table.toml, page)?);
    }
    Ok(names)
}

/// Adds a target with the events and the name that the user has chosen.
fn add_table(
    edit: &mut PreparedEdit,
    kind: &str,
    mut table: String,
    page: &FormPage,
) -> Result<String, EditError> {
    if page.form.has(ONLY_PROBLEMS) {
        if kinds().any(|known| known.name == kind && known.purpose == ChannelPurpose::Pings) {
            edit.note("a monitor gets a ping after every update check, not only after problems");
        } else {
            table = select_problems(&table)?;
        }
    }
    notifications::add(edit, kind, table, page.form.text("label"))
}

fn select_problems(table: &str) -> Result<String, EditError> {
    let mut table =
        ConfigEditor::parse(table).ok_or_else(|| refusal("its settings are invalid"))?;
    if table.get(&["on"]).is_some() {
        return Err(refusal("select the events either with `on` in the URL or with the checkbox"));
    }

    table.set(&["on"], Value::from_iter(PROBLEM_EVENTS));
    Ok(table.to_string())
}

fn refusal(cause: &str) -> EditError {
    EditError::usage("cannot add the notification target", cause, None)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::earlier_input::EarlierInput;
    use crate::form::FormData;
    use dynflare_config::SecretsToRead;
    use dynflare_config::{ConfigArguments, Environment};
    use dynflare_edit::draft::ConfigDraft;
    use dynflare_edit::providers::{self, asked_fields};
    use itertools::Itertools as _;

    /// The fields that name no server. A region only chooses among the provider's own. A new field
    /// belongs either here or in `SERVER_KEYS`.
    const OTHER_KEYS: &str = "\
        access_key access_key_id access_key_secret access_token account account_id account_name \
        api_id api_key api_password api_secret api_user application_credential_id \
        application_key application_secret auth_id chat_id client_id client_ip client_secret \
        client_token consumer_key customer_number email fingerprint folder_id from iam_token key \
        key_id login master_id password project_id record region resource_group room_id secret \
        secret_access_key secret_api_key secret_id secret_key security_token service_account_key \
        session_token sub_auth_id sub_auth_user subscription_id tenancy_ocid tenant_id to token \
        token_id totp_secret tunnel user user_id user_key user_ocid username";

    /// The keys of each form for an account or a notification target, and which ones are secret.
    fn all_forms() -> Vec<Vec<(&'static str, bool)>> {
        let mut forms = Vec::new();
        for info in providers::all() {
            let fields = asked_fields(info).map(|field| (field.key, field.visibility));
            forms.push(fields.collect_vec());
        }
        for kind in kinds() {
            forms
                .push(fields(kind).map(|field| (field.key, field.kind.visibility())).collect_vec());
        }

        let with_flag = |(key, visibility)| (key, visibility == FieldVisibility::Secret);
        forms.into_iter().map(|fields| fields.into_iter().map(with_flag).collect()).collect()
    }

    #[test]
    fn every_field_that_names_a_server_drops_the_kept_secrets_and_no_other_does() {
        let mut wrong = Vec::new();
        for fields in all_forms() {
            let secrets = fields.iter().filter(|(_, is_secret)| *is_secret);
            let pairs = secrets.cartesian_product(&fields).filter(|(one, other)| one != other);

            for (&(secret, _), &(key, _)) in pairs {
                let first = format!("0.{key}=https://a.example/x&0.{secret}=first");
                let second =
                    format!("0.{key}=https://b.example/x&0.{secret}=&kept.0.{secret}=true");
                let mut input = EarlierInput::default();
                input.note(&mut FormData::parse(&first));
                let mut form = FormData::parse(&second);
                input.note(&mut form);

                let is_kept = form.text(&format!("0.{secret}")) == "first";
                assert_eq!(check_kept_secrets(&form, "0.").is_ok(), is_kept, "{key}");
                if is_kept != OTHER_KEYS.split(' ').any(|other| other == key) {
                    wrong.push(key);
                }
            }
        }
        assert_eq!(wrong.into_iter().sorted().dedup().collect_vec(), [""; 0]);
    }

    /// An acceptable value for every field of the form.
    fn example(key: &str) -> &'static str {
        match key {
            "base_url" | "ping_url" | "webhook_url" => "https://notify.example.org/",
            "from" => "Dynflare <dynflare@example.org>",
            "room_id" => "!room:example.org",
            "server" => "mail.example.org",
            "to" => "a@example.org, b@example.org",
            "chat_id" | "username" => "a \"quoted\" value",
            _ => "s3cret",
        }
    }

    #[test]
    fn every_kind_results_in_a_valid_table_without_secrets() {
        assert!(kinds().count() > 8 && kinds().all(|kind| kind.name != "program"));
        for kind in kinds() {
            let path = "/nonexistent/dynflare.toml".into();
            let mut draft =
                ConfigDraft::new(path, &Environment::default(), &ConfigArguments::default());
            draft.is_for_browser = true;
            let mut edit = PreparedEdit::new(draft);
            let is_excluded = |key: &str| kind.name == "ntfy" && key == "token";
            let answer = |key: &str| if is_excluded(key) { "" } else { example(key) };
            notifications::add(&mut edit, kind.name, table(kind, answer).expect("all values"), "")
                .expect("a target");
            let text = edit.draft.file.to_string();
            let settings = edit.draft.settings(SecretsToRead::Notifications).expect(&text);
            assert_eq!(
                settings.notify[kind.name].values.len(),
                fields(kind).filter(|field| !is_excluded(field.key)).count(),
                "{text}"
            );
            assert!(
                edit.draft.secrets.iter().all(|(_, secret)| !text.contains(secret.expose())),
                "{text}"
            );
        }
    }

    #[test]
    fn takes_values_as_people_paste_them() {
        for (kind, answers, expected) in [
            ("mail", "from=a&to=b&server=mail.example.org:465", Ok("security = \"tls\"")),
            ("mqtt", "server=broker.example.org:8883", Ok("security = \"tls\"")),
            ("telegram", "token=a&chat_id=\"-1001\"", Ok("chat_id = \"-1001\"")),
            ("ntfy", "topic=https://ntfy.sh/home/", Ok("topic = \"home\"")),
            ("ntfy", "topic=example.org/ntfy/home", Ok("base_url = \"https://example.org/ntfy\"")),
            ("ntfy", "topic=https://ntfy.sh", Err("needs a server and a topic")),
            ("ntfy", "topic=ntfy.sh/home&base_url=https://example.org", Err("different servers")),
        ] {
            let form = FormData::parse(answers);
            let kind = kinds().find(|other| other.name == kind).expect("a kind");
            match (table(kind, |key| form.text(key)), expected) {
                (Ok(text), Ok(part)) | (Err(text), Err(part)) => {
                    assert!(text.contains(part), "{text}");
                }
                (result, _) => panic!("{answers}: {result:?}"),
            }
        }
    }

    #[test]
    fn names_a_missing_value() {
        let discord = kinds().find(|kind| kind.name == "discord").expect("a kind");
        let expected =
            "Discord requires the field “Webhook URL”: the URL of the channel's webhook (a secret)";
        assert_eq!(table(discord, |_| " "), Err(expected.to_owned()));
    }
}
