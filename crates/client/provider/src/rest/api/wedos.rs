//! The WAPI of WEDOS: <https://kb.wedos.com/en/wapi-api-interface/wapi-manual/>.
//!
//! Every request is a POST with a form whose only field contains JSON, including the credentials: a
//! hash of the password and the current hour in Czechia. Every response has HTTP status 200 and a
//! code (<https://kb.wedos.global/wapi-codes/>): 1xxx for a success, 2050 to 2052 for errors about
//! the credentials or the client's address, 2006 for too many requests, 3222, 3223 and 3306 for a
//! domain that does not exist or is not accessible, 3309 for a missing record, 4xxx and 5xxx for
//! errors at WEDOS. Changes take effect after a commit. An update keeps the comment of a record.

use crate::rest::prelude::*;
use crate::rest::sign::hmac_sha1::sha1_hex;
use dynflare_core::Timestamp;
use jiff::tz::TimeZone;

const INFO: ProviderInfo = ProviderInfo {
    id: "wedos",
    name: "WEDOS",
    min_ttl: 300,
    warning: Some(
        "WEDOS's API only accepts requests from the IP addresses listed in the account, so \
         updates fail as soon as this machine gets an address that is not on the list",
    ),
    docs: "https://kb.wedos.com/en/wapi-api-interface/wapi-manual/",
    credential_page: Some("https://client.wedos.com/client/wapi.html"),
    fields: &[
        AccountField::secret(
            "wapi_password",
            "the WAPI password, which is different from the account password",
        ),
        AccountField::plain("username", "the user name (an e-mail address)"),
    ],
    evidence: ProviderTestEvidence::Recorded("2023"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.wedos.com/wapi",
    api: RestApi {
        auth: ApiAuth::Custom(authorize),
        refusal_in_body,
        publish: |zone| Some(command("dns-domain-commit", &json!({ "name": zone.id }))),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| command("dns-domains-list", &json!("")),
        read: ZoneListReader::Names {
            list: "/response/data/domain",
            name: "/name",
            next: NextPage::None,
        },
    }),
    list_records: |query| command("dns-rows-list", &json!({ "domain": query.zone.id })),
    read_records: RecordListReader::Json {
        list: "/response/data/row",
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let row = new
                .usual_body("rdata")
                .with("domain", &*new.zone.id)
                .with("name", new.relative_name(""));
            command("dns-row-add", &row)
        },
        update: |new, item| {
            let row = json!({
                "domain": new.zone.id, "row_id": item.id, "ttl": new.ttl, "rdata": new.value
            });
            Some(command("dns-row-update", &row))
        },
        delete: |query, item| {
            command("dns-row-delete", &json!({ "domain": query.zone.id, "row_id": item.id }))
        },
    }),
};

const RECORD: RecordPointers = RecordPointers {
    id: Some("/ID"),
    rtype: "/rdtype",
    value: "/rdata",
    ..RecordPointers::DEFAULT
};

fn command(command: &str, data: &Value) -> ApiRequest {
    ApiRequest::post("/json", json!({ "command": command, "data": data }))
}

/// The hour in Czechia. Summer time follows Directive 2000/84/EC, because small systems often have
/// no time zone database.
fn hour(now: Timestamp) -> i8 {
    let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").expect("invariant: a POSIX time zone");
    let now =
        i64::try_from(now.as_secs()).ok().and_then(|now| jiff::Timestamp::from_second(now).ok());
    zone.to_datetime(now.unwrap_or(jiff::Timestamp::MAX)).hour()
}

fn authorize(
    account: &ProviderAccount,
    api_request: &mut ApiRequest,
    signing: &SigningContext<'_>,
) {
    let RequestBody::Json(request) = &api_request.body else { return };
    let user = account.value("username");
    let password = sha1_hex(account.value("wapi_password"));
    let auth = sha1_hex(format!("{user}{password}{:02}", hour(signing.now)));
    let request = request.clone().with("user", user).with("auth", auth);
    api_request.body =
        RequestBody::Form(vec![("request".to_owned(), json!({ "request": request }).to_string())]);
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let code = response.number("/response/code");
    let class = match code {
        Some(1000..=1999) => return None,
        Some(2006) => FaultClass::RateLimited,
        Some(2050..=2052) => FaultClass::Denied,
        Some(3222 | 3223 | 3306) => FaultClass::NoSuchZone,
        Some(3309) => FaultClass::NoSuchName,
        Some(2000..=3999) => FaultClass::Invalid,
        Some(4000..=5999) => FaultClass::Unavailable,
        _ => FaultClass::Unexpected,
    };
    let refusal = ApiRefusal::new(class, response.text_or_empty("/response/result"));
    Some(refusal.with_optional_code(code))
}

#[cfg(test)]
mod tests {
    use super::{hour, sha1_hex};
    use dynflare_core::Timestamp;

    #[test]
    fn the_hour_follows_daylight_saving_time_in_czechia() {
        for (now, expected) in [
            (1_711_846_799, 1),  // 2024-03-31 00:59:59 UTC
            (1_711_846_800, 3),  // 2024-03-31 01:00:00 UTC
            (1_729_990_799, 2),  // 2024-10-27 00:59:59 UTC
            (1_729_990_800, 2),  // 2024-10-27 01:00:00 UTC
            (1_735_689_599, 0),  // 2024-12-31 23:59:59 UTC
            (1_780_000_000, 22), // 2026-05-28 20:26:40 UTC
        ] {
            assert_eq!(hour(Timestamp::from_secs(now)), expected, "{now}");
        }
        // The one-block example of FIPS 180.
        assert_eq!(sha1_hex("abc"), "a9993e364706816aba3e25717850c26c9cd0d89d");
    }
}
