//! Locks out clients after too many wrong passwords. No I/O, and the caller provides the time.
//!
//! Only distinct wrong secrets count: for each combination of client address and account, and with
//! a higher limit for each address. A device with an outdated password therefore does not lock
//! itself out, and an attacker cannot lock an account for other clients. Lockouts double up to one
//! hour, and old failures expire. Unknown accounts are treated like existing ones.

use crate::bounded_cache::bounded_cache;
use lru::LruCache;
use std::collections::HashSet;
use std::net::IpAddr;
use std::time::Duration;

/// The number of distinct wrong secrets that locks an address out of one account.
const FREE_PAIR_FAILURES: u32 = 5;

/// The number of distinct wrong secrets that locks an address out of all accounts.
const FREE_ADDRESS_FAILURES: u32 = 20;

/// The duration of the first lockout.
const FIRST_LOCKOUT: Duration = Duration::from_secs(60);

/// The maximum duration of a lockout.
const MAX_LOCKOUT: Duration = Duration::from_hours(1);

/// One failure expires after each such period without a new one.
const FAILURE_EXPIRY: Duration = Duration::from_mins(10);

/// The maximum number of simultaneous password checks for one address.
const MAX_CONCURRENT_CHECKS: u32 = 4;

/// A short keyed digest of an account name or a secret.
pub type CredentialDigest = u64;

/// A client address with the account that it tries to use.
pub type LoginOrigin = (IpAddr, CredentialDigest);

/// An earlier login from one address, at this or another instance of the server.
#[derive(Clone, Copy, Debug)]
pub struct PastLogin {
    /// The account.
    pub account: CredentialDigest,
    /// The secret if it was wrong. `None` after a successful login.
    pub wrong_secret: Option<CredentialDigest>,
    /// How long ago it was.
    pub age: Duration,
}

/// Why credentials are not accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LoginRefusal {
    /// The secret is wrong.
    Wrong,
    /// The same wrong secret was tried before, so the audit log already contains it.
    WrongAgain,
    /// The client is locked out for this time.
    Locked(Duration),
    /// The secret cannot be checked at the moment.
    Busy,
}

#[derive(Debug, Default)]
struct FailureCount {
    failures: u32,
    last: Duration,
    until: Duration,
    wrong_secrets: Vec<CredentialDigest>,
    /// Whether this address has logged in to the account before.
    has_logged_in: bool,
    checking: u32,
}

impl FailureCount {
    fn remaining_lockout(&self, now: Duration) -> Option<Duration> {
        self.until.checked_sub(now).filter(|remaining| !remaining.is_zero())
    }

    fn fail(&mut self, allowed: u32, now: Duration) {
        let expired = now.saturating_sub(self.last).as_secs() / FAILURE_EXPIRY.as_secs();
        self.failures = self
            .failures
            .saturating_sub(u32::try_from(expired).unwrap_or(u32::MAX))
            .saturating_add(1);
        self.last = now;
        if let Some(beyond) = self.failures.checked_sub(allowed) {
            let lockout =
                FIRST_LOCKOUT.saturating_mul(1_u32.checked_shl(beyond).unwrap_or(u32::MAX));
            self.until = now + lockout.min(MAX_LOCKOUT);
        }
    }
}

/// The failure counters and lockouts.
#[derive(Debug)]
pub struct LoginLockouts {
    pairs: LruCache<LoginOrigin, FailureCount>,
    addresses: LruCache<IpAddr, FailureCount>,
}

impl Default for LoginLockouts {
    fn default() -> Self {
        Self { pairs: bounded_cache(), addresses: bounded_cache() }
    }
}

