//! Replies that users of other clients have published, or that the provider describes. They are in
//! `recorded/<id>.toml`.
//!
//! The provider's fake answers all other requests while the address of an existing name is changed.

use crate::fake::Reply;
use crate::fake_request::Asked;
use crate::intercepted::intercepted;
use crate::interrupted::find_fake;
use crate::recorded::read_all;
use crate::running_fake::{NAME, RunningFake, key};
use dynflare_core::record::RecordType::A;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::explanation::fault_cause;
use dynflare_testkit::http_server::reply;
use hyper::header::HeaderName;
use serde::Deserialize;
use std::collections::BTreeMap;

/// A reply, and what the user must learn from it.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct RealReply {
    /// Where it was published.
    link: String,
    year: u16,
    /// Whether the link only shows its code or message. The status and the rest are then from the
    /// documentation.
    #[serde(default, rename = "rebuilt")]
    _is_rebuilt: bool,
    /// The requests that get it.
    to: Requests,
    /// A text that these requests must have in their URL or body.
    containing: Option<String>,
    status: u16,
    #[serde(default)]
    headers: BTreeMap<String, String>,
    body: String,
    /// The class of the fault, or `success`.
    class: String,
    /// A part of the cause.
    #[serde(default)]
    message: String,
    /// The start of the hint. Only temporary faults need none.
    hint: Option<String>,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Requests {
    All,
    Write,
}

impl RealReply {
    fn answers(&self, asked: &Asked, is_write: bool) -> bool {
        let contains = |text: &String| asked.target.contains(text) || asked.body.contains(text);
        (is_write || self.to == Requests::All) && self.containing.as_ref().is_none_or(contains)
    }

    fn response(&self) -> Reply {
        let mut response = reply(self.status, self.body.clone());
        for (name, value) in &self.headers {
            let name = HeaderName::try_from(name).expect("a header name");
            response.headers_mut().insert(name, value.parse().expect("a header value"));
        }
        response
    }
}

/// What the user would see, if that is not what the reply requires.
async fn find_difference(id: &str, real: &RealReply) -> Option<String> {
    let fake = find_fake(id);
    let sent = real.clone();
    let fake = intercepted(fake, move |asked| {
        sent.answers(asked, fake.writes(asked)).then(|| sent.response())
    });
    let world = RunningFake::filled(fake, |store| {
        store.add(NAME, "A", "192.0.2.1", 3600);
    })
    .await;

    let Err(fault) = world.put(&key(NAME, A), &["192.0.2.2"], 3600).await else {
        return (real.class != "success").then(|| "success".to_owned());
    };
    let cause = fault_cause(&fault, &Cleaner::default());
    let has_hint = match &real.hint {
        Some(start) => fault.hint.as_ref().is_some_and(|hint| hint.starts_with(start)),
        None => fault.class.policy().is_temporary(),
    };
    let is_expected =
        fault.class.as_str() == real.class && cause.contains(&real.message) && has_hint;
    (!is_expected).then(|| format!("{}: {cause}; hint: {:?}", fault.class.as_str(), fault.hint))
}

#[dynflare_testkit::test(start_paused)]
async fn each_real_reply_gets_its_class_and_hint() {
    let mut differences = Vec::new();
    for (id, recorded) in read_all() {
        for real in &recorded.reply {
            assert!(real.link.starts_with("https://") && real.year > 2000, "{id}: {}", real.link);
            if let Some(difference) = find_difference(&id, real).await {
                differences.push(format!("{id}, {}: {difference}", real.link));
            }
        }
    }
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
