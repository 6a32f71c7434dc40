//! The part of a definition that describes requests: URLs, parameters and headers, with
//! placeholders. `request` fills them in.

use crate::update_url::template::{UpdateUrlPlaceholder, UpdateUrlTemplate};
use dynflare_core::address::Family;
use dynflare_net::http::BaseUrl;
use dynflare_net::http::header::HeaderName;
use dynflare_net::secret::collect_query_values;
use serde::Deserialize;
use std::collections::BTreeSet;

/// One way to send updates to the provider.
#[derive(Clone, Debug)]
pub(super) struct RequestVariant {
    pub(super) urls: PerFamily<UrlTemplate>,
    pub(super) form: bool,
    pub(super) query: Vec<QueryParameter>,
    pub(super) wildcard: WildcardHandling,
    pub(super) offline: Option<OfflineRequest>,
    pub(super) basic: Option<UpdateUrlTemplate>,
    pub(super) headers: Vec<(HeaderName, UpdateUrlTemplate)>,
}

/// One value for both address families, or one for each.
#[derive(Clone, Debug, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected a URL or { ipv4 = \"…\", ipv6 = \"…\" }"
)]
pub(super) enum PerFamily<T> {
    Same(T),
    Each { ipv4: Option<T>, ipv6: Option<T> },
}

#[derive(Clone, Debug)]
pub(super) struct UrlTemplate {
    /// Scheme, host and port.
    pub(super) base: UrlBase,
    pub(super) path: UpdateUrlTemplate,
}

/// The server of a URL.
#[derive(Clone, Debug)]
pub(super) enum UrlBase {
    /// This server.
    Fixed(BaseUrl),
    /// The server that this field of the account contains.
    Field(String),
}

#[derive(Clone, Debug, Deserialize, derive_more::From)]
#[serde(from = "(String, QueryParameterValue)")]
pub(super) struct QueryParameter {
    /// The name of the parameter, or an account field in braces that contains it.
    pub(super) key: String,
    pub(super) value: QueryParameterValue,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(
    untagged,
    deny_unknown_fields,
    expecting = "expected a string, { ipv4 = \"…\", ipv6 = \"…\" }, { with = \"…\", without = \
                 \"…\" } or { apex = \"…\", below = \"…\" }"
)]
pub(super) enum QueryParameterValue {
    PerFamily(PerFamily<UpdateUrlTemplate>),
    WithFallback {
        with: UpdateUrlTemplate,
        without: UpdateUrlTemplate,
    },
    /// Depends on whether the name is the zone apex or below it.
    ByApex {
        apex: UpdateUrlTemplate,
        below: UpdateUrlTemplate,
    },
}

/// How names that begin with `*` are sent.
#[derive(Clone, Debug, Deserialize)]
#[serde(expecting = "expected \"as-is\" or a list of entries like `query`")]
pub(super) enum WildcardHandling {
    #[serde(skip)]
    None,
    /// Unchanged.
    #[serde(rename = "as-is")]
    AsIs,
    /// Without `*.`, and with these additional parameters.
    #[serde(untagged)]
    Query(Vec<QueryParameter>),
}

/// How the addresses of a name are removed.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with `query` and `families`")]
pub(super) struct OfflineRequest {
    pub(super) query: Vec<QueryParameter>,
    pub(super) families: OfflineRequestFamilies,
}

/// Which addresses the removal request deletes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum OfflineRequestFamilies {
    /// Only those of one family.
    One,
    /// Those of both families.
    Both,
    /// Only the IPv4 address. The IPv6 address cannot be removed.
    Ipv4,
}

impl<T> PerFamily<T> {
    pub(super) fn get(&self, family: Family) -> Option<&T> {
        match (self, family) {
            (Self::Same(one), _) => Some(one),
            (Self::Each { ipv4, .. }, Family::V4) => ipv4.as_ref(),
            (Self::Each { ipv6, .. }, Family::V6) => ipv6.as_ref(),
        }
    }

