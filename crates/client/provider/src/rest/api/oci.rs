//! Oracle Cloud Infrastructure DNS (20180115):
//! <https://docs.oracle.com/en-us/iaas/api/#/en/dns/20180115/>.
//!
//! Every request is signed with the private key of a user's API key, which must not have a
//! passphrase. Zones are identified by their names, and names are absolute. An RRset is replaced as
//! a whole. The API returns 404 both for a missing zone and for one without permission.

use crate::rest::prelude::*;
use crate::rest::sign::{oci, rsa};

const INFO: ProviderInfo = ProviderInfo {
    id: "oci",
    name: "Oracle Cloud DNS",
    types: ALL_TYPES,
    min_ttl: 1,
    docs: "https://docs.oracle.com/en-us/iaas/api/#/en/dns/20180115/",
    credential_page: Some("https://cloud.oracle.com/identity/domains/my-profile/api-keys"),
    fields: &[
        AccountField::plain("tenancy_ocid", "the OCID of the tenancy"),
        AccountField::plain("user_ocid", "the OCID of a user with permission to manage DNS"),
        AccountField::plain("fingerprint", "the fingerprint of the user's API key")
            .also_from_env(&["OCI_PUBKEY_FINGERPRINT"]),
        AccountField::key_file(
            "private_key",
            "the private key (PEM) of the API key, without a passphrase",
        )
        .also_from_env(&["OCI_PRIVKEY"]),
        AccountField::plain("region", "the region, such as eu-frankfurt-1"),
        AccountField::plain(
            "compartment_ocid",
            "the OCID of the compartment that contains the zones (default: the root compartment)",
        )
        .optional(),
    ],
    evidence: ProviderTestEvidence::Recorded("2022; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://dns.us-ashburn-1.oci.oraclecloud.com",
    api: RestApi {
        texts: TextFormat::Quoted,
        host_names: HostNameFormat::TrailingDot,
        base_url: |account| {
            account
                .find_value("region")
                .map(|region| format!("https://dns.{region}.oci.oraclecloud.com"))
        },
        credential_error: |account| {
            let key = rsa::parse_private_key(account.value("private_key"));
            key.is_none()
                .then_some("`private_key` is not an RSA key in PEM format without a passphrase")
        },
        auth: ApiAuth::Custom(authorize),
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get(format!("/20180115/zones/{name}"))),
        request: |query| {
            let account = query.account;
            let compartment =
                account.find_value("compartment_ocid").unwrap_or(account.value("tenancy_ocid"));
            ApiRequest::get("/20180115/zones")
                .query("compartmentId", compartment)
                .paged(PAGES, query.page)
        },
        // The response is either a list or a single zone.
        read: ZoneListReader::CustomArray {
            list: |response| Ok(response.items("").unwrap_or(std::slice::from_ref(&response.json))),
            id: "/name",
            name: "/name",
            next: PAGES.next,
        },
    }),
    list_records: |query| {
        ApiRequest::get(domain(query)).query("rtype", query.key.rtype).paged(PAGES, query.page)
    },
    read_records: RecordListReader::Json { list: "/items", item: RECORD, next: PAGES.next },
    writes: ApiWrites::RrSets {
        replace: |set| {
            let (name, rtype) = (set.full_name(), set.rtype());
            let items = set.map_values(
                |rdata| json!({ "domain": name, "rtype": rtype, "ttl": set.ttl, "rdata": rdata }),
            );
            ApiRequest::put(format!("{}/{rtype}", domain(set)), json!({ "items": items }))
        },
        delete: |set| ApiRequest::delete(format!("{}/{}", domain(set), set.rtype())),
    },
};

const PAGES: Paging = Paging::by_cursor(("limit", 100), "page", |response| {
    response.header("opc-next-page").map(str::to_owned)
});

const RECORD: RecordPointers = RecordPointers {
    id: None,
    rtype: "/rtype",
    name: JsonNamePointer::Absolute("/domain"),
    value: "/rdata",
    ..RecordPointers::DEFAULT
};

fn domain(query: &RecordQuery<'_>) -> String {
    format!("/20180115/zones/{}/records/{}", query.zone.id, percent_encode(query.full_name()))
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    let [tenancy, user, print] =
        ["tenancy_ocid", "user_ocid", "fingerprint"].map(|field| account.value(field));
    if let Some(key) = rsa::parse_private_key(account.value("private_key")) {
        oci::sign(request, signing, &key, &format!("{tenancy}/{user}/{print}"));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::secret::Secret;

    #[test]
    fn uses_the_server_of_the_region() {
        let fields = [("region", Secret::new("eu-milan-1"))].into();
        let account = ProviderAccount { provider: ROW.info, base: None, fields };
        assert_eq!(
            (ROW.api.base_url)(&account).as_deref(),
            Some("https://dns.eu-milan-1.oci.oraclecloud.com")
        );
    }
}
