//! The name servers do not answer.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};

/// The address of a name server that never answers.
const SILENT: &str = "198.51.100.50";

#[dynflare_testkit::test]
async fn every_command_names_the_name_servers_that_do_not_answer() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let _silent = lab.udp(LabHost::INTERNET, &format!("{SILENT}:53"));
    lab.resolver(LabHost::HOME, SILENT);
    let folder = Folder::new();
    let config = folder.path().join("dynflare.toml").display().to_string();
    let output = |command: &str, deadline: &str| {
        let text = format!(
            "version = 1\n\
             records = [\"cloudflare:example.org:A:home\"]\n\
             pool = [\"url:https://ip.example.net\"]\n\
             quorum = 1\n\
             deadline = {deadline:?}\n\
             state_dir = {:?}\n\
             [providers.cloudflare]\n\
             token = \"{:x<40}\"\n",
            folder.path().join("state"),
            "cfut_"
        );
        std::fs::write(&config, text).expect("the file can be written");
        lab.run(LabHost::HOME, dynflare([command, "--config", &config])).text()
    };
    for (command, problem) in [
        ("update", "cause: cannot resolve api.cloudflare.com: "),
        ("plan", "cause: cannot resolve api.cloudflare.com: "),
        ("detect", "ip.example.net could not be resolved within 1 s"),
        ("doctor", "or its DNS server does not work"),
    ] {
        let output = output(command, "1s");
        let hint = output.lines().find(|line| line.starts_with("  hint: ")).unwrap_or_default();
        assert!(output.contains(problem) && hint.ends_with(SILENT), "{command}: {output}");
    }
    // The system gives up after two seconds.
    let output = output("detect", "10s");
    assert!(output.contains("cannot resolve ip.example.net: "), "{output}");
}
