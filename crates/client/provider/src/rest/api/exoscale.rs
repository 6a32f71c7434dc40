//! Exoscale DNS, API v2: <https://openapi-v2.exoscale.com/#endpoint-dns>.
//!
//! Zones and records have UUIDs, and lists have only one page. The response to a change is an
//! operation, which is already complete for records. A TTL of 0 means the default, but updates must
//! not contain it.

use crate::rest::prelude::*;
use crate::rest::sign::exo2;

const INFO: ProviderInfo = ProviderInfo {
    id: "exoscale",
    name: "Exoscale DNS",
    min_ttl: 1,
    docs: "https://openapi-v2.exoscale.com/#endpoint-dns",
    credential_page: Some("https://portal.exoscale.com/iam/keys"),
    fields: &[
        AccountField::plain(
            "api_key",
            "the key of an IAM API key with a role that allows the DNS service",
        ),
        AccountField::secret("api_secret", "the secret of the API key"),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api-ch-gva-2.exoscale.com/v2",
    api: RestApi {
        auth: ApiAuth::Signature(exo2::sign, "api_key", "api_secret"),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::List,
        request: |_| ApiRequest::get("/dns-domain"),
        read: ZoneListReader::Json {
            list: "/dns-domains",
            id: "/id",
            name: "/unicode-name",
            next: NextPage::None,
        },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Json {
        list: "/dns-domain-records",
        item: RECORD,
        next: NextPage::None,
    },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| {
            json!({ "name": new.relative_name(""), "type": new.rtype(), "content": new.value })
                .with_optional("ttl", new.ttl)
        },
        update: |new| json!({ "content": new.value }).with_optional("ttl", new.ttl),
        update_method: ApiRequest::put,
    }),
};

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::OptionalRelative("/name"),
    details: |record, json| record.without_zero_ttl().foreign_if(json.is_true("/system-record")),
    ..RecordPointers::DEFAULT
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/dns-domain/{}/record", query.zone.id)
}
