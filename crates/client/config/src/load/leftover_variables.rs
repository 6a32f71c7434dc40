//! The variables of other clients' containers. They remain when a user changes the name of the
//! image, and have no effect once Dynflare has hostnames of its own.

use crate::accounts::all_credential_variables;
use crate::keys::layers::Layers;
use crate::values::diagnostic::ConfigNotice;
use crate::values::environment::Environment;

/// Variables that affect records, addresses or notifications, separated by spaces, with their
/// replacement.
const VARIABLES: &[(&str, &str)] = &[
    ("DOMAINS", "list the hostnames in RECORDS"),
    ("IP4_DOMAINS", "list each hostname in RECORDS, as in `ACCOUNT:auto:A:home.example.org`"),
    ("IP6_DOMAINS", "list each hostname in RECORDS, as in `ACCOUNT:auto:AAAA:home.example.org`"),
    ("ZONE ZONE_FILE SUBDOMAIN SUBDOMAIN_FILE SUBDOMAINS", "list the full hostnames in RECORDS"),
    ("WAF_LISTS", "add a record for each list; see `dynflare providers cloudflare-list`"),
    ("PROXIED", "add `?proxied=true` to each hostname that Cloudflare's proxy must hide"),
    ("TTL", "add an option such as `?ttl=300` to each hostname"),
    ("RECORD_COMMENT", "add the option `?comment=…` to each hostname"),
    (
        "MANAGED_RECORDS_COMMENT_REGEX",
        "set DYNFLARE_OWNER if several instances update the same hostname",
    ),
    (
        "RRTYPE UPDATE_IP",
        "a hostname gets A and AAAA records, unless you write it like \
         `ACCOUNT:auto:A:home.example.org`",
    ),
    (
        "IP4_PROVIDER IP4_POLICY IP6_PROVIDER IP6_POLICY",
        "list your own IP lookup services or other sources in DYNFLARE_POOL; a hostname gets A and \
         AAAA records, unless you write it like `ACCOUNT:auto:A:home.example.org`",
    ),
    (
        "CUSTOM_LOOKUP_CMD PUBLICIP_FETCHERS PUBLICIP_DNS_PROVIDERS PUBLICIP_HTTP_PROVIDERS \
         PUBLICIPV4_HTTP_PROVIDERS PUBLICIPV6_HTTP_PROVIDERS",
        "list your IP lookup services or other sources in DYNFLARE_POOL",
    ),
    ("IP6_DEFAULT_PREFIX_LEN", "use the options `host_id` and `prefix_len` of a record"),
    (
        "DELETE_ON_STOP DELETE_ON_FAILURE",
        "set DYNFLARE_ON_STOP or DYNFLARE_ON_NO_ADDRESS to `delete`, if you need that",
    ),
    ("UPDATE_CRON", "set DYNFLARE_INTERVAL or DYNFLARE_SCHEDULE"),
    ("DETECTION_TIMEOUT", "set DYNFLARE_DEADLINE"),
    ("SHOUTRRR SHOUTRRR_FILE SHOUTRRR_ADDRESSES", "list the URLs in DYNFLARE_NOTIFY"),
    ("HEALTHCHECKS UPTIMEKUMA", "put its URL into DYNFLARE_NOTIFY"),
    (
        "HEALTH_HEALTHCHECKSIO_UUID",
        "put the ping URL into DYNFLARE_NOTIFY, as in `https://hc-ping.com/UUID`",
    ),
];

/// The same for names that many other programs use. They only count together with another variable.
const COMMON_VARIABLES: &[(&str, &str)] = &[
    ("CONFIG", "convert it with `dynflare import FILE`"),
    (
        "API_KEY API_KEY_FILE",
        "set CLOUDFLARE_API_TOKEN, or CLOUDFLARE_EMAIL and CLOUDFLARE_API_KEY",
    ),
    ("TOKEN", "set the variable of your provider, such as DUCKDNS_TOKEN"),
    ("INTERFACE", "set DYNFLARE_POOL, as in `interface:eth0`"),
    ("CRON PERIOD", "set DYNFLARE_INTERVAL or DYNFLARE_SCHEDULE"),
];

/// What to do instead of setting this variable.
pub(crate) fn replacement(name: &str) -> Option<&'static str> {
    let mut rows = VARIABLES.iter().chain(COMMON_VARIABLES);
    rows.find(|(names, _)| names.split(' ').any(|known| known == name)).map(|(_, hint)| *hint)
}

/// A note for each of these variables that is set, unless the configuration refers to it with
/// `env:`.
pub(crate) fn notices(environment: &Environment, layers: &Layers) -> Vec<ConfigNotice> {
    if layers.replaced_client.is_some() {
        return Vec::new();
    }

    let mut names = set_variables(VARIABLES, environment);
    // ddns-updater has all its records in this variable.
    let has_updater_config =
        environment.get("CONFIG").is_some_and(|json| json.contains("\"settings\""));
    if names.is_empty() && !has_updater_config {
        return Vec::new();
    }
    names.extend(set_variables(COMMON_VARIABLES, environment));

    let used = all_credential_variables(layers);
    names.retain(|name| !used.iter().any(|used| used == name));
    names.into_iter().map(ignored_notice).collect()
}

/// The variables in these rows that are set.
fn set_variables(rows: &[(&'static str, &str)], environment: &Environment) -> Vec<&'static str> {
    let names = rows.iter().flat_map(|(names, _)| names.split(' '));
    names.filter(|name| environment.get(name).is_some()).collect()
}

fn ignored_notice(name: &str) -> ConfigNotice {
    let message =
        format!("${name} is an environment variable of another client, so Dynflare ignores it");
    ConfigNotice::new_note(message, None).with_optional_hint(replacement(name)).before_changes()
}
