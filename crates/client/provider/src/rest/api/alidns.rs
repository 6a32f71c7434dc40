//! Alibaba Cloud DNS (2015-01-09):
//! <https://www.alibabacloud.com/help/en/alibaba-cloud-dns/latest/api-alidns-2015-01-09-dir-parsing-records>.
//!
//! All requests use the same path. A header contains the action, and the query contains its
//! parameters. The minimum TTL is 600 in the free edition and lower in paid ones. An update without
//! a line would move the record to the default one. An update without changes is rejected as a
//! duplicate.

use crate::rest::prelude::*;
use crate::rest::sign::{acs3, nonce};

const INFO: ProviderInfo = ProviderInfo {
    id: "alidns",
    name: "Alibaba Cloud DNS",
    min_ttl: 600,
    min_ttl_kind: MinTtlKind::PerAccount,
    docs: "https://www.alibabacloud.com/help/en/alibaba-cloud-dns/latest/api-alidns-2015-01-09-dir-parsing-records",
    credential_page: Some("https://ram.console.aliyun.com/users"),
    fields: &[
        AccountField::plain(
            "access_key_id",
            "the AccessKey ID of a RAM user with the policy AliyunDNSFullAccess",
        )
        .also_from_env(&["ALIBABA_CLOUD_ACCESS_KEY_ID", "ALICLOUD_ACCESS_KEY"]),
        AccountField::secret("access_key_secret", "the AccessKey secret of the RAM user")
            .also_from_env(&["ALIBABA_CLOUD_ACCESS_KEY_SECRET", "ALICLOUD_SECRET_KEY"]),
        AccountField::secret(
            "security_token",
            "the security token, only for temporary credentials",
        )
        .optional()
        .also_from_env(&["ALIBABA_CLOUD_SECURITY_TOKEN", "ALICLOUD_SECURITY_TOKEN"]),
    ],
    evidence: ProviderTestEvidence::Recorded("2019; compared in 2026"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://alidns.aliyuncs.com",
    api: RestApi { auth: ApiAuth::Custom(authorize), refusal, ..RestApi::DEFAULT },
    zones: Some(ZoneList {
        search: ZoneSearch::ByName,
        request: |query| action("DescribeDomains").paged(PAGES, query.page),
        read: ZoneListReader::Names {
            list: "/Domains/Domain",
            name: "/DomainName",
            next: PAGES.next,
        },
    }),
    list_records: records_request,
    read_records: RecordListReader::Json {
        list: "/DomainRecords/Record",
        item: RECORD,
        next: PAGES.next,
    },
    writes: ApiWrites::Records(RecordWrites::Custom {
        create: |new| with_record(action("AddDomainRecord").query("DomainName", &new.zone.id), new),
        update: |new, item| {
            let request =
                with_record(action("UpdateDomainRecord").query("RecordId", &item.id), new);
            Some(request.optional_query("Line", item.json.optional_text("/Line")))
        },
        delete: |_, item| action("DeleteDomainRecord").query("RecordId", &item.id),
    }),
};

/// Pages with the maximum size.
const PAGES: Paging = Paging::by_number(("PageSize", 100), "PageNumber");

const RECORD: RecordPointers = RecordPointers {
    id: Some("/RecordId"),
    rtype: "/Type",
    name: JsonNamePointer::Relative("/RR"),
    value: "/Value",
    ttl: Some("/TTL"),
    details: |record, json| {
        let is_disabled = json
            .optional_text("/Status")
            .is_some_and(|status| status.eq_ignore_ascii_case("disable"));
        record.on_line(json.optional_text("/Line"), "default").disabled_if(is_disabled)
    },
    ..RecordPointers::DEFAULT
};

fn action(name: &str) -> ApiRequest {
    ApiRequest::new(Method::POST, "/")
        .with_header("x-acs-action", name)
        .with_header("x-acs-version", "2015-01-09")
}

fn authorize(account: &ProviderAccount, request: &mut ApiRequest, signing: &SigningContext<'_>) {
    if let Some(token) = account.find_value("security_token") {
        request.header("x-acs-security-token", token);
    }
    let key = (account.value("access_key_id"), account.value("access_key_secret"));
    acs3::sign(request, signing, key, &nonce());
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let by_status = ApiRefusal::from_status(response)?;
    let Some(code) = response.optional_text("/Code") else { return Some(by_status) };
    let starts = |words: &[&str]| words.iter().any(|word| code.starts_with(word));
    let class = if starts(&["InvalidDomainName.NoExist", "IncorrectDomainUser"]) {
        FaultClass::NoSuchZone
    } else if starts(&["DomainRecordNotBelongToUser", "InvalidRecordId", "InvalidRR.NoExist"]) {
        FaultClass::NoSuchName
    } else if starts(&["DomainRecordDuplicate"]) {
        FaultClass::Unconfirmed
    } else if starts(&["Throttling"]) {
        FaultClass::RateLimited
    } else if starts(&[
        "InvalidAccessKey",
        "InvalidSecurityToken",
        "Signature",
        "IncompleteSignature",
        "Forbidden",
        "NoPermission",
        "InvalidTimeStamp",
        "MissingSecurityToken",
    ]) {
        FaultClass::Denied
    } else if starts(&["ServiceUnavailable", "InternalError"]) {
        FaultClass::Unavailable
    } else {
        by_status.class
    };
    let output = response.text_or_empty("/Message");
    let refusal = ApiRefusal::new(class, output).with_code(code);
    Some(if code == "LastOperationNotFinished" { refusal.of_busy_zone() } else { refusal })
}

fn records_request(query: &RecordQuery<'_>) -> ApiRequest {
    action("DescribeSubDomainRecords")
        .query("DomainName", &query.zone.id)
        .query("SubDomain", format!("{}.{}", query.relative_name("@"), query.zone.id))
        .query("Type", query.key.rtype)
        .paged(PAGES, query.page)
}

fn with_record(request: ApiRequest, new: &NewRecord<'_>) -> ApiRequest {
    request
        .query("RR", new.relative_name("@"))
        .query("Type", new.rtype())
        .query("Value", new.value)
        .query("TTL", new.ttl_text())
}
