//! A task looks at everything that answers for a name: both families, wildcards and the proxy.

use crate::support::configured_user::ADDRESS;
use crate::support::hosted_shop::{SHOP, WEB_HOST, home_with, shop_records};
use crate::support::visitor::Response;
use crate::support::web_ui::{log_in, start_with_password};
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::nameserver::ZONE;

#[dynflare_testkit::test]
async fn a_name_keeps_its_proxy_if_it_loses_the_type_that_had_it() {
    for task in
        ["set shop.example.org type=AAAA --yes", "remove shop.example.org:A --delete-records"]
    {
        let home = home_with([
            FakeRecord::new("A", SHOP, ADDRESS).proxied(),
            FakeRecord::new("AAAA", SHOP, "2001:db8::9"),
        ])
        .await;
        home.append("[sources.fixed]\nspec = \"static:203.0.113.7,2001:db8::9\"\n");
        home.type_in("add shop.example.org source=fixed").await.exits(0);

        home.type_in(task).await.exits(0);
        assert_eq!(shop_records(&home.lab), ["AAAA proxied"], "{task}");
    }
}

/// The hidden field that says which change a form confirms.
pub(crate) fn question_id(page: &Response) -> String {
    let rest = page.body.split("name=\"id\" value=\"").nth(1).expect(&page.body);
    format!("id={}", rest.split('"').next().expect("a value"))
}

#[dynflare_testkit::test]
async fn the_page_asks_the_same_questions_and_only_applies_what_it_has_shown() {
    let wildcard = FakeRecord::new("A", "*.example.org", ADDRESS).proxied();
    let home = home_with([wildcard, FakeRecord::new("AAAA", SHOP, WEB_HOST).ttl(60)]).await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    visitor
        .submit(&page, "/add", "names=app.example.org")
        .await
        .shows(&["Make your IP address public?"]);
    assert_eq!(home.record("app.example.org"), None);

    let first = visitor.submit(&page, "/add", "names=shop.example.org&types=A").await;
    first.shows(&["Delete the AAAA record of shop.example.org"]);
    home.lab.cloudflare.add_record(ZONE, FakeRecord::new("A", SHOP, "198.51.100.80").ttl(60));
    let second =
        visitor.submit(&page, "/confirm", &format!("{}&delete_0=true", question_id(&first))).await;
    assert_eq!(home.addresses(SHOP), ["198.51.100.80"]);

    visitor.submit(&page, "/confirm", &format!("{}&delete_0=true", question_id(&second))).await;
    assert_eq!(shop_records(&home.lab), ["A"]);
    assert_eq!(home.addresses(SHOP), [ADDRESS]);
}
