//! Derives the values that a name should have from the accepted addresses.
//!
//! A [`RecordTemplate`] contains the user's settings, already validated: content templates, host
//! identifiers, attributes and owner. With the result of a round it becomes a [`DesiredRrSet`], or
//! nothing if a family is unknown. An unknown address can therefore never lead to a change. The
//! round decides what to do if a family certainly has no address.

use crate::address::{DetectedAddress, Family};
use crate::desired::app_rules::{AppRules, ExistingNamePolicy};
use crate::name::DomainName;
use crate::quorum::AddressPart;
use crate::record::{
    RecordAttributes, RecordType, RrSetKey, are_contents_exclusive, comparison_form,
    contains_content, presentation_form,
};
use alloc::borrow::ToOwned;
use alloc::string::{String, ToString};
use alloc::vec;
use alloc::vec::Vec;
use core::fmt;
use core::net::IpAddr;

pub mod app_rules;
pub mod apps;
mod hosts;
mod owner;
pub mod record_policy;
mod template;
pub use hosts::{HostIdSet, HostIdSetError};
pub use owner::{OwnerMark, OwnerNameError, Ownership};
pub use template::{ContentTemplate, ContentTemplateError, FillOutcome};

#[cfg(test)]
mod tests;

/// What a round knows about each of the two families.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AgreedAddresses {
    v4: DetectedAddress,
    v6: DetectedAddress,
    networks: Vec<(u8, DetectedAddress)>,
}

impl AgreedAddresses {
    /// Combines the results for IPv4 and IPv6. An address of the wrong family counts as unknown.
    pub fn new(v4: DetectedAddress, v6: DetectedAddress) -> Self {
        Self { v4: of_family(Family::V4, v4), v6: of_family(Family::V6, v6), networks: Vec::new() }
    }

    /// Adds the result for the IPv6 network with this prefix length. The network can be known even
    /// if the address is not.
    #[must_use]
    pub fn with_network(mut self, length: u8, known: DetectedAddress) -> Self {
        self.networks.retain(|(other, _)| *other != length);
        self.networks.push((length, of_family(Family::V6, known)));
        self
    }

    /// The same result for a record that only needs the network with this prefix length.
    fn of_network(&self, length: u8) -> Self {
        let known =
            self.networks.iter().find(|(other, _)| *other == length).map(|(_, known)| known);
        Self { v6: known.unwrap_or(&self.v6).clone(), ..self.clone() }
    }

    /// The result for one family.
    pub fn for_family(&self, family: Family) -> &DetectedAddress {
        match family {
            Family::V4 => &self.v4,
            Family::V6 => &self.v6,
        }
    }

    /// The same result with an additional address of this machine in place of the accepted one.
    #[must_use]
    pub fn for_additional_address(&self, address: IpAddr) -> Self {
        Self { networks: Vec::new(), ..self.with(address) }
    }

    fn with(&self, address: IpAddr) -> Self {
        let mut agreed = self.clone();
        match Family::of(address) {
            Family::V4 => agreed.v4 = DetectedAddress::Address(address),
            Family::V6 => agreed.v6 = DetectedAddress::Address(address),
        }
        agreed
    }
}

fn of_family(family: Family, known: DetectedAddress) -> DetectedAddress {
    match known {
        DetectedAddress::Address(address) if Family::of(address) != family => {
            DetectedAddress::Unknown("the address has the wrong IP version".to_owned())
        }
        DetectedAddress::Address(_) | DetectedAddress::NoAddress | DetectedAddress::Unknown(_) => {
            known
        }
    }
}

/// What happens if an attribute of an existing record differs from the user's setting.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DriftPolicy {
    /// It is kept and mentioned in the plan.
    #[default]
    Leave,
    /// It is corrected (`enforce = true`).
    Correct,
    /// It is kept without a note, because the setting is only meant for new records.
    Ignore,
}

/// Whether an existing record that Dynflare does not manage may be taken over.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum TakeoverPolicy {
    /// If there is only one, it is updated.
    #[default]
    Allowed,
    /// It stays as it is, and no record is added to it.
    Forbidden,
}

impl From<ExistingNamePolicy> for TakeoverPolicy {
    fn from(policy: ExistingNamePolicy) -> Self {
        if policy == ExistingNamePolicy::TakeOver { Self::Allowed } else { Self::Forbidden }
    }
}

/// The user's settings for one name and type, independent of the current address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordTemplate {
    key: RrSetKey,
    owner: OwnerMark,
    templates: Vec<ContentTemplate>,
    hosts: Option<HostIdSet>,
    attributes: RecordAttributes,
    proxies_new_name: bool,
    on_drift: DriftPolicy,
    takeover: TakeoverPolicy,
    app: Option<AppRules>,
}

