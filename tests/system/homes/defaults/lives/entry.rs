//! Reads the entries of the list `records`, which the user and the tasks both change.

use crate::homes::defaults::installation::{CONFIG, Installation};
use crate::homes::defaults::random_home::BOTH_TYPES;
use itertools::Itertools as _;
use std::fs;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) text: String,
    pub(super) name: String,
    /// The written types.
    pub(super) types: Option<&'static [&'static str]>,
}

impl Entry {
    pub(super) fn all(installation: &Installation) -> Vec<Self> {
        let text = fs::read_to_string(installation.path(CONFIG)).expect("the configuration");
        let config: toml::Table = text.parse().expect("TOML");

        let list = config.get("records").and_then(toml::Value::as_array).into_iter().flatten();
        list.map(|entry| Self::parse(entry.as_str().expect("a text"))).collect()
    }

    pub(super) fn parse(text: &str) -> Self {
        let head = text.split('?').next().unwrap_or_default();
        let parts = head.split(':').collect_vec();

        let name = match parts[..] {
            [_, zone, _, "@"] => zone.to_owned(),
            [_, zone, _, label] if zone != "auto" => format!("{label}.{zone}"),
            [.., name] => name.to_owned(),
            [] => unreachable!("a text has at least one part"),
        };
        let types: Option<&[&str]> = match parts[..] {
            [_, _, "A", _] => Some(&["A"]),
            [_, _, "AAAA", _] => Some(&["AAAA"]),
            [_, _, _, _] => Some(BOTH_TYPES),
            _ => None,
        };
        Self { text: text.to_owned(), name, types }
    }

    pub(super) fn option(&self, key: &str) -> Option<&str> {
        let (_, options) = self.text.split_once('?')?;
        options.split('&').find_map(|option| option.strip_prefix(key)?.strip_prefix('='))
    }

    pub(super) fn is_paused(&self) -> bool {
        self.option("paused") == Some("true")
    }

    /// The only source in a life is a fixed address in the LAN.
    pub(super) fn is_for_lan(&self) -> bool {
        self.option("source").is_some()
    }
}
