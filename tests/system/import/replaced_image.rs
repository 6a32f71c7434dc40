//! Dynflare's container with the variables of another client. They cannot name another server than
//! Cloudflare's, so the tests need a network of their own.

use crate::support::lab::TOKEN;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput, TestProcess};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::requirements::installed;
use dynflare_testkit::signal::Signal;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};

const API: (&str, &str) = ("api.cloudflare.com", "198.51.100.20");
const ADDRESS: &str = "11.22.33.44";
const OLD_ADDRESS: &str = "11.22.33.4";
const IMPORT: &str = "import your Compose file with `docker run ";

/// The surroundings of the container, with a zone in which `home` has an old address.
struct Container {
    cloudflare: FakeCloudflare,
    folder: Folder,
    authority: CertificateAuthority,
    _api: TestHttpServer,
    lab: NetworkLab,
}

impl Container {
    fn new() -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)?;
        lab.hosts(LabHost::HOME, &[API]);

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));
        let record = FakeRecord::new("A", "home.example.org", OLD_ADDRESS).ttl(120);
        cloudflare.add_record("example.org", record);

        let authority = CertificateAuthority::new();
        let identity = authority.issue(&[API.0], CertificateValidity::Current);
        let listener = lab.listen(LabHost::INTERNET, &format!("{}:443", API.1));
        let api = TestHttpServer::https_on(listener, &identity, cloudflare.handler());
        Some(Self { cloudflare, folder: Folder::new(), authority, _api: api, lab })
    }

    /// The program with the variables of the image, and these, in which `SECRET` stands for the
    /// token.
    fn command(&self, line: &str, variables: &str) -> TestCommand {
        let (folder, authority) = (self.folder.path().display(), self.authority.file().display());
        let all = format!(
            "DYNFLARE_IN_CONTAINER=true; DYNFLARE_STATE_DIR={folder}; XDG_CONFIG_HOME={folder}; \
             SSL_CERT_FILE={authority}; DYNFLARE_POOL=static:{ADDRESS}; DYNFLARE_PANEL=1; \
             DYNFLARE_CONFIRM=false; {}",
            variables.replace("SECRET", TOKEN)
        );
        let pairs: Vec<_> = all.split("; ").filter_map(|pair| pair.split_once('=')).collect();
        dynflare(line.split(' ')).envs(&pairs)
    }

    fn run(&self, line: &str, variables: &str) -> TestOutput {
        let output = self.lab.run(LabHost::HOME, self.command(line, variables));
        assert!(!output.text().contains(TOKEN), "{output:?}");
        output
    }

    fn spawn(&self, line: &str, variables: &str) -> TestProcess {
        self.lab.spawn(LabHost::HOME, self.command(line, variables))
    }

    fn record(&self, name: &str) -> Option<FakeRecord> {
        let mut records = self.cloudflare.records("example.org").into_iter();
        records.find(|record| record.name == format!("{name}.example.org"))
    }

    fn address(&self, name: &str) -> Option<String> {
        self.record(name).map(|record| record.content)
    }

    fn has_config(&self) -> bool {
        self.folder.path().join("dynflare").exists()
    }
}

const FAVONIA: &str = "CLOUDFLARE_API_TOKEN=SECRET; DOMAINS=home.example.org";
const OZNU: &str = "API_KEY=SECRET; ZONE=example.org; SUBDOMAIN=home";
const NO_POOL: &str = "DYNFLARE_POOL=; DYNFLARE_PANEL=";

