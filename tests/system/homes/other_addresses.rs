//! Names that have other addresses besides the home's. Each home meets every situation that gets a
//! note, and follows the advice that the program prints.

use super::home::Operation::{self, Cron, Daemon};
use super::home::{INTERVAL, SimulatedHome};
use super::network::HomeNetwork::{BothFamilies, OnlyIpv4};
use super::provider::ProviderKind::{self, Direct, NameServer, Proxied, WriteOnly};
use super::provider::{NAME, OTHER_ADDRESS};
use RecordList::{File, Variable};
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::length::is_long_run;

const OTHER_IPV6: &str = "2a00:1122:99::80";
const COUNT: &str = "; 1 hostname also has other IP addresses";
const HEADLINE: &str = "up to date; 1 hostname also has other IP addresses";

/// Where the user keeps the records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RecordList {
    File,
    Variable,
}

#[dynflare_testkit::test(multi_thread)]
async fn each_note_appears_and_ends_at_cloudflare() {
    visit(Direct, (Daemon, File));
}

#[dynflare_testkit::test(multi_thread)]
async fn each_note_appears_and_ends_at_a_name_server() {
    visit(NameServer, (Cron, Variable));
}

#[dynflare_testkit::test(multi_thread)]
async fn each_note_appears_and_ends_at_a_write_only_provider() {
    visit(WriteOnly, (Cron, File));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_name_that_is_added_again_gets_a_warning_about_the_address_that_it_loses() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, ProviderKind::NoIp, Cron) else { return };
    let ipv4 = format!("noip:auto:A:{NAME}");
    let old = "2a00:1122:99::1";
    home.set_records(&[&ipv4, &format!("noip:auto:AAAA:{NAME}?source={old}")]);
    assert_eq!(home.run(&["update"]).code, 0);
    home.provider.publish(&home.lab);
    home.expect_run(INTERVAL, 0);
    assert_eq!(home.run(&["remove", NAME, "--keep-records"]).code, 0);

    home.provider.delete_address(&home.lab, old);
    home.provider.add_address(&home.lab, OTHER_IPV6);
    home.state.move_times(-2 * 60 * 60);
    home.lab.set_wan([11, 22, 33, 99].into());

    let add = home.run(&["add", &ipv4, "--dry-run"]);
    let is_warning = |line: &str| line.contains("no longer point to") && line.contains(OTHER_IPV6);
    assert!(add.text().lines().any(is_warning), "{}", add.text());
}

#[expect(clippy::print_stderr, reason = "a failure needs the home in which it happened")]
fn visit(provider: ProviderKind, usual: (Operation, RecordList)) {
    for (operation, list) in [(Daemon, File), (Daemon, Variable), (Cron, File), (Cron, Variable)] {
        if !is_long_run() && (operation, list) != usual {
            continue;
        }

        eprintln!("home: {provider:?}, {operation:?}, {list:?}");
        let Some(home) = SimulatedHome::new(OnlyIpv4, provider, operation) else { return };
        let mut user = User { home, list };
        user.has_a_family_that_is_not_configured();
        user.has_a_skipped_family();
        user.removes_a_record_by_hand();
        user.has_a_second_value();

        assert_eq!(user.home.provider.alarms(), 0, "{}", user.home.log());
        assert!(!user.home.provider.pings().contains(&false));
    }
}

struct User {
    home: SimulatedHome,
    list: RecordList,
}

impl User {
    fn has_a_family_that_is_not_configured(&mut self) {
        self.home.provider.add_address(&self.home.lab, OTHER_IPV6);
        let ipv4 = self.record("A");
        self.configure(&[&ipv4]);
        self.expect_no_note(OTHER_IPV6);

        let doctor = self.home.run(&["doctor"]);
        assert!(doctor.code == 0 && doctor.text().contains("; 1 note\n"), "{}", doctor.text());
        let advice = last_advice(&doctor, OTHER_IPV6);
        match self.list {
            File => self.follow(&advice),
            Variable => self.configure(&[&ipv4, &advice]),
        }
        self.expect_silent_doctor(OTHER_IPV6);
    }

