//! The most common bad days of a daemon with default settings. `bad-days.txt` has what the
//! user reads on each of them, and the guide quotes those that need an explanation.

use super::home::{Operation, SimulatedHome};
use super::name_servers::{Reaction, ScriptedServer};
use super::network::HomeNetwork::{self, BothFamilies, CarrierGradeNat, OnlyIpv4};
use super::provider::ProviderKind::{self, Direct, DuckDns, NoIp, WriteOnly};
use super::provider::{API, API_V4, DUCK_DNS_API};
use dynflare_testkit::lab::{LabHost, Miniupnpd, PacketAction};
use dynflare_testkit::requirements::installed;
use regex_lite::Regex;
use serde_json::Value;

const BAD_DAYS: &str = include_str!("bad-days.txt");
const GUIDE: &str = include_str!("../../../docs/guide/troubleshooting.md");

/// The most that a problem may take of a terminal.
const MAX_LINES: usize = 4;
const COLUMNS: usize = 100;

/// The seconds in which a test moves the clock or reads the status.
const PAUSE: u64 = 5;

/// Defines a test for each day. Its function returns the output, or `None` without a lab.
macro_rules! bad_days {
    ($($day:ident: $title:literal,)*) => {
        mod reads_as_written {$(
            #[dynflare_testkit::test(multi_thread)]
            async fn $day() {
                let Some(output) = super::$day() else { return };
                super::compare($title, &output);
            }
        )*}

        const TITLES: &[&str] = &[$($title),*];
    };
}

bad_days! {
    revoked_token: "The token has expired or was revoked",
    changed_password: "The password has changed",
    duck_dns_refusal: "Duck DNS answers KO",
    mistyped_name: "The hostname is mistyped",
    provider_outage: "The provider is down",
    provider_name_servers: "The provider's name servers are down",
    no_internet: "The Internet connection is down",
    unreachable_network: "The router reports that the network is unreachable",
    own_name_server: "Your DNS server is down",
    vpn: "A VPN has started",
    container_without_ipv6: "The container has no IPv6",
    carrier_grade_nat: "Your Internet provider uses carrier-grade NAT",
    expired_domain: "The domain has expired",
    dead_ipv6_record: "An old AAAA record is left",
}

fn revoked_token() -> Option<String> {
    let home = working_home(OnlyIpv4, Direct)?;
    home.provider.revoke_token();
    Some(after_new_address(home))
}

fn changed_password() -> Option<String> {
    let home = working_home(OnlyIpv4, NoIp)?;
    home.provider.revoke_token();
    Some(after_new_address(home))
}

fn duck_dns_refusal() -> Option<String> {
    let mut home = new_home(OnlyIpv4, DuckDns)?;
    home.lab.hosts(LabHost::HOME, &[(DUCK_DNS_API, API_V4), (API, API_V4)]);
    home.add_name();

    home.provider.revoke_token();
    Some(after_new_address(home))
}

fn mistyped_name() -> Option<String> {
    let mut home = new_home(OnlyIpv4, Direct)?;
    home.set_record("home.example.net");
    home.start_daemon();
    Some(after_alarm(home))
}

fn provider_outage() -> Option<String> {
    let home = working_home(OnlyIpv4, Direct)?;
    home.provider.go_down();
    Some(after_new_address(home))
}

fn provider_name_servers() -> Option<String> {
    let mut home = new_home(OnlyIpv4, DuckDns)?;
    let resolver = ScriptedServer::start_resolver(&home);
    resolver.follow(|query| {
        if query.name.ends_with("duckdns.org") {
            Reaction::ServerFailure
        } else {
            Reaction::Forward
        }
    });

    home.start_daemon();
    Some(after_alarm(home))
}

fn no_internet() -> Option<String> {
    let mut home = new_home(OnlyIpv4, Direct)?;
    home.lab.hosts(LabHost::HOME, &[(API, API_V4)]);
    home.add_name();

    // The notifications still arrive, as they do at a server in the own network.
    let packets = format!("oifname wan0 ip daddr != {API_V4}");
    home.lab.block(LabHost::ROUTER, &packets, PacketAction::Reject);
    Some(after_alarm(home))
}

