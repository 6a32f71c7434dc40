//! Tables of existing zones. The user accepts every default, and then both addresses change. They
//! show that each way of adding hostnames follows the decision, whose own tests have more zones.
//!
//! The columns are the zone, the typed hostnames, the questions at a terminal, and the zone at the
//! end. [`dynflare_testkit::home_zones`] explains the notation.

use super::owner::{AddingMethod, ZoneOwner};
use dynflare_testkit::requirements::installed;
use itertools::Itertools;

const FOR_PEOPLE: &str = r"
                               | home   |           | home=44,66
@=4+ www=4+                    | @ new  | Y/n proxy | @=44+ new=44+,66+ www=44+
@=4+,6+ mail=4                 | @ vpn  | Y/n       | @=44+,66+ mail=44 vpn=44,66
*=4+ mail=4                    | mail a | Y/n proxy | *=44+ a=44+,66+ mail=44
*=>@+ @=4+                   | nas    | y/N proxy | *=>@+ @=4+ nas=44+,66+
*=>@ @=4+ mail=4             | nas    | y/N proxy | *=>@ @=4+ mail=4 nas=44+,66+
*=>@ @=4                     | nas    | y/N       | *=>@ @=4 nas=44,66
home=4                         | home   |           | home=44
home=6                         | home   |           | home=66
@=4 www=>@                   | www @  |           | @=44 www=>@
app=TUNNEL+ nas=LAN shop=VPS+  | home   |           | app=TUNNEL+ home=44,66 nas=LAN shop=VPS+
@=4 mail=4                     | laptop | y/N       | @=4 laptop=44,66 mail=4
@=4 laptop=6                   | laptop | y/N       | @=4 laptop=66
@=4,6 a=4,6 b=4,6 c=4,6 d=4,6 e=4,6 f=4,6 g=4+,6+ | @ | Y/n | @=44,66 a=44,66 b=44,66 c=44,66 d=44,66 e=44,66 f=44,66 g=44+,66+
";

const FOR_SCRIPTS: &str = r"
@=4+ home=6+ www=4+            | @ home new |       | @=44+,66+ home=44+,66+ new=44,66 www=4+
";

async fn check(table: &str, method: AddingMethod) {
    if !installed(&["/usr/bin/python3"]) {
        return;
    }

    for row in table.lines().filter(|row| !row.is_empty()) {
        let (zone, typed, questions, expected) =
            row.split('|').map(str::trim).collect_tuple().expect("four columns");
        let questions =
            questions.split_whitespace().map(|short| (question(short), "")).collect_vec();
        let owner = ZoneOwner::new(zone).await;

        owner.add(method, typed, &questions).await;
        owner.run("update").await.exits(0);
        let with_first_addresses = expected.replace("44", "4").replace("66", "6");
        assert_eq!(owner.zone(), with_first_addresses, "{method:?}: {row}");

        owner.change_addresses().await;
        assert_eq!(owner.zone(), expected, "{method:?}: {row}");
    }
}

fn question(short: &str) -> &'static str {
    match short {
        "Y/n" => "Update them too? [Y/n, or numbers]: ",
        "y/N" => "Update them too? [y/N, or numbers]: ",
        "proxy" => "and make the address public? [y/N]: ",
        _ => panic!("unknown question {short}"),
    }
}

#[dynflare_testkit::test]
async fn init_keeps_what_works_and_what_is_hidden() {
    check(FOR_PEOPLE, AddingMethod::Init).await;
}

#[dynflare_testkit::test]
async fn add_keeps_what_works_and_what_is_hidden() {
    check(FOR_PEOPLE, AddingMethod::Add).await;
}

#[dynflare_testkit::test]
async fn the_setup_in_the_browser_keeps_what_works_and_what_is_hidden() {
    check(FOR_PEOPLE, AddingMethod::BrowserSetup).await;
}

#[dynflare_testkit::test]
async fn the_web_ui_keeps_what_works_and_what_is_hidden() {
    check(FOR_PEOPLE, AddingMethod::WebUi).await;
}

#[dynflare_testkit::test]
async fn scripts_get_exactly_the_hostnames_that_they_name() {
    for method in [
        AddingMethod::InitWithoutTerminal,
        AddingMethod::InitWithPipedAnswers,
        AddingMethod::AddWithYes,
        AddingMethod::PostsToSetup,
        AddingMethod::PostsToWebUi,
    ] {
        check(FOR_SCRIPTS, method).await;
    }
}