impl LoginLockouts {
    /// Whether credentials are checked. During a lockout even correct ones are refused, so that an
    /// attacker learns nothing. If a whole address is locked out, accounts that have logged in from
    /// there before are still admitted.
    pub fn admit(&mut self, pair: LoginOrigin, now: Duration) -> Result<(), Duration> {
        let of_pair = self.pairs.get(&pair);
        if let Some(remaining) = of_pair.and_then(|count| count.remaining_lockout(now)) {
            return Err(remaining);
        }
        let has_logged_in = of_pair.is_some_and(|count| count.has_logged_in);
        self.address_lockout(pair.0, now).filter(|_| !has_logged_in).map_or(Ok(()), Err)
    }

    fn address_lockout(&mut self, address: IpAddr, now: Duration) -> Option<Duration> {
        self.addresses.get(&address)?.remaining_lockout(now)
    }

    /// Whether to run the slow check of a secret. Call [`Self::admit`] first, and only call this
    /// for secrets that are not known to be correct. After the check, call [`Self::end_check`].
    pub fn begin_check(
        &mut self,
        pair: LoginOrigin,
        secret: CredentialDigest,
        now: Duration,
    ) -> Result<(), LoginRefusal> {
        if self.pairs.get(&pair).is_some_and(|count| count.wrong_secrets.contains(&secret)) {
            return Err(LoginRefusal::WrongAgain);
        }
        if let Some(remaining) = self.address_lockout(pair.0, now) {
            // This account has logged in here before, and its correct secret is known. So this one
            // is a guess.
            self.note_wrong_secret(pair, secret, now);
            return Err(LoginRefusal::Locked(remaining));
        }
        let by_address = self.of_address(pair.0);
        if by_address.checking >= MAX_CONCURRENT_CHECKS {
            return Err(LoginRefusal::Busy);
        }
        by_address.checking += 1;
        Ok(())
    }

    /// Ends a check that [`Self::begin_check`] allowed, whatever its result.
    pub fn end_check(&mut self, address: IpAddr) {
        if let Some(by_address) = self.addresses.get_mut(&address) {
            by_address.checking = by_address.checking.saturating_sub(1);
        }
    }

    /// Counts a wrong secret.
    pub fn note_wrong_secret(
        &mut self,
        pair: LoginOrigin,
        secret: CredentialDigest,
        now: Duration,
    ) {
        let count = self.of_pair(pair);
        if count.wrong_secrets.contains(&secret) {
            return;
        }
        if count.wrong_secrets.len() >= FREE_PAIR_FAILURES as usize {
            count.wrong_secrets.remove(0);
        }
        count.wrong_secrets.push(secret);
        count.fail(FREE_PAIR_FAILURES, now);
        self.of_address(pair.0).fail(FREE_ADDRESS_FAILURES, now);
    }

    /// Notes a correct secret. Earlier failures still count until they expire, so that an attacker
    /// behind the same address as the legitimate user gains no additional attempts.
    pub fn note_right_secret(&mut self, pair: LoginOrigin) {
        self.of_pair(pair).has_logged_in = true;
    }

    /// Replaces what is known about a client with the logins from its address, oldest first. The
    /// time `now` must be later than the age of each.
    pub fn restore(&mut self, pair: LoginOrigin, logins: &[PastLogin], now: Duration) {
        let earlier = self.of_pair(pair);
        *earlier = FailureCount { has_logged_in: earlier.has_logged_in, ..FailureCount::default() };
        let earlier = self.of_address(pair.0);
        *earlier = FailureCount { checking: earlier.checking, ..FailureCount::default() };
        let mut counted = HashSet::new();
        for PastLogin { account, wrong_secret, age } in logins {
            let Some(secret) = wrong_secret else {
                self.of_pair(pair).has_logged_in |= *account == pair.1;
                continue;
            };
            if !counted.insert((account, secret)) {
                continue;
            }
            let at = now.saturating_sub(*age);
            if *account == pair.1 {
                self.note_wrong_secret(pair, *secret, at);
            } else {
                self.of_address(pair.0).fail(FREE_ADDRESS_FAILURES, at);
            }
        }
    }

