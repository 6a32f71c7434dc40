//! Follows `docs/guide/own-server.md` on a machine whose ports 80 and 443 belong to nginx.

use crate::service::vps::{ADDRESSES, GUIDE, VPS, Vps, after, as_root, between, commands};
use crate::support::program::BINARY;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM, SystemdMachine};
use dynflare_testkit::requirements::installed;

const NGINX: &str = "user nobody nogroup;
pid /run/nginx.pid;
events {}
http {
    server {
        listen 80;
        listen 443 ssl;
        ssl_certificate /etc/letsencrypt/live/dyn.example.org/fullchain.pem;
        ssl_certificate_key /etc/letsencrypt/live/dyn.example.org/privkey.pem;
        return 200 'the existing site';
    }
    include /etc/nginx/conf.d/*.conf;
}
";

const WARNING: &str = "nginx already listens on ports 80 and 443";

const DOCTOR: &str = "dynflare doctor --config /etc/dynflare/serve.toml 2>&1 || true";

fn start_machine_with_nginx(lab: &NetworkLab) -> Option<SystemdMachine> {
    let machine = MachineBuilder::new()?;
    machine.write("etc/login.defs", "");
    machine.write("etc/nginx/nginx.conf", NGINX);
    let machine = machine.start(lab, VPS, BINARY)?;

    for command in [
        &format!("ln -sf {PROGRAM} /usr/bin/dynflare"),
        "mkdir -p /var/log/nginx /var/lib/nginx /etc/letsencrypt/live/dyn.example.org",
        "cd /etc/letsencrypt/live/* && openssl req -config /dev/null -x509 -newkey ed25519 -noenc \
         -subj /CN=dyn.example.org -keyout privkey.pem -out fullchain.pem",
        "systemctl enable --now nginx",
    ] {
        as_root(&machine, command);
    }
    Some(machine)
}

/// Changes the generated files and nginx as the guide says.
fn follow_recipe(machine: &SystemdMachine) {
    as_root(machine, &commands("Use a reverse proxy")[0]);

    let config = as_root(machine, "grep -v '^.serve.tls\\|^acme' dynflare-serve/serve.toml");
    let listen = format!("listen = {}", after(&config, "listen = "));
    let settings = between(GUIDE, "by these two:\n\n```text\n", "```").join("\n");
    let config = format!("allow = [\"203.0.113.0/24\"]\n{}", config.replace(&listen, &settings));
    machine.write("root/dynflare-serve/serve.toml", &config);

    machine.write("etc/nginx/conf.d/dyn.conf", &between(GUIDE, "```nginx\n", "```").join("\n"));
}

/// What a visitor at home gets for a URL.
fn visit(lab: &NetworkLab, url: &str) -> String {
    let server = format!("::{}:", ADDRESSES[0]);
    let curl = ["curl", "-sS", "--insecure", "--connect-to", &server, url];
    lab.run_in(LabHost::HOME, &curl).text().trim().to_owned()
}

#[test]
fn an_existing_site_survives_the_setup_and_becomes_the_reverse_proxy() {
    if !installed(&["curl", "dig", "nginx", "openssl"]) {
        return;
    }
    let Some(mut lab) = NetworkLab::new(LabTopology::Plain) else { return };
    Vps::wire(&mut lab);
    let Some(mut machine) = start_machine_with_nginx(&lab) else { return };

    // The user overlooks the warning, and pastes the commands.
    let init = format!("{} --address {} 2>&1", commands("Set up the server")[0], ADDRESSES[0]);
    let told = as_root(&machine, &init);
    assert!(told.contains(WARNING) && told.contains("#use-a-reverse-proxy"), "{told}");
    let steps = between(&told, "On this machine, as root:\n", "\n3. ").join("\n");
    as_root(&machine, &format!("{steps}\n[ $? != 0 ]"));

    machine.reboot();
    assert_eq!(visit(&lab, "https://www.example.org/"), "the existing site");
    let findings = as_root(&machine, DOCTOR);
    assert!(findings.contains(WARNING), "{findings}");

    follow_recipe(&machine);
    as_root(&machine, &steps);
    machine.reboot();
    assert_eq!(visit(&lab, "https://www.example.org/"), "the existing site");
    assert_eq!(visit(&lab, "https://dyn.example.org/ip"), "203.0.113.5");

    let login = format!("router:{}", after(&told, "password "));
    let update =
        format!("https://{login}@dyn.example.org/nic/update?hostname=home.dyn.example.org");
    assert_eq!(visit(&lab, &update), "good 203.0.113.5");
    let dig = ["dig", "+short", &format!("@{}", ADDRESSES[0]), "home.dyn.example.org"];
    lab.run_in(LabHost::HOME, &dig).says("203.0.113.5\n");

    let findings = as_root(&machine, DOCTOR);
    assert!(!findings.contains("already listens"), "{findings}");

    // Only root can see that the remaining ports belong to Dynflare's own server.
    as_root(&machine, "systemctl stop nginx");
    let told = as_root(&machine, &format!("cd /tmp && setpriv --reuid nobody {init}"));
    assert!(!told.contains("already listens"), "{told}");
}
