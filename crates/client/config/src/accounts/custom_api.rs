//! An account at an HTTP API that the user describes.

use crate::accounts::{AccountFormat, AccountReader, FIELDS};
use crate::keys::key::declare_keys;
use crate::keys::reader::ConfigReader;
use crate::secrets::secret::SecretReference;
use crate::values::diagnostic::Diagnostic;
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
use dynflare_net::BaseUrl;
use dynflare_net::http::Method;
use dynflare_net::http::header::HeaderName;
use dynflare_net::text::suggest;
use dynflare_net::text::url_parts::UrlParts;
use dynflare_provider::AccountSettings;
use dynflare_provider::custom_api::INFO;
use dynflare_provider::custom_api::settings::{
    CustomApiReadRequest, CustomApiRequest, CustomApiSettings, SuccessCondition,
};
use dynflare_provider::custom_api::template::{CustomApiTemplate, WORDS};
use itertools::Itertools;
use std::collections::BTreeMap;

declare_keys! {
    /// The keys without a type belong to the request.
    pub(super) const KEYS;
    struct CustomApiTable;
    fn read(table, reader);

    body {
        visibility: Secret,
        description: "body of the request, with placeholders; their values are escaped for JSON or \
                      forms as needed",
    }
    contains: String {
        parse: parse_contains,
        description: "text that a successful response must contain",
    }
    headers { visibility: Secret, description: "table of HTTP headers, with placeholders" }
    method { description: "`DELETE`, `GET`, `PATCH`, `POST` (default) or `PUT`" }
    read: ConfigTable {
        parse: |value| {
            let entries = value.entries("read = { url = \"https://…\", pointer = \"/ip\" }")?;
            Ok(ConfigTable { location: value.location.clone(), entries })
        },
        description: "request that reads the current value: a table with `url`, `method`, \
                      `headers`, `body` and `pointer`, a JSON Pointer to the value",
    }
    secrets: Vec<TableEntry> {
        parse: |value| value.entries("secrets = { token = \"file:/etc/dynflare/token\" }"),
        visibility: Secret,
        description: "table of secrets for placeholders such as `{secret:KEY}`",
    }
    status: Vec<u16> {
        parse: parse_status,
        description: "HTTP status of a successful response, or a list (default: 200 to 299)",
    }
    url {
        description:
            "URL of the request that writes an IP address, with placeholders: \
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

pub(super) const FORMAT: AccountFormat = AccountFormat {
    provider: INFO.id,
    keys: KEYS,
    secret_tables: Some(&["secrets"]),
    read,
    ..FIELDS
};

fn read(account: &mut AccountReader<'_, '_>) -> Option<AccountSettings> {
    let table = account.table;
    if !account.has_table() {
        let message = "the provider `http` requires a table `[providers.NAME]`";
        let hint = "add `[providers.NAME]` with `type = \"http\"`, and use NAME as the provider of \
                    the record";
        return account.refuse(message, hint);
    }

    let reader = &mut *account.reader;
    let start = reader.diagnostics.len();
    let values = CustomApiTable::read(table, reader);
    let entries = values.secrets.unwrap_or_default();
    let mut references = Vec::new();
    for entry in &entries {
        let reference = SecretReference::parse(&entry.value, "the secret");
        references.extend(reader.report_key("secrets", reference));
    }

    let write = parse_request(table, "", Method::POST, &entries, reader);
    if write.as_ref().is_some_and(|write| !uses_placeholder(write, &["ip", "value"])) {
        let message = "`url`: the request does not contain the IP address";
        let hint = "add `{ip}` or `{value}` to `url`, `headers` or `body`";
        reader.add_error(message, table.location_of("url"), hint);
    }
    let read = values.read.and_then(|table| parse_read_request(&table, &entries, reader));

    if reader.has_errors_since(start) || !account.is_used {
        return None;
    }

    let mut secrets = BTreeMap::new();
    for (TableEntry { key, .. }, reference) in entries.into_iter().zip(references) {
        let reference = SecretReference { noun: format!("the secret `{key}`").into(), ..reference };
        account.note_source(&reference.noun, &reference);
        let secret = account.reader.resolve(&reference);
        secrets.insert(key, account.reader.report_key("secrets", secret)?);
    }

    let success =
        SuccessCondition { status: values.status.unwrap_or_default(), contains: values.contains };
    let settings =
        CustomApiSettings { name: account.name.to_owned(), write: write?, success, read, secrets };
    Some(AccountSettings::Http(Box::new(settings)))
}

fn uses_placeholder(call: &CustomApiRequest, placeholders: &[&str]) -> bool {
    let headers = call.headers.iter().map(|(_, value)| value);
    headers.chain([&call.path]).chain(&call.body).any(|template| template.has(placeholders))
}

fn parse_read_request(
    table: &ConfigTable,
    secrets: &[TableEntry],
    reader: &mut ConfigReader<'_>,
) -> Option<CustomApiReadRequest> {
    reader.check_keys(table, "`read`", &READ_KEYS);
    let request = parse_request(table, "read.", Method::GET, secrets, reader);
    if request.as_ref().is_some_and(|request| uses_placeholder(request, &["ip", "value", "ttl"])) {
        let message =
            "`read`: `{ip}`, `{value}` and `{ttl}` cannot be used to read the current value";
        reader.add(Diagnostic::error(message, &table.location));
    }
    let pointer = table
        .get("pointer")
        .and_then(|value| reader.report_key("read.pointer", parse_pointer(value)));
    Some(CustomApiReadRequest { request: request?, pointer })
}

fn parse_pointer(value: &LocatedValue) -> Result<String, Diagnostic> {
    let text = value.text()?;
    if text.is_empty() || text.starts_with('/') {
        return Ok(text.to_owned());
    }
    Err(value
        .error("a JSON Pointer starts with `/`")
        .with_hint("write it like `/records/0/address`"))
}

/// Parses the keys of a request. In messages, they have the prefix.
fn parse_request(
    table: &ConfigTable,
    prefix: &str,
    default_method: Method,
    secrets: &[TableEntry],
    reader: &mut ConfigReader<'_>,
) -> Option<CustomApiRequest> {
    let start = reader.diagnostics.len();
    let full_key = |key: &str| format!("{prefix}{key}");

    let method = table.get("method").map_or(Ok(default_method), |value| value.one_of(METHODS));
    let method = reader.report_key(&full_key("method"), method);

    if !table.has("url") {
        let hint =
            "add it, for example `url = \"https://dns.example.org/set?name={name}&ip={ip}\"`";
        reader.add(table.error(format!("`{prefix}url` is missing"), hint));
    }
    let target = table
        .get("url")
        .and_then(|value| reader.report_key(&full_key("url"), parse_url(value, secrets)));

    let parse_body = |value: &LocatedValue| parse_template(value.text()?, value, secrets);
    let body =
        table.get("body").and_then(|value| reader.report_key(&full_key("body"), parse_body(value)));

    let example = "headers = { Authorization = \"Bearer {secret:token}\" }";
    let entries = table
        .get("headers")
        .and_then(|value| reader.report_key(&full_key("headers"), value.entries(example)));
    let mut headers = Vec::new();
    for entry in entries.unwrap_or_default() {
        headers.extend(reader.report_key(&full_key("headers"), parse_header(&entry, secrets)));
    }

    if reader.has_errors_since(start) {
        return None;
    }
    let (base, path) = target?;
    Some(CustomApiRequest { method: method?, base, path, headers, body })
}

fn parse_header(
    entry: &TableEntry,
    secrets: &[TableEntry],
) -> Result<(HeaderName, CustomApiTemplate), Diagnostic> {
    let name = entry
        .key
        .parse()
        .map_err(|_| Diagnostic::error("invalid header name", &entry.key_location))?;
    let reference = SecretReference::parse(&entry.value, "the value of the header")?;
    Ok((name, parse_template(reference.text.expose(), &entry.value, secrets)?))
}

/// Parses a URL that may have placeholders after the server's name.
fn parse_url(
    value: &LocatedValue,
    secrets: &[TableEntry],
) -> Result<(BaseUrl, CustomApiTemplate), Diagnostic> {
    let text = value.trimmed_text()?;
    let end = text.len() - UrlParts::split_with_fragment(text).rest.len();

    if text[..end].contains('{') {
        let message = "placeholders are only allowed after the hostname";
        return Err(value.error(message));
    }
    if text.contains('#') {
        return Err(value.error("the URL cannot have a fragment (`#`)"));
    }

    let base: BaseUrl = text[..end].parse().map_err(|error| value.error(error))?;
    let is_invalid = |c: char| !c.is_ascii_graphic();
    if text[end..].contains(is_invalid) {
        return Err(value.error("spaces and non-ASCII characters must be percent-encoded"));
    }
    let path = if text[end..].is_empty() { "/" } else { &text[end..] };
    Ok((base, parse_template(path, value, secrets)?))
}

fn parse_template(
    text: &str,
    value: &LocatedValue,
    secrets: &[TableEntry],
) -> Result<CustomApiTemplate, Diagnostic> {
    let template = CustomApiTemplate::parse(text).map_err(|word| {
        let names = WORDS.iter().map(|word| format!("`{{{word}}}`")).join(", ");
        value
            .error(format!("unknown placeholder `{{{word}}}`"))
            .with_hint(format!("valid placeholders are {names} and `{{secret:KEY}}`"))
            .with_optional_hint(
                suggest::nearest(&word, WORDS).map(|word| format!("did you mean `{{{word}}}`?")),
            )
    })?;

    let is_unknown = |key: &&str| secrets.iter().all(|secret| secret.key != *key);
    if let Some(unknown) = template.secrets().into_iter().find(is_unknown) {
        let message = format!("unknown secret `{unknown}`");
        let hint = format!("add `{unknown} = \"file:…\"` to `secrets`");
        return Err(value.error(message).with_hint(hint));
    }
    Ok(template)
}

fn parse_status(value: &LocatedValue) -> Result<Vec<u16>, Diagnostic> {
    let parse = |item: &LocatedValue| item.integer(100..=599);
    if let ConfigValue::Integer(_) = value.value {
        Ok(vec![parse(value)?])
    } else {
        value.list(parse)
    }
}

fn parse_contains(value: &LocatedValue) -> Result<String, Diagnostic> {
    match value.text()? {
        "" => Err(value
            .error("the text is empty")
            .with_hint("remove `contains` to accept every response")),
        text => Ok(text.to_owned()),
    }
}
