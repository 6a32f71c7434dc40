//! Measures how much traffic an idle daemon causes, on several kinds of Internet connection, with
//! the default settings and with those for a metered connection.

use crate::bench::lab_home::{API_HOST, BenchHome, HomeStack};
use crate::bench::page::{PageRow, SEPARATOR, verdict};
use crate::bench::runtime;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabBind, LabHost, LabUnbound, PacketAction};
use dynflare_testkit::nameserver::ZONE;
use itertools::Itertools;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

/// The rows of the page's table.
pub(super) const CASES: [TrafficCase; 4] = [
    TrafficCase { title: "default settings", settings: "" },
    TrafficCase { title: "`sentinel = \"off\"`", settings: "sentinel = \"off\"" },
    TrafficCase { title: "`interval = \"1h\"`", settings: "interval = \"1h\"" },
    TrafficCase {
        title: "`interval = \"1h\"` and `sentinel = \"5m\"`",
        settings: "interval = \"1h\"\nsentinel = \"5m\"",
    },
];

/// The columns of the page's table.
const CONNECTIONS: [Connection; 4] = [
    Connection { versions: HomeStack::OnlyIpv4, is_udp_blocked: false },
    Connection { versions: HomeStack::DualStack, is_udp_blocked: false },
    Connection { versions: HomeStack::OnlyIpv4, is_udp_blocked: true },
    Connection { versions: HomeStack::DualStack, is_udp_blocked: true },
];

/// The target for the first case on the first connection, in bytes per month.
const TRAFFIC_LIMIT: u64 = 200_000_000;

/// The default of `audit_interval`, after which everything repeats.
const IDLE_TIME: Duration = Duration::from_hours(1);
const HOURS_PER_MONTH: u64 = 30 * 24;

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const API_ADDRESS: &str = "198.51.100.20";

pub(super) struct TrafficCase {
    pub(super) title: &'static str,
    /// Lines of the configuration file.
    settings: &'static str,
}

#[derive(Clone, Copy)]
struct Connection {
    versions: HomeStack,
    /// Whether the router drops UDP, except for the queries to the resolver.
    is_udp_blocked: bool,
}

/// Measures all cases side by side with this program, which takes an hour. Prints the figures.
pub(super) fn measure(program: &Path) -> Result<Vec<PageRow>, String> {
    let runtime = &runtime()?;
    let per_month: Vec<u64> = std::thread::scope(|threads| {
        let start = |(case, connection): (&'static TrafficCase, Connection)| {
            threads.spawn(move || {
                let home = BenchHome::new(runtime, program, connection.versions)?;
                Ok(idle_hour(&home, case, connection)? * HOURS_PER_MONTH)
            })
        };
        let homes: Vec<_> = CASES.iter().cartesian_product(CONNECTIONS).map(start).collect();

        let results = homes.into_iter().map(|home| home.join().map_err(|_| "a home has failed")?);
        results.collect::<Result<_, String>>()
    })?;

    println!("| settings | IPv4 | dual stack | IPv4 without UDP | dual stack without UDP |");
    println!("|---|--:|--:|--:|--:|");
    let mut rows = Vec::new();
    for (case, bytes) in CASES.iter().zip(per_month.chunks(CONNECTIONS.len())) {
        let cells = bytes.iter().map(|bytes| format!("{} MB", bytes / 1_000_000)).join(SEPARATOR);
        println!("| {} | {cells} |", case.title);
        rows.push(PageRow::new(case.title, cells));
    }

    println!(
        "\nThe target for IPv4 with the default settings is {TRAFFIC_LIMIT} bytes per month: {}.",
        verdict(per_month[0] <= TRAFFIC_LIMIT)
    );
    Ok(rows)
}

/// The bytes that a daemon with one name at Cloudflare sends and receives in its first hour, with
/// all headers.
fn idle_hour(
    home: &BenchHome<'_>,
    case: &TrafficCase,
    connection: Connection,
) -> Result<u64, String> {
    let name = format!("home.{ZONE}");
    let mut records = vec![("A", home.lab.wan().to_string())];
    if connection.versions == HomeStack::DualStack {
        records.push(("AAAA", home.lab.wan6().to_string()));
    }

    let cloudflare = FakeCloudflare::new();
    cloudflare.add_token(TOKEN, FakePermissions::all());
    cloudflare.add_zone(FakeZone::new(ZONE));
    for (record_type, address) in &records {
        let record = FakeRecord::new(record_type, &name, address).ttl(60).comment("dynflare");
        cloudflare.add_record(ZONE, record);
        home.bind.change(&home.lab, &format!("update add {name} 60 {record_type} {address}"));
    }

    let listener = home.lab.listen(LabHost::INTERNET, &format!("{API_ADDRESS}:443"));
    let _api = TestHttpServer::https_on(listener, &home.identity, cloudflare.handler());
    home.lab.hosts(LabHost::HOME, &[(API_HOST, API_ADDRESS)]);
    let resolver = match connection.versions {
        HomeStack::OnlyIpv4 => LabUnbound::start(&home.lab),
        HomeStack::DualStack => LabUnbound::without_cache(&home.lab),
    };
    let _resolver = resolver.ok_or("Unbound is not installed")?;
    if connection.is_udp_blocked {
        block_udp(home);
    }

    let config = format!(
        "version = 1\n{}\nproviders.cloudflare.base_url = \"https://{API_HOST}/client/v4\"\n",
        case.settings
    );
    let file = home.folder.file("dynflare.toml", &config);
    let variables =
        [format!("CLOUDFLARE_API_TOKEN={TOKEN}"), format!("DYNFLARE_CONFIG={}", file.display())];

    let before = interface_bytes(home)?;
    let daemon = home.start(&variables, &["run", &name]);
    sleep(IDLE_TIME);
    let bytes = interface_bytes(home)? - before;

    // A daemon that fails can be quiet, too.
    let status = home.start(&variables, &["status"]).logs_blocking("IPv4");
    let has_addresses = records.iter().all(|(_, address)| status.contains(address));
    if !has_addresses || daemon.log().contains("error") {
        return Err(format!("the daemon was not idle: {status}{}", daemon.log()));
    }
    Ok(bytes)
}

fn block_udp(home: &BenchHome<'_>) {
    let over_ipv4 = format!("ip daddr != {}", LabBind::RESOLVER);
    for destinations in [over_ipv4.as_str(), "meta nfproto ipv6"] {
        let packets = format!("iifname lan0 {destinations} meta l4proto udp");
        home.lab.block(LabHost::ROUTER, &packets, PacketAction::Drop);
    }
}

/// The bytes that have passed the machine's interface.
fn interface_bytes(home: &BenchHome<'_>) -> Result<u64, String> {
    let output = home.lab.run_in(LabHost::HOME, &["ip", "-json", "-stats", "link", "show", "lan0"]);
    let links: serde_json::Value =
        serde_json::from_str(&output.stdout).map_err(|error| error.to_string())?;
    let bytes = ["rx", "tx"].map(|direction| links[0]["stats64"][direction]["bytes"].as_u64());
    bytes.into_iter().sum::<Option<u64>>().ok_or_else(|| "the interface has no counters".to_owned())
}
