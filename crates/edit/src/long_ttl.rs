//! A TTL with which visitors keep an old address for long.

use dynflare_config::RecordSelector;
use dynflare_core::quantity::format_rounded_duration;

/// The TTL of an existing record and the recommended one, in seconds.
#[derive(Clone, Debug)]
pub struct LongTtl {
    /// The name, with its account if that is necessary.
    pub selector: RecordSelector,
    /// `None` if the record inherits the TTL of its zone.
    pub(crate) current: Option<u32>,
    /// The TTL that a new record would get.
    pub recommended: u32,
}

impl LongTtl {
    /// What it means for visitors.
    pub fn description(&self) -> String {
        let name = self.selector.label();
        match self.current {
            Some(ttl) => describe_long_ttl(&name, ttl),
            None => format!("visitors of {name} keep an old address for the default TTL of its zone"),
        }
    }
}

/// What a long TTL means for the visitors of a name.
pub fn describe_long_ttl(name: &str, ttl: u32) -> String {
    format!("visitors of {name} keep an old address for up to {}", format_rounded_duration(ttl.into()))
}
