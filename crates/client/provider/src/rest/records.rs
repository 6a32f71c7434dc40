//! The data that the functions of a row receive and return: queries, current records and desired
//! records.

use crate::rest::response::JsonExt;
use crate::rest::shared_responses::ListingScope;
use crate::rest::text::{name_segment, parse_name};
use crate::{ProviderAccount, ProviderZone};
use dynflare_core::record::RrSetKey;
use serde_json::{Value, json};

/// Which records are requested. [`NewRecord`] and [`NewRrSet`] dereference to the query that has
/// read their RRset.
#[derive(Clone, Copy)]
pub(super) struct RecordQuery<'a> {
    pub(super) account: &'a ProviderAccount,
    pub(super) zone: &'a ProviderZone,
    pub(super) key: &'a RrSetKey,
    /// [`ListPage::next`](crate::rest::paging::ListPage::next) of the previous page; `None` for the
    /// first one.
    pub(super) page: Option<&'a str>,
    /// What is read at the same time, if equal requests are sent only once.
    pub(super) listing: Option<ListingScope>,
}

impl<'a> RecordQuery<'a> {
    /// The name relative to the zone. `apex` is the result for the name of the zone.
    pub(super) fn relative_name(&self, apex: &'a str) -> &'a str {
        let name = &self.key.name;
        let zone = &self.zone.name;
        if name == zone { apex } else { name.relative_to(zone).unwrap_or(name.as_str()) }
    }

    /// The name relative to the zone as a segment of a path, with `@` for the name of the zone.
    pub(super) fn name_segment(&self) -> String {
        name_segment(self.relative_name("@"))
    }

    /// The full name without a trailing dot.
    pub(super) fn full_name(&self) -> &'a str {
        self.key.name.as_str()
    }

    /// The full name with a trailing dot.
    pub(super) fn absolute_name(&self) -> String {
        format!("{}.", self.key.name)
    }

    pub(super) fn rtype(&self) -> &'static str {
        self.key.rtype.as_str()
    }

    /// Whether the request should ask for both A and AAAA if the API can do that, so that they
    /// share one response.
    pub(super) fn is_for_both_families(&self) -> bool {
        self.listing.is_some() && self.key.rtype.is_address()
    }

    /// The relative name, unless the whole zone should be listed. An API with a quota uses this
    /// filter and [`Self::type_filter`], so that the whole listing shares one request.
    pub(super) fn name_filter(&self, apex: &'a str) -> Option<&'a str> {
        match self.listing {
            Some(ListingScope::TwoNames | ListingScope::Zone) => None,
            Some(ListingScope::RrSet | ListingScope::Name | ListingScope::LargeZone) | None => {
                Some(self.relative_name(apex))
            }
        }
    }

    /// The type, unless the listing has other RRsets, too.
    pub(super) fn type_filter(&self) -> Option<&'static str> {
        self.is_only_rrset().then(|| self.rtype())
    }

    /// Whether no other RRset is read at the same time.
    pub(super) fn is_only_rrset(&self) -> bool {
        matches!(self.listing, None | Some(ListingScope::RrSet))
    }

    /// Whether an API's word for a record type is the requested type.
    pub(super) fn has_type(&self, word: &str) -> bool {
        word.eq_ignore_ascii_case(self.rtype())
    }

    /// Whether a full name is the requested one.
    pub(super) fn has_name(&self, text: &str) -> bool {
        parse_name(text).as_ref() == Some(&self.key.name)
    }

    /// Whether a name that is relative to the zone is the requested one. An empty text or `@` is
    /// the zone's own name.
    pub(super) fn has_relative_name(&self, text: &str) -> bool {
        match text {
            "" | "@" => self.key.name == self.zone.name,
            _ => self.has_name(&format!("{text}.{}", self.zone.name)),
        }
    }

    /// Whether a name in a zone file is the requested one. It is relative unless it has a trailing
    /// dot.
    pub(super) fn has_zone_file_name(&self, text: &str) -> bool {
        if text.ends_with('.') { self.has_name(text) } else { self.has_relative_name(text) }
    }
}

