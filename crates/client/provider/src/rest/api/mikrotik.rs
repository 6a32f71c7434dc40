//! Static DNS entries of MikroTik RouterOS, version 7.1 or later:
//! <https://help.mikrotik.com/docs/spaces/ROS/pages/47579162/REST+API>,
//! <https://help.mikrotik.com/docs/spaces/ROS/pages/37748767/DNS>.
//!
//! Every value is a string, and TTLs have a format such as `1d2h`. An entry without a type has type
//! A. There are no zones, so the zone in a record is only a suffix. RouterOS itself creates dynamic
//! entries.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "mikrotik",
    name: "MikroTik RouterOS",
    min_ttl: 1,
    publication: PublicationKind::Resolver,
    forwarding: QueryForwarding::Unknown,
    capabilities: ProviderCapabilities { wildcard: false, ..ProviderCapabilities::NAMED_ZONES },
    docs: "https://help.mikrotik.com/docs/spaces/ROS/pages/47579162/REST+API",
    fields: &[
        AccountField::secret("password", "the password of the user")
            .also_from_env(&["ROUTEROS_PASSWORD"]),
        AccountField::plain(
            "server",
            "the URL of the router's service www-ssl (or www), with the hostname in its \
             certificate, such as https://router.lan",
        )
        .also_from_env(&["MIKROTIK_BASEURL", "ROUTEROS_HOSTURL"]),
        AccountField::plain(
            "username",
            "the name of a user in a group with the policies read, write, rest-api and, before \
             RouterOS 7.26, api",
        )
        .also_from_env(&["ROUTEROS_USERNAME"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://router.lan/rest",
    api: RestApi {
        base_url: |account| server_url(account, "/rest"),
        auth: ApiAuth::Basic("username", "password"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| ApiRequest::get(ENTRIES).query("name", &query.key.name),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            ApiRequest::put(
                ENTRIES,
                entry(new).with("name", new.full_name()).with("type", new.rtype()),
            )
        },
        update: |new, item| Some(ApiRequest::patch(format!("{ENTRIES}/{}", item.id), entry(new))),
        delete: |_, item| ApiRequest::delete(format!("{ENTRIES}/{}", item.id)),
    }),
};

const ENTRIES: &str = "/ip/dns/static";

/// The units of a time with their length in seconds, longest first.
const UNITS: [(char, u32); 5] = [('w', 604_800), ('d', 86_400), ('h', 3_600), ('m', 60), ('s', 1)];

fn member(rtype: RecordType) -> &'static str {
    match rtype {
        RecordType::Txt => "text",
        RecordType::Cname => "cname",
        _ => "address",
    }
}

/// Formats a time like RouterOS.
fn time(mut seconds: u32) -> String {
    let mut text = String::new();
    for (unit, length) in UNITS {
        if seconds >= length {
            text.push_str(&(seconds / length).to_string());
            text.push(unit);
            seconds %= length;
        }
    }
    if text.is_empty() { "0s".to_owned() } else { text }
}

/// Parses a time such as `1w2d3h4m5s` or `1d00:05:00`.
fn seconds(text: &str) -> Option<u32> {
    let (mut total, mut number) = (0_u32, String::new());
    let (rest, clock) = match text.find(':') {
        None => (text, ""),
        Some(_) => text.split_at(text.rfind(['w', 'd']).map_or(0, |at| at + 1)),
    };
    for c in rest.chars() {
        if c.is_ascii_digit() {
            number.push(c);
            continue;
        }
        let length = UNITS.iter().find(|(unit, _)| *unit == c)?.1;
        total = total.checked_add(number.parse::<u32>().ok()?.checked_mul(length)?)?;
        number.clear();
    }
    let mut clocked = 0_u32;
    for part in clock.split(':').filter(|part| !part.is_empty()) {
        clocked = clocked.checked_mul(60)?.checked_add(part.parse().ok()?)?;
    }
    let bare = if number.is_empty() { 0 } else { number.parse().ok()? };
    total.checked_add(clocked)?.checked_add(bare)
}

fn entry(new: &NewRecord<'_>) -> Value {
    json!({ member(new.key.rtype): new.value }).with_optional("ttl", new.ttl.map(time))
}

/// `message` only repeats the HTTP status. A missing policy has status 500, and the error number 9
/// at the end of `detail`.
fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_members(response, &["/detail"], &[])?;
    if !response.text_or_empty("/detail").ends_with("(9)") {
        return Some(refusal);
    }

    Some(refusal.with_class(FaultClass::Denied).explained(
        "the user's group in RouterOS lacks a policy",
        "give the group the policies read, write, api and rest-api, under System, Users, Groups",
    ))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for entry in response.items("")? {
        // Entries with a regular expression have no name.
        let has_name = entry.optional_text("/name").is_some_and(|name| query.has_name(name));
        let is = |member: &str| entry.has_text(member, "true");
        if has_name && query.has_type(entry.optional_text("/type").unwrap_or("A")) {
            let value = entry.text(&format!("/{}", member(query.key.rtype)))?;
            let ttl = entry.optional_text("/ttl").and_then(seconds);
            let item = ApiRecord { id: entry.id("/.id")?, ttl, ..ApiRecord::new(value) };
            items.push(item.disabled_if(is("/disabled")).foreign_if(is("/dynamic")));
        }
    }
    Ok(items)
}

#[cfg(test)]
mod tests {
    use super::{seconds, time};

    #[test]
    fn formats_and_parses_times_like_routeros() {
        for (text, number) in [("1d", 86_400), ("5m", 300), ("1w2d3h4m5s", 788_645), ("0s", 0)] {
            assert_eq!(seconds(text), Some(number), "{text}");
            assert_eq!(time(number), text);
        }
        for (text, number) in [("1d00:05:00", 86_700), ("00:01:30", 90), ("3600", 3600)] {
            assert_eq!(seconds(text), Some(number), "{text}");
        }
        for text in ["99999999999s", "5x", "never"] {
            assert_eq!(seconds(text), None, "{text}");
        }
    }
}
