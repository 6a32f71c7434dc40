//! The named uplinks: the tables `[uplink.NAME]`, and the records that use them.
//!
//! With `uplink=all`, a CNAME record or a record with the address in its text only uses the first
//! uplink.

use crate::keys::key::declare_keys;
use crate::keys::reader::ConfigReader;
use crate::records::options::ALL;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::table::ConfigTable;
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_core::address::Family;
use dynflare_core::quorum::uplink::UplinkSelection;
use dynflare_net::text::suggest;
use dynflare_net::{InterfaceName, SocketBinding};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

declare_keys! {
    /// The keys of an uplink.
    pub const UPLINK_KEYS;
    struct UplinkTable;
    fn read(table, reader);

    address: SocketBinding {
        parse: parse_addresses,
        description: "source IP address, or a list with one IPv4 and one IPv6 address",
    }
    hold_down: Duration {
        parse: |value| value.duration(Duration::ZERO..=Duration::from_hours(24)),
        default: "5m",
        description: "how long the uplink must work again before records with several uplinks \
                      return to it (default: {default})",
    }
    interface: InterfaceName {
        parse: parse_interface,
        description: "network interface for all traffic of this uplink (SO_BINDTODEVICE, Linux)",
    }
    mark: u32 {
        parse: parse_mark,
        description: "firewall mark for policy routing (SO_MARK, Linux; requires CAP_NET_ADMIN)",
    }
    provider_calls: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: for records that only use this uplink, also contact the provider \
                      over it",
    }
}

/// The settings of an uplink.
#[derive(Clone, Copy, Debug)]
pub struct UplinkSettings {
    /// How sockets are bound to it.
    pub binding: SocketBinding,
    /// How long it must have worked before records return to it.
    pub hold_down: Duration,
    /// Whether requests to the provider of its records use it, instead of the default route.
    pub provider_calls: bool,
}

/// Reads the tables. A table with errors is left out.
pub(crate) fn read(reader: &mut ConfigReader<'_>) -> BTreeMap<Arc<str>, UplinkSettings> {
    let mut uplinks = BTreeMap::new();
    for (name, table) in &reader.layers.uplinks {
        if let Some(uplink) = read_uplink(name, table, reader) {
            uplinks.insert(name.as_str().into(), uplink);
        }
    }
    uplinks
}

fn read_uplink(
    name: &str,
    table: &ConfigTable,
    reader: &mut ConfigReader<'_>,
) -> Option<UplinkSettings> {
    let start = reader.diagnostics.len();
    if name == ALL {
        let message =
            "`uplink`: an uplink cannot be named `all`, because this word selects all uplinks";
        reader.add(Diagnostic::error(message, &table.location));
    }
    if !["interface", "mark", "address"].iter().any(|key| table.has(key)) {
        let message = format!("the uplink `{name}` has no `interface`, `address` or `mark`");
        reader.add(table.error(message, "add one of them, for example `interface = \"eth1\"`"));
    }

    let UplinkTable { address, hold_down, interface, mark, provider_calls } =
        UplinkTable::read(table, reader);
    if reader.has_errors_since(start) {
        return None;
    }

    let mut binding = address.unwrap_or_default();
    binding.device = interface;
    binding.mark = mark;
    Some(UplinkSettings {
        binding,
        hold_down: hold_down.value,
        provider_calls: provider_calls.value,
    })
}

fn parse_interface(value: &LocatedValue) -> Result<InterfaceName, Diagnostic> {
    let text = value.text()?;
    InterfaceName::new(text).ok_or_else(|| {
        value
            .error(format!("`{text}` is not a valid interface name"))
            .with_hint("run `ip -brief link` to list the interfaces")
    })
}

fn parse_mark(value: &LocatedValue) -> Result<u32, Diagnostic> {
    let ConfigValue::Text(text) = &value.value else { return value.integer(1..=u32::MAX) };
    let number = match text.strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => text.parse().ok(),
    };
    number.filter(|number| *number > 0).ok_or_else(|| {
        value.error(format!("`{text}` is not a valid mark")).with_hint("use a number such as 0x10")
    })
}

/// Parses at most one address per family.
fn parse_addresses(value: &LocatedValue) -> Result<SocketBinding, Diagnostic> {
    let mut binding = SocketBinding::default();
    for item in value.non_empty_list(|item| Ok(item.clone()))? {
        let text = item.text()?;
        let address: IpAddr =
            text.parse().map_err(|_| item.error(format!("`{text}` is not an IP address")))?;
        if binding.source(Family::of(address)).is_some() {
            let message = format!("only one {} address is allowed", Family::of(address));
            return Err(item.error(message));
        }
        binding = binding.with_local_address(address);
    }
    Ok(binding)
}

/// Replaces `all` with the names of all uplinks, and reports unknown and unused uplinks.
pub(crate) fn validate(
    records: &mut [RecordSettings],
    uplinks: &BTreeMap<Arc<str>, UplinkSettings>,
    reader: &mut ConfigReader<'_>,
) {
    let layers = reader.layers;
    let mut used: BTreeSet<&str> = BTreeSet::new();
    for record in records.iter_mut() {
        if let UplinkSelection::All(names) = &mut record.uplink_selection {
            *names = uplinks.keys().cloned().collect();
            used.extend(layers.uplinks.keys().map(String::as_str));
            if layers.uplinks.is_empty() {
                let message = "`uplink`: no uplinks are configured";
                reader.add_error(message, &record.location, UPLINK_HINT);
            }
        }

        for item in &record.options.uplinks {
            let name = item.trimmed_text().unwrap_or_default();
            if let Some((name, _)) = layers.uplinks.get_key_value(name) {
                used.insert(name);
            } else if name != ALL {
                let error = unknown_uplink_error(name, item, &layers.uplinks);
                if !reader.diagnostics.contains(&error) {
                    reader.add(error);
                }
            }
        }
        reader.add_all(ineffective_provider_calls_notice(record, uplinks));
    }

    for (name, table) in layers.uplinks.iter().filter(|(name, _)| !used.contains(name.as_str())) {
        let message = format!("no record uses the uplink `{name}`");
        let hint = format!("add `uplink={name}` to a record");
        reader.add_note(message, &table.location, hint);
    }
}

fn unknown_uplink_error(
    name: &str,
    item: &LocatedValue,
    tables: &BTreeMap<String, ConfigTable>,
) -> Diagnostic {
    let names = || tables.keys().map(String::as_str);
    let hint = if tables.is_empty() {
        UPLINK_HINT.to_owned()
    } else {
        format!("the configured uplinks are {}", suggest::quoted_list(names()))
    };
    item.error(format!("unknown uplink `{name}`")).with_hint(hint).with_suggestion(name, names())
}

/// The note for a record with several uplinks, of which one has `provider_calls`.
fn ineffective_provider_calls_notice(
    record: &RecordSettings,
    uplinks: &BTreeMap<Arc<str>, UplinkSettings>,
) -> Option<ConfigNotice> {
    let names = record.uplink_selection.names();
    if names.len() < 2 {
        return None;
    }

    let has_calls =
        |name: &&Arc<str>| uplinks.get(*name).is_some_and(|uplink| uplink.provider_calls);
    let name = names.iter().find(has_calls)?;
    let message = format!(
        "`provider_calls` of the uplink `{name}` has no effect for {}, which uses several uplinks: \
         its provider is contacted over the default route",
        record.shown_key()
    );
    Some(Diagnostic::note(message, &record.location))
}

/// The hint if there are no uplinks.
const UPLINK_HINT: &str = "add a table `[uplink.NAME]` to the configuration file";
