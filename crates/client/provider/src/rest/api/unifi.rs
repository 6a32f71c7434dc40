//! Local DNS records of UniFi Network, version 8.3 or later, with the API of its web interface.
//!
//! Ubiquiti documents the API key, but not these paths
//! (<https://help.ui.com/hc/en-us/articles/30076656117655>). They are known from other clients.
//! There are no zones, so the zone in a record is only a suffix. Without a TTL, or with a TTL of 0,
//! the console chooses it. Fields that do not belong to the record's type are rejected, and TXT
//! records have no TTL. Public Terraform configurations have wildcard A records, although
//! wildcards are rejected for aliases
//! (<https://github.com/home-operations/external-dns-unifi-webhook/issues/58>).

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "unifi",
    name: "UniFi Network",
    min_ttl: 1,
    publication: PublicationKind::Resolver,
    forwarding: QueryForwarding::Always,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://help.ui.com/hc/en-us/articles/30076656117655",
    fields: &[
        AccountField::secret(
            "api_key",
            "an API key of the console, created under Settings, Control Plane, Integrations",
        ),
        AccountField::plain(
            "server",
            "the URL of the console, with the hostname in its certificate, such as \
             https://unifi.local",
        )
        .also_from_env(&["UNIFI_HOST"]),
        AccountField::plain("site", "the site (default: `default`)").optional(),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://unifi/proxy/network",
    api: RestApi {
        base_url: |account| server_url(account, "/proxy/network"),
        auth: ApiAuth::Header { name: "x-api-key", field: "api_key" },
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::Json { list: "", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: |new| {
            let record =
                json!({ "enabled": true, "key": new.full_name(), "record_type": new.rtype() });
            changed(record, new)
        },
        update: |new| changed(new.json_or(Value::Null), new),
        update_method: ApiRequest::put,
    }),
};

const RECORD: RecordPointers = RecordPointers {
    id: Some("/_id"),
    rtype: "/record_type",
    name: JsonNamePointer::Absolute("/key"),
    value: "/value",
    details: |record, json| {
        let record = record.without_zero_ttl().disabled_if(json.is_false("/enabled"));
        record.foreign_if(json.is_true("/attr_no_edit"))
    },
    ..RecordPointers::DEFAULT
};

/// Sets value and TTL of a record.
fn changed(record: Value, new: &NewRecord<'_>) -> Value {
    let record = record.without(|member, value| member == "ttl" || *value == json!(0));
    record
        .with("value", new.value)
        .with_optional("ttl", new.ttl.filter(|_| new.key.rtype != RecordType::Txt))
}

fn path(query: &RecordQuery<'_>) -> String {
    let site = query.account.find_value("site").unwrap_or("default");
    format!("/v2/api/site/{}/static-dns", percent_encode(site))
}
