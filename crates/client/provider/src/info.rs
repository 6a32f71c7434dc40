//! Static facts about one provider, which its adapter declares. [`crate::registry`] contains all
//! providers.

use crate::budgets::RequestRate;
use crate::quota::RequestQuota;
use dynflare_core::address::Family;
use dynflare_core::record::RecordType;
use dynflare_net::account_field::{FieldRequirement, FieldVisibility};
use itertools::Itertools;

/// One built-in provider.
#[derive(Clone, Copy, Debug)]
pub struct ProviderInfo {
    /// The ID, which is the part of a record string before the first colon.
    pub id: &'static str,
    /// The name in the provider's own spelling.
    pub name: &'static str,
    /// If the provider also runs sources, their operator. They may be asked with
    /// `privacy = "provider-only"`, because the provider learns the address anyway.
    pub source_operator: Option<&'static str>,
    /// The kind of its API.
    pub adapter: AdapterKind,
    /// The record types that it supports, sorted. By default, those of addresses and texts, whose
    /// format is the same in every API.
    pub types: &'static [RecordType],
    /// The attributes that it supports, sorted.
    pub attributes: &'static [AttributeKind],
    /// The minimum TTL in seconds that is allowed for every account.
    pub min_ttl: u32,
    pub(crate) min_ttl_kind: MinTtlKind,
    /// Replaces the comparison with `min_ttl`, if the provider has other rules.
    pub(crate) ttl_check: Option<TtlCheck>,
    pub(crate) publication: PublicationKind,
    /// Whether it passes on queries for the other record types of a name that it has.
    pub forwarding: QueryForwarding,
    /// Whether a record can contain the provider's identifier of its zone.
    pub supports_zone_id: bool,
    /// Whether it is the API server of a Kubernetes cluster, so that a pod can use its own service
    /// account.
    pub is_kubernetes_api: bool,
    /// Which other features it supports.
    pub capabilities: ProviderCapabilities,
    /// Whether only records that name the type AAAA get it, because it is known from reports only.
    pub(crate) is_ipv6_on_request: bool,
    /// The features that Dynflare refuses although nothing shows that the provider lacks them.
    pub(crate) unknown_features: &'static [ProviderFeature],
    /// The limits for requests that it documents. Dynflare paces its requests to stay within them.
    pub rates: &'static [RequestRate],
    /// Its limit for a day or a month. Users are told if their configuration would exceed it.
    pub quota: Option<RequestQuota>,
    /// Its limit for writes, if a cron job can use that up with refused ones.
    pub(crate) write_quota: Option<RequestQuota>,
    /// What can go wrong, as a sentence in lower case. Users see it before their first update.
    pub warning: Option<&'static str>,
    /// What else users may not expect, as a sentence in lower case.
    pub note: Option<&'static str>,
    /// What its users most often get wrong, as clauses in lower case.
    pub usual_mistakes: Option<&'static str>,
    /// The documentation page of its API.
    pub docs: &'static str,
    /// The web page where users create credentials, if necessary just the console's start page.
    /// Users open it in their browser; the program does not. Without it, `docs` explains how to get
    /// credentials.
    pub credential_page: Option<&'static str>,
    /// The fields of an account. Empty if the adapter reads its settings itself.
    pub fields: &'static [AccountField],
    /// The environment variables of adapters that read their settings themselves, each with a
    /// description.
    pub env: &'static [(&'static str, &'static str)],
    /// The fields that interactive setup asks for, if they differ from `fields`.
    pub(crate) setup_fields: Option<&'static [AccountField]>,
    /// Example settings of an account as lines of its TOML table, if they do not follow from the
    /// fields.
    pub(crate) example_account: Option<&'static str>,
    /// What replaces zone and name in the example record, if the provider has another target, such
    /// as a list or a pool.
    pub(crate) example_target: Option<(&'static str, &'static str)>,
    /// What the adapter was tested against.
    pub evidence: ProviderTestEvidence,
    /// The latest trial with the provider's own server software: the versions of Dynflare and of
    /// the server, and what was replaced in it. The tests do not run that server.
    pub server_trial: Option<&'static str>,
}

/// A provider's own version of [`ProviderInfo::check_ttl`].
type TtlCheck = fn(u32) -> Result<(), String>;

