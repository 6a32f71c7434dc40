//! Follows `docs/guide/own-server.md` as a user with a server, a zone and a router at home.
//!
//! All commands and settings come from the guide or from the output of the program. The few
//! differences are listed in a table in `vps`.

use crate::service::vps::{ADDRESSES, GUIDE, VPS, Vps, after, between, commands};
use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::lab::{DnsHierarchy, LabHost, LabTopology, NetworkLab};
use dynflare_testkit::machine::PATIENCE;
use dynflare_testkit::requirements::installed;
use std::time::Instant;

const CLIENTS: [&str; 4] = ["curl", "ddclient", "inadyn", "turnutils_natdiscovery"];

/// Writes a file that only its owner can read. Returns its path.
fn write_private(folder: &Folder, name: &str, text: &str) -> String {
    use std::os::unix::fs::PermissionsExt as _;
    let path = folder.file(name, text);
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o600))
        .expect("the test owns the file");
    path.display().to_string()
}

/// The home network and the server.
struct HomeAndServer<'l> {
    lab: &'l NetworkLab,
    vps: Vps,
    folder: Folder,
}

impl HomeAndServer<'_> {
    /// Runs a command line on a host, with the certificates of the authority.
    fn run(&self, place: LabHost, line: &str) -> TestOutput {
        let mut command = self.lab.command_in(place, "sh");
        command.arg("-c").arg(line).env("CURL_CA_BUNDLE", &self.vps.roots);
        TestOutput::of(command.env("PATH", "/usr/bin:/usr/sbin:/bin:/sbin"))
    }

    /// Waits until a condition is met. If it never is, the message contains the last observation.
    #[track_caller]
    fn wait(&self, what: &str, mut look: impl FnMut() -> (bool, String)) -> String {
        let until = Instant::now() + PATIENCE;
        loop {
            let (is_so, seen) = look();
            if is_so {
                return seen;
            }
            assert!(
                Instant::now() < until,
                "timeout while waiting until {what}: {seen}\n{}",
                self.vps.machine.journal()
            );
            std::thread::sleep(std::time::Duration::from_millis(100));
        }
    }

    /// Waits until a resolver on the Internet returns exactly this value for a name.
    #[track_caller]
    fn world_sees(&self, name: &str, rtype: &str, value: &str) {
        self.wait(&format!("{name} is {value}"), || {
            let found = DnsHierarchy::resolve(self.lab, LabHost::INTERNET, (name, rtype));
            (found == [value], format!("{found:?}"))
        });
    }

    /// Sends an update like a router whose address has changed: fills in the placeholders of the
    /// URL and requests it.
    #[track_caller]
    fn router_updates(&self, (url, user, password): (&str, &str, &str), name: &str) -> String {
        let v4 = self.lab.wan().to_string();
        let url = url.replace("<domain>", name).replace("<ipaddr>", &v4).replace("<ip6addr>", "");
        let line = format!("curl -sS -4 -u '{user}:{password}' '{}'", url.trim_end_matches(','));
        let output = self.run(LabHost::ROUTER, &line).exits(0);
        output.text().trim().to_owned()
    }

    fn dynflare(&self, arguments: &[&str]) -> TestOutput {
        let state = self.folder.path().join("state");
        self.lab.run(LabHost::HOME, dynflare(arguments).env("STATE_DIRECTORY", state))
    }

    /// The configuration of the guide's client with the values of this test.
    fn client(&self, (token, public_key): (&str, &str)) -> String {
        let (_, section) =
            GUIDE.split_once("\n## Use Dynflare at home\n").expect("the guide has it");
        let block = section.split("```toml\n").nth(1).and_then(|rest| rest.split("```").next());
        let block = block.expect("a configuration");
        let shown = after(block, "public_key = ");
        let config = block
            .replacen(
                "version = 1\n",
                &format!(
                    "version = 1\n\
                     ca_file = \"{}\"\n\
                     allow = [\"203.0.113.0/24\", \"2001:db8::/32\"]\n",
                    self.vps.roots.display()
                ),
                1,
            )
            .replacen("/etc/dynflare/token", &write_private(&self.folder, "token", token), 1)
            .replacen(&shown, &format!("\"{public_key}\""), 1);
        write_private(&self.folder, "dynflare.toml", &config)
    }
}

/// The row of `detect` about one source.
fn row<'t>(text: &'t str, source: &str) -> &'t str {
    text.lines().find(|line| line.contains(source)).unwrap_or_else(|| panic!("{source} in\n{text}"))
}

