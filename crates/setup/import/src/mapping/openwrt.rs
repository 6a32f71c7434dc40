//! Mappings for the services of `OpenWrt`'s package `ddns-scripts`, by `service_name`.
//!
//! Sources: the service definitions (`net/ddns-scripts/files/usr/share/ddns/default` in
//! <https://github.com/openwrt/packages>). For services that use a script: the documentation of
//! `OpenWrt` (<https://openwrt.org/docs/guide-user/services/ddns/client>), its issue threads, and
//! configurations that users have published. A template with another key than `login` or
//! `password` stays empty unless the reader supplies that key, so the user must fill it in.

use crate::mapping::{
    API_KEY, FREEDNS, LOGIN, LOGIN_AND_NETWORK, LOGIN_AND_RECORD, LOGIN_AS_API_KEY_AND_SECRET,
    LOGIN_WITH_ACCOUNT, LOGIN_WITH_API_KEY_AND_RECORD, LOGIN_WITH_CLIENT_KEY, LOGIN_WITH_MASTER_ID,
    LOGIN_WITH_TOKEN, MappingRow, PASSWORD, PASSWORD_AS_API_KEY, PASSWORD_AS_KEY,
    PASSWORD_AS_SECRET, PASSWORD_AS_TOKEN, SHUT_DOWN, SITELUTIONS, TOKEN, TWODNS, key_for_login,
    none, noted, row,
};

/// For services whose credentials these sources do not describe.
const ASSUMED: &str = "the import assumes the usual meaning of `username` and `password`; test the \
                       credentials with `dynflare doctor`";
/// See <https://github.com/openwrt/packages/issues/12201>.
const FREEDNS_KEY: &str =
    "this key is for version 1 of FreeDNS's update URL; Dynflare needs the token for version 2";
const GANDI: &str =
    "Gandi has replaced API keys with personal access tokens; `token` must be one of these";

