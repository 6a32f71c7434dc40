//! `dynflare init --browser`: the whole form over HTTP and in a real browser, against a fake
//! Cloudflare, and its protection against other users and sites.

use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::browser_setup::BrowserSetup;
use crate::support::configured_user::ntfy;
use crate::support::init::{with_written, world};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::harness::{TestCommand, TestOutput};
use serde_json::json;
use std::fs;
use std::sync::atomic::Ordering;
use tokio::net::TcpStream;

#[tokio::test]
async fn the_form_creates_a_working_configuration_and_closes() {
    let lab = world().await;
    let mut setup = BrowserSetup::start(&lab, &[]).await;
    let form = setup.open().await;
    form.shows(&["Which name should point to this machine?"]);
    let mut submit =
        async |path: &str, answers: &str| setup.visitor.submit(&form, path, answers).await;
    submit("/add", "names=home").await.shows(&["not a complete name"]);
    let names = "names=home.example.org,+vpn.example.org&types=A";
    submit("/add", &format!("{names}&other=true"))
        .await
        .shows(&["Who manages this domain?", "value=\"duckdns\">Duck"]);
    submit("/add", &format!("{names}&provider=cloudfl"))
        .await
        .shows(&["did you mean", "secondary\" name=\"provider\" value=\"cloudflare\""]);
    let answers = format!("{names}&provider=Cloudflare");
    submit("/add", &answers).await.shows(&[
        "Access to Cloudflare",
        "https://dash.cloudflare.com/",
        "type=\"password\"",
    ]);
    let answers = format!("{answers}&has_credentials=true&token=");
    submit("/add", &format!("{answers}cfut_wrongAndShownNowhere"))
        .await
        .shows(&["Cannot add", "Access to Cloudflare"]);
    let typo = format!("{answers}{TOKEN}").replace("vpn.example", "vpn.exmaple");
    submit("/add", &typo).await.shows(&["Cannot add vpn.exmaple.org", "Access to Cloudflare"]);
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

#[tokio::test]
async fn an_accepted_offer_shortens_the_ttl_of_a_correct_record() {
    let lab = world().await;
    let record = FakeRecord::new("A", "nas.example.org", "203.0.113.7").ttl(3600);
    lab.cloudflare.add_record("example.org", record);
    let token = lab.folder.file("given", TOKEN).display().to_string();
    let given = ["nas.example.org", "--provider", "cloudflare", "--token-file", &token];
    let mut setup = BrowserSetup::start(&lab, &[&given[..], &["--type", "A"]].concat()).await;

    let form = setup.open().await;
    form.shows(&["Shorten this to 60 seconds"]);
    let answers = "notify=&start=none&shorten_ttl=true";
    setup.visitor.submit(&form, "/save", answers).await.shows(&["Dynflare is set up"]);
    setup.process.finish().await.exits(0);

    let records = lab.cloudflare.records("example.org");
    let record = records.iter().find(|record| record.name == "nas.example.org");
    assert_eq!(record.map(|record| record.ttl), Some(60));
}

#[tokio::test]
async fn notifications_are_tested_before_the_configuration_is_saved() {
    let (lab, (ntfy, count)) = (world().await, ntfy().await);
    let token = lab.folder.file("given", TOKEN).display().to_string();
    let given = [
        "--provider",
        "cloudflare",
        "--token-file",
        &token,
        "--zone",
        "example.org",
        "--name",
        "home",
    ];
    let mut setup =
        BrowserSetup::start(&lab, &[&given[..], &["--type", "A", "--generate", "none"]].concat())
            .await;
    // Only the last page has questions without an answer.
    let form = setup.open().await;
    form.shows(&["Check and save", "<dt>home.example.org</dt>", "name=\"ntfy.topic\""]);
    setup
        .visitor
        .submit(&form, "/save", "notify=ntfy")
        .await
        .shows(&["Ntfy requires", "value=\"ntfy\" checked"]);
    let answers = format!("notify=ntfy&ntfy.topic=secret-topic&ntfy.base_url={}", ntfy.base());
    let refused = setup.visitor.submit(&form, "/save", &answers).await;
    refused.shows(&["Cannot notify ntfy"]);
    assert_eq!(
        refused.body.matches("secret-topic").count(),
        1,
        "only its field keeps it: {}",
        refused.body
    );
    assert!(!lab.folder.path().join("new").exists());
    setup.visitor.submit(&form, "/save", &answers).await.shows(&["Dynflare is set up"]);
    setup.process.finish().await.exits(0);
    assert_eq!(count.load(Ordering::Relaxed), 2);
    let text =
        fs::read_to_string(lab.folder.path().join("new/dynflare.toml")).expect("the configuration");
    assert!(text.contains("topic = \"file:notify-ntfy-topic\"\n"), "{text}");
    with_written(&lab, "check").await.exits(0);
}

#[tokio::test]
async fn other_browsers_sites_and_hosts_have_no_access() {
    let lab = world().await;
    let mut setup = BrowserSetup::start(&lab, &[]).await;
    let stranger = setup.visitor.clone();
    // Before the link is opened, no page shows a form. A program that only checks the link does not
    // use it up.
    for (method, path) in [("GET", "/"), ("GET", "/add"), ("POST", "/save"), ("HEAD", &setup.link)]
    {
        assert_eq!(stranger.send(method, path, "", "").await.status, 403, "{path}");
    }
    let page = setup.open().await;
    let policy = page.header("content-security-policy").expect("a policy");
    assert!(policy.starts_with("default-src 'none'; style-src 'sha256-"), "{policy}");
    assert!(
        policy.contains("frame-ancestors 'none'") && policy.contains("script-src 'sha256-"),
        "{policy}"
    );
    for (name, value) in [
        ("referrer-policy", "no-referrer"),
        ("x-frame-options", "DENY"),
        ("cache-control", "private, no-cache"),
    ] {
        assert_eq!(page.header(name), Some(value));
    }
    // The link works once, and wrong keys no longer end the setup.
    for link in std::iter::repeat_n("/?key=x", 6).chain([setup.link.as_str()]) {
        let again = stranger.send("GET", link, "", "").await;
        assert_eq!((again.status, again.header("set-cookie")), (403, None));
    }
    let answer = format!("form_token={}&names=a.example.org", page.form_token());
    for (headers, body, status) in [
        ("", "names=a.example.org", 403),
        ("", "form_token=0123456789abcdef0123456789abcdef&names=a.example.org", 403),
        ("Sec-Fetch-Site: cross-site\r\n", &*answer, 403),
        ("Host: attacker.example.org\r\n", &*answer, 421),
    ] {
        assert_eq!(
            setup.visitor.send("POST", "/add", headers, body).await.status,
            status,
            "{headers}{body}"
        );
    }

    // Unlike in the terminal, an answer cannot start programs or read files.
    let file = lab.folder.path().join("touched");
    let answers = "names=a.example.org&provider=rfc2136&has_credentials=true";
    for fields in ["server=cmd:touch+FILE", "server=127.0.0.1:1&key=+cmd:touch+FILE"] {
        let answers = format!("{answers}&{}", fields.replace("FILE", &file.display().to_string()));
        setup.visitor.submit(&page, "/add", &answers).await.shows(&["not a file or a program"]);
    }
    assert!(!file.exists());
}

#[tokio::test]
async fn wrong_keys_end_the_setup() {
    let lab = world().await;
    let mut setup = BrowserSetup::start(&lab, &[]).await;
    for _ in 0..5 {
        let response =
            setup.visitor.send("GET", "/?key=0123456789abcdef0123456789abcdef", "", "").await;
        assert_eq!(response.status, 403);
    }
    let messages = setup.process.finish().await.exits(1).stderr;
    assert!(messages.contains("5 links with a wrong key"), "{messages}");
    assert!(messages.ends_with("nothing was written\n"), "{messages}");
}

/// A daemon that only contacts test servers, with the setup as in a new container.
fn first_start(lab: &Lab) -> TestCommand {
    dynflare(["run", "--quorum", "1", "--panel", "1", "--allow", "203.0.113.0/24", "--source"])
        .arg(format!("url:{}/", lab.sources[0].base()))
        .env("XDG_CONFIG_HOME", lab.folder.path())
        .env("STATE_DIRECTORY", lab.folder.path().join("state"))
        .env("DYNFLARE_SETUP_LISTEN", "127.0.0.1:0")
}

#[tokio::test]
async fn a_daemon_opens_the_form_before_its_first_start_but_not_if_its_configuration_is_lost() {
    let lab = Lab::new().await;
    let mut setup = BrowserSetup::from_command(first_start(&lab)).await;
    let form = setup.open().await;
    // Nothing listens there, so the answers cannot be checked.
    let answers =
        "names=home.example.org&types=A&provider=rfc2136&has_credentials=true&server=127.0.0.1:1";
    setup.visitor.submit(&form, "/add", answers).await.shows(&["Check and save"]);
    setup.visitor.submit(&form, "/save", "").await.shows(&["Dynflare starts now"]);
    setup.process.logs("managing 1 name").await;
    setup.process.kill();

    let state = lab.folder.path().join("state");
    fs::create_dir_all(&state).expect("a folder");
    fs::write(state.join("memory.json"), "{}").expect("a file");
    fs::remove_dir_all(lab.folder.path().join("dynflare")).expect("the configuration");
    let messages = first_start(&lab).run().await.exits(2).stderr;
    assert!(
        messages.contains("restore the configuration") && !messages.contains("http://"),
        "{messages}"
    );
}

#[tokio::test]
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
        activate(browser, "Continue", "Who manages this domain?").await;
        inspect(browser, "setup-provider", width).await;
        activate(browser, "Cloudflare", "Access to Cloudflare").await;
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
