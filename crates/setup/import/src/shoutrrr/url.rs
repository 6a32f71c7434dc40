//! The parts of a notification URL. A conversion takes the parameters that it uses, and all others
//! lead to a remark.

use crate::text::{has_word, split_pair};
use crate::url::decoded;
use dynflare_net::text::url_parts::UrlParts;

/// Parameters that only affect the appearance of messages, or the timing of their delivery.
const HARMLESS: &str = "album avatar avatar_url avatarurl batch blocks botname clienthost color \
                        colordebug colorerror colorinfo colorwarn content cto detect emojis fields \
                        footer footer_logo format fromname icon icon_emoji icon_url image inline \
                        markdown mdv name optional overflow parsemode preview redirect \
                        requirestarttls retry rto splitlines store subject timeout timestamp title \
                        tz useheader usehtml username wait";

/// Switches, each with the position in which Dynflare behaves alike.
const SWITCHES: &[(&str, bool)] = &[
    ("cache", true),
    ("disabletls", false),
    ("disabletlsverification", false),
    ("firebase", true),
    ("insecureskipverify", false),
    ("json", false),
    ("notification", true),
    ("silent", false),
    ("skiptlsverify", false),
    ("tts", false),
    ("verify", true),
];

/// A notification URL. All parts except the host and the raw ones are decoded, and none of the
/// optional ones is empty.
pub(super) struct NotificationUrl {
    pub(super) scheme: String,
    pub(super) user: Option<String>,
    pub(super) password: Option<String>,
    /// With the port, if there is one.
    pub(super) host: String,
    pub(super) path: Vec<String>,
    pub(super) raw_path: String,
    /// The parameters that have not been taken, as they are written.
    pub(super) raw_parameters: Vec<String>,
    /// How the targets differ from the meaning of the URL.
    pub(super) remarks: Vec<String>,
}

impl NotificationUrl {
    pub(super) fn parse(text: &str) -> Option<Self> {
        let parts = UrlParts::split(text.trim());
        let (scheme, host) = (parts.scheme?, parts.server);
        let (raw_path, query) = (parts.path(), parts.query().unwrap_or_default());

        let (user, password) = split_pair(parts.login.unwrap_or_default(), ':');
        let [user, password] =
            [user, password].map(|text| (!text.is_empty()).then(|| decoded(text)));

        Some(Self {
            scheme: scheme.to_lowercase(),
            user,
            password,
            host: host.to_owned(),
            path: raw_path.split('/').filter(|piece| !piece.is_empty()).map(decoded).collect(),
            raw_path: raw_path.to_owned(),
            raw_parameters: query
                .split('&')
                .filter(|pair| !pair.is_empty())
                .map(str::to_owned)
                .collect(),
            remarks: Vec::new(),
        })
    }

