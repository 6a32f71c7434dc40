//! Runs the program with a provider that the test defines.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;

/// Runs the program with this configuration. The detected address is 203.0.113.7.
pub(crate) async fn run_with_config(folder: &Folder, command: &str, config: &str) -> (i32, String) {
    let config = format!(
        "version = 1\n\
         allow = [\"203.0.113.0/24\"]\n\
         pool = [\"static:203.0.113.7\"]\n\
         panel = 1\n\
         quorum = 1\n\
         confirm = false\n\
         state_dir = \"{}\"\n\
         {config}",
        folder.path().join("state").display()
    );
    let file = folder.file("dynflare.toml", &config);
    let output = dynflare([command, "--config"]).arg(file).env("PATH", "/usr/bin:/bin").run().await;
    (output.code, output.text())
}
