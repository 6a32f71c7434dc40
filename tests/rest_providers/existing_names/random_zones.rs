//! Without `take_over`, discovery does no harm in any zone.

use super::homelab::{FIRST, Homelab};
use super::zone::{HostedZone, PROXIED};
use dynflare_core::pacing::random::Random;

const APPS_PER_ZONE: usize = 40;

/// An app with what visitors got before discovery.
struct App {
    host: String,
    is_label: bool,
    /// Whether a label asks for it below a wildcard to which Dynflare gives a LAN address.
    is_exception: bool,
    before: String,
}

fn pick<'a>(random: &mut Random, items: &[&'a str]) -> &'a str {
    items[usize::try_from(random.below(items.len() as u64)).expect("a small number")]
}

/// Gives a host no records, an alias, or addresses. Returns whether it has any.
fn add_records(zone: &HostedZone, random: &mut Random, host: &str, target: &str) -> bool {
    let proxy = pick(random, &["", PROXIED]);
    let ipv4 = format!("A {}{proxy}", pick(random, &[FIRST, FIRST, "198.51.100.4"]));
    let ipv6 = format!("AAAA {}{proxy}", pick(random, &["2001:db8::1", "2001:db8::4"]));

    let records = match random.below(9) {
        0 | 1 => vec![format!("CNAME {target}{proxy}")],
        2 => vec!["A 192.168.1.2".to_owned()],
        3 => vec![ipv4],
        4 => vec![ipv6],
        5 => vec![ipv4, ipv6],
        _ => Vec::new(),
    };
    for record in &records {
        zone.set(&format!("{host} {record}"));
    }
    !records.is_empty()
}

/// Gives a host an address, and returns the entry with which Dynflare updates it.
fn add_configured(zone: &HostedZone, random: &mut Random, host: &str) -> String {
    if random.chance(1, 3) {
        zone.set(&format!("{host} A 192.168.1.2"));
        return format!("cloudflare:example.org:A:{host}?source=192.168.1.2");
    }
    zone.set(&format!("{host} A {FIRST}{}", pick(random, &["", PROXIED])));
    format!("cloudflare:example.org:A:{host}")
}

fn add_apps(lab: &mut Homelab, random: &mut Random) -> Vec<App> {
    let zone = &lab.zone;
    let mut apps = Vec::new();
    let mut configured = Vec::new();
    for index in 0..APPS_PER_ZONE {
        let [host, wildcard, home] = ["app", "*", "home"].map(|label| format!("{label}.r{index}"));
        let has_records = random.chance(1, 2) && add_records(zone, random, &host, "a.example.net");

        let is_updated = random.chance(1, 3);
        if !is_updated {
            // Without its target, a wildcard alias would answer for that name, too.
            while !add_records(zone, random, &home, "b.example.net") {}
            add_records(zone, random, &wildcard, &format!("{home}.example.org"));
        } else if random.chance(1, 2) {
            configured.push(add_configured(zone, random, &wildcard));
        } else {
            configured.push(add_configured(zone, random, &home));
            zone.set(&format!("{wildcard} CNAME {home}.example.org"));
        }

        let is_label = random.chance(1, 2);
        let before = zone.visit(&host);
        let is_exception = is_label && is_updated && !has_records && before == "192.168.1.2";
        apps.push(App { host, is_label, is_exception, before });
    }

    lab.settings = format!("records = {configured:?}");
    lab.set_sites(apps.iter().filter(|app| !app.is_label).map(|app| &app.host));
    lab.set_containers(apps.iter().filter(|app| app.is_label).map(|app| &app.host));
    apps
}

#[dynflare_testkit::test]
async fn no_record_is_deleted_revealed_or_redirected() {
    for seed in 0..6 {
        let mut lab = Homelab::new(HostedZone::at_cloudflare().await).await;
        lab.domains.push_str("?source=wan");
        let apps = add_apps(&mut lab, &mut Random::new(seed));
        let hand_made = lab.zone.cloudflare().records("example.org");

        let check = async || {
            lab.update().await;

            let records = lab.zone.cloudflare().records("example.org");
            for old in &hand_made {
                let same = records.iter().find(|record| record.id == old.id);
                let proxied = same.map(|record| record.proxied);
                assert_eq!(proxied, Some(old.proxied), "seed {seed}: {old:?}");
            }

            for App { host, before, .. } in apps.iter().filter(|app| !app.is_exception) {
                let now = lab.zone.visit(host);
                let is_own = |word| [FIRST, "2001:db8::1", "proxied"].contains(&word);
                if !before.split_whitespace().all(is_own) {
                    assert_eq!(now, *before, "seed {seed}: {host}");
                }
                assert_eq!(
                    now.ends_with(PROXIED),
                    before.ends_with(PROXIED),
                    "seed {seed}: {host}"
                );
            }
            records.len()
        };

        assert!(check().await > hand_made.len() + 2, "seed {seed} has created no record");
        check().await;
        lab.change_address();
        check().await;

        lab.set_sites([""; 0]);
        lab.set_containers([""; 0]);
        assert_eq!(check().await, hand_made.len() + 2, "seed {seed}: only `always` is left");
    }
}
