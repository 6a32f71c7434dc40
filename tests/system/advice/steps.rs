//! Each kind of step in a hint, for each kind of reader who can get it. The user does what the
//! words say. Dynflare must then still run, without the message.

mod accounts;
mod home;
mod network;
mod user;

use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::lab::{DnsHierarchy, LabHost, echo};
use home::Reader::{Duckdns, Favonia, Oznu, Records, Terminal};
use home::{Home, IPV4, IPV6, Reader};

const ALL: [Reader; 5] = [Terminal, Records, Favonia, Oznu, Duckdns];
const AT_CLOUDFLARE: [Reader; 4] = [Terminal, Records, Favonia, Oznu];
const HOME: &str = "home.example.org";
const PROXY_ADVICE: &str = "which reveals your IP address; ";

fn homes(readers: impl IntoIterator<Item = Reader>) -> impl Iterator<Item = Home> {
    readers.into_iter().filter_map(Home::new)
}

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_can_be_added() {
    for mut home in homes(ALL) {
        home.run("update").exits(0);
        let status = format!("status {}", home.hostname("new"));

        let shown = home.read(&status);
        home.take(shown.split_once("to add this one, ").expect(&shown).1);
        home.assert_gone(&status, "to add this one");
        assert!(home.run(&status).exits(0).stdout.contains(IPV4), "{:?}", home.reader);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_of_a_tunnel_can_be_removed() {
    for mut home in homes(AT_CLOUDFLARE) {
        home.create(FakeRecord::new("CNAME", HOME, "1234.cfargotunnel.com").proxied());
        if home.reader == Oznu {
            assert!(home.read("update").contains("to stop updating it, remove this container"));
            continue;
        }

        home.set_hostnames(&[HOME, "nas.example.org"]);
        home.follow("update", "is an alias", "to stop updating it, ");
        assert_eq!(home.addresses("home"), ["1234.cfargotunnel.com"]);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn ipv6_can_be_given_up_for_one_hostname_or_for_all() {
    for labels in [&["home"][..], &["home", "nas"]] {
        // The fourth client has one hostname and one type.
        for mut home in homes([Terminal, Records, Favonia, Duckdns]) {
            let names: Vec<_> = labels.iter().map(|label| home.hostname(label)).collect();
            home.set_hostnames(&names.iter().map(String::as_str).collect::<Vec<_>>());
            home.set_addresses(&[IPV4, IPV6]);
            home.run("update").exits(0);

            home.set_addresses(&[IPV4]);
            home.follow("plan", "still points to", "if IPv6 does not come back, ");
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_that_was_made_with_ipv4_can_get_ipv6() {
    for mut home in homes([Terminal, Records, Favonia]) {
        home.create(FakeRecord::new("A", HOME, IPV4));
        home.set_addresses(&[IPV4, IPV6]);

        home.follow("plan -v", "no AAAA record is added", "for example behind CGNAT, ");
        assert_eq!(home.addresses("home"), [IPV4, IPV6]);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn an_aaaa_record_can_be_kept_on_a_machine_without_ipv6() {
    for mut home in homes([Terminal, Records, Favonia]) {
        if home.reader == Favonia {
            home.set("PROXIED=true");
        }
        home.create(FakeRecord::new("A", HOME, IPV4));
        home.create(FakeRecord::new("AAAA", HOME, IPV6));

        home.follow("plan", "cannot update while it has no IPv6 address", "to keep it, ");
        assert_eq!(home.addresses("home"), [IPV4, IPV6]);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_record_of_a_type_that_is_not_listed_can_be_kept() {
    for mut home in homes(AT_CLOUDFLARE) {
        home.create(FakeRecord::new("A", HOME, IPV4));
        home.create(FakeRecord::new("AAAA", HOME, IPV6));

        if matches!(home.reader, Terminal | Records) {
            home.set_hostnames(&["cloudflare:example.org:A:home"]);
            home.follow("doctor -v", "also has the AAAA record", "to keep it, ");
        } else {
            if home.reader == Favonia {
                home.set("IP6_PROVIDER=none");
            }
            let shown = home.read("doctor -v");
            assert!(shown.contains("to keep it, ignore this note"), "{shown}");
        }
        assert_eq!(home.addresses("home"), [IPV4, IPV6]);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_new_hostname_can_get_the_proxy_or_stay_direct() {
    for (purpose, is_proxied) in [("is a website, ", true), ("SSH or games, ", false)] {
        for mut home in homes(AT_CLOUDFLARE) {
            home.create(FakeRecord::new("A", "www.example.org", IPV4).proxied());

            home.follow("update", "would make your IP address public", purpose);
            assert_eq!(home.records("home")[0].proxied, is_proxied, "{:?}", home.reader);
        }
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn after_one_direct_hostname_a_later_website_of_favonia_keeps_the_proxy() {
    let Some(mut home) = Home::new(Favonia) else { return };
    home.create(FakeRecord::new("A", "www.example.org", IPV4).proxied());
    home.follow("update", "would make your IP address public", "SSH or games, ");

    home.set_hostnames(&[HOME, "blog.example.org"]);
    home.run("update").exits(0);
    assert!(!home.records("home")[0].proxied && home.records("blog")[0].proxied);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_long_ttl_can_be_shortened() {
    for mut home in homes(AT_CLOUDFLARE) {
        home.create(FakeRecord::new("A", HOME, IPV4).ttl(7200));
        home.run("update").exits(0);

        let shown = home.read("doctor -v");
        home.take(shown.split_once("allows a shorter TTL, ").expect(&shown).1);
        home.assert_gone("doctor -v", "allows a shorter TTL");
        assert_eq!(home.records("home")[0].ttl, 60, "{:?}", home.reader);
    }
}

/// The other clients can neither pause a hostname nor set the options of an existing record.
#[dynflare_testkit::test(multi_thread)]
async fn a_paused_hostname_can_be_resumed_and_a_changed_option_restored() {
    for mut home in homes([Terminal, Records]) {
        home.create(FakeRecord::new("A", HOME, "11.22.33.4"));
        home.set_hostnames(&["home.example.org?ttl=120&paused=true"]);
        home.follow("doctor", "is paused", "to resume, ");
        assert_eq!((home.addresses("home"), home.records("home")[0].ttl), (vec![IPV4.into()], 120));

        home.change_records("home", |record| record.ttl(300));
        home.follow("plan", "but the configuration has", "to apply the configuration, ");
        assert_eq!(home.records("home")[0].ttl, 120);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_proxy_can_be_turned_off_for_another_port() {
    for mut home in homes(AT_CLOUDFLARE) {
        let Some(dns) = publish(&home, "104.16.0.1") else { return };
        home.create(FakeRecord::new("A", HOME, IPV4).proxied());
        home.run("update").exits(0);

        let doctor = "doctor home.example.org:22";
        let shown = home.read(doctor);
        home.take(shown.split_once(PROXY_ADVICE).expect(&shown).1);
        drop(dns);
        let _dns = publish(&home, IPV4);

        home.assert_gone(doctor, PROXY_ADVICE);
        assert!(!home.records("home")[0].proxied, "{:?}", home.reader);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_comparison_with_public_dns_can_be_ended() {
    for mut home in homes(AT_CLOUDFLARE) {
        let Some(_dns) = publish(&home, "11.22.33.4") else { return };
        home.variables.remove("DYNFLARE_CONFIRM");
        home.create(FakeRecord::new("A", HOME, IPV4));
        for _ in 0..3 {
            home.run("update");
            crate::support::state::pass_time(home.folder.path(), 2 * 3600);
        }

        let shown = home.read("status -v");
        let purpose = regex_lite::Regex::new(r"should not show this \w+, ").expect("a pattern");
        home.take(&shown[purpose.find(&shown).expect(&shown).end()..]);
        home.assert_gone("status -v", "name servers return");
    }
}

/// Lets public DNS return this address for the hostname.
fn publish(home: &Home, address: &str) -> Option<DnsHierarchy> {
    home.lab.resolver(LabHost::HOME, DnsHierarchy::RESOLVER);
    DnsHierarchy::start(&home.lab, &[format!("{HOME}. IN A {address}")])
}

#[dynflare_testkit::test(multi_thread)]
async fn a_private_address_can_be_allowed() {
    for mut home in homes(ALL) {
        home.set_addresses(&["10.1.2.3"]);
        home.follow("update", "is not accepted", "to publish this address anyway, ");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_address_of_a_vpn_can_be_allowed() {
    for mut home in homes(ALL) {
        let _service = echo(home.lab.listen(LabHost::INTERNET, "198.51.100.10:80"));
        home.set("DYNFLARE_POOL=url:http://198.51.100.10/; DYNFLARE_ALLOW=203.0.113.0/24");
        home.run("update").exits(0);

        home.lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
        home.lab.ip(LabHost::INTERNET, "addr add 12.0.2.1/24 dev vpn0\nlink set vpn0 up");
        home.lab.ip(
            LabHost::HOME,
            "addr add 12.0.2.66/24 dev wg0\nlink set wg0 up\nroute add 0.0.0.0/1 via 12.0.2.1\n\
             route add 128.0.0.0/1 via 12.0.2.1",
        );
        home.follow("update", "belongs to your VPN", "turn off the VPN, or ");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn all_addresses_of_an_interface_can_be_updated() {
    for mut home in homes([Terminal, Records, Oznu]) {
        let addresses = ["2a00:1:2::1", "2a00:1:2::2"];
        for address in addresses {
            home.lab.ip(LabHost::HOME, &format!("addr add {address}/64 dev lan0 nodad"));
            home.create(FakeRecord::new("AAAA", HOME, address));
        }
        if home.reader == Oznu {
            home.variables
                .retain(|name, _| !["DYNFLARE_POOL", "DYNFLARE_PANEL"].contains(&&**name));
            home.set("RRTYPE=AAAA; INTERFACE=lan0");
        } else {
            home.set_hostnames(&["cloudflare:example.org:AAAA:home?source=interface:lan0"]);
        }

        home.take_steps("plan", "to update all addresses of the interface, ");
        home.change_records("home", |record| record.comment("dynflare"));
        home.assert_gone("plan", "also has the AAAA record");
        assert_eq!(home.addresses("home"), addresses);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_device_in_another_network_can_get_the_prefix_of_its_interface() {
    for mut home in homes([Terminal, Records, Favonia]) {
        let _service = echo(home.lab.listen(LabHost::INTERNET, "[2001:db8:cafe::10]:80"));
        home.set("DYNFLARE_POOL=url:http://[2001:db8:cafe::10]/; DYNFLARE_ALLOW=2001:db8::/32");
        home.lab.cable((LabHost::HOME, "devices"), (LabHost::ROUTER, "nas0"));
        home.lab.ip(LabHost::ROUTER, "link set nas0 up");
        home.lab
            .ip(LabHost::HOME, "link set devices up\naddr add 2a00:1:2::1/64 dev devices nodad");
        if home.reader == Favonia {
            home.set("DOMAINS=home.example.org{hostid6=::7}; IP4_PROVIDER=none");
        } else {
            home.set_hostnames(&["cloudflare:example.org:AAAA:home?host_id=::7"]);
        }

        home.follow("plan", "cannot follow a new prefix", "of the devices' network, ");
        assert_eq!(home.addresses("home"), ["2a00:1:2::7"]);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_note_about_a_hostname_that_has_left_a_variable_can_be_dismissed() {
    for mut home in homes([Records, Favonia, Oznu, Duckdns]) {
        home.run("update").exits(0);
        for list in home.variables.values_mut().filter(|value| value.starts_with("home")) {
            *list = list.replace("home", "nas");
        }
        home.run("update").exits(0);

        let shown = home.read("status -v");
        let command = regex_lite::Regex::new("dynflare (remove [^`]+ --keep-records)`");
        let words = command.expect("a pattern").captures(&shown).expect(&shown);
        home.run(&words[1]).exits(0);
        home.assert_gone("status -v", "no longer updated");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_import_is_named_at_each_start_for_its_platform_but_not_below_the_history() {
    let Some(mut home) = Home::new(Favonia) else { return };
    for _ in 0..2 {
        assert!(home.start_daemon().contains("import your Compose file"));
    }
    let history = home.run("history").exits(0);
    assert!(history.stdout.contains(IPV4) && history.stderr.is_empty(), "{history:?}");

    home.set("KUBERNETES_SERVICE_HOST=10.96.0.1");
    for command in ["plan", "add nas.example.org"] {
        let shown = home.read(command);
        assert!(shown.contains("the pod's variables") && !shown.contains("Compose"), "{shown}");
    }
    home.folder.file("FILE", "CLOUDFLARE_API_TOKEN=abc\nDOMAINS=home.example.org\n");
    home.run("import FILE --output dynflare.toml").exits(0);
}