/// The router still resolves names, as it does from its cache.
fn unreachable_network() -> Option<String> {
    let mut home = new_home(OnlyIpv4, Direct)?;
    home.variables.push(("DYNFLARE_IN_CONTAINER", "true"));
    home.add_name();

    let packets = format!("iifname lan0 ip daddr != {API_V4}");
    let rule = format!("add rule inet lab passing {packets} reject with icmpx no-route");
    home.lab.nft(LabHost::ROUTER, &rule);
    Some(after_alarm(home))
}

fn own_name_server() -> Option<String> {
    let mut home = new_home(OnlyIpv4, Direct)?;
    let resolver = ScriptedServer::start_resolver(&home);
    // The notifications need no name server.
    home.lab.hosts(LabHost::HOME, &[(API, API_V4)]);
    home.add_name();

    resolver.always(Reaction::ServerFailure);
    Some(after_new_address(home))
}

fn vpn() -> Option<String> {
    let home = working_home(OnlyIpv4, Direct)?;
    home.lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
    home.lab.ip(LabHost::INTERNET, "addr add 11.22.55.1/24 dev vpn0\nlink set vpn0 up");
    home.lab.ip(
        LabHost::HOME,
        "addr add 11.22.55.9/24 dev wg0
         link set wg0 up
         route add 0.0.0.0/1 via 11.22.55.1
         route add 128.0.0.0/1 via 11.22.55.1",
    );
    Some(after_alarm(home))
}

fn container_without_ipv6() -> Option<String> {
    let mut home = new_home(OnlyIpv4, Direct)?;
    home.variables.push(("DYNFLARE_IN_CONTAINER", "true"));
    home.set_record("cloudflare:example.org:AAAA:home");

    // These are the addresses of Docker's own network.
    home.lab.ip(LabHost::ROUTER, "addr add 172.17.0.1/16 dev lan0");
    home.lab.ip(LabHost::HOME, "addr add 172.17.0.2/16 dev lan0");
    home.lab.ip(LabHost::HOME, "route replace default via 172.17.0.1");

    home.start_daemon();
    Some(after_alarm(home))
}

/// Only the router knows this.
fn carrier_grade_nat() -> Option<String> {
    let mut home = new_home(CarrierGradeNat, Direct)?;
    let _router = Miniupnpd::start(&home.lab)?;
    let _app = home.lab.listen(LabHost::HOME, "0.0.0.0:443");
    home.set_record("cloudflare:example.org:A:home");
    home.add_name();
    home.wait_until("the router has answered", || home.get("/status").text().contains("cgnat"));

    let doctor = transcript(&home, &["doctor", "home.example.org:443"]);
    Some(format!("{}\n{doctor}", reports(&home)))
}

fn expired_domain() -> Option<String> {
    let mut home = working_home(OnlyIpv4, WriteOnly)?;
    home.check();
    home.provider.publish_other_address(&home.lab);
    Some(after_alarms(home, 2))
}

/// The user has limited the name to IPv4 by hand.
fn dead_ipv6_record() -> Option<String> {
    let mut home = working_home(BothFamilies, Direct)?;
    home.stop_daemon();
    home.set_record("cloudflare:auto:A:home.example.org");
    home.start_daemon();
    Some(after_alarms(home, 0))
}

fn new_home(network: HomeNetwork, provider: ProviderKind) -> Option<SimulatedHome> {
    if !installed(&["/usr/bin/python3"]) {
        return None;
    }
    SimulatedHome::new(network, provider, Operation::Daemon)
}

fn working_home(network: HomeNetwork, provider: ProviderKind) -> Option<SimulatedHome> {
    let mut home = new_home(network, provider)?;
    home.add_name();
    Some(home)
}

fn after_new_address(mut home: SimulatedHome) -> String {
    home.reconnect(2);
    after_alarm(home)
}

/// Lets the daemon check until it notifies the user.
fn after_alarm(home: SimulatedHome) -> String {
    after_alarms(home, 1)
}

fn after_alarms(mut home: SimulatedHome, count: usize) -> String {
    for _ in 0..8 {
        // A jump of the clock would make a retry time out, which is another problem.
        home.wait_until("the daemon pauses", || seconds_to_next_check(&home) >= Some(PAUSE));
        if home.provider.alarms() >= count {
            return reports(&home);
        }
        home.check();
    }
    panic!("a notification is missing: {}\n{}", reports(&home), home.log());
}

