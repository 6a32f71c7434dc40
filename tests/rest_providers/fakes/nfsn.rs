//! NearlyFreeSpeech.NET, based on <https://members.nearlyfreespeech.net/wiki/API/Introduction> and
//! `recorded/nfsn.toml`.

use crate::fake::{Fake, Features, Reply, unknown, with};
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::running_fake::{NAME, RunningFake, key};
use crate::signatures::sha1;
use crate::store::{Store, absolute, relative};
use dynflare_core::record::RecordType;
use serde_json::{Value, json};

pub(crate) struct Nfsn;

const KEY: &str = "s3cr3t-key";

/// The time of the tests' adapters, and that of a server whose clock is ten seconds ahead of it.
const TIMES: [&str; 2] = ["1780000000", "1780000010"];

fn failed(status: u16, error: &str) -> Reply {
    with(status, &json!({ "error": error, "debug": "" }))
}

impl Fake for Nfsn {
    fn id(&self) -> &'static str {
        "nfsn"
    }

    fn features(&self) -> Features {
        Features {
            line: None,
            disabled: false,
            foreign: true,
            inherited_ttl: false,
            short_ttl: None,
            attributes: "",
        }
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        &[("api_key", KEY), ("login", "member")]
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        let header = asked.header("x-nfsn-authentication").unwrap_or_default();
        let parts: Vec<&str> = header.split(';').collect();
        let ["member", time, salt, hash] = parts.as_slice() else { return false };
        let whole = format!("member;{time};{salt};{KEY};{};{}", asked.path, sha1(&asked.body));
        TIMES.contains(time)
            && salt.len() == 16
            && salt.bytes().all(|b| b.is_ascii_alphanumeric())
            && *hash == sha1(&whole)
    }

    fn shut_out(&self) -> Reply {
        failed(401, "The authentication failed.")
    }

    fn writes(&self, asked: &Asked) -> bool {
        !asked.path.ends_with("/listRRs")
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        let (method, route) = asked.route();
        let ("POST", ["dns", zone, action]) = (method, route.as_slice()) else {
            return unknown(asked);
        };
        if store.zone(zone).is_none() {
            return failed(404, "The API request was not valid.");
        }
        let field = |key: &str| asked.field(key).unwrap_or_default().to_owned();
        let (rtype, data) = (field("type"), field("data"));
        let name = absolute(&field("name"), zone);
        match *action {
            "listRRs" => {
                let only = (!field("name").is_empty()).then_some(name.as_str());
                let records = store.of(zone, only, Some(&rtype)).into_iter().map(|record| {
                    json!({
                        "name": relative(&record.name, zone, ""), "type": record.rtype,
                        "data": record.value,
                        "ttl": record.ttl,
                        "scope": if record.is_foreign { "system" } else { "member" },
                    })
                });
                let records = Value::Array(records.collect());
                with(200, &records)
            }
            "addRR" => {
                let ttl = field("ttl").parse().unwrap_or(3600);
                let there = store
                    .of(zone, Some(&name), Some(&rtype))
                    .iter()
                    .any(|record| record.value == data);
                if there || ttl < 180 {
                    return failed(409, "The specified resource record could not be added.");
                }
                store.add(&name, &rtype, &data, ttl);
                dynflare_testkit::http_server::reply(200, "")
            }
            "removeRR" => {
                let all = store.of(zone, Some(&name), Some(&rtype));
                let id =
                    all.iter().find(|record| record.value == data).map(|record| record.id.clone());
                if id.is_some_and(|id| store.remove(&id)) {
                    dynflare_testkit::http_server::reply(200, "")
                } else {
                    failed(404, "The specified resource record could not be removed.")
                }
            }
            _ => unknown(asked),
        }
    }
}

#[dynflare_testkit::test]
async fn signs_with_the_time_of_the_api_if_the_own_clock_is_ten_seconds_behind() {
    let world = RunningFake::new(intercepted(&Nfsn, |asked| {
        let body = json!({
            "error": "The API request could not be authenticated.",
            "debug": "The authentication timestamp is out of range.",
        });
        let mut refusal = with(401, &body);
        let date = "Thu, 28 May 2026 20:26:50 GMT".parse().expect("a date");
        refusal.headers_mut().insert("date", date);

        let time = asked.header("x-nfsn-authentication")?.split(';').nth(1)?;
        (time != TIMES[1]).then_some(refusal)
    }))
    .await;

    assert_eq!(world.change(&key(NAME, RecordType::A), &["192.0.2.1"]).await, Ok(()));
    assert_eq!(world.values(NAME, "A"), ["192.0.2.1"]);
}
