//! `GleSYS`: <https://github.com/glesys/API/wiki/Full-API-Documentation#domain>.
//!
//! Most requests are POST requests below `/domain`. The response is an envelope with its own
//! status. Names are relative, but records of older clients may contain absolute ones.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "glesys",
    name: "GleSYS",
    min_ttl: 60,
    docs: "https://github.com/glesys/API/wiki/Full-API-Documentation#domain",
    credential_page: Some("https://cloud.glesys.com/api-access"),
    fields: &[
        AccountField::plain("api_user", "the project number, which starts with CL"),
        AccountField::secret("api_key", "an API key of the project with permissions for domains"),
    ],
    evidence: ProviderTestEvidence::Recorded("2017; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.glesys.com",
    api: RestApi {
        auth: ApiAuth::Basic("api_user", "api_key"),
        refusal: |response| ApiRefusal::from_members(response, &["/response/status/text"], &[]),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| ApiRequest::get("/domain/list").query("format", "json"),
        read: ZoneListReader::Names {
            list: "/response/domains",
            name: "/domainname",
            next: NextPage::None,
        },
    }),
    list_records: |query| ask("listrecords", json!({ "domainname": query.zone.id })),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| {
            let body = new
                .usual_body("data")
                .with("domainname", &*new.zone.id)
                .with("host", new.relative_name("@"));
            ask("addrecord", body)
        },
        update: |new, item| {
            let body =
                new.usual_body("data").with("recordid", &*item.id).with("host", item.json.clone());
            Some(ask("updaterecord", body))
        },
        delete: |_, item| ask("deleterecord", json!({ "recordid": item.id })),
    }),
};

fn ask(description: &str, body: Value) -> ApiRequest {
    ApiRequest::post(format!("/domain/{description}"), body).query("format", "json")
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for record in response.items("/response/records")? {
        let host = record.text("/host")?;
        let is_here = query.has_name(host) || query.has_relative_name(host);
        if is_here && query.has_type(record.text("/type")?) {
            let id = record.id("/recordid")?;
            let ttl = record.ttl("/ttl");
            items.push(ApiRecord {
                id,
                ttl,
                json: host.into(),
                ..ApiRecord::new(record.text("/data")?)
            });
        }
    }
    Ok(items)
}
