//! The files of the manual with a real Docker engine and Compose. The image comes from the real
//! `Containerfile`, and uses its default sources and Cloudflare's address.

mod pasted_commands;
mod replaced_image;
mod reverse_proxies;

use crate::support::program::BINARY;
use dynflare_source::SOURCES;
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::docker::DockerEngine;
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::{
    LabBind, LabHost, LabTopology, LabUnbound, NetworkLab, PublicServices,
};
use dynflare_testkit::requirements::{all_user_ids, installed};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity, TestCertificate};
use std::path::Path;
use std::time::{Duration, Instant};

const GUIDE: &str = include_str!("../../../docs/guide/containers.md");
const SERVICES_GUIDE: &str = include_str!("../../../docs/guide/services.md");
const MIGRATION_GUIDE: &str = include_str!("../../../docs/guide/migrate.md");
const README: &str = include_str!("../../../README.md");
const GENERATED: &str = include_str!("../../../etc/container/compose.yaml");
const ROOT: &str = env!("CARGO_MANIFEST_DIR");

const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";
const API: (&str, &str) = ("api.cloudflare.com", "198.51.100.20");
const DUCKDNS: (&str, &str) = ("www.duckdns.org", "198.51.100.40");
const WEBHOOK: &str = "198.51.100.30";
const PASSWORD_LINE: &str = "      DYNFLARE_PAGE_PASSWORD: \"\"\n";

/// The address of the home machine in its network.
const HOME: &str = "192.168.77.50";

/// The first code block of a guide that contains this text.
fn block(guide: &'static str, text: &str) -> String {
    let mut blocks =
        guide.split("```").skip(1).step_by(2).filter_map(|block| Some(block.split_once('\n')?.1));
    blocks.find(|block| block.contains(text)).expect(text).replace('…', TOKEN)
}