/// `None` during a check.
fn seconds_to_next_check(home: &SimulatedHome) -> Option<u64> {
    let report: Value = serde_json::from_str(&home.get("/status").text()).ok()?;
    let status = report.get("status").unwrap_or(&report);
    if status["in_round"] == true {
        return None;
    }
    status["next"]["at"].as_u64()?.checked_sub(status["at"].as_u64()?)
}

/// The status, and the notifications as a phone shows them.
fn reports(home: &SimulatedHome) -> String {
    let mut paragraphs = vec![transcript(home, &["status"])];
    for message in home.provider.alarm_messages() {
        let line = |label: &str, key: &str| Some(format!("{label}{}\n", message[key].as_str()?));
        let lines = [line("Notification: ", "title"), line("", "text"), line("hint: ", "hint")];
        paragraphs.push(lines.into_iter().flatten().collect());
    }
    paragraphs.join("\n")
}

fn transcript(home: &SimulatedHome, arguments: &[&str]) -> String {
    format!("$ dynflare {}\n{}", arguments.join(" "), home.run_at_terminal(COLUMNS, arguments))
}

fn written_output(title: &str) -> &'static str {
    let (_, rest) = BAD_DAYS.split_once(&format!("# {title}\n")).unwrap_or_default();
    rest.split("\n# ").next().unwrap_or_default().trim()
}

#[track_caller]
fn compare(title: &str, output: &str) {
    // Most users have their configuration at a default path.
    let option = Regex::new(" --config [^`]+").expect("a pattern");
    let output = option.replace_all(output, "");

    let expected = written_output(title);
    assert!(without_times(output.trim()) == without_times(expected), "\n# {title}\n\n{output}");
}

/// The words of a text, without those that depend on the time.
fn without_times(text: &str) -> String {
    let duration = r"\d+ (s|ms|seconds?|minutes?|hours?)\b";
    let date = r"\d{4}-\d\d-\d\d \d\d:\d\d";
    let times = format!(
        "(next check )?in {duration}|{duration} ago|{duration}|{date}|just now|checking now|is due|\
         in its next update check"
    );

    // An outdated address has no duration in its first minute.
    let outdated_for =
        Regex::new(&format!(r" \(outdated for (at least )?{duration}\)")).expect("a pattern");

    let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let words = outdated_for.replace_all(&words, "");
    Regex::new(&times).expect("a pattern").replace_all(&words, "…").into_owned()
}

/// The lines of each message with a hint. At a terminal, all but its first line are indented.
fn problems(title: &str) -> Vec<Vec<&'static str>> {
    let mut messages = Vec::new();
    for paragraph in written_output(title).split("\n\n") {
        let lines: Vec<&str> = paragraph.lines().collect();
        let is_notification = paragraph.starts_with("Notification:");
        let parts = lines.chunk_by(|_, next| is_notification || next.starts_with(' '));
        messages.extend(parts.map(<[&str]>::to_vec));
    }

    messages.retain(|lines| lines.iter().any(|line| line.contains("hint: ")));
    messages
}

#[test]
fn each_problem_takes_at_most_four_lines() {
    for title in TITLES {
        assert!(!problems(title).is_empty(), "{title}");
        for problem in problems(title) {
            let lines = problem.iter().map(|line| line.chars().count().div_ceil(COLUMNS));
            // A notification also has the sentence about the address, like the top of the status.
            let further_lines = usize::from(problem[0].starts_with("Notification:"));
            assert!(lines.sum::<usize>() <= MAX_LINES + further_lines, "{problem:#?}");
        }
    }
}

#[test]
fn the_common_problems_of_the_guide_quote_these_days_in_the_same_words() {
    let sections = GUIDE.split("\n### ").filter_map(|text| text.split("\n## ").next());
    let with_quotation: Vec<&str> = sections.filter(|text| text.contains("```text")).collect();
    assert!(with_quotation.len() >= 6, "{with_quotation:?}");

    for section in with_quotation {
        let title = section.lines().next().unwrap_or_default();
        assert!(TITLES.contains(&title), "no day has the title {title}");

        let quotation = section.split("```").nth(1).unwrap_or_default().trim_start_matches("text");
        assert!(quotation.contains("hint: "), "{section}");
        for line in quotation.lines() {
            assert!(written_output(title).contains(line), "the program does not say: {line}");
        }
    }
}
