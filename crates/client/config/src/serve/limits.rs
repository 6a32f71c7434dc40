//! The limits for connections and requests: `[serve.limits]`.

use crate::keys::key::declare_keys;
use crate::keys::reader::ConfigReader;
use crate::serve::subtable;
use crate::values::table::ConfigTable;
use dynflare_server_settings::ServeLimits;

declare_keys! {
    /// The keys of `[serve.limits]`.
    pub const SERVE_LIMIT_KEYS;
    struct LimitTable;
    fn read(table, reader);

    connections: u32 {
        parse: |value| value.integer(1..=65_535),
        description: "simultaneous connections to the web server (default: 1024)",
    }
    connections_per_address: u32 {
        parse: |value| value.integer(1..=65_535),
        description: "simultaneous connections from one IPv4 address or IPv6 /64 network (default: \
                      32)",
    }
    dns_responses_per_second: u32 {
        parse: |value| value.integer(1..=1_000_000),
        description: "identical DNS responses per second to one network (default: 20)",
    }
    requests_per_minute: u32 {
        parse: |value| value.integer(1..=1_000_000),
        description: "requests per minute from one IPv4 address or IPv6 /64 network (default: 120)",
    }
    updates_per_minute: u32 {
        parse: |value| value.integer(1..=1_000_000),
        description: "updates per minute by one account (default: 60)",
    }
}

pub(super) fn read(serve: &ConfigTable, reader: &mut ConfigReader<'_>) -> ServeLimits {
    let default = ServeLimits::default();
    let Some(table) = subtable(serve, "limits", SERVE_LIMIT_KEYS, reader) else { return default };
    let values = LimitTable::read(&table, reader);
    ServeLimits {
        connections: values.connections.unwrap_or(default.connections),
        connections_per_address: values
            .connections_per_address
            .unwrap_or(default.connections_per_address),
        dns_responses_per_second: values
            .dns_responses_per_second
            .unwrap_or(default.dns_responses_per_second),
        requests_per_minute: values.requests_per_minute.unwrap_or(default.requests_per_minute),
        updates_per_minute: values.updates_per_minute.unwrap_or(default.updates_per_minute),
    }
}