#[dynflare_testkit::test(multi_thread)]
async fn the_options_only_apply_to_new_records() {
    let Some(container) = Container::new() else { return };
    let before = container.record("home").expect("a record");
    let variables = format!("{FAVONIA},new.example.org; TTL=300; RECORD_COMMENT=mine");

    let ran = container.run("update", &variables).exits(0);
    assert!(!ran.stderr.contains("warning"), "{ran:?}");
    let new = container.record("new").expect("a record");
    assert!(new.ttl == 300 && new.comment.is_some_and(|text| text.contains("mine")));

    // A changed variable leaves the records alone, too.
    let variables = format!("{FAVONIA},new.example.org,web.example.org; PROXIED=true");
    container.run("update", &variables).exits(0);
    let is_proxied = |name| container.record(name).expect("a record").proxied;
    assert_eq!(["new", "web"].map(is_proxied), [false, true]);
    assert_eq!(container.record("home"), Some(FakeRecord { content: ADDRESS.into(), ..before }));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_new_name_next_to_proxied_ones_only_gets_the_safe_default_without_a_choice() {
    for (choice, is_direct) in [
        (FAVONIA.to_owned(), false),
        (OZNU.to_owned(), false),
        (format!("{FAVONIA}; PROXIED=false"), true),
        (format!("{OZNU}; PROXIED=false"), true),
        // The old client has just deleted the record.
        (format!("{FAVONIA}; DELETE_ON_STOP=true"), true),
    ] {
        let Some(container) = Container::new() else { return };
        let hidden = FakeRecord::new("A", "www.example.org", ADDRESS).proxied();
        container.cloudflare.add_record("example.org", hidden);

        let ran = container.run("update", &choice.replace("home", "new"));
        let has_direct_record = container.record("new").is_some_and(|record| !record.proxied);
        assert_eq!(has_direct_record, is_direct, "{choice}: {ran:?}");
        let step =
            if choice == OZNU { "`PROXIED=false`" } else { "`PROXIED=!is(new.example.org)`" };
        assert_eq!(ran.stderr.contains(step), !is_direct, "{choice}: {ran:?}");
        assert!(!ran.stderr.contains("proxied=") && !ran.stderr.contains(" set new"), "{ran:?}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_log_names_the_client_the_ignored_variables_and_the_import() {
    let Some(container) = Container::new() else { return };
    let variables = format!("{FAVONIA}; PUID=1000; EMOJI=false; DUCKDNS_TOKEN=a; DB_PASSWORD=b");

    let log = container.run("update -v", &variables).exits(0).stderr;
    let note = "note: using the environment variables of favonia/cloudflare-ddns, and ignoring the \
                credentials in DUCKDNS_TOKEN\n";
    assert!(log.starts_with(note) && log.contains(IMPORT), "{log}");
    assert!(log.contains("note: $PUID is ignored: the container runs as"), "{log}");
    assert!(!log.contains("EMOJI") && !log.contains("DB_PASSWORD"), "{log}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_record_that_is_created_again_follows_the_edited_proxy_variable() {
    for before in ["PROXIED=false", "DELETE_ON_STOP=true", "PROXIED="] {
        let Some(container) = Container::new() else { return };
        let edited = format!("{FAVONIA}; PROXIED=true");
        container.run("update", &format!("{FAVONIA}; {before}")).exits(0);

        let log = container.run("update", &edited).exits(0).stderr;
        let existing = container.record("home").expect("a record");
        assert!(!existing.proxied && log.contains("use Cloudflare's dashboard"), "{log}");
        container.run("update", &edited).exits(0).says("").warns("");

        container.cloudflare.remove_record(&existing.id);
        container.run("update", &edited).exits(0);
        assert!(container.record("home").expect("a record").proxied, "{before}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn a_source_on_the_machine_may_report_a_private_address() {
    for (client, source) in [
        (FAVONIA, "IP4_PROVIDER=local"),
        (FAVONIA, "IP4_PROVIDER=local.iface:lan0"),
        (FAVONIA, "IP4_PROVIDER=static:192.168.77.50"),
        (OZNU, "INTERFACE=lan0"),
    ] {
        let Some(container) = Container::new() else { return };
        let variables = format!("{client}; {NO_POOL}; IP6_PROVIDER=none; {source}");

        container.run("update", &variables).exits(0);
        assert_eq!(container.address("home").as_deref(), Some("192.168.77.50"), "{source}");
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn all_permanent_addresses_of_an_interface_follow_a_new_prefix() {
    let Some(container) = Container::new() else { return };
    let variables =
        format!("{FAVONIA}; {NO_POOL}; IP4_PROVIDER=none; IP6_PROVIDER=local.iface:lan0");
    let addresses = |prefix: u8| ["a", "b"].map(|host| format!("2a00:1:2:{prefix}::{host}"));

    for address in addresses(1) {
        container.lab.ip(LabHost::HOME, &format!("addr add {address}/64 dev lan0 nodad"));
        let record = FakeRecord::new("AAAA", "home.example.org", &address);
        container.cloudflare.add_record("example.org", record);
    }
    container.run("update", &variables).exits(0);
    assert_eq!(container.cloudflare.writes().len(), 0);

    for (old, new) in addresses(1).into_iter().zip(addresses(2)) {
        let lines = format!("addr del {old}/64 dev lan0\naddr add {new}/64 dev lan0 nodad");
        container.lab.ip(LabHost::HOME, &lines);
    }
    container.run("update", &variables).exits(0);

    let mut published = container.cloudflare.contents("example.org", "home.example.org", "AAAA");
    published.sort();
    assert_eq!(published, addresses(2));
}

#[dynflare_testkit::test(multi_thread)]
async fn only_a_hostname_in_the_list_for_ipv6_gets_its_missing_aaaa_record() {
    let Some(container) = Container::new() else { return };
    let published = || container.cloudflare.contents("example.org", "home.example.org", "AAAA");
    let variables = format!("{FAVONIA}; DYNFLARE_POOL=static:{ADDRESS},2a00:1::1");

    container.run("update", &variables).exits(0);
    assert_eq!(published(), [""; 0]);

    let lists = "DOMAINS=; IP4_DOMAINS=home.example.org; IP6_DOMAINS=home.example.org";
    container.run("update", &format!("{variables}; {lists}")).exits(0);
    assert_eq!(published(), ["2a00:1::1"]);
}

#[dynflare_testkit::test(multi_thread)]
async fn the_credentials_of_other_containers_are_not_used() {
    let Some(container) = Container::new() else { return };
    let variables = format!("{OZNU}; CLOUDFLARE_API_TOKEN=other; CF_DNS_API_TOKEN=other");

    container.run("update", &variables).exits(0);
    assert_eq!(container.address("home").as_deref(), Some(ADDRESS));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_single_run_ends_with_the_exit_code_of_update() {
    let Some(container) = Container::new() else { return };
    let variables = format!("{FAVONIA}; UPDATE_CRON=@once");

    container.run("run", &variables.replace("SECRET", "wrong")).exits(1);
    container.run("run", &variables).exits(0);
    assert_eq!(container.address("home").as_deref(), Some(ADDRESS));
}

#[dynflare_testkit::test(multi_thread)]
async fn delete_on_stop_still_deletes_the_record() {
    let Some(container) = Container::new() else { return };
    let variables = format!("{}; DELETE_ON_STOP=true", FAVONIA.replace("home", "new"));

    let mut daemon = container.spawn("run", &variables);
    daemon.logs_blocking("new.example.org A at cloudflare: created");
    assert_eq!(container.address("new").as_deref(), Some(ADDRESS));

    daemon.signal(Signal::TERM);
    daemon.finish_blocking().exits(0);
    assert_eq!(container.address("new"), None);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_variable_that_would_change_the_records_stops_the_start() {
    let Some(container) = Container::new() else { return };
    for (client, variable) in [
        (FAVONIA, "DOMAINS_2=b.example.org"),
        (FAVONIA, "IP4_DOMAINS_1=b.example.org"),
        (FAVONIA, "WAF_LISTS=account/list"),
        (FAVONIA, "MANAGED_RECORDS_COMMENT_REGEX=^home$"),
        (FAVONIA, "DELETE_ON_FAILURE=true"),
        (FAVONIA, "PROXIED=perhaps"),
        ("CF_API_TOKEN=SECRET", "DOMAINS_FILE=/run/secrets/names"),
        (OZNU, "CUSTOM_LOOKUP_CMD=echo 203.0.113.9"),
        (OZNU, "SUBDOMAIN_FILE=/run/secrets/name"),
        ("API_KEY=SECRET", "ZONE_FILE=/run/secrets/zone"),
        ("TOKEN=SECRET", "FILE__SUBDOMAINS=/run/secrets/names"),
    ] {
        let ran = container.run("run", &format!("{client}; {variable}")).exits(2);
        let (name, _) = variable.split_once('=').expect("a value");
        assert!(ran.stderr.contains(name) && ran.stderr.contains(IMPORT), "{variable}: {ran:?}");
    }

    let ran = container.run("run", &format!("{FAVONIA}; {OZNU}")).exits(2);
    assert!(ran.stderr.contains("several clients") && ran.stderr.contains(IMPORT), "{ran:?}");
    assert_eq!(container.cloudflare.log().len(), 0);

    container.run("update", &format!("{FAVONIA}; DELETE_ON_FAILURE=false")).exits(0);
}

#[dynflare_testkit::test(multi_thread)]
async fn every_other_source_of_hostnames_has_priority() {
    let Some(container) = Container::new() else { return };
    container.run("update", &format!("{FAVONIA}; RECORDS=variable.example.org")).exits(0);
    container.run("update argument.example.org", FAVONIA).exits(0);

    let outside = format!("{FAVONIA}; DYNFLARE_IN_CONTAINER=false");
    let discovery = format!("{FAVONIA}; DYNFLARE_DISCOVERY_DOMAINS=example.org");
    for variables in [&outside, &discovery, "DOMAINS=home.example.org"] {
        let ran = container.run("update", variables);
        assert!(ran.code != 0 && !ran.stderr.contains("using the environment"), "{ran:?}");
    }

    std::fs::create_dir(container.folder.path().join("dynflare")).expect("an own folder");
    let text = "version = 1\nrecords = [\"file.example.org\"]\n";
    container.folder.file("dynflare/dynflare.toml", text);
    container.run("update", FAVONIA).exits(0);

    let addresses = ["variable", "argument", "file", "home"].map(|name| container.address(name));
    assert_eq!(addresses, [ADDRESS, ADDRESS, ADDRESS, OLD_ADDRESS].map(|one| Some(one.to_owned())));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_commands_refuse_changes_and_create_no_file() {
    let Some(container) = Container::new() else { return };
    for line in [
        "add new.example.org --yes",
        "set home.example.org ttl=60",
        "remove home.example.org --delete-records --yes",
        "init new.example.org --provider cloudflare",
        "login",
        "notify add ntfy://topic",
    ] {
        let ran = container.run(line, FAVONIA).exits(1);
        assert!(ran.stderr.contains(IMPORT) && !ran.stderr.contains("RECORDS"), "{line}: {ran:?}");
    }

    assert_eq!(container.cloudflare.writes().len(), 0);
    assert!(!container.has_config());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_name_that_has_left_the_variable_can_be_deleted() {
    let Some(container) = Container::new() else { return };
    container.run("update", &format!("{FAVONIA},old.example.org")).exits(0);

    container.run("remove old.example.org --delete-records --yes", FAVONIA).exits(0);
    assert_eq!(container.address("old"), None);
    assert!(!container.has_config());
}

#[dynflare_testkit::test(multi_thread)]
async fn the_web_ui_refuses_changes_and_creates_no_file() {
    let Some(container) = Container::new().filter(|_| installed(&["curl"])) else { return };
    let daemon =
        container.spawn("run", &format!("{FAVONIA}; DYNFLARE_PAGE_PASSWORD=correct-horse"));
    daemon.logs_blocking("web UI at");
    let cookies = container.folder.path().join("cookies").display().to_string();
    let submit = |path: &str, form: &str| {
        let url = format!("http://127.0.0.1:9153/{path}");
        let curl = ["curl", "-sSL", "--noproxy", "*", "-b", &cookies, "-c", &cookies, "-d", form];
        container.lab.run_in(LabHost::HOME, &[&curl[..], &[&url]].concat()).text()
    };

    let status = submit("login", "password=correct-horse");
    assert!(!status.contains("Add a hostname"), "{status}");

    let curl = ["curl", "-sS", "--noproxy", "*", "-b", &cookies, "http://127.0.0.1:9153/add"];
    let form = container.lab.run_in(LabHost::HOME, &curl).text();
    assert!(form.contains("hostnames come from the environment variables"), "{form}");
    assert!(form.contains("in the web UI") && !form.contains("valid configuration"), "{form}");

    let token = status.split("name=\"form_token\" value=\"").nth(1).expect(&status);
    let (token, _) = token.split_once('"').expect("an attribute");
    let refusal = submit("add", &format!("form_token={token}&names=new.example.org"));
    assert!(refusal.contains("import your Compose file"), "{refusal}");

    assert_eq!(container.address("new"), None);
    assert!(!container.has_config());
}
