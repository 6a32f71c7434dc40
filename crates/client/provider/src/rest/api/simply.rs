//! Simply.com: <https://www.simply.com/en/docs/api/>. The provider `simply-dyndns` uses its update
//! protocol instead.
//!
//! The list contains the records of the whole zone, with relative names. A zone is called "product"
//! and identified by its name. An update contains the whole record with its comment.
//!
//! Wrong credentials can result in status 400
//! (<https://github.com/go-acme/lego/blob/1af3abd16/providers/dns/simply/internal/fixtures/bad_auth_error.json>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "simply",
    name: "Simply.com",
    min_ttl: 120,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://www.simply.com/en/docs/api/",
    credential_page: Some("https://www.simply.com/controlpanel/"),
    fields: &[
        AccountField::plain("account", "the account name, which starts with S or UE")
            .also_from_env(&["SIMPLY_ACCOUNT_NAME"]),
        AccountField::secret(
            "api_key",
            "the API key, found on the account page in the control panel",
        ),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.simply.com/2",
    api: RestApi { auth: ApiAuth::Basic("account", "api_key"), refusal, ..RestApi::DEFAULT },
    zones: None,
    list_records: |query| ApiRequest::get(path(query.zone)),
    read_records: RecordListReader::Json { list: "/records", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| ApiRequest::post(path(new.zone), record(new)),
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| ApiRequest::delete(format!("{}{}/", path(query.zone), item.id)),
    }),
};

const RECORD: RecordPointers =
    RecordPointers { id: Some("/record_id"), value: "/data", ..RecordPointers::DEFAULT };

fn path(zone: &ProviderZone) -> String {
    format!("/my/products/{}/dns/records/", zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    let is_denied = refusal.message.starts_with("Invalid account authorization");
    if is_denied {
        refusal.class = FaultClass::Denied;
    }
    Some(refusal)
}

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("data").with("name", new.relative_name("@"))
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let body = record(new).with_members_of(&item.json, &["comment"]);
    ApiRequest::put(format!("{}{}/", path(new.zone), item.id), body)
}
