//! Filters the parts of a URL, and forms, which have the format of a query.

use crate::debug_log::filter::body::is_json;
use crate::debug_log::filter::{DebugFilter, Disclosure, MAX_BODY, cut_body};
use crate::text::encoding::{from_form, is_decimal};

impl DebugFilter {
    /// Filters a host with an optional port. Some webhooks have their key in a label.
    pub(crate) fn host(&self, authority: &str) -> String {
        let (host, port) = match authority.rsplit_once(':') {
            Some((host, port)) if is_decimal(port) && port.parse::<u16>().is_ok() => {
                (host, &authority[host.len()..])
            }
            _ => (authority, ""),
        };
        self.parts(host, '.', Disclosure::PlainWords) + port
    }

    /// Filters each segment of a path.
    pub(crate) fn path(&self, path: &str) -> String {
        self.parts(path, '/', self.descriptions)
    }

    /// Filters the target of a request.
    pub(crate) fn path_and_query(&self, target: &str) -> String {
        let target = self.masker.mask_with_short_secrets(target);
        cut_body(match target.split_once('?') {
            Some((path, query)) => {
                format!("{}?{}", self.path(path), self.form(query, Disclosure::Harmless))
            }
            None => self.path(&target),
        })
    }

    /// Filters the URL of a redirect, which can be relative.
    pub(super) fn url(&self, url: &str) -> String {
        let url = self.masker.mask_with_short_secrets(url);
        // A fragment can contain a token, and is never sent to a server.
        let url = url.split('#').next().unwrap_or_default();

        let starts = ["https://", "http://", "//"];
        let Some(start) = starts.iter().find(|start| url.starts_with(**start)) else {
            return self.path_and_query(url);
        };
        let rest = &url[start.len()..];
        let (authority, target) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        let (login, host) = match authority.rsplit_once('@') {
            Some((login, host)) => (self.hash(login) + "@", host),
            None => (String::new(), authority),
        };
        cut_body(format!("{start}{login}{}{}", self.host(host), self.path_and_query(target)))
    }

    /// Filters a query or a form. `around` is what all of its values may show.
    pub(super) fn form(&self, form: &str, around: Disclosure) -> String {
        // A secret that was not encoded can contain `&` or `=`.
        let form = self.masker.mask_with_short_secrets(form);

        let mut shown = String::new();
        for (index, part) in form.split('&').enumerate() {
            if shown.len() > MAX_BODY {
                break;
            }
            if index > 0 {
                shown.push('&');
            }
            shown += &self.form_part(part, around);
        }
        shown
    }

    fn form_part(&self, part: &str, around: Disclosure) -> String {
        // At FreeDNS, the whole query is the token.
        let Some((key, value)) = part.split_once('=') else {
            return self.value(&from_form(part), Disclosure::Harmless);
        };
        let key = from_form(key);
        let value = from_form(value);

        // WEDOS expects JSON inside a form.
        let shown = if is_json(&value) {
            self.json(&value, around)
        } else {
            self.value(&value, self.disclosure_of(&key, around))
        };
        format!("{}={shown}", self.key(&key))
    }
}
