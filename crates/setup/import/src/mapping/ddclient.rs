//! Mappings for the protocols of ddclient, and for servers that are used with its `dyndns2`
//! protocol and with inadyn's `custom`.
//!
//! Sources: <https://ddclient.net/protocols.html>, the changelog of ddclient, the sample files of
//! distributions, and configurations that users have published.

use crate::mapping::{
    FREEDNS, LOGIN, LOGIN_AND_NETWORK, LOGIN_AND_RECORD, LOGIN_AS_API_KEY_AND_SECRET,
    LOGIN_AS_TOKEN_AND_SECRET, LOGIN_WITH_ACCOUNT, LOGIN_WITH_API_KEY_AND_RECORD,
    LOGIN_WITH_CLIENT_KEY, LOGIN_WITH_TOKEN, MappingRow, NO_API, PASSWORD, PASSWORD_AS_API_KEY,
    PASSWORD_AS_KEY, PASSWORD_AS_SECRET, PASSWORD_AS_TOKEN, SHUT_DOWN, SITELUTIONS, TOKEN, TWODNS,
    key_for_login, none, noted, row,
};

pub(super) const ROWS: &[MappingRow] = &[
    row("1984", "hosting-1984", PASSWORD_AS_KEY),
    row("changeip", "changeip", LOGIN),
    row("cloudflare", "cloudflare", TOKEN),
    row("cloudflare", "cloudflare", &[("email", "{login}"), ("key", "{password}")]),
    none("cloudns", "dynamic URLs of ClouDNS are not supported; use `cloudns` with an API user"),
    none("ddns.fm", NO_API),
    row("ddnss", "ddnss", PASSWORD_AS_KEY),
    row("digitalocean", "digitalocean", PASSWORD_AS_TOKEN),
    row("dinahosting", "dinahosting", LOGIN),
    none("directnic", NO_API),
    row("dnsexit2", "dnsexit", PASSWORD_AS_KEY),
    row("dnsmadeeasy", "dnsmadeeasy-dynamic", LOGIN_AND_RECORD),
    row("domeneshop", "domeneshop-dyndns", LOGIN_AS_TOKEN_AND_SECRET),
    row("dondominio", "dondominio", &[("username", "{login}"), ("key", "{password}")]),
    none("dslreports1", NO_API),
    row("duckdns", "duckdns", PASSWORD_AS_TOKEN),
    row("dynadot", "dynadot", PASSWORD),
    none("dyndns1", "the first DynDNS protocol is no longer in use"),
    row("dynu", "dynu-dyndns", LOGIN),
    row("easydns", "easydns-dyndns", LOGIN_WITH_TOKEN),
    none(
        "emailonly",
        "this protocol only sends mail; to get mail about changes, add a `[notify.NAME]` table \
         with `type = \"mail\"`",
    ),
    row("enom", "enom", PASSWORD),
    noted(row("freedns", "freedns", TOKEN), FREEDNS),
    row("freemyip", "freemyip", PASSWORD_AS_TOKEN),
    row("gandi", "gandi", PASSWORD_AS_TOKEN),
    row("godaddy", "godaddy", LOGIN_AS_API_KEY_AND_SECRET),
    none("googledomains", SHUT_DOWN),
    row("henet", "he", PASSWORD_AS_KEY),
    row("he.net", "he", PASSWORD_AS_KEY),
    noted(
        row("hetzner", "hetzner-cloud", PASSWORD_AS_TOKEN),
        "Dynflare uses Hetzner's Cloud API, as ddclient has since 4.0.1; tokens of the old DNS \
         console no longer work, so replace such a token with one from the Cloud console",
    ),
    row("infomaniak", "infomaniak-dyndns", LOGIN),
    row("inwx", "inwx-dyndns", LOGIN),
    row("ionos", "ionos", &[("api_key", "{apikey}")]),
    row("ionos", "ionos", PASSWORD_AS_API_KEY),
    row("keysystems", "keysystems", PASSWORD),
    row("mythicdyn", "mythicbeasts", &[("key_id", "{login}"), ("secret", "{password}")]),
    row("namecheap", "namecheap-dynamic", PASSWORD),
    row(
        "netcup",
        "netcup",
        &[("customer_number", "{login}"), ("api_key", "{apikey}"), ("api_password", "{password}")],
    ),
    row("nfsn", "nfsn", &[("login", "{login}"), ("api_key", "{password}")]),
    row("njalla", "njalla-dyndns", PASSWORD_AS_KEY),
    row("noip", "noip", LOGIN),
    row("ns1", "ns1", &[("api_key", "{apikey}")]),
    row("ns1", "ns1", PASSWORD_AS_API_KEY),
    row("nsupdate", "rfc2136", &[("server", "{server}"), ("key", "{tsig}")]),
    row("ovh", "ovh-dynhost", LOGIN),
    row("porkbun", "porkbun", &[("api_key", "{apikey}"), ("secret_api_key", "{secretapikey}")]),
    row("regfishde", "regfish-dyndns", PASSWORD_AS_TOKEN),
    row("simply.com", "simply-dyndns", LOGIN_WITH_ACCOUNT),
    noted(row("sitelutions", "sitelutions", LOGIN_WITH_API_KEY_AND_RECORD), SITELUTIONS),
    row("spaceship", "spaceship", &[("api_key", "{apikey}"), ("api_secret", "{secretapikey}")]),
    row("spaceship", "spaceship", LOGIN_AS_API_KEY_AND_SECRET),
    none("woima", SHUT_DOWN),
    none("yandex", SHUT_DOWN),
    row("zoneedit1", "zoneedit", LOGIN_WITH_TOKEN),
];

