//! Cloudflare features other than DNS records that contain addresses, tested with a fake server
//! based on the API's documentation.

use crate::custom_providers::{key, name};
use dynflare_core::Timestamp;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_core::plan::RrSetReplacement;
use dynflare_core::record::RecordType::{A, Aaaa};
use dynflare_core::record::RrSetKey;
use dynflare_net::secret::Secret;
use dynflare_net::{Network, NetworkSettings};
use dynflare_provider::{
    Adapter, ProviderAccount, ProviderZone, RequestBudgets, RrSetAdapter, rest,
};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::body::Bytes;
use hyper::{Request, Response};
use serde_json::{Value, json};
use std::sync::{Arc, Mutex};

const ACCOUNT: &str = "023e105f4ecef8ad9ca31a8372d0c353";
const TOKEN: &str = "s3cr3t-token";

/// The state of a fake account. List operations complete only after they have been queried often
/// enough.
struct Cloudflare {
    items: Vec<Value>,
    /// The current operation, and how many more queries it takes to complete.
    operation: Option<(usize, Operation)>,
    fails: bool,
    things: Value,
    asked: Vec<String>,
    next: usize,
}

enum Operation {
    Add(Vec<Value>),
    Remove(Vec<String>),
}

fn good(result: &Value) -> Response<Bytes> {
    reply(
        200,
        json!({ "success": true, "errors": [], "messages": [], "result": result }).to_string(),
    )
}

fn bad(status: u16, code: u32, message: &str) -> Response<Bytes> {
    let errors = json!([{ "code": code, "message": message }]);
    reply(
        status,
        json!({ "success": false, "errors": errors, "messages": [], "result": null }).to_string(),
    )
}

impl Cloudflare {
    fn answer(&mut self, request: &Request<Bytes>) -> Response<Bytes> {
        let path = request.uri().path().to_owned();
        let body: Value = serde_json::from_slice(request.body()).unwrap_or_default();
        self.asked.push(format!("{} {path} {body}", request.method()));
        let bearer = request.headers().get("authorization").and_then(|value| value.to_str().ok());
        if bearer != Some(&format!("Bearer {TOKEN}")) {
            return bad(403, 10_000, "Authentication error");
        }
        let path: Vec<&str> = path.split('/').skip(1).collect();
        let ["accounts", ACCOUNT, path @ ..] = path.as_slice() else {
            return bad(404, 7003, "no route");
        };
        match (request.method().as_str(), path) {
            ("GET", ["rules", "lists"]) => good(&json!([
                { "id": "l1", "name": "blocked", "kind": "ip", "num_items": 0 },
                { "id": "l2", "name": "Office_1", "kind": "ip", "num_items": 2 },
            ])),
            ("GET", ["rules", "lists", "l2", "items"]) => {
                self.page(request.uri().query().unwrap_or_default())
            }
            ("GET", ["rules", "lists", "bulk_operations", id]) => self.operation(id),
            (_, ["rules", "lists", "l2", "items"]) if self.operation.is_some() => {
                bad(429, 10_047, "an outstanding operation is in progress")
            }
            ("POST", ["rules", "lists", "l2", "items"]) => {
                let items = body.as_array().cloned().unwrap_or_default();
                self.begin(Operation::Add(items))
            }
            ("DELETE", ["rules", "lists", "l2", "items"]) => {
                let items = body["items"].as_array().cloned().unwrap_or_default();
                let ids = items
                    .iter()
                    .filter_map(|item| item["id"].as_str().map(str::to_owned))
                    .collect();
                self.begin(Operation::Remove(ids))
            }
            ("GET", [a, b]) => {
                let all = self.things[format!("{a}/{b}")].clone();
                good(&all)
            }
            (method, [a, b, id]) => {
                let all = self.things[format!("{a}/{b}")]
                    .as_array_mut()
                    .expect("the fake API has this kind of resource");
                let Some(thing) = all.iter_mut().find(|thing| thing["id"] == **id) else {
                    return bad(404, 1000, "not found");
                };
                match method {
                    "GET" => {}
                    // PATCH overwrites only the given fields.
                    "PATCH" => {
                        for (key, value) in body.as_object().expect("an object") {
                            thing[key] = value.clone();
                        }
                    }
                    "PUT" => {
                        let mut new = body;
                        // For Access groups, a request contains a boolean and a response a list of
                        // rules.
                        match new.get("is_default") {
                            None => {}
                            Some(Value::Bool(true)) => {
                                new["is_default"] = json!([{ "everyone": {} }]);
                            }
                            Some(Value::Bool(false)) => new["is_default"] = json!([]),
                            Some(_) => return bad(400, 12_130, "is_default must be a boolean"),
                        }
                        new["id"] = thing["id"].clone();
                        *thing = new;
                    }
                    _ => return bad(405, 10_405, "method not allowed"),
                }
                let shown = thing.clone();
                good(&shown)
            }
            _ => bad(404, 7003, "no route"),
        }
    }

