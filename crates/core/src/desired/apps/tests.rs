//! Tests of the names that apps request, with a list every minute.

use super::*;
use crate::Timestamp;
use alloc::string::ToString;
use alloc::vec;
use core::ops::RangeInclusive;

const GRACE: Duration = Duration::from_mins(10);

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

/// The list of a group in which the app of each name is named like its first label.
fn list(names: &[&str]) -> AppNameList {
    let requested = |text: &&str| RequestedName {
        name: name(text),
        app: text.split('.').next().unwrap_or_default().to_string(),
        options: BTreeMap::new(),
    };
    AppNameList { part: String::new(), names: names.iter().map(requested).collect() }
}

/// An answer that only consists of these lists.
fn with_lists(lists: &[AppNameList]) -> PlatformAnswer {
    PlatformAnswer { lists: lists.to_vec(), ..PlatformAnswer::default() }
}

fn need(names: &AppNames, text: &str) -> Option<AppNeed> {
    names.requests(GRACE).get(&name(text)).map(|request| request.need)
}

/// Notes the same list every minute.
fn repeat(names: &mut AppNames, platform: &str, requested: &[&str], minutes: RangeInclusive<u64>) {
    minutes.for_each(|minute| {
        names.note_answer(
            platform,
            &with_lists(&[list(requested)]),
            Timestamp::from_secs(minute * 60),
            GRACE,
        );
    });
}

#[test]
fn a_name_ends_only_after_its_app_was_missing_for_the_grace_period() {
    let mut names = AppNames::default();
    repeat(&mut names, "docker", &["web.example.org", "db.example.org"], 0..=0);
    repeat(&mut names, "docker", &["db.example.org"], 1..=10);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Stopped));
    assert_eq!(need(&names, "db.example.org"), Some(AppNeed::Running));
    repeat(&mut names, "docker", &["db.example.org"], 11..=11);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Ended));
    names.forget_ended(&name("db.example.org"), GRACE);
    names.forget_ended(&name("web.example.org"), GRACE);
    assert_eq!(names.requests(GRACE).into_keys().collect::<Vec<_>>(), [name("db.example.org")]);
}

#[test]
fn a_restarted_app_keeps_its_name() {
    let mut names = AppNames::default();
    repeat(&mut names, "docker", &["web.example.org"], 0..=0);
    repeat(&mut names, "docker", &[], 1..=9);
    repeat(&mut names, "docker", &["web.example.org"], 10..=10);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Running));
    repeat(&mut names, "docker", &[], 11..=20);
    assert_eq!(
        need(&names, "web.example.org"),
        Some(AppNeed::Stopped),
        "the grace period starts again"
    );
}

#[test]
fn an_unknown_group_keeps_its_names_and_gives_its_apps_time_to_start() {
    let mut names = AppNames::default();
    let part = |part: &str, names: &[&str]| AppNameList { part: part.to_string(), ..list(names) };
    let both = [part("ingresses", &["web.example.org"]), part("services", &["db.example.org"])];
    names.note_answer("kubernetes", &with_lists(&both), Timestamp::EPOCH, GRACE);
    let empty = [part("ingresses", &[]), part("services", &[])];
    (1..=10).for_each(|minute| {
        names.note_answer(
            "kubernetes",
            &with_lists(&empty),
            Timestamp::from_secs(minute * 60),
            GRACE,
        );
    });
    // Only the other group has a list, for much longer than the grace period.
    (11..=99).for_each(|minute| {
        names.note_answer(
            "kubernetes",
            &with_lists(&empty[1..]),
            Timestamp::from_secs(minute * 60),
            GRACE,
        );
    });
    assert_eq!(need(&names, "db.example.org"), Some(AppNeed::Ended));
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Stopped));
    (100..=109).for_each(|minute| {
        names.note_answer(
            "kubernetes",
            &with_lists(&empty),
            Timestamp::from_secs(minute * 60),
            GRACE,
        );
    });
    assert_eq!(
        need(&names, "web.example.org"),
        Some(AppNeed::Stopped),
        "the grace period starts again"
    );
    names.note_answer("kubernetes", &with_lists(&empty), Timestamp::from_secs(110 * 60), GRACE);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Ended));
}

#[test]
fn an_ended_app_is_not_deleted_while_its_platform_is_unknown() {
    for grace in [Duration::ZERO, Duration::from_secs(1), GRACE, 2 * GRACE] {
        let mut names = AppNames::default();
        let need = |names: &AppNames| names.requests(grace)[&name("web.example.org")].need;
        let note = |names: &mut AppNames, lists: &[AppNameList], minutes: RangeInclusive<u64>| {
            for minute in minutes {
                names.note_answer(
                    "docker",
                    &with_lists(lists),
                    Timestamp::from_secs(minute * 60),
                    grace,
                );
            }
        };
        note(&mut names, &[list(&["web.example.org"])], 0..=0);
        note(&mut names, &[list(&[])], 1..=30);
        assert_eq!(need(&names), AppNeed::Ended, "{grace:?}");
        let mut restarted = names.clone();
        note(&mut names, &[], 31..=90);
        restarted.note_interruption(grace);
        for names in [&mut names, &mut restarted] {
            assert_eq!(need(names), AppNeed::Stopped, "{grace:?}");
            note(names, &[list(&[])], 91..=120);
            assert_eq!(need(names), AppNeed::Ended, "{grace:?}");
        }
    }
}

