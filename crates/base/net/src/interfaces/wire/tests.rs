//! Tests the parser with handmade messages and tens of thousands of invalid ones.

use super::*;
use dynflare_core::pacing::random::Random;

/// A message with its header, padded.
fn message(kind: u16, flags: u16, sequence: u32, body: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend(u32::try_from(HEADER + body.len()).expect("short").to_ne_bytes());
    bytes.extend(kind.to_ne_bytes());
    bytes.extend(flags.to_ne_bytes());
    bytes.extend(sequence.to_ne_bytes());
    bytes.extend([0; 4]);
    bytes.extend(body);
    bytes.resize(aligned(bytes.len()), 0);
    bytes
}

fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend(u16::try_from(4 + value.len()).expect("short").to_ne_bytes());
    bytes.extend(kind.to_ne_bytes());
    bytes.extend(value);
    bytes.resize(aligned(bytes.len()), 0);
    bytes
}

fn octets(address: &str) -> Vec<u8> {
    match address.parse().expect("an address") {
        IpAddr::V4(v4) => v4.octets().to_vec(),
        IpAddr::V6(v6) => v6.octets().to_vec(),
    }
}

fn link_body(index: u32, flags: u32, name: &str) -> Vec<u8> {
    let mut body = vec![0; 4];
    body.extend(index.to_ne_bytes());
    body.extend(flags.to_ne_bytes());
    body.extend([0; 4]);
    body.extend(attribute(3, format!("{name}\0").as_bytes()));
    body
}

fn address_body(family: u8, length: u8, attributes: &[Vec<u8>]) -> Vec<u8> {
    let mut body = vec![family, length, 0x80, 0];
    body.extend(2_u32.to_ne_bytes());
    body.extend(attributes.concat());
    body
}

fn route_body(family: u8, destination: u8, kind: u8, attributes: &[Vec<u8>]) -> Vec<u8> {
    let mut body = vec![family, destination, 0, 0, 254, 3, 0, kind];
    body.extend([0; 4]);
    body.extend(attributes.concat());
    body
}

fn cache_info(preferred: u32, valid: u32, created: u32, renewed: u32) -> Vec<u8> {
    attribute(6, &[preferred, valid, created, renewed].map(u32::to_ne_bytes).concat())
}

fn held(address: &str, length: u8, flags: u32) -> InterfaceAddress {
    let address: IpAddr = address.parse().expect("an address");
    InterfaceAddress {
        index: 2,
        address,
        length,
        flags: AddressFlags::of(Family::of(address), flags),
        preferred: AddressLifetime::FOREVER,
        valid: AddressLifetime::FOREVER,
        times: None,
    }
}

fn taken(datagrams: &[Vec<u8>]) -> (NetworkSnapshot, DumpProgress) {
    let mut snapshot = NetworkSnapshot::default();
    let mut progress = DumpProgress::More;
    for datagram in datagrams {
        progress = parse_dump(datagram, 7, &mut snapshot);
    }
    (snapshot, progress)
}

#[test]
fn parses_interfaces_addresses_and_default_routes() {
    let flags = 0x800_u32 | 0x100 | 0x1;
    let v6 = [
        attribute(1, &octets("2001:db8:1:100::50")),
        cache_info(300, 600, 4000, 5000),
        attribute(8, &flags.to_ne_bytes()),
    ];
    let point_to_point =
        [attribute(1, &octets("198.51.100.1")), attribute(2, &octets("198.51.100.2"))];
    let default = [
        attribute(4, &2_u32.to_ne_bytes()),
        attribute(5, &octets("192.0.2.1")),
        attribute(6, &100_u32.to_ne_bytes()),
    ];
    let (snapshot, progress) = taken(&[
        [
            message(NEW_LINK, 2, 7, &link_body(2, 0x1043, "lan0")),
            message(NEW_ADDRESS, 2, 7, &address_body(10, 64, &v6)),
        ]
        .concat(),
        message(NEW_ADDRESS, 2, 7, &address_body(2, 32, &point_to_point)),
        message(NEW_ROUTE, 2, 7, &route_body(2, 0, 1, &default)),
        message(DONE, 2, 7, &[0; 4]),
    ]);
    assert_eq!(progress, DumpProgress::Done);
    assert_eq!(
        snapshot.links,
        [NetworkLink { index: 2, name: "lan0".to_owned(), flags: 0x1043, is_vpn: false }]
    );
    let first = InterfaceAddress {
        preferred: AddressLifetime(300),
        valid: AddressLifetime(600),
        times: Some(AddressTimes { created: KernelTime(4000), renewed: KernelTime(5000) }),
        ..held("2001:db8:1:100::50", 64, flags)
    };
    assert_eq!(snapshot.addresses, [first, held("198.51.100.2", 32, 0x80)]);
    assert!(snapshot.addresses[0].flags.is_temporary());
    let route = DefaultRoute {
        family: Family::V4,
        index: 2,
        gateway: "192.0.2.1".parse().ok(),
        metric: 100,
        preference: RouterPreference::Medium,
    };
    assert_eq!(snapshot.routes, [route]);
    assert!(snapshot.link("lan0").is_some_and(NetworkLink::is_up));
    assert_eq!(
        snapshot.default_route(Family::V4).map(|found| found.1.gateway),
        Some(route.gateway)
    );
    assert_eq!(snapshot.default_route(Family::V6), None);
}

