//! The rule, applied to a series of checks.

use super::DnsWarningKind::{
    NeverSeen, OnlyIpv4Seen, SomeAnswers, UnknownAge, UnknownProxyAddress,
};
use super::*;
use crate::Timestamp;
use crate::name::DomainName;
use crate::record::RrSetKey;
use crate::saved_state::dns_finding::{DnsDifference, DnsFinding};
use crate::saved_state::dns_state::{DnsNews, HOUR};
use alloc::vec;
use alloc::vec::Vec;
use core::assert_matches;

const OWN: &str = "203.0.113.7";
const OTHER: &str = "198.51.100.4";
const PROXY: &str = "104.16.0.1";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    NotAsked,
    Agrees,
    Recent,
    Warning(DnsWarningKind),
    Error,
    CannotTell(DnsObstacle),
}

/// A record that was written an hour ago.
struct Record {
    values: Vec<String>,
    facts: DnsFacts<'static>,
    state: DnsState,
}

impl Record {
    fn at(provider: DnsProvider) -> Self {
        let facts = DnsFacts {
            values: &[],
            provider,
            is_proxied: false,
            has_routing_lines: false,
            has_working_ipv4: false,
            publication_time: None,
            written: Some(Timestamp::EPOCH),
            now: Timestamp::EPOCH.plus(HOUR),
        };
        Self { values: vec![OWN.into()], facts, state: DnsState::default() }
    }

    fn proven_at(provider: DnsProvider) -> Self {
        let mut record = Self::at(provider);
        assert_eq!(record.check(&[OWN]), Verdict::Agrees);
        record
    }

    fn facts(&self) -> DnsFacts<'_> {
        DnsFacts { values: &self.values, ..self.facts }
    }

    /// One look. Each answer is a list of values, separated by spaces.
    fn look(&self, answers: &[&str]) -> Vec<RrSet> {
        let rtype = if self.values[0].contains(':') { RecordType::Aaaa } else { RecordType::A };
        let key = RrSetKey { name: DomainName::parse("example.org").expect("a name"), rtype };
        let answer = |values: &&str| RrSet {
            key: key.clone(),
            ttl: Some(60),
            values: values.split_whitespace().map(String::from).collect(),
        };
        answers.iter().map(answer).collect()
    }

    /// The looks of a check in which the servers keep giving these answers.
    fn looks(&self, answers: &[&str]) -> Vec<DnsAnswers> {
        let first = Ok(self.look(answers));
        let missing = self.facts().missing_looks(&self.state, core::slice::from_ref(&first));
        vec![first; 1 + missing]
    }

    fn check(&mut self, answers: &[&str]) -> Verdict {
        self.observe(DnsObservation::Unchanged(&self.looks(answers)))
    }

    fn fail_to_look(&mut self, obstacle: DnsObstacle) -> Verdict {
        self.observe(DnsObservation::Unchanged(&[Err(obstacle)]))
    }

    fn change(&mut self, address: &str) -> Verdict {
        self.values = vec![address.into()];
        self.facts.written = Some(self.facts.now);
        self.observe(DnsObservation::Changed)
    }

    fn observe(&mut self, observation: DnsObservation) -> Verdict {
        self.state = self.facts().judge(&self.state, observation);
        match self.state.finding() {
            None => Verdict::NotAsked,
            Some(DnsFinding::Agrees) => Verdict::Agrees,
            Some(DnsFinding::Publishing { .. }) => {
                self.state.warning().map_or(Verdict::Recent, Verdict::Warning)
            }
            Some(DnsFinding::Differs(_)) => Verdict::Error,
            Some(DnsFinding::Unknown { reason }) => Verdict::CannotTell(*reason),
        }
    }

    fn needs_repeat(&self, answers: &[&str], repeats: PushRepeats) -> bool {
        self.facts().needs_repeat(&self.state, &self.looks(answers), repeats)
    }
}

#[test]
fn only_a_proven_record_is_an_error_and_the_proof_outlasts_a_new_address() {
    for provider in [DnsProvider::Readable, DnsProvider::WriteOnly] {
        assert_eq!(Record::at(provider).check(&[OTHER]), Verdict::Warning(NeverSeen));

        let mut record = Record::proven_at(provider);
        assert_eq!(record.change("203.0.113.8"), Verdict::NotAsked);
        assert_eq!(record.check(&[OWN]), Verdict::Recent);
        record.facts.now = record.facts.now.plus(HOUR);
        assert_eq!(record.check(&[OWN]), Verdict::Error);
    }
    assert_eq!(Record::at(DnsProvider::Cloudflare).check(&[""]), Verdict::Error);
}

