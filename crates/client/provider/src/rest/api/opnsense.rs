//! Host overrides of Unbound on OPNsense:
//! <https://docs.opnsense.org/development/api/core/unbound.html>.
//!
//! A host override consists of a host and a domain. Dynflare uses the first label as the host and
//! the rest as the domain. There are no zones, so the zone in a record is only a suffix. Lists may
//! contain a description after the type. Changes take effect after the service is reconfigured.
//! Responses to writes have HTTP status 200, and the field `result` contains the result. The
//! privilege for host overrides alone is not enough: it does not cover the reconfiguration, and
//! since version 25.7 only another spelling of the paths.

mod local_data;
mod overrides;
mod shared_answer;
mod wildcards;

use crate::rest::api::opnsense::overrides::{Overrides, is_enabled, row_name};
use crate::rest::prelude::*;
use crate::rest::row::ServedNamesReader;
use dynflare_core::plan::RrSetReplacement;

const INFO: ProviderInfo = ProviderInfo {
    id: "opnsense",
    name: "OPNsense (Unbound)",
    types: ADDRESSES,
    attributes: &[],
    publication: PublicationKind::Resolver,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    note: Some(
        "Unbound does not start if a wildcard has a hostname below it, so Dynflare does not create \
         the second override of such a pair. If the firewall's own domain is lan.example.org, its \
         hostnames work next to `*.example.org`. Never use `*.lan.example.org` then: it stops \
         Unbound, too. Dynflare only sees that domain and the hosts from DHCP if the API key may \
         read Unbound's diagnostics. A wildcard and its domain need the same address, as do an \
         override and its aliases. In older versions of OPNsense, Dynflare may not see these \
         aliases",
    ),
    docs: "https://docs.opnsense.org/development/api/core/unbound.html",
    fields: &[
        AccountField::secret(
            "api_key",
            "the API key of a user with the privilege \"Services: Unbound\"",
        )
        .also_from_env(&["OPNSENSE_KEY"]),
        AccountField::secret("api_secret", "the secret of the API key"),
        AccountField::plain(
            "server",
            "the URL of the web interface, with the name in its certificate, such as \
             https://opnsense.example.org",
        )
        .also_from_env(&["OPNSENSE_HOST"]),
    ],
    server_trial: Some(
        "Dynflare 0.9.0 with OPNsense's API and configuration generator of August 2026 with \
         Unbound 1.17, without configd and Phalcon",
    ),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://opnsense.localdomain/api/unbound",
    api: RestApi {
        texts: TextFormat::Unused,
        base_url: |account| server_url(account, "/api/unbound"),
        auth: ApiAuth::Basic("api_key", "api_secret"),
        refusal_in_body,
        restriction: wildcards::restriction,
        // An alias of a host override has the same addresses as the host, and allows other ones.
        has_aliases: false,
        publish: |_| Some(ApiRequest::post("/service/reconfigure", json!({}))),
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |_| {
        ApiRequest::get("/settings/searchHostOverride").query("current", 1).query("rowCount", -1)
    },
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| {
            let row = json!({ "host": { "server": new.value } });
            Some(ApiRequest::post(format!("/settings/setHostOverride/{}", item.id), row))
        },
        delete: |_, item| {
            ApiRequest::post(format!("/settings/delHostOverride/{}", item.id), json!({}))
        },
    }),
};

struct Extras;

impl ApiExtras for Extras {
    fn served_names_request(&self) -> Option<(ApiRequest, ServedNamesReader)> {
        Some((ApiRequest::get("/diagnostics/listlocaldata"), local_data::read_served_names))
    }

    fn write_order(&self, steps: &[RrSetReplacement]) -> Option<Vec<usize>> {
        wildcards::write_order(steps)
    }
}

/// The host and the domain of a name.
fn halves(name: &DomainName) -> (&str, &str) {
    name.as_str().split_once('.').unwrap_or((name.as_str(), ""))
}

fn refusal_in_body(response: &ApiResponse) -> Option<ApiRefusal> {
    let class = match response.optional_text("/result").or(response.optional_text("/status")) {
        Some("saved" | "deleted" | "ok") | None => return None,
        Some("not found") => FaultClass::NoSuchName,
        Some(_) => FaultClass::Invalid,
    };
    let output = response.pointer("/validations").map(ToString::to_string);
    Some(ApiRefusal::new(class, output.unwrap_or_else(|| response.body_text())))
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let rows = response.items("/rows")?;
    let overrides = response.parsed_once(Overrides::read);

    let mut items = Vec::new();
    for position in overrides.row_positions(&query.key.name) {
        let row = &rows[position];
        let name = row_name(row)?;
        let rtype = row.text("/rr")?.split_whitespace().next().unwrap_or_default();
        if query.has_type(rtype) && query.has_name(&name) {
            let item = ApiRecord { id: row.id("/uuid")?, ..ApiRecord::new(row.text("/server")?) };
            items.push(item.disabled_if(!is_enabled(row)));
        }
    }
    Ok(items)
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let (host, domain) = halves(&new.key.name);
    let row = json!({
        "enabled": "1", "hostname": host, "domain": domain, "rr": new.rtype(), "server": new.value,
    });
    ApiRequest::post("/settings/addHostOverride", json!({ "host": row }))
}
