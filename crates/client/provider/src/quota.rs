//! Some providers only allow an account a certain number of requests a day or a month. Pacing
//! cannot help with that, and a run from cron does not know what earlier runs have sent. Dynflare
//! therefore compares a configuration with the quota, and tells the user beforehand.

use crate::budgets::RequestRate;

/// The number of requests that an account may send in a day or a month.
#[derive(Clone, Copy, Debug, derive_more::Display)]
#[display("{requests} requests a {period}")]
pub struct RequestQuota {
    requests: usize,
    period: Period,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
enum Period {
    #[display("day")]
    Day,
    #[display("month")]
    Month,
}

impl RequestQuota {
    pub(crate) const fn daily(requests: usize) -> Self {
        Self { requests, period: Period::Day }
    }

    pub(crate) const fn monthly(requests: usize) -> Self {
        Self { requests, period: Period::Month }
    }

    /// The length of its longest period.
    pub fn days(self) -> usize {
        match self.period {
            Period::Day => 1,
            Period::Month => 31,
        }
    }

    /// How many requests an account can send every day.
    pub fn requests_per_day(self) -> usize {
        self.requests / self.days()
    }

    /// The limit that Dynflare enforces. A monthly quota has none, because that could stop updates
    /// for weeks although the provider might accept them.
    pub(crate) fn enforced_rate(self) -> Option<RequestRate> {
        (self.period == Period::Day).then(|| RequestRate::requests(self.requests, 86_400))
    }
}