    fn has_a_skipped_family(&mut self) {
        self.configure(&[NAME]);
        if self.home.provider.kind == WriteOnly {
            // It takes a further lookup, which an idle check does not make.
            assert_eq!(self.home.run(&["update", "--force"]).code, 0);
        }
        self.expect_note(OTHER_IPV6);

        let doctor = self.home.run(&["doctor"]);
        assert!(doctor.code == 5 && doctor.text().starts_with("1 warning\n"), "{}", doctor.text());
        let advice = last_advice(&doctor, OTHER_IPV6);
        match self.list {
            File => {
                self.follow(&advice);
                self.expect_silent_doctor(OTHER_IPV6);
            }
            Variable => self.configure(&[&advice]),
        }
        self.expect_no_note(OTHER_IPV6);
        assert!(self.home.provider.has_address(&self.home.lab, OTHER_IPV6));
        self.home.provider.delete_address(&self.home.lab, OTHER_IPV6);
    }

    fn removes_a_record_by_hand(&mut self) {
        let kept = "2a00:1122:99::1";
        let status = self.write_and_remove(kept);
        self.follow(&last_advice(&status, kept));
        self.expect_no_note(kept);
        self.expect_silent_doctor(kept);

        // The choice does not depend on the history.
        self.home.state.delete_history();
        self.configure(&[&self.record("A")]);
        self.expect_no_note(kept);
        assert!(self.home.provider.has_address(&self.home.lab, kept));

        // It ends when the record is configured again.
        let deleted = "2a00:1122:99::2";
        let status = self.write_and_remove(deleted);
        if self.home.provider.kind == WriteOnly {
            self.home.provider.delete_address(&self.home.lab, deleted);
            let doctor = self.home.run(&["doctor"]);
            assert!(
                doctor.code == 0 && doctor.text().contains("no longer has the"),
                "{}",
                doctor.text()
            );
        }
        self.follow(&advice(&status, deleted)[0]);
        self.home.provider.publish(&self.home.lab);
        self.expect_no_note(deleted);
        assert!(!self.home.provider.has_address(&self.home.lab, deleted));
    }

    /// Lets Dynflare write an AAAA record, and takes it out of the list. Returns the status.
    fn write_and_remove(&mut self, address: &str) -> TestOutput {
        let ipv4 = self.record("A");
        self.configure(&[&ipv4, &format!("{}?source={address}", self.record("AAAA"))]);
        self.configure(&[&ipv4]);

        let status = self.expect_counted_note(address, "; 1 record is no longer updated");
        assert!(status.text().contains("was last set to"), "{}", status.text());
        let doctor = self.home.run(&["doctor"]);
        assert!(doctor.code == 0 && doctor.text().contains(address), "{}", doctor.text());

        let with_name = self.home.run(&["plan", &ipv4]);
        assert!(with_name.code == 0 && !with_name.text().contains(address), "{}", with_name.text());
        status
    }

    fn has_a_second_value(&mut self) {
        self.home.provider.add_address(&self.home.lab, OTHER_ADDRESS);
        self.home.check_now();
        let status = self.expect_note(OTHER_ADDRESS);
        let doctor = self.home.run(&["doctor"]);
        assert!(doctor.code == 0 && doctor.text().contains(OTHER_ADDRESS), "{}", doctor.text());

        if self.home.provider.kind == Direct {
            self.home.provider.set_comment(OTHER_ADDRESS, &advice(&status, OTHER_ADDRESS)[0]);
            self.home.check_now();
            self.expect_no_note(OTHER_ADDRESS);

            self.home.provider.set_comment(OTHER_ADDRESS, "an old server");
            self.home.check_now();
            self.expect_note(OTHER_ADDRESS);
        }

        // A regular check of the daemon only asks DNS.
        self.home.provider.delete_address(&self.home.lab, OTHER_ADDRESS);
        self.home.check();
        self.expect_no_note(OTHER_ADDRESS);
    }

    fn record(&self, rtype: &str) -> String {
        let account = match self.home.provider.kind {
            NameServer => "rfc2136",
            WriteOnly => "dynv6",
            _ => "cloudflare",
        };
        format!("{account}:auto:{rtype}:{NAME}")
    }

