//! Civo DNS: <https://www.civo.com/api/dns>.
//!
//! The API has neither pages nor filters, and does not support AAAA records
//! (<https://github.com/civo/civogo/issues/42>; its own clients lack them, too). The minimum TTL is
//! that of Civo's Terraform provider.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "civo",
    name: "Civo",
    types: &[RecordType::A, RecordType::Txt],
    min_ttl: 60,
    min_ttl_kind: MinTtlKind::FromOtherClients,
    docs: "https://www.civo.com/api/dns",
    credential_page: Some("https://dashboard.civo.com/security"),
    fields: &[AccountField::secret("api_key", "the API key of the account, found under Security")
        .also_from_env(&["CIVO_TOKEN"])],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.civo.com/v2",
    api: RestApi {
        auth: ApiAuth::Bearer("api_key"),
        refusal: |response| ApiRefusal::from_members(response, &["/reason"], &["/code"]),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/dns"),
        read: ZoneListReader::Json { list: "", id: "/id", name: "/name", next: NextPage::None },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Json { list: "", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: body,
        update: body,
        update_method: ApiRequest::put,
    }),
};

const RECORD: RecordPointers = RecordPointers { value: "/value", ..RecordPointers::DEFAULT };

fn path(query: &RecordQuery<'_>) -> String {
    format!("/dns/{}/records", query.zone.id)
}

fn body(new: &NewRecord<'_>) -> Value {
    new.usual_body("value").with("name", new.relative_name("@"))
}
