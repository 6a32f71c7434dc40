//! A router deprecates a prefix in which the machine also has an address from DHCP, whose lease
//! continues.

use crate::daemon::networks::{DaemonNetwork, PROVIDER, SOURCES, v4, v6};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, echo};

/// The first half of the addresses at home, before and after the prefix changes.
const OLD: &str = "2001:db8:8000:100";
const NEW: &str = "2001:db8:1:200";

/// The record with the address services, and with the interface as its source.
const RECORDS: [&str; 2] = [":AAAA:home", ":AAAA:home?source=interface:lan0"];

/// A machine with addresses from DHCP (`::dc`) and from advertisements (`::5`) in the old prefix.
struct RenumberedHost {
    world: DaemonNetwork,
    _services: [TestHttpServer; 3],
}

impl RenumberedHost {
    /// The router has deprecated the prefix, which still works.
    fn new() -> Option<Self> {
        let world = DaemonNetwork::new()?;
        let lab = &world.lab;
        lab.ip(LabHost::INTERNET, &format!("route add {OLD}::/64 via 2001:db8:ffff::5"));
        lab.ip(
            LabHost::ROUTER,
            &format!("route add {OLD}::/64 dev lan0\nroute add {NEW}::/64 dev lan0"),
        );

        // Without the lab's static address, the router is in no network of this machine.
        let commands = format!(
            "addr del 2001:db8:1:100::50/64 dev lan0
             route replace ::/0 via 2001:db8:1:100::1 dev lan0 onlink
             addr add {OLD}::5/64 dev lan0 nodad mngtmpaddr valid_lft 7200 preferred_lft 0
             addr add {OLD}::dc/128 dev lan0 nodad valid_lft 7200 preferred_lft 7200"
        );
        lab.ip(LabHost::HOME, &commands);

        let services = SOURCES
            .map(|source| echo(lab.listen(LabHost::INTERNET, &format!("[{}]:80", v6(source)))));
        Some(Self { world, _services: services })
    }

    /// The router gets a new prefix, and no packet reaches the old one.
    fn change_prefix(&self) {
        let lab = &self.world.lab;
        lab.ip(LabHost::ROUTER, &format!("route replace blackhole {OLD}::/64"));

        // The lease is added again, because the kernel sends from the newest of two equally good
        // addresses.
        let commands = format!(
            "addr add {NEW}::5/64 dev lan0 nodad mngtmpaddr valid_lft 7200 preferred_lft 3600
             addr del {OLD}::dc/128 dev lan0
             addr add {OLD}::dc/128 dev lan0 nodad valid_lft 7200 preferred_lft 7200"
        );
        lab.ip(LabHost::HOME, &commands);
    }

    /// Runs an update, and returns the published addresses.
    #[track_caller]
    fn update(&self, record: &str) -> Vec<String> {
        let hosts = SOURCES.map(|source| format!("[{}]", v6(source)));
        let config = self.world.config(hosts.each_ref().map(String::as_str), &v4(PROVIDER));
        let config = config.replace(":A:home", record).replace("192.0.2.0/24", "2001:db8::/32");

        self.world.command(&["update"], &config, 0);
        self.world.fake.contents("example.com", "home.example.com", "AAAA")
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_dhcpv6_address_with_a_deprecated_prefix_is_published_until_there_is_a_new_prefix() {
    for record in RECORDS {
        let Some(home) = RenumberedHost::new() else { return };
        assert_eq!(home.update(record), [format!("{OLD}::dc")], "{record}");

        home.change_prefix();
        assert_eq!(home.update(record), [format!("{NEW}::5")], "{record}");
    }
}