    /// Changes the list by hand, and waits for the first check with it.
    fn configure(&mut self, records: &[&str]) {
        self.home.stop_daemon();
        match self.list {
            File => self.home.set_records(records),
            Variable => self.home.variables = vec![("RECORDS", records.join(",").leak())],
        }

        match self.home.operation {
            Daemon => self.home.start_daemon(),
            Cron => {
                let run = self.home.run(&[]);
                assert!(run.code == 0 && !run.text().contains("note:"), "{}", run.text());
            }
        }
        self.home.provider.publish(&self.home.lab);
    }

    #[track_caller]
    fn follow(&self, command: &str) {
        let words: Vec<&str> = command.split(' ').collect();
        assert_eq!(words[0], "dynflare");
        // Otherwise, it would change the default configuration, which may have the same name.
        assert!(words.contains(&"--config"), "{command}");

        let output = self.home.run(&words[1..]);
        assert_eq!(output.code, 0, "{command}: {}", output.text());
    }

    /// All reports for people have the note, and nothing else reacts to it. Returns the status.
    #[track_caller]
    fn expect_note(&mut self, address: &str) -> TestOutput {
        self.expect_counted_note(address, COUNT)
    }

    /// The same with this end of the headline.
    #[track_caller]
    fn expect_counted_note(&mut self, address: &str, count: &str) -> TestOutput {
        let headline = format!("up to date{count}");
        let status = self.home.run(&["status"]);
        let is_row = |line: &str| line.starts_with(&format!("  {NAME}")) && line.contains(address);
        assert!(status.text().starts_with(&headline), "{}", status.text());
        assert!(status.text().lines().any(is_row), "{}", status.text());

        let plan = self.home.run(&["plan"]);
        assert!(plan.code == 0 && plan.text().contains(count), "{}", plan.text());
        assert_eq!(advice(&plan, address), advice(&status, address));

        if self.home.operation == Daemon {
            let page = self.home.get("/").text();
            for text in ["up to date", count.trim_start_matches("; "), address] {
                assert!(page.contains(text), "{text}: {page}");
            }
            assert_eq!(self.home.run(&["status", "--check"]).code, 0);

            let log = self.home.log();
            assert_eq!(log.lines().filter(|line| line.contains(address)).count(), 1, "{log}");
        } else {
            assert_eq!(self.home.expect_run(0, 0).text(), "");
            let update = self.home.run_at_terminal(300, &["update"]);
            assert!(update.contains(count) && update.contains(address), "{update}");
        }
        status
    }

    #[track_caller]
    fn expect_no_note(&self, address: &str) {
        // The daemon learns of a command's choice a moment after its end.
        self.home.wait_until("the note ends", || {
            !self.home.run(&["status"]).text().contains("up to date; ")
        });

        let plan = self.home.run(&["plan"]);
        assert!(plan.code == 0 && !plan.text().contains(address), "{}", plan.text());
    }

    #[track_caller]
    fn expect_silent_doctor(&self, address: &str) {
        let doctor = self.home.run(&["doctor"]);
        assert!(doctor.text().starts_with("no problems found\n"), "{}", doctor.text());
        assert!(!doctor.text().contains(address), "{}", doctor.text());
    }
}

/// The texts in backquotes in the hint below the message about an address.
#[track_caller]
fn advice(output: &TestOutput, address: &str) -> Vec<String> {
    let text = output.text();
    let mut lines = text.lines().skip_while(|line| !line.contains(address));
    let hint = lines.find(|line| line.starts_with("  hint: "));
    let hint = hint.unwrap_or_else(|| panic!("no hint about {address}: {}", output.text()));
    hint.split('`').skip(1).step_by(2).map(str::to_owned).collect()
}

/// The advice for keeping an address, which comes after that for deleting it.
#[track_caller]
fn last_advice(output: &TestOutput, address: &str) -> String {
    advice(output, address).pop().unwrap_or_else(|| panic!("no advice: {}", output.text()))
}

