//! Njalla: <https://njal.la/api/>.
//!
//! The API uses JSON-RPC with a token. Error codes are the same as in HTTP. Names are relative. The
//! allowed TTLs are those of the web interface. Records of Njalla's own type `Dynamic` are ignored.
//!
//! A token can be limited to certain methods, domains, names and types. "Permission denied" is also
//! the reply for a domain of another account
//! (<https://github.com/chaptergy/certbot-dns-njalla/issues/13>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "njalla",
    name: "Njalla",
    min_ttl: 60,
    usual_mistakes: Some(
        "the token is limited to other methods, hostnames or record types, such as a token for \
         ACME",
    ),
    docs: "https://njal.la/api/",
    credential_page: Some("https://njal.la/settings/api/"),
    fields: &[AccountField::secret(
        "token",
        "an API token, created in the account settings; a token that is limited to ACME does not \
         work",
    )
    .also_from_env(&["NJALLA_API_TOKEN"])],
    evidence: ProviderTestEvidence::Recorded("2020; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://njal.la/api/1",
    api: RestApi {
        auth: ApiAuth::Scheme { name: "Njalla", field: "token" },
        refusal,
        nearest_ttl: |ttl| nearest(&TTLS, ttl),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        // The documentation does not describe the response for an unknown zone, so the zone is
        // searched in the list.
        search: ZoneSearch::List,
        request: |_| method("list-domains", &json!({})),
        read: ZoneListReader::Names {
            list: "/result/domains",
            name: "/name",
            next: NextPage::None,
        },
    }),
    list_records: |query| method("list-records", &json!({ "domain": query.zone.id })),
    read_records: RecordListReader::Json {
        list: "/result/records",
        item: RecordPointers::DEFAULT,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            method("remove-record", &json!({ "domain": query.zone.id, "id": item.json["id"] }))
        },
    }),
};

/// The allowed TTLs in seconds.
const TTLS: [u32; 7] = [60, 300, 900, 3600, 10_800, 21_600, 86_400];

fn method(name: &str, params: &Value) -> ApiRequest {
    ApiRequest::post("/", json!({ "jsonrpc": "2.0", "id": "1", "method": name, "params": params }))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    if response.json.get("result").is_some() {
        return None;
    }
    let error = ["/error", "/Error"].iter().find_map(|at| response.pointer(at));
    let Some(code) = error.and_then(|error| error.number("/code")) else {
        return Some(ApiRefusal::from_unknown_format(response));
    };
    let class = match code {
        401 | 403 => FaultClass::Denied,
        404 => FaultClass::NoSuchName,
        429 => FaultClass::RateLimited,
        400..500 => FaultClass::Invalid,
        500..600 => FaultClass::Unavailable,
        _ => FaultClass::Unexpected,
    };
    let output = error.and_then(|error| error.optional_text("/message")).unwrap_or_default();
    let refusal = ApiRefusal::new(class, output).with_code(code.to_string());
    if !output.starts_with("Permission denied") {
        return Some(refusal);
    }
    Some(refusal.explained(
        "the Njalla token lacks a permission, or the domain is not in its account",
        "allow the token to use list-domains, list-records, add-record, edit-record and \
         remove-record for this record",
    ))
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let params = new
        .usual_body("content")
        .with("domain", &*new.zone.id)
        .with("name", new.relative_name("@"));
    method("add-record", &params)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let params = item.json.clone().with("domain", &*new.zone.id).with("content", new.value);
    method("edit-record", &params.with("ttl", new.ttl))
}
