//! Which records a refusal of a write-only provider suspends, and for how long.

use super::fixture::{Account, FinishedRound, Play, Says, key, outcomes};
use super::push::name_servers;
use crate::support::scripted_dns::NEW;
use async_trait::async_trait;
use dynflare_core::Timestamp;
use dynflare_core::desired::record_policy::RecordPolicy;
use dynflare_core::failure::suspension::{Suspension, SuspensionPeriod, SuspensionScope};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_core::saved_state::SavedState;
use dynflare_core::saved_state::dns_finding::DnsFinding;
use dynflare_engine::state::StateStore;
use dynflare_messages::clean::Cleaner;
use dynflare_net::BoxFuture;
use dynflare_provider::push::{
    PushAdapter, PushFamilyScope, PushLimits, PushOutcome, PushUpdate, PushUpdateError,
    RefusalKind, ReplyScope, ShortDigest,
};
use dynflare_report::cause;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const HOUR: u64 = 60 * 60;

/// An address that follows [`NEW`].
const NEXT: &str = "203.0.113.8";

/// A reply that refuses a request.
type Reply = (FaultClass, ReplyScope);

const BADAUTH: Reply = (FaultClass::Denied, ReplyScope::Account);
const NOHOST: Reply = (FaultClass::NoSuchName, ReplyScope::Name);
const ABUSE: Reply = (FaultClass::Barred, ReplyScope::Name);
const BADIP: Reply = (FaultClass::Invalid, ReplyScope::Name);
const SERVER_ERROR: Reply = (FaultClass::Unavailable, ReplyScope::Account);
const TIMEOUT: Reply = (FaultClass::Unconfirmed, ReplyScope::Name);
const UNKNOWN_TEXT: Reply = (FaultClass::Unexpected, ReplyScope::Name);

/// A provider with one name in each request.
#[derive(Clone, Default)]
struct Provider {
    per_call: PushFamilyScope,
    cooldown: Duration,
    allows_retries: bool,
    /// It refuses the requests that contain this text.
    refusal: Option<(&'static str, Reply)>,
    /// Each with its label and its types, such as `home A AAAA`.
    requests: Arc<Mutex<Vec<String>>>,
}

#[async_trait]
impl PushAdapter for Provider {
    fn limits(&self) -> PushLimits {
        PushLimits {
            cooldown: self.cooldown,
            refresh: None,
            names_per_call: 1,
            per_call: self.per_call,
        }
    }

    fn settings_digest(&self, _salt: u64) -> ShortDigest {
        [0; 3]
    }

    fn refusal_kind(&self, _refusal: &Fault) -> RefusalKind {
        if self.allows_retries { RefusalKind::Unexplained } else { RefusalKind::Final }
    }

    async fn push(&self, updates: &[PushUpdate]) -> Vec<Result<PushOutcome, PushUpdateError>> {
        let is_joint = self.per_call != PushFamilyScope::OneFamily;
        let mut results = Vec::new();
        let mut ended = None;
        for request in updates.chunk_by(|one, next| is_joint && one.key.name == next.key.name) {
            let result = ended.clone().map_or_else(|| self.answer(request), Err);
            ended = result.as_ref().err().and_then(PushUpdateError::for_remaining_updates);
            results.extend(vec![result; request.len()]);
        }
        results
    }
}

impl Provider {
    fn answer(&self, updates: &[PushUpdate]) -> Result<PushOutcome, PushUpdateError> {
        let label = updates[0].key.name.as_str().trim_end_matches(".example.org");
        let types: Vec<String> =
            updates.iter().map(|update| update.key.rtype.to_string()).collect();
        let request = format!("{label} {}", types.join(" "));
        self.requests.lock().expect("no panic").push(request.clone());

        let Some((_, (class, scope))) = self.refusal.filter(|(text, _)| request.contains(text))
        else {
            return Ok(PushOutcome::Updated);
        };
        let is_refusal = !class.policy().is_temporary();
        let suspension = is_refusal.then_some(SuspensionPeriod::UntilChanged);
        Err(PushUpdateError {
            scope,
            suspension,
            ..PushUpdateError::retryable(Fault::new(class, "refused"))
        })
    }
}

/// A home whose rounds are ten minutes apart.
struct SpacedRounds {
    provider: Provider,
    state: SavedState,
    now: Timestamp,
    address: &'static str,
    ipv6: &'static str,
    refresh_after: Option<Duration>,
    /// What DNS returns for `home`. `None` if it is not asked.
    in_dns: Option<&'static [&'static str]>,
    answering_servers: usize,
    store: Option<Arc<dyn StateStore>>,
    last: Option<FinishedRound>,
}

