//! NearlyFreeSpeech.NET: <https://members.nearlyfreespeech.net/wiki/API/Introduction>. The response
//! format is that of exchanges recorded in 2018.
//!
//! Every request is a signed POST with a form. A record is identified by its name, type and data.
//! The API cannot list zones. Its only update, `replaceRR`, would also remove the other addresses
//! of the name.

use crate::rest::prelude::*;
use crate::rest::sign::body_bytes;
use crate::rest::sign::hmac_sha1::sha1_hex;
use dynflare_core::Timestamp;

const INFO: ProviderInfo = ProviderInfo {
    id: "nfsn",
    name: "NearlyFreeSpeech.NET",
    min_ttl: 180,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://members.nearlyfreespeech.net/wiki/API/Introduction",
    credential_page: Some("https://members.nearlyfreespeech.net/"),
    fields: &[
        AccountField::secret(
            "api_key",
            "the API key of the member, found on the profile page under Actions, Manage API Key",
        )
        .also_from_env(&["NEARLYFREESPEECH_API_KEY"]),
        AccountField::plain("login", "the login name of the member")
            .also_from_env(&["NEARLYFREESPEECH_LOGIN"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2018; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.nearlyfreespeech.net",
    api: RestApi {
        auth: ApiAuth::Signature(sign, "login", "api_key"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: None,
    // An empty name matches all names.
    list_records: |query| call("listRRs", query),
    read_records: RecordListReader::Json { list: "", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| call("addRR", new).field("data", new.value).field("ttl", new.ttl_text()),
        update: |_, _| None,
        delete: |query, item| call("removeRR", query).field("data", &item.value),
    }),
};

const RECORD: RecordPointers = RecordPointers {
    id: None,
    value: "/data",
    // The scope of the provider's own records is `system`.
    details: |record, json| {
        record.foreign_if(json.optional_text("/scope").unwrap_or("member") != "member")
    },
    ..RecordPointers::DEFAULT
};

/// The member `error` is general, and `debug` has the reason, such as a wrong clock.
fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let mut refusal = ApiRefusal::from_status(response)?;
    if let Some(reason) = response.non_empty_text("/debug") {
        refusal.message = format!("{} {reason}", refusal.message);
    }
    Some(refusal)
}

/// The value of the header `X-NFSN-Authentication`. `salt` consists of 16 random letters or digits.
fn signature(
    (login, key): (&str, &str),
    now: Timestamp,
    salt: &str,
    (uri, body): (&str, &[u8]),
) -> String {
    let now = now.as_secs();
    let hash = sha1_hex(format!("{login};{now};{salt};{key};{uri};{}", sha1_hex(body)));
    format!("{login};{now};{salt};{hash}")
}

fn call(action: &str, query: &RecordQuery<'_>) -> ApiRequest {
    let request = ApiRequest::post_form(format!("/dns/{}/{action}", query.zone.id));
    request.field("name", query.relative_name("")).field("type", query.rtype())
}

fn sign(request: &mut ApiRequest, signing: &SigningContext<'_>, credentials: (&str, &str)) {
    let body = body_bytes(request);
    let uri = format!("{}{}", signing.base.prefix(), request.target());
    let salt = format!("{:016x}", getrandom::u64().unwrap_or(signing.now.as_secs()));

    request
        .header("x-nfsn-authentication", signature(credentials, signing.now, &salt, (&uri, &body)));
}

#[cfg(test)]
mod tests {
    use super::signature;
    use dynflare_core::Timestamp;

    #[test]
    fn matches_the_example_in_the_documentation() {
        let credentials = ("testuser", "p3kxmRKf9dk3l6ls");
        assert_eq!(
            signature(
                credentials,
                Timestamp::from_secs(1_012_121_212),
                "dkwo28Sile4jdXkw",
                ("/site/example/getInfo", b"")
            ),
            "testuser;1012121212;dkwo28Sile4jdXkw;0fa8932e122d56e2f6d1550f9aab39c4aef8bfc4"
        );
    }
}
