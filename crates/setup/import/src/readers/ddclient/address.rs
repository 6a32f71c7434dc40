//! Reads ddclient's address sources: `use` for a single address of either family, or `usev4` and
//! `usev6` since version 3.11.

use crate::draft::{AddressSource, Families, ImportDraft};
use crate::ledger::SettingTable;
use crate::source;
use crate::tree::NamedScalar;

/// The makers of the routers that ddclient knows by name (`ddclient -list-devices`).
const ROUTERS: &str = "2wire 3com alcatel allnet cayman cisco dlink e-tech elsa linksys maxgate \
                       netcomm netgear netopia olitec rtp300 siemens sitecom smc sohoware sveasoft \
                       thomson vigor watchguard westell xsense";

/// Adds the address sources and returns the families that are enabled. Hosts without a source get
/// that of the last defaults, even if these are below them.
pub(super) fn families(
    draft: &mut ImportDraft,
    settings: &SettingTable,
    last_defaults: &SettingTable,
    protocol: &NamedScalar,
) -> Option<Families> {
    let has_source =
        |settings: &SettingTable| ["use", "usev4", "usev6"].iter().any(|key| settings.has(key));
    let settings = &if has_source(settings) {
        settings.clone()
    } else {
        settings.with_defaults(last_defaults)
    };
    if !has_source(settings) {
        let reason = "no address source is set for these hosts, but ddclient may get one as an \
                      argument; Dynflare asks several independent IP lookup services";
        draft.report_changed(&NamedScalar::new("use", protocol.place, ""), reason);
        return Some(Families::V4);
    }

    let single = enabled_source(settings, "use");
    let mut v4 = enabled_source(settings, "usev4");
    let mut v6 = enabled_source(settings, "usev6");
    if let Some(single) = single {
        let family = family_of_use(draft, settings, &single);
        if settings.has("usev4") || (family.v6() && v6.is_some()) {
            draft.report_needless(&single, "`usev4` and `usev6` take precedence");
        } else if family.v6() {
            v6 = Some(single);
        } else {
            if v6.is_some() {
                let reason = "since version 3.11, ddclient ignores this if `usev6` is set; remove \
                              the A record if you do not need it";
                draft.report_changed(&single, reason);
            }
            v4 = Some(single);
        }
    }

    for (setting, family) in [(&v4, Families::V4), (&v6, Families::V6)] {
        if let Some(scalar) = setting {
            let source = convert_source(draft, settings, scalar, family);
            draft.add_source(family, source, scalar);
        }
    }
    Families::from_switches(v4.is_some(), v6.is_some())
}

/// One of `use`, `usev4` and `usev6`, unless it is disabled.
fn enabled_source(settings: &SettingTable, key: &str) -> Option<NamedScalar> {
    settings
        .scalar(key)
        .filter(|scalar| !matches!(scalar.text.to_lowercase().as_str(), "no" | "disabled"))
}

/// The family of `use`, which only detects one address: IPv4, unless the settings ask for IPv6.
fn family_of_use(
    draft: &mut ImportDraft,
    settings: &SettingTable,
    scalar: &NamedScalar,
) -> Families {
    let kind = scalar.text.to_lowercase();
    let text = settings.scalar_or(&kind, "").text.to_lowercase();
    let of_service = source::families_of(&text);
    // Before version 3.10, `ipv6` is a flag.
    let flag = settings.scalar("ipv6").filter(|scalar| scalar.as_bool() == Some(true));

    let is_v6 = match kind.as_str() {
        "ip" => text.contains(':'),
        "web" if of_service != Families::Both => of_service == Families::V6,
        "web" | "cmd" => {
            flag.is_some() || ["ipv6", "inet6", " -6"].iter().any(|word| text.contains(word))
        }
        _ => flag.is_some(),
    };

    if kind == "cmd" || flag.is_some() {
        let rtype = if is_v6 { "AAAA" } else { "A" };
        let reason = format!(
            "ddclient updates either A or AAAA, and {rtype} was guessed; correct the record if \
             necessary"
        );
        draft.report_changed(flag.as_ref().unwrap_or(scalar), reason);
    }
    if is_v6 { Families::V6 } else { Families::V4 }
}

