//! The named uplinks: the tables `[uplink.NAME]`, and the records that use them.

use super::diagnostic::{ConfigNotice, Diagnostic};
use super::key::declare_keys;
use super::layers::{ConfigTable, Layers};
use super::record::RecordSettings;
use super::value::{ConfigValue, LocatedValue};
use dynflare_core::address::Family;
use dynflare_core::uplink::UplinkSelection;
use dynflare_net::suggest;
use dynflare_net::{InterfaceName, SocketBinding};
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// The value that selects all uplinks.
pub(super) const ALL: &str = "all";

declare_keys! {
    /// The keys of an uplink.
    pub const UPLINK_KEYS;
    struct UplinkTable;
    fn read(table, errors);

    address: SocketBinding {
        parse: parse_addresses,
        description: "source address, or a list with one address per family",
    }
    hold_down: Duration {
        parse: |value| value.duration(Duration::ZERO..=Duration::from_secs(86_400)),
        default: "5m",
        description: "how long the uplink must work again before records with several uplinks return to it (default: \
            {default})",
    }
    interface: InterfaceName {
        parse: parse_interface,
        description: "network interface for all traffic of this uplink (SO_BINDTODEVICE, Linux)",
    }
    mark: u32 {
        parse: parse_mark,
        description: "mark for policy routing (SO_MARK, Linux; requires CAP_NET_ADMIN)",
    }
    provider_calls: bool {
        parse: LocatedValue::boolean,
        default: "false",
        description: "`true`: for records that only use this uplink, also contact the provider over it",
    }
}

/// The settings of an uplink.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UplinkSettings {
    /// How sockets are bound to it.
    pub binding: SocketBinding,
    /// How long it must have worked before records return to it.
    pub hold_down: Duration,
    /// The route of requests to the provider of its records.
    pub provider_calls: ProviderCallRoute,
}

/// The route of requests to a provider.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ProviderCallRoute {
    /// The system's default route.
    Default,
    /// The uplink.
    ByUplink,
}

/// Reads the tables. A table with errors is left out.
pub(super) fn read(layers: &Layers, errors: &mut Vec<Diagnostic>) -> BTreeMap<Arc<str>, UplinkSettings> {
    let mut uplinks = BTreeMap::new();
    for (name, table) in &layers.uplinks {
        let mut errors_found = Vec::new();
        let settings = read_uplink(name, table, &mut errors_found);
        if errors_found.is_empty() {
            uplinks.insert(name.as_str().into(), settings);
        }
        errors.append(&mut errors_found);
    }
    uplinks
}

fn read_uplink(name: &str, table: &ConfigTable, errors: &mut Vec<Diagnostic>) -> UplinkSettings {
    if name == ALL {
        let message = "`uplink`: an uplink cannot be named `all`, because this word selects all uplinks";
        errors.push(Diagnostic::error(message, &table.location));
    }
    if !["interface", "mark", "address"].iter().any(|key| table.has(key)) {
        let message = format!("the uplink `{name}` has no `interface`, `address` or `mark`");
        errors.push(table.error(message, "add one of them, for example `interface = \"eth1\"`"));
    }
    let values = UplinkTable::read(table, errors);
    let mut binding = values.address.unwrap_or_default();
    (binding.device, binding.mark) = (values.interface, values.mark);
    let provider_calls =
        if values.provider_calls.value { ProviderCallRoute::ByUplink } else { ProviderCallRoute::Default };
    UplinkSettings { binding, hold_down: values.hold_down.value, provider_calls }
}

fn parse_interface(value: &LocatedValue) -> Result<InterfaceName, Diagnostic> {
    let text = value.text()?;
    InterfaceName::new(text).ok_or_else(|| {
        Diagnostic::error(format!("`{text}` is not a valid interface name"), &value.location)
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
        Diagnostic::error(format!("`{text}` is not a valid mark"), &value.location)
            .with_hint("use a number such as 0x10")
    })
}

