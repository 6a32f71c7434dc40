//! Reads the names that Kubernetes objects request.

use crate::discovery::{Service, labels};
use serde_json::Value;

/// A kind of objects.
#[derive(Debug)]
pub(super) struct ObjectKind {
    /// The kind in messages.
    title: &'static str,
    /// The name of the list.
    pub(super) plural: &'static str,
    /// The path of the list for all namespaces, in each version of the API. The first one that exists is used.
    pub(super) paths: &'static [&'static str],
    /// The types of objects that can be reached from outside. Empty if the kind has no types.
    types: &'static [&'static str],
    /// The hosts in the specification of an object.
    hosts: fn(&Value) -> Vec<String>,
}

/// The kinds of objects that get records.
pub(super) const KINDS: &[ObjectKind] = &[
    ObjectKind {
        title: "GRPCRoute",
        plural: "grpcroutes",
        paths: &["/apis/gateway.networking.k8s.io/v1/grpcroutes"],
        types: &[],
        hosts: route_hosts,
    },
    ObjectKind {
        title: "HTTPRoute",
        plural: "httproutes",
        paths: &["/apis/gateway.networking.k8s.io/v1/httproutes"],
        types: &[],
        hosts: route_hosts,
    },
    ObjectKind {
        title: "Ingress",
        plural: "ingresses",
        paths: &["/apis/networking.k8s.io/v1/ingresses"],
        types: &[],
        hosts: |object| {
            let spec = &object["spec"];
            let rules = items(&spec["rules"]).map(|rule| &rule["host"]);
            let certificates = items(&spec["tls"]).flat_map(|tls| items(&tls["hosts"]));
            texts(rules.chain(certificates))
        },
    },
    ObjectKind {
        title: "Service",
        plural: "services",
        paths: &["/api/v1/services"],
        types: &["LoadBalancer", "NodePort"],
        hosts: |_| Vec::new(),
    },
    ObjectKind {
        title: "TLSRoute",
        plural: "tlsroutes",
        paths: &[
            "/apis/gateway.networking.k8s.io/v1/tlsroutes",
            "/apis/gateway.networking.k8s.io/v1alpha3/tlsroutes",
            "/apis/gateway.networking.k8s.io/v1alpha2/tlsroutes",
        ],
        types: &[],
        hosts: route_hosts,
    },
];

fn route_hosts(object: &Value) -> Vec<String> {
    texts(items(&object["spec"]["hostnames"]))
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The texts without empty ones and duplicates.
fn texts<'v>(values: impl Iterator<Item = &'v Value>) -> Vec<String> {
    let mut texts: Vec<String> = Vec::new();
    for text in values.filter_map(Value::as_str).filter(|text| !text.is_empty()) {
        if !texts.iter().any(|known| known == text) {
            texts.push(text.to_owned());
        }
    }
    texts
}

/// The namespace and the name of an object.
pub(super) fn key(object: &Value) -> String {
    let text = |key: &str| object["metadata"][key].as_str().unwrap_or_default();
    format!("{}/{}", text("namespace"), text("name"))
}

impl ObjectKind {
    /// The names that an object requests, with its annotations and its hosts.
    pub(super) fn services(&self, object: &Value) -> Vec<Service> {
        let object_type = object["spec"]["type"].as_str().unwrap_or_default();
        if !self.types.is_empty() && !self.types.contains(&object_type) {
            return Vec::new();
        }
        let annotations = object["metadata"]["annotations"].as_object().into_iter().flatten();
        let annotations = annotations.filter_map(|(key, value)| Some((key.as_str(), value.as_str()?)));
        labels::read_object(&format!("{} {}", self.title, key(object)), annotations, (self.hosts)(object))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// The names that an object of this kind requests.
    fn names(title: &str, spec: &Value, annotations: &Value) -> Vec<String> {
        let metadata = json!({ "namespace": "web", "name": "blog", "annotations": annotations });
        let kind = KINDS.iter().find(|kind| kind.title == title).expect("a kind");
        let services = kind.services(&json!({ "metadata": metadata, "spec": spec }));
        assert!(services.iter().all(|service| service.title == format!("{title} web/blog")), "{services:?}");
        services.into_iter().flat_map(|service| service.names).collect()
    }

    #[test]
    fn reads_the_hosts_of_each_kind_once() {
        let none = json!(null);
        let spec = json!({
            "rules": [{ "host": "a.example.org" }, { "http": {} }],
            "tls": [{ "hosts": ["a.example.org", "b.example.org"] }],
        });
        assert_eq!(names("Ingress", &spec, &none), ["a.example.org", "b.example.org"]);
        let spec = json!({ "hostnames": ["*.example.org"] });
        for kind in ["GRPCRoute", "HTTPRoute", "TLSRoute"] {
            assert_eq!(names(kind, &spec, &none), ["*.example.org"], "{kind}");
        }
        assert!(names("HTTPRoute", &json!({}), &none).is_empty());
    }

    #[test]
    fn only_services_that_can_be_reached_from_outside_get_records() {
        let annotations = json!({ "external-dns.alpha.kubernetes.io/hostname": "a.example.org" });
        let names = |kind: &str| names("Service", &json!({ "type": kind }), &annotations);
        assert_eq!(names("LoadBalancer"), ["a.example.org"]);
        assert_eq!(names("NodePort"), ["a.example.org"]);
        assert!(names("ClusterIP").is_empty() && names("ExternalName").is_empty());
    }
}