    /// A page of two items.
    fn page(&self, query: &str) -> Response<Bytes> {
        let cursor = form_urlencoded::parse(query.as_bytes()).find(|(key, _)| key == "cursor");
        let from: usize = cursor.map_or(0, |(_, value)| value.parse().expect("a valid cursor"));
        let shown: Vec<&Value> = self.items.iter().skip(from).take(2).collect();
        let mut info = json!({ "cursors": {} });
        if from + 2 < self.items.len() {
            info["cursors"]["after"] = json!((from + 2).to_string());
        }
        reply(
            200,
            json!({ "success": true, "errors": [], "result": shown, "result_info": info })
                .to_string(),
        )
    }

    fn begin(&mut self, operation: Operation) -> Response<Bytes> {
        self.operation = Some((2, operation));
        good(&json!({ "operation_id": "op1" }))
    }

    fn operation(&mut self, id: &str) -> Response<Bytes> {
        if id != "op1" {
            return bad(404, 10_000, "no such operation");
        }
        match self.operation.take() {
            Some((left @ 1.., operation)) => {
                let status = if left == 2 { "pending" } else { "running" };
                self.operation = Some((left - 1, operation));
                good(&json!({ "id": "op1", "status": status }))
            }
            Some(_) if self.fails => good(&json!({
                "id": "op1", "status": "failed", "error": "the list is full", "completed": "x"
            })),
            Some((0, Operation::Add(items))) => {
                for mut item in items {
                    self.next += 1;
                    item["id"] = json!(format!("i{}", self.next));
                    self.items.push(item);
                }
                good(&json!({ "id": "op1", "status": "completed" }))
            }
            Some((0, Operation::Remove(ids))) => {
                self.items.retain(|item| !ids.iter().any(|id| item["id"] == id.as_str()));
                good(&json!({ "id": "op1", "status": "completed" }))
            }
            None => good(&json!({ "id": "op1", "status": "completed" })),
        }
    }
}

struct FakeFeatureApi {
    state: Arc<Mutex<Cloudflare>>,
    adapter: Arc<dyn RrSetAdapter>,
    _server: TestHttpServer,
}