#[test]
fn following_the_guide_creates_a_server_whose_names_follow_the_home_address() {
    if !installed(&CLIENTS) {
        return;
    }
    let Some(mut lab) = NetworkLab::new(LabTopology::Plain) else { return };
    Vps::wire(&mut lab);
    for place in [LabHost::HOME, LabHost::ROUTER, LabHost::INTERNET, VPS] {
        lab.resolver(place, DnsHierarchy::RESOLVER);
    }
    let Some(vps) = Vps::new(&lab, "") else { return };
    let home = HomeAndServer { lab: &lab, vps, folder: Folder::new() };

    // The guide's step to check that the server answers.
    let checks = &commands("Set up the server")[1..];
    assert_eq!(checks.len(), 2, "a look at the name server, and one at the web side");
    home.wait("the name server answers", || {
        let text = home.run(LabHost::HOME, &checks[0]).text();
        (text.contains("status: NOERROR") && text.contains("SOA\tns.dyn.example.org."), text)
    });
    home.world_sees("dyn.example.org", "A", ADDRESSES[0]);
    home.world_sees("ns.dyn.example.org", "AAAA", ADDRESSES[1]);
    home.wait("a certificate has come", || {
        let text = home.run(LabHost::HOME, &checks[1]).text();
        (text.contains(&lab.wan6().to_string()), text)
    });

    // The guide's step to configure the router.
    let events = home.vps.told.clone();
    let [server, host, user, password] =
        ["server ", "host ", "user ", "password "].map(|word| after(&events, word));
    assert_eq!((server.as_str(), host.as_str()), ("dyn.example.org", "home.dyn.example.org"));
    let url = "https://dyn.example.org/nic/update?hostname=<domain>&myip=<ipaddr>,<ip6addr>";
    let as_router = (url, user.as_str(), password.as_str());
    assert_eq!(home.router_updates(as_router, &host), "good 203.0.113.5");
    assert_eq!(home.router_updates(as_router, &host), "nochg 203.0.113.5");
    home.world_sees(&host, "A", "203.0.113.5");

    // The guide's step to add accounts, with the printed settings for a FRITZ!Box, ddclient and
    // inadyn.
    let add = &commands("Add accounts")[0];
    let events = home.vps.does(add);
    let table = between(&events, "may update these hostnames\n", "\n# the password").join("\n");
    home.vps.configure(&table);
    let password = between(&events, "is not shown again\n", "\n#").join("");
    let url = events
        .lines()
        .find(|line| line.starts_with("https://"))
        .expect("the update URL of a FRITZ!Box");
    assert!(url.starts_with("https://dyn.example.org/"), "{url}");
    assert!(events.contains("the FRITZ!Box shows an error although the update works"), "{events}");
    home.wait("the account is there", || {
        let text = home.router_updates((url, "nas", &password), "nas.dyn.example.org");
        (text == "good 203.0.113.5", text)
    });
    home.world_sees("nas.dyn.example.org", "A", "203.0.113.5");
    let list = GUIDE
        .split('`')
        .find(|span| span.starts_with("dynflare serve account list"))
        .expect("a command");
    assert!(home.vps.does(list).contains("nas.dyn.example.org"));
    lab.set_wan("203.0.113.21".parse().expect("an address"));
    let ddclient = between(&events, "# ddclient\n", "\n# inadyn").join("\n");
    ddclient_sets(&home, &ddclient);
    home.world_sees("nas.dyn.example.org", "A", "203.0.113.21");
    lab.set_wan("203.0.113.22".parse().expect("an address"));
    let (_, inadyn) = events.split_once("# inadyn\n").expect("the settings for inadyn");
    inadyn_sets(&home, inadyn);
    home.world_sees("nas.dyn.example.org", "A", "203.0.113.22");

    // The guide's steps to use Dynflare at home, and to enable the other services.
    let add = commands("Use Dynflare at home");
    let events = home.vps.does(&add[0]);
    home.vps
        .configure(&between(&events, "may update these hostnames\n", "\n# the token").join("\n"));
    let token = between(&events, "is not shown again\n", "\n#").join("");
    let key = home.vps.does(&add[1]);
    let lines: Vec<&str> = key.lines().collect();
    home.vps.machine.write("etc/dynflare/echo.key", lines[1]);
    home.vps
        .does("chgrp dynflare-serve /etc/dynflare/echo.key && chmod 640 /etc/dynflare/echo.key");
    let line = |span: &str| {
        GUIDE.split('`').find(|text| text.starts_with(span)).expect("the guide names it")
    };
    home.vps.configure(&["echo_key = ", "stun = ", "whoami = "].map(line).join("\n"));
    let public_key =
        key.lines().find_map(|line| line.strip_prefix("public_key = ")).expect("the public key");
    // The key in the guide belongs to another server, so the signature must be rejected.
    let other = home.client((&token, after(GUIDE, "public_key = ").trim_matches('"')));
    home.wait("answers are signed", || {
        let text = home.dynflare(&["detect", "--config", &other]).text();
        (text.contains("the signature of the answer does not match the key"), text)
    });
    let config = home.client((&token, public_key.trim_matches('"')));
    let detect = ["detect", "--config", &config];
    home.wait("the signed echo is enough", || {
        let output = home.dynflare(&detect);
        (output.code == 0, output.text())
    });
    sources_tell(&home, &config);
    lab.set_wan("203.0.113.77".parse().expect("an address"));
    home.dynflare(&["update", "--config", &config]).exits(0);
    home.world_sees("laptop.dyn.example.org", "A", "203.0.113.77");
    home.world_sees("laptop.dyn.example.org", "AAAA", &lab.wan6().to_string());

    // The address changes, and clients see the new one.
    assert_eq!(home.router_updates(as_router, &host), "good 203.0.113.77");
    home.world_sees(&host, "A", "203.0.113.77");
    assert_eq!(home.router_updates((url, "nas", "a-wrong-one"), "nas.dyn.example.org"), "badauth");
    let log = home.vps.machine.journal();
    for secret in [password.as_str(), &token] {
        assert!(!log.contains(secret), "no secret is shown: {log}");
    }
}