/// Where a provider publishes the addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PublicationKind {
    /// At name servers that everybody can ask.
    PublicZone,
    /// At a resolver, which answers queries in the own network.
    Resolver,
    /// Not in DNS, but in a list, a pool, a location or a group.
    NoDns,
}

/// Whether a DNS server that has a name's address asks public DNS for its other record types.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum QueryForwarding {
    /// It answers all queries for the name itself.
    Never,
    /// It forwards them, and no setting is known that prevents this.
    Always,
    /// It forwards them, unless a regular expression in Pi-hole's syntax denies them.
    UnlessDenied,
    /// It forwards them in a forwarder zone, but not in a primary zone.
    InForwarderZone,
    /// Only a query can tell.
    Unknown,
}

/// How certain it is that a provider rejects a TTL below its minimum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MinTtlKind {
    /// The limit is the same for all accounts.
    Fixed,
    /// Some plans or zones allow less.
    PerAccount,
    /// The limit is only known from other clients.
    FromOtherClients,
}

/// A feature that the documentation of many providers does not mention.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ProviderFeature {
    Ipv6,
    Wildcards,
}

/// Features that not every provider supports.
#[derive(Clone, Copy, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "each flag is a column of the provider table")]
pub struct ProviderCapabilities {
    /// Several values for one name.
    pub multiple_values: bool,
    /// Wildcard records (`*`).
    pub wildcard: bool,
    /// Records at the zone apex.
    pub apex: bool,
    /// Listing the zones of the account, so that a record can have the zone `auto`.
    pub zone_lookup: bool,
    /// Listing a whole zone is cheap enough to look for related names.
    pub zone_listing: bool,
    /// Records never expire, so `refresh_after` is useless.
    pub permanent_records: bool,
    /// Cloudflare's name servers publish the zones, and answer for its proxy.
    pub cloudflare_dns: bool,
}

impl ProviderCapabilities {
    /// The features that most providers have.
    pub const USUAL: Self = Self {
        multiple_values: true,
        wildcard: true,
        apex: true,
        zone_lookup: true,
        zone_listing: false,
        permanent_records: false,
        cloudflare_dns: false,
    };
    /// The same except listing the zones.
    pub(super) const NAMED_ZONES: Self = Self { zone_lookup: false, ..Self::USUAL };
}

/// The kind of a provider's API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AdapterKind {
    /// Records with identifiers and attributes.
    Records,
    /// Whole RRsets.
    RrSet,
    /// The provider accepts addresses but cannot show them.
    Push,
}

impl AdapterKind {
    /// The word for it in tables and documentation.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Records => "records",
            Self::RrSet => "RRset",
            Self::Push => "push",
        }
    }
}

