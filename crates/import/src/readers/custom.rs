//! Converts servers that are not among Dynflare's providers to custom provider definitions.

use crate::draft::{DraftEntry, ImportDraft};
use crate::ledger::ImportedCredentials;
use crate::mapping;
use crate::redaction::{self, PlaceholderStyle};
use crate::render::quoted;
use crate::tree::NamedScalar;
use crate::url;
use dynflare_provider::registry::{self, FieldVisibility};
use dynflare_provider::{custom_api, update_url};

/// The default script of the dyndns2 protocol (<https://help.dyn.com/remote-access-api/perform-update/>).
const SCRIPT: &str = "/nic/update";

/// Creates an account for a server that uses the dyndns2 protocol or a similar one. `path` is only used for unknown
/// servers, and has the placeholders of inadyn. The credentials are `login` and `password`.
pub(super) fn account_of_server(
    draft: &mut ImportDraft<'_>,
    scalar: &NamedScalar,
    (server, path): (&str, Option<&str>),
    credentials: &ImportedCredentials,
) -> Option<usize> {
    if let Some(row) = mapping::find_server_row(&url::host(server)) {
        if path.is_some_and(|path| path != SCRIPT) {
            draft.report_changed(
                scalar,
                "Dynflare knows this server, and uses its usual request instead of your path",
            );
        }
        return mapping::account_from_rows(draft, scalar, &[row], credentials);
    }
    let mut credentials = credentials.clone();
    mapping::rename_credential(&mut credentials, ("login", "username"));
    let (server, prefix) = url::server_and_path(server);
    let path = format!("{}/{}", prefix.trim_end_matches('/'), path.unwrap_or(SCRIPT).trim_start_matches('/'));
    if path != SCRIPT {
        let (path, query) = path.split_once('?').unwrap_or((&path, ""));
        return get(draft, scalar, (server, path, query), &credentials);
    }
    mapping::insert_credential(&mut credentials, "server", &scalar.with_text(&server.to_lowercase()));
    Some(mapping::own_account(draft, registry::find("dyndns2")?, scalar, &credentials))
}

/// Creates an account for a server with another path or its own query parameters.
fn get(
    draft: &mut ImportDraft<'_>,
    scalar: &NamedScalar,
    (host, path, query): (&str, &str, &str),
    credentials: &ImportedCredentials,
) -> Option<usize> {
    let mut used = Vec::new();
    let path = placed(path, &mut used);
    let address = format!("https://{host}{path}");
    let query = if query.is_empty() { String::new() } else { format!("?{}", placed(query, &mut used)) };
    let Some(split) = redaction::extract_url_secrets(&format!("{address}{query}"), PlaceholderStyle::Get)
    else {
        draft.report_lost(
            scalar,
            "the URL must not contain a user name and password; set `username` and `password` instead",
        );
        return None;
    };
    let (address, query) = split.text.split_once('?').unwrap_or((&split.text, ""));
    let mut verbatim = vec!["like = \"dyndns2\"".to_owned(), format!("url = {}", quoted(address))];
    if !query.is_empty() {
        let render_pair = |pair: &str| {
            let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
            format!("[{}, {}]", quoted(key), quoted(value))
        };
        let pairs: Vec<String> = query.split('&').map(render_pair).collect();
        verbatim.push(format!("query = [{}]", pairs.join(", ")));
    }
    if !used.contains(&"password") {
        used.extend(["username", "password"]);
    } else if !query.is_empty() {
        verbatim.push("basic = \"\"".to_owned());
    }
    let mut entries = Vec::new();
    for (key, visibility) in [("username", FieldVisibility::Plain), ("password", FieldVisibility::Secret)] {
        if !used.contains(&key) {
            continue;
        }
        let Some(credential) = credentials.get(key) else {
            draft.report_lost(scalar, format!("the server needs a {key}, but none is set"));
            return None;
        };
        let (value, line) = (credential.value.clone(), credential.scalar.line);
        entries.push(DraftEntry { key: format!("credentials.{key}"), value, visibility, line });
    }
    let secret = |(key, value): &(String, String)| {
        DraftEntry::secret(&format!("credentials.{key}"), value, scalar.line)
    };
    entries.extend(split.secrets.iter().map(secret));
    draft.report_changed(scalar, "responses are read as in the dyndns2 protocol; if the server uses different ones, see https://github.com/dynflare/dynflare/blob/main/docs/guide/own-provider.md");
    Some(draft.add_account((&update_url::OWN, scalar.line), verbatim, entries))
}

