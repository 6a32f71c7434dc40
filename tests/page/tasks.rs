//! Changes in the browser at a running daemon: every task in a real browser, and the login over
//! HTTP.

use crate::page::visitor::{PHONE, activate, fill, inspect, wait_for_text};
use crate::support::configured_user::{
    ADDRESS, ConfiguredUser, NET_TOKEN, NEW_TOKEN, ORG_TOKEN, ntfy,
};
use crate::support::program::dynflare;
use crate::support::visitor::Visitor;
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui, start_with_password};
use dynflare_testkit::browser::Browser;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::{wait_for, wait_until};
use dynflare_testkit::signal::Signal;
use serde_json::json;
use std::sync::atomic::Ordering;
use std::time::Duration;

#[tokio::test]
async fn without_a_password_the_page_is_read_only() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_web_ui(home.words(&["run"]), &[]).await;
    let page = visitor.get("/").await;
    assert!(page.status == 200 && !page.body.contains("<form"), "{page:?}");
    for (method, path, status) in
        [("GET", "/add", 404), ("GET", "/login", 404), ("POST", "/name", 405)]
    {
        assert_eq!(visitor.send(method, path, "", "").await.status, status, "{path}");
    }
}

#[tokio::test]
async fn only_forms_of_a_browser_that_is_logged_in_are_accepted() {
    let home = ConfiguredUser::new().await;
    let (mut daemon, mut visitor) = start_with_password(&home).await;
    let (stranger, text) = (visitor.clone(), home.read("dynflare.toml"));
    for path in ["/", "/events", "/add", "/credentials", "/name?name=home.example.org"] {
        assert_eq!(
            stranger.send("GET", path, "", "").await.header("location"),
            Some("login"),
            "{path}"
        );
    }
    assert_eq!(
        stranger.send("GET", "/metrics", "", "").await.status,
        200,
        "`listen` keeps the paths for programs"
    );
    assert_eq!(
        stranger.send("GET", "/metrics", "X-Forwarded-For: 192.0.2.1\r\n", "").await.status,
        303
    );
    assert_eq!(
        stranger.send("POST", "/login", "Origin: null\r\n", "password=wrong").await.status,
        403
    );
    let behind_proxy = stranger
        .send("POST", "/login", "X-Forwarded-Proto: https\r\n", &format!("password={PASSWORD}"))
        .await;
    assert!(
        behind_proxy
            .header("set-cookie")
            .is_some_and(|cookie| cookie.ends_with("HttpOnly; SameSite=Lax; Secure"))
    );

    let page = log_in(&mut visitor).await;
    let removal = "name=home.example.org&task=keep";
    let own = format!("form_token={}&{removal}", page.form_token());
    for (client, headers, body, status) in [
        (&stranger, "", &*own, 303),
        (&visitor, "", removal, 403),
        (&visitor, "Sec-Fetch-Site: same-site\r\n", &own, 403),
        (&visitor, "Host: attacker.example.org\r\n", &own, 421),
    ] {
        assert_eq!(
            client.send("POST", "/name", headers, body).await.status,
            status,
            "{headers}{body}"
        );
    }
    visitor.get(&format!("/name?{own}")).await.shows(&["Pause"]);
    let marker = home.path("touched");
    let answers = format!("names=a.example.org%3Fsource%3Dcommand:touch%2520{}", marker.display());
    visitor.submit(&page, "/add", &answers).await.shows(&["Cannot make this change here"]);
    assert_eq!((home.read("dynflare.toml"), marker.exists()), (text, false));

    // The session survives a restart, but not its end.
    daemon.kill();
    let (_daemon, Visitor { address, .. }) = start_with_password(&home).await;
    visitor.address = address;
    visitor.get("/").await.shows(&["Log out"]);
    let logout =
        visitor.send("POST", "/logout", "", &format!("form_token={}", page.form_token())).await;
    assert_eq!(logout.header("location"), Some("login"));
    assert!(logout.cookie("dynflare-browser").len() > 40, "the browser stays known");
    let refusal = visitor.send("POST", "/name", "", &own).await;
    visitor.follow(refusal).await.shows(&["Nothing was changed, because your session has ended"]);

    // A typed name comes back after the login. A URL can contain a secret.
    let refusal = visitor.send("POST", "/add", "", "names=https://me:s3cret@example.org/").await;
    assert_eq!(refusal.header("location"), Some("login?ended="));
    let refusal = visitor.send("POST", "/add", "", "names=nas.example.org").await;
    visitor.follow(refusal).await.shows(&["name=\"ended\" value=\"nas.example.org\""]);
    let answers = format!("ended=nas.example.org&password={PASSWORD}");
    let login = visitor.send("POST", "/login", "", &answers).await;
    visitor.follow(login).await.shows(&["name=\"names\" value=\"nas.example.org\""]);
}

