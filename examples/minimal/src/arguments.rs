//! Reads the command line and the environment.

use crate::Result;
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use std::collections::BTreeSet;
use std::{env, fs};

pub(crate) const USAGE: &str = "usage: CLOUDFLARE_API_TOKEN=… dynflare-minimal \
                                -r cloudflare:ZONE:A|AAAA:NAME [-r …] [-s URL …] [-dry]";

pub(crate) struct Arguments {
    pub(crate) records: BTreeSet<WantedRecord>,
    /// The URLs of the user's own IP lookup services. A repeated one has no second vote.
    pub(crate) services: BTreeSet<String>,
    pub(crate) is_dry_run: bool,
}

/// A name that should have this machine's address.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WantedRecord {
    pub(crate) name: DomainName,
    /// `A` or `AAAA`.
    pub(crate) kind: String,
    pub(crate) family: Family,
    pub(crate) zone: DomainName,
}

impl Arguments {
    pub(crate) fn parse(mut words: impl Iterator<Item = String>) -> Result<Self> {
        let mut records = BTreeSet::new();
        let mut services = BTreeSet::new();
        let mut is_dry_run = false;
        while let Some(option) = words.next() {
            match option.as_str() {
                "-r" => records.extend(parse_records(&words.next().ok_or("`-r` needs a record")?)?),
                "-s" => {
                    let url = words.next().filter(|url| url.starts_with("https://"));
                    services.insert(url.ok_or("`-s` needs a URL that starts with https://")?);
                }
                "-dry" | "--dry-run" => is_dry_run = true,
                _ => return Err("the only options are `-r`, `-s`, `-dry` and `--help`".into()),
            }
        }

        // As in the full program, the command line overrides the variable.
        if records.is_empty() {
            let list = variable("RECORDS").ok_or("no record is given with `-r` or in RECORDS")?;
            records.extend(parse_records(&list).map_err(|error| format!("RECORDS: {error}"))?);
        }
        Ok(Self { records, services, is_dry_run })
    }
}

/// Reads a list that is separated by commas.
fn parse_records(list: &str) -> Result<Vec<WantedRecord>> {
    let parse = |text| WantedRecord::parse(text).map_err(|error| format!("`{text}`: {error}"));
    Ok(list.split_terminator(',').map(str::trim).map(parse).collect::<Result<_, _>>()?)
}

impl WantedRecord {
    /// The name can be complete, relative to the zone, or `@` for the zone itself.
    fn parse(text: &str) -> Result<Self> {
        if text.contains('?') {
            return Err("only the full program has options".into());
        }
        let parts: Vec<&str> = text.split(':').collect();
        let ["cloudflare", zone, kind, name] = parts[..] else {
            return Err("expected cloudflare:ZONE:TYPE:NAME".into());
        };
        if name.is_empty() {
            return Err("the name is empty; write `@` for the zone itself".into());
        }
        let family = match kind {
            "A" => Family::V4,
            "AAAA" => Family::V6,
            _ => return Err("the type must be A or AAAA".into()),
        };

        let zone = DomainName::parse(zone).map_err(|error| format!("wrong zone: {error}"))?;
        Ok(Self { name: DomainName::parse_in(name, &zone)?, kind: kind.to_owned(), family, zone })
    }
}

/// The HTTP headers for a token, or else for the global API key with its e-mail address.
pub(crate) fn read_credentials() -> Result<Vec<(&'static str, String)>> {
    if let Some(token) = read_token()? {
        return Ok(vec![("Authorization", format!("Bearer {token}"))]);
    }

    // The original program has the address in `…_KEY`, so only the `@` shows which value is which.
    let names = ["CLOUDFLARE_EMAIL", "CLOUDFLARE_API_KEY", "CLOUDFLARE_API_SECRET"];
    let values = names.into_iter().filter_map(variable);
    let (emails, keys): (Vec<_>, Vec<_>) = values.partition(|value| value.contains('@'));
    let ([email], [key]) = (&emails[..], &keys[..]) else {
        return Err("CLOUDFLARE_API_TOKEN is not set; for the global API key, put your e-mail \
                    address into CLOUDFLARE_API_KEY, and the key into CLOUDFLARE_API_SECRET"
            .into());
    };
    Ok(vec![("X-Auth-Email", email.clone()), ("X-Auth-Key", key.clone())])
}

fn read_token() -> Result<Option<String>> {
    match (variable("CLOUDFLARE_API_TOKEN"), variable("CLOUDFLARE_API_TOKEN_FILE")) {
        (Some(_), Some(_)) => Err("set CLOUDFLARE_API_TOKEN or …_TOKEN_FILE, not both".into()),
        (token, None) => Ok(token),
        (None, Some(path)) => {
            // The message leaves out the path, because it may be the token by mistake.
            let text = fs::read_to_string(path)
                .map_err(|error| format!("cannot read CLOUDFLARE_API_TOKEN_FILE: {error}"))?;
            match text.trim_start_matches('\u{feff}').split_whitespace().collect::<Vec<_>>()[..] {
                [token] => Ok(Some(token.to_owned())),
                _ => Err("CLOUDFLARE_API_TOKEN_FILE must contain exactly one token".into()),
            }
        }
    }
}

fn variable(name: &str) -> Option<String> {
    Some(env::var(name).ok()?.trim().to_owned()).filter(|value| !value.is_empty())
}
