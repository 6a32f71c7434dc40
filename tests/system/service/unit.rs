//! Checks of the systemd unit files without running them.

use crate::service::servers::{SERVICE, SOCKET, inside};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::machine::analyze;

/// Writes the units to a separate directory, with an existing program and without links to manual
/// pages, which are not installed.
fn files() -> Folder {
    let folder = Folder::new();
    let plain = |text: &str| {
        let lines: Vec<&str> =
            text.lines().filter(|line| !line.starts_with("Documentation=man:")).collect();
        lines.join("\n")
    };
    for (name, text) in [("dynflare.service", SERVICE), ("dynflare.socket", SOCKET)] {
        let text = inside(&plain(text)).replace("/opt/dynflare", "/bin/true");
        folder.file(name, &text);
    }
    folder
}

#[test]
fn the_units_contain_only_settings_that_systemd_knows() {
    let folder = files();
    let path = |name| folder.path().join(name).display().to_string();
    let units = ["dynflare.service", "dynflare.socket"].map(path);
    let arguments: Vec<&str> =
        std::iter::once("verify").chain(units.iter().map(String::as_str)).collect();
    let Some(output) = analyze(&arguments) else { return };
    assert!(output.code == 0 && output.text().is_empty(), "{}", output.text());
}

#[test]
fn the_service_is_sandboxed_as_far_as_a_network_service_can_be() {
    let folder = files();
    let path = folder.path().join("dynflare.service").display().to_string();
    let Some(output) = analyze(&["security", "--offline=true", "--threshold=13", &path]) else {
        return;
    };
    assert_eq!(output.code, 0, "{}", output.text());
}