#[dynflare_testkit::test(multi_thread)]
async fn only_the_owner_sees_the_other_origins_of_a_proxied_name() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Proxied, Daemon) else { return };
    home.provider.add_proxied_record(OTHER_ADDRESS);
    home.provider.add_proxied_record(OTHER_IPV6);
    home.add_name();

    let status = home.run(&["status"]).text();
    assert!(status.contains(OTHER_ADDRESS) && status.contains(OTHER_IPV6), "{status}");
    assert!(status.contains("Cloudflare's proxy may send visitors there"), "{status}");

    for (path, shows_note) in [("/", true), ("/status", true), ("/metrics", false)] {
        let text = home.get(path).text();
        assert!(!text.contains(OTHER_ADDRESS) && !text.contains(OTHER_IPV6), "{path}: {text}");
        assert_eq!(text.contains("at your DNS provider; to keep it"), shows_note, "{path}: {text}");
    }

    // The proxy's addresses in DNS do not show that the others are gone.
    home.check();
    assert!(home.run(&["status"]).text().contains(OTHER_ADDRESS));
}

#[dynflare_testkit::test(multi_thread)]
async fn add_notes_the_old_addresses_next_to_the_current_one() {
    let Some(home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.set_records(&[]);
    home.provider.add_address(&home.lab, &home.lab.wan().to_string());
    home.provider.add_address(&home.lab, OTHER_ADDRESS);

    for option in ["--dry-run", "--yes"] {
        let added = home.run(&["add", NAME, option]);
        let note = format!("note: {NAME} also has the A record {OTHER_ADDRESS}");
        assert!(added.code == 0 && added.text().matches(&note).count() == 1, "{}", added.text());
    }
    assert!(home.run(&["status"]).text().starts_with(HEADLINE));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_address_of_a_skipped_family_is_taken_over_once_the_machine_has_one() {
    let Some(mut home) = SimulatedHome::new(BothFamilies, Direct, Cron) else { return };
    home.provider.add_address(&home.lab, OTHER_IPV6);
    home.set_record(&format!("cloudflare:auto:A+AAAA:{NAME}?source={}", home.lab.wan()));
    home.add_name();
    assert!(home.run(&["status"]).text().starts_with(HEADLINE));

    home.set_records(&[NAME]);
    home.check_and_publish();
    assert!(home.is_reachable(), "{:?}", home.provider.records());
    assert!(home.run(&["status"]).text().starts_with("up to date: 1 hostname"));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_task_that_removes_a_record_causes_no_note_in_the_log() {
    let Some(mut home) = SimulatedHome::new(BothFamilies, Direct, Daemon) else { return };
    home.add_name();

    // The daemon's check of the A record also lists the AAAA record, while the task deletes it.
    let removed = home.run(&["set", NAME, "type=A", "--yes"]);
    assert_eq!(removed.code, 0, "{}", removed.text());
    home.check_now();

    assert!(!home.log().contains("and was last"), "{}", home.log());
    assert!(home.run(&["status"]).text().starts_with("up to date: 1 hostname"));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_skipped_family_of_a_removed_name_has_no_row() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, Direct, Cron) else { return };
    home.add_name();
    home.set_records(&[NAME, "old.example.org"]);
    home.check_and_publish();

    home.set_records(&[NAME]);
    home.check_and_publish();
    let status = home.run(&["status"]).text();
    assert!(status.contains("old.example.org  ") && !status.contains("skipped"), "{status}");
}

#[dynflare_testkit::test(multi_thread)]
async fn add_warns_before_it_replaces_a_private_address_at_a_write_only_provider() {
    let Some(home) = SimulatedHome::new(OnlyIpv4, ProviderKind::NoIp, Cron) else { return };
    home.set_records(&[]);
    let record = format!("noip:auto:A:{NAME}");

    for (address, warns) in [
        ("192.168.77.50", true),
        ("100.101.102.103", true),
        ("127.0.0.1", false),
        ("198.18.0.5", false),
    ] {
        home.provider.add_address(&home.lab, address);
        let text = home.run(&["add", &record, "--dry-run"]).exits(0).text();
        home.provider.delete_address(&home.lab, address);

        assert_eq!(text.contains(&format!("no longer point to {address}")), warns, "{text}");
        assert_eq!(text.contains("?source=interface:lan0"), address == "192.168.77.50", "{text}");
    }
}
