//! The proxies for requests to providers and notification targets: the setting `proxy`, which each account and target
//! can override, and the environment variables that most programs use.
//!
//! Address sources ignore all of these, because they would find the address of the proxy.

use super::diagnostic::{ConfigNotice, Diagnostic};
use super::effective::EffectiveSetting;
use super::environment::Environment;
use super::layers::{Layers, variable_origin};
use super::origin::{ConfigInput, ConfigText, Origin};
use super::value::LocatedValue;
use dynflare_net::ProxyRules;
use dynflare_net::proxy::Proxy;
use dynflare_net::proxy::rules::ProxyExceptions;
use dynflare_net::secret::Secret;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The variables with the proxy for `https://` URLs, in order of preference, each also as users write it.
const HTTPS_VARIABLES: [(&str, &str); 4] = [
    ("HTTPS_PROXY", "$HTTPS_PROXY"),
    ("https_proxy", "$https_proxy"),
    ("ALL_PROXY", "$ALL_PROXY"),
    ("all_proxy", "$all_proxy"),
];

/// The same for `http://` URLs.
const HTTP_VARIABLES: [(&str, &str); 4] = [
    ("HTTP_PROXY", "$HTTP_PROXY"),
    ("http_proxy", "$http_proxy"),
    ("ALL_PROXY", "$ALL_PROXY"),
    ("all_proxy", "$all_proxy"),
];

/// The proxies of the configuration.
#[derive(Clone, Debug, Default)]
pub struct ProxySettings {
    /// For accounts and notification targets without a `proxy` of their own.
    default: Arc<ProxyRules>,
    /// Where the default comes from, as users write it.
    name: Option<&'static str>,
    origin: Option<Origin>,
    /// By account.
    accounts: BTreeMap<String, Arc<ProxyRules>>,
}

impl ProxySettings {
    /// Reads the setting `proxy`, that of each account, and the environment.
    pub(super) fn read(
        layers: &Layers,
        environment: &Environment,
        errors: &mut Vec<Diagnostic>,
        notes: &mut Vec<ConfigNotice>,
    ) -> Self {
        let tables = layers.providers.iter();
        let accounts = tables
            .filter_map(|(name, table)| Some((name.clone(), table.read("proxy", parse_override, errors)?)))
            .collect();
        let exceptions = ["NO_PROXY", "no_proxy"].into_iter().find_map(|name| environment.get(name));
        let exceptions = ProxyExceptions::parse(exceptions.unwrap_or_default());
        let configured = layers.setting("proxy", None, |value| parse_proxy(value).map(Some), errors);
        if let Some(proxy) = configured.value {
            let name = proxy.is_some().then_some("the setting `proxy`");
            let default = proxy.map(|proxy| ProxyRules::except(proxy, exceptions)).unwrap_or_default();
            return Self { default: default.into(), name, origin: Some(configured.origin), accounts };
        }
        let mut from_variable = |variables: [(&'static str, &'static str); 4]| {
            let (name, shown) = variables.into_iter().find(|(name, _)| environment.get(name).is_some())?;
            match environment.get(name)?.parse::<Proxy>() {
                Ok(proxy) => Some((proxy.from_variable(name), (name, shown))),
                Err(error) => {
                    let location = ConfigText::secret_location(ConfigInput::Variable(name.into()));
                    let message = format!("the proxy in {shown} is ignored: {error}");
                    notes.push(ConfigNotice::new_note(message, Some(&location)));
                    None
                }
            }
        };
        let (https, http) = (from_variable(HTTPS_VARIABLES), from_variable(HTTP_VARIABLES));
        let names = https.as_ref().or(http.as_ref()).map(|(_, names)| *names);
        let [http, https] = [http, https].map(|found| found.map(|(proxy, _)| proxy));
        Self {
            default: ProxyRules::for_http(http, https, exceptions).into(),
            name: names.map(|(_, shown)| shown),
            origin: names.map(|(name, _)| variable_origin(name)),
            accounts,
        }
    }

    /// The proxies for requests to the provider of an account.
    pub fn for_account(&self, account: &str) -> Arc<ProxyRules> {
        Arc::clone(self.accounts.get(account).unwrap_or(&self.default))
    }

    /// The proxies for notification targets without a `proxy` of their own.
    pub fn for_notifications(&self) -> Arc<ProxyRules> {
        Arc::clone(&self.default)
    }

    /// The proxy for accounts and notification targets without a `proxy` of their own.
    pub fn default_proxy(&self) -> Option<&Proxy> {
        self.default.proxies().next()
    }

