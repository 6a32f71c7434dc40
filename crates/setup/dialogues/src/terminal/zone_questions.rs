//! Asks which other hostnames of the zone to update, and whether new ones use Cloudflare's proxy.

use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_core::name::DomainName;
use dynflare_edit::EditError;
use dynflare_edit::add::Addition;
use dynflare_edit::add::questions::{AddAnswers, AddQuestions, PROXY_EXPLANATION, ProxyQuestion};
use dynflare_edit::prepared::PreparedEdit;
use itertools::Itertools as _;
use std::collections::BTreeSet;

impl TerminalSession<'_> {
    /// Asks the open questions, and returns the change. A dry run shows the preselected answers.
    pub(crate) async fn ask_about_zone(
        &self,
        mut addition: Addition,
    ) -> Result<PreparedEdit, EditError> {
        let preview = addition.preview()?;
        for warning in &preview.warnings {
            self.output.problem(warning);
        }

        let questions = &addition.questions;
        if questions.is_empty() {
            return Ok(preview);
        }

        let answers = if !self.is_interactive {
            // The task is repeated without its user, who has not seen the offered hostnames.
            AddAnswers::default()
        } else if self.is_dry_run() {
            questions.preselected_answers()
        } else {
            AddAnswers {
                selected: self.offer_other_names(questions).await?,
                without_proxy: self.ask_about_proxy(&questions.proxies).await?,
            }
        };
        addition.answer(&answers)
    }

    /// Returns the hostnames that the user selects.
    async fn offer_other_names(
        &self,
        questions: &AddQuestions,
    ) -> Result<BTreeSet<DomainName>, EditError> {
        let offered = &questions.offered;
        if offered.is_empty() {
            return Ok(BTreeSet::new());
        }

        self.say(questions.offer_introduction());
        let mut preselected = BTreeSet::new();
        for (number, hostname) in (1..).zip(offered) {
            self.say(&format!("{number:3} {}", hostname.label()));
            if hostname.is_preselected {
                preselected.insert(number);
            }
        }

        let numbers = self.ask_for_numbers(preselected, offered.len()).await?;
        Ok(numbers.iter().map(|number| offered[number - 1].name().clone()).collect())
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

    /// Returns the hostnames for which the user declines the proxy.
    async fn ask_about_proxy(
        &self,
        questions: &[ProxyQuestion],
    ) -> Result<BTreeSet<DomainName>, EditError> {
        if !questions.is_empty() {
            self.say(PROXY_EXPLANATION);
        }

        // Only a yes reveals the address, so an `n` that was meant for another question is safe.
        let mut declined = BTreeSet::new();
        for question in questions {
            let name = &question.name;
            if let Some(warning) = question.certificate_warning() {
                self.say(&warning);
            }
            if prompt::confirm(&format!("Bypass it for {name}, and make the address public?"))
                .await?
            {
                declined.insert(name.clone());
            }
        }
        Ok(declined)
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
