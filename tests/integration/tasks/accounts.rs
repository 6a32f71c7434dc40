//! Tasks choose the right account, and one that fails or waits leaves the other names alone.

use crate::support::configured_user::{ADDRESS, ConfiguredUser, NEW_TOKEN, ORG_TOKEN, assert_says};
use crate::support::lab::TOKEN;
use crate::support::noip_user::{ROUTER, home_with_noip};
use crate::support::program::dynflare;
use crate::support::web_ui::{log_in, start_with_password};
use dynflare_testkit::cloudflare::{FakePermissions, FakeZone, RequestFilter, ScriptedFailure};
use dynflare_testkit::dyndns2::{Dyndns2Behaviour, FakeDyndns2};
use dynflare_testkit::harness::{TestProcess, wait_until};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::signal::Signal;
use std::os::unix::process::CommandExt as _;
use std::time::Duration;

fn change_address(home: &ConfiguredUser) -> &'static str {
    (0..5).for_each(|source| home.lab.say(source, "203.0.113.8"));
    "203.0.113.8"
}

#[dynflare_testkit::test]
async fn an_address_that_the_user_has_dropped_is_not_sent_again() {
    let (home, server) = home_with_noip().await;
    let ipv4 = "\"noip:auto:A:router.example.com\"";
    home.edit(ipv4, &format!("{ipv4}, \"noip:auto:AAAA:router.example.com?source=fd00::7\""));
    home.type_in("update").await.exits(0);
    assert!(format!("{:?}", server.take_requests()).contains("fd00"));

    home.type_in("set router.example.com type=A --yes").await.exits(0);
    server.take_requests();
    let new = change_address(&home);
    home.type_in("update").await.exits(0);

    let requests = format!("{:?}", server.take_requests());
    assert!(requests.contains(new) && !requests.contains("fd00"), "{requests}");
}

#[dynflare_testkit::test]
async fn a_move_from_a_write_only_provider_advises_no_command_that_would_fail() {
    let (home, _server) = home_with_noip().await;
    home.lab.cloudflare.add_zone(FakeZone::new("example.com"));
    home.lab.cloudflare.add_token(ORG_TOKEN, FakePermissions::all());

    let ran = home.type_in("add router.example.com --move --provider cloudflare --yes").await;
    assert_says(&ran.exits(0), "you can only delete them at No-IP");
}

#[dynflare_testkit::test]
async fn an_unused_account_for_one_server_only_gets_a_name_on_request() {
    let server = FakeDyndns2::start("Basic bWU6bWFkZS11cA==", &[ROUTER]).await;
    let home = ConfiguredUser::new().await;
    home.edit("\"home.example.org\"", "\"cloudflare:auto:A:home.example.org\"");
    home.append(&format!(
        "[providers.dyndns2]\nserver = \"dyn.example.net\"\nbase_url = \"{}\"\nusername = \
         \"me\"\npassword = \"made-up\"\n",
        server.base()
    ));

    let asked = home.type_in("add router.example.com --provider dyndns2 --yes").await.exits(2);
    assert_says(&asked, "add it as `dyndns2:router.example.com`");
    assert!(server.take_requests().is_empty());

    home.type_in("add dyndns2:router.example.com --yes").await.exits(0);
    assert!(format!("{:?}", server.take_requests()).contains(ADDRESS));
    assert!(!home.read("dynflare.toml").contains("dyndns2-2"));
}

#[dynflare_testkit::test]
async fn an_unused_key_for_one_name_is_not_reused_silently() {
    let home = ConfiguredUser::new().await;
    let server = TestHttpServer::http(handler(|_| async { reply(200, "OK") })).await;
    home.edit("\"home.example.org\"", "\"cloudflare:auto:A:home.example.org\"");
    let base_url = format!("base_url = \"{}\"\n", server.base());
    home.append(&format!("[providers.myaddr]\nkey = \"made-up\"\n{base_url}"));
    home.append(&format!("[providers.freedns]\ntoken = \"made-up\"\n{base_url}"));

    let asked = home.type_in("add new.example.com --provider freedns --yes").await.exits(2);
    assert_says(&asked, "add it as `freedns:new.example.com`");

    let added = home.type_in("add new.myaddr.io --yes").await.exits(0);
    assert_says(&added, "if that is another one, run `dynflare login myaddr --config ");
}