#[tokio::test]
async fn a_container_needs_only_the_password_and_follows_its_first_name() {
    let home = ConfiguredUser::new().await;
    let (volume, source) =
        (home.path("volume").display().to_string(), format!("url:{}/", home.lab.sources[0].base()));
    let words =
        ["run", "--panel", "1", "--quorum", "1", "--allow", "203.0.113.0/24", "--source", &source];
    let variables = [
        ("DYNFLARE_PAGE_PASSWORD", PASSWORD),
        ("DYNFLARE_STATE_DIR", &volume),
        ("XDG_CONFIG_HOME", &volume),
        ("DYNFLARE_CONFIRM", "false"),
    ];
    let (_daemon, mut visitor) = start_web_ui(words.map(str::to_owned).into(), &variables).await;
    let page = log_in(&mut visitor).await;
    page.shows(&["Which name should point to this machine?"]);
    wait_for(async || visitor.get("/").await.body, |page| page.contains(ADDRESS)).await;

    // The browser cannot choose another server for a provider, so the file leads to the fake one.
    let file = "volume/dynflare/dynflare.toml";
    let account = format!(
        "[providers.cloudflare]\nbase_url = \"{}/client/v4\"\ntoken = \"old\"\n",
        home.lab.api()
    );
    home.lab.folder.file(file, &(home.read(file) + &account));
    let answers =
        format!("names=vpn.example.net&provider=cloudflare&has_credentials=true&token={NET_TOKEN}");
    visitor.submit(&page, "/add", &answers).await.shows(&["Added vpn.example.net", "created"]);
    home.lab.say(0, "203.0.113.8");
    let follows = async {
        while home.addresses("vpn.example.net") != ["203.0.113.8"] {
            visitor.submit(&page, "/check", "").await;
            tokio::time::sleep(Duration::from_millis(500)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), follows)
        .await
        .expect("the daemon updates the new name");
}

#[tokio::test]
async fn every_task_works_by_keyboard_on_a_phone_and_without_scripts() {
    let Some(mut browser) = Browser::start() else { return };
    for (width, scheme) in [(PHONE, "dark"), (1280, "light")] {
        let (home, browser) = (ConfiguredUser::new().await, &mut browser);
        let (_daemon, visitor) = start_with_password(&home).await;
        let options = json!({ "script": width != PHONE, "width": width, "scheme": scheme });
        browser.open(&format!("http://{}/", visitor.address), options).await;
        inspect(browser, "tasks-login", width).await;
        fill(browser, "password", PASSWORD).await;
        activate(browser, "Log in", "Add a name").await;
        change_names(browser, &home, width).await;
        change_accounts(browser, &home, width).await;

        (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
        activate(browser, "Check now", "Last check").await;
        wait_until("the daemon checks", async || {
            home.addresses("home.example.org") == ["203.0.113.8"]
        })
        .await;
        reload_until(browser, "The address has changed once").await;
        inspect(browser, "tasks-status", width).await;
        assert_eq!(browser.reported_problems().await, json!([]));
    }
}

/// Loads the status page until it has a text. Without scripts, it does not update itself.
pub(crate) async fn reload_until(browser: &mut Browser, text: &str) {
    for _ in 0..120 {
        if browser.text("main").await.concat().contains(text) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(500)).await;
        browser.reload().await;
    }
    panic!("the page does not show {text:?}: {:?}", browser.text("main").await);
}

async fn back(browser: &mut Browser) {
    activate(browser, "Status", "Check now").await;
}

async fn change_names(browser: &mut Browser, home: &ConfiguredUser, width: u64) {
    activate(browser, "Add a name", "Which name").await;
    inspect(browser, "tasks-add", width).await;
    fill(browser, "names", "www.example.org").await;
    activate(browser, "Continue", "Replace the address of an existing record?").await;
    inspect(browser, "tasks-confirm", width).await;
    assert_eq!(
        browser.text("main :is(dt, dd, li)").await,
        ["www.example.org", "198.51.100.4 → 203.0.113.7"]
    );
    assert_eq!(home.addresses("www.example.org"), ["198.51.100.4"]);
    activate(browser, "Replace the address", "Added www.example.org").await;
    assert_eq!(
        home.record("www.example.org").map(|record| (record.content, record.ttl)),
        Some((ADDRESS.to_owned(), 60))
    );

    activate(browser, "www.example.org", "Remove, and keep").await;
    inspect(browser, "tasks-name", width).await;
    fill(browser, "proxied", "On").await;
    activate(browser, "Save", "Proxy is on").await;
    inspect(browser, "tasks-confirmation", width).await;
    assert!(home.record("www.example.org").is_some_and(|record| record.proxied));

    for (button, confirmation, is_paused) in
        [("Pause", "Updates are paused", true), ("Resume", "Updates are on", false)]
    {
        activate(browser, button, confirmation).await;
        assert_eq!(home.read("dynflare.toml").contains("paused=true"), is_paused);
    }

    activate(browser, "Remove, and delete the records", "Delete these DNS records?").await;
    assert_eq!(browser.text("main dd").await, ["Cloudflare's proxy for 203.0.113.7 → no address"]);
    activate(browser, "Delete the records", "Removed www.example.org").await;
    assert!(
        home.record("www.example.org").is_none() && !home.read("dynflare.toml").contains("www")
    );

    activate(browser, "home.example.org", "Recent events").await;
    fill(browser, "type", "O").await;
    activate(browser, "Save", "Only IPv4 is on").await;
    assert!(home.read("dynflare.toml").contains(":A:home"), "{}", home.read("dynflare.toml"));
    back(browser).await;
}

async fn change_accounts(browser: &mut Browser, home: &ConfiguredUser, width: u64) {
    activate(browser, "Accounts", "No problems").await;
    browser.evaluate("document.querySelector('summary').focus()").await;
    browser.press("Enter").await;
    for (token, expected) in [(NET_TOKEN, "Cannot read"), (NEW_TOKEN, "Replaced the credentials")] {
        fill(browser, "0.token", token).await;
        browser.follow().await;
        wait_for_text(browser, expected).await;
        inspect(browser, &format!("tasks-{}", expected.replace(' ', "-")), width).await;
    }
    assert_eq!(home.read("token").trim(), NEW_TOKEN);
    back(browser).await;

    let (server, count) = ntfy().await;
    count.store(1, Ordering::Relaxed);
    activate(browser, "Notifications", "Get a message").await;
    browser.evaluate("document.querySelector('[name=notify][value=ntfy]').focus()").await;
    browser.press("Space").await;
    fill(browser, "ntfy.topic", "secret-topic").await;
    browser.press("Tab").await;
    browser.press("Enter").await;
    fill(browser, "ntfy.base_url", server.base()).await;
    fill(browser, "label", "My phone").await;
    inspect(browser, "tasks-notifications", width).await;
    activate(browser, "Test and save", "Added the notification target my-phone").await;
    inspect(browser, "tasks-targets", width).await;
    activate(browser, "Send a test message", "Sent a test message").await;
    activate(browser, "Remove", "Send no more messages to my-phone?").await;
    activate(browser, "Remove the target", "Removed the notification").await;
    assert!(count.load(Ordering::Relaxed) >= 3 && !home.read("dynflare.toml").contains("ntfy"));
    back(browser).await;
}

#[tokio::test]
async fn a_daemon_that_stops_undoes_an_unfinished_change() {
    let home = ConfiguredUser::new().await;
    let (mut daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    home.lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::AppliedThenSilence);

    let stop = async {
        wait_until("the record is created", async || home.record("nas.example.org").is_some())
            .await;
        daemon.signal(Signal::TERM);
        daemon.finish().await
    };
    let (result, _) = tokio::join!(visitor.submit(&page, "/add", "names=nas.example.org"), stop);

    result.shows(&["The configuration was not changed"]);
    assert!(
        home.record("nas.example.org").is_none() && !home.read("dynflare.toml").contains("nas")
    );
}

#[tokio::test]
async fn a_name_that_the_saved_credentials_may_not_write_gets_a_further_account() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;
    home.lab.cloudflare.add_token(ORG_TOKEN, FakePermissions::all().read_only());

    let names = "names=nas.example.org";
    visitor
        .submit(&page, "/add", names)
        .await
        .shows(&["The saved credentials may not change nas.example.org"]);
    let answers = format!("{names}&provider=cloudflare&has_credentials=true&token={NEW_TOKEN}");
    visitor
        .submit(&page, "/add", &answers)
        .await
        .shows(&["Added nas.example.org, and the account cloudflare-2"]);
    assert_eq!(home.addresses("nas.example.org"), [ADDRESS]);
}

