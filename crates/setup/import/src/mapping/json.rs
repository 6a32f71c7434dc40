//! Mappings for the programs with JSON, YAML or TOML files, by their names for providers.
//!
//! Source: the documentation of each program.

use crate::mapping::{
    API_KEY, DDNSS, EMAIL_AND_KEY, HETZNER, KEY, MappingRow, NO_API, PASSWORD, PASSWORD_AS_KEY,
    SHUT_DOWN, TOKEN, Templates, none, noted, row,
};

const EMAIL_AND_PASSWORD: Templates = &[("username", "{email}"), ("password", "{password}")];
const LOGIN: Templates = &[("username", "{username}"), ("password", "{password}")];
const LOGIN_TOKEN_AS_TOKEN: Templates = &[("token", "{login_token}")];
const OVH_KEYS: Templates = &[
    ("application_key", "{app_key}"),
    ("application_secret", "{app_secret}"),
    ("consumer_key", "{consumer_key}"),
];
const SECRET_AS_TOKEN: Templates = &[("token", "{secret}")];
const USERNAME_AND_TOKEN: Templates = &[("username", "{username}"), ("token", "{token}")];

/// ddns-updater (<https://github.com/qdm12/ddns-updater/tree/master/docs>).
pub(super) const DDNS_UPDATER: &[MappingRow] = &[
    row(
        "aliyun",
        "alidns",
        &[("access_key_id", "{access_key_id}"), ("access_key_secret", "{access_secret}")],
    ),
    row("allinkl", "all-inkl", LOGIN),
    row("bunny", "bunny", API_KEY),
    row("changeip", "changeip", LOGIN),
    row("cloudflare", "cloudflare", TOKEN),
    row("cloudflare", "cloudflare", EMAIL_AND_KEY),
    row("dd24", "keysystems", PASSWORD),
    noted(row("ddnss", "ddnss", &[("key", "{update_key}")]), DDNSS),
    row("desec", "desec", TOKEN),
    row("digitalocean", "digitalocean", TOKEN),
    row("dnsomatic", "dnsomatic", LOGIN),
    row("dnspod", "dnspod", &[("login_token", "{token}")]),
    row("domeneshop", "domeneshop-dyndns", &[("token", "{token}"), ("secret", "{secret}")]),
    row("dondominio", "dondominio", &[("username", "{username}"), ("key", "{key}")]),
    row("dondominio", "dondominio", &[("username", "{username}"), ("key", "{password}")]),
    row("dreamhost", "dreamhost", &[("api_key", "{key}")]),
    row("duckdns", "duckdns", TOKEN),
    row("dyn", "dyn", &[("username", "{username}"), ("client_key", "{client_key}")]),
    row("dynu", "dynu-dyndns", LOGIN),
    row("dynv6", "dynv6", TOKEN),
    row("easydns", "easydns-dyndns", USERNAME_AND_TOKEN),
    none("example", "this is only an example"),
    row("freedns", "freedns", TOKEN),
    row("gandi", "gandi", &[("token", "{personal_access_token}")]),
    noted(
        row("gandi", "gandi", &[("token", "{key}")]),
        "Gandi has replaced API keys with personal access tokens; set `token` to one of these",
    ),
    row("gcp", "googleclouddns", &[("service_account", "{credentials}"), ("project", "{project}")]),
    row("gigahostno", "gigahostno", &[("api_key", "{apikey}")]),
    row("gigahostno", "gigahostno", LOGIN),
    row("godaddy", "godaddy", &[("api_key", "{key}"), ("api_secret", "{secret}")]),
    row("goip", "goip", LOGIN),
    none("google", SHUT_DOWN),
    row("he", "he", PASSWORD_AS_KEY),
    none("hetzner", HETZNER),
    row("hetznercloud", "hetzner-cloud", TOKEN),
    row("hostinger", "hostinger", TOKEN),
    row("infomaniak", "infomaniak-dyndns", LOGIN),
    row("inwx", "inwx-dyndns", LOGIN),
    row("ionos", "ionos", API_KEY),
    row("ipv64", "ipv64", &[("token", "{key}")]),
    row("linode", "linode", TOKEN),
    row("loopia", "loopia", LOGIN),
    row("luadns", "luadns", &[("email", "{email}"), ("token", "{token}")]),
    row("myaddr", "myaddr", KEY),
    row("name.com", "namecom", USERNAME_AND_TOKEN),
    row("namecheap", "namecheap-dynamic", PASSWORD),
    row("namesilo", "namesilo", &[("api_key", "{key}")]),
    row(
        "netcup",
        "netcup",
        &[
            ("customer_number", "{customer_number}"),
            ("api_key", "{api_key}"),
            ("api_password", "{password}"),
        ],
    ),
    row("njalla", "njalla-dyndns", KEY),
    row("noip", "noip", LOGIN),
    row("nowdns", "nowdns", LOGIN),
    row("opendns", "opendns", LOGIN),
    row("ovh", "ovh", OVH_KEYS),
    row("ovh", "ovh-dynhost", LOGIN),
    row("porkbun", "porkbun", &[("api_key", "{api_key}"), ("secret_api_key", "{secret_api_key}")]),
    row(
        "route53",
        "route53",
        &[
            ("access_key_id", "{access_key}"),
            ("secret_access_key", "{secret_key}"),
            ("hosted_zone_id", "{zone_id}"),
        ],
    ),
    row("scaleway", "scaleway", &[("secret_key", "{secret_key}")]),
    row("selfhost.de", "selfhost", LOGIN),
    row("servercow", "servercow", LOGIN),
    row("spaceship", "spaceship", &[("api_key", "{api_key}"), ("api_secret", "{api_secret}")]),
    row("spdyn", "spdyn", TOKEN),
    row("spdyn", "spdyn", &[("username", "{user}"), ("password", "{password}")]),
    row("strato", "strato", &[("username", "{domain}"), ("password", "{password}")]),
    row("variomedia", "variomedia", EMAIL_AND_PASSWORD),
    row("vercel", "vercel", &[("token", "{token}"), ("team_id", "{team_id}")]),
    row("vercel", "vercel", TOKEN),
    row("vultr", "vultr", &[("api_key", "{apikey}")]),
    row("zoneedit", "zoneedit", USERNAME_AND_TOKEN),
];

