//! Collects the times that servers report (`Date`, RFC 9110 §6.6.1), to check this machine's clock.

use crate::time::clock::unix_now;
use crate::time::http_date;
use hyper::HeaderMap;
use hyper::header::AGE;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::Arc;

/// How far the servers' clocks are ahead of this machine's. Clones share the collected times. The
/// default collects nothing.
#[derive(Clone, Debug, Default)]
pub struct ServerClocks(Option<Arc<Mutex<BTreeMap<String, i64>>>>);

impl ServerClocks {
    /// Creates a collector.
    pub fn listening() -> Self {
        Self(Some(Arc::default()))
    }

    /// Stores the time of a server, if the response contains it. `Age` is added for a response from
    /// a cache.
    pub(crate) fn note(&self, server: String, headers: &HeaderMap) {
        let Some(offsets) = &self.0 else { return };
        let age = headers
            .get(AGE)
            .and_then(|age| age.to_str().ok()?.trim().parse::<i64>().ok())
            .unwrap_or(0);
        let Some(server_time) = http_date::of_server(headers) else { return };
        let offset = age
            .saturating_add_unsigned(server_time.as_secs())
            .saturating_sub_unsigned(unix_now().as_secs());
        // A delayed response makes the clock appear slow, so the latest time is the most accurate.
        offsets
            .lock()
            .entry(server)
            .and_modify(|known| *known = offset.max(*known))
            .or_insert(offset);
    }

    /// For each server (host and port), how many seconds its clock is ahead of this machine's.
    pub fn offsets(&self) -> Vec<(String, i64)> {
        self.0.iter().flat_map(|offsets| offsets.lock().clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use hyper::header::{DATE, HeaderValue};

    #[test]
    fn only_an_active_collector_stores_times_and_age_is_added() {
        // 1994-11-06 08:49:37 UTC, the example of RFC 9110 §5.6.7.
        let mut headers = HeaderMap::from_iter([(
            DATE,
            HeaderValue::from_static("Sun, 06 Nov 1994 08:49:37 GMT"),
        )]);
        let (inactive, active) = (ServerClocks::default(), ServerClocks::listening());
        for dates in [&inactive, &active] {
            dates.note("api.example.com".to_owned(), &headers);
        }
        assert_eq!(inactive.offsets(), []);
        let ahead = |dates: &ServerClocks| dates.offsets()[0].1;
        let without_age = ahead(&active);
        assert!(without_age < -900_000_000, "{without_age}");
        headers.insert(AGE, HeaderValue::from_static("86400"));
        active.note("api.example.com".to_owned(), &headers);
        let difference = ahead(&active) - without_age;
        assert!(
            (86_000..=86_400).contains(&difference),
            "the age of one day is added, except for the time that the test takes: {difference}"
        );
        active.note("no-date.example.com".to_owned(), &HeaderMap::new());
        assert_eq!(active.offsets().len(), 1);
    }
}