/// Servers of the dyndns2 protocol, and of similar ones, by host name.
pub(super) const SERVERS: &[MappingRow] = &[
    row("api.dynu.com", "dynu-dyndns", LOGIN),
    row("api.domeneshop.no", "domeneshop-dyndns", LOGIN_AS_TOKEN_AND_SECRET),
    row("api.nic.ru", "nicru", LOGIN),
    row("app.luadns.com", "luadns-dyndns", LOGIN),
    row("carol.selfhost.de", "selfhost", LOGIN),
    row("ddns.do.de", "dode", LOGIN),
    row("ddns.oray.com", "oray", LOGIN),
    row("ddns.simply.com", "simply-dyndns", LOGIN_WITH_ACCOUNT),
    key_for_login("ddnss.de", "ddnss"),
    row("dns.eu.ovhapis.com", "ovh-dynhost", LOGIN),
    row("dns.loopia.se", "loopia", LOGIN),
    none("domains.google.com", SHUT_DOWN),
    row("duckdns.org", "duckdns", PASSWORD_AS_TOKEN),
    row("dyn.dns.he.net", "he", PASSWORD_AS_KEY),
    row("dynamicdns.park-your-domain.com", "namecheap-dynamic", PASSWORD),
    row("dyndns.inwx.com", "inwx-dyndns", LOGIN),
    row("dyndns.kasserver.com", "all-inkl", LOGIN),
    row("dyndns.loopia.se", "loopia", LOGIN),
    row("dyndns.schokokeks.org", "schokokeks", LOGIN),
    row("dyndns.simply.com", "simply-dyndns", LOGIN_WITH_ACCOUNT),
    row("dyndns.strato.com", "strato", LOGIN),
    row("dyndns.udmedia.de", "udmedia", LOGIN),
    row("dyndns.variomedia.de", "variomedia", LOGIN),
    row("dyndns.websupport.sk", "websupport-dyndns", LOGIN),
    row("dynupdate.no-ip.com", "noip", LOGIN),
    row("dynv6.com", "dynv6", PASSWORD_AS_TOKEN),
    row("freemyip.com", "freemyip", PASSWORD_AS_TOKEN),
    row("goip.de", "goip", LOGIN),
    row("infomaniak.com", "infomaniak-dyndns", LOGIN),
    row("ipv4.nsupdate.info", "nsupdate-info", PASSWORD_AS_SECRET),
    row("ipv6.nsupdate.info", "nsupdate-info", PASSWORD_AS_SECRET),
    row("ipv64.net", "ipv64", PASSWORD_AS_TOKEN),
    row("members.3322.net", "pubyun", LOGIN),
    row("members.3322.org", "pubyun", LOGIN),
    row("members.dyndns.com", "dyn", LOGIN_WITH_CLIENT_KEY),
    row("members.dyndns.org", "dyn", LOGIN_WITH_CLIENT_KEY),
    row("nic.changeip.com", "changeip", LOGIN),
    row("now-dns.com", "nowdns", LOGIN),
    row("svc.joker.com", "joker", LOGIN),
    row("update.dedyn.io", "desec-dyndns", PASSWORD_AS_TOKEN),
    row("update6.dedyn.io", "desec-dyndns", PASSWORD_AS_TOKEN),
    row("update.dyndns.it", "dyndnsit", LOGIN),
    row("update.feste-ip.net", "feste-ip", LOGIN),
    row("update.spdyn.de", "spdyn", LOGIN),
    none("update.twodns.de", TWODNS),
    row("updates.dnsomatic.com", "dnsomatic", LOGIN),
    row("updates.opendns.com", "opendns", LOGIN_AND_NETWORK),
    row("www.dnshome.de", "dnshome", PASSWORD),
    row("www.ovh.com", "ovh-dynhost", LOGIN),
    row("ydns.io", "ydns", LOGIN),
];

/// The row of a server that updates addresses.
pub(crate) fn find_server_row(host: &str) -> Option<&'static MappingRow> {
    ["", "www.", "ipv4.", "ipv6."].iter().find_map(|prefix| {
        let server = host.strip_prefix(prefix)?;
        SERVERS.iter().find(|row| row.foreign_name == server)
    })
}
