//! Decides whether a hostname gets an A or AAAA record.
//!
//! A first record can do harm that no later update undoes: it can reveal an address that
//! Cloudflare's proxy has hidden, or send visitors to an IP version on which nothing answers. Every
//! round therefore asks [`admit`] before it plans a record. The tasks and `doctor` get its verdicts
//! from such a round.
//!
//! Only the configuration overrides a verdict, with `proxied=` or a written type. Updates at a
//! provider that cannot list its records do not pass through here.
//!
//! Providers limit requests, and a broken IPv6 must not delay an A record. So the caller first asks
//! with the facts that it has. If these do not suffice, [`Admission::Needs`] names the next one,
//! and the caller asks again with it.

mod apps;
mod facts;
mod hidden_address;
mod ip_versions;
mod visibility;

use crate::address::Family;
use crate::decision::app_names::{AppDecision, AppTreatment, NameConflict};
use crate::record::zone::RevealedAddress;
use crate::saved_state::left_name::LeftName;
pub use facts::{
    HostAddress, HostnameFacts, HostnameRole, OriginAddress, RecordHistory, WildcardFact,
};
pub use hidden_address::{ProxyFacts, ZoneEvidence};
pub use visibility::{ListedRecordFacts, ListedVisibility};

/// The verdict about one record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Admission {
    /// It may be created or updated. For an app, this contains what the
    /// [table for apps](crate::decision::app_names) has decided.
    Write(Option<AppDecision>),
    /// It is not written, and that is no failure.
    Leave(LeftName),
    /// It is not written until the user has decided.
    Refuse(AdmissionRefusal),
    /// The verdict depends on this fact. If the caller cannot get it, nothing may be written.
    Needs(MissingFact),
}

/// Why a record is refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AdmissionRefusal {
    /// The hostname of an app already leads elsewhere.
    Conflict(NameConflict),
    /// It would make an address public that the proxy hides, or leave a proxied wildcard.
    RevealsAddress(RevealedAddress),
}

/// A fact that a verdict depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MissingFact {
    /// The hostname's address of this family.
    Address(Family),
    /// [`HostnameFacts::records`].
    Records,
    /// [`HostnameFacts::wildcard`].
    Wildcard,
    /// [`HostnameFacts::update`], planned with this treatment.
    Update(Option<AppTreatment>),
    /// [`ProxyFacts::zone`].
    WholeZone,
    /// [`ProxyFacts::all_zones`].
    OtherZones,
    /// The updates of the zone's other records, see [`ProxyFacts::has_all_updates`].
    OtherUpdates,
    /// The IPv4 address, because the proxied sites may only have A records. IPv6 alone then does
    /// not show whose they are.
    Ipv4OfProxiedSites,
}

/// Decides whether a hostname gets the record of [`HostnameFacts::template`]. The first rule that
/// objects gives the verdict:
///
/// 1. The hostname of an app is left alone or refused if it
///    [already leads elsewhere](crate::decision::app_names).
/// 2. A hand-made hostname, or a site below a wildcard, [keeps its IP version](ip_versions).
/// 3. A record that would [reveal a hidden address](hidden_address) or leave a proxied wildcard is
///    refused. If that is the AAAA record of a LAN hostname, it is left out instead.
///
/// Only the configuration can override a rule: with a written type, or with `proxied`. The address
/// of a VPN does not get this far, because [one verdict](crate::quorum::uplink::new_vpn) holds it
/// back for the whole round.
pub fn admit(facts: &HostnameFacts, proxy: &ProxyFacts) -> Admission {
    match apply_rules(facts, proxy) {
        Ok(app) => Admission::Write(app),
        Err(objection) => objection,
    }
}

/// The error of each rule is the verdict with which it objects.
fn apply_rules(
    facts: &HostnameFacts,
    proxy: &ProxyFacts,
) -> Result<Option<AppDecision>, Admission> {
    let app = apps::check(facts)?;
    ip_versions::check(facts)?;

    if !facts.address.is_known() {
        return Err(Admission::Needs(MissingFact::Address(facts.family())));
    }

    let treatment = app.as_ref().and_then(AppDecision::treatment);
    hidden_address::check(facts, treatment, proxy)?;
    Ok(app)
}
