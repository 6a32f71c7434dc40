//! A sample of the random homes with which the decision of `add` is tested, with the real program.

use super::answers::at_terminal;
use super::owner::{ZoneOwner, yes_without_default};
use crate::support::configured_user::assert_says;
use dynflare_core::pacing::random::Random;
use dynflare_testkit::home_zones::{ZONES, full_name, value};
use dynflare_testkit::length::length;
use dynflare_testkit::ordinary_homes::{LAN_LABEL, OrdinaryHome};
use itertools::Itertools;

/// The user accepts each default, agrees to replace an address, and says yes if there is no default.
/// The exception is the question that would bypass the proxy.
const ANSWERS: [(&str, &str); 6] = [
    ("make the address public? [y/n]: ", "n"),
    ("[y/n, or numbers]: ", "y"),
    ("[Y/n, or numbers]: ", ""),
    ("Continue? [y/N]: ", "y"),
    ("[y/N]: ", ""),
    ("Enter to skip): ", ""),
];

/// CGNAT needs a simulated network, so it has tests of its own.
pub(super) fn sample() -> impl Iterator<Item = OrdinaryHome> {
    let homes = (0..).map(|seed| {
        let mut random = Random::new(seed);
        OrdinaryHome::generate(&mut |bound| random.below(bound))
    });
    homes.filter(|home| !home.is_behind_cgnat).take(length(10, 30))
}

async fn owner_of(home: &OrdinaryHome) -> Option<ZoneOwner> {
    let owner = at_terminal(&home.records).await?;
    if !home.has_ipv6 {
        owner.lab.folder.file("addresses", value("4"));
    }
    Some(owner)
}

/// An alias of an outdated hostname is refused, and its hint names the hostname to type instead.
pub(super) fn accepted_name(home: &OrdinaryHome) -> String {
    let target = home.typed_target();
    if home.values_of(target).starts_with("OLD") {
        return full_name(target);
    }
    full_name(&home.typed) + home.alias_option
}

/// Adds the LAN hostname at a terminal. A file takes the place of the interface.
async fn add_lan_hostname(home: &OrdinaryHome, owner: &ZoneOwner) {
    let ipv6 = if home.has_ipv6 { value("6") } else { "" };
    let file = owner.lab.folder.file("interface", &format!("{}\n{ipv6}", value("LAN")));
    let source = format!("[sources.lan]\nspec = 'file:{}'", file.display());
    owner.lab.folder.file("dynflare.toml", &format!("{}\n{source}\n", owner.config()));

    let line = format!("add {} source=lan", full_name(LAN_LABEL));
    let (shown, code) = owner.answer_any(&line, &ANSWERS).await;
    assert_eq!(code, 0, "{home:?}: {shown}");
}

#[dynflare_testkit::test]
async fn every_site_follows_the_address_after_init_at_a_terminal() {
    for home in sample() {
        let Some(owner) = owner_of(&home).await else { return };
        let line = owner.init_line(&accepted_name(&home));
        let (shown, code) = owner.answer_any(&line, &ANSWERS).await;
        assert_eq!(code, 0, "{home:?}: {shown}");

        let first_check = owner.run("update").await.exits(0);
        assert!(!first_check.text().contains("warning"), "{home:?}: {first_check:?}");

        // Only an account's first hostname makes `add` look at further zones.
        if home.adds_lan_hostname && !home.records.contains(".net") {
            add_lan_hostname(&home, &owner).await;
        }
        owner.change_addresses().await;
        home.check(&owner.records(), &[]);
    }
}

#[dynflare_testkit::test]
async fn every_site_follows_the_address_after_adding_in_the_web_ui() {
    for home in sample() {
        let Some(owner) = owner_of(&home).await else { return };
        owner.add_in_web_ui(&accepted_name(&home), yes_without_default).await;

        owner.change_addresses().await;
        home.check(&owner.records(), &[]);
    }
}

#[dynflare_testkit::test]
async fn the_setup_of_a_script_and_the_first_update_agree_on_a_revealed_address() {
    let mut refusals = 0;
    for home in sample().filter(|home| !home.records.contains(".net")) {
        let Some(owner) = owner_of(&home).await else { return };
        let mut names = vec![full_name(home.typed_target())];
        // In an update check, the LAN record may already hide a wildcard when IPv6 is judged.
        if home.adds_lan_hostname && home.has_ipv6 && home.values_of("*").is_empty() {
            let start = format!("cloudflare:{}", ZONES[0]);
            names.push(format!("{start}:A:{LAN_LABEL}?source={}", value("LAN")));
            names.push(format!("{start}:AAAA:{LAN_LABEL}"));
        }

        let setup = owner.run(&owner.init_line(&names.join(" "))).await;
        if setup.code != 0 {
            assert_says(&setup, "Cloudflare's proxy");
            owner.list(&names.iter().map(|name| format!("'{name}'")).join(", "));
            refusals += 1;
        }

        let update = owner.run("update").await;
        assert_eq!(setup.code, update.code, "{home:?}: {setup:?} {update:?}");
    }
    assert!(refusals > 0, "no home of the sample tests the refusal");
}
