//! The pages and their addresses. All links are relative, so that a reverse proxy can show the
//! pages below any path.

use dynflare_net::text::encoding::percent;

/// Everything that a browser or a program can request.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, strum::EnumString, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum PageRoute {
    /// The first page.
    #[strum(serialize = "")]
    Home,
    /// The events of the past.
    History,
    /// The internal figures.
    Diagnosis,
    /// The events for the script.
    Events,
    /// The health, for programs.
    #[strum(serialize = "healthz")]
    Health,
    /// The metrics, for programs.
    Metrics,
    /// The status, for programs.
    Status,
    /// The login.
    Login,
    /// Ends the session.
    Logout,
    /// Starts a check.
    Check,
    /// Adds names.
    Add,
    /// Receives the answer to a question.
    Confirm,
    /// The accounts.
    #[strum(serialize = "credentials")]
    Accounts,
    /// Looks for problems.
    Doctor,
    /// One name.
    Name,
    /// The notification targets.
    Notifications,
    /// The check of a port.
    Reach,
    /// The setting `update_unlisted`.
    Unlisted,
    /// The last page of the setup.
    Save,
    /// Any other path.
    #[default]
    Unknown,
}

impl PageRoute {
    /// The route with this path.
    pub fn of(path: &str) -> Self {
        path.strip_prefix('/').and_then(|name| name.parse().ok()).unwrap_or_default()
    }

    /// Its relative address.
    pub fn address(self) -> &'static str {
        if self == Self::Home { "./" } else { self.into() }
    }

    /// Its relative address with a query.
    pub fn address_with(self, key: &str, value: &str) -> String {
        format!("{}?{key}={}", self.address(), percent(value))
    }
}
