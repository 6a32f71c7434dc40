//! Reads the command line and the token.

use crate::Result;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use std::env;

pub(crate) const USAGE: &str =
    "usage: CLOUDFLARE_API_TOKEN=… dynflare-minimal -r cloudflare:ZONE:A|AAAA:NAME [-r …]";

pub(crate) struct Arguments {
    pub(crate) records: Vec<WantedRecord>,
    pub(crate) token: String,
}

/// A name that should have this machine's address.
pub(crate) struct WantedRecord {
    pub(crate) zone: DomainName,
    pub(crate) name: DomainName,
    pub(crate) family: Family,
}

impl Arguments {
    pub(crate) fn read() -> Result<Self> {
        let mut records = Vec::new();
        let mut words = env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
        while let Some(option) = words.next() {
            if option != "-r" {
                return Err("the only option is `-r`".into());
            }
            let text = words.next().ok_or("`-r` needs a record")?;
            records.push(WantedRecord::parse(&text).map_err(|error| format!("`{text}`: {error}"))?);
        }
        if records.is_empty() {
            return Err("no record is given".into());
        }

        let token = env::var("CLOUDFLARE_API_TOKEN").unwrap_or_default().trim().to_owned();
        if token.is_empty() {
            return Err("CLOUDFLARE_API_TOKEN is not set".into());
        }
        Ok(Self { records, token })
    }
}

impl WantedRecord {
    /// The name can be complete, relative to the zone, or `@` for the zone itself.
    pub(crate) fn parse(text: &str) -> Result<Self> {
        let parts: Vec<&str> = text.split(':').collect();
        let ["cloudflare", zone, record_type, name] = parts[..] else {
            return Err("expected cloudflare:ZONE:TYPE:NAME".into());
        };
        if name.is_empty() {
            return Err("the name is empty; write `@` for the zone itself".into());
        }
        let family = match record_type {
            "A" => Family::V4,
            "AAAA" => Family::V6,
            _ => return Err("the type must be A or AAAA".into()),
        };

        let zone = DomainName::parse(zone).map_err(|error| format!("wrong zone: {error}"))?;
        Ok(Self { name: DomainName::parse_in(name, &zone)?, zone, family })
    }
}
