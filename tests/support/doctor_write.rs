//! The lab for `dynflare doctor --write`, and a short form of its report.

use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::harness::TestOutput;

pub(crate) const ZONE: &str = "example.org";

pub(crate) const NAME: &str = "dynflare-write-test.example.org";

pub(crate) const WRITE: [&str; 3] = ["doctor", "--write", "--yes"];

pub(crate) const PASSED: &str =
    "cloudflare: prepare ok, create ok, change ok, name servers not asked, delete ok";

pub(crate) async fn lab() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new(ZONE));
    lab
}

/// The last line without the version.
pub(crate) fn report(ran: &TestOutput) -> &str {
    let start = concat!("dynflare ", env!("CARGO_PKG_VERSION"), " at ");
    ran.stdout.lines().last().and_then(|line| line.strip_prefix(start)).unwrap_or(&ran.stdout)
}
