//! The zone of a new name, at a provider that needs it but cannot name it.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::{LabBind, LabHost, LabTopology, LabUnbound, NetworkLab};

#[test]
fn the_zone_comes_from_dns_and_an_assumed_one_gets_a_note() {
    let Some(lab) = NetworkLab::new(LabTopology::Plain) else { return };
    let (Some(bind), Some(_resolver)) = (LabBind::start(&lab), LabUnbound::start(&lab)) else {
        return;
    };
    let server =
        format!("update delete ns1.example.org\nupdate add ns1.example.org 60 A {}", LabBind::V4);
    bind.change(&lab, &format!("{server}\nupdate add shop.example.org 60 NS ns1.example.org."));
    lab.resolver(LabHost::HOME, LabBind::RESOLVER);

    for (name, entry, is_assumed) in [
        ("shop.example.org", ":shop.example.org:A:@", false),
        ("nas.lab.example.org", ":example.org:A:nas.lab", false),
        ("example.co.uk", ":example.co.uk:A:@", true),
    ] {
        let folder = Folder::new();
        let config = folder.path().join("dynflare.toml");
        let line = format!(
            "init {name}?source=192.168.1.5 --provider namecheap-dynamic --token-file {} --config \
             {}",
            folder.file("given", "made-up").display(),
            config.display()
        );

        let output = lab.run(LabHost::HOME, dynflare(line.split(' '))).text();
        let text = std::fs::read_to_string(config).expect(&output);
        assert!(text.contains(entry), "{output}{text}");
        assert_eq!(output.contains("DNS does not show the zone"), is_assumed, "{output}");
    }
}