/// Why the settings are invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordTemplateError {
    /// The type has no default content, and no content is given.
    NoContent(RecordType),
    /// The content of an address record is not an address of its family. Contains the index of the
    /// template.
    NotAnAddress(usize),
    /// A name can have only one record of this kind. Contains the index of the second template.
    OnlyOne(usize),
    /// Host identifiers are given, but no content uses `{ipv6}`.
    HostsUnused,
    /// The comment lacks the ownership mark, so the record would not be recognized later.
    CommentLacksMark(OwnerMark),
}

impl fmt::Display for RecordTemplateError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoContent(rtype) => write!(f, "a record of type {rtype} needs content"),
            Self::NotAnAddress(_) => {
                f.write_str("the content is not a valid address for this record type")
            }
            Self::OnlyOne(_) => f.write_str("a hostname can have only one record of this kind"),
            Self::HostsUnused => {
                f.write_str("a host id is set, but the content does not use {ipv6}")
            }
            Self::CommentLacksMark(mark) => {
                write!(f, "the comment must contain `{mark}` to mark the record as managed")
            }
        }
    }
}

impl core::error::Error for RecordTemplateError {}

impl RecordTemplate {
    /// Creates the settings for `key` with these content templates. Without templates, the content
    /// of an address record is the address itself.
    pub fn new(
        key: RrSetKey,
        owner: OwnerMark,
        templates: Vec<ContentTemplate>,
    ) -> Result<Self, RecordTemplateError> {
        let templates = match (templates.is_empty(), key.rtype.family()) {
            (false, _) => templates,
            (true, Some(family)) => vec![ContentTemplate::address(family)],
            (true, None) => return Err(RecordTemplateError::NoContent(key.rtype)),
        };
        if let Some(family) = key.rtype.family() {
            let address = |template: &ContentTemplate| {
                template.sample().parse().is_ok_and(|address| Family::of(address) == family)
            };
            if let Some(index) = templates.iter().position(|template| !address(template)) {
                return Err(RecordTemplateError::NotAnAddress(index));
            }
        }
        let samples: Vec<String> = templates.iter().map(ContentTemplate::sample).collect();
        let is_excluded = |index: &usize| {
            samples[..*index].iter().any(|other| {
                are_contents_exclusive(key.rtype, other, &samples[*index])
                    && comparison_form(key.rtype, other)
                        != comparison_form(key.rtype, &samples[*index])
            })
        };
        if let Some(index) = (0..samples.len()).find(is_excluded) {
            return Err(RecordTemplateError::OnlyOne(index));
        }
        Ok(Self {
            key,
            owner,
            templates,
            hosts: None,
            attributes: RecordAttributes::default(),
            proxies_new_name: false,
            on_drift: DriftPolicy::Leave,
            takeover: TakeoverPolicy::Allowed,
            app: None,
        })
    }

    /// Uses the addresses of these hosts instead of the accepted IPv6 address.
    pub fn with_host_ids(mut self, hosts: HostIdSet) -> Result<Self, RecordTemplateError> {
        if !self.families().contains(&Family::V6) {
            return Err(RecordTemplateError::HostsUnused);
        }
        self.hosts = Some(hosts);
        Ok(self)
    }

    /// Adds attributes. A comment must contain the ownership mark.
    pub fn with_attributes(
        mut self,
        attributes: RecordAttributes,
        on_drift: DriftPolicy,
    ) -> Result<Self, RecordTemplateError> {
        if attributes
            .comment
            .as_ref()
            .is_some_and(|comment| self.owner.ownership_of(comment) != Ownership::Ours)
        {
            return Err(RecordTemplateError::CommentLacksMark(self.owner));
        }
        self.attributes = attributes;
        self.on_drift = on_drift;
        Ok(self)
    }

    /// Sets what happens to an existing record whose attributes differ.
    pub fn set_drift_policy(&mut self, on_drift: DriftPolicy) {
        self.on_drift = on_drift;
    }

    /// Sets whether the hostname gets the proxy if it is new (`proxied=new`).
    #[must_use]
    pub fn with_proxy_for_new_name(self, proxies_new_name: bool) -> Self {
        Self { proxies_new_name, ..self }
    }

    /// Whether the hostname gets the proxy if it is new.
    pub fn proxies_new_name(&self) -> bool {
        self.proxies_new_name
    }