#[dynflare_testkit::test]
async fn a_task_says_what_to_do_if_the_provider_refuses_connections() {
    let home = ConfiguredUser::new().await;
    home.edit("base_url = ", "base_url = \"http://127.0.0.1:9\" # ");

    let failed = home.type_in("add nas.example.org --yes").await.exits(75);
    assert_says(&failed, "hint: try again later");
}

#[dynflare_testkit::test]
async fn a_blocked_name_can_still_be_changed() {
    let (home, server) = home_with_noip().await;
    let ipv4 = "\"noip:auto:A:router.example.com\"";
    home.edit(ipv4, &format!("{ipv4}, \"noip:auto:AAAA:router.example.com?source=fd00::7\""));
    server.set_behaviour(Dyndns2Behaviour::Reply(200, "abuse".to_owned()));
    let blocked = home.type_in("update").await.exits(1);
    assert!(!blocked.stderr.contains("type=A"), "that does not end the block: {blocked:?}");

    home.type_in("set router.example.com type=A --yes").await.exits(0);
    home.type_in("update").await.exits(1);
}

#[dynflare_testkit::test]
async fn a_refused_name_stops_no_other_and_can_be_added_later() {
    let (home, server) = home_with_noip().await;
    server.require_other_key("other.example.com");
    home.type_in("add other.example.com").await.exits(1);
    home.type_in("add nas.example.com").await.exits(1);

    server.set_behaviour(Dyndns2Behaviour::Reply(200, "911".to_owned()));
    assert_says(&home.type_in("add nas.example.com").await.exits(75), "hint: try again in");
    assert!(!home.read("state/memory.json").contains("nas.example.com"));

    server.set_behaviour(Dyndns2Behaviour::Protocol);
    server.add("nas.example.com");
    home.type_in("add nas.example.com").await.exits(0);

    let new = change_address(&home);
    home.type_in("update").await.exits(0);
    assert_eq!([ROUTER, "nas.example.com"].map(|name| server.address(name)), [new, new]);
}

#[dynflare_testkit::test]
async fn a_stop_only_ends_with_working_credentials_for_its_own_account() {
    let (home, server) = home_with_noip().await;
    server.admit("Basic bWU6cmVwbGFjZWQ=");
    let new = change_address(&home);
    home.type_in("update").await.exits(1);

    home.type_in(&format!("login cloudflare {}", home.token_option(NEW_TOKEN))).await.exits(0);
    home.type_in(&format!("login noip {}", home.token_option("mistyped"))).await.exits(1);
    server.take_requests();
    home.type_in("update").await.exits(1);
    assert_eq!(server.take_requests().len(), 0);

    home.type_in(&format!("login noip {}", home.token_option("replaced"))).await.exits(0);
    assert_eq!(server.address(ROUTER), new);
}

#[dynflare_testkit::test]
async fn saved_credentials_are_used_for_related_names_and_for_their_provider() {
    let (home, server) = home_with_noip().await;
    for (name, more) in [
        ("nas.router.example.com", ""),
        ("example.com", ""),
        ("cabin.example.test", " --provider noip"),
    ] {
        server.add(name);
        assert_says(
            &home.type_in(&format!("add {name}{more}")).await.exits(0),
            "to the account `noip`",
        );
        assert_eq!(server.address(name), ADDRESS);
    }
}

#[dynflare_testkit::test]
async fn the_account_with_names_in_the_domain_comes_first() {
    let home = ConfiguredUser::new().await;
    home.edit("\"home.", "\"cloudflare:home.");
    let api = home.lab.api();
    home.append(&format!(
        "[providers.archive]\n\
         type = \"cloudflare\"\n\
         token = \"{TOKEN}\"\n\
         base_url = \"{api}/client/v4\"\n"
    ));

    assert_says(
        &home.type_in("add nas.lab.example.org").await.exits(0),
        "to the account `cloudflare`",
    );
    assert_says(&home.type_in("add nas.example.net").await.exits(0), "to the account `archive`");
}

#[dynflare_testkit::test]
async fn changes_of_options_do_not_hold_back_a_new_address() {
    let home = ConfiguredUser::new().await;
    home.edit("version = 1", "version = 1\nmax_changes_per_hour = 2");
    for ttl in [120, 180] {
        home.type_in(&format!("set home.example.org ttl={ttl}")).await.exits(0);
    }

    let new = change_address(&home);
    home.type_in("update").await;
    assert_eq!(home.addresses("home.example.org"), [new]);
}