impl SpacedRounds {
    /// A home in which the A record of `home` has worked.
    async fn new(per_call: PushFamilyScope) -> Self {
        let provider = Provider { per_call, ..Provider::default() };
        let mut home = Self {
            provider,
            state: SavedState::default(),
            now: Timestamp::from_secs(1_000_000),
            address: NEW,
            ipv6: "2001:db8::7",
            refresh_after: None,
            in_dns: None,
            answering_servers: 2,
            store: None,
            last: None,
        };
        assert_eq!(home.run(&["home A"]).await, ["home A"]);
        home
    }

    /// Runs a round with these records, and returns its requests.
    async fn run(&mut self, records: &[&str]) -> Vec<String> {
        self.now = self.now.plus(Duration::from_mins(10));
        let keys: Vec<RrSetKey> = records.iter().map(|record| record_key(record)).collect();
        let mut play = Play {
            memory: self.state.clone(),
            now: self.now,
            keeper: self.store.clone(),
            v4: Says::Address(self.address),
            v6: Says::Address(self.ipv6),
            conditions: RecordPolicy { refresh_after: self.refresh_after, ..Default::default() },
            ..Play::new(&Account::default())
        };
        if self.in_dns.is_some() {
            play.name_servers = Some(name_servers(self.answering_servers, self.in_dns).await);
        }

        let finished = play.pushes(&keys, self.provider.clone()).await;
        self.state = finished.saved_state.clone();
        self.last = Some(finished);
        std::mem::take(&mut self.provider.requests.lock().expect("no panic"))
    }

    /// Runs a round for `home` a minute after the last one, and returns the number of requests.
    async fn run_soon(&mut self, address: &'static str, reply: Option<Reply>) -> usize {
        self.now = self.now.minus(Duration::from_mins(9));
        self.address = address;
        self.provider.refusal = reply.map(|reply| ("", reply));
        self.run(&["home A"]).await.len()
    }

    fn outcomes(&self) -> Vec<&'static str> {
        outcomes(self.last.as_ref().expect("a round"))
    }

    fn hint(&self, record: usize) -> String {
        let mut event = self.last.as_ref().expect("a round").records[record].clone();
        event.entry.text = Some(event.key.name.as_str().into());
        cause::explain(&event, &Cleaner::default()).and_then(|why| why.hint).expect("a hint").into()
    }

    /// Gives the state the suspension that an earlier version has saved after this record was
    /// refused.
    fn refuse_as_earlier_version(&mut self, record: &str, (class, scope): Reply) {
        self.now = self.now.plus(Duration::from_mins(10));
        let key = Play::place(&record_key(record));
        self.state.note_push(&key, self.now);
        self.state.note_push_refused(&key, None);

        let name = (scope == ReplyScope::Name).then_some(key.key.name);
        let suspension = Suspension {
            class,
            what: "refused".into(),
            said: None,
            since: self.now,
            until: None,
            salt: 1,
            mark: [0; 3],
        };
        self.state.suspensions.put(SuspensionScope { account: key.account, name }, suspension);
    }
}

fn record_key(record: &str) -> RrSetKey {
    let (label, rtype) = record.split_once(' ').expect("a label and a type");
    key(
        &format!("{label}.example.org"),
        if rtype == "A" { RecordType::A } else { RecordType::Aaaa },
    )
}