/// Parses at most one address per family.
fn parse_addresses(value: &LocatedValue) -> Result<SocketBinding, Diagnostic> {
    let mut binding = SocketBinding::default();
    for item in value.non_empty_list(|item| Ok(item.clone()))? {
        let text = item.text()?;
        let address: IpAddr = text
            .parse()
            .map_err(|_| Diagnostic::error(format!("`{text}` is not an IP address"), &item.location))?;
        if binding.source(Family::of(address)).is_some() {
            let message = format!("only one {} address is allowed", Family::of(address));
            return Err(Diagnostic::error(message, &item.location));
        }
        binding = binding.with_local_address(address);
    }
    Ok(binding)
}

/// Reads the option `uplink` of a record: one name, several names in order of priority, or `all`.
pub(super) fn parse_selection(
    value: &LocatedValue,
) -> Result<(UplinkSelection, Vec<LocatedValue>), Diagnostic> {
    let items = value.items()?;
    let mut names: Vec<Arc<str>> = Vec::new();
    for item in &items {
        let name = item.text()?.trim();
        if names.iter().any(|other| **other == *name) {
            return Err(Diagnostic::error(format!("`{name}` is listed twice"), &item.location));
        }
        names.push(name.into());
    }
    match names.as_slice() {
        [] => Err(Diagnostic::error("the value is empty", &value.location)),
        [all] if **all == *ALL => Ok((UplinkSelection::All(Vec::new()), items)),
        several if several.iter().any(|name| **name == *ALL) => {
            Err(Diagnostic::error("`all` cannot be combined with other uplinks", &value.location))
        }
        _ => Ok((UplinkSelection::InTurn(names), items)),
    }
}

/// Replaces `all` with the names of all uplinks, and reports unknown and unused uplinks.
pub(super) fn validate(
    records: &mut [RecordSettings],
    uplinks: &BTreeMap<Arc<str>, UplinkSettings>,
    layers: &Layers,
    errors: &mut Vec<Diagnostic>,
    notes: &mut Vec<ConfigNotice>,
) {
    let mut used: BTreeSet<&str> = BTreeSet::new();
    for record in records.iter_mut() {
        if let UplinkSelection::All(names) = &mut record.uplink_selection {
            *names = uplinks.keys().cloned().collect();
            used.extend(layers.uplinks.keys().map(String::as_str));
            if layers.uplinks.is_empty() {
                let message = "`uplink`: no uplinks are configured";
                errors.push(Diagnostic::error(message, &record.location).with_hint(UPLINK_HINT));
            }
        }
        for item in &record.uplinks {
            let name = item.text().map(str::trim).unwrap_or_default();
            match layers.uplinks.get_key_value(name) {
                Some((name, _)) => {
                    used.insert(name);
                }
                None if name == ALL => {}
                None => {
                    let names = || layers.uplinks.keys().map(String::as_str);
                    let hint = suggest::nearest(name, names()).map_or_else(
                        || match names().next() {
                            None => UPLINK_HINT.to_owned(),
                            Some(_) => {
                                format!("the configured uplinks are {}", suggest::quoted_list(names()))
                            }
                        },
                        |word| format!("did you mean `{word}`?"),
                    );
                    let error =
                        Diagnostic::error(format!("unknown uplink `{name}`"), &item.location).with_hint(hint);
                    if !errors.contains(&error) {
                        errors.push(error);
                    }
                }
            }
        }
        let has_several = record.uplink_selection.names().len() > 1;
        let uplink = record.uplink_selection.names().iter().find(|name| {
            uplinks.get(*name).is_some_and(|uplink| uplink.provider_calls == ProviderCallRoute::ByUplink)
        });
        if let (true, Some(name)) = (has_several, uplink) {
            let message = format!(
                "`provider_calls` of the uplink `{name}` has no effect for {}, which uses several uplinks: its provider \
                 is contacted over the default route",
                record.key()
            );
            notes.push(ConfigNotice::new_note(message, Some(&record.location)));
        }
    }
    for (name, table) in layers.uplinks.iter().filter(|(name, _)| !used.contains(name.as_str())) {
        let message = format!("no record uses the uplink `{name}`");
        notes.push(
            ConfigNotice::new_note(message, Some(&table.location))
                .with_hint(format!("add `uplink={name}` to a record")),
        );
    }
}

/// The hint if there are no uplinks.
const UPLINK_HINT: &str = "add a table `[uplink.NAME]` to the configuration file";