#[test]
fn the_previous_address_is_proof_too() {
    let mut record = Record::at(DnsProvider::WriteOnly);
    for address in [OWN, "203.0.113.8", "203.0.113.8"] {
        record.change(address);
    }
    record.facts.now = record.facts.now.plus(HOUR);

    assert_eq!(record.check(&[OTHER]), Verdict::Warning(NeverSeen));
    assert_eq!(record.check(&[OWN]), Verdict::Error);
    assert!(record.state.previous.is_empty(), "it is no longer needed");
}

#[test]
fn each_kind_of_provider_has_its_time_to_publish() {
    for (provider, seconds) in [
        (DnsProvider::Cloudflare, 300),
        (DnsProvider::WriteOnly, 360),
        (DnsProvider::Readable, 1_800),
    ] {
        let mut record = Record::proven_at(provider);
        record.change("203.0.113.8");
        record.facts.now = record.facts.now.plus(Duration::from_secs(seconds - 1));
        assert_eq!(record.check(&[OWN]), Verdict::Recent);
        record.facts.now = record.facts.now.plus(Duration::from_secs(1));
        assert_eq!(record.check(&[OWN]), Verdict::Error);
    }
}

#[test]
fn a_slow_provider_causes_no_error_within_its_own_time_to_publish() {
    let mut record = Record::proven_at(DnsProvider::WriteOnly);
    record.facts.publication_time = Some(HOUR);
    record.change("203.0.113.8");

    record.facts.now = record.facts.now.plus(HOUR);
    assert_eq!(record.check(&[OWN]), Verdict::Recent);
    assert!(!record.needs_repeat(&[OWN], PushRepeats::default()));

    record.facts.now = record.facts.now.plus(Duration::from_mins(1));
    assert_eq!(record.check(&[OWN]), Verdict::Error);
}

#[test]
fn an_error_needs_three_looks_without_a_right_answer() {
    let mut record = Record::proven_at(DnsProvider::Readable);
    let wrong = Ok(record.look(&[OTHER, OTHER]));
    let mixed = Ok(record.look(&[OTHER, "198.51.100.4 203.0.113.7"]));

    for (third, expected) in [
        (Err(DnsObstacle::Silence), Verdict::Warning(SomeAnswers)),
        (wrong.clone(), Verdict::Error),
        (Err(DnsObstacle::Silence), Verdict::Error),
        (mixed, Verdict::Warning(SomeAnswers)),
    ] {
        assert_eq!(
            record.observe(DnsObservation::Unchanged(&[wrong.clone(), wrong.clone(), third])),
            expected
        );
    }

    assert_eq!(record.looks(&[OWN]).len(), 3, "one answer does not end a difference");
    assert_eq!(record.check(&[OWN]), Verdict::Agrees);
    assert_eq!(record.looks(&[OWN]).len(), 1);
}

#[test]
fn silence_keeps_a_difference_for_a_day_and_never_an_agreement() {
    for obstacle in [DnsObstacle::Silence, DnsObstacle::NoServers, DnsObstacle::LocalAnswer] {
        let mut record = Record::proven_at(DnsProvider::Readable);
        assert_eq!(record.fail_to_look(obstacle), Verdict::CannotTell(obstacle));
        assert_eq!(record.check(&[""]), Verdict::Error);
        assert_eq!(record.state.take_news(), Some(DnsNews::Problem));

        record.facts.now = record.facts.now.plus(23 * HOUR);
        assert_eq!(record.fail_to_look(obstacle), Verdict::Error);
        record.facts.now = record.facts.now.plus(HOUR);
        assert_eq!(record.fail_to_look(obstacle), Verdict::CannotTell(obstacle));
        assert_eq!(record.state.take_news(), None);
    }
}