#[dynflare_testkit::test]
async fn a_task_cannot_be_suspended_while_it_has_the_lock() {
    let home = ConfiguredUser::new().await;
    home.lab.cloudflare.clear_log();
    home.lab.cloudflare.fail_next(RequestFilter::Write, ScriptedFailure::AppliedThenSilence);

    // The system only suspends a process whose parent is in another group, as a shell is.
    let mut command = dynflare(home.words(&["add", "nas.example.org"])).into_command();
    command.process_group(0);
    let mut task = TestProcess::start(command);
    wait_until("the task writes", async || !home.lab.cloudflare.writes().is_empty()).await;

    task.signal(Signal::TSTP);
    task.signal(Signal::TERM);
    task.finish().await.exits(1);
}

#[dynflare_testkit::test]
async fn init_and_import_wait_for_the_lock_before_they_replace_a_configuration() {
    let home = ConfiguredUser::new().await;
    let other = home
        .lab
        .folder
        .file("ddclient.conf", "protocol=duckdns, password=made-up\nmyhome.duckdns.org\n");
    let [config, state] =
        ["dynflare.toml", "state"].map(|name| home.path(name).display().to_string());
    let import = format!("import {} --force --output {config}", other.display());
    let init = format!(
        "init home.example.org?source=192.168.1.5 --force --provider cloudflare --base-url \
         {}/client/v4 {} --config {config}",
        home.lab.api(),
        home.token_option(ORG_TOKEN)
    );

    for line in [import, init] {
        let before = home.read("dynflare.toml");
        let lock =
            std::fs::File::open(home.path("state/config.lock")).expect("the update has created it");
        lock.lock_shared().expect("nothing else runs");

        let command = tokio::spawn(dynflare(line.split(' ')).env("STATE_DIRECTORY", &state).run());
        tokio::time::sleep(Duration::from_secs(1)).await;
        assert_eq!(home.read("dynflare.toml"), before, "{line}");

        drop(lock);
        command.await.expect("it ends").exits(0);
        assert_ne!(home.read("dynflare.toml"), before, "{line}");
    }
}

#[dynflare_testkit::test]
async fn a_refusal_among_names_of_two_providers_names_the_refused_one() {
    let (home, server) = home_with_noip().await;
    server.require_other_key("typo.example.com");
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let page = log_in(&mut visitor).await;

    let result = visitor.submit(&page, "/add", "names=nas.example.org+typo.example.com").await;
    result.shows(&["Which hostname", "Cannot update typo.example.com"]);
    assert!(home.record("nas.example.org").is_none());
}

#[dynflare_testkit::test]
async fn the_file_with_a_new_account_causes_no_warning() {
    use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
    use std::os::unix::fs::PermissionsExt;

    let server = TestHttpServer::http(handler(|_| std::future::ready(reply(200, "good")))).await;
    let home = ConfiguredUser::new().await;
    let option = home.token_option("made-up");
    let account = format!(
        "--base-url {} --credential username=me --credential contact_email=me@example.com",
        server.base()
    );
    home.type_in(&format!("add {ROUTER} --provider noip {account} {option}")).await.exits(0);

    std::fs::set_permissions(home.path("dynflare.toml"), std::fs::Permissions::from_mode(0o644))
        .expect("a file");
    for command in ["update", "check"] {
        home.type_in(command).await.exits(0).warns("");
    }
}

#[dynflare_testkit::test]
async fn set_only_stops_sending_an_address_that_it_takes_out_of_the_file() {
    let (home, server) = home_with_noip().await;
    let sends_ipv6 = async |new_ipv4: &str| {
        server.take_requests();
        (0..5).for_each(|source| home.lab.say(source, new_ipv4));
        home.type_in("update").await.exits(0);
        let requests = format!("{:?}", server.take_requests());
        assert!(requests.contains("router"), "{requests}");
        requests.contains("fd00")
    };

    let ipv4 = "\"noip:auto:A:router.example.com\"";
    let both = format!("{ipv4}, \"noip:auto:AAAA:router.example.com?source=fd00::7\"");
    home.edit(ipv4, &both);
    home.type_in("update").await.exits(0);
    home.edit(&both, ipv4);

    let refused = home.type_in("remove router.example.com:AAAA --delete-records").await.exits(1);
    assert_says(&refused, "delete the hostname on the provider's website");

    // The address may belong to another job.
    let unchanged = home.type_in("set router.example.com type=A").await.exits(0);
    assert_says(&unchanged, "the configuration already has type=A");
    assert!(sends_ipv6("203.0.113.8").await);

    home.edit(ipv4, &both);
    home.type_in("set router.example.com type=A").await.exits(0);
    assert!(!sends_ipv6("203.0.113.9").await);
}