    /// Replaces the TTL, if there is one.
    #[must_use]
    pub fn map_ttl(mut self, replace: impl FnOnce(u32) -> u32) -> Self {
        self.attributes.ttl = self.attributes.ttl.map(replace);
        self
    }

    /// Sets whether an existing record may be taken over.
    #[must_use]
    pub fn with_takeover(self, takeover: TakeoverPolicy) -> Self {
        Self { takeover, ..self }
    }

    /// Marks the record as one that an app with these settings requests.
    #[must_use]
    pub fn for_app(self, rules: AppRules) -> Self {
        Self { takeover: rules.policy.into(), app: Some(rules), ..self }
    }

    /// The settings of the app that requests the record.
    pub fn app_rules(&self) -> Option<&AppRules> {
        self.app.as_ref()
    }

    /// Whether an app requests the record.
    pub fn is_for_app(&self) -> bool {
        self.app.is_some()
    }

    /// The name and type.
    pub fn key(&self) -> &RrSetKey {
        &self.key
    }

    /// Whether an existing record may be taken over.
    pub fn takeover(&self) -> TakeoverPolicy {
        self.takeover
    }

    /// The mark of records created by Dynflare.
    pub fn owner(&self) -> &OwnerMark {
        &self.owner
    }

    /// Whether a new hostname gets the proxy because of the user's options.
    pub fn asks_for_proxy(&self) -> bool {
        self.attributes.proxied == Some(true) || self.proxies_new_name
    }

    /// Whether it has the addresses of other devices in this machine's IPv6 network.
    pub fn has_host_id(&self) -> bool {
        self.needs().iter().any(|need| matches!(need, (Family::V6, AddressPart::Network(_))))
    }

    /// The families whose address the content needs, IPv4 first.
    pub fn families(&self) -> Vec<Family> {
        let needed = |family: &Family| {
            self.templates.iter().any(|template| template.has_placeholder(*family))
        };
        Family::BOTH.into_iter().filter(needed).collect()
    }

    /// The needed families, and the part of the address. With host identifiers, only the network is
    /// needed.
    pub fn needs(&self) -> Vec<(Family, AddressPart)> {
        let part = |family| match (&self.hosts, family) {
            (Some(hosts), Family::V6) => AddressPart::Network(hosts.prefix_length()),
            _ => AddressPart::Whole,
        };
        self.families().into_iter().map(|family| (family, part(family))).collect()
    }

    /// The current values. If one family is unknown or has no address, the result applies to the
    /// whole set, since an incomplete set is not what the user configured. Unknown has priority
    /// over absent.
    pub fn derive(&self, agreed: &AgreedAddresses) -> DesiredRrSetOutcome {
        let agreed = match &self.hosts {
            Some(hosts) => &agreed.of_network(hosts.prefix_length()),
            None => agreed,
        };
        let families = self.families();
        let unknown =
            |family: &Family| matches!(agreed.for_family(*family), DetectedAddress::Unknown(_));
        if let Some(family) = families.iter().copied().find(unknown) {
            return DesiredRrSetOutcome::Unknown(family);
        }
        let mut values = Vec::new();
        for agreed in self.variants(agreed) {
            for template in &self.templates {
                match template.fill(&agreed) {
                    FillOutcome::Filled(text) => {
                        values.push(presentation_form(self.key.rtype, &text));
                    }
                    FillOutcome::NeedsUnknown(family) => {
                        return DesiredRrSetOutcome::Unknown(family);
                    }
                    FillOutcome::Absent(family) => return DesiredRrSetOutcome::Absent(family),
                }
            }
        }
        DesiredRrSetOutcome::Desired(self.desired(compatible(self.key.rtype, values)))
    }

    /// The combined values for several uplinks, given what is known about each. An uplink without
    /// an address adds no values. An unknown one makes the whole result unknown.
    pub fn derive_for_uplinks(&self, known: &[AgreedAddresses]) -> DesiredRrSetOutcome {
        let mut values = Vec::new();
        let mut absent = None;
        for agreed in known {
            match self.derive(agreed) {
                DesiredRrSetOutcome::Desired(desired) => values.extend(desired.values),
                DesiredRrSetOutcome::Absent(family) => absent = Some(family),
                DesiredRrSetOutcome::Unknown(family) => {
                    return DesiredRrSetOutcome::Unknown(family);
                }
            }
        }
        match absent {
            Some(family) if values.is_empty() => DesiredRrSetOutcome::Absent(family),
            _ => DesiredRrSetOutcome::Desired(self.desired(compatible(self.key.rtype, values))),
        }
    }

