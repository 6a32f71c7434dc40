//! `DNSEndpoint` resources for an external-dns in the cluster
//! (<https://kubernetes-sigs.github.io/external-dns/latest/docs/sources/crd/>), written with
//! server-side apply (<https://kubernetes.io/docs/reference/using-api/server-side-apply/>).
//!
//! Each resource contains one RRset. The API replaces the list of endpoints as a whole, so several
//! RRsets in one resource could only be written together. Deleting an RRset deletes its resource.
//! The resource is called `dynflare.TYPE.NAME`, with `wildcard` instead of `*` and `x--` instead of
//! `_`, which are not allowed in names of resources. Writes do not use `force`: if another manager
//! owns the endpoints, the API rejects the request.
//!
//! Reading returns the content of the resource, not what external-dns has published.

use crate::rest::api::webhook::{TYPES, endpoint, read_endpoints};
use crate::rest::prelude::*;

const INFO: ProviderInfo = ProviderInfo {
    id: "externaldns",
    name: "external-dns (DNSEndpoint resources)",
    types: TYPES,
    capabilities: ProviderCapabilities::NAMED_ZONES,
    docs: "https://kubernetes-sigs.github.io/external-dns/latest/docs/sources/crd/",
    fields: &[
        AccountField::plain(
            "ca_file",
            "a PEM file with the CA certificate of the API server (default in a cluster: from the \
             service account)",
        )
        .optional(),
        AccountField::plain(
            "namespace",
            "the namespace of the resources (default: `default`, in a cluster the service \
             account's namespace)",
        )
        .optional(),
        AccountField::plain(
            "server",
            "the URL of the API server (default in a cluster: its own API server)",
        )
        .optional(),
        AccountField::secret(
            "token",
            "a token with permission to get, create, patch and delete \
             dnsendpoints.externaldns.k8s.io (default in a cluster: from the service account)",
        ),
    ],
    is_kubernetes_api: true,
    evidence: ProviderTestEvidence::Schema("external-dns' CustomResourceDefinition"),
    ..ProviderInfo::DEFAULT
};

pub(super) const ROW: RestProvider = RestProvider {
    info: &INFO,
    base: "https://kubernetes.default.svc",
    api: RestApi {
        host_names: HostNameFormat::TrailingDotInSrv,
        base_url: |account| account.find_value("server").map(str::to_owned),
        settings_error,
        auth: ApiAuth::Custom(|account, request, _| {
            request.header("accept", "application/json");
            request.bearer(account.value("token"));
        }),
        refusal,
        ..RestApi::DEFAULT
    },
    zones: None,
    list_records: |query| ApiRequest::get(path(query)),
    read_records: RecordListReader::CustomIfFound(read_records),
    writes: ApiWrites::RrSets {
        replace: replace_request,
        delete: |set| {
            let preconditions =
                set.first().map_or(Value::Null, |item| item.json["metadata"].clone());
            let body = json!({
                "kind": "DeleteOptions", "apiVersion": "v1", "preconditions": preconditions
            });
            ApiRequest::delete(path(set)).json(body)
        },
    },
};

/// The field manager for server-side apply.
const MANAGER: &str = "dynflare";

/// The name of the resource for an RRset.
fn resource(key: &RrSetKey) -> String {
    let name = key.name.as_str().replace('*', "wildcard").replace('_', "x--");
    format!("dynflare.{}.{name}", key.rtype.as_str().to_ascii_lowercase())
}

fn path(query: &RecordQuery<'_>) -> String {
    let namespace = query.account.find_value("namespace").unwrap_or("default");
    format!(
        "/apis/externaldns.k8s.io/v1alpha1/namespaces/{namespace}/dnsendpoints/{}",
        resource(query.key)
    )
}

fn settings_error(account: &ProviderAccount) -> Option<String> {
    let namespace = account.find_value("namespace")?;
    let fits = |b: u8| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'-';
    let is_valid = !namespace.is_empty() && namespace.len() <= 63 && namespace.bytes().all(fits);
    (!is_valid).then(|| {
        "`namespace` is not a valid namespace name: use lower-case letters, digits and `-`"
            .to_owned()
    })
}

fn refusal(response: &ApiResponse) -> Option<ApiRefusal> {
    let refusal = ApiRefusal::from_status(response)?;
    let reason = response.text_or_empty("/reason");
    let causes = response.items_or_empty("/details/causes");
    let managed = causes.iter().any(|cause| cause["reason"] == "FieldManagerConflict");
    // The resource has changed since it was read.
    let is_outdated = response.status == 409 && !managed;
    let class = if is_outdated { FaultClass::Unconfirmed } else { refusal.class };
    let refusal = refusal.with_class(class).with_code(reason);
    // The response for a missing resource contains its name. If the cluster does not know the
    // resource type, it does not.
    let missing = |hint| refusal.clone().with_class(FaultClass::Invalid).with_hint(hint);
    let kind = response.optional_text("/details/kind");
    Some(match (response.status, response.optional_text("/details/name")) {
        (404, None) => missing(
            "install external-dns' CustomResourceDefinition: the cluster has no DNSEndpoint \
             resources",
        ),
        (404, Some(_)) if kind == Some("namespaces") => {
            missing("create the namespace, or correct `namespace`")
        }
        _ => refusal,
    })
}

fn read_records(query: &RecordQuery<'_>, response: &ApiResponse) -> ListResult<ApiRecord> {
    let metadata = json!({
        "uid": response.text("/metadata/uid")?,
        "resourceVersion": response.text("/metadata/resourceVersion")?,
    });
    let records = read_endpoints(query, response.items_or_empty("/spec/endpoints"))?;
    let with_metadata = |record: ApiRecord| ApiRecord {
        json: json!({ "metadata": metadata, "endpoint": record.json }),
        ..record
    };
    Ok(records.into_iter().map(with_metadata).collect())
}

fn replace_request(set: &NewRrSet<'_>) -> ApiRequest {
    let mut metadata = json!({
        "name": resource(set.key),
        "labels": { "app.kubernetes.io/managed-by": MANAGER },
    });
    if let Some(item) = set.first() {
        metadata["resourceVersion"] = item.json["metadata"]["resourceVersion"].clone();
    }
    let body = json!({
        "apiVersion": "externaldns.k8s.io/v1alpha1",
        "kind": "DNSEndpoint",
        "metadata": metadata,
        "spec": { "endpoints": [endpoint(set, set.first().map(|item| &item.json["endpoint"]))] },
    });
    // JSON is valid YAML.
    ApiRequest::patch(path(set), Value::Null)
        .body(RequestBody::Text("application/apply-patch+yaml", body.to_string()))
        .query("fieldManager", MANAGER)
        .query("fieldValidation", "Strict")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_rrset_has_its_own_valid_resource_name() {
        for (name, rtype, expected) in [
            ("home.example.org", RecordType::Aaaa, "dynflare.aaaa.home.example.org"),
            ("*.example.org", RecordType::A, "dynflare.a.wildcard.example.org"),
            ("_spf.example.org", RecordType::Txt, "dynflare.txt.x--spf.example.org"),
        ] {
            let key = RrSetKey { name: DomainName::parse(name).expect("a name"), rtype };
            assert_eq!(resource(&key), expected);
        }
    }
}
