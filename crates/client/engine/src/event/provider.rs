//! The facts about a record that only one kind of provider can have.
//!
//! A provider that can be read shows what is in the zone, and whether its proxy answers. A
//! write-only provider shows nothing, but its requests have side effects and strict limits.

use dynflare_core::name::DomainName;
use std::time::Duration;

/// What the kind of provider adds to an event.
#[derive(Clone, Debug, strum::EnumIs)]
pub enum ProviderFacts {
    /// The provider returns its records.
    Readable(ReadableFacts),
    /// The provider only accepts updates.
    WriteOnly(WriteOnlyFacts),
}

/// What the listing of a provider has shown.
#[derive(Clone, Debug, Default)]
pub struct ReadableFacts {
    /// The values of an A or AAAA record that are no addresses, and that the update does not
    /// replace.
    pub non_addresses: Vec<String>,
    /// Whether an address record of this name is proxied after the round, if that is known.
    pub is_name_proxied: Option<bool>,
    /// Whether the name servers return the addresses of the provider's CDN instead of the record's.
    /// Cloudflare's proxy does not count.
    pub is_behind_cdn: bool,
    /// What has happened to an app because its hostname existed before.
    pub app_finding: Option<AppFinding>,
}

/// What has happened to an app because its hostname existed before.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AppFinding {
    /// An update would adopt the record.
    Adoptable,
    /// This round has adopted the record.
    NewlyAdopted,
    /// The record is adopted, and the user knows that.
    Adopted,
    /// The record is left alone, for a reason that the user does not know yet.
    NewlyLeft,
    /// The new record gets the proxy of this wildcard.
    InheritedProxy(DomainName),
    /// The app returns without the proxy, as it was, although this wildcard is proxied.
    LostProxy(DomainName),
}

/// What has happened at a write-only provider.
#[derive(Clone, Copy, Debug, Default)]
pub struct WriteOnlyFacts {
    /// What the request has caused besides its outcome.
    pub side_effect: Option<SideEffect>,
    /// Why the provider has not got the same values again, although there was a reason.
    pub repeat_obstacle: Option<RepeatObstacle>,
}

/// What a request to a write-only provider causes besides its outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SideEffect {
    /// Its refusal pauses the record, with or without an end.
    Suspension,
    /// It was accepted without a known address of the other family, which the provider then
    /// deletes.
    LossOfOtherFamily,
}

/// Why an update is not repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RepeatObstacle {
    /// The user has forced a repeat within the last hour. Contains the time until the next one.
    RecentlyForced(Duration),
    /// The state cannot be saved, so nothing would limit further repeats.
    UnsavedState,
}

impl ProviderFacts {
    /// The facts of a write-only provider whose request has this side effect.
    pub fn with_side_effect(side_effect: Option<SideEffect>) -> Self {
        Self::WriteOnly(WriteOnlyFacts { side_effect, repeat_obstacle: None })
    }

    /// See [`ReadableFacts::non_addresses`].
    pub fn non_addresses(&self) -> &[String] {
        self.readable().map_or(&[], |facts| &facts.non_addresses)
    }

    /// See [`ReadableFacts::is_name_proxied`].
    pub fn is_name_proxied(&self) -> Option<bool> {
        self.readable()?.is_name_proxied
    }

    /// See [`ReadableFacts::is_behind_cdn`].
    pub fn is_behind_cdn(&self) -> bool {
        self.readable().is_some_and(|facts| facts.is_behind_cdn)
    }

    /// See [`ReadableFacts::app_finding`].
    pub fn app_finding(&self) -> Option<&AppFinding> {
        self.readable()?.app_finding.as_ref()
    }

    /// Whether only the address of the record is updated, because an app has adopted it.
    pub fn is_adopted(&self) -> bool {
        matches!(
            self.app_finding(),
            Some(AppFinding::Adoptable | AppFinding::NewlyAdopted | AppFinding::Adopted)
        )
    }

    /// Whether a write-only provider's refusal pauses the record.
    pub fn is_suspended(&self) -> bool {
        self.write_only().side_effect == Some(SideEffect::Suspension)
    }

    /// Whether the update has made a write-only provider delete the other family.
    pub fn loses_other_family(&self) -> bool {
        self.write_only().side_effect == Some(SideEffect::LossOfOtherFamily)
    }

    /// See [`WriteOnlyFacts::repeat_obstacle`].
    pub fn repeat_obstacle(&self) -> Option<RepeatObstacle> {
        self.write_only().repeat_obstacle
    }

    /// Only the requests to write-only providers are limited, so others have no such obstacle.
    pub(crate) fn note_repeat_obstacle(&mut self, obstacle: RepeatObstacle) {
        if let Self::WriteOnly(facts) = self {
            facts.repeat_obstacle = Some(obstacle);
        }
    }

    fn readable(&self) -> Option<&ReadableFacts> {
        if let Self::Readable(facts) = self { Some(facts) } else { None }
    }

    fn write_only(&self) -> WriteOnlyFacts {
        if let Self::WriteOnly(facts) = self { *facts } else { WriteOnlyFacts::default() }
    }
}