#[test]
fn a_secondary_ipv4_address_is_not_temporary() {
    let own = [attribute(2, &octets("192.0.2.7")), attribute(8, &0x81_u32.to_ne_bytes())];
    let (snapshot, _) = taken(&[message(NEW_ADDRESS, 2, 7, &address_body(2, 24, &own))]);
    assert!(!snapshot.addresses[0].flags.is_temporary());
}

#[test]
fn other_routes_are_not_default_routes() {
    let out = || attribute(4, &2_u32.to_ne_bytes());
    let other_table = [out(), attribute(15, &51820_u32.to_ne_bytes())];
    let (snapshot, _) = taken(&[
        message(NEW_ROUTE, 2, 7, &route_body(2, 24, 1, &[out()])),
        message(NEW_ROUTE, 2, 7, &route_body(10, 0, 7, &[out()])),
        message(NEW_ROUTE, 2, 7, &route_body(2, 0, 1, &other_table)),
    ]);
    assert_eq!(snapshot.routes, []);
}

#[test]
fn the_router_with_the_highest_preference_is_used_if_the_metrics_are_equal() {
    let link = |index, name| message(NEW_LINK, 2, 7, &link_body(index, 0x1043, name));
    let route = |index: u32, metric: u32, preference: u8| {
        let attributes = [
            attribute(4, &index.to_ne_bytes()),
            attribute(6, &metric.to_ne_bytes()),
            attribute(20, &[preference]),
        ];
        message(NEW_ROUTE, 2, 7, &route_body(10, 0, 1, &attributes))
    };
    let used = |routes: &[Vec<u8>]| {
        let links = [link(2, "lan0"), link(3, "wan0"), link(4, "wan1")].concat();
        let (snapshot, _) = taken(&[links, routes.concat()]);
        snapshot.default_route(Family::V6).map(|(link, _)| link.name.clone())
    };
    let (low, medium, high, reserved) = (3, 0, 1, 2);
    for (first, second, expected) in [
        (low, medium, "wan0"),
        (medium, high, "wan0"),
        (low, reserved, "wan0"),
        (high, medium, "lan0"),
        (medium, medium, "lan0"),
        (medium, reserved, "lan0"),
    ] {
        let routes = [route(2, 1024, first), route(3, 1024, second), route(4, 1024, low)];
        assert_eq!(used(&routes).as_deref(), Some(expected), "{first} {second}");
    }
    assert_eq!(used(&[route(2, 100, low), route(3, 1024, high)]).as_deref(), Some("lan0"));
}

#[test]
fn a_multipath_route_becomes_one_route_for_each_gateway() {
    let hop = |index: u32, gateway: &str| {
        let inner = attribute(5, &octets(gateway));
        let mut bytes = u16::try_from(8 + inner.len()).expect("short").to_ne_bytes().to_vec();
        bytes.extend([0; 2]);
        bytes.extend(index.to_ne_bytes());
        bytes.extend(inner);
        bytes
    };
    let several = attribute(9, &[hop(2, "192.0.2.1"), hop(3, "198.51.100.1")].concat());
    let (snapshot, _) = taken(&[message(NEW_ROUTE, 2, 7, &route_body(2, 0, 1, &[several]))]);
    let routes: Vec<_> = snapshot.routes.iter().map(|route| (route.index, route.gateway)).collect();
    assert_eq!(routes, [(2, "192.0.2.1".parse().ok()), (3, "198.51.100.1".parse().ok())]);
}

#[test]
fn a_table_that_changed_while_reading_is_requested_again() {
    let own = [attribute(1, &octets("2001:db8::1"))];
    let changed = message(NEW_ADDRESS, 2 | DUMP_INTERRUPTED, 7, &address_body(10, 64, &own));
    assert_eq!(taken(&[changed, message(DONE, 2, 7, &[0; 4])]).1, DumpProgress::Interrupted);
}

#[test]
fn a_refusal_contains_the_errno_and_other_answers_are_ignored() {
    let mut body = (-1_i32).to_ne_bytes().to_vec();
    body.extend([0; 16]);
    assert_eq!(taken(&[message(ERROR, 0, 7, &body)]).1, DumpProgress::Refused(1));
    assert_eq!(taken(&[message(ERROR, 0, 6, &body)]).1, DumpProgress::More);
    assert_eq!(taken(&[message(NEW_LINK, 2, 6, &link_body(2, 1, "old0"))]).0.links, []);
}

