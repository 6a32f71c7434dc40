//! A tunnel whose program exits with an error, as `ssh` does without a key.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};

#[dynflare_testkit::test]
async fn the_error_quotes_the_program_instead_of_blaming_the_connection() {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let edge = FakeEcho::http(EchoAnswer::Reply(502, Vec::new())).await;
    lab.folder.file("ssh.sh", "echo Welcome >&2; echo 'Permission denied.' >&2; exit 255");
    let config = format!(
        "{}\n[sources.vps]\nspec = 'tunnel:{}'\ncommand = 'sh ssh.sh {{port}}'\ntrust = 'vote'",
        lab.config("records = ['cloudflare:example.org:A:home']\ndeadline = '2m'"),
        edge.base()
    );

    let update = lab.command(&config, &["update", "--source", "vps", "--quorum", "1"]);
    let error = update.current_dir(lab.folder.path()).run().await.exits(3).stderr;

    assert!(error.contains("sh cannot open the tunnel (\"Permission denied.\")"), "{error}");
    assert!(error.contains("hint: check that the tunnel's command works"), "{error}");
}