/// ddns-go: `id`, `secret` and `extparam` in `dns`.
pub(super) const DDNS_GO: &[MappingRow] = &[
    row("alidns", "alidns", &[("access_key_id", "{id}"), ("access_key_secret", "{secret}")]),
    none("aliesa", NO_API),
    row(
        "baiducloud",
        "baiducloud",
        &[("access_key_id", "{id}"), ("secret_access_key", "{secret}")],
    ),
    row("cloudflare", "cloudflare", SECRET_AS_TOKEN),
    row("cloudns", "cloudns", &[("auth_id", "{id}"), ("auth_password", "{secret}")]),
    row("desec", "desec", SECRET_AS_TOKEN),
    row("dnsla", "dnsla", &[("api_id", "{id}"), ("api_secret", "{secret}")]),
    row("dnspod", "dnspod", &[("login_token", "{id},{secret}")]),
    row("dynadot", "dynadot", &[("password", "{secret}")]),
    row("dynv6", "dynv6", SECRET_AS_TOKEN),
    noted(
        row("edgeone", "edgeone-dns", &[("secret_id", "{id}"), ("secret_key", "{secret}")]),
        "Dynflare only updates DNS records in EdgeOne zones, not acceleration domains or origin \
         groups",
    ),
    none("eranet", NO_API),
    row("gcore", "gcore", SECRET_AS_TOKEN),
    row("godaddy", "godaddy", &[("api_key", "{id}"), ("api_secret", "{secret}")]),
    row("godaddy", "godaddy", SECRET_AS_TOKEN),
    none("hipmdnsmgr", NO_API),
    row(
        "huaweicloud",
        "huaweicloud",
        &[("access_key_id", "{id}"), ("secret_access_key", "{secret}")],
    ),
    row("name_com", "namecom", &[("username", "{id}"), ("token", "{secret}")]),
    row("namecheap", "namecheap-dynamic", &[("password", "{secret}")]),
    row("namesilo", "namesilo", &[("api_key", "{secret}")]),
    none("nowcn", NO_API),
    row("nsone", "ns1", &[("api_key", "{secret}")]),
    row("porkbun", "porkbun", &[("api_key", "{id}"), ("secret_api_key", "{secret}")]),
    none("rainyun", NO_API),
    row("spaceship", "spaceship", &[("api_key", "{id}"), ("api_secret", "{secret}")]),
    row("tencentcloud", "tencentcloud", &[("secret_id", "{id}"), ("secret_key", "{secret}")]),
    none("tnethk", NO_API),
    row("trafficroute", "volcengine", &[("access_key", "{id}"), ("secret_key", "{secret}")]),
    row("vercel", "vercel", &[("token", "{secret}"), ("team_id", "{extparam}")]),
    row("vercel", "vercel", SECRET_AS_TOKEN),
];

