//! Simulated days: the real program, as the daemon and from cron, on a clock that only moves while
//! it has nothing to do. All days take their [`step`]s in the same [`home`], which shows a
//! [`referee`] what happens.
//!
//! [`families`], [`history`], [`incidents`], [`left_behind`], [`messages`], [`retries`] and
//! [`wanted`] are the suites. Each of them names its promises, and [`mixed`] judges its days by
//! the promises of all four that have random days.
//!
//! `DYNFLARE_TEST_SEEDS=0..50` selects other days, and `DYNFLARE_TEST_PROGRAM` is the path of
//! another build to test. [`transcript`] compares two builds.

mod accounts;
mod clock;
mod families;
mod faults;
mod history;
mod home;
mod inbox;
mod incidents;
pub(crate) mod labs;
mod left_behind;
mod messages;
mod mixed;
mod program;
mod providers;
mod referee;
mod reports;
mod retries;
mod servers;
mod step;
mod suite;
mod switched;
mod table;
mod timeline;
mod transcript;
mod wanted;

use dynflare_testkit::length::length;
use std::ops::Range;

#[expect(clippy::disallowed_methods, reason = "these variables are no settings of the program")]
pub(crate) fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

fn seeds() -> Range<u64> {
    selected_seeds().unwrap_or(length(0..1, 0..50))
}

/// The range in `DYNFLARE_TEST_SEEDS`, if that is set.
pub(crate) fn selected_seeds() -> Option<Range<u64>> {
    let text = variable("DYNFLARE_TEST_SEEDS")?;
    let parse = || {
        let (start, end) = text.split_once("..")?;
        Some(start.parse().ok()?..end.parse().ok()?)
    };
    Some(parse().expect("DYNFLARE_TEST_SEEDS is a range, such as 0..50"))
}
