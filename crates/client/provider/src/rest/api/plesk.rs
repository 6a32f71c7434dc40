//! The REST API of Plesk: <https://docs.plesk.com/en-US/obsidian/api-rpc/about-rest-api.79359/>.
//! Every server provides its own documentation at `/api/v2/`.
//!
//! Records are listed by domain, and their names are absolute with a trailing dot. An update
//! replaces the whole record.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "plesk",
    name: "Plesk",
    min_ttl: 60,
    docs: "https://docs.plesk.com/en-US/obsidian/api-rpc/about-rest-api.79359/",
    fields: &[
        AccountField::secret(
            "api_key",
            "a secret key, created with `plesk bin secret_key --create`",
        ),
        AccountField::plain(
            "server",
            "the URL of Plesk, with the hostname in its certificate, such as \
             https://host.example.org:8443",
        )
        .also_from_env(&["PLESK_SERVER_BASE_URL"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:8443/api/v2",
    api: RestApi {
        base_url: |account| server_url(account, "/api/v2"),
        auth: ApiAuth::Header { name: "x-api-key", field: "api_key" },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get("/domains").query("name", name)),
        request: |_| ApiRequest::get("/domains"),
        read: ZoneListReader::Names { list: "", name: "/name", next: NextPage::None },
    }),
    list_records: |query| ApiRequest::get("/dns/records").query("domain", &query.zone.id),
    read_records: RecordListReader::Json { list: "", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| ApiRequest::post("/dns/records", record(new)).query("domain", &new.zone.id),
        update: |new, item| {
            let json = item.json.clone().with("value", new.value).with("ttl", new.ttl);
            Some(ApiRequest::put(format!("/dns/records/{}", item.id), json))
        },
        delete: |_, item| ApiRequest::delete(format!("/dns/records/{}", item.id)),
    }),
};

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Absolute("/host"),
    value: "/value",
    ..RecordPointers::DEFAULT
};

fn record(new: &NewRecord<'_>) -> Value {
    new.usual_body("value").with("host", new.absolute_name()).with("opt", "")
}