#[test]
fn a_lasting_reason_and_a_new_address_end_an_error_without_a_recovery() {
    let endings: [fn(&mut Record) -> Verdict; 3] = [
        |record| record.fail_to_look(DnsObstacle::Alias),
        |record| record.change("203.0.113.8"),
        |record| {
            record.facts.has_routing_lines = true;
            record.check(&[OTHER])
        },
    ];
    for end in endings {
        let mut record = Record::proven_at(DnsProvider::Readable);
        assert_eq!(record.check(&[OTHER]), Verdict::Error);
        record.state.take_news();

        assert_matches!(end(&mut record), Verdict::NotAsked | Verdict::CannotTell(_));
        assert_eq!(record.state.take_news(), None);
    }
}

#[test]
fn a_warning_is_notified_again_only_after_a_good_day() {
    let mut record = Record::proven_at(DnsProvider::Readable);
    let mut news_after = |hours, answers: &[&str]| {
        record.facts.now = record.facts.now.plus(hours * HOUR);
        record.check(answers);
        record.state.take_news()
    };

    assert_eq!(news_after(1, &[OWN, OTHER]), Some(DnsNews::Problem));
    assert_eq!(news_after(48, &[OWN, OTHER]), None);
    assert_eq!(news_after(1, &[OWN]), None);
    assert_eq!(news_after(23, &[OWN, OTHER]), None);
    assert_eq!(news_after(1, &[OWN]), None);
    assert_eq!(news_after(24, &[OWN, OTHER]), Some(DnsNews::Problem));
}

#[test]
fn an_error_that_alternates_with_a_warning_has_one_start_and_one_end() {
    let mut record = Record::proven_at(DnsProvider::Readable);
    let news = [&[OTHER][..], &[OWN, OTHER], &[OTHER], &[OWN, OTHER], &[OWN]].map(|answers| {
        record.check(answers);
        record.state.take_news()
    });

    let recovery = Some(DnsNews::Recovered { since: Timestamp::EPOCH.plus(HOUR) });
    assert_eq!(news, [Some(DnsNews::Problem), Some(DnsNews::Problem), None, None, recovery]);
}

#[test]
fn the_return_from_an_error_to_an_earlier_warning_is_news() {
    let mut record = Record::proven_at(DnsProvider::Readable);
    for answers in [&[OWN, OTHER][..], &[OTHER], &[OWN, OTHER]] {
        record.check(answers);
        assert_eq!(record.state.take_news(), Some(DnsNews::Problem), "{answers:?}");
    }
}

#[test]
fn without_the_time_of_the_write_a_difference_is_a_warning_that_is_not_notified() {
    // An update notes the time at which it has first read the values, and a plan notes nothing.
    for written in [Some(Timestamp::EPOCH.plus(HOUR)), None] {
        let mut record = Record::at(DnsProvider::Cloudflare);
        record.facts.written = written;
        assert_eq!(record.check(&[OTHER]), Verdict::Warning(UnknownAge));
        assert_eq!((record.state.take_news(), record.state.last_difference), (None, None));

        record.facts.now = record.facts.now.plus(Duration::from_mins(5));
        assert_eq!(record.check(&[OTHER]), Verdict::Error);
    }
}

#[test]
fn a_proxied_name_is_only_an_error_without_any_address() {
    for (own, answer, expected) in [
        (OWN, PROXY, Verdict::CannotTell(DnsObstacle::Proxy)),
        ("2001:db8::7", "", Verdict::CannotTell(DnsObstacle::Proxy)),
        (OWN, OWN, Verdict::Agrees),
        (OWN, OTHER, Verdict::Warning(UnknownProxyAddress)),
        (OWN, "", Verdict::Error),
    ] {
        let mut record = Record { values: vec![own.into()], ..Record::at(DnsProvider::Cloudflare) };
        record.facts.is_proxied = true;
        assert_eq!(record.check(&[answer]), expected, "{own} {answer}");
    }
}

#[test]
fn a_private_address_need_not_be_in_public_dns() {
    let mut record =
        Record { values: vec!["192.168.1.2".into()], ..Record::at(DnsProvider::Cloudflare) };
    assert_eq!(record.check(&[""]), Verdict::CannotTell(DnsObstacle::NotPublic));
    assert_eq!(record.check(&["192.168.1.2"]), Verdict::Agrees);
}

