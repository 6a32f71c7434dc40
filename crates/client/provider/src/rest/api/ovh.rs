//! `OVHcloud`: <https://eu.api.ovh.com/console/?section=%2Fdomain&branch=v1>.
//!
//! Requests are signed with SHA-1 over secret, consumer key, method, URL, body and time
//! (<https://help.ovhcloud.com/csm/en-api-getting-started-ovhcloud-api>). A list only contains IDs,
//! and each record needs its own request. A TTL of 0 means the TTL of the zone. Changes take effect
//! after the zone is refreshed.
//!
//! Keys expire unless their validity is "Unlimited". The messages about them are from
//! <https://github.com/ovh/php-ovh/issues/56> and <https://github.com/ovh/python-ovh/issues/86>.

use crate::rest::prelude::*;
use crate::rest::sign::body_bytes;
use crate::rest::sign::hmac_sha1::sha1_hex;

const INFO: ProviderInfo = ProviderInfo {
    id: "ovh",
    name: "OVHcloud",
    min_ttl: 60,
    docs: "https://eu.api.ovh.com/console/?section=%2Fdomain&branch=v1",
    // The link selects the required permissions in advance. It is for accounts in Europe.
    credential_page: Some(
        "https://eu.api.ovh.com/createToken/?GET=/domain/zone&GET=/domain/zone/*/record&GET=/domain/zone/*/record/*&POST=/domain/zone/*/record&PUT=/domain/zone/*/record/*&DELETE=/domain/zone/*/record/*&POST=/domain/zone/*/refresh",
    ),
    fields: &[
        AccountField::plain(
            "application_key",
            "the application key, from https://eu.api.ovh.com/createToken/; choose the validity \
             \"Unlimited\" there",
        ),
        AccountField::secret(
            "application_secret",
            "the application secret that belongs to the application key",
        ),
        AccountField::secret(
            "consumer_key",
            "the consumer key, with GET access to /domain/zone, and GET, POST, PUT and DELETE \
             access to /domain/zone/*",
        ),
        AccountField::plain(
            "endpoint",
            "the region of the account: ovh-eu, ovh-ca or ovh-us (default: ovh-eu)",
        )
        .optional(),
    ],
    usual_mistakes: Some(
        "the validity of the keys is not \"Unlimited\"; the consumer key lacks a permission",
    ),
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://eu.api.ovh.com/1.0",
    api: RestApi {
        base_url,
        auth: ApiAuth::Custom(authorize),
        refusal,
        publish: |zone| {
            Some(ApiRequest::new(Method::POST, format!("/domain/zone/{}/refresh", zone.id)))
        },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| ApiRequest::get("/domain/zone"),
        read: ZoneListReader::Names { list: "", name: "", next: NextPage::None },
    }),
    list_records: records_request,
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| body(new).with("fieldType", new.rtype()),
        update: body,
        update_method: ApiRequest::put,
    }),
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domain/zone/{}/record", query.zone.id)
}

fn body(new: &NewRecord<'_>) -> Value {
    json!({ "subDomain": new.relative_name(""), "target": new.value, "ttl": new.ttl.unwrap_or(0) })
}

fn base_url(account: &ProviderAccount) -> Option<String> {
    let region = account.find_value("endpoint")?;
    let region = region.strip_prefix("ovh-").unwrap_or(region);
    let host = if region == "us" {
        "api.us.ovhcloud.com".to_owned()
    } else {
        format!("{region}.api.ovh.com")
    };
    Some(format!("https://{host}/1.0"))
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    let (secret, consumer) = (account.value("application_secret"), account.value("consumer_key"));
    let body = body_bytes(request);
    let body = String::from_utf8_lossy(&body);
    let (method, now) = (&request.method, signing.now.as_secs());
    let text =
        format!("{secret}+{consumer}+{method}+{}{}+{body}+{now}", signing.base, request.target());
    request.header("x-ovh-application", account.value("application_key"));
    request.header("x-ovh-consumer", consumer);
    request.header("x-ovh-timestamp", now.to_string());
    request.header("x-ovh-signature", format!("$1${}", sha1_hex(text)));
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let code = response.text_or_empty("/errorCode");
    let signed_wrongly =
        code == "INVALID_SIGNATURE" || error_message(response).starts_with("Invalid signature");
    let class = if signed_wrongly { FaultClass::Denied } else { refusal.class };
    let refusal = refusal.with_class(class).with_code(code);

    Some(match refusal.message.as_str() {
        "This credential is not valid" => refusal.explained(
            "OVHcloud rejected the credentials, because the consumer key has expired or was \
             revoked",
            "create new keys with the validity \"Unlimited\", and replace `application_key`, \
             `application_secret` and `consumer_key`",
        ),
        "This call has not been granted" => refusal.explained(
            "OVHcloud rejected the credentials, because the consumer key lacks a permission",
            "create new keys whose `consumer_key` has GET access to /domain/zone, and GET, POST, \
             PUT and DELETE access to /domain/zone/*",
        ),
        _ => refusal,
    })
}

/// The first page is the list of IDs, and every other page is a single record. `page` contains the
/// remaining IDs.
fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    let path = path(query);
    match query.page {
        None => ApiRequest::get(path)
            .query("fieldType", query.key.rtype)
            .query("subDomain", query.relative_name("")),
        Some(left) => {
            ApiRequest::get(format!("{path}/{}", left.split(',').next().unwrap_or_default()))
        }
    }
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let Some(left) = query.page else {
        let ids: Vec<String> = response.items("")?.iter().map(|id| id.id("")).try_collect()?;
        return Ok(ListPage {
            items: Vec::new(),
            next: Some(ids.join(",")).filter(|ids| !ids.is_empty()),
        });
    };
    let next = left.split_once(',').map(|(_, rest)| rest.to_owned());
    let mut items = Vec::new();
    // The record may have been deleted since the list was read.
    if response.status != 404 {
        let record = &response.json;
        // The filter also matches names that contain the text.
        let sub = record.text_or_empty("/subDomain");
        if query.has_relative_name(sub) && query.has_type(record.text("/fieldType")?) {
            items.push(json_list::record(record, "/target")?.without_zero_ttl());
        }
    }
    Ok(ListPage { items, next })
}
