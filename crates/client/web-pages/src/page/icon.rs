//! The icons of the page. Each has its own shape, so that its meaning does not depend on the
//! colour.

use maud::{Html, html};

/// An icon for a state. Its name is the CSS class that colours it.
#[derive(Clone, Copy, Debug, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum StatusIcon {
    /// Up to date.
    Good,
    /// A problem.
    Bad,
    /// Something needs attention, although visitors get the right address, or probably do.
    Warning,
    /// No result yet.
    Waiting,
    /// Dynflare cannot tell.
    Unknown,
}

impl StatusIcon {
    /// The filled outline, and the lines on it.
    fn paths(self) -> (&'static str, &'static str) {
        match self {
            Self::Good => {
                ("M8 .5a7.5 7.5 0 1 0 0 15a7.5 7.5 0 1 0 0-15z", "M4.6 8.3 7 10.7 11.4 5.9")
            }
            Self::Bad => ("M8 1.5 15 14.3H1z", "M8 6v4M8 11.8v.4"),
            Self::Warning => ("M8 .5 15.5 8 8 15.5 .5 8z", "M8 4.8v4M8 10.9v.3"),
            Self::Waiting => ("M8 .5a7.5 7.5 0 1 0 0 15a7.5 7.5 0 1 0 0-15z", "M8 4.2V8.3L10.6 10"),
            Self::Unknown => (
                "M8 .5a7.5 7.5 0 1 0 0 15a7.5 7.5 0 1 0 0-15z",
                "M5.9 6a2.1 2.1 0 1 1 3.3 1.7Q8 8.4 8 9.2M8 11.8v.2",
            ),
        }
    }

    /// The icon as a picture. It is decorative, because there is always text next to it.
    pub fn render(self) -> Html {
        let (outline, lines) = self.paths();
        html! {
            svg.icon.(self) viewBox="0 0 16 16" aria-hidden="true" {
                path d=(outline) {} path.lines d=(lines) {}
            }
        }
    }

    /// The icon with a text in the same colour.
    pub fn with_text(self, text: &str) -> Html {
        html! { span.state.(self) { (self.render()) (text) } }
    }

    /// The same for a text with code or links.
    pub(super) fn with_markup(self, content: &Html) -> Html {
        html! { span.state.(self) { (self.render()) span { (content) } } }
    }
}

/// The flame next to the name of the product.
pub(super) fn logo() -> Html {
    html! {
        svg.logo viewBox="0 0 16 16" aria-hidden="true" {
            path d="M8 0c1 3 6 5 6 10a6 6 0 0 1-12 0c0-2 1-3.5 2-4.5 0 1.5.5 2.5 1.5 3C5 5 6 2 8 \
                    0z" {}
        }
    }
}

/// The cloud in the badge of a proxied hostname.
pub(super) fn cloud() -> Html {
    html! {
        svg viewBox="0 0 16 16" aria-hidden="true" {
            path d="M4 13a3.5 3.5 0 0 1-.4-7 4.6 4.6 0 0 1 9 1A3 3 0 0 1 12.5 13z" {}
        }
    }
}

/// The crossed-out eye of the switch that hides the addresses and domains.
pub(super) fn crossed_eye() -> Html {
    html! {
        svg viewBox="0 0 16 16" aria-hidden="true" {
            path d="M1 8q2.5-4.5 7-4.5T15 8q-2.5 4.5-7 4.5T1 8zM2.5 14l11-12" {}
            circle cx="8" cy="8" r="2" {}
        }
    }
}

/// The icon for the browser's tab.
pub(super) fn favicon(is_fine: bool) -> &'static str {
    if is_fine {
        "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 \
         16'%3E%3Ccircle cx='8' cy='8' r='7' fill='%2311734b'/%3E%3Cpath d='M4.5 8.2 7 10.7l4.5-5' \
         fill='none' stroke='white' stroke-width='2'/%3E%3C/svg%3E"
    } else {
        "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 \
         16'%3E%3Cpath d='M8 1 15.5 15H.5Z' fill='%23b42318'/%3E%3Cpath d='M8 6v4.5M8 11.8v1.6' \
         stroke='white' stroke-width='1.8'/%3E%3C/svg%3E"
    }
}
