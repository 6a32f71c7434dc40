//! Tests of routes whose Gateways cannot be read.

use super::*;
use serde_json::json;

/// The apps of an accepted route after these states of the Gateways. `None` if they are unknown.
fn apps_after(gateway_states: impl IntoIterator<Item = KindState>) -> Option<Vec<App>> {
    let parent = json!({ "name": "public" });
    let conditions = json!([{ "type": "Accepted", "status": "True" }]);
    let route = json!({
        "metadata": { "namespace": "web", "name": "shop" },
        "spec": { "hostnames": ["shop.example.org"], "parentRefs": [parent] },
        "status": { "parents": [{ "parentRef": parent, "conditions": conditions }] },
    });
    let kind = KINDS.iter().find(|kind| kind.title == "HTTPRoute").expect("a kind");
    let routes =
        ClusterObjects::from([(objects::key(&route), kind.read(&route).expect("a route"))]);

    let mut states: KindStates =
        KINDS.iter().map(|kind| (kind.plural, KindState::Missing)).collect();
    states.insert(kind.plural, KindState::Known(routes));
    let (sender, states) = watch::channel(states);
    let mut cluster = Kubernetes { states, has_read_gateways: false, _tasks: JoinSet::new() };

    let mut groups = Vec::new();
    for state in gateway_states {
        sender.send_modify(|states| drop(states.insert(GATEWAYS.plural, state)));
        groups = cluster.groups().expect("all kinds were read").unwrap_or_default();
    }

    groups.into_iter().find(|group| group.part == kind.plural).map(|group| group.apps)
}

#[test]
fn a_route_gets_its_own_hosts_if_the_role_has_no_gateways() {
    let apps = apps_after([KindState::Forbidden(String::new())]).expect("the routes are known");

    let names: Vec<&String> = apps.iter().flat_map(|app| &app.names).collect();
    assert_eq!(names, ["shop.example.org"]);
    assert!(apps.iter().all(|app| app.obstacle.is_none()));
}

#[test]
fn routes_are_unknown_if_the_gateways_fail_or_the_permission_is_lost() {
    assert_eq!(apps_after([KindState::Unreadable(String::new())]), None);

    let lost_permission =
        [KindState::Known(ClusterObjects::new()), KindState::Forbidden(String::new())];
    assert_eq!(apps_after(lost_permission), None);
}