#[test]
fn a_single_list_after_a_long_time_does_not_end_a_name() {
    let mut names = AppNames::default();
    repeat(&mut names, "docker", &["web.example.org"], 0..=0);
    repeat(&mut names, "docker", &[], 1..=1);
    let day = 24 * 60;
    repeat(&mut names, "docker", &[], day..=day);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Stopped));
}

#[test]
fn of_several_apps_with_the_same_name_the_first_one_with_options_counts() {
    let mut names = AppNames::default();
    let with_ttl = |app: &str, ttl: Option<&str>| {
        let options = ttl.map(|ttl| ("ttl".to_string(), ttl.to_string())).into_iter().collect();
        RequestedName { name: name("web.example.org"), app: app.to_string(), options }
    };
    let requested = vec![with_ttl("a", None), with_ttl("b", Some("60")), with_ttl("c", Some("90"))];
    names.note_answer(
        "docker",
        &with_lists(&[AppNameList { part: String::new(), names: requested }]),
        Timestamp::EPOCH,
        GRACE,
    );
    // This platform comes first in the alphabet.
    names.note_answer("caddy", &with_lists(&[list(&["web.example.org"])]), Timestamp::EPOCH, GRACE);
    let app = |names: &AppNames| names.requests(GRACE)[&name("web.example.org")].app.clone();
    assert_eq!(app(&names), "b");
    repeat(&mut names, "docker", &[], 1..=1);
    assert_eq!(app(&names), "web", "a running app has priority");
}

#[test]
fn another_group_neither_ends_nor_loses_a_name() {
    let mut names = AppNames::default();
    repeat(&mut names, "docker", &["web.example.org"], 0..=0);
    repeat(&mut names, "traefik", &["web.example.org"], 0..=0);
    repeat(&mut names, "traefik", &[], 1..=30);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Running));
    assert_eq!(names.0.len(), 1, "the ended entry is not needed any more");
    repeat(&mut names, "docker", &[], 31..=50);
    assert_eq!(need(&names, "web.example.org"), Some(AppNeed::Ended));
}

#[test]
fn only_managed_names_of_observed_platforms_are_kept() {
    let mut names = AppNames::default();
    let all = ["web.example.org", "mail.example.org", "old.example.org"];
    repeat(&mut names, "docker http://192.0.2.1", &all, 0..=0);
    repeat(&mut names, "docker http://192.0.2.1", &all[..2], 1..=1);
    repeat(&mut names, "docker http://192.0.2.10", &["a.example.org"], 0..=0);
    repeat(&mut names, "caddy http://192.0.2.1", &["b.example.org"], 0..=0);
    names.retain(&["docker http://192.0.2.1".to_string()], |name, is_running| {
        name.as_str() != "mail.example.org" && is_running
    });
    assert_eq!(names.requests(GRACE).into_keys().collect::<Vec<_>>(), [name("web.example.org")]);
}

#[test]
fn merging_applies_only_the_changes_of_the_other_process() {
    let mut base = AppNames::default();
    repeat(&mut base, "docker", &["web.example.org", "old.example.org"], 0..=0);
    let (mut some, mut other) = (base.clone(), base.clone());
    repeat(&mut some, "caddy", &["blog.example.org"], 1..=1);
    repeat(&mut other, "docker", &["web.example.org"], 1..=20);
    other.forget_ended(&name("old.example.org"), GRACE);
    some.merge(&base, &other);
    let left: Vec<DomainName> = some.requests(GRACE).into_keys().collect();
    assert_eq!(left, [name("blog.example.org"), name("web.example.org")]);
}

/// The answer of the process with this start, whose missing groups are empty.
fn answer(start: &str, names: &[&str]) -> PlatformAnswer {
    PlatformAnswer {
        lists: (!names.is_empty()).then(|| list(names)).into_iter().collect(),
        has_all_groups: true,
        process: PlatformProcess { start: Some(start.to_string()), may_have_restarted: false },
        ..PlatformAnswer::default()
    }
}

/// Notes the same answer every minute, each twice.
fn repeat_answer(names: &mut AppNames, answer: &PlatformAnswer, minutes: RangeInclusive<u64>) {
    minutes.flat_map(|minute| [minute; 2]).for_each(|minute| {
        names.note_answer("caddy", answer, Timestamp::from_secs(minute * 60), GRACE);
    });
}

const WEB: &str = "web.example.org";
const DB: &str = "db.example.org";

