//! A sample of the random homes with which the decision of `add` is tested, with the real program.

use super::answers::at_terminal;
use super::owner::{AddingMethod, ZoneOwner};
use dynflare_core::random::Random;
use dynflare_testkit::home_zones::{full_name, value};
use dynflare_testkit::ordinary_homes::OrdinaryHome;

const SAMPLE_SIZE: usize = 30;

/// The user accepts each default, agrees to replace an address, and says yes if there is no default.
const ANSWERS: [(&str, &str); 5] = [
    ("[y/n, or numbers]: ", "y"),
    ("[Y/n, or numbers]: ", ""),
    ("Continue? [y/N]: ", "y"),
    ("[y/N]: ", ""),
    ("Enter to skip): ", ""),
];

/// CGNAT needs a simulated network, so it has tests of its own.
fn sample() -> impl Iterator<Item = OrdinaryHome> {
    let homes = (0..).map(|seed| {
        let mut random = Random::new(seed);
        OrdinaryHome::generate(&mut |bound| random.below(bound))
    });
    homes.filter(|home| !home.is_behind_cgnat).take(SAMPLE_SIZE)
}

async fn owner_of(home: &OrdinaryHome) -> Option<ZoneOwner> {
    let owner = at_terminal(&home.records).await?;
    if !home.has_ipv6 {
        owner.lab.folder.file("addresses", value("4"));
    }
    Some(owner)
}

/// An alias of an outdated hostname is refused, and its hint names the hostname to type instead.
fn accepted_label(home: &OrdinaryHome) -> &str {
    let target = home.typed_target();
    let is_outdated =
        home.records.split(' ').any(|name| name.starts_with(&format!("{target}=OLD")));
    if is_outdated { target } else { &home.typed }
}

#[dynflare_testkit::test]
async fn every_site_follows_the_address_after_init_at_a_terminal() {
    for home in sample() {
        let Some(owner) = owner_of(&home).await else { return };
        let line = owner.init_line(&full_name(accepted_label(&home)));
        let (shown, code) = owner.answer_any(&line, &ANSWERS).await;
        assert_eq!(code, 0, "{home:?}: {shown}");

        owner.run("update").await.exits(0);
        owner.change_addresses().await;
        home.check(&owner.records(), &[]);
    }
}

#[dynflare_testkit::test]
async fn every_site_follows_the_address_after_adding_in_the_web_ui() {
    for home in sample() {
        let Some(owner) = owner_of(&home).await else { return };
        owner.add(AddingMethod::WebUi, accepted_label(&home), &[]).await;

        owner.change_addresses().await;
        home.check(&owner.records(), &[]);
    }
}
