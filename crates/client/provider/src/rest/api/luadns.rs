//! `LuaDNS`: <https://www.luadns.com/api.html>.
//!
//! Names are absolute with a trailing dot. Lists have no filters and, by default, only one page. An
//! update replaces the whole record. The zone's script generates some records. The minimum TTL is
//! known from other clients.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "luadns",
    name: "LuaDNS",
    min_ttl: 300,
    min_ttl_kind: MinTtlKind::FromOtherClients,
    rates: &[RequestRate::requests(1_200, 300)],
    docs: "https://www.luadns.com/api.html",
    credential_page: Some("https://app.luadns.com/users/api_keys"),
    fields: &[
        AccountField::plain("email", "the e-mail address of the account")
            .also_from_env(&["LUADNS_API_USERNAME"]),
        AccountField::secret(
            "token",
            "an API token; API access must be enabled in the account settings",
        )
        .also_from_env(&["LUADNS_API_TOKEN"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.luadns.com/v1",
    api: RestApi {
        auth: ApiAuth::Custom(|account, request, _| {
            request.basic(account.value("email"), account.value("token"));
            request.header("accept", "application/json");
        }),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/zones"),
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

const RECORD: RecordPointers = RecordPointers {
    details: |record, json| record.foreign_if(json.is_true("/generated")),
    ..RecordPointers::WITH_FULL_NAME
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/zones/{}/records", query.zone.id)
}

fn body(new: &NewRecord<'_>) -> Value {
    new.usual_body("content").with("name", new.absolute_name())
}