    /// Whether the port is a number, if there is one. After a second scheme, as in
    /// `gotify://http://…`, it is empty.
    pub(super) fn has_valid_port(&self) -> bool {
        let after_address = self.host.rsplit(']').next().unwrap_or_default();
        after_address.split_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_ok())
    }

    /// Takes the first parameter with one of these names whose value `parse` understands.
    pub(super) fn take_with<T>(
        &mut self,
        names: &[&str],
        parse: impl Fn(&str) -> Option<T>,
    ) -> Option<T> {
        for (index, pair) in self.raw_parameters.iter().enumerate() {
            let (name, value) = split_parameter(pair);
            if names.contains(&name.as_str())
                && !value.is_empty()
                && let Some(parsed) = parse(&value)
            {
                self.raw_parameters.remove(index);
                return Some(parsed);
            }
        }
        None
    }

    /// Takes a parameter with any value.
    pub(super) fn take(&mut self, names: &[&str]) -> Option<String> {
        self.take_with(names, |value| Some(value.to_owned()))
    }

    /// Takes a parameter whose value is one of these words, in any case.
    pub(super) fn take_word(&mut self, name: &str, words: &[&'static str]) -> Option<&'static str> {
        self.take_with(&[name], |value| {
            words.iter().copied().find(|word| word.eq_ignore_ascii_case(value))
        })
    }

    /// Takes a switch.
    pub(super) fn take_switch(&mut self, names: &[&str]) -> Option<bool> {
        self.take_with(names, parse_switch)
    }

    /// Takes the recipients in the path and in a parameter. Both can contain lists.
    pub(super) fn take_recipients(&mut self, names: &[&str]) -> Vec<String> {
        let lists = std::mem::take(&mut self.path).into_iter().chain(self.take(names));
        lists.flat_map(|list| split_list(&list)).collect()
    }

    /// Takes the parameters with which Apprise replaces the login. A single word before the `@` is
    /// then the password.
    pub(super) fn take_login(&mut self) {
        self.password = self.take(&["pass", "password"]).or(self.password.take());
        if let Some(user) = self.take(&["user"]) {
            let replaced = self.user.replace(user);
            self.password = self.password.take().or(replaced);
        }
    }

    /// Takes Shoutrrr's parameters that turn off TLS, and returns the scheme of requests. Without
    /// `s`, Apprise's schemes mean HTTP, but Shoutrrr's mean HTTPS.
    pub(super) fn take_transport(&mut self) -> &'static str {
        let is_plain =
            !self.scheme.ends_with('s') && self.take_switch(&["disabletls"]) == Some(true);
        if is_plain { "http" } else { "https" }
    }

    /// Refuses the URL for this reason.
    pub(super) fn refuse<T>(&mut self, reason: &str) -> Option<T> {
        self.remarks.push(format!("this `{}://` URL {reason}", self.shown_scheme()));
        None
    }

    /// The scheme for messages. In a text that is not a URL, it could be anything.
    pub(super) fn shown_scheme(&self) -> String {
        self.scheme.chars().filter(|c| c.is_ascii_alphanumeric() || *c == '+').take(20).collect()
    }

    /// All remarks, including one for each parameter that is neither taken nor harmless.
    pub(super) fn into_remarks(mut self) -> Vec<String> {
        let scheme = self.shown_scheme();
        for pair in &self.raw_parameters {
            let (name, value) = split_parameter(pair);
            let is_harmless = (value.is_empty() && pair.contains('='))
                || has_word(HARMLESS, &name)
                || parse_switch(&value)
                    .is_some_and(|position| SWITCHES.contains(&(&name, position)));
            if !is_harmless {
                // Anything but a short word may be part of a password with an unescaped `?` or `&`.
                let is_word = name.len() <= 24
                    && name.chars().all(|c| c.is_ascii_lowercase() || "_-+$".contains(c));
                let name = if is_word && pair.contains('=') { &name } else { "…" };
                let remark = format!(
                    "the parameter `{name}` of the `{scheme}://` URL is not supported, and is \
                     ignored"
                );
                self.remarks.push(remark);
            }
        }
        self.remarks
    }
}

/// The name of a parameter in lower case, and its value.
fn split_parameter(pair: &str) -> (String, String) {
    let (name, value) = split_pair(pair, '=');
    (decoded(name).to_lowercase(), decoded(value))
}

fn parse_switch(text: &str) -> Option<bool> {
    match text.to_lowercase().as_str() {
        "1" | "on" | "true" | "y" | "yes" => Some(true),
        "0" | "false" | "n" | "no" | "off" => Some(false),
        _ => None,
    }
}

/// Splits a list at commas, semicolons and spaces. The spaces in `Name <address>` separate nothing.
pub(super) fn split_list(text: &str) -> Vec<String> {
    let items =
        text.split([',', ';']).flat_map(|item| item.split(|c| c == ' ' && !item.contains('<')));
    items.map(str::trim).filter(|item| !item.is_empty()).map(str::to_owned).collect()
}
