//! Akamai Edge DNS: <https://techdocs.akamai.com/edge-dns/reference/edge-dns-api>, with EdgeGrid
//! signatures: <https://techdocs.akamai.com/developer/docs/authenticate-with-edgegrid>.
//!
//! The credentials include the host of the API. Existing RRsets are updated with PUT, and new ones
//! are created with POST. Zones are identified by their names.

use crate::rest::prelude::*;
use crate::rest::sign::{body_bytes, format_time, hmac_sha256, nonce};
use crate::rest::text::base64;
use ring::digest;

const INFO: ProviderInfo = ProviderInfo {
    id: "edgedns",
    name: "Akamai Edge DNS",
    source_operator: Some("akamai"),
    types: ALL_TYPES,
    min_ttl: 30,
    docs: "https://techdocs.akamai.com/edge-dns/reference/edge-dns-api",
    credential_page: Some("https://control.akamai.com/apps/identity-management/"),
    fields: &[
        AccountField::secret(
            "access_token",
            "the access token of an API client with access to DNS—Zone Record Management",
        )
        .also_from_env(&["AKAMAI_ACCESS_TOKEN"]),
        AccountField::secret("client_secret", "the client secret of the API client")
            .also_from_env(&["AKAMAI_CLIENT_SECRET"]),
        AccountField::secret("client_token", "the client token of the API client")
            .also_from_env(&["AKAMAI_CLIENT_TOKEN"]),
        AccountField::plain(
            "host",
            "the hostname of the API client, such as akab-….luna.akamaiapis.net",
        )
        .also_from_env(&["AKAMAI_HOST"]),
    ],
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://akab.luna.akamaiapis.net/config-dns/v2",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        base_url: |account| Some(server_base_url(account.find_value("host")?, "/config-dns/v2")),
        auth: ApiAuth::Custom(authorize),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get(format!("/zones/{name}"))),
        request: |query| {
            ApiRequest::get("/zones")
                .query("page", page_number(query.page))
                .query("pageSize", PAGE)
                .query("types", "PRIMARY")
        },
        read: ZoneListReader::CustomArray {
            list: |response| {
                let is_single = response.optional_text("/zone").is_some();
                if is_single {
                    Ok(std::slice::from_ref(&response.json))
                } else {
                    response.items("/zones")
                }
            },
            id: "/zone",
            name: "/zone",
            next: NextPage::InResponse(next),
        },
    }),
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::RrSet { values: "/rdata", ttl: "/ttl" },
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| ApiRequest::delete(path(set)),
    },
};

/// The page size for zones.
const PAGE: u64 = 100;

/// The maximum number of octets of a body that are signed.
const MAX_BODY: usize = 131_072;

/// Makes each signature unique.
struct Stamp {
    /// For example `20140321T19:34:21+0000`.
    time: String,
    nonce: String,
}

fn keyed(key: &str, text: &str) -> String {
    base64(hmac_sha256(key, text))
}

/// The value of the `Authorization` header. `target` consists of method, scheme, host, and path
/// with query.
fn authorization(
    account: &ProviderAccount,
    stamp: &Stamp,
    target: [&str; 4],
    body: &[u8],
) -> String {
    let Stamp { time, nonce } = stamp;
    let (client, access) = (account.value("client_token"), account.value("access_token"));
    let header = format!(
        "EG1-HMAC-SHA256 \
         client_token={client};access_token={access};timestamp={time};nonce={nonce};"
    );
    // Only the body of POST requests is signed.
    let content = if target[0] == "POST" && !body.is_empty() {
        base64(digest::digest(&digest::SHA256, &body[..body.len().min(MAX_BODY)]).as_ref())
    } else {
        String::new()
    };
    let text = format!("{}\t\t{content}\t{header}", target.join("\t"));
    let key = keyed(account.value("client_secret"), time);
    format!("{header}signature={}", keyed(&key, &text))
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;

    // It is not known which member of the response has this code.
    let is_busy =
        response.status == 409 && response.body_text().contains("concurrentZoneModification");
    Some(if is_busy { refusal.of_busy_zone() } else { refusal })
}

fn path(query: &RecordQuery<'_>) -> String {
    format!(
        "/zones/{}/names/{}/types/{}",
        query.zone.id,
        percent_encode(query.full_name()),
        query.key.rtype
    )
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    let stamp = Stamp { time: format_time(signing.now, "%Y%m%dT%H:%M:%S+0000"), nonce: nonce() };
    let (base, method) = (signing.base, request.method.to_string());
    let (host, path) = (base.authority(), format!("{}{}", base.prefix(), request.target()));
    let body = body_bytes(request);
    let target = [&*method, base.scheme().as_str(), &*host, &*path];
    request.header("authorization", authorization(account, &stamp, target, &body));
}

fn next(response: &ApiResponse) -> Option<String> {
    let page = response.number("/metadata/page")?;
    let size = response.number("/metadata/pageSize")?;
    let total = response.number("/metadata/totalElements")?;
    (page * size < total).then(|| (page + 1).to_string())
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let body = json!({
        "name": set.full_name(), "type": set.rtype(), "ttl": set.ttl, "rdata": set.values(),
    });
    if set.current.is_empty() {
        ApiRequest::post(path(set), body)
    } else {
        ApiRequest::put(path(set), body)
    }
}

#[cfg(test)]
mod tests {
    use super::{Stamp, authorization};
    use crate::ProviderAccount;
    use dynflare_net::secret::Secret;

    #[test]
    fn signatures_match_the_test_data_of_akamai() {
        let fields = [
            ("access_token", "akab-access-token-xxx-xxxxxxxxxxxxxxxx"),
            ("client_secret", "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx="),
            ("client_token", "akab-client-token-xxx-xxxxxxxxxxxxxxxx"),
        ];
        let fields = fields.into_iter().map(|(key, value)| (key, Secret::new(value))).collect();
        let account = ProviderAccount { provider: super::ROW.info, base: None, fields };
        let stamp = Stamp {
            time: "20140321T19:34:21+0000".to_owned(),
            nonce: "nonce-xx-xxxx-xxxx-xxxx-xxxxxxxxxxxx".to_owned(),
        };
        let host = "akaa-baseurl-xxxxxxxxxxx-xxxxxxxxxxxxx.luna.akamaiapis.net";
        for (method, path, body, signature) in [
            ("GET", "/", "", "tL+y4hxyHxgWVD30X3pWnGKHcPzmrIF+LThiAOhMxYU="),
            ("GET", "/testapi/v1/t1?p1=1&p2=2", "", "hKDH1UlnQySSHjvIcZpDMbQHihTQ0XyVAKZaApabdeA="),
            (
                "POST",
                "/testapi/v1/t3",
                "datadatadatadatadatadatadatadata",
                "hXm4iCxtpN22m4cbZb4lVLW5rhX8Ca82vCFqXzSTPe4=",
            ),
            ("PUT", "/testapi/v1/t6", "PUTPUTPUT", "GNBWEYSEWOLtu+7dD52da2C39aX/Jchpon3K/AmBqBU="),
        ] {
            let header =
                authorization(&account, &stamp, [method, "https", host, path], body.as_bytes());
            assert!(
                header.ends_with(&format!(";signature={signature}")),
                "{method} {path}: {header}"
            );
        }
    }
}
