//! A row in the output of the command `config`, and the notation of its values.

use crate::values::origin::Origin;
use dynflare_net::text::quantity::show_duration;
use itertools::Itertools;
use serde_json::json;
use std::fmt::Display;
use std::time::Duration;

/// One setting in the output of the command `config`.
#[derive(Clone, Debug)]
pub struct EffectiveSetting {
    /// The name, such as `panel`, `providers.cloudflare.token` or `records[0]`.
    pub name: String,
    /// The value in the notation of the configuration file.
    pub value: String,
    /// The layer that the value comes from.
    pub origin: Origin,
}

impl EffectiveSetting {
    /// The row as JSON.
    pub fn to_json(&self) -> serde_json::Value {
        json!({ "name": self.name, "value": self.value, "origin": self.origin.to_string() })
    }

    pub(crate) fn new(name: impl Into<String>, value: impl Into<String>, origin: &Origin) -> Self {
        Self { name: name.into(), value: value.into(), origin: origin.clone() }
    }
}

/// A value that the command `config` can show.
pub(crate) trait ShownValue {
    /// The value in the notation of the configuration file.
    fn to_text(&self) -> String;
}

impl ShownValue for bool {
    fn to_text(&self) -> String {
        self.to_string()
    }
}

impl ShownValue for u32 {
    fn to_text(&self) -> String {
        self.to_string()
    }
}

impl ShownValue for Duration {
    fn to_text(&self) -> String {
        show_duration(*self)
    }
}

impl ShownValue for Option<Duration> {
    fn to_text(&self) -> String {
        self.map_or_else(|| "off".to_owned(), show_duration)
    }
}

impl ShownValue for Option<String> {
    fn to_text(&self) -> String {
        self.clone().unwrap_or_else(|| "none".to_owned())
    }
}

impl<T: Display> ShownValue for Vec<T> {
    fn to_text(&self) -> String {
        if self.is_empty() { "none".to_owned() } else { self.iter().join(", ") }
    }
}
