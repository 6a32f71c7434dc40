//! Tests of `[discovery]`, from the configuration to the records of apps.

use super::*;
use dynflare_core::Timestamp;
use dynflare_core::saved_state::SavedState;

use dynflare_core::desired::apps::{AppNameList, PlatformAnswer, RequestedName};
use dynflare_core::desired::apps::{AppNames, AppNeed, AppRequest};
use dynflare_core::desired::record_policy::CleanupPolicy;
use dynflare_core::name::DomainName;
use dynflare_net::http::streamed_response::ServerAddress;
use std::collections::BTreeMap;

const TOKEN: (&str, &str) = ("CLOUDFLARE_API_TOKEN", "0123456789012345678901234567890123456789");

fn load(file: &str, variables: &[(&str, &str)]) -> Result<Settings, Vec<String>> {
    let environment = Environment::default().with(TOKEN.0, TOKEN.1);
    let environment = variables
        .iter()
        .fold(environment, |environment, (name, value)| environment.with(name, value));
    let text = format!("version = 1\n{file}");
    let file = (Path::new("dynflare.toml"), text.as_str());
    load_text(&environment, &ConfigArguments::default(), file, SecretsToRead::Run)
        .map(|(settings, _)| settings)
        .map_err(|errors| errors.into_iter().map(|error| error.problem.title).collect())
}

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn request(need: AppNeed, options: &[(&str, &str)]) -> AppRequest {
    let options =
        options.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    AppRequest { app: "container web".to_owned(), options, need }
}

/// Sets one app, and returns its records and the problems.
fn records(
    settings: &mut Settings,
    text: &str,
    request: AppRequest,
) -> (Vec<RecordSettings>, Vec<String>) {
    let problems =
        settings.set_requests(&BTreeMap::from([(name(text), request)]), &SavedState::default());
    let records = settings.all_records().filter(|record| record.app.is_some()).cloned().collect();
    (records, problems)
}

const DOCKER: &str =
    "[discovery]\ndomains = [\"example.org\"]\ndocker = \"http://127.0.0.1:2375\"\n";

#[test]
fn an_app_gets_records_like_a_configured_name() {
    let mut settings = load(DOCKER, &[]).expect("valid");
    assert!(settings.records.is_empty() && !settings.is_without_records());
    let requested = request(AppNeed::Running, &[("ttl", "300"), ("proxied", "true")]);
    let (records, problems) = records(&mut settings, "web.example.org", requested);
    assert_eq!(problems, [""; 0]);
    let found: Vec<_> =
        records.iter().map(|record| (record.account.as_str(), record.key().to_string())).collect();
    let expected =
        ["web.example.org A", "web.example.org AAAA"].map(|key| ("cloudflare", key.to_owned()));
    assert_eq!(found, expected);
    assert_eq!((records[0].attributes.ttl, records[0].attributes.proxied), (Some(300), Some(true)));
    assert!(
        settings.set_requests(&BTreeMap::new(), &SavedState::default()).is_empty()
            && settings.records.is_empty()
    );
}

#[test]
fn a_label_replaces_each_value_of_the_proxy_of_its_domain() {
    for (of_domain, label, expected) in [
        ("true", "new", (None, true)),
        ("new", "false", (Some(false), false)),
        ("new", "maybe", (None, true)),
    ] {
        let file = DOCKER.replace("example.org", &format!("example.org?proxied={of_domain}"));
        let mut settings = load(&file, &[]).expect("valid");

        let requested = request(AppNeed::Running, &[("proxied", label)]);
        let record = records(&mut settings, "web.example.org", requested).0.remove(0);
        assert_eq!((record.attributes.proxied, record.template.proxies_new_name()), expected);
    }
}

#[test]
fn apps_get_neither_configured_names_nor_names_of_other_domains() {
    let mut settings =
        load(&format!("records = [\"web.example.org\"]\n{DOCKER}"), &[]).expect("valid");
    for text in ["web.example.org", "example.net", "badexample.org", "org"] {
        let (records, _) = records(&mut settings, text, request(AppNeed::Running, &[]));
        assert!(records.is_empty(), "{text}: {records:?}");
    }
    assert_eq!(settings.records.len(), 2);
    let (apex, _) = records(&mut settings, "example.org", request(AppNeed::Running, &[]));
    assert_eq!(apex.len(), 2);
}

#[test]
fn apps_do_not_get_paused_names() {
    let mut settings = load(&format!("records = [\"web.example.org?paused=true\"]\n{DOCKER}"), &[])
        .expect("valid");
    let (records, _) = records(&mut settings, "web.example.org", request(AppNeed::Running, &[]));
    assert_eq!((records.len(), settings.records.len(), settings.paused.len()), (0, 0, 2));
}