/// A record in a response.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct ApiRecord {
    /// Its identifier, or that of its RRset; empty if it has none.
    pub(super) id: String,
    /// Its data, exactly as in the response.
    pub(super) value: String,
    /// Its own TTL in seconds; `None` if it inherits the TTL of the zone or of the provider.
    pub(super) ttl: Option<u32>,
    /// The group of clients for which it answers: a carrier, country, view or weight. `None` for
    /// the default line, which answers all other clients.
    pub(super) line: Option<String>,
    pub(super) state: RecordWritability,
    /// Other data that must be sent back when the record is changed; `Null` if there is none.
    pub(super) json: Value,
}

/// Whether Dynflare may change a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum RecordWritability {
    #[default]
    Active,
    /// The user has disabled it. It is not published.
    Disabled,
    /// It belongs to the provider, to one of its products or to another program.
    Foreign,
    /// It is an alias or belongs to a policy, and allows no other records with this name and type.
    /// Updates fail.
    Exclusive,
    /// It is no record, but stands for an RRset that exists without records. It has the attributes
    /// of the RRset.
    EmptyRrSet,
}

impl ApiRecord {
    /// A record with this data, and with no other attributes.
    pub(super) fn new(value: impl Into<String>) -> Self {
        Self { value: value.into(), ..Self::default() }
    }

    /// A record with this data. It keeps the item's JSON, and takes its TTL from the member `ttl`.
    pub(super) fn of_item(item: &Value, value: &str) -> Self {
        Self { ttl: item.ttl("/ttl"), json: item.clone(), ..Self::new(value) }
    }

    /// An alias or a policy, which allows no other records. Its target is empty if it is unknown.
    pub(super) fn exclusive(target: &str) -> Self {
        Self { state: RecordWritability::Exclusive, ..Self::new(target) }
    }

    /// The records of an existing RRset, whose attributes this record has. If there are none, it
    /// stands for the RRset.
    pub(super) fn with_records(self, mut records: Vec<Self>) -> Vec<Self> {
        if records.is_empty() {
            records.push(Self { state: RecordWritability::EmptyRrSet, ..self });
        }
        records
    }

    /// Sets the line. A missing or empty one is the default line, and so is `default`.
    #[must_use]
    pub(super) fn on_line(self, line: Option<&str>, default: &str) -> Self {
        let line = line.filter(|line| !line.is_empty() && *line != default);
        Self { line: line.map(str::to_owned), ..self }
    }

    /// For APIs where a TTL of 0 means that it is inherited.
    #[must_use]
    pub(super) fn without_zero_ttl(self) -> Self {
        Self { ttl: self.ttl.filter(|ttl| *ttl > 0), ..self }
    }

    #[must_use]
    pub(super) fn disabled_if(self, is_disabled: bool) -> Self {
        if is_disabled { Self { state: RecordWritability::Disabled, ..self } } else { self }
    }

    #[must_use]
    pub(super) fn foreign_if(self, is_foreign: bool) -> Self {
        if is_foreign { Self { state: RecordWritability::Foreign, ..self } } else { self }
    }
}

/// The desired state of a record.
#[derive(derive_more::Deref)]
pub(super) struct NewRecord<'a> {
    #[deref]
    pub(super) query: RecordQuery<'a>,
    /// Its data in the format of the API.
    pub(super) value: &'a str,
    /// Its TTL in seconds; `None` if it inherits the TTL. Only records whose response contained no
    /// TTL can inherit it.
    pub(super) ttl: Option<u32>,
    /// The record that it replaces. A new record takes over its other attributes.
    pub(super) previous: Option<&'a ApiRecord>,
}

impl NewRecord<'_> {
    /// What most bodies contain: the members `type` and `ttl`, and the data in `value_member`.
    pub(super) fn usual_body(&self, value_member: &str) -> Value {
        json!({ "type": self.rtype(), "ttl": self.ttl, value_member: self.value })
    }

    /// The JSON of the record that it replaces, or `new` for an additional one.
    pub(super) fn json_or(&self, new: Value) -> Value {
        self.previous.map_or(new, |record| record.json.clone())
    }

    /// The TTL as text; empty if it is inherited.
    pub(super) fn ttl_text(&self) -> String {
        self.ttl.map_or_default(|ttl| ttl.to_string())
    }
}

