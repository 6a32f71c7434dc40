//! A user copies a command from the log, a notification or the page, and pastes it on the host,
//! where Dynflare is not installed. The container is not called `dynflare`.

use super::{
    API, GUIDE, HOME, Host, MIGRATION_GUIDE, TOKEN, WEBHOOK, block, recommended, span,
    with_variables,
};
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord};
use dynflare_testkit::harness::wait_for_blocking;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabBind, LabHost};
use dynflare_testkit::length::length;
use regex_lite::Regex;
use std::sync::{Arc, Mutex};

const CONTAINER: &str = "my-dynflare-1";
const ADDRESS: &str = "11.22.33.44";

fn renamed(file: &str) -> String {
    file.replace("container_name: dynflare", &format!("container_name: {CONTAINER}"))
}

fn in_own_network(file: &str) -> String {
    let lines = format!("{}    extra_hosts: [\"{}:{}\"]\n", block(GUIDE, "ports:"), API.0, API.1);
    file.replace("    network_mode: host\n", &lines)
}

/// The last command in a text that contains `wanted`.
#[track_caller]
fn copy(text: &str, wanted: &str) -> String {
    // The element of an address has attributes, and must be balanced, too.
    let text = text.replace("<code>", "`").replace("<code ", "`").replace("</code>", "`");
    let spans = text.lines().flat_map(|line| line.split('`').skip(1).step_by(2));
    let command = spans.filter(|span| span.contains(wanted)).last().expect(&text);
    assert!(command.starts_with("docker "), "{command}");
    command.to_owned()
}

impl Host {
    /// Runs a command at a terminal, and returns the screen. A question for a secret gets `secret`.
    #[track_caller]
    fn paste(&self, command: &str, secret: &str) -> String {
        self.docker.write("pasted.sh", command);
        self.docker.write("screen", "");
        let typing = format!(
            "until [ -e ended ] || grep -q 'not shown' screen; do sleep 0.1; done; [ -e ended ] || \
             echo {secret}; until [ -e ended ]; do sleep 0.1; done"
        );
        let terminal = "timeout 60 script -qfec 'sh pasted.sh' screen; touch ended";
        let (_, screen) = self.docker.shell(&format!("rm -f ended; ({typing}) | ({terminal})"));

        let colours = Regex::new("\x1b\\[[0-9;]*m").expect("a pattern");
        colours.replace_all(&screen, "").into_owned()
    }

    fn exec(&self, arguments: &str) -> String {
        self.docker.shell(&format!("docker exec {CONTAINER} dynflare {arguments}")).1
    }

    /// Revokes a token and changes the address, so that the daemon notices. Returns a new token.
    fn revoke(&self, token: &str, number: u8) -> String {
        let new = TOKEN.replace("loopback", &format!("number{number}"));
        self.cloudflare.add_token(&new, FakePermissions::all());
        self.cloudflare.remove_token(token);
        self.lab.set_wan([11, 22, 33, number].into());
        self.docker.wait_for(&format!("docker exec {CONTAINER} dynflare kick"), "checking now");
        new
    }