#[tokio::test]
async fn a_password_ends_at_once_although_the_rest_of_the_configuration_is_invalid() {
    let mistakes = ["token = \"file:missing\"", "unknown_setting = 1", "this is no TOML ["];
    let at_start = [("records = [\"a\"\n", ""), ("owner = \"\"\"\n", "")];
    for (first_line, mistake) in mistakes.map(|mistake| ("", mistake)).into_iter().chain(at_start) {
        let home = ConfiguredUser::new().await;
        let page = async |arguments: &[&str]| {
            dynflare(home.words(&[&["page"], arguments].concat())).run().await
        };
        let set_password = async |password: &str| {
            std::fs::write(home.path("new"), password).expect("the test owns the folder");
            page(&["--password-file", &home.path("new").display().to_string()]).await.exits(0)
        };
        set_password(PASSWORD).await;
        let (_daemon, mut visitor) = start_web_ui(home.words(&["run"]), &[]).await;
        let stranger = visitor.clone();
        let logs_in = async |password: &str| {
            stranger.send("POST", "/login", "", &format!("password={password}")).await.status == 303
        };
        log_in(&mut visitor).await;

        let invalid = format!(
            "{first_line}{}\n[notify.ntfy]\ntopic = \"home\"\n{mistake}\n",
            home.read("dynflare.toml")
        );
        std::fs::write(home.path("dynflare.toml"), &invalid).expect("the test owns the folder");
        let ran = set_password("battery-staple").await;
        assert!(ran.stderr.contains("the daemon rejects the rest of the configuration"), "{ran:?}");
        assert_eq!(
            visitor.send("GET", "/", "", "").await.header("location"),
            Some("login"),
            "{mistake}"
        );
        assert_eq!(
            [logs_in(PASSWORD).await, logs_in("battery-staple").await],
            [false, true],
            "{mistake}"
        );
        assert_eq!(home.read("dynflare.toml"), invalid);

        page(&["--off"]).await.exits(0);
        assert!(!logs_in("battery-staple").await, "{mistake}");
        assert_eq!(
            stranger.send("GET", "/", "", "").await.header("location"),
            Some("login"),
            "{mistake}"
        );
        assert_eq!(
            home.read("dynflare.toml"),
            invalid.replace("page_password = \"file:page-password\"\n", "")
        );
    }
}

