//! The page's forms after a second click, an error, and pasted values.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, HOME};
use crate::support::web_ui::{log_in, start_with_password};
use crate::tasks::whole_name::question_id;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::wait_for;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::nameserver::ZONE;

#[dynflare_testkit::test]
async fn a_second_click_gets_the_first_result() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.add_record(ZONE, FakeRecord::new("A", "shop.example.org", "198.51.100.80"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    let answer = question_id(&visitor.submit(&page, "/add", "names=shop.example.org").await);

    let body = format!("form_token={}&{answer}", page.form_token());
    let click = || visitor.send("POST", "/confirm", "", &body);
    let (first, second) = tokio::join!(click(), click());
    assert_eq!(first.header("location"), second.header("location"));
    visitor.follow(second).await.shows(&["Added shop.example.org"]);

    visitor.submit(&page, "/name", "name=shop.example.org&ttl=Auto").await;
    assert!(home.read("dynflare.toml").contains("shop.example.org?ttl="));
    visitor.submit(&page, "/confirm", &answer).await.shows(&["This question is no longer open"]);
}

#[dynflare_testkit::test]
async fn a_pasted_url_becomes_a_name_and_the_names_are_readable_and_sorted() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result =
        visitor.submit(&page, "/add", "names=https://b%C3%BCro.example.org:8443/web/").await;
    assert_eq!(home.addresses("xn--bro-hoa.example.org"), [ADDRESS]);
    let row = |name| result.body.find(&format!(">{name}.example.org</a>")).expect("a row");
    assert!(row("büro") < row("home"));

    let refusal = visitor.submit(&page, "/add", "names=https://nas.example.org/?tab=files").await;
    refusal.shows(&["is a URL, not a hostname"]);
    assert!(!refusal.body.contains("host_id"), "{refusal:?}");
    visitor.submit(&page, "/add", "names=++").await.shows(&["The hostname is empty"]);

    let name = "name=xn--bro-hoa.example.org";
    let pages = [
        visitor.get("/history").await,
        visitor.get("/credentials").await,
        visitor.get(&format!("/reach?{name}")).await,
        visitor.submit(&page, "/name", &format!("{name}&task=delete")).await,
    ];
    for page in pages {
        let main = page.body.split("<main").nth(1).expect("a page");
        let text: String = main.split('<').filter_map(|tag| Some(tag.split_once('>')?.1)).collect();
        assert!(text.contains("büro.example.org") && !text.contains("xn--"), "{text}");
    }
}

#[dynflare_testkit::test]
async fn the_form_shows_what_was_changed_in_the_dashboard_and_can_restore_it() {
    let home = ConfiguredUser::new().await;
    home.run(&["set", HOME, "proxied=false", "ttl=300"]).await.exits(0);
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    let record = || home.record(HOME).expect("a record");

    let direct = FakeRecord::new("A", HOME, ADDRESS).comment("dynflare");
    let proxied = direct.clone().proxied();
    for (changed, shown, advice, answers) in [
        (
            direct.ttl(900),
            "name=\"shown.ttl\" value=\"changed\"",
            "leave the TTL empty",
            "shown.ttl=changed&ttl=300",
        ),
        (
            proxied,
            "selected>On (changed at Cloudflare)<",
            "choose “As set at Cloudflare” for the proxy",
            "shown.proxied=On&proxied=false",
        ),
    ] {
        home.lab.cloudflare.remove_record(&record().id);
        home.lab.cloudflare.add_record(ZONE, changed);
        visitor.submit(&page, "/check", "").await;

        let load = async || visitor.send("GET", &format!("/name?name={HOME}"), "", "").await;
        wait_for(load, |form| form.body.contains(shown)).await.shows(&[advice]);
        visitor.submit(&page, "/name", &format!("name={HOME}&{answers}")).await;
        assert!(!record().proxied && record().ttl != 900, "{answers}");
    }
}

#[dynflare_testkit::test]
async fn each_quick_change_is_checked_before_its_result_while_another_hostname_fails() {
    let home = ConfiguredUser::new().await;
    home.edit("# my router", "\"oops.exmaple.org\",");
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    let reader = visitor.clone();
    let load_status = async || {
        let body = reader.send("GET", "/status", "", "").await.body;
        serde_json::from_str::<serde_json::Value>(&body).expect("JSON")
    };
    let has_checked = |status: &serde_json::Value| status["counters"]["rounds"] != 0;
    let first = wait_for(load_status, has_checked).await["counters"]["rounds"].as_u64();

    for change in 1..=10 {
        visitor.submit(&page, "/name", &format!("name={HOME}&ttl={}", 100 + change)).await;
        let rounds = load_status().await["counters"]["rounds"].as_u64();
        assert!(rounds >= first.map(|first| first + change), "{change}: {rounds:?}");
    }
}

