//! An account at an HTTP API that the user describes.

use super::accounts::{AccountFormat, AccountReader, FIELDS, parse_secret_reference};
use super::diagnostic::Diagnostic;
use super::key::declare_keys;
use super::layers::{ConfigTable, with_key_name};
use super::secret::SecretReference;
use super::table::read_value;
use super::value::{ConfigValue, LocatedValue};
use dynflare_net::BaseUrl;
use dynflare_net::http::Method;
use dynflare_net::http::header::HeaderName;
use dynflare_net::suggest;
use dynflare_provider::AccountSettings;
use dynflare_provider::custom_api::settings::{
    CustomApiReadRequest, CustomApiRequest, CustomApiSettings, SuccessCondition,
};
use dynflare_provider::custom_api::template::{CustomApiTemplate, WORDS};
use dynflare_provider::registry::ProviderInfo;
use std::collections::BTreeMap;

declare_keys! {
    /// The keys without a type belong to the request.
    pub(super) const KEYS;
    struct CustomApiTable;
    fn read(table, errors);

    body {
        visibility: Secret,
        description: "body of the request, with placeholders; their values are escaped for JSON or forms as needed",
    }
    contains: String {
        parse: parse_contains,
        description: "text that a successful response must contain",
    }
    headers { visibility: Secret, description: "table of HTTP headers, with placeholders" }
    method { description: "`DELETE`, `GET`, `PATCH`, `POST` (default) or `PUT`" }
    read: ConfigTable {
        parse: |value| {
            let entries = value.entries("read = { url = \"https://…\", pointer = \"/ip\" }")?.to_vec();
            Ok(ConfigTable { location: value.location.clone(), entries })
        },
        description: "request that reads the current value: a table with `url`, `method`, `headers`, `body` and \
            `pointer`, a JSON Pointer to the value",
    }
    secrets: Vec<(String, LocatedValue)> {
        parse: |value| value.named_values("secrets = { token = \"file:/etc/dynflare/token\" }"),
        visibility: Secret,
        description: "table of secrets for placeholders such as `{secret:KEY}`",
    }
    status: Vec<u16> {
        parse: parse_status,
        description: "HTTP status of a successful response, or a list (default: 200 to 299)",
    }
    url {
        description: "URL of the request that writes an address, with placeholders: \
            `https://dns.example.org/set?name={name}&ip={ip}`",
    }
}

/// The keys of `read`, sorted.
const READ_KEYS: [&str; 5] = ["body", "headers", "method", "pointer", "url"];

const METHODS: &[(&str, Method)] = &[
    ("DELETE", Method::DELETE),
    ("GET", Method::GET),
    ("PATCH", Method::PATCH),
    ("POST", Method::POST),
    ("PUT", Method::PUT),
];

pub(super) const FORMAT: (&ProviderInfo, AccountFormat) = (
    &dynflare_provider::custom_api::INFO,
    AccountFormat { keys: KEYS, secret_tables: Some(&["secrets"]), read, ..FIELDS },
);

fn read(account: &mut AccountReader<'_>) -> Option<AccountSettings> {
    let table = account.table;
    if !account.has_table() {
        let message = "the provider `http` requires a table `[providers.NAME]`";
        let hint =
            "add `[providers.NAME]` with `type = \"http\"`, and use NAME as the provider of the record";
        account.errors.push(table.error(message, hint));
        return None;
    }
    let errors = &mut *account.errors;
    let previous_errors = errors.len();
    let values = CustomApiTable::read(table, errors);
    let (secret_names, secret_values): (Vec<_>, Vec<_>) = values.secrets.into_iter().flatten().unzip();
    let parse = |value| {
        read_value("secrets", Some(value), |value| parse_secret_reference(value, "the secret"), errors)
    };
    let references: Vec<SecretReference> = secret_values.iter().filter_map(parse).collect();
    let write = parse_request(table, "", Method::POST, &secret_names, errors);
    if write.as_ref().is_some_and(|write| !uses_placeholder(write, &["ip", "value"])) {
        let message = "`url`: the request does not contain the address";
        let hint = "add `{ip}` or `{value}` to `url`, `headers` or `body`";
        errors.push(Diagnostic::error(message, table.location_of("url")).with_hint(hint));
    }
    let read = values.read.and_then(|table| parse_read_request(&table, &secret_names, errors));
    if errors.len() > previous_errors || !account.is_used {
        return None;
    }
    let mut secrets = BTreeMap::new();
    for (name, reference) in secret_names.into_iter().zip(references) {
        let reference = SecretReference { noun: format!("the secret `{name}`").into(), ..reference };
        let secret = account.read_credential(&reference).map_err(|error| with_key_name("secrets", error));
        secrets.insert(name, account.report(secret)?);
    }
    let success = SuccessCondition { status: values.status.unwrap_or_default(), contains: values.contains };
    let settings = CustomApiSettings { name: account.name.to_owned(), write: write?, success, read, secrets };
    Some(AccountSettings::Http(Box::new(settings)))
}

fn uses_placeholder(call: &CustomApiRequest, placeholders: &[&str]) -> bool {
    let headers = call.headers.iter().map(|(_, value)| value);
    headers.chain([&call.path]).chain(&call.body).any(|template| template.has(placeholders))
}

fn parse_read_request(
    table: &ConfigTable,
    secret_names: &[String],
    errors: &mut Vec<Diagnostic>,
) -> Option<CustomApiReadRequest> {
    errors.extend(table.unknown_keys("`read`", &READ_KEYS));
    let request = parse_request(table, "read.", Method::GET, secret_names, errors);
    if request.as_ref().is_some_and(|request| uses_placeholder(request, &["ip", "value", "ttl"])) {
        let message = "`read`: `{ip}`, `{value}` and `{ttl}` cannot be used to read the current value";
        errors.push(Diagnostic::error(message, &table.location));
    }
    let pointer = read_value("read.pointer", table.get("pointer"), parse_pointer, errors);
    Some(CustomApiReadRequest { request: request?, pointer })
}

