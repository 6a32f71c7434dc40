//! The login and the changes in the web UI of a running daemon, over HTTP.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, NET_TOKEN, NEW_TOKEN};
use crate::support::program::dynflare;
use crate::support::visitor::Visitor;
use crate::support::web_ui::{PASSWORD, log_in, start_web_ui, start_with_password};
use dynflare_testkit::cloudflare::{FakeRecord, RequestFilter, ScriptedFailure};
use dynflare_testkit::harness::{wait_for, wait_until};
use dynflare_testkit::signal::Signal;
use std::time::Duration;

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
async fn only_forms_of_a_browser_that_is_logged_in_are_accepted() {
    let home = ConfiguredUser::new().await;
    let (mut daemon, mut visitor) = start_with_password(&home).await;
    let (stranger, text) = (visitor.clone(), home.read("dynflare.toml"));
    for (path, login) in [
        ("/", "login"),
        ("/events", "login"),
        ("/add", "login?next=add"),
        ("/credentials", "login?next=credentials"),
        ("/name?name=home.example.org", "login?next=name%3Fname%3Dhome.example.org"),
    ] {
        assert_eq!(stranger.send("GET", path, "", "").await.header("location"), Some(login));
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
    assert_eq!(refusal.header("location"), Some("login?next=add&ended="));
    let refusal = visitor.send("POST", "/add", "", "names=nas.example.org").await;
    visitor.follow(refusal).await.shows(&["name=\"next\" value=\"add?names=nas.example.org\""]);
    let answers = format!("next=add%3Fnames%3Dnas.example.org&password={PASSWORD}");
    let login = visitor.send("POST", "/login", "", &answers).await;
    let known_browser = login.cookie("dynflare-browser").to_owned();
    visitor.follow(login).await.shows(&["name=\"names\" value=\"nas.example.org\""]);

    // A tab from the earlier login can log out, but another site cannot.
    visitor.cookie = format!("{}; {known_browser}", visitor.cookie);
    let old_form = format!("form_token={}", page.form_token());
    let foreign = visitor.send("POST", "/logout", "Sec-Fetch-Site: same-site\r\n", &old_form).await;
    assert_eq!(foreign.status, 403);
    visitor.send("POST", "/logout", "", &old_form).await;
    assert_eq!(visitor.send("GET", "/", "", "").await.header("location"), Some("login"));
}

#[dynflare_testkit::test]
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
    page.shows(&["Which hostname should point to this machine?"]);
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

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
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

#[dynflare_testkit::test]
async fn the_form_shows_and_keeps_the_proxy_for_new_hostnames() {
    let home = ConfiguredUser::new().await;
    home.edit("home.example.org", "home.example.org?proxied=new");
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let form = visitor.get("/name?name=home.example.org").await;
    form.shows(&["<option value=\"new\" selected>As set at Cloudflare, and on for a new"]);

    let form = "name=cloudflare:home.example.org&shown.proxied=new&proxied=new&shown.ttl=&ttl=600";
    visitor.submit(&page, "/name", form).await.shows(&["The TTL is 600 seconds"]);
    let text = home.read("dynflare.toml");
    assert!(text.contains("?proxied=new&ttl=600"), "{text}");
}

#[dynflare_testkit::test]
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
    solved.shows(&["home.example.org: proxy is on", "The hostname is up to date"]);
}

#[dynflare_testkit::test]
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
