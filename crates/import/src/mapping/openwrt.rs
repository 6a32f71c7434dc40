//! Mappings for the services of `OpenWrt`'s package `ddns-scripts`, by `service_name`.
//!
//! Source: the documentation of `OpenWrt` (<https://openwrt.org/docs/guide-user/services/ddns/client>) and
//! configurations that users have published.

use super::{FREEDNS, MappingRow, SHUT_DOWN, TWODNS, none, noted, row};

const LOGIN: &[(&str, &str)] = &[("username", "{username}"), ("password", "{password}")];
const TOKEN: &[(&str, &str)] = &[("token", "{password}")];

pub(super) const ROWS: &[MappingRow] = &[
    row("3322.org", "pubyun", LOGIN),
    noted(row("afraid.org-basicauth", "freedns", &[("token", "{token}")]), FREEDNS),
    noted(row("afraid.org-keyauth", "freedns", &[("token", "{token}")]), FREEDNS),
    noted(row("afraid.org-v2-basic", "freedns", &[("token", "{token}")]), FREEDNS),
    row("afraid.org-v2-token", "freedns", TOKEN),
    row("all-inkl.com", "all-inkl", LOGIN),
    row("changeip.com", "changeip", LOGIN),
    row("cloudflare.com-v4", "cloudflare", &[("token", "{token}")]),
    row("cloudflare.com-v4", "cloudflare", &[("email", "{username}"), ("key", "{password}")]),
    row("ddnss.de", "ddnss", &[("key", "{password}")]),
    row("desec.io", "desec-dyndns", TOKEN),
    row("dnsomatic.com", "dnsomatic", LOGIN),
    row("do.de", "dode", LOGIN),
    row("duckdns.org", "duckdns", TOKEN),
    row("dyn.com", "dyn", &[("username", "{username}"), ("client_key", "{password}")]),
    row("dyndns.org", "dyn", &[("username", "{username}"), ("client_key", "{password}")]),
    row("dynu.com", "dynu-dyndns", LOGIN),
    row("dynv6.com", "dynv6", TOKEN),
    row("easydns.com", "easydns-dyndns", &[("username", "{username}"), ("token", "{password}")]),
    row("freemyip.com", "freemyip", TOKEN),
    row("goip.de", "goip", LOGIN),
    none("google.com", SHUT_DOWN),
    row("he.net", "he", &[("key", "{password}")]),
    row("infomaniak.com", "infomaniak-dyndns", LOGIN),
    row("inwx.de", "inwx-dyndns", LOGIN),
    row("joker.com", "joker", LOGIN),
    row("loopia.se", "loopia", LOGIN),
    row("mydns.jp", "mydns-jp", &[("master_id", "{username}"), ("password", "{password}")]),
    row("myonlineportal.net", "myonlineportal", LOGIN),
    row("no-ip.com", "noip", LOGIN),
    row("nsupdate.info", "nsupdate-info", &[("secret", "{password}")]),
    row("ovh.com", "ovh-dynhost", LOGIN),
    row("selfhost.de", "selfhost", LOGIN),
    row("spdyn.de", "spdyn", LOGIN),
    row("strato.com", "strato", LOGIN),
    none("twodns.de", TWODNS),
    row("udmedia.de", "udmedia", LOGIN),
    row("variomedia.de", "variomedia", LOGIN),
    row("ydns.io", "ydns", LOGIN),
    row("zoneedit.com", "zoneedit", &[("username", "{username}"), ("token", "{password}")]),
];