    /// Forgets which secrets are wrong, because passwords may have changed. Lockouts stay.
    pub fn forget_secrets(&mut self) {
        self.pairs.iter_mut().for_each(|(_, pair)| pair.wrong_secrets.clear());
    }

    fn of_pair(&mut self, pair: LoginOrigin) -> &mut FailureCount {
        self.pairs.get_or_insert_mut(pair, FailureCount::default)
    }

    fn of_address(&mut self, address: IpAddr) -> &mut FailureCount {
        self.addresses.get_or_insert_mut(address, FailureCount::default)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::assert_matches;

    const HOME: CredentialDigest = 1;
    const OTHER: CredentialDigest = 2;

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(1000 + seconds)
    }

    fn ip(last: u8) -> IpAddr {
        IpAddr::from([192, 0, 2, last])
    }

    fn guess(
        lockouts: &mut LoginLockouts,
        pair: LoginOrigin,
        secret: CredentialDigest,
        now: Duration,
    ) -> Result<(), LoginRefusal> {
        if let Err(remaining) = lockouts.admit(pair, now) {
            return Err(LoginRefusal::Locked(remaining));
        }
        let decision = lockouts.begin_check(pair, secret, now);
        if decision == Ok(()) {
            lockouts.end_check(pair.0);
            lockouts.note_wrong_secret(pair, secret, now);
        }
        decision
    }

    #[test]
    fn five_wrong_passwords_only_lock_one_address_out_of_one_account() {
        let mut lockouts = LoginLockouts::default();
        let pair = (ip(1), HOME);
        for secret in 0..5 {
            assert_eq!(guess(&mut lockouts, pair, secret, at(0)), Ok(()));
        }
        assert_eq!(guess(&mut lockouts, pair, 9, at(0)), Err(LoginRefusal::Locked(FIRST_LOCKOUT)));
        assert_eq!(
            lockouts.admit((ip(2), HOME), at(0)),
            Ok(()),
            "other addresses can use the account"
        );
        assert_eq!(lockouts.begin_check((ip(2), HOME), 9, at(0)), Ok(()));
        assert_eq!(
            lockouts.admit((ip(1), OTHER), at(0)),
            Ok(()),
            "the address can use other accounts"
        );
        // After the lockout, one attempt is allowed. The next lockout is twice as long.
        assert_eq!(guess(&mut lockouts, pair, 9, at(61)), Ok(()));
        assert_eq!(
            guess(&mut lockouts, pair, 10, at(61)),
            Err(LoginRefusal::Locked(FIRST_LOCKOUT * 2))
        );
    }

    #[test]
    fn a_repeated_wrong_password_never_causes_a_lockout() {
        let mut lockouts = LoginLockouts::default();
        let pair = (ip(1), HOME);
        assert_eq!(guess(&mut lockouts, pair, 7, at(0)), Ok(()));
        for second in 0..10_000 {
            assert_eq!(guess(&mut lockouts, pair, 7, at(second)), Err(LoginRefusal::WrongAgain));
        }
        assert_eq!(lockouts.admit(pair, at(10_000)), Ok(()));
        lockouts.forget_secrets();
        assert_eq!(
            lockouts.begin_check(pair, 7, at(10_000)),
            Ok(()),
            "the password may be correct after a reload"
        );
    }

    #[test]
    fn many_guesses_lock_the_address_except_for_accounts_that_logged_in_before() {
        let mut lockouts = LoginLockouts::default();
        let known_pair = (ip(1), 1000);
        lockouts.note_right_secret(known_pair);
        for account in 0..20 {
            assert_eq!(guess(&mut lockouts, (ip(1), account), 0, at(0)), Ok(()));
        }
        assert_eq!(lockouts.admit((ip(1), 99), at(0)), Err(FIRST_LOCKOUT));
        assert_eq!(lockouts.admit((ip(2), 99), at(0)), Ok(()));
        assert_eq!(
            lockouts.admit(known_pair, at(0)),
            Ok(()),
            "an account that logged in from here is still admitted"
        );
        for secret in 0..5 {
            assert_matches!(
                guess(&mut lockouts, known_pair, secret, at(0)),
                Err(LoginRefusal::Locked(_))
            );
        }
        assert!(
            lockouts.admit(known_pair, at(0)).is_err(),
            "guesses for that account cause a lockout, too"
        );
    }

