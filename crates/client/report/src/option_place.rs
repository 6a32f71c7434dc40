//! Where the user sets an option of a hostname, for the hints that advise one.

use dynflare_engine::event::RecordEvent;
use dynflare_messages::step::{HintStep, setting_name};

/// Where the user decides about the proxy of a hostname.
#[derive(Clone, Copy)]
pub enum OptionPlace {
    /// In its entry in the configuration.
    Entry,
    /// In `domains`, or in the labels of its app.
    App,
    /// At Cloudflare, because a router that sends updates cannot ask for the proxy.
    Dashboard,
}

impl OptionPlace {
    /// The place for a record. Those of `dynflare serve` have no entry.
    pub(crate) fn of(event: &RecordEvent) -> Self {
        match (&event.entry.app, &event.entry.text) {
            (Some(_), _) => Self::App,
            (None, Some(_)) => Self::Entry,
            (None, None) => Self::Dashboard,
        }
    }

    /// How to decide here whether a new record gets the proxy.
    pub(crate) fn proxy_step(self, is_on: bool) -> String {
        match (self, is_on) {
            (Self::Entry, _) => HintStep::ChooseProxy(is_on).current_words(),
            (Self::App, true) => option_step_for_app("proxied"),
            (Self::App, false) => "use `proxied=false`".to_owned(),
            (Self::Dashboard, _) => "create the record at Cloudflare".to_owned(),
        }
    }
}

/// How to let this record bypass the proxy.
pub(crate) fn direct_step(event: &RecordEvent) -> String {
    match OptionPlace::of(event) {
        OptionPlace::Entry => HintStep::BypassProxy(event.key.name.to_string()).current_words(),
        place => place.proxy_step(false),
    }
}

/// How to turn on an option for the name of an app. The sites of a reverse proxy have no labels.
pub(crate) fn option_step_for_app(key: &str) -> String {
    format!(
        "write `?{key}=true` after the domain in {}, or give the app's container the \
         labels `dynflare.name` and `dynflare.{key}=true`",
        setting_name("discovery.domains")
    )
}
