//! How the user has configured a record. Messages need this to advise the right change.

use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::record::Ipv6Remedy;
use std::sync::Arc;

/// The entry from which a record comes.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "these facts are independent of each other")]
pub struct EntryFacts {
    /// The record as the user wrote it, if known.
    pub text: Option<Arc<str>>,
    /// The list in which the user has written it. `None` for an app, or if that is not known.
    pub list: Option<RecordListKind>,
    /// The source that the record names. `None` if it has the public address.
    pub named_source: Option<String>,
    /// The app that requests the name. `None` for a configured record.
    pub app: Option<String>,
    /// Whether that app no longer requests the record.
    pub has_ended: bool,
    /// Where the configuration has other settings for the name than the command line.
    pub overridden: Option<String>,
    /// Whether it is the only IP version of a hand-made hostname, which is listed without a type.
    pub is_only_family: bool,
    /// Whether it is left out, because its hostname keeps only the other IP version.
    pub is_omitted: bool,
    /// Whether the router is known to be behind CGNAT, so that IPv4 alone would not work.
    pub is_behind_cgnat: bool,
    /// How the user can do without this AAAA record.
    pub ipv6_remedy: Option<Ipv6Remedy>,
}
