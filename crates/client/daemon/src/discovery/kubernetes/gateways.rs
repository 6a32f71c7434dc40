//! Turns objects into apps. A route of the Gateway API only works through the Gateways that have
//! accepted it, and these decide its names and its target
//! (<https://gateway-api.sigs.k8s.io/reference/spec/>, `Listener` and `ParentReference`).

use crate::discovery::kubernetes::ClusterObjects;
use crate::discovery::kubernetes::objects::{ClusterObject, ObjectKind};
use crate::discovery::{App, AppObstacle, labels};
use serde_json::Value;

#[cfg(test)]
mod tests;

/// The host of a listener or a route that has none.
const ANY_HOST: &str = "*";

/// The names that an object requests. `gateways` is `None` if the cluster does not have this kind.
pub(super) fn apps(
    kind: &ObjectKind,
    object: &ClusterObject,
    gateways: Option<&ClusterObjects>,
) -> Vec<App> {
    // Without this kind and without parents, nothing restricts a route.
    if !kind.is_route() || (gateways.is_none() && object.parents.is_none()) {
        return read(object, None, object.hosts.clone());
    }
    let through = |parent: &Value| {
        let namespace = parent["namespace"].as_str().unwrap_or(&object.namespace);
        let is_gateway = parent["kind"].as_str().is_none_or(|kind| kind == "Gateway");
        let gateway = gateways?
            .get(&format!("{namespace}/{}", parent["name"].as_str()?))
            .filter(|_| is_gateway)?;
        let listeners =
            gateway.listeners.iter().filter(|listener| is_selected(listener, parent, kind));
        let hosts = listeners.flat_map(|listener| common_hosts(listener, &object.hosts));
        Some(read(object, Some(gateway), hosts.collect()))
    };
    let accepted: Vec<Vec<App>> = object.parents.iter().flatten().filter_map(through).collect();
    if !accepted.is_empty() {
        return accepted.concat();
    }
    let mut apps = read(object, None, object.hosts.clone());
    for app in &mut apps {
        app.obstacle.get_or_insert(AppObstacle::Inactive("no Gateway has accepted the route"));
    }
    apps
}

/// The names that a route requests if its Gateways must not be read. Its status still shows whether
/// one has accepted it.
pub(super) fn own_apps(kind: &ObjectKind, route: &ClusterObject) -> Vec<App> {
    let is_accepted = route.parents.as_ref().is_some_and(|parents| !parents.is_empty());
    if is_accepted { read(route, None, route.hosts.clone()) } else { apps(kind, route, None) }
}

/// Reads the annotations of an object. Its own target replaces that of the Gateway.
fn read(object: &ClusterObject, gateway: Option<&ClusterObject>, hosts: Vec<String>) -> Vec<App> {
    let inherited = gateway.into_iter().flat_map(|gateway| &gateway.annotations);
    let annotations =
        inherited.filter(|(key, _)| key.ends_with("/target")).chain(&object.annotations);
    labels::read_object(
        &object.title,
        annotations.map(|(key, value)| (key.as_str(), value.as_str())),
        hosts,
    )
}

/// Whether a route's reference to a Gateway includes this listener.
fn is_selected(listener: &Value, parent: &Value, kind: &ObjectKind) -> bool {
    let matches = |key: &str, of_listener: &str| {
        parent[key].is_null() || parent[key] == listener[of_listener]
    };
    matches("sectionName", "name")
        && matches("port", "port")
        && kind.protocols.iter().any(|protocol| listener["protocol"] == *protocol)
}

/// The hosts that both a listener and a route accept.
fn common_hosts(listener: &Value, hosts: &[String]) -> Vec<String> {
    let of_listener = listener["hostname"].as_str().unwrap_or(ANY_HOST);
    let includes = |pattern: &str, host: &str| {
        pattern == host || pattern.strip_prefix('*').is_some_and(|suffix| host.ends_with(suffix))
    };
    let hosts = hosts.iter().map(String::as_str).chain(hosts.is_empty().then_some(ANY_HOST));
    let common = hosts.filter_map(|host| {
        if includes(of_listener, host) {
            Some(host)
        } else {
            includes(host, of_listener).then_some(of_listener)
        }
    });
    common.filter(|host| *host != ANY_HOST).map(str::to_owned).collect()
}