/// The first code span of a guide that starts with this text.
fn span(guide: &'static str, start: &str) -> &'static str {
    guide.split('`').find(|span| span.starts_with(start)).expect(start)
}

/// A guide's `.env` for the web UI.
fn env_with_password(guide: &'static str) -> String {
    block(guide, "DYNFLARE_PAGE_PASSWORD=").replace(TOKEN, "correct-horse")
}

/// The recommended file with a password.
fn recommended() -> String {
    GENERATED.replace("PASSWORD: \"\"", "PASSWORD: \"correct-horse\"")
}

fn variables() -> String {
    format!("      CLOUDFLARE_API_TOKEN: {TOKEN}\n      RECORDS: home.example.org\n")
}

fn with_variables() -> String {
    GENERATED.replace(PASSWORD_LINE, &variables())
}

struct Host {
    docker: DockerEngine,
    cloudflare: FakeCloudflare,
    /// The certificate of all servers.
    identity: TestCertificate,
    _servers: (PublicServices, LabUnbound, TestHttpServer),
    lab: NetworkLab,
}

impl Host {
    /// In a user namespace, the hints would be those for an engine without root.
    fn with_root_engine() -> Option<Self> {
        all_user_ids().then(Self::new)?
    }

    fn new() -> Option<Self> {
        Self::with_resolver(LabUnbound::start)
    }

    /// The same with IPv6, and with an engine that has root.
    fn with_ipv6() -> Option<Self> {
        let host = all_user_ids().then(|| Self::with_resolver(LabUnbound::without_cache))??;
        host.lab.ip(LabHost::HOME, "route add ::/0 via 2001:db8:1:100::1");
        Some(host)
    }

    fn with_resolver(resolver: fn(&NetworkLab) -> Option<LabUnbound>) -> Option<Self> {
        let lab = NetworkLab::new(LabTopology::Plain)
            .filter(|_| installed(&["curl", "haproxy", "jq"]))?;
        lab.set_wan([11, 22, 33, 44].into());
        lab.ip(LabHost::HOME, "route del ::/0");
        lab.resolver(LabHost::HOME, LabBind::RESOLVER);
        lab.hosts(LabHost::HOME, &[API, DUCKDNS]);

        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));

        let urls = SOURCES.iter().flat_map(|source| [source.v4, source.v6]).flatten();
        let names = urls.filter_map(|url| url.split('/').nth(2)?.rsplit('#').next());
        let authority = CertificateAuthority::new();
        let identity = authority.issue(
            &names.chain([API.0, DUCKDNS.0]).collect::<Vec<_>>(),
            CertificateValidity::Current,
        );
        let listener = lab.listen(LabHost::INTERNET, &format!("{}:443", API.1));
        let api = TestHttpServer::https_on(listener, &identity, cloudflare.handler());
        let servers = (PublicServices::start(&lab, &identity), resolver(&lab)?, api);

        let docker = DockerEngine::start(&lab)?;
        build_image(&docker, authority.file());
        Some(Self { docker, cloudflare, identity, _servers: servers, lab })
    }

    /// Stands in for `git clone`, and for the download of Rust's image.
    fn replace_image_by_clone(&self, folder: &str) {
        self.docker.succeed(&format!(
            "docker rmi dynflare; docker tag builder rust:1.100; mkdir {folder}; tar -cC '{ROOT}' \
             .dockerignore Cargo.toml compose.yaml etc/container src | tar -xC {folder}"
        ));
    }

    /// Replaces all containers by those of a Compose file. Volumes stay.
    fn up(&self, file: &str) {
        self.docker.succeed("docker ps --all --quiet | xargs --no-run-if-empty docker rm --force");
        self.docker.write("compose.yaml", file);
        self.docker.succeed(&block(GUIDE, "docker compose up"));
    }

    fn wait_for_log(&self, text: &str) -> String {
        let log = self
            .docker
            .wait_for("docker logs $(docker ps --all --quiet --filter name=dynflare)", text);
        assert!(
            !log.contains("sudo") && !log.contains("service install") && !log.contains(TOKEN),
            "{log}"
        );
        log
    }

    fn wait_for_record(&self, name: &str, address: &str) {
        let end = Instant::now() + Duration::from_secs(60);
        while self.cloudflare.contents("example.org", &format!("{name}.example.org"), "A")
            != [address]
        {
            assert!(
                Instant::now() < end,
                "{name}: {}",
                self.docker.shell("docker logs dynflare").1
            );
            std::thread::sleep(Duration::from_millis(100));
        }
    }

    /// Waits until the daemon has created a record and saved that in its state. The provider has
    /// the record earlier, and a container that is replaced in between does not remember it.
    fn wait_for_creation(&self, name: &str, address: &str) {
        self.wait_for_record(name, address);
        self.wait_for_log(&format!("{name}.example.org A at cloudflare: created {address}"));
    }

    /// Requests a page from another machine. `options` are those of curl.
    fn request(&self, url: &str, options: &[&str]) -> String {
        let cookies = self.docker.folder().join("cookies").display().to_string();
        let curl = [
            "curl",
            "-sSL",
            "--max-time",
            "30",
            "--noproxy",
            "*",
            "-b",
            &cookies,
            "-c",
            &cookies,
            url,
        ];
        self.lab.run_in(LabHost::ROUTER, &[&curl, options].concat()).text()
    }

    fn add_on_page(&self, name: &str) {
        self.add_at_port(9153, name);
    }

    fn add_at_port(&self, port: u16, name: &str) {
        let url = format!("http://{HOME}:{port}");
        self.wait_for_log(&format!("web UI at {url}"));
        let page = self.request(&format!("{url}/login"), &["--data", "password=correct-horse"]);
        let token = page
            .split("name=\"form_token\" value=\"")
            .nth(1)
            .and_then(|rest| rest.split('"').next())
            .expect(&page);

        let form = format!(
            "form_token={token}&names={name}.example.org&provider=cloudflare&has_credentials=true\
             &token={TOKEN}"
        );
        let page = self.request(&format!("{url}/add"), &["--data", &form]);
        assert!(
            page.contains(&format!("Added {name}.example.org")),
            "{}",
            page.rsplit("</style>").next().unwrap_or_default()
        );
    }

    /// Checks that the page answers in the home network, but not to a public address or over IPv6.
    fn check_own_network_only(&self) {
        let login = format!("http://{HOME}:9153/login");
        assert!(self.request(&login, &[]).contains("Dynflare"));
        let public = self.request(&login, &["--interface", &self.lab.wan().to_string()]);
        assert!(public.contains("only accepts connections from the local network"), "{public}");
        assert!(public.contains("SSH tunnel") && !public.contains("listen"), "{public}");
        let over_ipv6 = self.request(&format!("http://[{}]:9153/login", self.lab.wan6()), &[]);
        assert!(over_ipv6.contains("Failed to connect"), "{over_ipv6}");
    }
}

