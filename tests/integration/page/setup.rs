//! `dynflare init --browser`: the whole form over HTTP, against a fake Cloudflare, and its
//! protection against other users and sites.

use crate::support::browser_setup::BrowserSetup;
use crate::support::configured_user::ntfy;
use crate::support::init::{with_written, world};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::harness::TestCommand;
use std::fs;
use std::sync::atomic::Ordering;

#[dynflare_testkit::test]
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
    assert!(!refused.body.contains("secret-topic"), "{}", refused.body);
    let answers = answers.replace("ntfy.topic=secret-topic", &refused.kept_secret("ntfy.topic"));
    assert!(!lab.folder.path().join("new").exists());
    setup.visitor.submit(&form, "/save", &answers).await.shows(&["Dynflare is set up"]);
    setup.process.finish().await.exits(0);
    assert_eq!(count.load(Ordering::Relaxed), 2);
    let text =
        fs::read_to_string(lab.folder.path().join("new/dynflare.toml")).expect("the configuration");
    assert!(text.contains("topic = \"file:notify-ntfy-topic\"\n"), "{text}");
    with_written(&lab, "check").await.exits(0);
}

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
async fn a_daemon_opens_the_form_before_its_first_start_but_not_if_its_configuration_is_lost() {
    let lab = Lab::new().await;
    let mut setup = BrowserSetup::from_command(first_start(&lab)).await;
    let form = setup.open().await;
    // Nothing listens there, so the answers cannot be checked.
    let answers =
        "names=home.example.org&types=A&provider=rfc2136&has_credentials=true&server=127.0.0.1:1";
    setup.visitor.submit(&form, "/add", answers).await.shows(&["Check and save"]);
    setup.visitor.submit(&form, "/save", "").await.shows(&["Dynflare starts now"]);
    setup.process.logs("managing 1 hostname").await;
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

#[dynflare_testkit::test]
async fn more_options_keep_the_hostname_and_a_mistyped_domain_keeps_the_token() {
    let lab = world().await;
    let mut setup = BrowserSetup::start(&lab, &[]).await;
    let form = setup.open().await;
    let mut submit = async |answers: String| setup.visitor.submit(&form, "/add", &answers).await;

    let options = submit("names=nas.example.org&more_options=true".to_owned()).await;
    options.shows(&["value=\"nas.example.org\"", "Choose which IP address to use"]);

    let account = "provider=cloudflare&has_credentials=true";
    let refusal = submit(format!("names=nas.exmaple.org&{account}&token={TOKEN}")).await;

    let corrected = format!("names=nas.example.org&{account}&token=");
    submit(corrected.clone()).await.shows(&["is empty"]);
    let kept = refusal.kept_secret("token");
    submit(format!("{corrected}&{kept}")).await.shows(&["Check and save"]);

    // The link on the last page leads back to the answers.
    let earlier = setup.visitor.get("/add").await;
    earlier.shows(&["value=\"nas.example.org\""]);
    assert_eq!(earlier.kept_secret("token"), kept);
}
