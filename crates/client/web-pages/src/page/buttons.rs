//! The buttons that a user gets after the login, mostly for the actions of hints.

use crate::page::frame::{GUIDED_FIELD, PageFrame, hidden};
use crate::page::route::PageRoute;
use dynflare_messages::hint::HintAction;
use dynflare_net::text::encoding::percent;
use itertools::Itertools as _;
use maud::{Html, html};

/// The options that the page of a name can set.
const PAGE_OPTIONS: [&str; 5] = ["confirm", "paused", "proxied", "ttl", "type"];

/// A button.
#[derive(Debug)]
pub struct PageButton {
    label: String,
    route: PageRoute,
    request: Request,
}

#[derive(Debug, PartialEq, Eq)]
enum Request {
    Link,
    /// A link with a key and a value.
    Query(&'static str, String),
    Form(Vec<(&'static str, String)>),
}

impl PageButton {
    fn new(label: impl Into<String>, route: PageRoute, request: Request) -> Self {
        Self { label: label.into(), route, request }
    }

    pub(super) fn add_name() -> Self {
        Self::new("Add a hostname", PageRoute::Add, Request::Link)
    }

    /// During a problem, the check also tries the records that wait after a refusal.
    pub(super) fn check_now(has_problems: bool) -> Self {
        let fields = if has_problems { vec![("retry", "true".to_owned())] } else { Vec::new() };
        Self::new("Check now", PageRoute::Check, Request::Form(fields))
    }

    /// Opens the form for a new hostname with an entry that is no longer updated.
    pub(super) fn add_again(entry: String) -> Self {
        Self::new("Add it again", PageRoute::Add, Request::Query("names", entry))
    }

    /// Ends the note about these removed records, and leaves DNS as it is.
    pub(super) fn dismiss_note(selector: String) -> Self {
        Self::new("Dismiss this note", PageRoute::Name, Request::Form(vec![("dismiss", selector)]))
    }

    /// Runs the checks of `dynflare doctor`.
    pub fn doctor() -> Self {
        Self::new("Look for problems", PageRoute::Doctor, Request::Form(Vec::new()))
    }

    /// The button for an action. `None` if the page cannot do it.
    pub(super) fn of(action: &HintAction) -> Option<Self> {
        Some(match action.clone() {
            HintAction::AddName(names) => {
                let label =
                    if names.contains(' ') { "Add these hostnames" } else { "Add this hostname" };
                let fields = vec![("names", names), (GUIDED_FIELD, "true".to_owned())];
                Self::new(label, PageRoute::Add, Request::Form(fields))
            }
            HintAction::CheckNow => Self::check_now(true),
            HintAction::CheckPort => {
                Self::new("Choose a hostname to check a port", PageRoute::Home, Request::Link)
            }
            HintAction::Diagnose => Self::doctor(),
            HintAction::DismissNote(selector) => Self::dismiss_note(selector),
            HintAction::LogIn(account) => Self::new(
                "Replace the credentials",
                PageRoute::Accounts,
                Request::Query("account", account),
            ),
            HintAction::ShowAccounts => Self::new("Accounts", PageRoute::Accounts, Request::Link),
            HintAction::ShowAnswers => {
                Self::new("Show the IP lookups", PageRoute::Diagnosis, Request::Link)
            }
            HintAction::ShowHostname(selector) => {
                let label = format!("Settings of {}", selector.rsplit(':').next()?);
                Self::new(label, PageRoute::Name, Request::Query("name", selector))
            }
            HintAction::ShowNotifications => {
                Self::new("Show the notification targets", PageRoute::Notifications, Request::Link)
            }
            HintAction::SetOptions { selectors, options } => Self::for_options(selectors, options)?,
            HintAction::TryAgain => Self::new(
                "Try again",
                PageRoute::Check,
                Request::Form(vec![("retry", "true".to_owned())]),
            ),
        })
    }

    fn for_options(
        selectors: Vec<String>,
        mut fields: Vec<(&'static str, String)>,
    ) -> Option<Self> {
        if fields.iter().any(|(key, _)| !PAGE_OPTIONS.contains(key)) {
            return None;
        }

        let names = selectors.iter().filter_map(|selector| selector.rsplit(':').next());
        let name = match names.unique().collect_vec()[..] {
            [name] => name.to_owned(),
            ref names => format!("{} hostnames", names.len()),
        };
        let label = match fields.iter().map(|(key, value)| (*key, value.as_str())).collect_vec()[..]
        {
            [("confirm", "false")] => format!("Stop comparing {name} with public DNS"),
            [("paused", "false")] => format!("Resume {name}"),
            [("proxied", "true")] => format!("Turn the proxy on for {name}"),
            [("proxied", "false")] => format!("Turn the proxy off for {name}"),
            [("ttl", seconds)] => format!("Set the TTL of {name} to {seconds}"),
            [("type", "A")] => format!("Only publish IPv4 for {name}"),
            [("type", "AAAA")] => format!("Only publish IPv6 for {name}"),
            [("type", _)] => format!("Publish IPv4 and IPv6 for {name}"),
            _ => format!("Apply the settings to {name}"),
        };

        fields.extend(selectors.into_iter().map(|selector| ("name", selector)));
        Some(Self::new(label, PageRoute::Name, Request::Form(fields)))
    }
}

impl PageFrame {
    /// Whether the viewer gets this button.
    pub(super) fn offers(&self, button: &PageButton) -> bool {
        let changes_names = matches!(button.route, PageRoute::Add | PageRoute::Name);
        self.is_for_owner() && !(changes_names && self.has_fixed_names)
    }

    /// A row of buttons, of which the first is the most important. Only a user who is logged in
    /// gets it.
    pub fn buttons(&self, buttons: &[PageButton]) -> Html {
        self.button_row(buttons, true)
    }

    /// The same if the most important button of the page is in another place.
    pub(super) fn secondary_buttons(&self, buttons: &[PageButton]) -> Html {
        self.button_row(buttons, false)
    }

    fn button_row(&self, buttons: &[PageButton], has_primary: bool) -> Html {
        let leads_elsewhere =
            |button: &&PageButton| button.request != Request::Link || button.route != self.route;
        let offered = buttons.iter().filter(|button| self.offers(button));
        let buttons = offered.filter(leads_elsewhere).collect_vec();

        html! {
            @if !buttons.is_empty() {
                div.buttons {
                    @for (index, button) in buttons.into_iter().enumerate() {
                        (self.button(button, has_primary && index == 0))
                    }
                }
            }
        }
    }

    /// A row of buttons that the user need not press. The caller decides who gets them.
    pub(super) fn optional_buttons(&self, buttons: &[PageButton]) -> Html {
        html! { div.buttons { @for button in buttons { (self.button(button, false)) } } }
    }

    fn button(&self, PageButton { label, route, request }: &PageButton, is_first: bool) -> Html {
        let class = if is_first { "primary" } else { "secondary" };
        match request {
            Request::Link => html! { a class=(class) href=(route.address()) { (label) } },
            Request::Query(key, value) => {
                let mut address = route.address_with(key, value);
                if let Some(back) = &self.return_address {
                    address.extend(["&back=", &percent(back)]);
                }
                html! { a class=(class) href=(address) { (label) } }
            }
            Request::Form(fields) => {
                let fields = html! { @for (name, value) in fields { (hidden(name, value)) } };
                self.form(*route, &html! { (fields) button class=(class) { (label) } })
            }
        }
    }
}