/// Builds the image with the program of the tests, in place of the one that its first stage would
/// compile.
fn build_image(docker: &DockerEngine, authority: &Path) {
    docker.copy_libraries(Path::new(BINARY), "builder/image");
    docker.succeed(&format!(
        "cd builder; mkdir -p bin image/usr/bin image/var/lib image/etc/ssl/certs; mkdir -m 1777 \
         image/var/lib/dynflare; strip -o image/usr/bin/dynflare '{BINARY}'; cp '{}' \
         image/etc/ssl/certs/ca-certificates.crt; for name in cargo rustc; do echo '#!/bin/sh' > \
         bin/$name; chmod +x bin/$name; done; echo 'echo ran cargo $@' >> bin/cargo",
        authority.display()
    ));
    docker.import("builder", "builder", "sh");
    docker.import("busybox", "busybox", "sleep 600");

    let file = format!("{ROOT}/etc/container/Containerfile");
    docker.succeed(&format!(
        "mkdir empty; docker build --quiet --tag dynflare --build-arg BUILD_IMAGE=builder --file \
         '{file}' empty"
    ));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_recommended_file_and_its_variants_work_as_printed() {
    let Some(host) = Host::with_root_engine() else { return };
    let docker = &host.docker;
    let image = docker.succeed("docker image inspect dynflare");
    assert!(
        image.contains("9153/tcp") && image.contains("org.opencontainers.image.source"),
        "{image}"
    );
    assert!(image.contains("MALLOC_ARENA_MAX=1"), "{image}");

    // The first start, a task on the page and one in the terminal.
    host.up(&recommended());
    host.add_on_page("home");
    docker.succeed("docker exec dynflare dynflare add nas.example.org");
    host.check_own_network_only();

    // A backup brings the names to a new volume.
    docker.succeed(&block(GUIDE, "tar -c"));
    docker.succeed("docker compose down --volumes; docker compose create");
    docker.succeed(&block(GUIDE, "tar -x"));

    // The address changes while the container is replaced, and again while it runs.
    host.lab.set_wan([11, 22, 33, 45].into());
    host.up(&recommended());
    host.wait_for_record("nas", "11.22.33.45");
    host.lab.set_wan([11, 22, 33, 46].into());
    docker.wait_for("docker exec dynflare dynflare kick", "checking now");
    host.wait_for_record("home", "11.22.33.46");

    host.up(&recommended().replace("    network_mode: host\n", &block(GUIDE, "ports:")));
    host.wait_for_log("belong to the container's own network");
    host.check_own_network_only();

    // A configuration folder gets the first configuration, and a replaced file is noticed.
    docker.succeed(
        "docker compose down --volumes; mkdir config readonly; echo correct-horse > \
         config/password; chown -R 65532:65532 config",
    );
    let file = recommended()
        .replace("PASSWORD: \"correct-horse\"", "PASSWORD_FILE: /etc/dynflare/password");
    host.up(
        &file.replace("    volumes:\n", &format!("    volumes:\n{}", block(GUIDE, "./config")))
    );
    host.add_on_page("folder");
    docker.succeed("sed -i 's/folder/edited/' config/dynflare.toml");
    host.wait_for_record("edited", "11.22.33.46");

    // A rejected configuration is loaded as soon as the container may read its new secret.
    docker.succeed(&format!(
        "umask 077; echo {TOKEN} > config/token; sed -i 's/file:.*token/file:token/' \
         config/dynflare.toml"
    ));
    docker.wait_for("docker exec dynflare dynflare status", "token belongs to 0:0");
    docker.succeed("chown 65532 config/token; docker exec dynflare dynflare kick");
    docker.wait_for("docker exec dynflare dynflare status | grep -c invalid", "0");

    // A single mounted file cannot get a secret, and a read-only folder needs no other owner.
    for mount in
        ["./config/dynflare.toml:/etc/dynflare/dynflare.toml", "./readonly:/etc/dynflare:ro"]
    {
        let command = format!(
            "timeout 20 docker run --rm --tty --read-only --volume $PWD/{mount} --env \
             DYNFLARE_CONFIG=/etc/dynflare/dynflare.toml dynflare page"
        );
        let (_, shown) = docker.shell(&command);
        assert!(
            shown.contains("not a single file, and leave out `:ro`")
                && !shown.contains("not shown"),
            "{shown}"
        );
    }

    // With variables, commands refuse before their questions. A wrong token is unhealthy at once.
    docker.succeed("docker compose down --volumes");
    host.up(&with_variables().replace("home.example", "variables.example"));
    host.wait_for_creation("variables", "11.22.33.46");
    for command in ["remove variables.example.org", "page", "notify add", "login", "init"] {
        let (_, shown) =
            docker.shell(&format!("timeout 20 docker exec --tty dynflare dynflare {command}"));
        assert!(
            shown.contains("configured with environment variables")
                && !shown.contains("not shown")
                && !shown.contains('?'),
            "{command}: {shown}"
        );
    }

    // A name that has left the variables is deleted without a restart.
    host.up(&with_variables().replace("home.example", "renamed.example"));
    host.wait_for_creation("renamed", "11.22.33.46");
    let (is_removed, shown) =
        docker.shell("docker exec dynflare dynflare remove variables.example.org --delete-records");
    assert!(is_removed && shown.contains("deleted") && !shown.contains("restart"), "{shown}");

    host.up(&with_variables().replace(TOKEN, &TOKEN.replace("loopback", "mistyped")));
    host.wait_for_log("has expired or is invalid");
    docker.wait_for(
        "docker exec dynflare dynflare status --check",
        "not healthy: no successful check",
    );

    // For `docker run`, the guide says to remove the quotes.
    docker.succeed("docker compose down --volumes");
    let unquoted = block(GUIDE, "RECORDS=").replace('\'', "");
    docker.write(".env", &unquoted.replace("home.example", "run.example"));
    docker.succeed(&block(GUIDE, "docker run"));
    host.wait_for_record("run", "11.22.33.46");

    names_come_from_labels(&host);
}

/// `HAProxy` stands in for the socket proxy, with the same user and the guide's pattern.
fn names_come_from_labels(host: &Host) {
    const START: &str = r#"for option; do
            case $option in -allowGET=*) export ALLOWED="^${option#*=}\$" ;; esac
        done
        exec /haproxy -f /proxy.cfg"#;
    const CONFIG: &str = r#"global
        maxconn 50
        listen docker
        mode http
        bind :2375
        http-request deny unless METH_GET { path_reg "$ALLOWED" }
        server docker /var/run/docker.sock
"#;

    let docker = &host.docker;
    docker.copy_libraries(Path::new("/usr/sbin/haproxy"), "proxy");
    docker.write("proxy/start", START);
    docker.write("proxy/proxy.cfg", CONFIG);
    docker.succeed(
        r#"mkdir -p proxy/bin && cp /usr/sbin/haproxy proxy && cp /usr/bin/busybox proxy/bin/sh &&
        docker tag busybox nginx && tar -C proxy -c . | docker import --change 'USER 65534' \
        --change 'ENTRYPOINT ["/bin/sh", "/start"]' - wollomatic/socket-proxy:1"#,
    );

    host.up(&block(SERVICES_GUIDE, "socket-proxy"));
    host.wait_for_record("www", "11.22.33.46");

    let inspect = ["curl", "-sS", "--noproxy", "*", "127.0.0.1:2375/containers/dynflare/json"];
    let inspected = host.lab.run_in(LabHost::HOME, &inspect).text();
    assert!(inspected.contains("403") && !inspected.contains(TOKEN), "{inspected}");
    let (is_reached, shown) = docker.shell("docker compose exec web busybox nc socket-proxy 2375");
    assert!(!is_reached && shown.starts_with("nc: "), "{shown}");
}