#[dynflare_testkit::test(start_paused)]
async fn a_new_name_with_other_credentials_only_holds_up_new_records_while_it_is_listed() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.provider.refusal = Some(("cloud", BADAUTH));
    home.address = "203.0.113.8";
    let all = ["cloud A", "home A", "nas A"];

    assert_eq!(home.run(&all).await, ["home A", "cloud A"]);
    assert!(
        home.hint(2)
            .starts_with("check that these credentials are also valid for cloud.example.org")
    );
    home.address = "203.0.113.9";
    assert_eq!(home.run(&all).await, ["home A"]);
    assert_eq!(home.outcomes(), ["failed", "changed", "failed"]);

    assert_eq!(home.run(&all[1..]).await, ["nas A"]);
    assert_eq!(home.run(&all).await, [""; 0], "a removed record keeps its own suspension");
    assert_eq!(home.outcomes(), ["failed", "unchanged", "unchanged"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_revoked_password_with_twenty_new_names_causes_two_requests() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.provider.refusal = Some(("", BADAUTH));
    let new = (10..30)
        .flat_map(|number| [format!("app{number} A"), format!("app{number} AAAA")])
        .collect::<Vec<_>>();
    let all = new.iter().map(String::as_str).chain(["home A"]).collect::<Vec<_>>();

    let mut requests = Vec::new();
    for address in [NEW, NEW, "203.0.113.8", "203.0.113.8", "203.0.113.9"] {
        home.address = address;
        requests.extend(home.run(&all).await);
    }
    assert_eq!(requests, ["app10 A", "home A"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_refused_aaaa_record_spares_the_a_records_and_names_the_way_out() {
    for per_call in
        [PushFamilyScope::OneFamily, PushFamilyScope::BothFamilies, PushFamilyScope::WholeName]
    {
        for reply in [BADAUTH, BADIP, NOHOST] {
            let mut home = SpacedRounds::new(per_call).await;
            home.provider.refusal = Some(("AAAA", reply));
            assert_eq!(home.run(&["home A", "home AAAA"]).await, ["home AAAA"]);
            assert!(
                home.hint(1).starts_with("run `dynflare set home.example.org type=A`"),
                "{}",
                home.hint(1)
            );

            home.address = "203.0.113.8";
            assert_eq!(home.run(&["home A", "home AAAA", "nas A"]).await, ["home A", "nas A"]);
            assert_eq!(home.outcomes(), ["changed", "failed", "changed"]);
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_a_record_that_was_refused_together_with_its_aaaa_record_is_sent_alone() {
    for reply in [BADAUTH, BADIP] {
        let mut home = SpacedRounds::new(PushFamilyScope::WholeName).await;
        home.provider.refusal = Some(("AAAA", reply));
        home.address = "203.0.113.8";
        assert_eq!(home.run(&["home A", "home AAAA"]).await, ["home A", "home AAAA"]);

        for allows_retries in [false, true] {
            let mut home = SpacedRounds::new(PushFamilyScope::WholeName).await;
            let refusal = Some(("AAAA", reply));
            home.provider = Provider {
                refusal,
                allows_retries,
                cooldown: Duration::from_secs(60),
                ..home.provider
            };
            home.address = "203.0.113.8";
            assert_eq!(home.run(&["home A", "home AAAA"]).await, ["home A AAAA"]);
            assert_eq!(
                home.run(&["home A", "home AAAA"]).await,
                ["home A"],
                "it has worked before"
            );
        }

        let mut home = SpacedRounds::new(PushFamilyScope::WholeName).await;
        home.provider.refusal = Some(("AAAA", reply));
        assert_eq!(home.run(&["nas A", "nas AAAA"]).await, ["nas A AAAA"]);
        assert_eq!(home.run(&["nas A", "nas AAAA"]).await, [""; 0]);
        assert_eq!(home.run(&["nas A"]).await, ["nas A"], "the user has set `type=A`");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn abuse_suspends_the_whole_name_and_its_records_fail_without_a_change() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.provider.refusal = Some(("home AAAA", ABUSE));
    home.run(&["home A", "home AAAA"]).await;

    assert_eq!(home.run(&["home A", "nas A"]).await, ["nas A"]);
    assert_eq!(home.outcomes(), ["failed", "changed"]);
}

#[dynflare_testkit::test(start_paused)]
async fn an_unknown_name_resumes_once_dns_has_lacked_it_and_has_it_again() {
    for has_been_missing in [true, false] {
        let mut home = SpacedRounds::new(PushFamilyScope::WholeName).await;
        home.provider.refusal = Some(("home", NOHOST));
        home.in_dns = Some(if has_been_missing { &[] } else { &[NEW] });
        home.address = "203.0.113.8";
        assert_eq!(home.run(&["home A"]).await, ["home A"]);

        home.provider.refusal = None;
        home.in_dns = Some(&[NEW]);
        home.address = NEW;
        assert_eq!(home.run(&["home A"]).await, [""; 0]);
        assert_eq!(home.outcomes(), ["failed"], "the next address would not be sent");

        home.now = home.now.plus(Duration::from_hours(1));
        home.address = "203.0.113.9";
        assert_eq!(home.run(&["home A"]).await.len(), usize::from(has_been_missing));
        assert_eq!(home.outcomes(), [if has_been_missing { "changed" } else { "failed" }]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn the_suspensions_of_an_earlier_version_follow_the_same_rules() {
    for (refused, reply, expected) in [
        ("nas A", BADAUTH, &["home A"][..]),
        ("home AAAA", BADAUTH, &["home A"]),
        ("home AAAA", NOHOST, &["home A"]),
        ("home AAAA", ABUSE, &[]),
        ("home A", BADAUTH, &[]),
        ("home A", NOHOST, &[]),
    ] {
        let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
        home.refuse_as_earlier_version(refused, reply);
        home.address = "203.0.113.8";

        let mut records = ["home A", refused].to_vec();
        records.dedup();
        assert_eq!(home.run(&records).await, expected, "{refused} {reply:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_unclear_update_is_not_repeated_once_dns_has_its_address() {
    for reply in [TIMEOUT, UNKNOWN_TEXT, SERVER_ERROR] {
        let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
        home.provider.refusal = Some(("", reply));
        home.address = "203.0.113.8";
        home.in_dns = Some(&[NEW]);
        for _ in 0..2 {
            assert_eq!(home.run(&["home A"]).await, ["home A"], "{reply:?}");
            assert_eq!(home.outcomes(), ["unconfirmed"]);
        }

        home.in_dns = Some(&["203.0.113.8"]);
        for outcome in ["changed", "unchanged"] {
            assert_eq!(home.run(&["home A"]).await, [""; 0], "{reply:?}");
            assert_eq!(home.outcomes(), [outcome]);
        }
    }
}

/// The store of a replica that is not the writer.
struct ExpiredLease;

impl StateStore for ExpiredLease {
    fn save(&self, _: SavedState) -> BoxFuture<'_, ()> {
        Box::pin(async {})
    }

    fn write_refusal(&self) -> Option<Fault> {
        Some(Fault::new(FaultClass::Unavailable, "the lease has expired"))
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_former_writer_does_not_take_the_update_of_its_successor_for_its_own() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.provider.refusal = Some(("", SERVER_ERROR));
    home.address = "203.0.113.8";
    assert_eq!(home.run(&["home A"]).await, ["home A"]);

    home.store = Some(Arc::new(ExpiredLease));
    home.in_dns = Some(&["203.0.113.8"]);
    assert_eq!(home.run(&["home A"]).await, [""; 0]);
    assert_eq!(home.outcomes(), ["failed"]);
}

#[dynflare_testkit::test(start_paused)]
async fn dns_settles_no_first_update_no_refresh_and_no_other_address() {
    let mut first = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    first.state = SavedState::default();

    let mut refreshed = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    refreshed.refresh_after = Some(Duration::from_mins(1));

    let mut returned = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    returned.provider.refusal = Some(("", TIMEOUT));
    returned.address = "203.0.113.8";
    returned.run(&["home A"]).await;
    returned.address = NEW;

    for (mut home, runs) in [(first, 2), (refreshed, 2), (returned, 1)] {
        home.provider.refusal = Some(("", TIMEOUT));
        home.in_dns = Some(&[NEW]);
        for _ in 0..runs {
            assert_eq!(home.run(&["home A"]).await, ["home A"]);
            assert_eq!(home.outcomes(), ["unconfirmed"]);
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_waiting_unclear_record_goes_along_with_the_next_request_for_its_name() {
    let both = ["home A", "home AAAA"];
    let mut home = SpacedRounds::new(PushFamilyScope::WholeName).await;
    home.run(&both).await;
    home.provider.refusal = Some(("", UNKNOWN_TEXT));
    home.ipv6 = "2001:db8::8";

    let mut requests = Vec::new();
    for _ in 0..4 {
        requests.push(home.run(&both).await.len());
    }
    assert_eq!(requests, [1, 1, 1, 0]);
    home.now = home.now.minus(Duration::from_mins(5));

    home.address = "203.0.113.8";
    assert_eq!(home.run(&both).await, ["home A AAAA"]);
}

#[dynflare_testkit::test(start_paused)]
async fn a_paused_record_goes_along_with_the_other_family_unless_it_was_refused_itself() {
    let both = ["home A", "home AAAA"];
    for (reply, request) in [(BADAUTH, "home AAAA A"), (BADIP, "home AAAA")] {
        let mut home = SpacedRounds::new(PushFamilyScope::WholeName).await;
        home.run(&both).await;
        home.provider.allows_retries = true;
        home.provider.refusal = Some(("", reply));
        home.address = NEXT;
        home.run(&both).await;

        home.now = home.now.minus(Duration::from_mins(9));
        home.provider.refusal = None;
        home.ipv6 = "2001:db8::8";
        assert_eq!(home.run(&both).await, [request], "{reply:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn an_unclear_correction_that_dns_shows_ends_the_difference() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.in_dns = Some(&[NEW]);
    home.run(&["home A"]).await;

    home.now = home.now.plus(Duration::from_hours(1));
    home.in_dns = Some(&[NEXT]);
    home.provider.refusal = Some(("", TIMEOUT));
    assert_eq!(home.run(&["home A"]).await, ["home A"]);

    home.in_dns = Some(&[NEW]);
    assert_eq!(home.run(&["home A"]).await, [""; 0]);
    let dns = home.last.expect("a round").records[0].dns.state().cloned().expect("a verdict");
    assert_eq!(dns.finding(), Some(&DnsFinding::Agrees));
}

#[dynflare_testkit::test(start_paused)]
async fn names_that_always_fail_do_not_starve_the_others() {
    for reply in [SERVER_ERROR, TIMEOUT] {
        let all = ["bad1 A", "bad2 A", "home A"];
        let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
        home.run(&all).await;

        // All names fail in an outage, and then only two of them.
        home.provider.refusal = Some(("", reply));
        home.address = "203.0.113.8";
        for expected in all {
            assert_eq!(home.run(&all).await, [expected]);
        }
        home.provider.refusal = Some(("bad", reply));
        for expected in [&["bad1 A"][..], &["bad2 A"], &["home A", "bad1 A"]] {
            assert_eq!(home.run(&all).await, expected);
        }

        home.address = "203.0.113.9";
        assert_eq!(home.run(&all).await, ["home A", "bad2 A"]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_refusal_of_the_account_holds_all_its_names_until_there_is_a_new_address() {
    let all = ["home A", "nas A"];
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.run(&all).await;
    home.provider.allows_retries = true;
    home.provider.refusal = Some(("", BADAUTH));
    home.address = "203.0.113.8";

    let mut requests = Vec::new();
    for _ in 0..6 {
        requests.push(home.run(&all).await.len());
    }
    assert_eq!(requests, [1, 1, 1, 0, 1, 0]);

    home.provider.refusal = None;
    home.address = "203.0.113.9";
    assert_eq!(home.run(&all).await, all);
}

#[dynflare_testkit::test(start_paused)]
async fn dns_does_not_settle_a_returning_address_before_it_can_show_the_one_in_between() {
    for (reply_in_between, outcome) in [(None, "changed"), (Some(("", TIMEOUT)), "unchanged")] {
        let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
        home.in_dns = Some(&[NEW]);
        home.provider.refusal = reply_in_between;
        home.address = "203.0.113.8";
        home.run(&["home A"]).await;

        home.provider.refusal = Some(("", SERVER_ERROR));
        home.address = NEW;
        for _ in 0..2 {
            // A minute later.
            home.now = home.now.minus(Duration::from_mins(9));
            assert_eq!(home.run(&["home A"]).await, ["home A"], "{reply_in_between:?}");
        }

        home.now = home.now.plus(Duration::from_secs(HOUR / 2));
        assert_eq!(home.run(&["home A"]).await, ["home A"], "{reply_in_between:?}");

        home.now = home.now.plus(Duration::from_secs(HOUR / 2));
        assert_eq!(home.run(&["home A"]).await, [""; 0], "{reply_in_between:?}");
        assert_eq!(home.outcomes(), [outcome]);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn dns_does_not_settle_an_address_that_it_may_have_from_an_earlier_unclear_update() {
    for reply_in_between in [None, Some(TIMEOUT)] {
        let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
        home.now = home.now.plus(Duration::from_hours(1));
        home.run_soon(NEXT, Some(TIMEOUT)).await;
        home.run_soon(NEW, reply_in_between).await;

        home.in_dns = Some(&[NEXT]);
        for _ in 0..2 {
            assert_eq!(home.run_soon(NEXT, Some(SERVER_ERROR)).await, 1, "{reply_in_between:?}");
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn dns_does_not_settle_an_update_soon_after_one_whose_values_were_not_saved() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.now = home.now.plus(Duration::from_hours(1));
    home.state.note_push(&Play::place(&record_key("home A")), home.now);

    home.in_dns = Some(&[NEW]);
    for _ in 0..2 {
        assert_eq!(home.run_soon(NEW, Some(SERVER_ERROR)).await, 1);
    }
}

#[dynflare_testkit::test(start_paused)]
async fn dns_settles_a_new_address_at_once_after_any_other_update() {
    for earlier_reply in [None, Some(TIMEOUT)] {
        let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
        home.run_soon("203.0.113.9", earlier_reply).await;
        home.run_soon(NEXT, Some(TIMEOUT)).await;

        home.in_dns = Some(&[NEXT]);
        assert_eq!(home.run_soon(NEXT, Some(TIMEOUT)).await, 0, "{earlier_reply:?}");
    }
}

#[dynflare_testkit::test(start_paused)]
async fn the_only_server_that_answers_settles_a_new_address_but_not_a_returning_one() {
    for reply_in_between in [None, Some(TIMEOUT)] {
        for (address, requests) in [(&[NEW], 1), (&["203.0.113.9"], 0)] {
            let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
            home.run_soon(NEXT, reply_in_between).await;
            home.run_soon(address[0], Some(SERVER_ERROR)).await;

            home.now = home.now.plus(Duration::from_hours(1));
            (home.in_dns, home.answering_servers) = (Some(address.as_slice()), 1);
            let sent = home.run(&["home A"]).await.len();
            assert_eq!(sent, requests, "{address:?} after {reply_in_between:?}");
        }
    }
}

#[dynflare_testkit::test(start_paused)]
async fn a_returning_address_that_slow_dns_has_settled_is_corrected_at_once() {
    let mut home = SpacedRounds::new(PushFamilyScope::OneFamily).await;
    home.in_dns = Some(&[NEW]);
    home.run_soon(NEXT, Some(TIMEOUT)).await;
    home.run_soon(NEW, Some(SERVER_ERROR)).await;
    home.now = home.now.plus(Duration::from_hours(1));
    assert_eq!(home.run(&["home A"]).await, [""; 0]);

    home.provider.refusal = None;
    home.in_dns = Some(&[NEXT]);
    assert_eq!(home.run(&["home A"]).await, ["home A"]);
}
