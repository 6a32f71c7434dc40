//! The message if the system's resolver finds none of the IP lookup services.

use crate::support::lab::Lab;
use crate::support::program::dynflare;
use dynflare_testkit::cloudflare::{FakeRecord, FakeZone};

const RECORD: &str = "cloudflare:example.org:A:home";

async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    lab.cloudflare
        .add_record("example.org", FakeRecord::new("A", "home.example.org", "198.51.100.4"));
    lab
}

#[dynflare_testkit::test]
async fn mentions_the_unused_proxy_if_no_source_can_be_reached() {
    let lab = world().await;
    let config = lab.folder.file("dynflare.toml", &lab.config("")).display().to_string();
    let variables = [
        ("HTTPS_PROXY", "http://192.0.2.1:3128"),
        ("CLOUDFLARE_API_TOKEN", crate::support::lab::TOKEN),
    ];
    for command in ["update", "doctor"] {
        let source = ["--quorum", "1", "-s", "url:http://www.invalid"];
        let arguments = [&[command, "-c", &config, "-r", RECORD], source.as_slice()].concat();
        let ran = dynflare(arguments).envs(&variables).run().await;
        let hint = "allow this machine to connect to the Internet directly: the proxy in \
                    $HTTPS_PROXY is not used";
        assert!(format!("{}{}", ran.stdout, ran.stderr).contains(hint), "{ran:?}");
    }
}
