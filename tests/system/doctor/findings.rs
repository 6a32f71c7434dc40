//! What `dynflare doctor` reports on a machine without Internet access.

use crate::support::doctor_report::{RECORD, exits, right};
use crate::support::lab::TOKEN;
use crate::support::program::dynflare;

#[dynflare_testkit::test]
async fn reports_a_machine_without_internet_access_once() {
    let lab = right().await;
    let config = format!(
        "version = 1\n{RECORD}\npool = [\"url:http://www.invalid\"]\nquorum = 1\n\
         [providers.cloudflare]\nbase_url = \"http://api.invalid\"\ntoken = \"{TOKEN}\"\n"
    );
    let config = lab.folder.file("offline.toml", &config).display().to_string();
    let ran = exits(dynflare(["--config", &config, "doctor"]).run().await, 1);
    let expected = "error: connection: this machine cannot reach the Internet, or its DNS server does not work";
    let is_problem = |line: &&str| line.starts_with("error:") || line.starts_with("warning:");
    let problems = ran.stdout.lines().filter(is_problem).filter(|line| !line.contains(": files: "));
    assert_eq!(problems.collect::<Vec<_>>(), [expected], "{}", ran.stdout);
}
