//! The messages about common incidents, with the daemon and from cron. The target `phone` cannot
//! be reached while the connection is down, but `lan` and the webhook can.
//!
//! With `--nocapture`, the test prints all messages, so that two builds can be compared.

mod home;

use super::labs::DayLabs;
use super::program::{Operation, TestedProgram};
use super::script::FaultKind;
use super::servers::WebService;
use dynflare_testkit::lab::LabHost;
use dynflare_testkit::length::length;
use home::IncidentStep::{self, Block, Fault, NewAddress, Skip, Start, Stop, Unblock, Wait};
use home::{INTERNET, IncidentHome, ReceivedMessages};
use serde_json::Value;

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
    steps: Vec<IncidentStep>,
    with_daemon: Summary,
    from_cron: Summary,
}

fn scenario(name: &'static str, steps: &[IncidentStep], expected: &Summary) -> Scenario {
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
                &[until_check, down, Wait(2), NewAddress, Unblock],
                new,
            )
        },
        scenario("20 minutes", &[down, Wait(20), Unblock], same),
        scenario("20 minutes and a new address", &[down, Wait(20), NewAddress, Unblock], new),
        scenario("6 hours", &[down, Wait(20), hours, Wait(10), Unblock], same),
        scenario(
            "6 hours and a new address",
            &[down, Wait(20), hours, Wait(10), NewAddress, Unblock],
            new,
        ),
        Scenario {
            from_cron: summary("address", "address", "changed"),
            ..scenario(
                "power cut",
                &[Stop, down, Skip(30), Start, Wait(3), NewAddress, Unblock],
                new,
            )
        },
        unnoticed(scenario(
            "flapping hour",
            &[until_check, down, Wait(3), Unblock, Wait(3)].repeat(5),
            five_times,
        )),
        scenario("restart while offline", &[down, Wait(13), Stop, Start, Wait(7), Unblock], same),
    ]
}

fn failures_of_the_provider() -> Vec<Scenario> {
    let outage = Fault(FaultKind::Error(502), 15);
    let events = "failing changed recovered";
    // Of two faults at the same time, the provider shows the first.
    let revoked = Fault(FaultKind::Refusal, 30);
    let alarms = "provider! token! ok-new";
    let with_second_alarm = summary(alarms, alarms, "failing refused changed recovered");

    vec![
        scenario(
            "provider down after the connection",
            &[Block(INTERNET), Wait(20), NewAddress, outage, Unblock, Wait(15)],
            &summary(
                "provider! ok-new",
                "offline! provider! ok-new",
                "failing failing changed recovered",
            ),
        ),
        scenario(
            "revoked token",
            &[Fault(FaultKind::Refusal, 10), NewAddress, Wait(10), Stop, Start],
            &summary("token! ok-new", "token! ok-new", events),
        ),
        scenario(
            "restart while the provider is down",
            &[outage, NewAddress, Wait(12), Stop, Start, Wait(3)],
            &summary("provider! ok-new", "provider! ok-new", events),
        ),
        scenario(
            "revoked token after an outage",
            &[outage, revoked, NewAddress, Wait(30), Stop, Start],
            &with_second_alarm,
        ),
        scenario(
            "revoked token after an outage and a restart",
            &[outage, revoked, NewAddress, Wait(13), Stop, Start, Wait(17), Stop, Start],
            &with_second_alarm,
        ),
        scenario(
            "lost recovery",
            &[
                outage,
                NewAddress,
                Wait(14),
                Block(&[WebService::PushService]),
                Wait(12),
                Stop,
                Unblock,
                Skip(60),
                Start,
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

fn summarize(messages: &ReceivedMessages) -> Summary {
    let words = |target| messages.of(target).into_iter().map(word).collect::<Vec<_>>().join(" ");

    let mut events = messages.of("webhook");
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
        lab.enter(LabHost::HOME, || {
            IncidentHome::new(program, lab, *operation).run(scenario.name, &scenario.steps)
        })
    });

    let mut differences = Vec::new();
    for ((Scenario { name, with_daemon, from_cron, .. }, operation), messages) in outcomes {
        println!("# {name}, {operation:?}\n{}", messages.transcript());

        let expected = if *operation == Operation::Daemon { with_daemon } else { from_cron };
        let actual = summarize(&messages);
        if actual != *expected {
            differences.push(format!("{name}, {operation:?}: {actual:?} instead of {expected:?}"));
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
