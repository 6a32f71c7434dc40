//! Asks which other hostnames of the zone to update, and whether new ones use Cloudflare's proxy.

use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_core::name::DomainName;
use dynflare_edit::EditError;
use dynflare_edit::add::Addition;
use dynflare_edit::add::questions::{
    AddAnswers, AddQuestions, FOLLOW_WARNING, OfferDefault, PROXY_EXPLANATION, ProxyQuestion,
};
use dynflare_edit::prepared::PreparedEdit;
use std::collections::BTreeSet;

/// The answer that selects all offered hostnames, and turns on `update_unlisted`.
const FUTURE_SITES: &str = "f";

impl TerminalSession<'_> {
    /// Asks the open questions, and returns the change. A dry run shows the preselected answers.
    pub(crate) async fn ask_about_zone(
        &self,
        mut addition: Addition,
    ) -> Result<PreparedEdit, EditError> {
        let preview = addition.preview()?;
        for explanation in &preview.explanations {
            self.say(&format!("note: {explanation}"));
        }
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
            for question in questions.proxies.iter().filter(|question| !question.has_default()) {
                let name = &question.name;
                self.say(&format!("note: you will be asked whether {name} should use the proxy"));
            }
            questions.preselected_answers()
        } else {
            let about_offer = self.offer_other_names(questions).await?;
            let without_proxy = self.ask_about_proxy(&questions.proxies).await?;
            AddAnswers { without_proxy, ..about_offer }
        };
        self.wait("checking the selected hostnames", addition.answer(answers)).await
    }

    /// Returns the answers with the hostnames that the user selects.
    async fn offer_other_names(&self, questions: &AddQuestions) -> Result<AddAnswers, EditError> {
        let offered = &questions.offered;
        if offered.is_empty() {
            return Ok(AddAnswers::default());
        }

        self.say(&questions.offer_introduction());
        for (number, hostname) in (1..).zip(offered) {
            self.say(&format!("{number:3} {}", hostname.label()));
        }
        if questions.offers_following {
            self.say(&format!(
                "Enter {FUTURE_SITES} for all, and future sites too. {FOLLOW_WARNING}"
            ));
        }

        self.ask_for_selection(questions).await
    }

    /// Without a default, an empty answer is invalid, so the question is repeated.
    async fn ask_for_selection(&self, questions: &AddQuestions) -> Result<AddAnswers, EditError> {
        let (choices, default_answer) = match questions.offer_default {
            Some(OfferDefault::All) => ("Y/n", "y"),
            Some(OfferDefault::Nothing) => ("y/N", "n"),
            None => ("y/n", ""),
        };

        loop {
            let typed =
                prompt::line(&format!("Update them too? [{choices}, or numbers]: ")).await?;
            let lets_future_sites_follow =
                questions.offers_following && typed.eq_ignore_ascii_case(FUTURE_SITES);
            let answer = match typed.as_str() {
                _ if lets_future_sites_follow => "y",
                "" => default_answer,
                other => other,
            };

            if let Some(numbers) = parse_selection(answer, questions.offered.len()) {
                let chosen = numbers.iter().map(|number| &questions.offered[number - 1]);
                let selected = chosen.map(|offered| offered.name().clone()).collect();
                return Ok(AddAnswers {
                    selected,
                    lets_future_sites_follow,
                    ..AddAnswers::default()
                });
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
            for remark in question.remarks() {
                self.say(&remark);
            }
            if self.ask_to_bypass_proxy(question).await? {
                declined.insert(question.name.clone());
            }
        }
        Ok(declined)
    }

    /// Without a default, the question is repeated until the answer is yes or no.
    async fn ask_to_bypass_proxy(&self, question: &ProxyQuestion) -> Result<bool, EditError> {
        let text = format!("Bypass it for {}, and make the address public?", question.name);
        if question.has_default() {
            return Ok(prompt::confirm(&text).await?);
        }

        let advice = "Enter y for a VPN, SSH, mail or games, or n for a website.";
        self.ask_without_default(&text, advice).await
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
