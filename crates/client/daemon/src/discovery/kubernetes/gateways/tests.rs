//! Tests of the names that objects request, alone and through Gateways.

use super::*;
use crate::discovery::kubernetes::objects::{GATEWAYS, KINDS};
use serde_json::json;

const TARGET: &str = "external-dns.kubernetes.io/target";

fn object(name: &str, spec: &Value, annotations: &Value) -> Value {
    json!({
        "metadata": { "namespace": "web", "name": name, "annotations": annotations }, "spec": spec
    })
}

/// The names that an object of this kind requests, with their obstacles. The cluster has the
/// Gateways `public` and `tunnel`.
fn names(title: &str, object: &Value) -> Vec<String> {
    let listeners = json!({ "listeners": [
        { "name": "shop", "port": 443, "protocol": "HTTPS", "hostname": "shop.example.org" },
        { "name": "apps", "port": 443, "protocol": "HTTPS", "hostname": "*.apps.example.org" },
        { "name": "any", "port": 80, "protocol": "HTTP" },
        { "name": "db", "port": 5432, "protocol": "TLS", "hostname": "db.example.org" },
    ] });
    let gateways = [("public", json!({})), ("tunnel", json!({ TARGET: "t.example.net" }))].map(
        |(name, annotations)| {
            (
                format!("web/{name}"),
                GATEWAYS.read(&self::object(name, &listeners, &annotations)).expect("a Gateway"),
            )
        },
    );
    let (gateways, kind) =
        (gateways.into(), KINDS.iter().find(|kind| kind.title == title).expect("a kind"));
    let mut names = Vec::new();
    for app in kind.read(object).iter().flat_map(|object| apps(kind, object, Some(&gateways))) {
        assert_eq!(app.title, format!("{title} web/blog"));
        names.extend(app.names.iter().map(|name| match &app.obstacle {
            None => name.clone(),
            Some(AppObstacle::Inactive(_)) => format!("{name} is inactive"),
            Some(AppObstacle::Target(target)) => format!("{name} leads to {target}"),
        }));
    }
    names.sort();
    names.dedup();
    names
}

/// A route with one parent. `accepted` is the status of its condition.
fn route(hosts: &[&str], parent: &Value, accepted: &str) -> Value {
    let mut route =
        object("blog", &json!({ "hostnames": hosts, "parentRefs": [parent] }), &json!({}));
    let conditions = json!(
        [{ "type": "ResolvedRefs", "status": "True" }, { "type": "Accepted", "status": accepted }]
    );
    route["status"] = json!({ "parents": [{ "parentRef": parent, "conditions": conditions }] });
    route
}

#[test]
fn an_ingress_has_the_hosts_of_its_rules_and_certificates() {
    let spec = json!({
        "rules": [{ "host": "a.example.org" }, { "http": {} }],
        "tls": [{ "hosts": ["a.example.org", "b.example.org"] }],
    });
    assert_eq!(
        names("Ingress", &object("blog", &spec, &json!(null))),
        ["a.example.org", "b.example.org"]
    );
}

#[test]
fn only_apps_that_can_be_reached_from_outside_get_records() {
    let annotations = json!({ "external-dns.kubernetes.io/hostname": "a.example.org" });
    let names =
        |kind: &str| names("Service", &object("blog", &json!({ "type": kind }), &annotations));
    assert_eq!(names("LoadBalancer"), ["a.example.org"]);
    assert_eq!(names("NodePort"), ["a.example.org"]);
    assert!(names("ClusterIP").is_empty() && names("ExternalName").is_empty());
}

#[test]
fn a_route_has_the_hosts_that_its_listeners_accept() {
    let section = |name: &str| json!({ "name": "public", "sectionName": name });
    let (all, none): (_, &[&str]) = (json!({ "name": "public" }), &[]);
    for (kind, hosts, parent, expected) in [
        ("HTTPRoute", &["a.example.org"][..], all.clone(), &["a.example.org"][..]),
        ("HTTPRoute", none, all.clone(), &["*.apps.example.org", "shop.example.org"]),
        ("TLSRoute", none, all, &["db.example.org"]),
        ("GRPCRoute", none, section("shop"), &["shop.example.org"]),
        ("HTTPRoute", none, json!({ "name": "public", "port": 80 }), none),
        ("HTTPRoute", &["*.example.org"], section("shop"), &["shop.example.org"]),
        (
            "HTTPRoute",
            &["a.apps.example.org", "apps.example.org"],
            section("apps"),
            &["a.apps.example.org"],
        ),
    ] {
        assert_eq!(
            names(kind, &route(hosts, &parent, "True")),
            expected,
            "{kind} {hosts:?} {parent}"
        );
    }
}

#[test]
fn a_route_is_inactive_until_a_gateway_has_accepted_it() {
    for (parent, accepted) in [
        (json!({ "name": "public" }), "False"),
        (json!({ "name": "public" }), "Unknown"),
        (json!({ "name": "public", "namespace": "other" }), "True"),
        (json!({ "name": "public", "kind": "Service" }), "True"),
    ] {
        let found = names("HTTPRoute", &route(&["a.example.org"], &parent, accepted));
        assert_eq!(found, ["a.example.org is inactive"], "{parent} {accepted}");
    }
}

#[test]
fn a_route_has_the_target_of_its_gateway_unless_it_has_an_empty_one() {
    let mut route = route(&["a.example.org"], &json!({ "name": "tunnel" }), "True");
    assert_eq!(names("HTTPRoute", &route), ["a.example.org leads to t.example.net"]);
    route["metadata"]["annotations"][TARGET] = json!("");
    assert_eq!(names("HTTPRoute", &route), ["a.example.org"]);
}
