//! Reads the JSON lists that most APIs return. Each API only specifies where the fields are.

use crate::ProviderZone;
use crate::rest::records::{ApiRecord, RecordQuery, RecordWritability};
use crate::rest::response::{InvalidResponse, JsonExt};
use crate::rest::text::parse_name;
use serde_json::Value;

/// The zones in a list, with identifier and name at these JSON Pointers. Zones with invalid names
/// are skipped.
pub(super) fn zones<'v>(
    list: impl IntoIterator<Item = &'v Value>,
    id: &str,
    name: &str,
) -> Result<Vec<ProviderZone>, InvalidResponse> {
    let mut zones = Vec::new();
    for zone in list {
        let id = zone.id(id)?;
        if let Some(name) = parse_name(zone.text(name)?) {
            zones.push(ProviderZone { name, id });
        }
    }
    Ok(zones)
}

/// The zones whose names, as the API writes them, are their identifiers. Invalid names are skipped.
pub(super) fn named_zones(names: impl IntoIterator<Item = impl Into<String>>) -> Vec<ProviderZone> {
    let zone = |id: String| Some(ProviderZone { name: parse_name(&id)?, id });
    names.into_iter().map(Into::into).filter_map(zone).collect()
}

/// The members of a record's `meta` that select its clients, each with its value.
pub(super) fn client_selectors(record: &Value, names: &[&str]) -> Vec<String> {
    let meta = &record["meta"];
    let used = names.iter().filter(|name| !meta[name].is_null());
    used.map(|name| format!("{name} {}", meta[name])).collect()
}

/// How an API writes the name of a record, and the JSON Pointer to it.
#[derive(Clone, Copy)]
pub(super) enum JsonNamePointer {
    /// Relative to the zone.
    Relative(&'static str),
    /// Relative to the zone. It may be missing for the zone's own name.
    OptionalRelative(&'static str),
    /// The full name.
    Absolute(&'static str),
}

impl JsonNamePointer {
    fn matches(self, item: &Value, query: &RecordQuery<'_>) -> Result<bool, InvalidResponse> {
        Ok(match self {
            Self::Relative(at) => query.has_relative_name(item.text(at)?),
            Self::OptionalRelative(at) => query.has_relative_name(item.text_or_empty(at)),
            Self::Absolute(at) => query.has_name(item.text(at)?),
        })
    }
}

/// Reads the members `id` and `ttl` of a record, and its value at a pointer.
pub(super) fn record(item: &Value, value: &str) -> Result<ApiRecord, InvalidResponse> {
    let id = item.id("/id")?;
    Ok(ApiRecord { id, ttl: item.ttl("/ttl"), ..ApiRecord::new(item.text(value)?) })
}

impl RecordQuery<'_> {
    /// The items of a list that have the requested type at the JSON Pointer `rtype`, and the
    /// requested name.
    pub(super) fn select<'v>(
        &self,
        list: impl IntoIterator<Item = &'v Value>,
        rtype: &str,
        name: JsonNamePointer,
    ) -> Result<Vec<&'v Value>, InvalidResponse> {
        let mut selected = Vec::new();
        for item in list {
            if self.has_type(item.text(rtype)?) && name.matches(item, self)? {
                selected.push(item);
            }
        }
        Ok(selected)
    }
}

/// JSON Pointers to the fields of an item in a list: a record, or an RRset.
#[derive(Clone, Copy)]
pub(super) struct RecordPointers {
    /// `None` if items have no identifiers.
    pub(super) id: Option<&'static str>,
    pub(super) rtype: &'static str,
    pub(super) name: JsonNamePointer,
    /// The array of records, if the item is an RRset. `value` then starts at each of them.
    pub(super) records: Option<&'static str>,
    pub(super) value: &'static str,
    /// `None` if items have no TTL.
    pub(super) ttl: Option<&'static str>,
    /// Adds what else the JSON of a record shows, such as its line or that it is disabled.
    pub(super) details: fn(ApiRecord, &Value) -> ApiRecord,
    /// The provider's own record types, such as `ALIAS`, that give a name the addresses of another
    /// one and conflict with address records. The list must not be filtered by type.
    pub(super) alias_types: &'static [&'static str],
}

impl RecordPointers {
    /// The most common fields of a single record.
    pub(super) const DEFAULT: Self = Self {
        id: Some("/id"),
        rtype: "/type",
        name: JsonNamePointer::Relative("/name"),
        records: None,
        value: "/content",
        ttl: Some("/ttl"),
        details: |record, _| record,
        alias_types: &[],
    };

    /// The same for an API that writes full names.
    pub(super) const WITH_FULL_NAME: Self =
        Self { name: JsonNamePointer::Absolute("/name"), ..Self::DEFAULT };

