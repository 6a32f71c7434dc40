//! Hostinger: <https://developers.hostinger.com/#tag/dns-zone>.
//!
//! A zone is read as a whole. With `overwrite`, an update replaces the RRsets that it contains, and
//! keeps all others. It cannot contain disabled records, so an RRset that has one is not changed.
//!
//! A new domain has an A record for a parking page with TTL 50, although writes need 60. This and
//! the rate are from a trial of November 2026
//! (<https://github.com/hayone1/external-dns-hostinger-webhook/blob/03237543/docs/hostinger-api.md>).
//! A name with an ALIAS record cannot get address records.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "hostinger",
    name: "Hostinger",
    types: &[
        RecordType::A,
        RecordType::Aaaa,
        RecordType::Caa,
        RecordType::Cname,
        RecordType::Mx,
        RecordType::Txt,
    ],
    min_ttl: 60,
    min_ttl_kind: MinTtlKind::FromOtherClients,
    rates: &[RequestRate::requests(90, 60)],
    usual_mistakes: Some(
        "the domain is registered elsewhere, or only shared with the account of the token",
    ),
    docs: "https://developers.hostinger.com/#tag/dns-zone",
    credential_page: Some("https://hpanel.hostinger.com/profile/api"),
    fields: &[AccountField::secret(
        "token",
        "an API token of the account that owns the domain; choose one that never expires",
    )
    .also_from_env(&["HOSTINGER_API_TOKEN"])],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://developers.hostinger.com/api",
    api: RestApi {
        host_names: HostNameFormat::TrailingDot,
        auth: ApiAuth::Custom(|account, request, _| {
            request.bearer(account.value("token"));
            // The description requires it for all requests, even without a body.
            request.header("content-type", "application/json");
        }),
        refusal,
        ttl_raising: TtlRaising::Always,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |_| ApiRequest::get("/domains/v1/portfolio"),
        read: ZoneListReader::Custom(|response| {
            // A free domain has no name until the user chooses one.
            let named = response.items("")?.iter().filter(|domain| !domain["domain"].is_null());
            json_list::zones(named, "/domain", "/domain")
        }),
    }),
    list_records: |query| ApiRequest::get(path(query.zone)),
    read_records: RecordListReader::Json { list: "", item: RRSET, next: NextPage::None },
    writes: ApiWrites::RrSets {
        replace: |set| {
            let records = set.map_values(|value| json!({ "content": value }));
            let name = set.relative_name("@");
            let new =
                json!({ "name": name, "type": set.rtype(), "ttl": set.ttl, "records": records });
            ApiRequest::put(path(set.zone), json!({ "overwrite": true, "zone": [new] }))
        },
        delete: |set| {
            let filter = json!({ "name": set.relative_name("@"), "type": set.rtype() });
            ApiRequest::delete(path(set.zone)).json(json!({ "filters": [filter] }))
        },
    },
};

/// The error for a domain that the account does not own.
const FOREIGN_DOMAIN: &str = "[DNS:4002]";

const RRSET: RecordPointers = RecordPointers {
    id: None,
    records: Some("/records"),
    details: |record, json| record.disabled_if(json.is_true("/is_disabled")),
    alias_types: &["ALIAS"],
    ..RecordPointers::DEFAULT
};

fn path(zone: &ProviderZone) -> String {
    format!("/dns/v1/zones/{}", zone.id)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    // Tokens can have an end date (<https://github.com/hostinger/api/blob/3859515/openapi.json>).
    if response.status == 401 {
        return Some(refusal.explained(
            "Hostinger rejected the credentials; the token may have expired",
            "create a new token that never expires, and use it as `token`",
        ));
    }
    if !refusal.message.starts_with(FOREIGN_DOMAIN) {
        return Some(refusal);
    }
    let hint = "use a token of the account that owns the domain; Hostinger's API does not support \
                domains that are registered elsewhere or shared with the account";
    Some(refusal.with_class(FaultClass::NoSuchZone).with_hint(hint))
}

struct Extras;

impl ApiExtras for Extras {
    fn rrset_obstacle(&self, set: &NewRrSet<'_>) -> Option<Fault> {
        let disabled =
            set.current.iter().find(|record| record.state == RecordWritability::Disabled)?;
        let description = format!(
            "{} has the disabled record {}, which an update would enable",
            set.key, disabled.value
        );
        let fault = Fault::invalid(description);
        Some(fault.with_hint("delete the disabled record at Hostinger"))
    }
}