#[dynflare_testkit::test]
async fn another_client_can_take_over_a_kept_family() {
    let (home, server) = home_with_noip().await;
    home.type_in("add noip:auto:AAAA:router.example.com source=fd00::7").await.exits(0);

    let ran = home.type_in("set router.example.com type=A --keep-records").await.exits(0);
    assert_says(&ran, "the provider may delete it with the next update");

    server.take_requests();
    change_address(&home);
    home.type_in("update").await.exits(0);
    let requests = format!("{:?}", server.take_requests());
    assert!(requests.contains("router") && !requests.contains("fd00"), "{requests}");
}

#[dynflare_testkit::test]
async fn add_gives_the_other_type_its_own_entry_and_can_be_repeated() {
    let (home, server) = home_with_noip().await;
    for _ in 0..2 {
        home.type_in("add router.example.com --type AAAA source=fd00::7").await.exits(0);

        let file = home.read("dynflare.toml");
        assert!(file.contains("\"noip:auto:A:router.example.com\""), "{file}");
        assert_eq!(file.matches("noip:auto:AAAA:router.example.com?source=").count(), 1, "{file}");
    }

    server.take_requests();
    let new = change_address(&home);
    home.type_in("update").await.exits(0);
    let requests = format!("{:?}", server.take_requests());
    assert!(requests.contains(new) && requests.contains("fd00"), "{requests}");
}

#[dynflare_testkit::test]
async fn the_entry_for_the_other_type_gets_the_options_of_a_table() {
    let inline = "records = [{ record = \"cloudflare:example.org:A:home\", ttl = 120 }]";
    let table = "[[records]]\nrecord = \"cloudflare:example.org:A:home\"\nttl = 120 # short";
    for records in [inline, table] {
        let home = ConfiguredUser::new().await;
        home.edit("records = [\n  \"home.example.org\", # my router\n]", "");
        home.edit("[providers.cloudflare]", &format!("{records}\n[providers.cloudflare]"));

        let ran = home.type_in("add home.example.org --type AAAA source=fd00::7").await.exits(0);
        assert_says(&ran, "added home.example.org AAAA");
        assert_eq!(home.addresses("home.example.org"), [ADDRESS]);
        assert_eq!(home.read("dynflare.toml").matches("ttl = 120").count(), 2);
        assert_eq!(home.read("dynflare.toml").matches("fd00::7").count(), 1);
    }
}

#[dynflare_testkit::test]
async fn set_does_not_call_separate_entries_one_with_both_types() {
    let (home, _server) = home_with_noip().await;
    home.type_in("add router.example.com --type AAAA source=fd00::7").await.exits(0);
    let before = home.read("dynflare.toml");

    let ran = home.type_in("set router.example.com type=A+AAAA").await.exits(0);
    assert_says(&ran, "router.example.com has separate entries for A and AAAA, so it needs both");
    assert_eq!(home.read("dynflare.toml"), before);
}

#[dynflare_testkit::test]
async fn both_types_join_separate_entries_with_the_same_options() {
    for command in ["set home.example.org type=A+AAAA", "add home.example.org --type A+AAAA"] {
        let home = ConfiguredUser::new().await;
        let entry = |types| format!("\"cloudflare:example.org:{types}:home?ttl=120\",");
        home.edit("\"home.example.org\",", &format!("{}\n{}", entry("AAAA"), entry("A")));

        let ran = home.type_in(&format!("{command} --yes")).await.exits(0);
        assert_says(&ran, "were joined");
        let text = home.read("dynflare.toml");
        assert!(text.contains(&format!("{} # my router", entry("A+AAAA"))), "{text}");
        assert_eq!(text.matches(":home").count(), 1, "{text}");
        home.type_in("update").await.exits(0);
    }
}

#[dynflare_testkit::test]
async fn a_write_only_provider_gets_no_command_that_would_delete_nothing() {
    let (home, _server) = home_with_noip().await;
    home.edit("noip:auto:A:router.example.com", "noip:auto:A+AAAA:router.example.com?source=lan");
    let file = home.lab.folder.file("lan", "192.168.1.3\nfd00::7");
    home.append(&format!("[sources.lan]\nspec = \"file:{}\"\n", file.display()));
    home.type_in("update").await.exits(0);

    let ran = home.type_in("set router.example.com source=192.168.1.4 --yes").await.exits(0);
    assert_says(&ran, "so the old one stays; delete it at the provider");
}