async fn world(provider: &'static str, more: &[(&'static str, &str)]) -> FakeFeatureApi {
    let items = vec![
        json!({ "id": "i1", "ip": "198.51.100.0/24", "comment": "dynflare" }),
        json!({ "id": "i2", "ip": "203.0.113.9", "comment": "somebody's" }),
        json!({ "id": "i3", "ip": "203.0.113.5/32", "comment": "dynflare" }),
        json!({ "id": "i4", "ip": "192.0.2.1" }),
        json!({ "id": "i5", "ip": "2001:db8:1::/64", "comment": "dynflare" }),
    ];
    let things = json!({
        "load_balancers/pools": [
            { "id": "p1", "name": "Edge", "enabled": true, "monitor": "m1", "origins": [
                {
                    "name": "home", "address": "203.0.113.5", "weight": 0.5,
                    "header": { "Host": ["example.org"] }
                },
                { "name": "away", "address": "origin.example.org", "weight": 1 },
            ] },
        ],
        "gateway/locations": [
            { "id": "g1", "name": "My Office", "client_default": true, "ecs_support": false,
              "ip": "2001:db8::53",
              "max_ttl": { "mode": "override", "ttl_secs": 60 }, "future_setting": 1,
              "networks": [{ "network": "203.0.113.5/32" }, { "network": "198.51.100.0/24" }] },
        ],
        "access/groups": [
            { "id": "a1", "name": "admins", "exclude": [], "is_default": [{ "everyone": {} }],
              "require": [{ "email_domain": { "domain": "example.org" } }],
              "include": [
                  { "email": { "email": "a@example.org" } }, { "ip": { "ip": "198.51.100.0/24" } }
              ] },
        ],
    });
    let state =
        Cloudflare { items, operation: None, fails: false, things, asked: Vec::new(), next: 100 };
    let state = Arc::new(Mutex::new(state));
    let shared = Arc::clone(&state);
    let server = TestHttpServer::http(handler(move |request| {
        let state = Arc::clone(&shared);
        async move { state.lock().expect("the mutex is not poisoned").answer(&request) }
    }))
    .await;
    let given = [("account_id", ACCOUNT), ("token", TOKEN)].into_iter().chain(more.iter().copied());
    let fields = given.map(|(key, value)| (key, Secret::new(value))).collect();
    let info = rest::find(provider).expect("a REST provider").info;
    let account = ProviderAccount {
        provider: info,
        base: Some(server.base().parse().expect("a base")),
        fields,
    };
    let network = Network::new(NetworkSettings::default());
    let adapter = rest::open(&account, &network, &RequestBudgets::new(), || {
        Timestamp::from_secs(1_780_000_000)
    });
    let Some(Adapter::RrSets(adapter)) = adapter else {
        panic!("{provider} is not a REST provider")
    };
    FakeFeatureApi { state, adapter, _server: server }
}

impl FakeFeatureApi {
    async fn zone(&self, text: &str) -> ProviderZone {
        self.adapter.find_zone(Some(&name(text)), &name(text)).await.expect("the zone exists")
    }

    async fn put(&self, zone: &str, key: &RrSetKey, values: &[&str]) -> Result<(), Fault> {
        let zone = self.zone(zone).await;
        let expect = self.adapter.get(&zone, key).await?;
        let values = values.iter().map(|value| (*value).to_owned()).collect();
        self.adapter.replace(&zone, &RrSetReplacement { expect, values, ttl: 300 }).await
    }

    async fn values(&self, zone: &str, key: &RrSetKey) -> Vec<String> {
        let zone = self.zone(zone).await;
        self.adapter.get(&zone, key).await.expect("the RRset can be read").values
    }

    fn ips(&self) -> Vec<String> {
        let state = self.state.lock().expect("the mutex is not poisoned");
        state.items.iter().filter_map(|item| item["ip"].as_str().map(str::to_owned)).collect()
    }
}

#[dynflare_testkit::test(start_paused)]
async fn adds_the_new_address_to_a_list_before_deleting_the_old_one_and_keeps_other_items() {
    let world = world("cloudflare-list", &[]).await;
    let key = key("office_1", A);
    assert_eq!(world.values("office_1", &key).await, ["203.0.113.5"]);
    world.put("office_1", &key, &["203.0.113.7"]).await.expect("the value is replaced");
    assert_eq!(
        world.ips(),
        ["198.51.100.0/24", "203.0.113.9", "192.0.2.1", "2001:db8:1::/64", "203.0.113.7"]
    );
    let state = world.state.lock().expect("the mutex is not poisoned");
    assert_eq!(state.items[4]["comment"], "dynflare");
    let writes: Vec<&str> =
        state.asked.iter().filter(|line| !line.starts_with("GET")).map(|line| &line[..6]).collect();
    assert_eq!(writes, ["POST /", "DELETE"]);
    assert!(state.operation.is_none(), "the adapter waits for both operations");
}