#[tokio::test]
async fn a_form_only_changes_what_was_edited_and_the_next_page_shows_the_result() {
    let home = ConfiguredUser::new().await;
    let entries = "cloudflare:example.org:A:home?ttl=300&proxied=false\", \
                   \"cloudflare:example.org:TXT:home?content={ipv4}&ttl=120";
    home.lab
        .folder
        .file("dynflare.toml", &home.read("dynflare.toml").replace("home.example.org", entries));
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    // The proxy is turned on while another tab still shows that it is off.
    home.run(&["set", "home.example.org:A", "proxied=true"]).await.exits(0);
    let form = "name=cloudflare:home.example.org&shown.proxied=false&proxied=false&shown.ttl=300";
    visitor
        .submit(&page, "/name", &format!("{form}&ttl=300"))
        .await
        .shows(&["The configuration was not changed"]);
    visitor
        .submit(&page, "/name", &format!("{form}&ttl=600"))
        .await
        .shows(&["The TTL is 600 seconds"]);
    let text = home.read("dynflare.toml");
    assert!(text.contains("ttl=600&proxied=true") && text.contains("}&ttl=120"), "{text}");

    // The button of a problem ends it.
    let record = home
        .lab
        .cloudflare
        .records("example.org")
        .into_iter()
        .find(|record| record.proxied)
        .expect("a record");
    home.lab.cloudflare.remove_record(&record.id);
    home.lab.cloudflare.add_record(
        "example.org",
        FakeRecord::new("A", "home.example.org", ADDRESS).ttl(600).comment("dynflare"),
    );
    visitor.submit(&page, "/check", "").await.shows(&["Turn the proxy on for home.example.org"]);
    let solved = visitor
        .submit(&page, "/name", "name=cloudflare:home.example.org&proxied=true&back=./")
        .await;
    solved.shows(&["home.example.org: proxy is on", "The name is up to date"]);
}

#[tokio::test]
async fn a_name_that_has_never_worked_does_not_prevent_new_credentials() {
    let home = ConfiguredUser::new().await;
    home.lab.folder.file(
        "dynflare.toml",
        &home.read("dynflare.toml").replace("# my router", "\"oops.exmaple.org\","),
    );
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    visitor
        .submit(&page, "/credentials", &format!("account=cloudflare&0.token={NET_TOKEN}"))
        .await
        .shows(&["Cannot read"]);
    visitor
        .submit(&page, "/credentials", &format!("account=cloudflare&0.token={NEW_TOKEN}"))
        .await
        .shows(&["Replaced the credentials"]);
    assert_eq!(home.read("token").trim(), NEW_TOKEN);
}
