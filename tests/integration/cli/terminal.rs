//! Suggestions for misspelled words on the command line and in the configuration.

use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::harness::TestOutput;

async fn piped(arguments: &[&str], variables: &[(&str, &str)]) -> TestOutput {
    dynflare(arguments).envs(variables).run().await
}

#[dynflare_testkit::test]
async fn suggests_a_correction_for_misspelled_words() {
    let record = "cloudflare:example.org:A:home";
    for (arguments, expected) in [
        (vec!["stauts"], "'status'"),
        (vec!["--dry-rnu"], "'--dry-run'"),
        (vec!["detect", "--ruoter"], "'--router'"),
        (vec!["completions", "bsh"], "bash"),
        (vec!["generate", "systmd"], "did you mean `systemd`?"),
        (vec!["import", "--from", "ddclent", "x"], "'ddclient'"),
        (vec!["serve", "--echo", "--new-key", "ed2551"], "did you mean `ed25519`?"),
        (vec!["providers", "hetznr"], "did you mean `hetzner"),
        (vec!["check", "-r", "cloudflar:example.org:A:home"], "did you mean `cloudflare`?"),
        (vec!["check", "-r", "cloudflare:example.org:AAAB:home"], "did you mean `AAAA`?"),
        (
            vec!["check", "-r", "cloudflare:example.org:A:home?proxid=true"],
            "did you mean `proxied`?",
        ),
        (vec!["check", "-r", record, "-s", "akamia"], "did you mean `akamai`?"),
        (vec!["check", "-r", record, "--rule", "majorty"], "did you mean `majority`?"),
        (vec!["check", "-r", record, "--privacy", "opne"], "did you mean `open`?"),
    ] {
        let ran = piped(&arguments, &[("CLOUDFLARE_API_TOKEN", TOKEN)]).await.exits(2);
        assert!(ran.stderr.contains(expected), "{arguments:?}: {}", ran.stderr);
    }
    let misspelt = [("CLOUDFLARE_API_TOKEN", TOKEN), ("DYNFLARE_PANNEL", "3")];
    let ran = piped(&["check", "-r", record], &misspelt).await.exits(2);
    assert!(ran.stderr.contains("DYNFLARE_PANEL"), "{}", ran.stderr);
    let lab = Lab::new().await;
    for (line, expected) in [
        ("pannel = 3", "did you mean `panel`?"),
        ("providers.cloudfare.token = \"t\"", "did you mean `[providers.cloudflare]`?"),
        ("notify.ntfi.topic = \"t\"", "did you mean `[notify.ntfy]`?"),
        ("providers.mine = { type = \"get\", qeury = [] }", "did you mean `query`?"),
        (
            "providers.mine = { type = \"get\", limits = { coldown = \"5m\" } }",
            "did you mean `cooldown`?",
        ),
        ("schedule = \"@dialy\"", "did you mean `@daily`?"),
    ] {
        let text = format!("records = [\"{record}\"]\n{line}");
        let ran = lab.run(&text, &["check"]).await.exits(2);
        assert!(ran.stderr.contains(expected), "{line}: {}", ran.stderr);
    }
}