pub(super) const ROWS: &[MappingRow] = &[
    row("3322.org", "pubyun", LOGIN),
    noted(row("afraid.org-basicauth", "freedns", TOKEN), FREEDNS),
    noted(row("afraid.org-keyauth", "freedns", TOKEN), FREEDNS_KEY),
    noted(row("afraid.org-v2-basic", "freedns", TOKEN), FREEDNS),
    row("afraid.org-v2-token", "freedns", PASSWORD_AS_TOKEN),
    row(
        "aliyun.com",
        "alidns",
        &[("access_key_id", "{login}"), ("access_key_secret", "{password}")],
    ),
    row("all-inkl.com", "all-inkl", LOGIN),
    row("bind-nsupdate", "rfc2136", &[("server", "{dns_server}"), ("key", "{tsig}")]),
    row("changeip.com", "changeip", LOGIN),
    row("cloud.google.com-v1", "googleclouddns", &[("service_account", "{service_account}")]),
    row("cloudflare.com-v4", "cloudflare", TOKEN),
    row("cloudflare.com-v4", "cloudflare", &[("email", "{login}"), ("key", "{password}")]),
    key_for_login("ddnss.de", "ddnss"),
    row("ddo.jp", "ddo-jp", PASSWORD),
    row("desec.io", "desec-dyndns", PASSWORD_AS_TOKEN),
    row("digitalocean.com-v2", "digitalocean", PASSWORD_AS_TOKEN),
    key_for_login("dnsexit.com", "dnsexit"),
    row("dnshome.de", "dnshome", PASSWORD),
    row("dnsimple.com-v2", "dnsimple", &[("account", "{login}"), ("token", "{password}")]),
    row("dnsmadeeasy.com", "dnsmadeeasy-dynamic", LOGIN_AND_RECORD),
    row("dnsomatic.com", "dnsomatic", LOGIN),
    noted(row("dnspod.cn", "dnspod", &[("login_token", "{login},{password}")]), ASSUMED),
    noted(
        row(
            "dnspod.cn-v3",
            "tencentcloud",
            &[("secret_id", "{login}"), ("secret_key", "{password}")],
        ),
        ASSUMED,
    ),
    row("do.de", "dode", LOGIN),
    row("dondominio.com", "dondominio", &[("username", "{login}"), ("key", "{password}")]),
    row("duckdns.org", "duckdns", PASSWORD_AS_TOKEN),
    row("dyn.com", "dyn", LOGIN_WITH_CLIENT_KEY),
    row("dyndns.it", "dyndnsit", LOGIN),
    row("dyndns.org", "dyn", LOGIN_WITH_CLIENT_KEY),
    row("dynu.com", "dynu-dyndns", LOGIN),
    row("dynv6.com", "dynv6", PASSWORD_AS_TOKEN),
    row("easydns.com", "easydns-dyndns", LOGIN_WITH_TOKEN),
    row("eurodns.com", "eurodns", LOGIN),
    row("freemyip.com", "freemyip", PASSWORD_AS_TOKEN),
    noted(row("gandi.net", "gandi", PASSWORD_AS_TOKEN), GANDI),
    noted(row("gandi.net-v2", "gandi", PASSWORD_AS_TOKEN), GANDI),
    row("godaddy.com-v1", "godaddy", LOGIN_AS_API_KEY_AND_SECRET),
    row("goip.de", "goip", LOGIN),
    none("google.com", SHUT_DOWN),
    row("he.net", "he", PASSWORD_AS_KEY),
    row("hetzner.cloud", "hetzner-cloud", PASSWORD_AS_TOKEN),
    // The file has the login of a DDNS host, which the API does not accept.
    row("hosting.de", "hostingde", API_KEY),
    noted(
        row(
            "huaweicloud.com",
            "huaweicloud",
            &[("access_key_id", "{login}"), ("secret_access_key", "{password}")],
        ),
        ASSUMED,
    ),
    row("infomaniak.com", "infomaniak-dyndns", LOGIN),
    row("inwx.de", "inwx-dyndns", LOGIN),
    // The file has the token of an update URL, which the API does not accept.
    row("ionos.com", "ionos", API_KEY),
    row("ipv64.net", "ipv64", PASSWORD_AS_TOKEN),
    row("joker.com", "joker", LOGIN),
    row("loopia.se", "loopia", LOGIN),
    noted(
        row("luadns.com-v1", "luadns", &[("email", "{login}"), ("token", "{password}")]),
        ASSUMED,
    ),
    row("moniker.com", "keysystems", PASSWORD),
    row("mydns.ip", "mydns-jp", LOGIN_WITH_MASTER_ID),
    row("mydns.jp", "mydns-jp", LOGIN_WITH_MASTER_ID),
    row("myonlineportal.net", "myonlineportal", LOGIN),
    // The file has the password for version 1 of the API.
    row("mythic-beasts.com", "mythicbeasts", &[("key_id", "{key_id}"), ("secret", "{secret}")]),
    row("mythic-beasts.com-v2", "mythicbeasts", &[("key_id", "{login}"), ("secret", "{password}")]),
    row("namecheap.com", "namecheap-dynamic", PASSWORD),
    row("namesilo.com-v1", "namesilo", PASSWORD_AS_API_KEY),
    noted(
        row(
            "netcup.com",
            "netcup",
            &[
                ("customer_number", "{login}"),
                ("api_key", "{param_enc}"),
                ("api_password", "{password}"),
            ],
        ),
        ASSUMED,
    ),
    noted(row("netcup.com-v2", "netcup-clouddns", PASSWORD_AS_API_KEY), ASSUMED),
    row("njal.la", "njalla-dyndns", PASSWORD_AS_KEY),
    row("no-ip.com", "noip", LOGIN),
    row("noip.com", "noip", LOGIN),
    row("now-dns.com", "nowdns", LOGIN),
    row("ns1.com", "ns1", PASSWORD_AS_API_KEY),
    row("nsupdate.info", "nsupdate-info", PASSWORD_AS_SECRET),
    row("opendns.com", "opendns", LOGIN_AND_NETWORK),
    row("oray.com", "oray", LOGIN),
    row("ovh.com", "ovh-dynhost", LOGIN),
    noted(row("pdns", "powerdns", &[("server", "{server}"), ("api_key", "{password}")]), ASSUMED),
    row("porkbun.com-v3", "porkbun", &[("api_key", "{login}"), ("secret_api_key", "{password}")]),
    row("regfish.de", "regfish-dyndns", PASSWORD_AS_TOKEN),
    noted(
        row(
            "route53-v1",
            "route53",
            &[
                ("access_key_id", "{login}"),
                ("secret_access_key", "{password}"),
                ("hosted_zone_id", "{zone_id}"),
            ],
        ),
        ASSUMED,
    ),
    noted(row("scaleway.com", "scaleway", &[("secret_key", "{password}")]), ASSUMED),
    row("schokokeks.org", "schokokeks", LOGIN),
    row("selfhost.de", "selfhost", LOGIN),
    noted(row("servercow.de", "servercow", LOGIN), ASSUMED),
    row("simply.com", "simply-dyndns", LOGIN_WITH_ACCOUNT),
    noted(row("sitelutions.com", "sitelutions", LOGIN_WITH_API_KEY_AND_RECORD), SITELUTIONS),
    noted(row("spaceship.com-v1", "spaceship", LOGIN_AS_API_KEY_AND_SECRET), ASSUMED),
    row("spdyn.de", "spdyn", LOGIN),
    row("strato.com", "strato", LOGIN),
    noted(
        row(
            "transip.nl",
            "transip",
            &[("account_name", "{login}"), ("private_key", "{private_key}")],
        ),
        ASSUMED,
    ),
    none("twodns.de", TWODNS),
    row("udmedia.de", "udmedia", LOGIN),
    row("variomedia.de", "variomedia", LOGIN),
    row("ydns.io", "ydns", LOGIN),
    row("zoneedit.com", "zoneedit", LOGIN_WITH_TOKEN),
];
