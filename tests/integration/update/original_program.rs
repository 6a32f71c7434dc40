//! Compatibility with the original program: its crontab line, arguments and variables.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakePermissions, FakeRecord, FakeZone};
use dynflare_testkit::harness::TestOutput;

const EMAIL: &str = "me@example.com";
const KEY: &str = "0123456789abcdef0123456789abcdef01234";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.global_key(EMAIL, KEY, FakePermissions::all());
    lab.cloudflare.add_zone(FakeZone::new("example.com"));
    lab.cloudflare.add_record(
        "example.com",
        FakeRecord::new("A", "example-subdomain.example.com", "198.51.100.4"),
    );
    lab
}

/// Runs the program with a configuration file that contains only the addresses of the test servers.
async fn run(lab: &Lab, variables: &[(&str, &str)], arguments: &[&str]) -> TestOutput {
    let config = lab.folder.file("dynflare.toml", &lab.config(""));
    let mut all = vec![("DYNFLARE_CONFIG".to_owned(), config.display().to_string())];
    all.extend(variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())));
    dynflare(arguments).envs(&all).run().await
}

#[dynflare_testkit::test]
async fn the_original_crontab_line_works_unchanged() {
    let lab = world().await;
    let variables = [("CLOUDFLARE_API_KEY", EMAIL), ("CLOUDFLARE_API_SECRET", KEY)];
    let ran =
        run(&lab, &variables, &["-r", "cloudflare:example.com:A:example-subdomain"]).await.exits(0);
    assert_eq!(
        lab.cloudflare.contents("example.com", "example-subdomain.example.com", "A"),
        ["203.0.113.7"]
    );
    assert_eq!(ran.stdout, "example-subdomain.example.com A: 198.51.100.4 -> 203.0.113.7\n");
    // The next run changes and prints nothing, so cron sends no mail.
    run(&lab, &variables, &["-r", "cloudflare:example.com:A:example-subdomain"])
        .await
        .exits(0)
        .says("")
        .warns("");
}

#[dynflare_testkit::test]
async fn the_original_arguments_and_variables_work() {
    let lab = world().await;
    let records =
        ("RECORDS", "cloudflare:example.com:A:example-subdomain,cloudflare:example.com:A:other");
    let dry =
        run(&lab, &[records], &["-dry", "-cloudflare-email", EMAIL, "-cloudflare-api-key", KEY])
            .await;
    dry.exits(0);
    assert_eq!(lab.cloudflare.writes(), []);
    run(&lab, &[records, ("CLOUDFLARE_EMAIL", EMAIL), ("CLOUDFLARE_API_KEY", KEY)], &[])
        .await
        .exits(0);
    assert_eq!(lab.cloudflare.contents("example.com", "other.example.com", "A"), ["203.0.113.7"]);
    let printed = run(&lab, &[records, ("CLOUDFLARE_API_TOKEN", TOKEN)], &["-p"]).await.exits(0);
    assert!(printed.stdout.contains("example-subdomain.example.com  A"), "{}", printed.stdout);
}