#[test]
fn an_empty_list_only_ends_the_names_that_the_same_process_has_listed() {
    let mut names = AppNames::default();
    repeat_answer(&mut names, &answer("first", &[WEB, DB]), 0..=0);
    repeat_answer(&mut names, &answer("second", &[DB]), 1..=1);
    repeat_answer(&mut names, &answer("second", &[]), 2..=12);
    assert_eq!(need(&names, DB), Some(AppNeed::Ended));
    repeat_answer(&mut names, &answer("second", &[]), 13..=2_000);
    assert_eq!(need(&names, WEB), Some(AppNeed::Stopped));
}

#[test]
fn after_a_restart_a_missing_app_has_an_hour_longer() {
    let mut unnoticed = answer("first", &[DB]);
    unnoticed.process.may_have_restarted = true;
    for first in [answer("second", &[DB]), unnoticed] {
        let mut names = AppNames::default();
        repeat_answer(&mut names, &answer("first", &[WEB, DB]), 0..=0);
        repeat_answer(&mut names, &first, 1..=1);
        let later = answer(first.process.start.as_deref().expect("a start"), &[DB]);
        repeat_answer(&mut names, &later, 2..=70);
        assert_eq!(need(&names, WEB), Some(AppNeed::Stopped));
        assert_eq!(
            [WEB, DB].map(|text| names.grace_period(&name(text), GRACE)),
            [Duration::from_mins(70), GRACE]
        );
        assert_eq!(
            [Duration::ZERO, Duration::MAX].map(|grace| names.grace_period(&name(WEB), grace)),
            [Duration::from_secs(30), Duration::MAX]
        );
        repeat_answer(&mut names, &later, 71..=71);
        assert_eq!(need(&names, WEB), Some(AppNeed::Ended));
    }
}

#[test]
fn a_quick_restart_interrupts_a_grace_period_that_is_almost_over() {
    let mut names = AppNames::default();
    repeat_answer(&mut names, &answer("first", &[WEB, DB]), 0..=0);
    repeat_answer(&mut names, &answer("first", &[DB]), 1..=10);
    repeat_answer(&mut names, &answer("second", &[DB]), 11..=71);
    assert_eq!(need(&names, WEB), Some(AppNeed::Stopped));
    repeat_answer(&mut names, &answer("third", &[DB]), 72..=81);
    assert_eq!(need(&names, WEB), Some(AppNeed::Stopped));
    repeat_answer(&mut names, &answer("third", &[DB]), 82..=82);
    assert_eq!(need(&names, WEB), Some(AppNeed::Ended));
}

#[test]
fn a_name_stays_but_is_not_confirmed_while_its_app_is_unknown() {
    let inactive =
        PlatformAnswer { inactive: [name(WEB), name(DB)].into(), ..answer("first", &[]) };
    for unknown in [PlatformAnswer::default(), answer("second", &[]), inactive] {
        let mut names = AppNames::default();
        repeat_answer(&mut names, &answer("first", &[WEB]), 0..=0);
        assert!(names.is_confirmed(&name(WEB)) && !names.is_confirmed(&name(DB)));
        repeat_answer(&mut names, &unknown, 1..=200);
        assert_eq!((need(&names, WEB), need(&names, DB)), (Some(AppNeed::Running), None));
        assert!(!names.is_confirmed(&name(WEB)), "{unknown:?}");
        repeat(&mut names, "docker", &[WEB], 201..=201);
        assert!(names.is_confirmed(&name(WEB)), "another platform lists it");
        names.note_interruption(GRACE);
        assert!(!names.is_confirmed(&name(WEB)));
    }
}

#[test]
fn the_source_of_a_stopped_container_applies_while_a_proxy_lists_its_name() {
    const DOCKER: &str = "docker /run/docker.sock";
    let pairs = |pairs: &[(&str, &str)]| -> BTreeMap<String, String> {
        pairs.iter().map(|(key, value)| ((*key).to_string(), (*value).to_string())).collect()
    };
    let options = |names: &AppNames| names.requests(GRACE)[&name("a.example.org")].options.clone();

    let mut names = AppNames::default();
    let mut labelled = list(&["a.example.org"]);
    labelled.names[0].options = pairs(&[("source", "interface:vpn0"), ("ttl", "60")]);
    names.note_answer(DOCKER, &with_lists(&[labelled]), Timestamp::EPOCH, GRACE);
    repeat(&mut names, "caddy", &["a.example.org"], 0..=0);
    assert!(names.stopped_containers().is_empty());

    for minutes in [1..=1, 2..=60] {
        repeat(&mut names, DOCKER, &[], minutes);
        assert_eq!(options(&names), pairs(&[("source", "interface:vpn0")]));
        assert_eq!(names.stopped_containers().len(), 1);
    }

    // The state is not written again and again.
    let saved = names.clone();
    repeat(&mut names, DOCKER, &[], 61..=62);
    assert_eq!(names, saved);

    repeat(&mut names, DOCKER, &["a.example.org"], 63..=63);
    repeat(&mut names, DOCKER, &[], 64..=64);
    assert_eq!(options(&names), pairs(&[]));
}
