//! The stored form of the basic types. Names, prefixes, record types and fault classes are strings,
//! and an address family is the number 4 or 6.

use crate::address::{Family, Prefix};
use crate::fault::FaultClass;
use crate::name::DomainName;
use crate::record::RecordType;
use alloc::string::String;
use core::fmt::Debug;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// For `skip_serializing_if`: fields with their default value are left out.
pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// For `deserialize_with`: `null` is read as the default value, like a missing field.
pub(crate) fn null_as_default<'de, T, D>(deserializer: D) -> Result<T, D::Error>
where
    T: Default + Deserialize<'de>,
    D: Deserializer<'de>,
{
    Option::deserialize(deserializer).map(Option::unwrap_or_default)
}

/// Returns the parsed value, or an error that quotes the text. The user finds it in a large file
/// this way.
fn checked<T, E: Error>(parsed: Option<T>, value: impl Debug, expected: &str) -> Result<T, E> {
    parsed.ok_or_else(|| E::custom(format_args!("{value:?} is not a valid {expected}")))
}

impl Serialize for DomainName {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for DomainName {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        checked(Self::parse(&text).ok(), text, "name")
    }
}

impl Serialize for Prefix {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Prefix {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        checked(text.parse().ok(), text, "prefix")
    }
}

impl Serialize for RecordType {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for RecordType {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        checked(text.parse().ok(), text, "record type")
    }
}

impl Serialize for FaultClass {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for FaultClass {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        checked(Self::ALL.into_iter().find(|class| class.as_str() == text), text, "fault class")
    }
}

impl Serialize for Family {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_u8(match self {
            Self::V4 => 4,
            Self::V6 => 6,
        })
    }
}

impl<'de> Deserialize<'de> for Family {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let digit = u8::deserialize(deserializer)?;
        let family = match digit {
            4 => Some(Self::V4),
            6 => Some(Self::V6),
            _ => None,
        };
        checked(family, digit, "address family")
    }
}