fn parse_pointer(value: &LocatedValue) -> Result<String, Diagnostic> {
    let text = value.text()?;
    if text.is_empty() || text.starts_with('/') {
        return Ok(text.to_owned());
    }
    Err(Diagnostic::error("a JSON Pointer starts with `/`", &value.location)
        .with_hint("write it like `/records/0/address`"))
}

/// Parses the keys of a request. In messages, they have the prefix.
fn parse_request(
    table: &ConfigTable,
    prefix: &str,
    default_method: Method,
    secret_names: &[String],
    errors: &mut Vec<Diagnostic>,
) -> Option<CustomApiRequest> {
    let previous_errors = errors.len();
    let full_key = |key: &str| format!("{prefix}{key}");
    let method = read_value(&full_key("method"), table.get("method"), |value| value.one_of(METHODS), errors);
    if !table.has("url") {
        let hint = "add it, for example `url = \"https://dns.example.org/set?name={name}&ip={ip}\"`";
        errors.push(table.error(format!("`{prefix}url` is missing"), hint));
    }
    let target =
        read_value(&full_key("url"), table.get("url"), |value| parse_url(value, secret_names), errors);
    let parse_body = |value: &LocatedValue| parse_template(value.text()?, value, secret_names);
    let body = read_value(&full_key("body"), table.get("body"), parse_body, errors);
    let headers = parse_headers(&full_key("headers"), table, secret_names, errors);
    let (base, path) = target.filter(|_| errors.len() == previous_errors)?;
    Some(CustomApiRequest { method: method.unwrap_or(default_method), base, path, headers, body })
}

fn parse_headers(
    key: &str,
    table: &ConfigTable,
    secret_names: &[String],
    errors: &mut Vec<Diagnostic>,
) -> Vec<(HeaderName, CustomApiTemplate)> {
    let example = "headers = { Authorization = \"Bearer {secret:token}\" }";
    let entries =
        read_value(key, table.get("headers"), |value| value.entries(example).map(<[_]>::to_vec), errors);
    let parse = |name: &LocatedValue, value: &LocatedValue| {
        let parsed =
            name.text()?.parse().map_err(|_| Diagnostic::error("invalid header name", &name.location))?;
        let reference = parse_secret_reference(value, "the value of the header")?;
        Ok((parsed, parse_template(reference.text.expose(), value, secret_names)?))
    };
    let entries = entries.iter().flatten();
    entries
        .filter_map(|(name, value)| read_value(key, Some(value), |value| parse(name, value), errors))
        .collect()
}

/// Parses a URL that may have placeholders after the server's name.
fn parse_url(
    value: &LocatedValue,
    secret_names: &[String],
) -> Result<(BaseUrl, CustomApiTemplate), Diagnostic> {
    let text = value.text()?.trim();
    let start = text.find("://").map_or(0, |index| index + 3);
    let end = text[start..].find(['/', '?', '#']).map_or(text.len(), |index| start + index);
    if text[..end].contains('{') {
        let message = "placeholders are only allowed after the host name";
        return Err(Diagnostic::error(message, &value.location));
    }
    if text.contains('#') {
        return Err(Diagnostic::error("the URL cannot have a fragment (`#`)", &value.location));
    }
    let base: BaseUrl =
        text[..end].parse().map_err(|error| Diagnostic::error(format!("{error}"), &value.location))?;
    let is_invalid = |c: char| !c.is_ascii_graphic();
    if text[end..].contains(is_invalid) {
        return Err(Diagnostic::error(
            "spaces and non-ASCII characters must be percent-encoded",
            &value.location,
        ));
    }
    let path = if text[end..].is_empty() { "/" } else { &text[end..] };
    Ok((base, parse_template(path, value, secret_names)?))
}

fn parse_template(
    text: &str,
    value: &LocatedValue,
    secret_names: &[String],
) -> Result<CustomApiTemplate, Diagnostic> {
    let template = CustomApiTemplate::parse(text).map_err(|word| {
        let hint = suggest::nearest(&word, WORDS).map_or_else(
            || {
                let names: Vec<String> = WORDS.iter().map(|word| format!("`{{{word}}}`")).collect();
                format!("valid placeholders are {} and `{{secret:KEY}}`", names.join(", "))
            },
            |suggestion| format!("did you mean `{{{suggestion}}}`?"),
        );
        Diagnostic::error(format!("unknown placeholder `{{{word}}}`"), &value.location).with_hint(hint)
    })?;
    if let Some(unknown) =
        template.secrets().into_iter().find(|key| !secret_names.iter().any(|other| other == key))
    {
        let message = format!("unknown secret `{unknown}`");
        let hint = format!("add `{unknown} = \"file:…\"` to `secrets`");
        return Err(Diagnostic::error(message, &value.location).with_hint(hint));
    }
    Ok(template)
}

fn parse_status(value: &LocatedValue) -> Result<Vec<u16>, Diagnostic> {
    let items = match &value.value {
        ConfigValue::Integer(_) => vec![value.clone()],
        _ => value.items()?,
    };
    items
        .iter()
        .map(|item| item.integer(100..=599).map(|status| u16::try_from(status).unwrap_or(0)))
        .collect()
}

fn parse_contains(value: &LocatedValue) -> Result<String, Diagnostic> {
    match value.text()? {
        "" => Err(Diagnostic::error("the text is empty", &value.location)
            .with_hint("remove `contains` to accept every response")),
        text => Ok(text.to_owned()),
    }
}