#[test]
fn wrong_lengths_are_errors_or_ignored() {
    let complete = message(NEW_LINK, 2, 7, &link_body(2, 1, "lan0"));
    for cut in 1..complete.len() - 1 {
        assert_eq!(
            taken(&[complete[..cut].to_vec()]),
            (NetworkSnapshot::default(), DumpProgress::Broken),
            "{cut}"
        );
    }
    for length in [0_u32, 1, 15, u32::MAX] {
        let mut with_length = complete.clone();
        with_length[..4].copy_from_slice(&length.to_ne_bytes());
        assert_eq!(taken(&[with_length]).1, DumpProgress::Broken, "{length}");
    }
    let wrong = [attribute(1, &[1, 2, 3])];
    assert_eq!(taken(&[message(NEW_ADDRESS, 2, 7, &address_body(10, 64, &wrong))]).0.addresses, []);
    let other = [attribute(1, &octets("192.0.2.1"))];
    assert_eq!(taken(&[message(NEW_ADDRESS, 2, 7, &address_body(10, 64, &other))]).0.addresses, []);
    let long = [attribute(1, &octets("192.0.2.1"))];
    assert_eq!(taken(&[message(NEW_ADDRESS, 2, 7, &address_body(2, 33, &long))]).0.addresses, []);
}

#[test]
fn invalid_answers_never_panic_or_yield_an_impossible_address() {
    let mut random = Random::new(1);
    let mut below = |bound: usize| usize::try_from(random.below(bound as u64)).expect("a usize");
    let byte = |number: usize| u8::try_from(number).expect("a byte");
    let good = [
        message(NEW_LINK, 2, 7, &link_body(2, 0x1043, "lan0")),
        message(
            NEW_ADDRESS,
            2,
            7,
            &address_body(10, 64, &[attribute(1, &octets("2001:db8::1")), cache_info(1, 2, 3, 4)]),
        ),
        message(
            NEW_ROUTE,
            2,
            7,
            &route_body(2, 0, 1, &[attribute(9, &[0; 24]), attribute(4, &[2, 0, 0, 0])]),
        ),
        message(DONE, 2, 7, &[0; 4]),
    ]
    .concat();
    for round in 0..50_000 {
        let bytes: Vec<u8> = if round % 2 == 0 {
            let length = below(160);
            (0..length).map(|_| byte(below(256))).collect()
        } else {
            let mut bytes = good.clone();
            for _ in 0..=below(6) {
                let index = below(bytes.len());
                bytes[index] = byte(below(256));
            }
            bytes.truncate(bytes.len() - below(3) * below(40));
            bytes
        };
        let mut snapshot = NetworkSnapshot::default();
        parse_dump(&bytes, 7, &mut snapshot);
        for change in parse_network_changes(&bytes).unwrap_or_default() {
            match change {
                NetworkChange::Address(entry) | NetworkChange::AddressGone(entry) => {
                    snapshot.addresses.push(entry);
                }
                NetworkChange::Route(route) | NetworkChange::RouteGone(route) => {
                    snapshot.routes.push(route);
                }
                NetworkChange::Link(_) | NetworkChange::LinkGone(_) => {}
            }
        }
        for entry in &snapshot.addresses {
            assert!(entry.length <= Family::of(entry.address).bits());
        }
        for route in &snapshot.routes {
            assert!(route.gateway.is_none_or(|gateway| Family::of(gateway) == route.family));
        }
    }
}

#[test]
fn parses_notifications_in_their_order() {
    let address = address_body(10, 64, &[attribute(1, &octets("2001:db8::1"))]);
    let route = |destination| route_body(2, destination, 1, &[attribute(4, &[2, 0, 0, 0])]);
    let datagram = [
        message(NEW_LINK, 0, 0, &link_body(2, 0x1043, "lan0")),
        message(NEW_ADDRESS, 0, 0, &address),
        // A route to a single network, and a neighbour entry (RTM_NEWNEIGH).
        message(NEW_ROUTE, 0, 0, &route(24)),
        message(28, 0, 0, &[0; 12]),
        message(NEW_ROUTE, 0, 0, &route(0)),
        message(NEW_ROUTE + GONE, 0, 0, &route(0)),
        message(NEW_ADDRESS + GONE, 0, 0, &address),
        message(NEW_LINK + GONE, 0, 0, &link_body(2, 0x1002, "lan0")),
    ]
    .concat();
    let default_route = DefaultRoute {
        family: Family::V4,
        index: 2,
        gateway: None,
        metric: 0,
        preference: RouterPreference::Medium,
    };
    let own = held("2001:db8::1", 64, 0x80);
    assert_eq!(
        parse_network_changes(&datagram),
        Some(vec![
            NetworkChange::Link(NetworkLink {
                index: 2,
                name: "lan0".to_owned(),
                flags: 0x1043,
                is_vpn: false
            }),
            NetworkChange::Address(own),
            NetworkChange::Route(default_route),
            NetworkChange::RouteGone(default_route),
            NetworkChange::AddressGone(own),
            NetworkChange::LinkGone(2),
        ])
    );
    assert_eq!(parse_network_changes(&datagram[..datagram.len() - 1]), None);
}

#[test]
fn reads_the_driver_of_an_interface() {
    let is_vpn = |name: &str, driver: &[u8]| {
        let body = [link_body(7, 0x91, name), attribute(18, &attribute(1, driver))].concat();
        link(&body).expect("a valid message").is_vpn()
    };
    assert!(is_vpn("office", b"wireguard\0"));
    assert!(!is_vpn("tunnel", b"sit\0"));
}