#[test]
fn a_missing_record_that_was_never_seen_gets_one_repeat() {
    let repeated =
        PushRepeats { last: Some(Timestamp::EPOCH), without_effect: 1, ..PushRepeats::default() };
    let mut record =
        Record { values: vec!["2001:db8::7".into()], ..Record::at(DnsProvider::WriteOnly) };
    record.facts.has_working_ipv4 = true;

    assert_eq!(record.check(&[""]), Verdict::Warning(OnlyIpv4Seen));
    assert!(record.needs_repeat(&[""], PushRepeats::default()));
    assert!(!record.needs_repeat(&[""], repeated));
    assert!(record.needs_repeat(&["2001:db8::4"], repeated), "another client has overwritten it");

    let record = Record::proven_at(DnsProvider::WriteOnly);
    assert!(record.needs_repeat(&[""], repeated));
    assert!(
        !record
            .needs_repeat(&[""], PushRepeats { last: Some(Timestamp::from_secs(1)), ..repeated })
    );
    assert!(!record.needs_repeat(&[OWN, ""], PushRepeats::default()));
}

#[test]
fn repeats_neither_postpone_nor_interrupt_an_error() {
    let mut record = Record::proven_at(DnsProvider::WriteOnly);
    let verdicts = [0, 200, 200, 200].map(|seconds| {
        record.facts.now = record.facts.now.plus(Duration::from_secs(seconds));
        record.facts.written = Some(record.facts.now);
        record.check(&[""])
    });
    assert_eq!(verdicts, [Verdict::Recent, Verdict::Recent, Verdict::Error, Verdict::Error]);
}

#[test]
fn looks_wait_for_an_hour_unless_they_can_show_something_new() {
    let is_due_after = |record: &Record, seconds| {
        record.state.is_look_due(record.facts.now.plus(Duration::from_secs(seconds)))
    };

    let mut readable = Record::proven_at(DnsProvider::Readable);
    assert!(!is_due_after(&readable, 3_599) && is_due_after(&readable, 3_600));
    readable.change("203.0.113.8");
    assert!(is_due_after(&readable, 0));
    readable.check(&[OWN]);
    assert!(is_due_after(&readable, 0));

    let mut write_only = Record::proven_at(DnsProvider::WriteOnly);
    assert!(is_due_after(&write_only, 0));
    write_only.fail_to_look(DnsObstacle::NotAsked);
    assert!(is_due_after(&write_only, 0));
    write_only.fail_to_look(DnsObstacle::Silence);
    write_only.change("203.0.113.8");
    assert!(!is_due_after(&write_only, 3_599) && is_due_after(&write_only, 3_600));
}

#[test]
fn a_further_check_with_the_same_answers_leaves_the_state_as_it_is() {
    for provider in [DnsProvider::Cloudflare, DnsProvider::WriteOnly] {
        for answers in [&[OWN][..], &[OWN, OTHER], &[OTHER], &[]] {
            let mut record = Record::proven_at(provider);
            record.check(answers);
            let earlier = record.state.clone();

            record.facts.now = record.facts.now.plus(Duration::from_mins(5));
            record.check(answers);
            assert_eq!(record.state, earlier, "{provider:?} {answers:?}");
        }
    }
}

#[test]
fn a_finding_without_a_state_keeps_its_meaning() {
    let saved = |provider, finding| {
        let state = DnsState { finding: Some(finding), ..DnsState::default() };
        Record { state, ..Record::at(provider) }
    };
    assert_eq!(saved(DnsProvider::Readable, DnsFinding::Agrees).check(&[""]), Verdict::Error);

    let mut record = saved(DnsProvider::Readable, DnsFinding::Agrees);
    record.change("203.0.113.8");
    record.facts.now = record.facts.now.plus(HOUR);
    assert_eq!(record.check(&[OTHER]), Verdict::Error);

    let alarm = DnsFinding::Differs(DnsDifference {
        values: Vec::new(),
        since: Timestamp::from_secs(5),
        is_sent_again: false,
    });
    for (provider, verdict, news) in [
        (DnsProvider::Cloudflare, Verdict::Error, None),
        (DnsProvider::Readable, Verdict::Warning(NeverSeen), Some(DnsNews::Problem)),
    ] {
        let mut record = saved(provider, alarm.clone());
        assert_eq!(
            (record.fail_to_look(DnsObstacle::Silence), record.state.take_news()),
            (Verdict::Error, None)
        );
        assert_eq!((record.check(&[""]), record.state.take_news()), (verdict, news));

        record.check(&[OWN]);
        assert_eq!(
            record.state.take_news(),
            Some(DnsNews::Recovered { since: Timestamp::from_secs(5) })
        );
    }
}