/// godns: `email`, `password`, `login_token` and others.
pub(super) const GODNS: &[MappingRow] = &[
    row("alidns", "alidns", &[("access_key_id", "{email}"), ("access_key_secret", "{password}")]),
    row("cloudflare", "cloudflare", LOGIN_TOKEN_AS_TOKEN),
    row("cloudflare", "cloudflare", &[("email", "{email}"), ("key", "{password}")]),
    row("digitalocean", "digitalocean", LOGIN_TOKEN_AS_TOKEN),
    row("dnspod", "dnspod", &[("login_token", "{login_token}")]),
    row("dreamhost", "dreamhost", &[("api_key", "{login_token}")]),
    row("duckdns", "duckdns", LOGIN_TOKEN_AS_TOKEN),
    row("dynu", "dynu-dyndns", EMAIL_AND_PASSWORD),
    row("dynv6", "dynv6", LOGIN_TOKEN_AS_TOKEN),
    none("google", SHUT_DOWN),
    row("he", "he", PASSWORD_AS_KEY),
    none("hetzner", HETZNER),
    row("infomaniak", "infomaniak-dyndns", EMAIL_AND_PASSWORD),
    row("ionos", "ionos", &[("api_key", "{login_token}")]),
    row("linode", "linode", LOGIN_TOKEN_AS_TOKEN),
    row("loopiase", "loopia", EMAIL_AND_PASSWORD),
    row("noip", "noip", EMAIL_AND_PASSWORD),
    row("ovh", "ovh", OVH_KEYS),
    row("porkbun", "porkbun", &[("api_key", "{login_token}"), ("secret_api_key", "{password}")]),
    row("scaleway", "scaleway", &[("secret_key", "{login_token}")]),
    row("strato", "strato", &[("username", "{domain}"), ("password", "{password}")]),
    row("transip", "transip", &[("account_name", "{email}"), ("private_key", "{login_token}")]),
];

/// `NewFuture`'s ddns: `id` and `token`.
pub(super) const DDNS: &[MappingRow] = &[
    none("51dns", NO_API),
    row("alidns", "alidns", &[("access_key_id", "{id}"), ("access_key_secret", "{token}")]),
    none("aliesa", NO_API),
    row("cloudflare", "cloudflare", &[("email", "{id}"), ("key", "{token}")]),
    row("cloudflare", "cloudflare", TOKEN),
    row("cloudns", "cloudns", &[("auth_id", "{id}"), ("auth_password", "{token}")]),
    none("debug", "this provider only prints the address; use `dynflare detect` for that"),
    none("dnscom", NO_API),
    row("dnspod", "dnspod", &[("login_token", "{id},{token}")]),
    row("dnspod", "dnspod", &[("login_token", "{token}")]),
    none("dnspod_com", NO_API),
    none("edgeone", NO_API),
    row("edgeone_dns", "edgeone-dns", &[("secret_id", "{id}"), ("secret_key", "{token}")]),
    row("he", "he", &[("key", "{token}")]),
    row("huaweidns", "huaweicloud", &[("access_key_id", "{id}"), ("secret_access_key", "{token}")]),
    row("namesilo", "namesilo", &[("api_key", "{token}")]),
    row("noip", "noip", &[("username", "{id}"), ("password", "{token}")]),
    row("tencentcloud", "tencentcloud", &[("secret_id", "{id}"), ("secret_key", "{token}")]),
    none("west", NO_API),
];

/// dness: the keys of a `[[domains]]` table.
pub(super) const DNESS: &[MappingRow] = &[
    row("cloudflare", "cloudflare", TOKEN),
    row("cloudflare", "cloudflare", EMAIL_AND_KEY),
    row("dynu", "dynu-dyndns", LOGIN),
    row("godaddy", "godaddy", &[("api_key", "{key}"), ("api_secret", "{secret}")]),
    row("he", "he", PASSWORD_AS_KEY),
    row("namecheap", "namecheap-dynamic", &[("password", "{ddns_password}")]),
    row("noip", "noip", LOGIN),
    row("porkbun", "porkbun", &[("api_key", "{key}"), ("secret_api_key", "{secret}")]),
];