#[dynflare_testkit::test]
async fn deleting_a_hostname_names_its_aliases_in_the_web_ui_and_in_the_terminal() {
    let home = ConfiguredUser::new().await;
    for (name, target) in [("a", HOME), ("b", "a.example.org"), ("c", "www.example.org")] {
        let alias = FakeRecord::new("CNAME", &format!("{name}.example.org"), target);
        home.lab.cloudflare.add_record(ZONE, alias);
    }
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let warning = "a.example.org and b.example.org will stop working too, because they are aliases \
                   of home.example.org";
    visitor.submit(&page, "/name", &format!("name={HOME}&task=delete")).await.shows(&[warning]);
    let removed = home.run(&["remove", HOME, "--delete-records", "--yes"]).await.exits(0);
    assert!(removed.stderr.contains(warning), "{removed:?}");
}

#[dynflare_testkit::test]
async fn turning_the_proxy_off_names_the_other_record_that_keeps_it_on() {
    let home = ConfiguredUser::new().await;
    home.run(&["set", HOME, "type=A", "proxied=true", "--yes"]).await.exits(0);
    home.lab.cloudflare.add_record(ZONE, FakeRecord::new("AAAA", HOME, "2001:db8::9").proxied());
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let reason = "the proxy stays on for home.example.org, because its AAAA record is proxied";
    let question = visitor.submit(&page, "/name", &format!("name={HOME}&proxied=false")).await;
    let result = visitor.submit(&page, "/confirm", &question_id(&question)).await;
    result.shows(&[&format!("Saved, but {reason}")]);

    let repeated = home.run(&["set", HOME, "proxied=false"]).await.exits(0);
    assert!(repeated.stderr.contains(reason), "{repeated:?}");
}

#[dynflare_testkit::test]
async fn results_and_errors_use_the_words_of_the_form() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result = visitor.submit(&page, "/name", &format!("name={HOME}&ttl=1")).await;
    result.shows(&["The TTL is automatic"]);

    let answers = "names=a.example.com&provider=porkbun&has_credentials=true&api_key=pk1_a";
    let refusal = visitor.submit(&page, "/add", answers).await;
    refusal.shows(&["Cannot use the field “Secret API key”"]);

    let answers = "names=a.duckdns.org&proxied=true&provider=duckdns&has_credentials=true&token=a";
    visitor.submit(&page, "/add", answers).await.shows(&["does not support Cloudflare's proxy"]);
}

#[dynflare_testkit::test]
async fn a_rejected_token_is_kept_and_its_field_does_not_hide_the_error() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    visitor.get("/credentials?account=cloudflare").await.shows(&[" autofocus"]);

    let token = "mistyped0123456789abcdefghijklmnopqrstuv";
    let add = "names=a.example.net&provider=cloudflare&has_credentials=true&token";
    for (path, answers) in [("/add", add), ("/credentials", "account=cloudflare&0.token")] {
        let refusal = visitor.submit(&page, path, &format!("{answers}={token}")).await;
        refusal.shows(&["Copy them again", "value=\"true\" checked><span>If I leave this empty"]);

        let main = refusal.body.split("<main").nth(1).expect("a page");
        assert!(!main.contains(" autofocus"), "{main}");
    }
}

#[dynflare_testkit::test]
async fn a_failed_name_comes_back_in_its_form() {
    let home = ConfiguredUser::new().await;
    home.lab
        .cloudflare
        .add_record(ZONE, FakeRecord::new("CNAME", "blog.example.org", "host.example.net"));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result = visitor.submit(&page, "/add", "names=blog.example.org").await;
    assert!(result.body.contains("name=\"names\" value=\"blog.example.org\""), "{result:?}");
    result.shows(&["CNAME"]);
}

#[dynflare_testkit::test]
async fn a_confirmation_has_one_line_for_each_name_and_a_monitor_its_interval_once() {
    let home = ConfiguredUser::new().await;
    home.run(&["add", "cloudflare:example.org:TXT:home?content=hi"]).await.exits(0);
    home.lab
        .cloudflare
        .add_record(ZONE, FakeRecord::new("A", "shop.example.org", ADDRESS).ttl(300));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let names = "names=www.example.org+nas.example.org+shop.example.org?ttl=120";
    let question = visitor.submit(&page, "/add", names).await;
    question.shows(&[
        "<dt>nas.example.org</dt><dd>no address → 203.0.113.7</dd>",
        "<dt>shop.example.org</dt><dd>A: set TTL 120 s",
        "<dt>www.example.org</dt><dd>198.51.100.4 → 203.0.113.7</dd></dl>",
    ]);
    assert_eq!(question.body.matches("198.51.100.4").count(), 1, "{question:?}");

    let question = visitor.submit(&page, "/name", "name=home.example.org&task=delete").await;
    question.shows(&["<dt>home.example.org</dt><dd>203.0.113.7 → no address; TXT: delete "]);

    let monitor = TestHttpServer::http(handler(|_| async { reply(200, r#"{"ok":true}"#) })).await;
    let answers = format!("notify=kuma&kuma.ping_url={}/api/push/s3cret", monitor.base());
    let saved = visitor.submit(&page, "/notifications", &answers).await;
    saved.shows(&["Added the notification target kuma"]);
    let counts = ["Heartbeat Interval", "with cron"].map(|text| saved.body.matches(text).count());
    assert_eq!(counts, [1, 0], "{saved:?}");
}