    /// The setting or variable with this proxy.
    pub fn name(&self) -> Option<&'static str> {
        self.name
    }

    /// The passwords of all proxies.
    pub(super) fn secrets(&self) -> impl Iterator<Item = Secret> {
        let rules = std::iter::once(&self.default).chain(self.accounts.values());
        rules.flat_map(|rules| rules.proxies()).flat_map(Proxy::secrets)
    }

    /// The row in the output of the command `config`.
    pub(super) fn effective(&self) -> EffectiveSetting {
        let proxy = self.default_proxy().map_or_else(|| "none".to_owned(), Proxy::url);
        EffectiveSetting::new("proxy", proxy, self.origin.as_ref().unwrap_or(&Origin::Default))
    }
}

/// Parses a proxy, or `none`.
pub(super) fn parse_proxy(value: &LocatedValue) -> Result<Option<Proxy>, Diagnostic> {
    if value.boolean().is_ok()
        || LocatedValue::new_untyped(value.text()?, value.location.clone()).boolean().is_ok()
    {
        let hint = "write the URL of an HTTP or SOCKS proxy, or `none`; for Cloudflare's proxy, add `?proxied=true` to a name";
        return Err(
            Diagnostic::error("expected a proxy, not `true` or `false`", &value.location).with_hint(hint)
        );
    }
    if value.text()?.trim() == "none" { Ok(None) } else { value.parse().map(Some) }
}

/// Parses the `proxy` of an account or notification target, which is used for all servers.
pub(super) fn parse_override(value: &LocatedValue) -> Result<Arc<ProxyRules>, Diagnostic> {
    Ok(Arc::new(parse_proxy(value)?.map(ProxyRules::always).unwrap_or_default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{ConfigArguments, SecretsToRead, load_text};
    use dynflare_net::base_url::UrlScheme;
    use std::path::Path;

    /// The proxy for a provider, the proxy for an MQTT broker, and the notes.
    fn proxies<const N: usize>(
        text: &str,
        variables: [(&str, &str); N],
    ) -> (Option<String>, Option<String>, Vec<String>) {
        let text = format!("version = 1\n{text}\n");
        let loaded = load_text(
            &Environment::from(variables),
            &ConfigArguments::default(),
            (Path::new("dynflare.toml"), &text),
            SecretsToRead::None,
        );
        let (settings, notes) = loaded.expect("a valid configuration");
        let rules = settings.proxies.for_account("cloudflare");
        let shown = |proxy: Option<&Proxy>| proxy.map(ToString::to_string);
        let provider = shown(rules.for_url(UrlScheme::Https, "api.cloudflare.com"));
        let broker = shown(settings.proxies.for_notifications().for_other("mqtt.example.org"));
        (provider, broker, notes.into_iter().map(|note| note.message).collect())
    }

    #[test]
    fn the_account_has_priority_over_the_setting_and_the_setting_over_variables() {
        let variables = [("HTTPS_PROXY", "b:2"), ("ALL_PROXY", "socks5h://c:3"), ("HTTP_PROXY", "d:4")];
        let some = |text: &str| Some(text.to_owned());
        assert_eq!(proxies("", variables), (some("http://b:2 from $HTTPS_PROXY"), None, vec![]));
        assert_eq!(proxies("", [("all_proxy", "c:3")]).0, some("http://c:3 from $all_proxy"));
        assert_eq!(proxies("", [("HTTP_PROXY", "d:4")]).0, None);
        let setting = "proxy = \"http://a:1\"";
        assert_eq!(proxies(setting, variables), (some("http://a:1"), some("http://a:1"), vec![]));
        assert_eq!(proxies("proxy = \"none\"", variables), (None, None, vec![]));
        let account = format!("{setting}\n[providers.cloudflare]\nproxy = \"none\"");
        assert_eq!(proxies(&account, variables), (None, some("http://a:1"), vec![]));
        assert_eq!(proxies(setting, [("NO_PROXY", "cloudflare.com")]).0, None);
    }

    #[test]
    fn an_invalid_variable_is_ignored_with_a_note_that_does_not_repeat_it() {
        let (proxy, _, notes) = proxies("", [("HTTPS_PROXY", "socks4://me:s3cret@a:1")]);
        assert_eq!((proxy, notes.len()), (None, 1));
        assert!(notes[0].starts_with("the proxy in $HTTPS_PROXY is ignored: expected "), "{notes:?}");
        assert!(!notes[0].contains("s3cret"));
    }
}