#[expect(
    clippy::print_stderr,
    reason = "the first lines of each start are useful in the test's output"
)]
#[dynflare_testkit::test(multi_thread)]
async fn a_start_on_a_nas_works_or_its_first_lines_say_what_to_do() {
    let Some(host) = Host::with_root_engine() else { return };
    let docker = &host.docker;
    let with_folder = |file: String| file.replace("- dynflare:", "- ./data:");
    let with_line = |file: String, line: &str| {
        file.replace("    read_only", &format!("    {line}\n    read_only"))
    };

    // Starts a file, and returns the words in backquotes after `verb` in the first lines.
    let advice = |file: &str, verb: &str| {
        host.up(file);
        let log = host.wait_for_log("hint: ");
        let first_lines = log.lines().take(2).collect::<Vec<_>>().join("\n");
        eprintln!("{first_lines}");
        let quoted =
            first_lines.split(&format!("{verb} `")).nth(1).and_then(|rest| rest.split('`').next());
        quoted.expect(&log).to_owned()
    };

    host.up(GENERATED);
    eprintln!("{}", host.wait_for_log("set the environment variable DYNFLARE_PAGE_PASSWORD"));

    docker.succeed("mkdir data");
    let other_name = with_folder(recommended())
        .replace("container_name: dynflare", "container_name: dynflare-2");
    docker.succeed(&advice(&other_name, "run"));
    host.up(&with_folder(recommended()));
    host.add_on_page("root");

    for (owner, name) in [("99:100", "unraid"), ("568:568", "truenas")] {
        docker.succeed(&format!("docker compose down; rm -r data; mkdir data; chown {owner} data"));
        let setting = advice(&with_folder(recommended()), "set");
        assert!(GUIDE.contains(&setting), "{setting}");
        host.up(&with_line(with_folder(recommended()), &setting));
        host.add_on_page(name);
    }

    // With variables, the names are updated anyway.
    let with_ids = with_variables()
        .replace("    environment:\n", "    environment:\n      PUID: 568\n      PGID: 568\n");
    assert_eq!(advice(&with_folder(with_ids), "set"), "user: \"568:568\"");
    host.wait_for_record("home", "11.22.33.44");

    // The user of a volume changes.
    host.up(&recommended());
    host.add_on_page("first");
    let other_user = with_line(recommended(), "user: \"12345\"");
    docker.succeed(&advice(&other_user, "run"));
    host.up(&other_user);
    docker.wait_for("docker exec dynflare dynflare status", "up to date: 1 hostname");

    home_assistant_keeps_the_configuration(&host);
}