/// What an adapter was tested against, strongest evidence first.
#[derive(Clone, Copy, Debug, derive_more::Display)]
pub enum ProviderTestEvidence {
    /// A user has reported that `dynflare doctor --write` passed with a live account, in this
    /// month.
    #[display("a user's live account ({_0})")]
    LiveAccount(&'static str),
    /// Real servers that the tests run.
    #[display("real servers: {_0}")]
    Servers(&'static str),
    /// Published recordings of exchanges with the real API, from these years. Old ones also have
    /// the year of the last comparison with the provider's description or with maintained clients.
    #[display("recorded exchanges ({_0})")]
    Recorded(&'static str),
    /// A machine-readable API description that the provider publishes.
    #[display("published schema: {_0}")]
    Schema(&'static str),
    /// A test server that was written according to the provider's documentation.
    #[display("documentation only")]
    Documentation,
    /// The behaviour of other clients or of similar servers, because little or no documentation of
    /// the provider was available.
    #[display("what other clients do")]
    OtherClients,
}

/// Attributes of a record other than its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd)]
pub enum AttributeKind {
    /// A comment that only the zone's owner sees.
    Comment,
    /// Whether the provider proxies the traffic.
    Proxied,
    /// Tags.
    Tags,
    /// Time to live.
    Ttl,
}

impl AttributeKind {
    /// The word for it in record strings and configuration files.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Comment => "comment",
            Self::Proxied => "proxied",
            Self::Tags => "tags",
            Self::Ttl => "ttl",
        }
    }
}

/// A provider's name as messages have it: `INWX` for `INWX (DynDNS)`.
pub fn without_remark(name: &str) -> &str {
    name.split(" (").next().unwrap_or(name)
}

/// Every supported record type, sorted.
pub(super) const ALL_TYPES: &[RecordType] = &[
    RecordType::A,
    RecordType::Aaaa,
    RecordType::Caa,
    RecordType::Cname,
    RecordType::Https,
    RecordType::Mx,
    RecordType::Srv,
    RecordType::Svcb,
    RecordType::Txt,
];

/// The address types.
pub const ADDRESSES: &[RecordType] = &[RecordType::A, RecordType::Aaaa];

/// All types except HTTPS and SVCB.
pub(super) const TYPES_WITHOUT_SVCB: &[RecordType] = &[
    RecordType::A,
    RecordType::Aaaa,
    RecordType::Caa,
    RecordType::Cname,
    RecordType::Mx,
    RecordType::Srv,
    RecordType::Txt,
];

fn lack_of_support(is_unknown: bool) -> &'static str {
    if is_unknown { "is not known to support" } else { "does not support" }
}

impl ProviderInfo {
    /// What most providers have in common. Each one adds at least its ID, name, documentation and
    /// account.
    pub(crate) const DEFAULT: Self = Self {
        id: "",
        name: "",
        source_operator: None,
        adapter: AdapterKind::RrSet,
        types: &[RecordType::A, RecordType::Aaaa, RecordType::Txt],
        attributes: &[AttributeKind::Ttl],
        min_ttl: 0,
        min_ttl_kind: MinTtlKind::Fixed,
        ttl_check: None,
        publication: PublicationKind::PublicZone,
        forwarding: QueryForwarding::Never,
        supports_zone_id: false,
        is_kubernetes_api: false,
        capabilities: ProviderCapabilities::USUAL,
        is_ipv6_on_request: false,
        unknown_features: &[],
        rates: &[],
        quota: None,
        write_quota: None,
        warning: None,
        note: None,
        usual_mistakes: None,
        docs: "",
        credential_page: None,
        fields: &[],
        env: &[],
        setup_fields: None,
        example_account: None,
        example_target: None,
        evidence: ProviderTestEvidence::OtherClients,
        server_trial: None,
    };

    /// The address families of a name without a type.
    pub fn families(&self) -> impl Iterator<Item = Family> {
        self.supported_families().filter(|family| *family == Family::V4 || !self.is_ipv6_on_request)
    }

    /// The address families that its records can have.
    pub fn supported_families(&self) -> impl Iterator<Item = Family> {
        self.types.iter().filter_map(|rtype| rtype.family())
    }

    /// Whether a name without a type gets a record of this type.
    pub fn is_default_type(&self, rtype: RecordType) -> bool {
        self.families().any(|family| RecordType::from(family) == rtype)
    }

    /// Why records of this type are refused, as a sentence.
    pub fn type_refusal(&self, rtype: RecordType) -> String {
        let is_unknown = rtype == RecordType::Aaaa && self.is_unknown(ProviderFeature::Ipv6);
        format!("{} {} records of type {rtype}", self.name, lack_of_support(is_unknown))
    }

    /// Why wildcards are refused, as a sentence.
    pub fn wildcard_refusal(&self) -> String {
        let is_unknown = self.is_unknown(ProviderFeature::Wildcards);
        format!("{} {} wildcards", self.name, lack_of_support(is_unknown))
    }

    fn is_unknown(&self, feature: ProviderFeature) -> bool {
        self.unknown_features.contains(&feature)
    }

    /// The features that it is not known to support, as text.
    pub fn unknown_support(&self) -> Vec<&'static str> {
        let text = |feature: &ProviderFeature| match feature {
            ProviderFeature::Ipv6 => "AAAA records",
            ProviderFeature::Wildcards => "wildcards",
        };
        self.unknown_features.iter().map(text).collect()
    }

    /// The record types that it supports, as text.
    pub fn types_text(&self) -> String {
        let remark = if self.is_ipv6_on_request {
            " (by default, a hostname only gets an A record)"
        } else {
            ""
        };
        format!("{}{remark}", self.types.iter().join(", "))
    }

