//! Asks which other hostnames of the zone to update, and whether new ones use Cloudflare's proxy.

use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_edit::EditError;
use dynflare_edit::prepared::PreparedEdit;
use dynflare_edit::zone_choices::{PROXY_EXPLANATION, ProxyChoice, ZoneChoices};
use itertools::Itertools as _;
use std::collections::BTreeSet;

impl TerminalSession<'_> {
    /// Asks the open questions, and changes the draft. A dry run shows the default answers.
    pub(crate) async fn ask_about_zone(&self, edit: &mut PreparedEdit) -> Result<(), EditError> {
        for warning in &edit.warnings {
            self.output.problem(warning);
        }
        if edit.choices.is_empty() {
            return Ok(());
        }

        if !self.is_interactive {
            // The task is repeated without its user, who has not seen these hostnames.
            edit.choices.offered.clear();
        } else if !self.is_dry_run() {
            self.offer_other_names(&mut edit.choices).await?;
            self.ask_about_proxy(&mut edit.choices.proxies).await?;
        }
        edit.apply_choices()
    }

    async fn offer_other_names(&self, choices: &mut ZoneChoices) -> Result<(), EditError> {
        let count = choices.offered.len();
        if count == 0 {
            return Ok(());
        }

        self.say(choices.offer_introduction());
        let mut preselected = BTreeSet::new();
        for (number, offered) in (1..).zip(&choices.offered) {
            self.say(&format!("{number:3} {}", offered.label()));
            if offered.is_selected {
                preselected.insert(number);
            }
        }

        let selected = self.ask_for_numbers(preselected, count).await?;
        for (number, offered) in (1..).zip(&mut choices.offered) {
            offered.is_selected = selected.contains(&number);
        }
        Ok(())
    }

    async fn ask_for_numbers(
        &self,
        preselected: BTreeSet<usize>,
        count: usize,
    ) -> Result<BTreeSet<usize>, EditError> {
        let answers = match preselected.len() {
            0 => "y/N, or numbers".to_owned(),
            all if all == count => "Y/n, or numbers".to_owned(),
            _ => format!("y/n, or numbers; default: {}", preselected.iter().join(" ")),
        };

        loop {
            let answer = prompt::line(&format!("Update them too? [{answers}]: ")).await?;
            if answer.is_empty() {
                return Ok(preselected);
            }
            if let Some(numbers) = parse_selection(&answer, count) {
                return Ok(numbers);
            }
            self.say("Enter y for all, n for none, or the numbers to update, such as `1 3-5`.");
        }
    }

    async fn ask_about_proxy(&self, choices: &mut [ProxyChoice]) -> Result<(), EditError> {
        if !choices.is_empty() {
            self.say(PROXY_EXPLANATION);
        }

        // Only a yes reveals the address, so an `n` that was meant for another question is safe.
        for choice in choices {
            if let Some(warning) = choice.certificate_warning() {
                self.say(&warning);
            }
            let question = format!("Bypass it for {}, and make the address public?", choice.name);
            choice.uses_proxy = !prompt::confirm(&question).await?;
        }
        Ok(())
    }
}

/// The numbers from 1 to `count` that an answer selects. `None` if the answer is invalid.
fn parse_selection(answer: &str, count: usize) -> Option<BTreeSet<usize>> {
    match answer.to_lowercase().as_str() {
        "y" | "yes" => return Some((1..=count).collect()),
        "n" | "no" => return Some(BTreeSet::new()),
        _ => {}
    }

    let mut numbers = BTreeSet::new();
    for word in answer.replace(',', " ").split_whitespace() {
        let (first, last) = word.split_once('-').unwrap_or((word, word));
        let first: usize = first.parse().ok()?;
        let last: usize = last.parse().ok()?;
        if first == 0 || first > last || last > count {
            return None;
        }
        numbers.extend(first..=last);
    }
    (!numbers.is_empty()).then_some(numbers)
}