    /// The desired state without any values, for deleting the records created by Dynflare.
    pub fn empty_rrset(&self) -> DesiredRrSet {
        self.desired(Vec::new())
    }

    /// How many values one uplink produces: one per template and host.
    pub fn value_count(&self) -> usize {
        self.templates.len() * self.hosts.as_ref().map_or(1, HostIdSet::count)
    }

    /// One result per host, or a single unchanged one.
    fn variants(&self, agreed: &AgreedAddresses) -> Vec<AgreedAddresses> {
        match (&self.hosts, agreed.for_family(Family::V6)) {
            (Some(hosts), DetectedAddress::Address(IpAddr::V6(address))) => hosts
                .addresses_in_network_of(*address)
                .into_iter()
                .map(|host| agreed.with(IpAddr::V6(host)))
                .collect(),
            _ => vec![agreed.clone()],
        }
    }

    fn desired(&self, values: Vec<String>) -> DesiredRrSet {
        DesiredRrSet {
            key: self.key.clone(),
            values,
            attributes: self.attributes.clone(),
            proxies_new_name: self.proxies_new_name,
            on_drift: self.on_drift,
            takeover: self.takeover,
            owner: self.owner.clone(),
            templates: self.templates.clone(),
        }
    }
}

/// The values that can exist together, sorted and without duplicates. Of several CNAME or SPF
/// records for one name, only the first is kept, because together they would be invalid.
fn compatible(rtype: RecordType, values: Vec<String>) -> Vec<String> {
    let mut kept: Vec<String> = Vec::new();
    for value in values {
        let excludes = |other: &String| are_contents_exclusive(rtype, other, &value);
        if !kept.iter().any(excludes) && !contains_content(rtype, &kept, &value) {
            kept.push(value);
        }
    }
    kept.sort();
    kept
}

/// The result of combining the settings with the known addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DesiredRrSetOutcome {
    /// The values that the name should have.
    Desired(DesiredRrSet),
    /// The family is unknown, so nothing may be changed.
    Unknown(Family),
    /// The family certainly has no address.
    Absent(Family),
}

/// The values that one name and type should have. It can only be created from known addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct DesiredRrSet {
    /// Name and type.
    pub key: RrSetKey,
    /// The values in presentation form, sorted and without duplicates; addresses as in RFC 5952,
    /// TXT in quotes. Empty if all values created by Dynflare should be deleted.
    pub values: Vec<String>,
    /// The attributes that the user has set.
    pub attributes: RecordAttributes,
    /// Whether the hostname gets the proxy if it is new (`proxied=new`).
    pub proxies_new_name: bool,
    /// What happens if existing attributes differ.
    pub on_drift: DriftPolicy,
    /// Whether an existing record may be taken over.
    pub takeover: TakeoverPolicy,
    /// How records created by Dynflare are recognized.
    pub owner: OwnerMark,
    /// The templates of the values.
    pub templates: Vec<ContentTemplate>,
}

impl DesiredRrSet {
    /// An A or AAAA record with this address. An existing record keeps its attributes.
    pub fn for_address(name: DomainName, address: IpAddr) -> Self {
        let family = Family::of(address);
        Self {
            key: RrSetKey { name, rtype: family.into() },
            values: [address.to_string()].into(),
            attributes: RecordAttributes::default(),
            proxies_new_name: false,
            on_drift: DriftPolicy::Leave,
            takeover: TakeoverPolicy::Allowed,
            owner: OwnerMark::unnamed(),
            templates: [ContentTemplate::address(family)].into(),
        }
    }

    /// Whether `content` equals one of the values, regardless of notation.
    pub fn contains_value(&self, content: &str) -> bool {
        contains_content(self.key.rtype, &self.values, content)
    }

    /// Whether one of the templates could have produced `content` with other addresses.
    pub fn matches_template(&self, content: &str) -> bool {
        self.templates.iter().any(|template| template.matches_content(self.key.rtype, content))
    }

    /// Whether `content` is the kind of record that the user has configured: it matches a template,
    /// or it is an alias, of which a name has only one.
    pub fn could_replace(&self, content: &str) -> bool {
        self.key.rtype == RecordType::Cname || self.matches_template(content)
    }

    /// The attributes of a new record. Its comment contains the ownership mark.
    #[must_use]
    pub fn attributes_of_new(&self) -> RecordAttributes {
        RecordAttributes { comment: Some(self.new_comment()), ..self.attributes.clone() }
    }

    /// The comment of a new record: the user's comment, or only the ownership mark.
    pub fn new_comment(&self) -> String {
        self.attributes.comment.clone().unwrap_or_else(|| self.owner.to_string())
    }
}
