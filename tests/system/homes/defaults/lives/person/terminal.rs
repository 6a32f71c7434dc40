//! The person at a terminal. They draw an answer for each kind of question, and run the command
//! again if Cloudflare may have made it fail.

use super::Person;
use super::choices::{Choices, Consent};
use super::errand::Goal;
use super::result::Report;
use crate::homes::defaults::installation::CONFIG;
use crate::homes::defaults::random_home::pick;
use dynflare_edit::add::questions::FOLLOW_WARNING;
use dynflare_testkit::home_zones::zone_of;

/// The answer that accepts all offered hostnames, and those that are created later.
const FUTURE_SITES: &str = "f";

const CTRL_C: &[&str] = &["\u{3}"];

/// The end of each question, and the answers from which the person draws. The first match counts.
const ANSWERS: [(&str, &[&str]); 11] = [
    ("Continue? [y/N]: ", &["y", "y", "y", "y", "y", ""]),
    ("address public? [y/N]: ", &["y", "n", ""]),
    ("address public? [y/n]: ", &["y", "n"]),
    ("records too? [y/N]: ", &["y", "y", "y", ""]),
    ("[y/n, or numbers]: ", &["y", "y", "n", "1"]),
    (", or numbers]: ", &["y", "n", "1", ""]),
    ("[y/N]: ", &["y", "y", ""]),
    ("[Y/n]: ", &["n", ""]),
    // The person has no other account to offer.
    ("for a list): ", CTRL_C),
    ("(not shown): ", CTRL_C),
    ("]: ", CTRL_C),
];

/// The words of a question, and what a yes allows.
const CONSENTS: [(&str, Consent); 4] = [
    ("make the address public?", Consent::PublicAddress),
    ("This reveals the IP address", Consent::PublicAddress),
    ("Publish the VPN's address?", Consent::VpnAddress),
    ("Delete these DNS records too?", Consent::Deletion),
];

impl Person<'_, '_> {
    pub(super) async fn use_terminal(&mut self, goal: &Goal) {
        if self.random.chance(1, 3) {
            self.break_request();
            if self.run_command(goal).await {
                return;
            }
        }
        self.run_command(goal).await;
    }

    /// Returns whether the command has succeeded.
    async fn run_command(&mut self, goal: &Goal) -> bool {
        let before = self.situation();
        let mut rules =
            ANSWERS.map(|(end, answers)| (end, pick(&mut self.random, answers))).to_vec();

        // This answer is only valid after the sentence that offers it.
        let offer_of_future = ["y/n", "Y/n"]
            .map(|keys| format!("{FOLLOW_WARNING}\r\nUpdate them too? [{keys}, or numbers]: "));
        if self.random.chance(1, 4) {
            rules.splice(..0, offer_of_future.iter().map(|end| (end.as_str(), FUTURE_SITES)));
        }

        let mut choices = Choices::default();
        let words = match goal {
            Goal::Add(entry) => {
                choices.note_entry(entry);
                vec!["add", entry]
            }
            Goal::Set(name, option) => {
                let (key, value) = option.split_once('=').expect("an option");
                choices.subject = Some(name.clone());
                choices.note_option(key, value);
                vec!["set", name, option]
            }
            Goal::Remove(name) => {
                choices.subject = Some(name.clone());
                vec!["remove", name]
            }
        };

        let conversation = self.installation.converse(&words, &rules).await;
        note_answers(&conversation.shown, &mut choices);

        let report = (conversation.code == 0).then(|| report_in(&conversation.shown));
        self.end_attempt(&before, &choices, report).await;
        report.is_some()
    }
}

/// The terminal shows each answer behind its question.
fn note_answers(shown: &str, choices: &mut Choices) {
    let mut offered = Vec::new();
    let mut revealing = None;
    for line in shown.lines() {
        if let Some(names) = line.strip_prefix("Enter n to continue without ") {
            revealing = Some(names);
        }
        offered.extend(numbered_hostname(line));
        let Some((question, answer)) = line.rsplit_once("]: ") else { continue };

        let is_yes = answer == "y" || (answer.is_empty() && question.contains("[Y/"));
        for (number, name) in offered.drain(..) {
            choices.note_offer(name, is_yes || answer == FUTURE_SITES || answer == number);
        }
        if let Some(names) = revealing.take()
            && !is_yes
        {
            choices.leave_out(names);
        }
        for (words, consent) in CONSENTS {
            if is_yes && question.contains(words) {
                choices.consents.insert(consent);
            }
        }
    }
}

/// The number and the hostname in a line of an offer, such as `  2 www.example.org (proxied)`.
fn numbered_hostname(line: &str) -> Option<(&str, &str)> {
    let mut words = line.split_whitespace();
    let number = words.next().filter(|word| word.parse::<u8>().is_ok())?;
    let name = words.next().filter(|word| zone_of(word).is_some())?;
    Some((number, name))
}

/// After the last answer, a terminal lists the changes. It then sums them up, and names the file.
fn report_in(shown: &str) -> Report<'_> {
    let result = shown.rsplit("]: ").next().unwrap_or_default();
    let is_summary =
        |line: &&str| line.ends_with(&format!("{CONFIG})")) || line.ends_with("was not changed");
    let line = result.lines().rfind(is_summary).unwrap_or_else(|| panic!("no result in {shown}"));

    Report {
        sentence: line.rsplit_once(" (").map_or(line, |(sentence, _)| sentence),
        admits_remains: result.contains(" stays, because "),
    }
}
