//! The notation of a record in the configuration: `[ACCOUNT:]NAME[?OPTIONS]` or
//! `ACCOUNT:ZONE:TYPES:NAME[?OPTIONS]`.
//!
//! This module only finds the fields. The caller checks their values.

use crate::record::RecordType;
use alloc::vec::Vec;

/// A field of a record, without surrounding spaces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NotationField<'t> {
    /// Its text.
    pub text: &'t str,
    /// Its position in the record, in bytes.
    pub start: usize,
}

/// The fields of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecordNotation<'t> {
    /// The account, if the record names one.
    pub account: Option<NotationField<'t>>,
    /// `None` for a record that is only a name.
    pub zone_and_types: Option<(NotationField<'t>, NotationField<'t>)>,
    /// The name, which can be relative to the zone.
    pub name: NotationField<'t>,
}

impl<'t> RecordNotation<'t> {
    /// Finds the fields before the options. `None` if the text is neither a name nor has four
    /// fields.
    pub fn parse(record: &'t str) -> Option<Self> {
        let mut fields = Vec::with_capacity(4);
        let mut start = 0;
        for field in split_options(record).0.split(':') {
            fields.push(NotationField {
                text: field.trim(),
                start: start + field.len() - field.trim_start().len(),
            });
            start += field.len() + 1;
        }
        match fields[..] {
            [name] if is_full_name(name.text) => {
                Some(Self { account: None, zone_and_types: None, name })
            }
            // A record that was split between two types also has two fields.
            [account, name]
                if is_full_name(name.text) && account.text.parse::<RecordType>().is_err() =>
            {
                Some(Self { account: Some(account), zone_and_types: None, name })
            }
            [account, zone, types, name] => {
                Some(Self { account: Some(account), zone_and_types: Some((zone, types)), name })
            }
            _ => None,
        }
    }
}

/// The text before the `?` of a record, and the options after it.
pub fn split_options(record: &str) -> (&str, &str) {
    record.split_once('?').unwrap_or((record, ""))
}

/// Whether a text has the form of a complete name: it contains a dot, also in another script.
pub fn is_full_name(text: &str) -> bool {
    text.trim_end_matches('.').contains(['.', '。'])
}