#[test]
fn an_invalid_option_is_reported_and_ignored() {
    let mut settings = load(DOCKER, &[]).expect("valid");
    let requested = request(AppNeed::Running, &[("ttl", "soon")]);
    let (with_bad_ttl, problems) = records(&mut settings, "web.example.org", requested);
    assert_eq!(problems, ["container web: `ttl`: expected a whole number, found `soon`"]);
    assert_eq!((with_bad_ttl.len(), with_bad_ttl[0].attributes.ttl), (2, None));
    let (_, problems) =
        records(&mut settings, "web.example.org", request(AppNeed::Running, &[("ttl", "5")]));
    assert_eq!(
        problems,
        ["container web: `ttl`: Cloudflare accepts 1 (automatic) or 30 to 86400 seconds, not 5"]
    );
}

#[test]
fn the_record_of_an_ended_app_is_deleted_unless_deletions_are_forbidden() {
    let ended = || request(AppNeed::Ended, &[]);
    let (deleted, _) = records(&mut load(DOCKER, &[]).expect("valid"), "web.example.org", ended());
    assert!(deleted.iter().all(RecordSettings::has_ended) && !deleted.is_empty());
    assert_eq!(
        (deleted[0].policy.on_no_address, deleted[0].policy.grace.as_secs()),
        (CleanupPolicy::Delete, 0)
    );
    let mut settings = load(&format!("max_deletions = 0\n{DOCKER}"), &[]).expect("valid");
    let (kept, _) = records(&mut settings, "web.example.org", ended());
    assert_eq!((kept.len(), settings.paused.len()), (2, 2));
}

#[test]
fn the_record_of_an_ended_app_is_kept_if_the_provider_does_not_show_it() {
    let discovery = DOCKER.replace("example.org", "duckdns:home.duckdns.org");
    let account = "[providers.duckdns]\ntoken = \"00000000-0000-0000-0000-000000000000\"\n";
    let mut settings =
        load(&format!("{discovery}take_over = true\n{account}"), &[]).expect("valid");
    records(&mut settings, "home.duckdns.org", request(AppNeed::Ended, &[]));
    assert_eq!((settings.records.len(), settings.paused.len()), (0, 2));
}

#[test]
fn the_records_of_an_app_are_paused_while_it_is_stopped() {
    let mut settings = load(DOCKER, &[]).expect("valid");
    for (need, expected) in [(AppNeed::Stopped, (0, 2)), (AppNeed::Running, (2, 0))] {
        records(&mut settings, "web.example.org", request(need, &[]));
        assert_eq!((settings.records.len(), settings.paused.len()), expected);
    }
}

#[test]
fn exclude_has_names_and_wildcards_in_the_domains() {
    let variable = ("DYNFLARE_DISCOVERY_EXCLUDE", "Admin.example.org, *.vpn.example.org");
    let discovery = load(DOCKER, &[variable]).expect("valid").discovery.expect("a table");
    let is_excluded = |host: &str| discovery.is_excluded(&name(&format!("{host}.example.org")));
    assert_eq!(["admin", "a.vpn", "a.b.vpn", "*.vpn"].map(is_excluded), [true; 4]);
    assert_eq!(["a.admin", "vpn", "a.myvpn", "*"].map(is_excluded), [false; 4]);
    let errors =
        load(&format!("{DOCKER}exclude = [\"admin\"]"), &[]).expect_err("the name of a router");
    assert_eq!(errors, ["`exclude`: `admin` is not in `domains`"]);
}

#[test]
fn a_provider_without_zone_lookup_gets_the_domain_as_the_zone() {
    let accounts = "[providers.home]\ntype = \"rfc2136\"\nserver = \"192.0.2.53\"\n";
    let discovery = DOCKER.replace("example.org", "home:example.org");
    let mut settings = load(&format!("{discovery}{accounts}"), &[]).expect("valid");
    let (records, problems) =
        records(&mut settings, "a.web.example.org", request(AppNeed::Running, &[]));
    assert_eq!(problems, [""; 0]);
    let keys: Vec<String> = records.iter().map(|record| record.key().to_string()).collect();
    assert_eq!(keys, ["a.web.example.org A", "a.web.example.org AAAA"]);
}

