//! regfish DNS: <https://regfish.readme.io/>. The response format is that of exchanges recorded
//! in 2024.
//!
//! Names are absolute with a trailing dot. The list of records contains the whole zone on one page.
//! The API cannot list zones.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "regfish",
    name: "regfish",
    min_ttl: 60,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://regfish.readme.io/",
    credential_page: Some("https://dash.regfish.com/my/setting/security"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key, created under My Account, Security, API keys",
    )],
    evidence: ProviderTestEvidence::Recorded("2024"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.regfish.de",
    api: RestApi {
        auth: ApiAuth::Header { name: "x-api-key", field: "api_key" },
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| ApiRequest::get(format!("/dns/{}/rr", query.zone.id)),
    read_records: RecordListReader::Json { list: "/response", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path: |_| "/dns/rr".to_owned(),
        create: record,
        update: record,
        update_method: ApiRequest::patch,
    }),
};

const RECORD: RecordPointers = RecordPointers {
    value: "/data",
    details: |record, json| record.disabled_if(json.is_false("/active")),
    ..RecordPointers::WITH_FULL_NAME
};

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("data").with("name", new.absolute_name())
}
