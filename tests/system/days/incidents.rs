//! The messages about common incidents, with the daemon and from cron. The target `phone` cannot
//! be reached while the connection is down, but `lan` and the webhook can.
//!
//! With `--nocapture`, the test prints all messages, so that two builds can be compared.

use super::accounts::{Account, HOME, NAS};
use super::clock::{MINUTE, Time, format_time};
use super::faults::FaultKind;
use super::home::config::{HomeConfig, NameConfig};
use super::home::home_address;
use super::home::lookups::LookupServices;
use super::inbox::Inbox;
use super::labs::{DayLabs, new_lab};
use super::program::{Operation, TestedProgram};
use super::servers::WebService;
use super::step::Step::{self, Block, BriefFault, CheckNow, Restart, Skip, Stop, Unblock, Wait};
use super::suite::Day;
use dynflare_core::address::Family;
use dynflare_testkit::length::length;
use serde_json::Value;
use std::net::{IpAddr, Ipv4Addr};

const TARGETS: &str = "\
    notify.phone = { type = 'ntfy', base_url = 'PUSH_SERVICE', topic = 'phone' }\n\
    notify.lan = { type = 'ntfy', base_url = 'WEBHOOK', topic = 'lan' }\n\
    notify.webhook.webhook_url = 'WEBHOOK/events'";

/// The servers on the Internet.
const INTERNET: &[WebService] = &[
    WebService::Address(Family::V4),
    WebService::Provider(Account::Cloudflare),
    WebService::PushService,
];

const NEW_ADDRESS: Step = Step::NewAddress(IpAddr::V4(Ipv4Addr::new(203, 0, 113, 7)));

/// The messages that each target gets, in the words of [`summarize`].
#[derive(Clone, Debug, PartialEq)]
struct Summary {
    phone: String,
    lan: String,
    /// The kinds of events for one of the records.
    webhook: String,
}

fn summary(phone: &str, lan: &str, webhook: &str) -> Summary {
    Summary { phone: phone.into(), lan: lan.into(), webhook: webhook.into() }
}

struct Scenario {
    name: &'static str,
    steps: Vec<Step>,
    with_daemon: Summary,
    from_cron: Summary,
}

fn scenario(name: &'static str, steps: &[Step], expected: &Summary) -> Scenario {
    Scenario {
        name,
        steps: steps.into(),
        with_daemon: expected.clone(),
        from_cron: expected.clone(),
    }
}

fn outages_of_the_connection() -> Vec<Scenario> {
    let down = Block(INTERNET);
    // A brief outage could otherwise fall between two checks.
    let until_check = Skip(6);
    let hours = length(Skip(330), Wait(330));
    let same = &summary("ok-same", "offline! ok-same", "failing recovered");
    let new = &summary("ok-new", "offline! ok-new", "failing changed recovered");

    // From cron, an alarm needs three failed runs in a row.
    let unnoticed = |scenario| Scenario { from_cron: summary("", "", ""), ..scenario };
    let [phone, lan, webhook] =
        [&same.phone, &same.lan, &same.webhook].map(|one| [one.as_str(); 5].join(" "));
    let five_times = &Summary { phone, lan, webhook };

    vec![
        unnoticed(scenario("2 minutes", &[until_check, down, Wait(2), Unblock], same)),
        Scenario {
            from_cron: summary("address", "address", "changed"),
            ..scenario(
                "2 minutes and a new address",
                &[until_check, down, Wait(2), NEW_ADDRESS, Unblock],
                new,
            )
        },
        scenario("20 minutes", &[down, Wait(20), Unblock], same),
        scenario("20 minutes and a new address", &[down, Wait(20), NEW_ADDRESS, Unblock], new),
        scenario("6 hours", &[down, Wait(20), hours, Wait(10), Unblock], same),
        scenario(
            "6 hours and a new address",
            &[down, Wait(20), hours, Wait(10), NEW_ADDRESS, Unblock],
            new,
        ),
        Scenario {
            from_cron: summary("address", "address", "changed"),
            ..scenario("power cut", &[Stop, down, Skip(30), Wait(3), NEW_ADDRESS, Unblock], new)
        },
        unnoticed(scenario(
            "flapping hour",
            &[until_check, down, Wait(3), Unblock, Wait(3)].repeat(5),
            five_times,
        )),
        scenario("restart while offline", &[down, Wait(13), Restart, Wait(7), Unblock], same),
    ]
}

