//! Converts servers that are not among Dynflare's providers to custom provider definitions.

use crate::draft::{DraftEntry, ImportDraft};
use crate::finding::ImportRemark;
use crate::ledger::{ImportedCredentials, SettingTable};
use crate::readers::reasons::HTTPS;
use crate::redaction::{PlaceholderStyle, Redactor};
use crate::text::split_pair;
use crate::toml_text::TomlValues;
use crate::tree::NamedScalar;
use crate::value::replace_placeholders;
use crate::{mapping, url};
use dynflare_provider::registry::{self, FieldVisibility};
use dynflare_provider::{custom_api, update_url};
use toml_edit::Value;

/// The default script of the dyndns2 protocol
/// (<https://help.dyn.com/remote-access-api/perform-update/>).
pub(super) const SCRIPT: &str = "/nic/update";

/// A server with the scheme `http://`, if the setting `ssl` is off and the server has no scheme.
pub(super) fn with_scheme(server: &str, settings: &SettingTable) -> String {
    let is_off = settings.harmless_scalar("ssl").is_some_and(|ssl| ssl.as_bool() == Some(false));
    if is_off && !server.contains("://") { format!("http://{server}") } else { server.to_owned() }
}

/// Creates an account for a server that uses the dyndns2 protocol or a similar one. `path` is only
/// used for unknown servers, and has the placeholders of inadyn. The credentials are `login` and
/// `password`. `server` must begin with `http://` if the other program does not use HTTPS.
pub(super) fn account_of_server(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    server: &str,
    path: Option<&str>,
    credentials: &ImportedCredentials,
) -> Option<usize> {
    let known_server = mapping::find_server_row(&url::host(server));
    if url::is_plain_http(server) {
        let label = NamedScalar::new("http://", scalar.place, "");
        if known_server.is_some() {
            draft.report_changed(&label, HTTPS);
        } else {
            draft.report(ImportRemark::Conditional, &label, changed_scheme_reason(server));
        }
    }

    let Some(row) = known_server else {
        return account_of_unknown_server(draft, scalar, server, path, credentials.clone());
    };
    if path.is_some_and(|path| path != SCRIPT) {
        let reason = "Dynflare knows this server, and uses its usual request instead of your path";
        let limits = row.provider_note().map_or_default(|note| format!("; {note}"));
        draft.report_changed(scalar, format!("{reason}{limits}"));
    }
    mapping::account_from_rows(draft, scalar, &[row], credentials)
}

/// Creates a `dyndns2` account if the server has the default path, and otherwise a custom one.
fn account_of_unknown_server(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    server: &str,
    path: Option<&str>,
    mut credentials: ImportedCredentials,
) -> Option<usize> {
    mapping::rename_credential(&mut credentials, "login", "username");

    let (host, prefix) = url::server_and_path(server);
    let script = path.unwrap_or(SCRIPT);
    let path = format!("{}/{}", prefix.trim_end_matches('/'), script.trim_start_matches('/'));
    if path != SCRIPT {
        return account_with_own_path(draft, scalar, host, &path, &credentials);
    }

    let host = scalar.with_text(&host.to_lowercase());
    mapping::insert_credential(&mut credentials, "server", &host);
    let provider = registry::find("dyndns2")?;
    Some(mapping::own_account(draft, provider, scalar, &credentials, &[]))
}

/// The remark for an unknown server that the other program calls without HTTPS.
fn changed_scheme_reason(server: &str) -> String {
    let (server, _) = url::server_and_path(server);
    format!(
        "Dynflare uses `https://{server}` instead; if the server has no HTTPS there, add `base_url \
         = \"http://{server}\"` to its table `[providers.NAME]`, which sends the credentials \
         unencrypted"
    )
}

/// Creates an account for a server with another path or its own query parameters.
fn account_with_own_path(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    host: &str,
    path_and_query: &str,
    credentials: &ImportedCredentials,
) -> Option<usize> {
    let mut placeholders = Vec::new();
    let url = format!("https://{host}{}", convert_placeholders(path_and_query, &mut placeholders));

    let mut redactor = Redactor::new(PlaceholderStyle::Get);
    let reason =
        "the URL must not contain a user name and password; set `username` and `password` instead";
    let url = draft.require(redactor.redact_url(&url), scalar, reason)?;
    let (address, query) = split_pair(&url, '?');

    let mut values: TomlValues = vec![("like", "dyndns2".into()), ("url", address.into())];
    if !query.is_empty() {
        let has_address = placeholders.contains(&"ip");
        values.push(("query", query_parameters(draft, scalar, query, has_address)));
    }

    // Without a password or a token in the URL, the server expects basic authentication.
    let has_token_in_url = !redactor.secrets.is_empty() && !credentials.contains_key("password");
    let needs_basic_auth = !placeholders.contains(&"password") && !has_token_in_url;
    if needs_basic_auth {
        placeholders.extend(["username", "password"]);
    } else if !query.is_empty() {
        values.push(("basic", "".into()));
    }

    let mut entries = login_entries(draft, scalar, &placeholders, credentials)?;
    entries.extend(redactor.into_entries("credentials", scalar.place));

    let reason = "responses are read as in the dyndns2 protocol; if the server uses different \
                  ones, see \
                  https://github.com/dynflare/dynflare/blob/main/docs/guide/own-provider.md";
    draft.report_changed(scalar, reason);
    Some(draft.add_account(&update_url::OWN, scalar.place, values, entries))
}

