//! A short notation for the records that people have at Cloudflare, such as `@=4+,6+ www=>@ mail=4`.
//!
//! A label is relative to `example.org`, or to `example.net` if it ends with `.net`. A value is one
//! of [`VALUES`], or `>` and the label of which the hostname is an alias. `+` stands for the proxy.

use crate::cloudflare::FakeRecord;
use std::collections::BTreeMap;

/// The zone of most hostnames, and a second one.
pub const ZONES: [&str; 2] = ["example.org", "example.net"];

/// The short forms of values. `4` and `6` are the home's addresses, `44` and `66` its next ones,
/// and `OLD4` and `OLD6` its previous ones. `444` and `666` follow after a second change.
pub const VALUES: [(&str, &str, &str); 15] = [
    ("4", "A", "203.0.113.7"),
    ("6", "AAAA", "2001:db8:1::7"),
    ("44", "A", "203.0.113.8"),
    ("66", "AAAA", "2001:db8:2::7"),
    ("444", "A", "203.0.113.9"),
    ("666", "AAAA", "2001:db8:3::7"),
    ("OLD4", "A", "203.0.113.5"),
    ("OLD6", "AAAA", "2001:db8:9::7"),
    ("VPS", "A", "198.51.100.4"),
    ("VPS6", "AAAA", "2001:db8:5::4"),
    ("VPN4", "A", "198.51.100.66"),
    ("VPN6", "AAAA", "2001:db8:66::66"),
    ("PLACEHOLDER", "A", "1.1.1.1"),
    ("LAN", "A", "192.168.1.2"),
    ("TUNNEL", "CNAME", "abc.cfargotunnel.com"),
];

/// The records in a text.
pub fn parse(text: &str) -> Vec<FakeRecord> {
    let mut records = Vec::new();
    for (label, values) in text.split(' ').filter_map(|name| name.split_once('=')) {
        records.extend(values.split(',').map(|value| parse_record(label, value)));
    }
    records
}

/// The text for these records, sorted.
pub fn describe(records: &[FakeRecord]) -> String {
    let mut values: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for record in records {
        let proxy = if record.proxied { "+" } else { "" };
        let value = format!("{}{proxy}", short_value(&record.content));
        values.entry(label(&record.name)).or_default().push(value);
    }

    let mut names = Vec::new();
    for (label, mut values) in values {
        values.sort();
        names.push(format!("{label}={}", values.join(",")));
    }
    names.join(" ")
}

/// The hostname of a label.
pub fn full_name(label: &str) -> String {
    let [first, second] = ZONES;
    let (label, zone) = label.strip_suffix(".net").map_or((label, first), |rest| (rest, second));
    if label == "@" { zone.to_owned() } else { format!("{label}.{zone}") }
}

/// The zone of a hostname. `None` if it is in neither.
pub fn zone_of(name: &str) -> Option<&'static str> {
    ZONES.into_iter().find(|zone| name.ends_with(zone))
}

/// The value with this short form.
pub fn value(short: &str) -> &'static str {
    VALUES.iter().find(|(known, ..)| *known == short).expect(short).2
}

fn label(name: &str) -> String {
    let zone = zone_of(name).expect(name);
    let ending = if zone == ZONES[0] { "" } else { ".net" };
    format!("{}{ending}", name.strip_suffix(&format!(".{zone}")).unwrap_or("@"))
}

fn short_value(content: &str) -> String {
    match VALUES.iter().find(|(.., value)| *value == content) {
        Some((short, ..)) => (*short).to_owned(),
        None => format!(">{}", label(content)),
    }
}

fn parse_record(label: &str, value: &str) -> FakeRecord {
    let name = full_name(label);
    let short = value.trim_end_matches('+');

    let record = if let Some(target) = short.strip_prefix('>') {
        FakeRecord::new("CNAME", &name, &full_name(target))
    } else {
        let (_, rtype, content) = VALUES.iter().find(|(known, ..)| *known == short).expect(value);
        FakeRecord::new(rtype, &name, content)
    };
    if value.ends_with('+') { record.proxied() } else { record.ttl(60) }
}
