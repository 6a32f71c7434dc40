//! netcup CloudDNS: <https://www.netcup.com/en/helpcenter/documentation/netcup-api>, specification:
//! <https://api.netcup.com/v1/openapi.json>.
//!
//! Each change creates a new revision of the zone, and the serial number of the published one is
//! the highest. One request removes and adds records. Domains that do not use CloudDNS have another
//! API ([`netcup`](crate::rest::api::netcup)).

use crate::rest::prelude::*;
use dynflare_core::plan::DEFAULT_TTL;

const INFO: ProviderInfo = ProviderInfo {
    id: "netcup-clouddns",
    name: "netcup CloudDNS",
    min_ttl: 1,
    docs: "https://www.netcup.com/en/helpcenter/documentation/netcup-api",
    credential_page: Some("https://www.customercontrolpanel.de/daten_aendern.php?sprung=api"),
    fields: &[AccountField::secret(
        "api_key",
        "an API key (not a legacy one), created in the customer control panel under Master Data, \
         API",
    )],
    usual_mistakes: Some("the API key is a legacy one"),
    evidence: ProviderTestEvidence::Documentation,
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://api.netcup.com/v1",
    api: RestApi {
        texts: TextFormat::Quoted,
        auth: ApiAuth::Bearer("api_key"),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: Some(ZoneList {
        search: ZoneSearch::ByRequest(|_, name| ApiRequest::get("/domain").query("fqdn", name)),
        request: |query| paged("/domain".to_owned(), query.page.unwrap_or("1")),
        read: ZoneListReader::CustomPage(|_, response| {
            let uses_cloud_dns = |domain: &&Value| !domain.is_false("/isDnsManaged");
            let domains = response.items("/result")?.iter().filter(uses_cloud_dns);
            Ok(ListPage { items: json_list::zones(domains, "/id", "/fqdn")?, next: next(response) })
        }),
    }),
    list_records: |query| {
        let Position { page, revision, serial } = Position::parse(query.page);
        let revisions = format!("/domain/{}/dns/revision", query.zone.id);
        let path =
            if serial.is_some() { revisions } else { format!("{revisions}/{revision}/record") };
        paged(path, page)
    },
    read_records: RecordListReader::CustomPage(read_records),
    writes: ApiWrites::RrSets { replace: changeset, delete: changeset },
};

/// The page size of lists.
const PAGE: u32 = 100;

const RECORD: RecordPointers = RecordPointers {
    id: Some("/identifier"),
    value: "/rdata",
    details: |record, json| {
        // The identifier belongs to a single record, not to the RRset.
        ApiRecord { id: String::new(), ..record }.foreign_if(json.is_true("/immutable"))
    },
    ..RecordPointers::DEFAULT
};

fn paged(path: String, page: &str) -> ApiRequest {
    ApiRequest::get(path).query("page", page).query("perPage", PAGE)
}

/// The number of the next page.
fn next(response: &ApiResponse) -> Option<String> {
    response.next_page_number("/meta/pagination/page", "/meta/pagination/lastPage")
}

/// A position in the two lists that contain the records: first all revisions, then the records of
/// the newest one.
struct Position<'a> {
    page: &'a str,
    /// The newest revision so far; empty at the beginning.
    revision: &'a str,
    /// The serial number of that revision. `None` if its records are read.
    serial: Option<u64>,
}

impl<'a> Position<'a> {
    fn parse(text: Option<&'a str>) -> Self {
        let mut parts = text.unwrap_or("1,,0").split(',');
        let mut part = || parts.next().unwrap_or_default();
        Self { page: part(), revision: part(), serial: part().parse().ok() }
    }
}

/// The request that changes the existing records to the new ones. Unchanged records are in neither
/// of its lists.
fn changeset(set: &NewRrSet<'_>) -> ApiRequest {
    let record = |value: &str, ttl: Option<u32>| {
        json!({
            "name": set.relative_name("@"), "type": set.rtype(), "rdata": value,
            "ttl": ttl.unwrap_or(DEFAULT_TTL),
        })
    };
    let created = set.added().map(|member| record(&member.value, set.ttl)).collect_vec();
    let deleted = set.removed().map(|item| record(&item.value, item.ttl)).collect_vec();
    let body = json!({ "autoCommit": true, "strict": true, "create": created, "delete": deleted });
    ApiRequest::post(format!("/domain/{}/changeset", set.zone.id), body)
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    // The status of this error is 400.
    let class_of = |code: &str| (code == "authenticationError").then_some(FaultClass::Denied);
    ApiRefusal::from_code(response, "/errors/0/code", class_of)
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> PageResult<ApiRecord> {
    let Position { revision, serial, .. } = Position::parse(query.page);
    let items = response.items("/result")?;
    let Some(mut serial) = serial else {
        let records = RECORD.read_records(items, query)?;
        let next = next(response).map(|next| format!("{next},{revision}"));
        return Ok(ListPage { items: records, next });
    };
    let mut revision = revision.to_owned();
    for item in items {
        // Drafts have no serial number.
        if let Some(own) = item.number("/serial").filter(|own| *own >= serial) {
            (serial, revision) = (own, item.id("/identifier")?);
        }
    }
    let next = match next(response) {
        Some(page) => format!("{page},{revision},{serial}"),
        None if revision.is_empty() => {
            return Err("the zone has no published revision".into());
        }
        None => format!("1,{revision}"),
    };
    Ok(ListPage { items: Vec::new(), next: Some(next) })
}
