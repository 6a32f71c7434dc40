//! `dynflare status` at terminals of several widths.

use crate::cli::terminal::{at_terminal, plain};
use crate::support::scripted_status::{Played, now};
use dynflare_messages::record::RecordIdentity;
use dynflare_report::status::{RecordState, RecordStatus};
use std::sync::Arc;
use std::time::Duration;

#[dynflare_testkit::test]
async fn verbose_output_has_columns_at_a_wide_terminal_and_blocks_at_a_narrow_one() {
    let daemon = Played::new();
    daemon.status.send_modify(|status| {
        let failing = RecordStatus {
            record: RecordIdentity {
                account: "cloudflare".into(),
                name: "www.example.org".into(),
                rtype: "AAAA".into(),
            },
            state: RecordState::Failed,
            failures: 2,
            since: now().minus(Duration::from_hours(1)),
            cause: Some("the token was rejected".into()),
            ..RecordStatus::default()
        };
        Arc::make_mut(status).records.push(failing);
    });
    let folder = daemon.folder.path().display().to_string();
    let asked = ["status", "-v", "--state-dir", &folder];
    let Some((wide, code)) = at_terminal(120, &asked, &[]).await else { return };
    assert_eq!(code, 0, "{wide}");
    assert!(wide.contains("\u{1b}[1mHOSTNAME"), "{wide:?}");
    for line in [
        "1 of 2 hostnames failing · last checked 3 minutes ago, next check in 2 minutes",
        "error: cannot update www.example.org AAAA at cloudflare",
        "  cause: the token was rejected",
        "home.example.org  A     cloudflare  203.0.113.7  up to date              2 hours ago",
        "www.example.org   AAAA  cloudflare               failing for 60 minutes",
    ] {
        assert!(plain(&wide).lines().any(|shown| shown == line), "{line}\n{}", plain(&wide));
    }
    let Some((narrow, _)) = at_terminal(40, &asked, &[("NO_COLOR", "1")]).await else { return };
    assert!(!narrow.contains('\u{1b}'), "{narrow:?}");
    assert!(
        narrow.contains("home.example.org\n    type     A\n    account  cloudflare\n"),
        "{narrow}"
    );
}