    /// The features that it does not support, as text.
    pub fn limitations(&self) -> Vec<&'static str> {
        let columns = [
            (self.capabilities.multiple_values, "several values per hostname"),
            (
                self.capabilities.wildcard || self.is_unknown(ProviderFeature::Wildcards),
                "wildcards",
            ),
            (self.capabilities.apex, "the domain itself"),
            // Push providers receive the full name and do not need its zone.
            (self.capabilities.zone_lookup || self.adapter == AdapterKind::Push, "zone `auto`"),
        ];
        columns
            .into_iter()
            .filter(|(is_supported, _)| !is_supported)
            .map(|(_, description)| description)
            .collect()
    }

    /// Whether only the provider can decide about a TTL below `min_ttl`: the limit depends on the
    /// plan or zone, or is only known from other clients.
    pub fn has_variable_min_ttl(&self) -> bool {
        self.min_ttl_kind != MinTtlKind::Fixed
    }

    /// Whether name servers that everybody can ask publish its records. The others answer queries
    /// in the own network, or have no DNS records.
    pub fn has_public_zones(&self) -> bool {
        self.publication == PublicationKind::PublicZone
    }

    /// Whether it answers queries in the own network, as Pi-hole does.
    pub fn is_resolver(&self) -> bool {
        self.publication == PublicationKind::Resolver
    }

    /// Whether it writes DNS records.
    pub fn has_dns_records(&self) -> bool {
        self.publication != PublicationKind::NoDns
    }

    /// Checks a TTL in seconds. The error describes the values that the provider accepts.
    pub fn check_ttl(&self, ttl: u32) -> Result<(), String> {
        match self.ttl_check {
            Some(check) => check(ttl),
            None if ttl >= self.min_ttl || self.has_variable_min_ttl() => Ok(()),
            None => Err(format!("{} seconds or more", self.min_ttl)),
        }
    }

    /// The fields that interactive setup asks for. If an adapter supports several kinds of
    /// accounts, these are the fields of the usual one.
    pub fn setup_fields(&self) -> &'static [AccountField] {
        self.setup_fields.unwrap_or(self.fields)
    }

    /// The hint for rejected credentials if the reply names no cause: what each of them must be.
    pub fn credentials_hint(&self) -> String {
        let is_required = |field: &&AccountField| field.requirement == FieldRequirement::Required;
        let mut fields: Vec<&AccountField> = self.fields.iter().filter(is_required).collect();
        if fields.is_empty() {
            fields.extend(self.setup_fields());
        }
        // A custom provider describes none.
        if fields.is_empty() {
            return "check the credentials".to_owned();
        }

        let mut clauses =
            fields.iter().map(|field| format!("`{}` is {}", field.key, field.description));
        format!("check the credentials: {}", clauses.join("; "))
    }

    /// What the adapter was tested against, in a few words.
    pub fn evidence_text(&self) -> String {
        let trial = if self.server_trial.is_some() { "; one trial with its server" } else { "" };
        format!("{}{trial}", self.evidence)
    }

    /// The minimum TTL as text.
    pub fn shortest_ttl(&self) -> String {
        let less = if self.has_variable_min_ttl() { ", sometimes less" } else { "" };
        format!("{} s{less}", self.min_ttl)
    }

    /// The environment variables for an account of this provider, each with a description.
    pub fn variables(&self) -> Vec<(String, &'static str)> {
        let mut variables = Vec::new();
        for (name, description) in self.env {
            variables.push(((*name).to_owned(), *description));
        }
        for field in self.fields {
            let preferred_name = field.variables(self.id).swap_remove(0);
            variables.push((preferred_name, field.description));
        }
        variables
    }

    /// Whether the provider supports the attribute.
    pub fn supports(&self, attribute: AttributeKind) -> bool {
        self.attributes.contains(&attribute)
    }
}