    fn has_record(&self, name: &str) -> bool {
        !self.cloudflare.contents("example.org", &format!("{name}.example.org"), "A").is_empty()
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_commands_for_a_container_with_the_page_work_on_the_host() {
    let Some(host) = Host::new() else { return };
    let alarm = Arc::new(Mutex::new(String::new()));
    let received = Arc::clone(&alarm);
    let listener = host.lab.listen(LabHost::INTERNET, &format!("{WEBHOOK}:80"));
    let _webhook = TestHttpServer::http_on(
        listener,
        handler(move |request| {
            let message = String::from_utf8_lossy(request.body());
            received.lock().expect("the mutex is not poisoned").extend([&message, "\n"]);
            async { reply(200, "") }
        }),
    );

    // From the log.
    host.up(&renamed(&recommended()));
    host.add_on_page("home");
    let second = host.revoke(TOKEN, 50);
    let log = host.wait_for_log("failing for");
    assert_eq!(log.matches("error: cannot update").count(), 1, "{log}");
    let screen = host.paste(&copy(&log, "login"), &second);
    assert!(!screen.contains("delete it"), "{screen}");
    host.wait_for_record("home", "11.22.33.50");

    // A command without a terminal says what it lacks.
    assert!(host.exec("login").contains("add `-it`"));

    // From a notification, in Docker's own network.
    host.up(&in_own_network(&renamed(&recommended())));
    host.wait_for_log("first check");
    host.docker
        .succeed(&format!("docker exec {CONTAINER} dynflare notify add generic+http://{WEBHOOK}/"));
    let third = host.revoke(&second, 51);
    host.wait_for_log("failing for");
    let hint = || alarm.lock().expect("the mutex is not poisoned").clone();
    wait_for_blocking(hint, |hint| hint.contains("login"));
    host.paste(&copy(&hint(), "login"), &third);
    host.wait_for_record("home", "11.22.33.51");

    // The container's own address says nothing about the host.
    let form = host.request(&format!("http://{HOME}:9153/add"), &[]);
    assert!(form.contains("probably only reachable from containers"), "{form}");

    // From the output of another command.
    let fourth = host.revoke(&third, 52);
    let status = host.docker.wait_for(&format!("docker exec {CONTAINER} dynflare status"), "login");
    host.paste(&copy(&status, "login"), &fourth);
    host.wait_for_record("home", "11.22.33.52");
}

#[dynflare_testkit::test(multi_thread)]
async fn the_commands_for_a_container_with_variables_work_on_the_host() {
    let Some(host) = Host::new() else { return };
    let start = |name: &str| {
        let records = format!("{name}.example.org\n      DYNFLARE_LISTEN: 0.0.0.0:9153");
        host.up(&renamed(&with_variables()).replace("home.example.org", &records));
        host.wait_for_creation(name, ADDRESS);
    };

    // The log offers to delete a name that has left the variable.
    start("first");
    start("second");
    let log = host.wait_for_log("--delete-records");
    assert!(!log.contains("another job"), "{log}");
    host.paste(&format!("{} --yes", copy(&log, "--delete-records")), "");
    assert!(!host.has_record("first"));

    // The page offers to keep one.
    start("third");
    let read_page = || host.request(&format!("http://{HOME}:9153/"), &[]);
    let page = wait_for_blocking(read_page, |page| page.contains("--keep-records"));
    host.paste(&copy(&page, "--keep-records"), "");
    assert!(host.has_record("second"));
    assert!(!host.exec("status").contains("second.example.org"));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_user_of_favonia_switches_with_docker_alone() {
    let Some(host) = Host::new() else { return };
    let file = "services:
  cloudflare-ddns:
    image: dynflare
    network_mode: host
    security_opt: [no-new-privileges:true]
    secrets: [token]
    environment:
      - CLOUDFLARE_API_TOKEN_FILE=/run/secrets/token
      - DOMAINS=home.example.org
      - IP6_PROVIDER=none
      - TZ=Europe/Berlin
secrets:
  token: {file: ./token}
";
    host.docker.write("token", TOKEN);
    host.docker.write("docker-compose.yml", file);

    // After the image has been replaced, a change leads to the same command as the guide.
    let change = "docker compose run --rm cloudflare-ddns add nas.example.org";
    let advice = copy(&host.docker.shell(change).1, "import");
    let command = block(MIGRATION_GUIDE, "import docker-compose.yml").replace(" \\\n ", "");
    assert_eq!(advice.replace("FILE", "docker-compose.yml"), command.trim());

    // The new container runs as root, and must read the token of another user, if there is one.
    host.docker.shell("chmod 600 token; chown 1000 token");
    let imported = host.paste(&command, "");
    assert!(!imported.contains("service install"), "{imported}");
    assert!(host.paste(&copy(&imported, "dynflare check"), "").contains("is valid"));
    let plan = host.paste(&copy(&imported, "dynflare plan"), "");
    assert!(plan.contains("1 hostname will change"), "{plan}");
    assert!(!host.has_record("home"));

    host.paste(&copy(&imported, "--detach"), "");
    host.wait_for_record("home", ADDRESS);
    assert_confined(&host);
    host.docker.succeed("docker exec dynflare dynflare add nas.example.org");
    host.docker.wait_for("docker exec dynflare dynflare status", "nas.example.org");
    host.docker.wait_for("docker exec dynflare dynflare status --check; echo code $?", "code 0");

    // The printed Compose file starts the same configuration.
    host.docker.write("docker-compose.yml", &printed_compose_file(&imported));
    host.docker.succeed("docker rm --force dynflare");
    host.paste(&copy(&imported, "compose up"), "");
    host.docker.wait_for("docker exec dynflare dynflare status", "up to date: 2 hostnames");
    host.docker.succeed("docker exec dynflare dynflare add git.example.org");
    host.wait_for_record("git", ADDRESS);
    assert_confined(&host);

    // The guide's backup.
    let folder = span(GUIDE, "dynflare-config");
    let saved = host.docker.succeed(&format!("cat {folder}/dynflare.toml"));
    assert!(saved.contains(":git"), "{saved}");
}

/// Checks the container for the file of `a_user_of_favonia_switches_with_docker_alone`.
#[track_caller]
fn assert_confined(host: &Host) {
    let inspect =
        |format: &str| host.docker.succeed(&format!("docker inspect --format '{format}' dynflare"));

    let limits = "{{with .HostConfig}}{{.ReadonlyRootfs}} {{.CapDrop}} {{.SecurityOpt}}{{end}}";
    assert_eq!(inspect(limits).trim(), "true [ALL] [no-new-privileges:true]");
    assert!(inspect("{{.Config.Env}}").contains("TZ=Europe/Berlin"));

    let mounts = inspect("{{range .Mounts}}{{.Destination}}={{.RW}} {{end}}");
    let mut mounts: Vec<&str> = mounts.split_whitespace().collect();
    mounts.sort_unstable();
    assert_eq!(
        mounts,
        ["/var/lib/dynflare=true", "/work/dynflare-config=true", "/work/token=false"]
    );
}

/// The template of favonia's README, with a comment for new records.
const FAVONIA: &str = "services:
  cloudflare-ddns:
    image: favonia/cloudflare-ddns:1
    network_mode: host
    restart: always
    user: \"1000:1000\"
    read_only: true
    cap_drop: [all]
    security_opt: [no-new-privileges:true]
    environment:
      - CLOUDFLARE_API_TOKEN=SECRET
      - DOMAINS=example.org,www.example.org
      - PROXIED=false
      - RECORD_COMMENT=at home
";

/// The template of oznu's README, with a variable that its image does not know.
const OZNU: &str = "version: '2'
services:
  cloudflare-ddns:
    image: oznu/cloudflare-ddns:latest
    restart: always
    environment:
      - API_KEY=SECRET
      - ZONE=example.org
      - SUBDOMAIN=cloud
      - PROXIED=false
      - INTERVAL=300
";

#[dynflare_testkit::test(multi_thread)]
async fn the_migration_guide_leads_to_a_running_container_without_changing_dns() {
    let Some(host) = Host::new() else { return };
    for (name, comment) in [("", "at home"), ("www.", ""), ("cloud.", "")] {
        let record = FakeRecord::new("A", &format!("{name}example.org"), ADDRESS);
        host.cloudflare.add_record("example.org", record.comment(comment));
    }
    // The old clients only have to run, and to stop at once.
    for image in ["favonia/cloudflare-ddns:1", "oznu/cloudflare-ddns:latest"] {
        host.docker.succeed(&format!(
            "printf 'FROM busybox\\nSTOPSIGNAL KILL\\n' | docker build --quiet --tag {image} -"
        ));
    }

    let cases = [
        (FAVONIA, "${CF_TOKEN}", "2 hostnames"),
        (OZNU, TOKEN, "1 hostname"),
        (FAVONIA, TOKEN, "2 hostnames"),
        (OZNU, "${CF_TOKEN}", "1 hostname"),
    ];
    for (file, secret, names) in cases.into_iter().take(length(2, 4)) {
        migrate(&host, &file.replace("SECRET", secret), names);
    }
    assert_eq!(host.cloudflare.writes().len(), 0);
}

/// Follows the guide's steps for this Compose file, and then removes all that they have created.
fn migrate(host: &Host, old_file: &str, names: &str) {
    let docker = &host.docker;
    docker.write("docker-compose.yml", old_file);
    docker.succeed(&format!("CF_TOKEN={TOKEN} docker compose up --detach"));

    let imported = host.paste(&block(MIGRATION_GUIDE, "import docker-compose.yml"), "");
    let export = span(MIGRATION_GUIDE, "export ");
    let has_variable = old_file.contains("${CF_TOKEN}");
    assert_eq!(imported.contains(export), has_variable, "{imported}");
    let export = if has_variable { export.replace('…', TOKEN) } else { String::new() };
    let paste = |command: &str| host.paste(&format!("{export}\n{command}"), "");

    let checked = paste(&copy(&imported, "dynflare check"));
    assert!(checked.contains("is valid"), "{checked}");
    let plan = paste(&copy(&imported, "dynflare plan"));
    assert!(plan.contains("no changes pending") && !plan.contains("warning"), "{plan}");

    let printed = printed_compose_file(&imported);
    docker.write("docker-compose.yml", &format!("{old_file}{}", &printed["services:\n".len()..]));
    paste(span(MIGRATION_GUIDE, "docker compose up --detach"));
    let log = docker.wait_for(span(MIGRATION_GUIDE, "docker logs"), "up to date");
    assert!(!log.contains("not up to date") && !log.contains("warning"), "{log}");

    paste(span(MIGRATION_GUIDE, "docker compose kill"));
    assert_eq!(docker.succeed("docker ps --format '{{.Names}}'"), "dynflare\n");
    paste(span(MIGRATION_GUIDE, "docker compose rm"));
    docker.write("docker-compose.yml", &printed);
    assert_eq!(docker.succeed("docker ps --all --format '{{.Names}}'"), "dynflare\n");
    docker.wait_for("docker exec dynflare dynflare status", &format!("up to date: {names}"));

    docker.succeed("docker compose down --volumes && rm -r dynflare-config");
}

/// The Compose file in the output of an import.
fn printed_compose_file(imported: &str) -> String {
    let lines = imported.lines().map(str::trim_end).skip_while(|line| *line != "services:");
    lines.take_while(|line| !line.contains("hint:")).collect::<Vec<_>>().join("\n")
}

#[dynflare_testkit::test(multi_thread)]
async fn a_port_test_says_that_a_container_with_its_own_network_cannot_see_the_app() {
    let Some(host) = Host::new() else { return };
    let Some(bind) = LabBind::start(&host.lab) else { return };
    for (name, address) in [("ns1", LabBind::V4), ("home", "11.22.33.44")] {
        let name = format!("{name}.example.org");
        bind.change(
            &host.lab,
            &format!("update delete {name} A\nupdate add {name} 60 A {address}"),
        );
    }
    host.up(&in_own_network(&renamed(&with_variables())));
    host.wait_for_creation("home", "11.22.33.44");

    let report = host.exec("doctor -v home.example.org:8080");
    assert!(report.contains("seems to have its own network"), "{report}");
}
