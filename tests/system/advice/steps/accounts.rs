//! The steps for a wrong credential or zone.

use super::home::Reader::{Oznu, Records, Terminal};
use super::home::{Home, IPV4};
use super::{AT_CLOUDFLARE, homes};
use crate::support::lab::TOKEN;
use dynflare_testkit::cloudflare::FakeZone;
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt as _;

fn set_token(home: &mut Home, value: &str) {
    let variable = if home.reader == Oznu { "API_KEY" } else { "CLOUDFLARE_API_TOKEN" };
    home.set(&format!("{variable}={value}"));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_path_of_a_token_can_be_given_as_one() {
    for mut home in homes(AT_CLOUDFLARE) {
        let file = home.folder.file("token", TOKEN);
        fs::set_permissions(&file, Permissions::from_mode(0o600)).expect("an own file");
        set_token(&mut home, &file.display().to_string());

        let shown = home.read("update");
        home.take(shown.split_once("hint: ").expect(&shown).1);
        home.assert_gone("update", "this is a path");
        assert_eq!(home.addresses("home"), [IPV4], "{:?}", home.reader);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn only_our_own_variables_can_take_a_global_key_instead_of_the_token() {
    for mut home in homes(AT_CLOUDFLARE) {
        set_token(&mut home, &"a".repeat(37));

        let shown = home.read("update");
        assert!(shown.contains("hint: create a token"), "{shown}");
        let has_own_variables = matches!(home.reader, Terminal | Records);
        assert_eq!(shown.contains("CLOUDFLARE_EMAIL"), has_own_variables, "{shown}");

        set_token(&mut home, TOKEN);
        home.assert_gone("update", "global API key");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_subdomain_that_was_written_as_the_zone_can_be_corrected() {
    for mut home in homes([Terminal, Records, Oznu]) {
        if home.reader == Oznu {
            home.set("ZONE=lab.example.org; SUBDOMAIN=home");
        } else {
            home.set_hostnames(&["cloudflare:lab.example.org:A:home"]);
        }

        home.follow("update", "is not a zone", "in the zone example.org hint: ");
        assert_eq!(home.addresses("home.lab"), [IPV4], "{:?}", home.reader);
        assert_eq!(home.cloudflare.records("example.org").len(), 1);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_zone_that_was_written_as_a_subdomain_can_be_corrected() {
    let Some(mut home) = Home::new(Oznu) else { return };
    home.cloudflare.add_zone(FakeZone::new("home.example.net"));
    home.set("ZONE=example.net; SUBDOMAIN=home");

    home.follow("update", "is a zone of its own", "not a part of example.net hint: ");
    assert_eq!(home.cloudflare.contents("home.example.net", "home.example.net", "A"), [IPV4]);
}
