//! Tables of existing zones. The user accepts every default, says yes if there is none, and then
//! both addresses change. The tables show that each way of adding hostnames follows the decision,
//! whose own tests have more zones.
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
*=4+ mail=4                    | mail a | Y/n proxy | *=44+ a=44+ mail=44
*=>@+ @=4+                     | nas    | y/n proxy | *=>@+ @=44+ nas=44+
*=>@ @=4                       | nas    | y/n       | *=>@ @=44 nas=44
home=6                         | home   |           | home=66
@=4 www=>@                     | www @  |           | @=44 www=>@
@=4 mail=4 www=>@              | www    | Y/n       | @=44 mail=44 www=>@
app=TUNNEL+ nas=LAN shop=VPS   | home   | proxy?    | app=TUNNEL+ home=44+,66+ nas=LAN shop=VPS
@=OLD4+                        | home   | proxy?    | @=OLD4+ home=44+,66+
@=4 @.net=4,6 mail=4           | @      | y/n       | @=44 @.net=44,66 mail=44
@=6+                           | new    | y/n proxy | @=66+ new=66+
";

const FOR_SCRIPTS: &str = r"
@=4+ @.net=4+ home=6+ mail=4   | @ home new |       | @=44+ @.net=4+ home=66+ mail=4 new=44,66
@=OLD4+                        | new    |           | @=OLD4+ new=44,66
";

async fn check(table: &str, method: AddingMethod) {
    if !installed(&["/usr/bin/python3"]) {
        return;
    }

    for row in table.lines().filter(|row| !row.is_empty()) {
        let (zone, typed, questions, expected) =
            row.split('|').map(str::trim).collect_tuple().expect("four columns");
        let questions = questions.split_whitespace().map(step).collect_vec();
        let owner = ZoneOwner::new(zone).await;

        owner.add(method, typed, &questions).await;
        owner.run("update").await.exits(0);
        let with_first_addresses = expected.replace("44", "4").replace("66", "6");
        assert_eq!(owner.zone(), with_first_addresses, "{method:?}: {row}");

        owner.change_addresses().await;
        assert_eq!(owner.zone(), expected, "{method:?}: {row}");
    }
}

/// A question with its answer.
fn step(short: &str) -> (&'static str, &'static str) {
    match short {
        "Y/n" => ("Update them too? [Y/n, or numbers]: ", ""),
        "y/n" => ("Update them too? [y/n, or numbers]: ", "y"),
        "proxy" => ("and make the address public? [y/N]: ", ""),
        "proxy?" => ("and make the address public? [y/n]: ", "n"),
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
        AddingMethod::AddWithJson,
        AddingMethod::PostsToSetup,
        AddingMethod::PostsToWebUi,
    ] {
        check(FOR_SCRIPTS, method).await;
    }
}