/// One value of an account: a credential, or a setting of the provider.
///
/// The configuration contains it in `[providers.NAME]` under its key. For the account named like
/// its provider, it can also come from the variable `<ID>_<KEY>`, from one of `variables`, or from
/// the file that such a variable with the suffix `_FILE` names.
#[derive(Clone, Copy, Debug)]
pub struct AccountField {
    /// The key.
    pub key: &'static str,
    /// What it is and where the user finds it, as a noun phrase: "an API token with the scope …".
    pub description: &'static str,
    /// Whether every account needs it.
    pub requirement: FieldRequirement,
    /// Whether messages may show it.
    pub visibility: FieldVisibility,
    /// Variables that other programs use for the same value.
    pub variables: &'static [&'static str],
    /// Earlier keys of the field, which remain valid in `[providers.NAME]`.
    pub aliases: &'static [&'static str],
    /// Whether its value can have several lines.
    pub lines: FieldLines,
    /// Its part in a choice of credentials, of which an account usually needs one.
    pub choice: Option<FieldChoice>,
}

/// How many lines the value of a field can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldLines {
    /// One. A line break is a mistake.
    One,
    /// Any number, as in the file of a key.
    Several,
}

/// The part of a field in a choice of credentials.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FieldChoice {
    /// Most accounts have this one, so the example shows it.
    Usual,
    /// It is only needed without the usual one.
    Alternative,
}

impl AccountField {
    /// A required secret.
    pub const fn secret(key: &'static str, description: &'static str) -> Self {
        Self {
            key,
            description,
            requirement: FieldRequirement::Required,
            visibility: FieldVisibility::Secret,
            variables: &[],
            aliases: &[],
            lines: FieldLines::One,
            choice: None,
        }
    }

    /// A required secret that its provider hands out as a file of several lines.
    pub const fn key_file(key: &'static str, description: &'static str) -> Self {
        Self { lines: FieldLines::Several, ..Self::secret(key, description) }
    }

    /// A required value that is not secret.
    pub const fn plain(key: &'static str, description: &'static str) -> Self {
        Self { visibility: FieldVisibility::Plain, ..Self::secret(key, description) }
    }

    /// Makes the field optional.
    #[must_use]
    pub const fn optional(self) -> Self {
        Self { requirement: FieldRequirement::Optional, ..self }
    }

    /// Makes the field part of a choice of credentials.
    #[must_use]
    pub(super) const fn one_of(self, choice: FieldChoice) -> Self {
        Self { choice: Some(choice), ..self.optional() }
    }

    /// Whether an account of the usual kind needs it.
    pub fn is_usually_needed(&self) -> bool {
        self.requirement == FieldRequirement::Required || self.choice == Some(FieldChoice::Usual)
    }

    /// Whether the fields that are set show that the user wants an account with these fields. The
    /// URL of a server does not if the account usually has a password, because other programs use
    /// the same variables.
    pub fn is_complete_account(fields: &[Self], is_set: impl Fn(&Self) -> bool) -> bool {
        let mut required =
            fields.iter().filter(|field| field.requirement == FieldRequirement::Required);
        let has_choice = fields.iter().any(|field| field.choice.is_some());
        let mut deciding = fields.iter().filter(|field| !has_choice || field.choice.is_some());
        required.all(&is_set) && deciding.any(&is_set)
    }

    /// Also reads the field from these variables.
    #[must_use]
    pub(super) const fn also_from_env(self, variables: &'static [&'static str]) -> Self {
        Self { variables, ..self }
    }

    /// Also accepts these earlier keys.
    #[must_use]
    pub(super) const fn formerly(self, aliases: &'static [&'static str]) -> Self {
        Self { aliases, ..self }
    }

    /// The variables to read the field from. The first one that is set applies.
    pub fn variables(&self, provider: &str) -> Vec<String> {
        let mut names = vec![variable_name(provider, self.key)];
        names.extend(self.aliases.iter().map(|alias| variable_name(provider, alias)));
        names.extend(self.variables.iter().map(ToString::to_string));
        names.into_iter().unique().collect()
    }
}

/// The variable that is named after a provider's field.
pub(crate) fn variable_name(provider: &str, key: &str) -> String {
    format!("{provider}_{key}").to_ascii_uppercase().replace('-', "_")
}

#[cfg(test)]
mod tests {
    use super::AccountField;

    #[test]
    fn the_variable_of_a_field_is_made_from_provider_and_key() {
        let field = AccountField::secret("api_token", "a token").also_from_env(&["EXAMPLE_AUTH"]);
        assert_eq!(field.variables("hetzner-dns"), ["HETZNER_DNS_API_TOKEN", "EXAMPLE_AUTH"]);
    }
}
