//! The zones: `[serve.zones."dyn.example.org"]`.

use crate::keys::key::declare_keys;
use crate::keys::layers::Layers;
use crate::keys::reader::ConfigReader;
use crate::serve::{named_tables, parse_name};
use crate::values::diagnostic::Diagnostic;
use crate::values::names;
use crate::values::origin::ConfigLocation;
use crate::values::table::ConfigTable;
use crate::values::value::LocatedValue;
use dynflare_core::name::DomainName;
use std::collections::BTreeMap;

/// The value for this program's name server.
const LOCAL: &str = "local";

declare_keys! {
    /// The keys of a zone that is served.
    pub const SERVE_ZONE_KEYS;
    struct ZoneTable;
    fn read(table, reader);

    name_servers: Vec<DomainName> {
        parse: |value| value.list(parse_name),
        description: "with `provider = \"local\"`: name servers of the zone, starting with this \
                      one (default: `name` in `[serve]`, or `ns` in the zone)",
    }
    provider: String {
        parse: |value| parse_provider(value, reader.layers),
        description: "`local` for the built-in name server, or an account at a provider, as in \
                      records",
    }
    ttl: u32 {
        parse: |value| value.integer(1..=86_400),
        description: "TTL of new records in seconds (default for local zones: 60)",
    }
    zone_id: String {
        parse: LocatedValue::parse,
        description: "the provider's ID of the zone; makes a lookup unnecessary",
    }
}

/// A zone whose names can be updated.
#[derive(Clone, Debug)]
pub struct ServeZoneSettings {
    /// Its location.
    pub location: ConfigLocation,
    /// Where its records are stored.
    pub provider: ZoneBackend,
    /// The provider's identifier of the zone.
    pub zone_id: Option<String>,
    /// The TTL of new records in seconds, or `None` for the provider's default.
    pub ttl: Option<u32>,
}

/// Where the records of a zone are stored.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ZoneBackend {
    /// In the name server of this program.
    Local(LocalZoneSettings),
    /// In an account at a provider.
    Account(String),
}

/// The settings of a zone in this program's name server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalZoneSettings {
    /// Its name servers, starting with this one. If their names are in the zone, so are their
    /// addresses.
    pub servers: Vec<DomainName>,
}

/// Reads the tables. A table with errors is left out.
pub(super) fn read(
    serve: &ConfigTable,
    server_name: Option<&DomainName>,
    reader: &mut ConfigReader<'_>,
) -> BTreeMap<DomainName, ServeZoneSettings> {
    let mut zones = BTreeMap::new();
    for (text, table) in named_tables(serve, "zones", SERVE_ZONE_KEYS, reader) {
        let Some(zone) = names::parse_absolute(&text).ok().filter(|zone| !zone.is_wildcard())
        else {
            let hint =
                "write it like `[serve.zones.\"dyn.example.org\"]`, with quotes around the name";
            reader.add(table.error("`zones`: expected the name of a zone", hint));
            continue;
        };

        let ZoneTable { name_servers, provider, ttl, zone_id } = ZoneTable::read(&table, reader);
        if !table.has("provider") {
            let hint = "set `provider` to `local` for the built-in name server, or to an account \
                        at a provider";
            reader.add(table.error(format!("the zone `{zone}` has no `provider`"), hint));
        }
        let Some(provider) = provider else { continue };

        let provider = if provider == LOCAL {
            reader.add_all(table.forbid("zone_id", "cannot be used with `provider = \"local\"`"));
            let servers = name_servers.filter(|servers| !servers.is_empty());
            let servers = servers.unwrap_or_else(|| default_servers(&zone, server_name));
            ZoneBackend::Local(LocalZoneSettings { servers })
        } else {
            reader.add_all(table.forbid("name_servers", "requires `provider = \"local\"`"));
            ZoneBackend::Account(provider)
        };

        let settings =
            ServeZoneSettings { location: table.location.clone(), provider, zone_id, ttl };
        if zones.insert(zone, settings).is_some() {
            reader.add(Diagnostic::error("`zones`: this zone is listed twice", &table.location));
        }
    }
    zones
}

/// Parses the name of an account, or [`LOCAL`].
fn parse_provider(value: &LocatedValue, layers: &Layers) -> Result<String, Diagnostic> {
    let text = value.trimmed_text()?;
    // An error in the table of an account is reported there.
    if text == LOCAL || layers.providers.contains_key(text) || layers.provider(text).is_some() {
        return Ok(text.to_owned());
    }
    let hint = "use `local`, the name of a table `[providers.NAME]`, or a provider that `dynflare \
                providers` lists";
    let error = value.error(format!("unknown provider or account `{text}`")).with_hint(hint);
    Err(error.with_suggestion(text, layers.account_names().chain([LOCAL])))
}

/// The default name server is the server's own name. If this name is not set or is the zone itself,
/// it is `ns` in the zone, because not every registry accepts a zone as its own name server.
fn default_servers(zone: &DomainName, server_name: Option<&DomainName>) -> Vec<DomainName> {
    match server_name.filter(|server_name| *server_name != zone) {
        Some(server_name) => vec![server_name.clone()],
        None => DomainName::parse_in("ns", zone).into_iter().collect(),
    }
}