#[test]
fn further_looks_and_repeats_need_an_overdue_record_that_is_wrong_everywhere() {
    assert_eq!(Record::at(DnsProvider::Readable).looks(&[OTHER]).len(), 1, "only a warning");

    let mut record = Record::proven_at(DnsProvider::WriteOnly);
    for (answer, count, expected) in [(OTHER, 3, true), (OTHER, 2, false), (OWN, 3, false)] {
        let looks = vec![Ok(record.look(&[answer])); count];
        let repeats = PushRepeats::default();
        assert_eq!(record.facts().needs_repeat(&record.state, &looks, repeats), expected);
    }

    assert_eq!(record.check(&[OTHER]), Verdict::Error);
    assert_eq!(record.looks(&[]).len(), 1, "silence");
    record.change("203.0.113.8");
    assert_eq!(record.looks(&[OTHER]).len(), 1, "a recent update");
}

#[test]
fn a_record_works_from_its_proof_until_an_error() {
    let mut record = Record::at(DnsProvider::Readable);
    for (answer, is_working) in [(OTHER, false), (OWN, true), (OTHER, false)] {
        record.check(&[answer]);
        assert_eq!(record.state.is_working(), is_working);
        assert_eq!(record.state.expected(), [OWN]);
    }
}

#[test]
fn news_that_were_not_sent_are_news_again() {
    for answers in [&[OTHER][..], &[OWN, OTHER]] {
        let mut record = Record::proven_at(DnsProvider::Readable);
        record.check(answers);
        let earlier = record.state.clone();

        record.state.take_news();
        record.state.restore_news(&earlier);
        assert_eq!(record.state.take_news(), Some(DnsNews::Problem), "{answers:?}");
    }
}

#[test]
fn a_forced_repeat_is_saved_and_holds_the_next_one_for_an_hour() {
    let mut state = DnsState::default();
    assert_eq!(
        (state.forced_repeat_wait(Timestamp::EPOCH), state.essence().is_some()),
        (Duration::ZERO, false)
    );

    state.note_forced_repeat(Timestamp::EPOCH);
    assert_eq!(
        (state.forced_repeat_wait(Timestamp::from_secs(600)), state.essence().is_some()),
        (Duration::from_mins(50), true)
    );
}

#[test]
fn a_failed_update_ends_an_agreement_but_no_error() {
    for (answer, expected) in [(OWN, Verdict::NotAsked), (OTHER, Verdict::Error)] {
        let mut record = Record::at(DnsProvider::Cloudflare);
        record.check(&[answer]);
        assert_eq!(record.observe(DnsObservation::Failed), expected);
    }
}

#[test]
fn a_warning_outlasts_silence_and_ends_if_the_record_needs_no_values() {
    let mut record = Record::at(DnsProvider::Readable);
    record.check(&[OTHER]);
    record.facts.now = record.facts.now.plus(HOUR);
    assert_eq!(record.fail_to_look(DnsObstacle::Silence), Verdict::Warning(NeverSeen));
    assert_eq!(record.state.differs_since, Some(Timestamp::EPOCH.plus(HOUR)));

    assert_eq!(record.observe(DnsObservation::NoValues), Verdict::NotAsked);
    let DnsState { warning, differs_since, last_difference, .. } = record.state;
    assert_eq!(
        (warning, differs_since, last_difference),
        (None, None, Some(Timestamp::EPOCH.plus(2 * HOUR)))
    );
}

#[test]
fn the_answer_of_the_proxy_outlasts_a_change_unless_that_turns_it_off() {
    let mut record = Record::at(DnsProvider::Cloudflare);
    record.facts.is_proxied = true;
    record.check(&[PROXY]);
    assert_eq!(record.change("203.0.113.8"), Verdict::CannotTell(DnsObstacle::Proxy));

    record.facts.is_proxied = false;
    assert_eq!(record.change("203.0.113.8"), Verdict::NotAsked);
}

#[test]
fn only_a_write_only_provider_gets_the_values_of_an_error_again() {
    for (provider, expected) in [(DnsProvider::Readable, false), (DnsProvider::WriteOnly, true)] {
        let mut record = Record::proven_at(provider);
        record.check(&[OTHER]);
        assert_eq!(record.state.error().map(|error| error.is_sent_again), Some(expected));
    }
}
