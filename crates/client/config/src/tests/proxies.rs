//! Tests of the priority of the settings and variables with proxies.

use crate::{ConfigArguments, Environment, SecretsToRead, load_text};
use dynflare_net::connection::base_url::UrlScheme;
use dynflare_net::connection::proxy::Proxy;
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
    (provider, broker, notes.into_iter().map(|note| note.problem.title).collect())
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
