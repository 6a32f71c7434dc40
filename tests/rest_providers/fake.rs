//! The interface of a fake provider API.

use crate::fake_request::Asked;
use crate::store::Store;
use dynflare_testkit::http_server::reply;
use hyper::Response;
use hyper::body::Bytes;
use serde_json::{Value, json};

/// A part of every secret in a fake's account, so that tests find secrets in any output.
pub(crate) const SECRET: &str = "s3cr3t";

/// The response to a request.
pub(crate) type Reply = Response<Bytes>;

/// What records can have according to the API's documentation. The test cases check that updates
/// respect it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Features {
    /// A line other than the default one: a carrier, location, view or weight.
    pub(crate) line: Option<&'static str>,
    /// Whether records can be disabled.
    pub(crate) disabled: bool,
    /// Whether the API also returns records of the provider, of its products or of other programs.
    pub(crate) foreign: bool,
    /// Whether records can inherit their TTL.
    pub(crate) inherited_ttl: bool,
    /// A TTL below the usual minimum that a record can have.
    pub(crate) short_ttl: Option<u32>,
    /// A JSON object with other attributes, such as a comment or a weight. Empty if there are none.
    pub(crate) attributes: &'static str,
}

impl Features {
    /// For APIs whose records have only data and a TTL, which is at least the usual minimum.
    pub(crate) const PLAIN: Self = Self {
        line: None,
        disabled: false,
        foreign: false,
        inherited_ttl: false,
        short_ttl: None,
        attributes: "",
    };
}

/// The fake API of a provider.
pub(crate) trait Fake: Send + Sync {
    fn id(&self) -> &'static str;

    /// What records can have.
    fn features(&self) -> Features;

    /// Whether a name with records on other lines can also have some on the default line.
    fn mixes_lines(&self) -> bool {
        true
    }

    /// The fields of an accepted account. The secret ones contain [`SECRET`].
    fn fields(&self) -> &'static [(&'static str, &'static str)];

    /// Whether the request has valid credentials of this account, including the signature.
    fn lets_in(&self, asked: &Asked) -> bool;

    /// The response to invalid credentials.
    fn shut_out(&self) -> Reply {
        with(401, &json!({ "message": "Unauthorized" }))
    }

    /// The response to an account that sends too many requests.
    fn busy(&self) -> Reply {
        let mut reply = with(429, &json!({ "message": "Too Many Requests" }));
        reply.headers_mut().insert("retry-after", "30".parse().expect("a number"));
        reply
    }

    /// The response to a write while an earlier change still locks the zone, if the API has one.
    fn zone_busy(&self) -> Option<Reply> {
        None
    }

    /// Whether the API can list or find zones.
    fn knows_zones(&self) -> bool {
        true
    }

    /// Whether the request could change something. For most APIs, this depends only on the method.
    fn writes(&self, asked: &Asked) -> bool {
        asked.method != "GET"
    }

    /// Whether the name servers return the stored records after this request. Some APIs have a
    /// separate request for that.
    fn publishes(&self, _asked: &Asked) -> bool {
        true
    }

    /// The response during an outage.
    fn broken(&self) -> Reply {
        with(500, &json!({ "message": "Internal Server Error" }))
    }

    /// Whether the API has zones. A local resolver has none and accepts every name.
    fn has_zones(&self) -> bool {
        true
    }

    /// Whether the API returns aliases (CNAME) together with other records.
    fn has_aliases(&self) -> bool {
        true
    }

    /// Processes a request of an accepted account.
    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply;
}

/// A JSON response.
pub(crate) fn with(status: u16, body: &Value) -> Reply {
    let mut response = reply(status, body.to_string());
    response
        .headers_mut()
        .insert("content-type", "application/json".parse().expect("a media type"));
    response
}

/// Status 404 with a typical body.
pub(crate) fn not_found() -> Reply {
    with(404, &json!({ "message": "Not Found" }))
}

/// Status 400 with a typical body, for requests that the documentation does not allow.
pub(crate) fn unknown(asked: &Asked) -> Reply {
    with(400, &json!({ "message": format!("unknown request {} {}", asked.method, asked.path) }))
}