    pub(super) fn values(&self) -> impl Iterator<Item = &T> {
        let (first, second) = match self {
            Self::Same(one) => (Some(one), None),
            Self::Each { ipv4, ipv6 } => (ipv4.as_ref(), ipv6.as_ref()),
        };
        first.into_iter().chain(second)
    }
}

impl QueryParameter {
    /// The account field that contains the name of the parameter, if it has no fixed name.
    pub(super) fn key_field(&self) -> Option<&str> {
        self.key.strip_prefix('{')?.strip_suffix('}')
    }

    pub(super) fn templates(&self) -> Vec<&UpdateUrlTemplate> {
        match &self.value {
            QueryParameterValue::PerFamily(value) => value.values().collect(),
            QueryParameterValue::WithFallback { with: one, without: other }
            | QueryParameterValue::ByApex { apex: one, below: other } => {
                vec![one, other]
            }
        }
    }
}

impl RequestVariant {
    /// All lists of query parameters, each with its key in the definition.
    pub(super) fn parameter_lists(&self) -> [(&str, &[QueryParameter]); 3] {
        let wildcard: &[QueryParameter] = match &self.wildcard {
            WildcardHandling::None | WildcardHandling::AsIs => &[],
            WildcardHandling::Query(entries) => entries,
        };
        let offline = self.offline.as_ref().map_or(&[][..], |offline| &offline.query);
        [("query", &self.query), ("wildcard", wildcard), ("offline.query", offline)]
    }

    /// All templates except those of the URL paths.
    fn templates(&self) -> impl Iterator<Item = &UpdateUrlTemplate> {
        let entries = self
            .parameter_lists()
            .into_iter()
            .flat_map(|(_, list)| list)
            .flat_map(QueryParameter::templates);
        let headers = self.headers.iter().map(|(_, template)| template);
        entries.chain(headers).chain(self.basic.as_ref())
    }

    /// The placeholders in all of its requests.
    pub(super) fn placeholders(&self) -> BTreeSet<&UpdateUrlPlaceholder> {
        let paths = self.urls.values().map(|url| &url.path);
        self.templates().chain(paths).flat_map(UpdateUrlTemplate::placeholders).collect()
    }

    /// Whether its calls contain the names to update.
    pub(super) fn contains_names(&self) -> bool {
        self.has(&UpdateUrlPlaceholder::Fqdn) || self.has(&UpdateUrlPlaceholder::Host)
    }

    /// Whether its requests contain the zone, or a name relative to it.
    pub(super) fn contains_zones(&self) -> bool {
        self.has(&UpdateUrlPlaceholder::Host) || self.has(&UpdateUrlPlaceholder::Zone)
    }

    pub(super) fn has(&self, placeholder: &UpdateUrlPlaceholder) -> bool {
        self.placeholders().contains(placeholder)
    }

    /// The literal text in places that may contain credentials.
    pub(super) fn literal_texts(&self) -> Vec<String> {
        let mut texts = Vec::new();
        for template in self.templates() {
            texts.extend(template.texts().map(str::to_owned));
        }
        for url in self.urls.values() {
            let path: String = url.path.texts().collect();
            texts.extend(collect_query_values(&path));
        }
        texts
    }

    /// The account fields that it needs.
    pub(super) fn fields(&self) -> BTreeSet<&str> {
        let server = self.urls.values().filter_map(|url| match &url.base {
            UrlBase::Fixed(_) => None,
            UrlBase::Field(key) => Some(key.as_str()),
        });
        let placeholders = self.placeholders().into_iter().filter_map(UpdateUrlPlaceholder::field);
        let keys = self.query.iter().filter_map(QueryParameter::key_field);
        placeholders.chain(server).chain(keys).collect()
    }
}

impl OfflineRequest {
    /// Whether it can remove the address of this family.
    pub(super) fn removes(&self, family: Family) -> bool {
        self.families != OfflineRequestFamilies::Ipv4 || family == Family::V4
    }
}
