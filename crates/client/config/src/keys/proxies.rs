//! The proxies for requests to providers and notification targets: the setting `proxy`, which each
//! account and target can override, and the environment variables that most programs use.
//!
//! Address sources ignore all of these, because they would find the address of the proxy.

use crate::keys::reader::ConfigReader;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::{ConfigLocation, Origin};
use crate::values::shown_value::EffectiveSetting;
use crate::values::value::LocatedValue;
use dynflare_net::ProxyRules;
use dynflare_net::connection::proxy::Proxy;
use dynflare_net::connection::proxy::rules::ProxyExceptions;
use dynflare_net::secret::Secret;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The variables with the proxy for `https://` URLs, in order of preference, as users write them.
const HTTPS_VARIABLES: [&str; 4] = ["$HTTPS_PROXY", "$https_proxy", "$ALL_PROXY", "$all_proxy"];

/// The same for `http://` URLs.
const HTTP_VARIABLES: [&str; 4] = ["$HTTP_PROXY", "$http_proxy", "$ALL_PROXY", "$all_proxy"];

/// The names of all variables with a proxy.
pub(crate) fn variables() -> impl Iterator<Item = &'static str> {
    HTTPS_VARIABLES.into_iter().chain(HTTP_VARIABLES).map(|shown| &shown[1..]).unique()
}

/// The proxies of the configuration.
#[derive(Clone, Debug)]
pub struct ProxySettings {
    /// For accounts and notification targets without a `proxy` of their own.
    default: Arc<ProxyRules>,
    /// Where the default comes from, as users write it.
    name: Option<&'static str>,
    origin: Origin,
    /// By account.
    accounts: BTreeMap<String, Arc<ProxyRules>>,
}

impl ProxySettings {
    /// Reads the setting `proxy`, that of each account, and the environment.
    pub(crate) fn read(reader: &mut ConfigReader<'_>) -> Self {
        let mut accounts = BTreeMap::new();
        for (name, table) in &reader.layers.providers {
            if let Some(rules) = reader.read(table, "proxy", parse_override) {
                accounts.insert(name.clone(), rules);
            }
        }

        let exceptions =
            ["NO_PROXY", "no_proxy"].into_iter().find_map(|name| reader.environment.setting(name));
        let exceptions = ProxyExceptions::parse(exceptions.unwrap_or_default());

        let configured = reader.setting("proxy", None, |value| parse_proxy(value).map(Some));
        if let Some(proxy) = configured.value {
            let name = proxy.is_some().then_some("the setting `proxy`");
            let default = proxy.map_or_default(|proxy| ProxyRules::except(proxy, exceptions));
            return Self { default: default.into(), name, origin: configured.origin, accounts };
        }

        let (https, https_name) = read_variables(HTTPS_VARIABLES, reader).unzip();
        let (http, http_name) = read_variables(HTTP_VARIABLES, reader).unzip();
        let name = https_name.or(http_name);
        let origin = name.map_or(Origin::Default, |shown| Origin::Variable(shown[1..].into()));
        Self {
            default: ProxyRules::for_http(http, https, exceptions).into(),
            name,
            origin,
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
    pub(crate) fn secrets(&self) -> impl Iterator<Item = Secret> {
        let rules = std::iter::once(&self.default).chain(self.accounts.values());
        rules.flat_map(|rules| rules.proxies()).flat_map(Proxy::secrets)
    }

    /// Those that the requests of an account use.
    pub fn secrets_for_account(&self, account: &str) -> Vec<Secret> {
        self.for_account(account).proxies().flat_map(Proxy::secrets).collect()
    }

    /// The row in the output of the command `config`.
    pub(crate) fn effective(&self) -> EffectiveSetting {
        let proxy = self.default_proxy().map_or_else(|| "none".to_owned(), Proxy::url);
        EffectiveSetting::new("proxy", proxy, &self.origin)
    }
}

/// The proxy in the first of these variables that is set, and the variable as users write it.
fn read_variables(
    variables: [&'static str; 4],
    reader: &mut ConfigReader<'_>,
) -> Option<(Proxy, &'static str)> {
    for shown in variables {
        let name = &shown[1..];
        let Some(text) = reader.environment.setting(name) else { continue };

        return match text.parse::<Proxy>() {
            Ok(proxy) => Some((proxy.from_variable(name), shown)),
            Err(error) => {
                let location = ConfigLocation::of_secret_variable(name);
                let message = format!("the proxy in {shown} is ignored: {error}");
                reader.add(Diagnostic::note(message, &location));
                None
            }
        };
    }
    None
}

/// Parses a proxy, or `none`.
pub(crate) fn parse_proxy(value: &LocatedValue) -> Result<Option<Proxy>, Diagnostic> {
    if value.boolean().is_ok()
        || LocatedValue::new_untyped(value.text()?, value.location.clone()).boolean().is_ok()
    {
        let hint = "write the URL of an HTTP or SOCKS proxy, or `none`; for Cloudflare's proxy, \
                    add `?proxied=true` to a hostname";
        return Err(value.error("expected a proxy, not `true` or `false`").with_hint(hint));
    }
    if value.trimmed_text()? == "none" { Ok(None) } else { value.parse().map(Some) }
}

/// Parses the `proxy` of an account or notification target, which is used for all servers.
pub(crate) fn parse_override(value: &LocatedValue) -> Result<Arc<ProxyRules>, Diagnostic> {
    Ok(Arc::new(parse_proxy(value)?.map_or_default(ProxyRules::always)))
}