#[test]
fn variables_are_sufficient_and_replace_the_file() {
    let variables = [
        ("DYNFLARE_DISCOVERY_DOMAINS", "example.org,example.net"),
        ("DYNFLARE_DISCOVERY_DOCKER", "true"),
    ];
    let socket = ("DOCKER_HOST", "tcp://192.0.2.1:2375");
    let settings = load("", &[variables[0], variables[1], socket]).expect("valid");
    let discovery = settings.discovery.expect("a table");
    assert_eq!(discovery.domain_names(), ["example.org", "example.net"]);
    assert_eq!(discovery.platforms[0].id(), "docker http://192.0.2.1:2375");
    let remote = load("", &[variables[0], variables[1], ("DOCKER_HOST", "ssh://192.0.2.1")]);
    let error =
        "`docker`: cannot use `DOCKER_HOST`: expected a URL that starts with https:// or http://";
    assert_eq!(remote.expect_err("another protocol"), [error]);
    let settings = load(
        DOCKER,
        &[("DYNFLARE_DISCOVERY_DOCKER", "false"), ("DYNFLARE_DISCOVERY_CADDY", "unix:///c")],
    );
    let platforms = settings.expect("valid").discovery.expect("a table").platforms;
    assert_eq!(platforms, [PlatformSettings::Caddy(ServerAddress::Socket("/c".into()))]);
}

#[test]
fn reports_what_is_missing_or_wrong() {
    let error = |file: &str| load(&format!("[discovery]\n{file}"), &[]).expect_err(file).join("; ");
    assert_eq!(
        error("docker = true"),
        "`[discovery]` has no `domains`, so no app can get a record"
    );
    assert_eq!(
        error("domains = [\"example.org\"]"),
        "`[discovery]` does not say where to look for apps"
    );
    let with = |line: &str| error(&format!("domains = [\"example.org\"]\ndocker = true\n{line}"));
    assert_eq!(with("caddy = true"), "`caddy`: expected a string, found `true` or `false`");
    assert_eq!(
        with("traefik = \"ftp://x\""),
        "`traefik`: expected a URL that starts with https:// or http://"
    );
    assert_eq!(with("dockr = true"), "unknown key in `[discovery]`: `dockr`");
    assert_eq!(
        error("docker = true\ndomains = [\"org\"]"),
        "`domains`: `org` is not a domain such as `example.org`"
    );
    let push = "docker = true\n\
                domains = [\"noip:example.org\"]\n\
                [providers.noip]\n\
                username = \"u\"\n\
                password = \"p\"";
    assert!(error(push).contains("cannot list its records"), "{}", error(push));
}

#[test]
fn only_names_that_apps_can_request_are_remembered() {
    let (platform, grace) = ("docker http://127.0.0.1:2375", Duration::from_mins(10));
    let list = |names: &[&str]| {
        let requested = |text: &&str| RequestedName {
            name: name(text),
            app: "container web".to_owned(),
            options: BTreeMap::new(),
        };
        let names = names.iter().map(requested).collect();
        let lists = vec![AppNameList { part: String::new(), names }];
        PlatformAnswer { lists, ..PlatformAnswer::default() }
    };
    let mut names = AppNames::default();
    let all =
        ["web.example.org", "configured.example.org", "stopped.example.org", "web.example.net"];
    names.note_answer(platform, &list(&all), Timestamp::EPOCH, grace);
    names.note_answer(
        "docker http://127.0.0.1:23750",
        &list(&["other.example.org"]),
        Timestamp::EPOCH,
        grace,
    );
    names.note_answer(platform, &list(&[all[0], all[1], all[3]]), Timestamp::from_secs(60), grace);
    let configured = "records = [\"configured.example.org\", \"stopped.example.org\"]\n";
    let retained = |file: &str| -> Vec<String> {
        let mut names = names.clone();
        load(file, &[]).expect("valid").retain_app_names(&mut names);
        names.requests(grace).keys().map(ToString::to_string).collect()
    };
    assert_eq!(
        retained(DOCKER),
        ["configured.example.org", "stopped.example.org", "web.example.org"]
    );
    assert_eq!(
        retained(&format!("{configured}{DOCKER}")),
        ["configured.example.org", "web.example.org"]
    );
    assert!(retained(configured).is_empty(), "no platform is observed any more");
}

#[test]
fn the_label_confirm_overrides_the_setting() {
    for (setting, labels, expected) in [
        (true, &[][..], true),
        (false, &[], false),
        (true, &[("confirm", "false")], false),
        (false, &[("confirm", "true")], true),
    ] {
        let mut settings = load(&format!("confirm = {setting}\n{DOCKER}"), &[]).expect("valid");
        let (records, _) =
            records(&mut settings, "web.example.org", request(AppNeed::Running, labels));
        assert_eq!(records[0].is_compared_with_dns, expected, "{setting} {labels:?}");
    }
}
