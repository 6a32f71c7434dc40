//! Buttons in place of commands.
//!
//! The terminal and the page get the same hints, in which commands are in backquotes. For a user who is logged in, each
//! command that the page has a task for becomes a button.

use super::frame::{PageFrame, hidden};
use super::{capitalize, name_address, prose, text};
use dynflare_net::encoding::percent;
use dynflare_report::history_event::RecordIdentity;
use itertools::Itertools as _;
use maud::{Markup, html};

/// A button.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PageAction {
    label: String,
    /// The relative address of the page that it opens, or that receives its form.
    address: String,
    /// The fields of the form. `None` if it only opens the page.
    fields: Option<Vec<(String, String)>>,
}

impl PageAction {
    fn link(label: &str, address: impl Into<String>) -> Self {
        Self { label: label.to_owned(), address: address.into(), fields: None }
    }

    fn form(label: &str, address: &str, fields: &[(&str, &str)]) -> Self {
        let fields = fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
        Self { fields: Some(fields.collect()), ..Self::link(label, address) }
    }

    pub(super) fn add_name() -> Self {
        Self::link("Add a name", "add")
    }

    pub(super) fn check_now() -> Self {
        Self::form("Check now", "check", &[])
    }

    /// A check that also tries the records that wait after a failure.
    pub(super) fn try_again() -> Self {
        Self::form("Try again", "check", &[("retry", "true")])
    }

    pub(super) fn open_name(record: &RecordIdentity) -> Self {
        Self::link("Settings", name_address(&record.account, &record.name))
    }

    /// Opens the page of the accounts.
    pub fn accounts() -> Self {
        Self::link("Accounts", "credentials")
    }

    /// Opens the form for the credentials of an account.
    pub fn replace_credentials(account: &str) -> Self {
        Self::link("Replace the credentials", format!("credentials?account={}", percent(account)))
    }

    /// Runs the checks of `dynflare doctor`.
    pub fn doctor() -> Self {
        Self::form("Look for problems", "doctor", &[])
    }

    /// The button that does the same as a command.
    fn for_command(command: &str) -> Option<Self> {
        let command = command.trim_start_matches("sudo ").strip_prefix("dynflare ")?;
        let words = command.split(' ').map(|word| word.trim_matches('\'')).collect_vec();

        Some(match words.as_slice() {
            ["add"] => Self::add_name(),
            ["add", name] => Self::link("Add this name", format!("add?names={}", percent(name))),
            ["check" | "doctor" | "plan"] => Self::doctor(),
            ["detect", "-v"] => Self::link("Diagnosis", "diagnosis"),
            ["doctor", _] => Self::link("Choose a name", "./"),
            ["kick" | "update"] | ["update", "--retry-stopped"] => Self::try_again(),
            ["login", account] => Self::replace_credentials(account),
            ["remove", _] => Self::accounts(),
            ["set", name, options @ ..] => Self::for_options(name, options)?,
            _ => return None,
        })
    }

    fn for_options(selector: &str, options: &[&str]) -> Option<Self> {
        let mut fields = vec![("name", selector)];
        for option in options {
            let is_on_page = |(key, _): &(&str, &str)| ["paused", "proxied", "ttl", "type"].contains(key);
            fields.push(option.split_once('=').filter(is_on_page)?);
        }

        let task = match fields[1..] {
            [("paused", "false")] => "Resume".to_owned(),
            [("proxied", "true")] => "Turn the proxy on for".to_owned(),
            [("proxied", "false")] => "Turn the proxy off for".to_owned(),
            [("ttl", seconds)] => format!("Set a TTL of {seconds} for"),
            [("type", "A")] => "Only publish IPv4 for".to_owned(),
            [("type", "AAAA")] => "Only publish IPv6 for".to_owned(),
            [("type", _)] => "Publish IPv4 and IPv6 for".to_owned(),
            _ => "Apply the settings to".to_owned(),
        };
        let name = selector.rsplit(':').next().unwrap_or_default();
        Some(Self::form(&format!("{task} {name}"), "name", &fields))
    }
}

impl PageFrame {
    /// A hint as a paragraph, followed by its buttons.
    pub fn advice(&self, hint: &str) -> Markup {
        self.advice_or(hint, None)
    }

    /// The same, with a button for the case that the hint has none.
    pub fn advice_or(&self, hint: &str, fallback: Option<PageAction>) -> Markup {
        let (hint, mut actions) = self.split_hint(hint);
        if actions.is_empty() {
            actions.extend(fallback);
        }

        html! {
            @if !hint.is_empty() { p { (prose(&capitalize(&hint))) } }
            (self.buttons(&actions))
        }
    }

    /// The buttons for the commands in a hint, and the text that is still needed next to them.
    pub(super) fn split_hint(&self, hint: &str) -> (String, Vec<PageAction>) {
        let (mut clauses, mut actions) = (Vec::new(), Vec::new());

        for clause in text(hint).split("; ") {
            let mut quoted = clause.split('`').skip(1).step_by(2).filter(|_| self.is_for_owner());
            let Some((command, action)) =
                quoted.find_map(|command| Some((command, PageAction::for_command(command)?)))
            else {
                clauses.push(clause.to_owned());
                continue;
            };

            // "To do this, run …" says no more than the button.
            if !clause.starts_with("to ") {
                let (command, label) = (format!("`{command}`"), format!("“{}”", action.label));
                clauses.push(
                    clause
                        .replace(&format!("run {command}"), &format!("use {label}"))
                        .replace(&command, &label),
                );
            }
            actions.push(action);
        }
        (clauses.join("; "), actions)
    }

    /// A row of buttons, of which the first is the most important. Only a user who is logged in gets it.
    pub fn buttons(&self, actions: &[PageAction]) -> Markup {
        let leads_here = |action: &PageAction| {
            action.fields.is_none() && action.address.split('?').next() == self.path.strip_prefix('/')
        };
        let actions =
            actions.iter().filter(|action| self.is_for_owner() && !leads_here(action)).collect_vec();

        html! {
            @if !actions.is_empty() {
                div.buttons { @for (index, action) in actions.into_iter().enumerate() { (self.button(action, index == 0)) } }
            }
        }
    }

    fn button(&self, PageAction { label, address, fields }: &PageAction, is_first: bool) -> Markup {
        let class = if is_first { "primary" } else { "secondary" };
        let Some(fields) = fields else {
            let back = self.return_address.as_ref().filter(|_| address.contains('?'));
            let back = back.map(|back| format!("&back={}", percent(back))).unwrap_or_default();
            return html! { a class=(class) href={ (address) (back) } { (label) } };
        };

        self.form(address, &html! { @for (name, value) in fields { (hidden(name, value)) } button class=(class) { (label) } })
    }
}
