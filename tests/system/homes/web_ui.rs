//! The questions of the web UI that depend on what public DNS returns.

use super::home::Operation::Daemon;
use super::home::SimulatedHome;
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::{NAME, OTHER_ADDRESS, ProviderKind};
use crate::support::web_ui::PASSWORD;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::lab::LabHost;

/// Logs in, sends the form that adds a record, and returns the next page.
fn add_in_web_ui(home: &SimulatedHome, record: &str) -> String {
    let folder = Folder::new();
    let cookies = folder.path().join("cookies").display().to_string();
    let post = |path: &str, form: &str| {
        let url = format!("http://127.0.0.1:9153/{path}");
        let command = ["curl", "-sL", "-b", &cookies, "-c", &cookies, "--data", form, &url];
        home.lab.run_in(LabHost::HOME, &command).exits(0).stdout
    };

    let page = post("login", &format!("password={PASSWORD}"));
    let (_, rest) = page.split_once("name=\"form_token\" value=\"").expect("a form");
    let (token, _) = rest.split_once('"').expect("the end of the token");
    post("add", &format!("form_token={token}&names={record}"))
}

/// Starts a daemon, and returns the page with this relative address after the login.
pub(super) fn open_as_owner(home: &SimulatedHome, address: &str) -> String {
    let command = home.command(&["run"]).env("DYNFLARE_PAGE_PASSWORD", PASSWORD);
    let _daemon = home.lab.spawn(LabHost::HOME, command);
    home.wait_until("the web UI answers", || home.get("/login").code == 0);

    let form = format!("password={PASSWORD}&next={address}");
    let command = ["curl", "-sL", "-b", "", "--data", &form, "http://127.0.0.1:9153/login"];
    home.lab.run_in(LabHost::HOME, &command).exits(0).stdout
}

#[dynflare_testkit::test(multi_thread)]
async fn the_question_shows_the_replaced_address_once_at_a_write_only_provider() {
    let Some(home) = SimulatedHome::new(OnlyIpv4, ProviderKind::NoIp, Daemon) else { return };
    home.set_records(&[]);

    let command = home.command(&["run"]).env("DYNFLARE_PAGE_PASSWORD", PASSWORD);
    let _daemon = home.lab.spawn(LabHost::HOME, command);
    home.wait_until("the web UI answers", || home.get("/login").code == 0);

    for address in ["100.101.102.103", OTHER_ADDRESS] {
        home.provider.add_address(&home.lab, address);
        let question = add_in_web_ui(&home, &format!("noip:auto:A:{NAME}"));
        home.provider.delete_address(&home.lab, address);

        assert!(question.contains("Change where this hostname points?"), "{question}");
        assert_eq!(question.matches(address).count(), 1, "{question}");
    }
}
