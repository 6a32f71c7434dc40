//! Providers that only document HTTP. No password is sent unencrypted without a notice.

use crate::support::program::dynflare;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::lab::{LabHost, LabTopology, NetworkLab};

const SERVER: &str = "198.51.100.20";
const HOSTS: [&str; 3] = ["ddns.oray.com", "members.3322.net", "free.ddo.jp"];

/// Runs a command line with the configuration in this folder.
fn run(lab: &NetworkLab, folder: &Folder, line: &str) -> TestOutput {
    let command = dynflare(line.split(' ')).args(["--config", "dynflare.toml", "--state-dir", "."]);
    lab.run(LabHost::HOME, command.current_dir(folder.path()).env("DDO_JP_PASSWORD", "secret"))
}

fn lab() -> Option<NetworkLab> {
    let lab = NetworkLab::new(LabTopology::Plain)?;
    lab.hosts(LabHost::HOME, &HOSTS.map(|host| (host, SERVER)));
    Some(lab)
}

#[dynflare_testkit::test(multi_thread)]
async fn oray_and_pubyun_only_get_http_if_the_user_follows_the_hint() {
    let Some(lab) = lab() else { return };
    let listener = lab.listen(LabHost::INTERNET, &format!("{SERVER}:80"));
    let answer = handler(|_| async { reply(200, "good 11.22.33.44") });
    let server = TestHttpServer::http_on(listener, answer);

    for provider in ["oray", "pubyun"] {
        let update = |setting: &str| {
            let folder = Folder::new();
            let config = format!(
                "version = 1\nrecords = [\"{provider}:auto:A:home.example.org\"]\nconfirm = false\n\
                 pool = [\"static:11.22.33.44\"]\npanel = 1\n[providers.{provider}]\n\
                 username = \"me\"\npassword = \"secret\"\n{setting}\n"
            );
            folder.file("dynflare.toml", &config);
            run(&lab, &folder, "update")
        };

        let before = server.connection_count();
        let failure = update("").exits(75).text();
        assert_eq!(server.connection_count(), before);

        let setting = failure.split('`').find(|code| code.starts_with("base_url")).expect(&failure);
        update(setting).exits(0);
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn init_add_and_doctor_warn_about_ddo_jp() {
    let Some(lab) = lab() else { return };
    let folder = Folder::new();

    for line in [
        "init --provider ddo-jp home.ddo.jp --source static:11.22.33.44 --panel 1",
        "add nas.ddo.jp --dry-run",
        "doctor",
    ] {
        let shown = run(&lab, &folder, line).text();
        assert_eq!(shown.matches("the password is sent unencrypted").count(), 1, "{line}: {shown}");
    }
}