    #[test]
    fn failures_expire() {
        let mut lockouts = LoginLockouts::default();
        let pair = (ip(1), HOME);
        for secret in 0..4 {
            assert_eq!(guess(&mut lockouts, pair, secret, at(0)), Ok(()));
        }
        // After forty minutes, all four failures have expired.
        for secret in 10..15 {
            assert_eq!(guess(&mut lockouts, pair, secret, at(2400)), Ok(()));
        }
        assert_eq!(
            guess(&mut lockouts, pair, 99, at(2400)),
            Err(LoginRefusal::Locked(FIRST_LOCKOUT))
        );
    }

    #[test]
    fn a_lockout_lasts_at_most_one_hour() {
        let mut lockouts = LoginLockouts::default();
        let pair = (ip(1), HOME);
        let mut now = at(0);
        let mut longest = Duration::ZERO;
        for secret in 0..60 {
            if let Err(LoginRefusal::Locked(remaining)) = guess(&mut lockouts, pair, secret, now) {
                longest = longest.max(remaining);
                now += remaining;
            }
        }
        assert!(longest > FIRST_LOCKOUT * 8 && longest <= MAX_LOCKOUT, "{longest:?}");
    }

    #[test]
    fn restored_logins_cause_the_same_lockouts_as_at_the_instance_that_saw_them() {
        let past = |account, wrong_secret, seconds| PastLogin {
            account,
            wrong_secret,
            age: Duration::from_secs(seconds),
        };
        let pair = (ip(1), HOME);
        let mut logins: Vec<PastLogin> =
            (0..4).map(|secret| past(HOME, Some(secret), 30)).collect();
        logins.push(past(HOME, Some(3), 20));
        let mut lockouts = LoginLockouts::default();
        lockouts.restore(pair, &logins, at(0));
        assert_eq!(lockouts.admit(pair, at(0)), Ok(()), "a repeated password does not count");
        assert_eq!(lockouts.begin_check(pair, 3, at(0)), Err(LoginRefusal::WrongAgain));
        logins.push(past(HOME, Some(4), 10));
        for _ in 0..2 {
            lockouts.restore(pair, &logins, at(0));
            assert_eq!(lockouts.admit(pair, at(0)), Err(Duration::from_secs(50)));
        }
        assert_eq!(lockouts.admit((ip(1), OTHER), at(0)), Ok(()));
        // Wrong passwords for other accounts lock the address, except for accounts that have logged
        // in.
        let mut logins: Vec<PastLogin> =
            (100..120).map(|account| past(account, Some(0), 10)).collect();
        logins.push(past(OTHER, None, 5));
        let mut lockouts = LoginLockouts::default();
        lockouts.restore(pair, &logins, at(0));
        assert!(lockouts.admit(pair, at(0)).is_err());
        lockouts.restore((ip(1), OTHER), &logins, at(0));
        assert_eq!(lockouts.admit((ip(1), OTHER), at(0)), Ok(()));
    }

    #[test]
    fn at_most_four_checks_run_for_one_address() {
        let mut lockouts = LoginLockouts::default();
        for secret in 0..4 {
            assert_eq!(lockouts.begin_check((ip(1), HOME), secret, at(0)), Ok(()));
        }
        assert_eq!(lockouts.begin_check((ip(1), OTHER), 9, at(0)), Err(LoginRefusal::Busy));
        lockouts.end_check(ip(1));
        assert_eq!(lockouts.begin_check((ip(1), OTHER), 9, at(0)), Ok(()));
    }
}