#[dynflare_testkit::test(start_paused)]
async fn neither_takes_over_nor_deletes_an_unmanaged_list_item() {
    let world = world("cloudflare-list", &[]).await;
    let key = key("office_1", A);
    let before = world.state.lock().expect("the mutex is not poisoned").items.clone();
    for theirs in ["203.0.113.9", "192.0.2.1"] {
        let fault =
            world.put("office_1", &key, &[theirs]).await.expect_err("the item is not managed");
        assert_eq!(fault.class, FaultClass::Invalid, "{fault}");
        assert!(fault.what.contains("in an entry that Dynflare does not manage"), "{fault}");
        assert_eq!(
            world.values("office_1", &key).await,
            ["203.0.113.5"],
            "the managed item is unchanged"
        );
    }
    assert_eq!(world.state.lock().expect("the mutex is not poisoned").items, before);
    world.put("office_1", &key, &[]).await.expect("the managed item is deleted");
    assert_eq!(world.ips(), ["198.51.100.0/24", "203.0.113.9", "192.0.2.1", "2001:db8:1::/64"]);
}

#[dynflare_testkit::test(start_paused)]
async fn reports_a_failed_list_operation_and_loses_no_item() {
    let world = world("cloudflare-list", &[]).await;
    world.state.lock().expect("the mutex is not poisoned").fails = true;
    let fault = world
        .put("office_1", &key("office_1", A), &["203.0.113.7"])
        .await
        .expect_err("the request fails");
    assert_eq!(fault.class, FaultClass::Unconfirmed, "{fault}");
    assert!(fault.to_string().contains("the list is full"), "{fault}");
    assert!(world.ips().contains(&"203.0.113.5/32".to_owned()));
}

#[dynflare_testkit::test(start_paused)]
async fn a_list_can_contain_prefixes_of_a_configured_length() {
    let world = world("cloudflare-list", &[("ipv6_prefix", "64")]).await;
    let key = key("office_1", Aaaa);
    assert_eq!(world.values("office_1", &key).await, ["2001:db8:1::"]);
    world.put("office_1", &key, &["2001:db8:2::"]).await.expect("the value is replaced");
    assert!(world.ips().contains(&"2001:db8:2::/64".to_owned()), "{:?}", world.ips());
    assert_eq!(world.values("office_1", &key).await, ["2001:db8:2::"]);
    let fault = world
        .put("office_1", &key, &["2001:db8:2::7"])
        .await
        .expect_err("the address is not a network address");
    assert!(fault.to_string().contains("add `?host_id=::&prefix_len=64` to the record"), "{fault}");
    assert_eq!(fault.class, FaultClass::Invalid);
}

#[test]
fn the_shortest_prefix_in_a_list_has_12_bits() {
    let error = |length: &str| {
        let fields = [("account_id", ACCOUNT), ("ipv6_prefix", length)]
            .map(|(key, value)| (key, Secret::new(value)));
        let provider = rest::find("cloudflare-list").expect("a REST provider").info;
        rest::find_settings_error(&ProviderAccount { provider, base: None, fields: fields.into() })
    };
    assert_eq!(error("11").as_deref(), Some("`ipv6_prefix` must be a number from 12 to 128"));
    assert_eq!(error("12"), None);
}

