//! `dynflare init --browser` with a real browser or the system's resolver.

use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::browser_setup::BrowserSetup;
use crate::support::init::{with_written, world};
use crate::support::lab::TOKEN;
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::TestOutput;
use serde_json::json;
use tokio::net::TcpStream;

#[dynflare_testkit::test]
async fn the_form_creates_a_working_configuration_and_closes() {
    let lab = world().await;
    let mut setup = BrowserSetup::start(&lab, &[]).await;
    let form = setup.open().await;
    form.shows(&["Which hostname should point to this machine?"]);
    let mut submit =
        async |path: &str, answers: &str| setup.visitor.submit(&form, path, answers).await;
    submit("/add", "names=home").await.shows(&["not a full hostname"]);
    let names = "names=home.example.org,+vpn.example.org&types=A";
    submit("/add", &format!("{names}&other=true"))
        .await
        .shows(&["Who hosts the DNS for this domain?", "value=\"duckdns\">Duck"]);
    submit("/add", &format!("{names}&provider=cloudfl"))
        .await
        .shows(&["did you mean", "secondary\" name=\"provider\" value=\"cloudflare\""]);
    let answers = format!("{names}&provider=Cloudflare");
    submit("/add", &answers).await.shows(&[
        "Connect to Cloudflare",
        "https://dash.cloudflare.com/",
        "type=\"password\"",
    ]);
    let answers = format!("{answers}&has_credentials=true&token=");
    submit("/add", &format!("{answers}cfut_wrongAndShownNowhere"))
        .await
        .shows(&["Cannot add", "Connect to Cloudflare"]);
    let typo = format!("{answers}{TOKEN}").replace("vpn.example", "vpn.exmaple");
    submit("/add", &typo).await.shows(&["Cannot add vpn.exmaple.org", "Connect to Cloudflare"]);
    submit("/add", &format!("{answers}{TOKEN}")).await.shows(&[
        "Check and save",
        "<dt>vpn.example.org</dt><dd>no address → 203.0.113.7</dd>",
        "198.51.100.4",
    ]);
    assert!(!lab.folder.path().join("new").exists(), "nothing is written before the last page");

    submit("/save", "notify=&start=none&password=short").await.shows(&["at least 8 characters"]);
    submit("/save", "notify=&start=none&password=correct+horse")
        .await
        .shows(&["Dynflare is set up", ":9153/"]);
    let address = setup.visitor.address.clone();
    let TestOutput { stdout: printed, stderr: messages, .. } =
        setup.process.finish().await.exits(0);
    assert!(printed.contains("the configuration is valid: 2 records"), "{printed}");
    assert!(!printed.contains(TOKEN) && !messages.contains(TOKEN), "{printed}{messages}");
    assert!(TcpStream::connect(&address).await.is_err(), "the form is closed");
    with_written(&lab, "update").await.exits(0);
    assert_eq!(lab.cloudflare.contents("example.org", "home.example.org", "A"), ["203.0.113.7"]);
}

#[dynflare_testkit::test]
async fn an_accepted_offer_shortens_the_ttl_of_a_correct_record() {
    let lab = world().await;
    let record = FakeRecord::new("A", "nas.example.org", "203.0.113.7").ttl(3600);
    lab.cloudflare.add_record("example.org", record);
    let token = lab.folder.file("given", TOKEN).display().to_string();
    let given = ["nas.example.org", "--provider", "cloudflare", "--token-file", &token];
    let mut setup = BrowserSetup::start(&lab, &[&given[..], &["--type", "A"]].concat()).await;

    let form = setup.open().await;
    form.shows(&["Shorten the TTL to 60 seconds"]);
    let answers = "notify=&start=none&shorten_ttl=true";
    setup.visitor.submit(&form, "/save", answers).await.shows(&["Dynflare is set up"]);
    setup.process.finish().await.exits(0);

    let records = lab.cloudflare.records("example.org");
    let record = records.iter().find(|record| record.name == "nas.example.org");
    assert_eq!(record.map(|record| record.ttl), Some(60));
}

#[dynflare_testkit::test]
async fn the_form_works_by_keyboard_on_a_phone_and_without_scripts() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    for (width, scheme) in [(PHONE, "light"), (1280, "dark")] {
        let lab = world().await;
        let mut setup = BrowserSetup::start(&lab, &[]).await;
        let url = format!("http://{}{}", setup.visitor.address, setup.link);
        browser
            .open(&url, json!({ "script": width != PHONE, "width": width, "scheme": scheme }))
            .await;
        assert_eq!(
            browser.evaluate("location.search").await,
            json!(""),
            "the key is not in the address bar"
        );
        fill(browser, "names", "home.example.org").await;
        activate(browser, "Continue", "Who hosts the DNS for this domain?").await;
        inspect(browser, "setup-provider", width).await;
        activate(browser, "Cloudflare", "Connect to Cloudflare").await;
        for (token, expected) in [("wrong", "Cannot add"), (TOKEN, "Check and save")] {
            fill(browser, "token", token).await;
            browser.follow().await;
            wait_for_text(browser, expected).await;
            inspect(browser, &format!("setup-{}", expected.replace(' ', "-")), width).await;
        }
        // Another choice could install the service on this machine.
        browser.evaluate("document.querySelector('[name=start][value=none]').focus()").await;
        browser.press("Space").await;
        activate(browser, "Save", "Dynflare is set up").await;
        inspect(browser, "setup-saved", width).await;
        assert_eq!(browser.reported_problems().await, json!([]));
        setup.process.finish().await.exits(0);
    }
}