/// Runs ddclient with the printed settings. It gets its address from the server's echo service.
fn ddclient_sets(home: &HomeAndServer<'_>, lines: &str) {
    let own = format!("daemon=0\nssl_ca_file={}\n", home.vps.roots.display());
    let file = write_private(&home.folder, "ddclient.conf", &(own + lines + "\n"));
    let cache = home.folder.path().join("ddclient.cache").display().to_string();
    let line = format!("ddclient -daemon=0 -noquiet -verbose -file {file} -cache {cache}");
    let output = home.run(LabHost::HOME, &line);
    let text = output.text();
    assert!(output.code == 0 && text.contains("good"), "{text}");
}

/// Runs inadyn with the printed settings.
fn inadyn_sets(home: &HomeAndServer<'_>, lines: &str) {
    let wan = home.lab.wan();
    let lines = lines.trim_end().strip_suffix('}').expect("a section");
    let own = format!("allow-ipv6 = false\nca-trust-file = \"{}\"\n", home.vps.roots.display());
    let text = format!("{own}{lines}    checkip-command = \"echo {wan}\"\n}}\n");
    let file = write_private(&home.folder, "inadyn.conf", &text);
    let cache = home.folder.path().join("inadyn");
    std::fs::create_dir_all(&cache).expect("the directory can be created");
    let line =
        format!("inadyn -1 -n --no-pidfile -l debug -f {file} --cache-dir={}", cache.display());
    let output = home.run(LabHost::HOME, &line);
    assert!(output.code == 0 && output.text().contains("good"), "{}", output.text());
}

/// Checks that all services that report addresses return the home's own, to Dynflare and to
/// coturn's client.
fn sources_tell(home: &HomeAndServer<'_>, config: &str) {
    let (v4, v6) = (home.lab.wan().to_string(), home.lab.wan6().to_string());
    let [server, server_v6] = ADDRESSES;
    let mut sources = Vec::new();
    for transport in ["udp", "tcp"] {
        sources.push((format!("stun:{transport}://{server}"), v4.clone()));
        sources.push((format!("stun:{transport}://[{server_v6}]"), v6.clone()));
        sources.push((format!("dns:{transport}://{server}/whoami.dyn.example.org"), v4.clone()));
        sources
            .push((format!("dns:{transport}://[{server_v6}]/whoami.dyn.example.org"), v6.clone()));
    }
    for (source, address) in sources {
        let output =
            home.dynflare(&["detect", "-v", "--config", config, "-s", "vps", "-s", &source]);
        let text = output.text();
        // The output shows a source by its host, and the voting source by its name.
        let at = if source.contains(server) { server } else { server_v6 };
        assert!(row(&text, at).contains(&address), "{source} tells {address}: {text}");
    }
    let text = home.dynflare(&["detect", "--config", config]).text();
    for address in [&v4, &v6] {
        assert!(text.contains(&format!(": {address} (reported by ")), "{text}");
    }
    let output = home.run(LabHost::HOME, &format!("timeout 20 turnutils_natdiscovery -m {server}"));
    let text = output.text();
    assert!(text.contains(&v4), "{text}");
}