/// Converts placeholders of inadyn, such as `%h`, to those of Dynflare.
fn placed(value: &str, used: &mut Vec<&'static str>) -> String {
    let mut out = String::new();
    let mut rest = value;
    while let Some(at) = rest.find('%') {
        out.push_str(&rest[..at]);
        let (word, known) = match rest[at + 1..].chars().next() {
            Some('h') => ("{fqdn}", None),
            Some('i') => ("{ip}", None),
            Some('u') => ("{username}", Some("username")),
            Some('p') => ("{password}", Some("password")),
            Some('%') => ("%", None),
            Some(_) | None => {
                out.push('%');
                rest = &rest[at + 1..];
                continue;
            }
        };
        used.extend(known);
        out.push_str(word);
        rest = &rest[at + 2..];
    }
    out.push_str(rest);
    out
}

/// An HTTP API that receives the address in the URL or in the body.
pub(super) struct ImportedHttpRequest<'a> {
    /// The URL, with Dynflare's placeholders.
    pub(super) url: &'a str,
    /// The body, with Dynflare's placeholders.
    pub(super) body: Option<&'a str>,
    /// The text that a successful response contains.
    pub(super) success_text: Option<&'a str>,
    /// The HTTP method.
    pub(super) method: &'a str,
}

/// Creates an account of `type = "http"`. If that is not possible, reports why and returns `None`.
pub(super) fn http_account(
    draft: &mut ImportDraft<'_>,
    scalar: &NamedScalar,
    request: &ImportedHttpRequest<'_>,
) -> Option<usize> {
    let Some(mut split) = redaction::extract_url_secrets(request.url, PlaceholderStyle::Http) else {
        draft.report_lost(scalar, "the URL must not contain a user name and password; add a provider with `type = \"http\"` and put them into `headers`");
        return None;
    };
    if !split.text.starts_with("http") {
        draft.report_lost(scalar, "the URL must start with https://");
        return None;
    }
    let body = request
        .body
        .map(|body| redaction::extract_body_secrets(body, PlaceholderStyle::Http, &mut split.secrets));
    let mut verbatim =
        vec![format!("method = {}", quoted(request.method)), format!("url = {}", quoted(&split.text))];
    verbatim.extend(body.map(|body| format!("body = {}", quoted(&body))));
    verbatim.extend(request.success_text.map(|text| format!("contains = {}", quoted(text))));
    let secret =
        |(key, value): &(String, String)| DraftEntry::secret(&format!("secrets.{key}"), value, scalar.line);
    let entries = split.secrets.iter().map(secret).collect();
    Some(draft.add_account((&custom_api::INFO, scalar.line), verbatim, entries))
}

/// A callback, which several clients support: a URL, and a body for POST, with placeholders for the address
/// and the name.
pub(super) struct CallbackSyntax<'a> {
    /// The key of the body in the other program's settings. The URL is always in `id`.
    pub(super) body_key: &'a str,
    /// The placeholders of the other program, and those of Dynflare.
    pub(super) placeholders: &'a [(&'a str, &'a str)],
    /// Texts that indicate an unknown placeholder: in the URL, and in the body.
    pub(super) unknown_markers: (&'a str, &'a str),
    /// The syntax of a placeholder, for messages.
    pub(super) placeholder_syntax: &'a str,
}

/// Creates an account of `type = "http"` for a callback. If that is not possible, reports why and returns
/// `None`.
pub(super) fn callback(
    draft: &mut ImportDraft<'_>,
    scalar: &NamedScalar,
    credentials: &ImportedCredentials,
    callback: &CallbackSyntax<'_>,
) -> Option<usize> {
    let placed = |key: &str| {
        let text = credentials.get(key)?.value.literal()?.to_owned();
        Some(
            callback
                .placeholders
                .iter()
                .fold(text, |text, (marker, placeholder)| text.replace(marker, placeholder)),
        )
    };
    let Some(url) = placed("id") else {
        draft.report_lost(scalar, "the callback has no URL");
        return None;
    };
    let body = placed(callback.body_key);
    let (in_url, in_body) = callback.unknown_markers;
    if url.contains(in_url) || body.as_deref().unwrap_or_default().contains(in_body) {
        draft.report_lost(
            scalar,
            format!("the callback contains an unknown placeholder (`{}`)", callback.placeholder_syntax),
        );
        return None;
    }
    let method = if body.is_some() { "POST" } else { "GET" };
    http_account(
        draft,
        scalar,
        &ImportedHttpRequest { url: &url, body: body.as_deref(), success_text: None, method },
    )
}