    /// The records in a list that have the requested name and type, each with its complete JSON.
    /// If the name has an alias instead of addresses, the result is that alias.
    pub(super) fn read_records<'v>(
        &self,
        list: impl IntoIterator<Item = &'v Value>,
        query: &RecordQuery<'_>,
    ) -> Result<Vec<ApiRecord>, InvalidResponse> {
        let mut found = Vec::new();
        let mut aliases = Vec::new();
        for item in list {
            let rtype = item.text(self.rtype)?;
            let is_alias = query.key.rtype.is_address() && self.alias_types.contains(&rtype);

            if query.has_type(rtype) && self.name.matches(item, query)? {
                found.extend(self.read_item(item)?);
            } else if is_alias && self.name.matches(item, query)? {
                aliases.extend(self.read_item(item)?);
            }
        }

        let alias = aliases.iter().find(|alias| alias.state != RecordWritability::Disabled);
        match alias {
            Some(alias) if found.is_empty() => {
                Ok(vec![ApiRecord::exclusive(alias.value.trim_end_matches('.'))])
            }
            _ => Ok(found),
        }
    }

    /// The records of one item: the item itself, or the members of an RRset.
    fn read_item(&self, item: &Value) -> Result<Vec<ApiRecord>, InvalidResponse> {
        let id = match self.id {
            Some(at) => item.id(at)?,
            None => String::new(),
        };
        let ttl = self.ttl.and_then(|at| item.ttl(at));
        let members = match self.records {
            Some(at) => item.items(at)?,
            None => std::slice::from_ref(item),
        };

        let mut records = Vec::new();
        for json in members {
            let value = json.text(self.value)?;
            let record =
                ApiRecord { id: id.clone(), ttl, json: json.clone(), ..ApiRecord::new(value) };
            records.push((self.details)(record, json));
        }
        Ok(records)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ProviderAccount;
    use dynflare_core::name::DomainName;
    use dynflare_core::record::{RecordType, RrSetKey};
    use serde_json::json;

    fn name(text: &str) -> DomainName {
        DomainName::parse(text).expect("a name")
    }

    /// The A records of `www.example.org` in a list.
    fn read(pointers: RecordPointers, list: &[Value]) -> Result<Vec<ApiRecord>, InvalidResponse> {
        let account =
            ProviderAccount { provider: super::super::ROWS[0].info, base: None, fields: [].into() };
        let zone = ProviderZone { name: name("example.org"), id: "1".to_owned() };
        let key = RrSetKey { name: name("www.example.org"), rtype: RecordType::A };
        pointers.read_records(
            list,
            &RecordQuery { account: &account, zone: &zone, key: &key, page: None, listing: None },
        )
    }

    #[test]
    fn records_of_an_rrset_have_its_identifier_and_ttl_and_their_own_details() {
        let layout = RecordPointers {
            records: Some("/records"),
            details: |record, json| record.disabled_if(json["disabled"] == true),
            ..RecordPointers::DEFAULT
        };
        let records = [
            json!({ "content": "192.0.2.1" }),
            json!({ "content": "192.0.2.2", "disabled": true }),
        ];
        let list = [json!({ "id": 1, "type": "A", "name": "www", "ttl": 60, "records": records })];
        let record = |value: &str, json: &Value| ApiRecord {
            id: "1".to_owned(),
            value: value.to_owned(),
            ttl: Some(60),
            json: json.clone(),
            ..ApiRecord::default()
        };
        let expected = vec![
            record("192.0.2.1", &records[0]),
            record("192.0.2.2", &records[1]).disabled_if(true),
        ];
        assert_eq!(read(layout, &list), Ok(expected));
    }

    #[test]
    fn returns_only_matching_records_and_reports_missing_fields() {
        let layout = RecordPointers { value: "/value", ..RecordPointers::DEFAULT };
        let list = [
            json!({ "id": 1, "type": "A", "name": "www", "value": "192.0.2.1", "ttl": 60 }),
            json!({ "id": 2, "type": "AAAA", "name": "www", "value": "2001:db8::1" }),
            json!({ "id": 3, "type": "a", "name": "", "value": "192.0.2.3" }),
        ];
        let items = read(layout, &list).expect("all fields exist");
        let expected = ApiRecord {
            id: "1".to_owned(),
            value: "192.0.2.1".to_owned(),
            ttl: Some(60),
            json: list[0].clone(),
            ..ApiRecord::default()
        };
        assert_eq!(items, [expected]);
        let absolute = RecordPointers { name: JsonNamePointer::Absolute("/name"), ..layout };
        assert_eq!(read(absolute, &list), Ok(Vec::new()));
        let lacking = [json!({ "id": 1, "type": "A", "name": "www" })];
        assert_eq!(
            read(layout, &lacking),
            Err(InvalidResponse("there is no text at `/value`".to_owned()))
        );
    }

    #[test]
    fn skips_zones_with_invalid_names_and_reports_missing_identifiers() {
        let list = [
            json!({ "id": 7, "name": "Example.ORG." }),
            json!({ "id": 8, "name": "no name at all" }),
        ];
        let expected = ProviderZone { name: name("example.org"), id: "7".to_owned() };
        assert_eq!(zones(&list, "/id", "/name"), Ok(vec![expected]));
        assert_eq!(
            zones(&list, "/uuid", "/name"),
            Err(InvalidResponse("there is no identifier at `/uuid`".to_owned()))
        );
    }
}
