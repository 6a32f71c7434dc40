//! Reads the names that Kubernetes objects request.

use crate::discovery::{items, labels};
use serde_json::Value;

/// A kind of objects.
#[derive(Debug)]
pub(super) struct ObjectKind {
    /// The kind in messages.
    pub(super) title: &'static str,
    /// The name of the list.
    pub(super) plural: &'static str,
    /// The path of the list for all namespaces, in each version of the API. The first one that
    /// exists is used.
    pub(super) paths: &'static [&'static str],
    /// The types of objects that can be reached from outside. Empty if the kind has no types.
    types: &'static [&'static str],
    /// The protocols of the listeners that can accept a route. Empty for other kinds.
    pub(super) protocols: &'static [&'static str],
}

/// The kinds of objects that get records.
pub(super) const KINDS: &[ObjectKind] = &[
    ObjectKind {
        title: "GRPCRoute",
        plural: "grpcroutes",
        paths: &["/apis/gateway.networking.k8s.io/v1/grpcroutes"],
        types: &[],
        protocols: &["HTTP", "HTTPS"],
    },
    ObjectKind {
        title: "HTTPRoute",
        plural: "httproutes",
        paths: &["/apis/gateway.networking.k8s.io/v1/httproutes"],
        types: &[],
        protocols: &["HTTP", "HTTPS"],
    },
    ObjectKind {
        title: "Ingress",
        plural: "ingresses",
        paths: &["/apis/networking.k8s.io/v1/ingresses"],
        types: &[],
        protocols: &[],
    },
    ObjectKind {
        title: "Service",
        plural: "services",
        paths: &["/api/v1/services"],
        types: &["LoadBalancer", "NodePort"],
        protocols: &[],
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
        protocols: &["TLS"],
    },
];

/// The Gateways, which only get records through their routes.
pub(super) const GATEWAYS: ObjectKind = ObjectKind {
    title: "Gateway",
    plural: "gateways",
    paths: &["/apis/gateway.networking.k8s.io/v1/gateways"],
    types: &[],
    protocols: &[],
};

/// The parts of an object that matter for names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ClusterObject {
    /// The object in messages.
    pub(super) title: String,
    pub(super) namespace: String,
    /// The annotations of Dynflare and external-dns.
    pub(super) annotations: Vec<(String, String)>,
    /// The hosts of an Ingress or a route.
    pub(super) hosts: Vec<String>,
    /// The references to the parents that have accepted a route. `None` if the object has no
    /// parents.
    pub(super) parents: Option<Vec<Value>>,
    /// The listeners of a Gateway.
    pub(super) listeners: Vec<Value>,
}

/// The namespace and the name of an object.
pub(super) fn key(object: &Value) -> String {
    let text = |key: &str| object["metadata"][key].as_str().unwrap_or_default();
    format!("{}/{}", text("namespace"), text("name"))
}

impl ObjectKind {
    pub(super) fn is_route(&self) -> bool {
        !self.protocols.is_empty()
    }

    /// Reads an object. `None` if no name depends on it.
    pub(super) fn read(&self, object: &Value) -> Option<ClusterObject> {
        let (metadata, spec) = (&object["metadata"], &object["spec"]);
        if !self.types.is_empty()
            && !self.types.iter().any(|object_type| spec["type"] == *object_type)
        {
            return None;
        }
        let annotations = metadata["annotations"].as_object().into_iter().flatten();
        let annotations = annotations.filter(|(key, _)| labels::is_relevant(key));
        let rules = items(&spec["rules"]).map(|rule| &rule["host"]);
        let certificates = items(&spec["tls"]).flat_map(|tls| items(&tls["hosts"]));
        let hosts =
            items(&spec["hostnames"]).chain(rules).chain(certificates).filter_map(Value::as_str);
        let is_accepted =
            |condition: &Value| condition["type"] == "Accepted" && condition["status"] == "True";
        let accepted = items(&object["status"]["parents"])
            .filter(|parent| items(&parent["conditions"]).any(is_accepted));
        let object = ClusterObject {
            title: format!("{} {}", self.title, key(object)),
            namespace: metadata["namespace"].as_str().unwrap_or_default().to_owned(),
            annotations: annotations
                .filter_map(|(key, value)| Some((key.clone(), value.as_str()?.to_owned())))
                .collect(),
            hosts: hosts.filter(|host| !host.is_empty()).map(str::to_owned).collect(),
            parents: spec
                .get("parentRefs")
                .map(|_| accepted.map(|parent| parent["parentRef"].clone()).collect()),
            listeners: items(&spec["listeners"]).cloned().collect(),
        };
        let has_names = !object.annotations.is_empty() || !object.hosts.is_empty();
        (has_names || self.is_route() || !object.listeners.is_empty()).then_some(object)
    }
}
