//! Remembers which records are up to date, so that repeated updates need no API call.

use dynflare_core::record::RrSetKey;
use std::collections::HashMap;
use std::net::IpAddr;
use std::time::Duration;
use tokio::time::Instant;

/// The maximum number of records that are remembered. If it is exceeded, all are forgotten and
/// checked again. So many names at one provider indicate a mistake or an attack.
const MAX_RECORDS: usize = 65_536;

/// The values that the last rounds confirmed, with the time of the confirmation. `None` is a
/// deleted record.
#[derive(Debug, Default)]
pub(super) struct UpToDateRecords(HashMap<RrSetKey, (Option<IpAddr>, Instant)>);

impl UpToDateRecords {
    /// Whether a record had the wanted value less than `audit` ago.
    pub(super) fn is_up_to_date(
        &self,
        key: &RrSetKey,
        desired: Option<IpAddr>,
        audit: Duration,
    ) -> bool {
        self.0
            .get(key)
            .is_some_and(|(current, since)| *current == desired && since.elapsed() < audit)
    }

    /// Notes that a record has the wanted value.
    pub(super) fn note(&mut self, key: RrSetKey, desired: Option<IpAddr>) {
        if self.0.len() >= MAX_RECORDS && !self.0.contains_key(&key) {
            self.0.clear();
        }
        self.0.insert(key, (desired, Instant::now()));
    }

    /// Forgets a record, so that it is checked again.
    pub(super) fn forget(&mut self, key: &RrSetKey) {
        self.0.remove(key);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::RecordType;

    #[dynflare_testkit::test(start_paused)]
    async fn a_record_is_up_to_date_until_its_audit_is_due_or_it_is_forgotten() {
        let key = RrSetKey {
            name: DomainName::parse("home.example.org").expect("a name"),
            rtype: RecordType::A,
        };
        let desired = Some(IpAddr::from([203, 0, 113, 7]));
        let audit = Duration::from_secs(3600);
        let mut records = UpToDateRecords::default();
        assert!(!records.is_up_to_date(&key, desired, audit));
        records.note(key.clone(), desired);
        assert!(records.is_up_to_date(&key, desired, audit));
        assert!(!records.is_up_to_date(&key, None, audit));
        tokio::time::advance(audit).await;
        assert!(!records.is_up_to_date(&key, desired, audit), "the audit is due");
        records.note(key.clone(), desired);
        records.forget(&key);
        assert!(!records.is_up_to_date(&key, desired, audit));
    }
}