fn failures_of_the_provider() -> Vec<Scenario> {
    let outage = BriefFault(FaultKind::Error(502), 15);
    let events = "failing changed recovered";
    // Of two faults at the same time, the provider shows the first.
    let revoked = BriefFault(FaultKind::Refusal, 30);
    let alarms = "provider! token! ok-new";
    let with_second_alarm = summary(alarms, alarms, "failing refused changed recovered");

    vec![
        scenario(
            "provider down after the connection",
            &[Block(INTERNET), Wait(20), NEW_ADDRESS, outage, Unblock, Wait(15)],
            &summary(
                "provider! ok-new",
                "offline! provider! ok-new",
                "failing failing changed recovered",
            ),
        ),
        scenario(
            "revoked token",
            &[BriefFault(FaultKind::Refusal, 10), NEW_ADDRESS, Wait(10), Restart],
            &summary("token! ok-new", "token! ok-new", events),
        ),
        scenario(
            "restart while the provider is down",
            &[outage, NEW_ADDRESS, Wait(12), Restart, Wait(3)],
            &summary("provider! ok-new", "provider! ok-new", events),
        ),
        scenario(
            "revoked token after an outage",
            &[outage, revoked, NEW_ADDRESS, Wait(30), Restart],
            &with_second_alarm,
        ),
        scenario(
            "revoked token after an outage and a restart",
            &[outage, revoked, NEW_ADDRESS, Wait(13), Restart, Wait(17), Restart],
            &with_second_alarm,
        ),
        scenario(
            "lost recovery",
            &[
                outage,
                NEW_ADDRESS,
                Wait(14),
                Block(&[WebService::PushService]),
                Wait(12),
                Stop,
                Unblock,
                Skip(60),
            ],
            &summary("provider! ok", "provider! ok-new", events),
        ),
    ]
}

const CANNOT_PUBLISH: &str = "Cannot publish your IP address for 2 hostnames";

/// The words for messages, each with the start of its title and a part of its text.
const WORDS: [(&str, &str, &str); 7] = [
    ("offline", "Cannot update 2 hostnames", "cannot reach the Internet"),
    ("provider", CANNOT_PUBLISH, "Dynflare keeps trying."),
    ("token", CANNOT_PUBLISH, "Your Cloudflare token is expired"),
    ("ok-same", "Updates work again", "the same IP address (203.0.113.100). The error was: this"),
    ("ok-new", "Updates work again", "(was 203.0.113.100). home.example.org and nas.example.org"),
    ("ok", "Updates work again", "the IP address 203.0.113.7. The error was: Cloudflare"),
    ("address", "New IP address: 203.0.113.7", "Updated home.example.org and nas.example.org."),
];

/// The word for a message to people, with `!` if it is urgent.
fn word(message: &Value) -> String {
    let [title, text] = ["title", "message"].map(|key| message[key].as_str().expect("a text"));
    let known =
        WORDS.iter().find(|(_, start, part)| title.starts_with(start) && text.contains(part));

    let mark = if message["priority"] == 4 { "!" } else { "" };
    format!("{}{mark}", known.map_or("other", |(word, ..)| word))
}

fn target_of(message: &Value) -> &str {
    message["topic"].as_str().unwrap_or("webhook")
}

fn messages_to<'a>(target: &str, inbox: &'a Inbox) -> Vec<&'a Value> {
    let messages = inbox.0.iter().map(|(_, message)| message);
    messages.filter(|message| target_of(message) == target).collect()
}

fn describe(inbox: &Inbox) -> String {
    let line = |(at, message): &(Time, Value)| {
        let text = message.get("message").unwrap_or(&message["text"]);
        format!("{} {} {} {text}", format_time(*at), target_of(message), message["title"])
    };
    inbox.0.iter().map(line).collect::<Vec<_>>().join("\n")
}