fn home_assistant_keeps_the_configuration(host: &Host) {
    let docker = &host.docker;
    docker.copy_libraries(Path::new("/usr/bin/jq"), "alpine");
    docker.write("alpine/bin/apk", "#!/bin/sh\n");
    docker.succeed(
        "cp /usr/bin/jq alpine/bin; chmod +x alpine/bin/apk; docker tag dynflare \
         ghcr.io/dynflare/dynflare:test",
    );
    docker.import("alpine", "alpine:3", "sh");
    docker.succeed(&format!(
        "docker build --quiet --tag app --build-arg BUILD_VERSION=test '{ROOT}/etc/home-assistant'"
    ));
    assert!(
        docker.succeed("docker image inspect app").contains("--alive"),
        "its watchdog must not restart it"
    );

    docker
        .write("app/options.json", r#"{"names": [], "env": [], "page_password": "correct-horse"}"#);
    let start = "docker rm --force dynflare; docker run --detach --name dynflare --network host \
                 --volume \"$PWD/app:/data\" app";
    docker.succeed(start);
    host.add_on_page("assistant");
    docker.succeed(start);
    docker.wait_for("docker exec dynflare dynflare status", "assistant.example.org");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_guide_leads_from_an_empty_folder_to_an_updated_name_at_another_port() {
    let Some(host) = Host::new() else { return };
    let clone = block(GUIDE, "git clone");
    host.replace_image_by_clone(clone.split_whitespace().last().expect("a folder"));

    let file = block(README, "services:");
    let port = span(GUIDE, "DYNFLARE_LISTEN=");
    host.docker.write(".env", &format!("{}{port}\n", env_with_password(GUIDE)));
    host.up(&file);
    host.add_at_port(8001, "home");
    host.wait_for_record("home", "11.22.33.44");

    // The guide shows the usual port and an address for documentation. Its `…` is the version.
    let log = block(GUIDE, "web UI at");
    let log = log.replace(":9153", ":8001").replace("203.0.113.7", "11.22.33.44");
    for part in log.lines().flat_map(|line| line.split(TOKEN)) {
        host.wait_for_log(part);
    }

    let variables = block(GUIDE, "RECORDS=").replace("home.example", "variables.example");
    host.docker.write(".env", &variables);
    host.up(&file);
    host.wait_for_record("variables", "11.22.33.44");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_readme_leads_to_the_web_ui_and_variables_only_need_another_env_file() {
    let Some(host) = Host::new() else { return };
    let docker = &host.docker;
    let clone = span(README, "git clone");
    host.replace_image_by_clone(clone.split_whitespace().last().expect("a folder"));
    docker.write("compose.yaml", &block(README, "services:"));
    let up = span(README, "docker compose up");

    docker.write(".env", &env_with_password(README));
    docker.succeed(up);
    let (_, port) = span(README, "http://ADDRESS:").rsplit_once(':').expect("a port");
    host.add_at_port(port.trim_end_matches('/').parse().expect("a number"), "home");
    host.wait_for_record("home", "11.22.33.44");
    host.check_own_network_only();

    // Another reader starts with variables, and so has an empty volume.
    docker.succeed("docker compose down --volumes");
    docker.write(".env", &block(README, "RECORDS="));
    docker.succeed(up);
    host.wait_for_record("cloud", "11.22.33.44");
    host.wait_for_record("nas", "11.22.33.44");

    let reply = host.request(&format!("http://{HOME}:{port}"), &[]);
    assert!(reply.contains("Failed to connect"), "{reply}");
}

#[dynflare_testkit::test(multi_thread)]
async fn compose_builds_a_clone_and_reuses_the_compiled_dependencies() {
    let Some(host) = Host::new() else { return };
    let docker = &host.docker;
    host.replace_image_by_clone("clone");
    let up = "cd clone; docker compose up --detach";
    let (_, refusal) = docker.shell(up);
    assert!(refusal.contains("into the file .env"), "{refusal}");

    docker.write("clone/.env", "DYNFLARE_PAGE_PASSWORD='correct-horse'\n");
    let builds = |log: String| log.matches("ran cargo build --profile quick").count();
    assert_eq!(builds(docker.succeed(up)), 2);
    host.add_on_page("home");
    host.wait_for_record("home", "11.22.33.44");

    docker.write("clone/src/new.rs", "");
    assert_eq!(builds(docker.succeed(up)), 1);
    docker.write("clone/.env", "DYNFLARE_PAGE_PASSWORD='battery-staple'\n");
    assert_eq!(builds(docker.succeed(up)), 0);
}

#[dynflare_testkit::test(multi_thread)]
async fn a_container_without_its_variables_waits_on_the_page_and_is_unhealthy() {
    let Some(host) = Host::new() else { return };
    let docker = &host.docker;
    host.up(&with_variables());
    host.wait_for_log("created");
    let writes = host.cloudflare.writes().len();

    // Without a password, nobody could add a name.
    host.up(GENERATED);
    host.wait_for_log("set the environment variable DYNFLARE_PAGE_PASSWORD");

    host.up(&recommended());
    let log = host.wait_for_log("web UI at");
    assert!(log.contains("no hostnames are updated") && !log.contains("own network"), "{log}");
    docker.wait_for("docker exec dynflare dynflare status --check", "not healthy: no hostnames");

    let url = format!("http://{HOME}:9153");
    let page = host.request(&format!("{url}/login"), &["--data", "password=correct-horse"]);
    assert!(
        page.contains("neither a configuration file nor the environment variable RECORDS"),
        "{page}"
    );
    assert!(page.contains("Which hostname should point"), "{page}");
    let targets = host.request(&format!("{url}/notifications"), &[]);
    assert!(targets.contains("Add a hostname first") && !targets.contains("Test and save"));
    let files = docker.succeed("docker cp dynflare:/var/lib/dynflare - | tar -t");
    assert!(!files.contains("dynflare.toml"), "{files}");
    assert_eq!(host.cloudflare.writes().len(), writes);

    host.add_on_page("nas");
    host.wait_for_record("nas", "11.22.33.44");
    docker.wait_for("docker exec dynflare dynflare status --check; echo code $?", "code 0");
    let log = host.wait_for_log("page: change from");
    assert!(!log.contains("was reloaded") && !log.contains("sandbox"), "{log}");
    assert!(!log.contains("only gets at its start"), "{log}");
}

#[dynflare_testkit::test(multi_thread)]
async fn with_variables_the_advice_names_a_variable_and_the_page_has_no_forms() {
    let Some(host) = Host::new() else { return };
    host.up(&recommended().replace("    volumes:\n", &format!("{}    volumes:\n", variables())));
    host.wait_for_creation("home", "11.22.33.44");

    for (command, advice) in [
        ("notify add ntfy://my-secret-topic", "DYNFLARE_NOTIFY=ntfy://TOPIC"),
        ("login", "into CLOUDFLARE_API_TOKEN"),
        ("set home.example.org ttl=120", "RECORDS=home.example.org?ttl=120"),
    ] {
        let (_, shown) = host.docker.shell(&format!("docker exec dynflare dynflare {command}"));
        assert!(shown.contains(advice), "{command}: {shown}");
        assert!(!shown.contains("my-secret") && !shown.contains("/var/lib"), "{command}: {shown}");
    }

    let url = format!("http://{HOME}:9153");
    let status = host.request(&format!("{url}/login"), &["--data", "password=correct-horse"]);
    assert!(status.contains("Check now") && !status.contains("Add a hostname"), "{status}");
    for (path, advice) in [
        ("notifications", "DYNFLARE_NOTIFY"),
        ("credentials", "into CLOUDFLARE_API_TOKEN"),
        ("name?name=cloudflare:home.example.org", "Change RECORDS"),
    ] {
        let page = host.request(&format!("{url}/{path}"), &[]);
        let main = page.split("<main").nth(1).expect(&page);
        assert!(main.contains(advice) && !main.contains("PAGE_PASSWORD"), "{main}");
        assert!(!main.contains("ave</button>") && !main.contains("Remove"), "{main}");
    }
}