#[dynflare_testkit::test]
async fn changes_the_address_of_a_pool_origin_and_nothing_else() {
    let world = world("cloudflare-pool", &[]).await;
    let home = key("home.edge", A);
    assert_eq!(world.values("edge", &home).await, ["203.0.113.5"]);
    world.put("edge", &home, &["203.0.113.7"]).await.expect("the value is replaced");
    {
        let state = world.state.lock().expect("the mutex is not poisoned");
        let pool = &state.things["load_balancers/pools"][0];
        assert_eq!(
            pool["origins"][0],
            json!({
                "name": "home", "address": "203.0.113.7", "weight": 0.5,
                "header": { "Host": ["example.org"] }
            })
        );
        assert_eq!(
            (&pool["origins"][1]["address"], &pool["monitor"]),
            (&json!("origin.example.org"), &json!("m1"))
        );
    }
    let zone = world.zone("edge").await;
    for (other, expected) in [
        ("away.edge", "the origin's address is `origin.example.org`, which is not an IPv4 address"),
        ("nobody.edge", "the pool has no origin `nobody`"),
    ] {
        let fault =
            world.adapter.get(&zone, &key(other, A)).await.expect_err("the address cannot be read");
        assert!(fault.to_string().contains(expected), "{fault}");
    }
    let fault = world.put("edge", &home, &[]).await.expect_err("an origin has an address");
    assert!(fault.to_string().contains("an origin must have an address"), "{fault}");
    let none = world
        .adapter
        .find_zone(Some(&name("core")), &name("home.core"))
        .await
        .expect_err("no such pool");
    assert_eq!(none.class, FaultClass::NoSuchZone);
}

#[dynflare_testkit::test]
async fn gateway_locations_and_access_groups_keep_entries_that_are_no_single_addresses() {
    let gateway = world("cloudflare-gateway", &[]).await;
    let office = key("my-office", A);
    assert_eq!(gateway.values("my-office", &office).await, ["203.0.113.5"]);
    gateway.put("my-office", &office, &["203.0.113.7"]).await.expect("the value is replaced");
    let location =
        gateway.state.lock().expect("the mutex is not poisoned").things["gateway/locations"][0]
            .clone();
    assert_eq!(
        location["networks"],
        json!([{ "network": "198.51.100.0/24" }, { "network": "203.0.113.7/32" }])
    );
    assert_eq!(
        (&location["name"], &location["client_default"]),
        (&json!("My Office"), &json!(true))
    );
    assert_eq!(location["max_ttl"], json!({ "mode": "override", "ttl_secs": 60 }));
    assert_eq!(location["future_setting"], 1, "unknown settings are sent back, too");
    assert!(location.get("ip").is_none(), "read-only fields are not sent");

    let access = world("cloudflare-access", &[]).await;
    let admins = key("admins", A);
    assert_eq!(access.values("admins", &admins).await, [""; 0]);
    access.put("admins", &admins, &["203.0.113.7"]).await.expect("the address is added");
    access.put("admins", &admins, &["203.0.113.8"]).await.expect("the value is replaced");
    let group =
        access.state.lock().expect("the mutex is not poisoned").things["access/groups"][0].clone();
    assert_eq!(
        group["include"],
        json!([{ "email": { "email": "a@example.org" } }, { "ip": { "ip": "198.51.100.0/24" } },
               { "ip": { "ip": "203.0.113.8/32" } }])
    );
    assert_eq!(group["require"], json!([{ "email_domain": { "domain": "example.org" } }]));
    assert_eq!(group["is_default"], json!([{ "everyone": {} }]), "it stays a default group");
    access.put("admins", &admins, &[]).await.expect("the record is deleted");
    assert_eq!(access.values("admins", &admins).await, [""; 0]);
}

#[dynflare_testkit::test]
async fn reports_refused_credentials_without_showing_them() {
    let world = world("cloudflare-pool", &[("token", "s3cr3t-other")]).await;
    let fault = world
        .adapter
        .find_zone(Some(&name("edge")), &name("home.edge"))
        .await
        .expect_err("refused");
    assert_eq!(fault.class, FaultClass::Denied);
    assert!(!format!("{fault} {fault:?}").contains("s3cr3t"), "{fault:?}");
}
