//! Domeneshop (Domainnameshop): <https://api.domeneshop.no/docs/>.
//!
//! Lists have only one page. An update replaces the record, and
//! its response is empty.

use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "domeneshop",
    name: "Domeneshop",
    min_ttl: 60,
    docs: "https://api.domeneshop.no/docs/",
    credential_page: Some("https://www.domeneshop.no/admin?view=api"),
    fields: &[
        AccountField::secret("token", "the token of an API key")
            .also_from_env(&["DOMENESHOP_API_TOKEN"]),
        AccountField::secret("secret", "the secret of the API key")
            .also_from_env(&["DOMENESHOP_API_SECRET"]),
    ],
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.domeneshop.no/v0",
    api: RestApi {
        auth: ApiAuth::Basic("token", "secret"),
        refusal: |response| ApiRefusal::from_members(response, &["/help"], &["/code"]),
        nearest_ttl: |ttl| ttl.min(MAX_TTL).div_ceil(TTL_STEP) * TTL_STEP,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get("/domains").query("domain", name)),
        request: |_| ApiRequest::get("/domains"),
        read: ZoneListReader::Json { list: "", id: "/id", name: "/domain", next: NextPage::None },
    }),
    list_records: |query| {
        ApiRequest::get(path(query))
            .query("host", query.relative_name("@"))
            .query("type", query.key.rtype)
    },
    read_records: RecordListReader::Json { list: "", item: RECORD, next: NextPage::None },
    writes: ApiWrites::Records(RecordWrites::Collection {
        path,
        create: body,
        update: body,
        update_method: ApiRequest::put,
    }),
};

/// TTLs must be a multiple of [`TTL_STEP`] and at most [`MAX_TTL`], in seconds.
const TTL_STEP: u32 = 60;
const MAX_TTL: u32 = 604_800;

const RECORD: RecordPointers = RecordPointers {
    name: JsonNamePointer::Relative("/host"),
    value: "/data",
    ..RecordPointers::DEFAULT
};

fn path(query: &RecordQuery<'_>) -> String {
    format!("/domains/{}/dns", query.zone.id)
}

fn body(new: &NewRecord<'_>) -> Value {
    new.usual_body("data").with("host", new.relative_name("@"))
}