/// The parameters of a query as a list of pairs. Adds one for the address if the URL has none.
fn query_parameters(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    query: &str,
    has_address: bool,
) -> Value {
    let mut pairs: Vec<(&str, &str)> = query.split('&').map(|pair| split_pair(pair, '=')).collect();

    if !has_address {
        pairs.retain(|(key, _)| *key != "myip");
        pairs.push(("myip", "{ip}"));
        let reason = "the path contains no address, so Dynflare adds the parameter `myip`; if the \
                      server expects another one, change it in `query`";
        draft.report_changed(scalar, reason);
    }

    pairs.into_iter().map(|(key, value)| Value::from_iter([key, value])).collect()
}

/// The user name and the password, if the request has placeholders for them. `None` if one of
/// these is not set, which has been reported.
fn login_entries(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    placeholders: &[&str],
    credentials: &ImportedCredentials,
) -> Option<Vec<DraftEntry>> {
    let fields = [("username", FieldVisibility::Plain), ("password", FieldVisibility::Secret)];

    let mut entries = Vec::new();
    for (key, visibility) in fields {
        if !placeholders.contains(&key) {
            continue;
        }
        let reason = format!("the server needs a {key}, but none is set");
        let credential = draft.require(credentials.get(key), scalar, &reason)?;
        entries.push(DraftEntry {
            key: format!("credentials.{key}"),
            value: credential.value.clone(),
            visibility,
            place: credential.scalar.place,
        });
    }
    Some(entries)
}

/// Converts placeholders of inadyn, such as `%h`, to those of Dynflare, and adds their names to
/// `found`.
fn convert_placeholders(text: &str, found: &mut Vec<&'static str>) -> String {
    let mut converted = String::new();
    let mut characters = text.chars().peekable();
    while let Some(character) = characters.next() {
        if character != '%' {
            converted.push(character);
            continue;
        }

        let name = match characters.next_if(|letter| "hiup%".contains(*letter)) {
            Some('h') => "fqdn",
            Some('i') => "ip",
            Some('u') => "username",
            Some('p') => "password",
            // `%%` is one percent sign, and so is a `%` that begins no placeholder.
            _ => {
                converted.push('%');
                continue;
            }
        };
        found.push(name);
        converted.extend(["{", name, "}"]);
    }
    converted
}

/// Creates an account of `type = "http"`. URL and body have Dynflare's placeholders, and a request
/// with a body uses POST. A successful response contains `success_text`. If that is not possible,
/// reports why and returns `None`.
pub(super) fn http_account(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    url: &str,
    body: Option<&str>,
    success_text: Option<&str>,
) -> Option<usize> {
    let mut redactor = Redactor::new(PlaceholderStyle::Http);
    let reason = "the URL must not contain a user name and password; add a provider with `type = \
                  \"http\"` and put them into `headers`";
    let url = draft.require(redactor.redact_url(url), scalar, reason)?;
    if !url.starts_with("http") {
        draft.report_lost(scalar, "the URL must start with https://");
        return None;
    }

    let method = if body.is_some() { "POST" } else { "GET" };
    let mut values = vec![("method", method.into()), ("url", url.into())];
    if let Some(body) = body {
        values.push(("body", redactor.redact_body(body).into()));
    }
    if let Some(text) = success_text {
        values.push(("contains", text.into()));
    }

    let entries = redactor.into_entries("secrets", scalar.place);
    Some(draft.add_account(&custom_api::INFO, scalar.place, values, entries))
}

/// A callback, which several clients support: a URL, and a body for POST, with placeholders for the
/// address and the name.
pub(super) struct CallbackSyntax {
    /// The key of the body in the other program's settings. The URL is always in `id`.
    pub(super) body_key: &'static str,
    /// The placeholders of the other program, and those of Dynflare.
    pub(super) placeholders: [(&'static str, &'static str); 4],
    /// A text that indicates an unknown placeholder in the URL.
    pub(super) unknown_in_url: &'static str,
    /// A text that indicates an unknown placeholder in the body.
    pub(super) unknown_in_body: &'static str,
    /// The syntax of a placeholder, for messages.
    pub(super) placeholder_syntax: &'static str,
}

/// Creates the account for a provider, or one of `type = "http"` if the provider is `callback`. If
/// that is not possible, reports why and returns `None`.
pub(super) fn provider_account(
    draft: &mut ImportDraft,
    scalar: &NamedScalar,
    credentials: &ImportedCredentials,
    syntax: &CallbackSyntax,
) -> Option<usize> {
    if scalar.text != "callback" {
        return mapping::account(draft, scalar, credentials);
    }

    let converted_text = |key: &str| {
        let text = credentials.get(key)?.value.literal()?;
        Some(replace_placeholders(text, &syntax.placeholders))
    };
    let url = draft.require(converted_text("id"), scalar, "the callback has no URL")?;
    let body = converted_text(syntax.body_key);

    let has_unknown_placeholder = url.contains(syntax.unknown_in_url)
        || body.as_ref().is_some_and(|body| body.contains(syntax.unknown_in_body));
    if has_unknown_placeholder {
        let reason = format!(
            "the callback contains an unknown placeholder (`{}`)",
            syntax.placeholder_syntax
        );
        draft.report_lost(scalar, reason);
        return None;
    }

    http_account(draft, scalar, &url, body.as_deref(), None)
}
