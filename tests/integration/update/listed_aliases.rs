//! A user lists their domain and `www`, which is an alias of it.
//! [`dynflare_testkit::home_zones`] explains the notation of the records.

use super::home::FileHome;

const DOMAIN: &str = "example.org";
const WWW: &str = "www.example.org";

#[dynflare_testkit::test]
async fn an_alias_of_an_equal_listed_hostname_is_up_to_date() {
    for (zone, entries, expected) in [
        ("@=OLD4 www=>@", &[DOMAIN, WWW][..], "@=4 www=>@"),
        ("www=>@", &[DOMAIN, WWW], "@=4,6 www=>@"),
        ("@=4+ www=>@", &[DOMAIN, "www.example.org?proxied=true"], "@=4+ www=>@"),
        ("@=4,6 www=>@", &[DOMAIN, "cloudflare:example.org:A+AAAA:www"], "@=4,6 www=>@"),
        ("@=4 web=>@ www=>web", &[DOMAIN, WWW], "@=4 web=>@ www=>web"),
        ("@.net=OLD4 www=>@.net", &["example.net", WWW], "@.net=4 www=>@.net"),
    ] {
        let home = FileHome::with_zones(zone).await;
        let ran = home.run(entries, &[]).await.exits(0).warns("");
        assert!(ran.stdout.contains("left alone (alias of example."), "{ran:?}");
        assert_eq!(home.zones(), expected);

        home.run(entries, &[]).await.exits(0).says("").warns("");
        home.run(entries, &["update", WWW]).await.exits(0).says("").warns("");

        let status = home.run(entries, &["status"]).await.exits(0);
        assert!(status.stdout.contains("alias of example."), "{status:?}");
    }
}

#[dynflare_testkit::test]
async fn an_update_of_only_the_alias_fails_while_its_target_is_outdated() {
    let home = FileHome::with_zones("@=OLD4 www=>@").await;

    let ran = home.run(&[DOMAIN, WWW], &["update", WWW]).await.exits(1);
    assert!(ran.stderr.contains("alias (CNAME) of example.org"), "{ran:?}");
    assert_eq!(home.zones(), "@=OLD4 www=>@");
}

#[dynflare_testkit::test]
async fn an_alias_fails_if_its_visitors_do_not_get_what_its_entry_asks_for() {
    for (zone, entries) in [
        ("@=4 www=>@", &[WWW][..]),
        ("@=4 www=>@", &["example.org?paused=true", WWW]),
        ("@=4 www=>@", &[DOMAIN, "cloudflare:example.org:AAAA:www"]),
        ("@=4 www=>@", &[DOMAIN, "www.example.org?proxied=true"]),
        ("@=4+ www=>@", &[DOMAIN, "www.example.org?proxied=false"]),
        ("@=4,6 www=>@", &[DOMAIN, "www.example.org?host_id=::10"]),
        ("@=VPS www=>@", &["cloudflare:example.org:A:@?source=static:198.51.100.4", WWW]),
        ("web=>www www=>web", &["web.example.org", WWW]),
        ("www.net=>www www=>www.net", &["www.example.net", WWW]),
    ] {
        let home = FileHome::with_zones(zone).await;
        let before = home.zones();

        let ran = home.run(entries, &[]).await.exits(1);
        assert!(ran.stderr.contains(WWW) && ran.stderr.contains("CNAME"), "{entries:?}: {ran:?}");
        assert_eq!(home.zones(), before);
    }
}

#[dynflare_testkit::test]
async fn a_daemon_reports_no_error() {
    let home = FileHome::with_zones("@=OLD4 www=>@").await;
    let mut daemon = home.start_daemon(&[DOMAIN, WWW]);

    daemon.says("left alone (alias of example.org, which Dynflare updates)").await;
    assert!(!daemon.process.log().contains("error"), "{}", daemon.process.log());
}
