//! The API of HestiaCP 1.6 or later:
//! <https://hestiacp.com/docs/server-administration/rest-api.html>.
//!
//! Every request is a POST with a command of the [command
//! line](https://hestiacp.com/docs/reference/cli.html) and its arguments, which depend on their
//! position. The header `Hestia-Exit-Code` contains the result.

use crate::rest::prelude::*;
use serde_json::Map;
use std::time::Duration;

const INFO: ProviderInfo = ProviderInfo {
    id: "hestiacp",
    name: "HestiaCP",
    min_ttl: 1,
    docs: "https://hestiacp.com/docs/server-administration/rest-api.html",
    fields: &[
        AccountField::plain(
            "access_key",
            "an access key; the permission `update-dns-records` is sufficient to change existing \
             records if you name their zone",
        ),
        AccountField::secret("secret_key", "the secret key that belongs to the access key"),
        AccountField::plain(
            "server",
            "the URL of HestiaCP, with the hostname in its certificate, such as \
             https://host.example.org:8083",
        ),
        AccountField::plain("username", "the HestiaCP user who owns the zone"),
    ],
    evidence: ProviderTestEvidence::Recorded("2026"),
    server_trial: Some(
        "Dynflare 0.8.0 with HestiaCP's source of August 2026 with BIND, without its restart \
         script",
    ),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://localhost:8083/api",
    api: RestApi {
        texts: TextFormat::Quoted,
        base_url: |account| server_url(account, "/api"),
        auth: ApiAuth::Custom(|account, request, _| {
            let key = account.value("access_key");
            let secret = account.value("secret_key");
            request.parameter("hash", &format!("{key}:{secret}"));
        }),
        refusal,
        extras: &Extras,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| command(query.account, "v-list-dns-domains", &["json"]),
        read: ZoneListReader::Custom(|response| {
            Ok(json_list::named_zones(entries(response)?.keys()))
        }),
    }),
    list_records: |query| command(query.account, "v-list-dns-records", &[&query.zone.id, "json"]),
    read_records: RecordListReader::Custom(read_records),
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: create_request,
        update: |new, item| Some(update_request(new, item)),
        delete: |query, item| {
            command(query.account, "v-delete-dns-record", &[&query.zone.id, &item.id, "yes"])
        },
    }),
};

const DENIED_HINT: &str = "check `access_key` and `secret_key`, and that the key has the \
                           permissions for DNS records; HestiaCP must also allow the address of \
                           this machine (Server settings, Configure, Security, Allowed IP \
                           addresses for API; `allow-all` if it changes)";

/// A command with its arguments. The first one is always the user.
fn command(account: &ProviderAccount, name: &str, arguments: &[&str]) -> ApiRequest {
    let request =
        ApiRequest::post_form("/").field("cmd", name).field("arg1", account.value("username"));
    (2..)
        .zip(arguments)
        .fold(request, |request, (number, value)| request.field(&format!("arg{number}"), value))
}

/// The entries of a list, which is a JSON object.
fn entries(response: &ApiResponse) -> Result<&Map<String, Value>, InvalidResponse> {
    response.json.as_object().ok_or_else(|| "it is not a JSON object".into())
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let Some(code) = response.header("hestia-exit-code").and_then(|code| code.parse::<u32>().ok())
    else {
        let unexpected = || ApiRefusal::new(FaultClass::Unexpected, response.body_text().trim());
        return Some(ApiRefusal::from_status(response).unwrap_or_else(unexpected));
    };
    // <https://hestiacp.com/docs/server-administration/rest-api.html#return-codes>
    let class = match code {
        0 => return None,
        3 => FaultClass::NoSuchName,
        // The record already has this value, so the list is outdated.
        4 => FaultClass::Unconfirmed,
        9 | 10 => FaultClass::Denied,
        12..=20 => FaultClass::Unavailable,
        _ => FaultClass::Invalid,
    };
    let refusal =
        ApiRefusal::new(class, response.body_text().trim()).with_code(format!("exit code {code}"));
    Some(if class == FaultClass::Denied { refusal.with_hint(DENIED_HINT) } else { refusal })
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let mut items = Vec::new();
    for (id, record) in entries(response)? {
        if query.has_type(record.text("/TYPE")?) && query.has_relative_name(record.text("/RECORD")?)
        {
            let value = record.text("/VALUE")?;
            let item =
                ApiRecord { id: id.clone(), ttl: record.ttl("/TTL"), ..ApiRecord::new(value) };
            items.push(item.disabled_if(record.has_text("/SUSPENDED", "yes")));
        }
    }
    Ok(items)
}

fn create_request(new: &NewRecord<'_>) -> ApiRequest {
    let name = new.relative_name("@");
    // After the value: priority, ID, and whether to restart the name server.
    let arguments = [&new.zone.id, name, new.rtype(), new.value, "", "", "yes", &new.ttl_text()];
    command(new.account, "v-add-dns-record", &arguments)
}

fn update_request(new: &NewRecord<'_>, item: &ApiRecord) -> ApiRequest {
    let name = new.relative_name("@");
    // After the value: priority, and whether to restart the name server.
    let arguments =
        [&new.zone.id, &item.id, name, new.rtype(), new.value, "", "yes", &new.ttl_text()];
    command(new.account, "v-change-dns-record", &arguments)
}

struct Extras;

impl ApiExtras for Extras {
    /// `HestiaCP` starts several programs for each record of the zone, so a change can take many
    /// seconds.
    fn timeout(&self) -> Duration {
        Duration::from_secs(60)
    }
}
