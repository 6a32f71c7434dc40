//! IONOS (hosting) DNS: <https://developer.hosting.ionos.com/docs/dns>.
//!
//! Lists have only one page. The documentation contains no minimum TTL, so that of another client
//! is used (<https://github.com/libdns/ionos/blob/6c2521d/client.go>). Even the list of zones can
//! get status 400 (<https://github.com/caddy-dns/ionos/issues/15>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "ionos",
    name: "IONOS",
    min_ttl: 60,
    min_ttl_kind: MinTtlKind::FromOtherClients,
    docs: "https://developer.hosting.ionos.com/docs/dns",
    credential_page: Some("https://developer.hosting.ionos.com/keys"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key in the form PREFIX.SECRET; join its public prefix and its secret with a dot",
    )],
    usual_mistakes: Some("the key lacks its public prefix"),
    evidence: ProviderTestEvidence::Recorded("2024"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.hosting.ionos.com/dns/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Header { name: "x-api-key", field: "api_key" },
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/zones"),
        read: ZoneListReader::Json { list: "", id: "/id", name: "/name", next: NextPage::None },
    }),
    list_records: |query| {
        // The API description has this list as its example.
        let types = if query.is_for_both_families() { "A,AAAA" } else { query.rtype() };
        ApiRequest::get(format!("/zones/{}", query.zone.id))
            .query("recordName", &query.key.name)
            .query("recordType", types)
    },
    read_records: RecordListReader::CustomArray {
        list: |response| {
            response.id("/id")?;

            // The documentation does not promise an empty list if there are no records.
            Ok(response.items_or_empty("/records"))
        },
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path: |query| format!("/zones/{}/records", query.zone.id),
        create: create_body,
        update: update_body,
        update_method: ApiRequest::put,
    }),
};

/// A brand of IONOS. It has the same API (<https://www.united-domains.de/dns-apidoc/>) at another
/// URL.
pub(super) const UNITED_DOMAINS: RestProvider = RestProvider {
    info: &ProviderInfo {
        id: "united-domains",
        name: "united-domains",
        min_ttl: 300,
        docs: "https://www.united-domains.de/help/faq-article/getting-started-with-the-united-domains-dns-api/",
        credential_page: None,
        evidence: ProviderTestEvidence::OtherClients,
        ..INFO
    },
    base: "https://dnsapi.united-domains.de/dns/v1",
    ..ROW
};

const RECORD: RecordPointers = RecordPointers {
    details: |record, json| record.disabled_if(json.is_true("/disabled")),
    ..RecordPointers::WITH_FULL_NAME
};

fn create_body(new: &NewRecord<'_>) -> Value {
    json!([update_body(new).with("name", new.full_name()).with("type", new.rtype())])
}

fn update_body(new: &NewRecord<'_>) -> Value {
    json!({ "content": new.value, "ttl": new.ttl, "prio": 0, "disabled": false })
}