/// The URL of the page in `web`. Without a scheme, it only uses HTTP if the file says `ssl=no`.
fn page_url(url: String, settings: &SettingTable) -> String {
    // `ssl` does not count as read, because the provider still gets HTTPS, which needs a remark.
    let ssl = settings.peek("ssl").map(|text| settings.label("ssl").with_text(&text));
    let is_off = ssl.is_some_and(|ssl| ssl.as_bool() == Some(false));
    if is_off && !url.contains("://") { format!("http://{url}") } else { url }
}

/// Converts the address source in `use`, `usev4` or `usev6`.
fn convert_source(
    draft: &mut ImportDraft,
    settings: &SettingTable,
    scalar: &NamedScalar,
    families: Families,
) -> AddressSource {
    let kind = scalar.text.to_lowercase();
    let kind = kind.strip_suffix("v4").or_else(|| kind.strip_suffix("v6")).unwrap_or(&kind);

    // The settings that belong to `usev4` have the same suffix, as in `webv4`.
    let end = scalar.key.trim_start_matches("use");
    let setting = |suffix: &str| {
        let of_family = settings.scalar(&format!("{kind}{end}{suffix}"));
        of_family.or_else(|| settings.scalar(&format!("{kind}{suffix}")))
    };
    let value = setting("").map(|scalar| scalar.text);
    let skip = setting("-skip");
    let prefix = skip.as_ref().map(|skip| skip.text.as_str());

    // Supported sources return at once. The others yield the reason why they are not.
    let reason = match (kind, value) {
        // Without a dot or slash, the value is the name of a service that ddclient knows.
        ("web", Some(url)) if url.contains(['.', '/']) && !url.starts_with("nsupdate.info-") => {
            let url = page_url(url, settings);
            return if skip.is_some() {
                source::classify_page(&url, prefix, families)
            } else {
                source::classify_url(&url)
            };
        }
        ("web", name) => return AddressSource::Public(name.unwrap_or_else(|| "dyndns".to_owned())),
        ("if", _) if skip.is_some() => {
            "`if-skip` is not supported; select the address with `interface:NAME?prefix=…`"
                .to_owned()
        }
        ("if", name) => {
            return AddressSource::Custom(match (name.as_deref(), end) {
                (Some("default"), _) | (None, "v4" | "v6") => "interface".to_owned(),
                (None, _) => "interface:ppp0".to_owned(),
                (Some(name), _) => format!("interface:{name}"),
            });
        }
        ("ip", Some(address)) => return AddressSource::Custom(format!("static:{address}")),
        ("cmd", Some(command)) => {
            let Some(skip) = &skip else { return source::classify_command(&command) };
            draft.report_lost(
                skip,
                "Dynflare does not search the output of a command, so a script must select the \
                 address",
            );
            return AddressSource::Script(command);
        }
        ("ip" | "cmd", None) => format!("`{kind}{end}` is not set in this file"),
        ("fw", Some(url)) if !settings.has("fw-login") && url.contains(['.', '/']) => {
            let url = if url.contains("://") { url } else { format!("http://{url}") };
            return AddressSource::Page(url, source::address_pattern(prefix, families));
        }
        _ if kind != "fw" && !ROUTERS.split_whitespace().any(|maker| kind.starts_with(maker)) => {
            "unknown address source".to_owned()
        }
        _ if families.v6() => "Dynflare cannot get an IPv6 address from a router".to_owned(),
        // Router pages that need a login, or that ddclient knows by the name of the router.
        _ => {
            draft.report_changed(
                scalar,
                "Dynflare asks the router over PCP, NAT-PMP or UPnP instead of reading its web \
                 pages; enable one of these on the router",
            );
            return AddressSource::Custom("router".to_owned());
        }
    };
    draft.unsupported_source(scalar, &reason)
}