/// The desired state of an RRset.
#[derive(derive_more::Deref)]
pub(super) struct NewRrSet<'a> {
    #[deref]
    pub(super) query: RecordQuery<'a>,
    /// All of its records, including disabled ones and those for other lines.
    pub(super) records: Vec<RrSetMember<'a>>,
    /// Its TTL in seconds; `None` if it inherits the TTL. Only an RRset whose response contained no
    /// TTL can inherit it.
    pub(super) ttl: Option<u32>,
    /// Its records as they were read; empty if it does not exist.
    pub(super) current: Vec<&'a ApiRecord>,
}

/// A record of a [`NewRrSet`].
pub(super) struct RrSetMember<'a> {
    /// Its data in the format of the API.
    pub(super) value: String,
    /// The current record whose other attributes it keeps; `None` for an additional record.
    pub(super) previous: Option<&'a ApiRecord>,
}

impl<'a> NewRrSet<'a> {
    /// The data of all records, for APIs whose records have no other attributes.
    pub(super) fn values(&self) -> Vec<&str> {
        self.records.iter().map(|member| member.value.as_str()).collect()
    }

    /// A JSON array with an item for the data of each record.
    pub(super) fn map_values(&self, to_json: impl Fn(&str) -> Value) -> Value {
        self.values().into_iter().map(to_json).collect()
    }

    /// The first current record, which contains the identifier and attributes of the RRset; `None`
    /// if it does not exist.
    pub(super) fn first(&self) -> Option<&'a ApiRecord> {
        self.current.first().copied()
    }

    /// The JSON of the first current record.
    pub(super) fn json(&self) -> Option<&'a Value> {
        self.first().map(|record| &record.json)
    }

    /// The identifier of the existing RRset, or an empty text.
    pub(super) fn id(&self) -> &'a str {
        self.first().map_or_default(|record| record.id.as_str())
    }

    pub(super) fn changes_ttl(&self) -> bool {
        self.current.iter().any(|record| record.ttl != self.ttl)
    }

    pub(super) fn changes_values(&self) -> bool {
        self.records.len() != self.current.len()
            || self.records.iter().any(|member| !member.is_unchanged())
    }

    /// The records to add, for APIs that add and remove single records in one request.
    pub(super) fn added(&self) -> impl Iterator<Item = &RrSetMember<'a>> {
        self.records.iter().filter(|member| self.changes_ttl_of(member) || !member.is_unchanged())
    }

    /// The current records to remove, for the same APIs.
    pub(super) fn removed(&self) -> impl Iterator<Item = &'a ApiRecord> {
        let is_kept = |record: &ApiRecord| {
            self.records.iter().any(|member| {
                member.is_unchanged()
                    && !self.changes_ttl_of(member)
                    && member.previous.is_some_and(|previous| std::ptr::eq(previous, record))
            })
        };
        self.current.iter().copied().filter(move |record| !is_kept(record))
    }

    /// Disabled records keep their TTL, because they are never changed.
    fn changes_ttl_of(&self, member: &RrSetMember<'_>) -> bool {
        member.previous.is_some_and(|record| {
            record.state == RecordWritability::Active && record.ttl != self.ttl
        })
    }
}

impl RrSetMember<'_> {
    fn is_unchanged(&self) -> bool {
        self.previous.is_some_and(|record| record.value == self.value)
    }

    /// The JSON of the current record, or `new` for an additional one.
    pub(super) fn json_or(&self, new: Value) -> Value {
        self.previous.map_or(new, |record| record.json.clone())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::RecordType;

    #[test]
    fn converts_between_full_and_relative_names() {
        let name = |text| DomainName::parse(text).expect("a name");
        let account =
            ProviderAccount { provider: crate::rest::ROWS[0].info, base: None, fields: [].into() };
        let zone = ProviderZone { name: name("example.org"), id: "1".to_owned() };
        for (complete, short) in
            [("example.org", "@"), ("a.b.example.org", "a.b"), ("*.example.org", "*")]
        {
            let key = RrSetKey { name: name(complete), rtype: RecordType::A };
            let query = RecordQuery {
                account: &account,
                zone: &zone,
                key: &key,
                page: None,
                listing: None,
            };
            assert_eq!(query.relative_name("@"), short);
            assert!(query.has_relative_name(short) && !query.has_relative_name("other"));
        }
    }
}