/// The steps begin four minutes after the first check.
fn run_day(day: &Day, steps: &[Step]) -> Inbox {
    let config = HomeConfig::of([HOME, NAS].map(NameConfig::ipv4), TARGETS);
    let config = HomeConfig { lookups: LookupServices::BuiltIn, ..config };

    let mut inbox = Inbox::default();
    let outcome = day.run(config, Inbox::default(), |home| {
        home.set_address(home_address(Family::V4, 100));
        home.add_records(Some("dynflare"));
        home.take(&[&[Wait(4)], steps, &[Wait(8), Stop]].concat());
        inbox = std::mem::take(&mut home.referee);
    });
    outcome.assert_kept(&day.name);
    inbox
}

fn summarize(messages: &Inbox) -> Summary {
    let words =
        |target| messages_to(target, messages).into_iter().map(word).collect::<Vec<_>>().join(" ");

    let mut events = messages_to("webhook", messages);
    events.retain(|event| event["record"]["name"] == "home.example.org");
    let kinds: Vec<&str> = events.iter().filter_map(|event| event["kind"].as_str()).collect();

    Summary { phone: words("phone"), lan: words("lan"), webhook: kinds.join(" ") }
}

#[test]
#[expect(clippy::print_stdout, reason = "the messages are compared between versions")]
fn people_get_only_true_alarms_and_one_message_when_an_incident_ends() {
    let Some(labs) = DayLabs::new() else { return };
    let Some(program) = &TestedProgram::new() else { return };

    let mut scenarios = outages_of_the_connection();
    scenarios.extend(failures_of_the_provider());
    let days: Vec<_> = scenarios
        .iter()
        .flat_map(|scenario| Operation::ALL.map(|operation| (scenario, operation)))
        .collect();

    let outcomes = labs.run_all(&days, |(scenario, operation), lab| {
        let name = format!("incident-{}", scenario.name.replace(' ', "-"));
        run_day(&Day { program, lab, seed: 0, operation: *operation, name }, &scenario.steps)
    });

    let mut differences = Vec::new();
    for ((Scenario { name, with_daemon, from_cron, .. }, operation), messages) in outcomes {
        println!("# {name}, {operation:?}\n{}", describe(&messages));

        let expected = if *operation == Operation::Daemon { with_daemon } else { from_cron };
        let actual = summarize(&messages);
        if actual != *expected {
            differences.push(format!("{name}, {operation:?}: {actual:?} instead of {expected:?}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}

/// The connection returns with a new address while the provider fails for this many minutes.
/// Returns how much later the phone gets an alarm about that. `None` if the test is skipped.
fn delays_of_alarms_after_reconnect(minutes: u64) -> Option<Vec<Time>> {
    let (program, lab) = (&TestedProgram::new()?, &new_lab()?);
    let name = format!("reconnect-{minutes}");
    let day = Day { program, lab, seed: 0, operation: Operation::Daemon, name };

    // The check stands for the event of the router or the interface.
    let mut steps = vec![Block(INTERNET), CheckNow, Wait(3), NEW_ADDRESS];
    steps.extend([BriefFault(FaultKind::Error(502), minutes), Unblock, CheckNow]);
    let reconnect = (4 + 3) * MINUTE;

    let mut messages = run_day(&day, &steps).0;
    messages.retain(|(_, message)| target_of(message) == "phone" && word(message) == "provider!");
    Some(messages.iter().map(|(at, _)| at - reconnect).collect())
}

#[test]
fn the_first_regular_check_after_a_reconnect_reports_an_unpublished_address() {
    let Some(delays) = delays_of_alarms_after_reconnect(15) else { return };
    assert!(matches!(delays[..], [delay] if delay < 5 * MINUTE), "{delays:?}");
}

#[test]
fn a_brief_failure_of_the_provider_after_a_reconnect_causes_no_further_alarm() {
    let Some(delays) = delays_of_alarms_after_reconnect(3) else { return };
    assert!(delays.is_empty(), "{delays:?}");
}
