//! Subscribes to changes of the router's external address by UPnP (GENA, UPnP Device Architecture
//! 2.0 §4.1): finds the services, sends the requests and parses the notifications.
//!
//! The caller decides when to subscribe and how to use a notification. UPnP has no authentication.

use crate::Source;
use crate::failure::{unavailable, unexpected};
use crate::router::exchange::RouterSocket;
use crate::router::ssdp::DescriptionUrl;
use crate::router::xml::{leaves, single_text};
use crate::router::{RouterClient, RouterEndpoint, gateway, upnp};
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_net::http::header::{HeaderName, HeaderValue};
use dynflare_net::http::{HttpRequest, HttpResponse, Method};
use dynflare_net::{ConnectionRoute, Network};
use itertools::Itertools;
use std::net::Ipv4Addr;
use std::time::Duration;

/// How Dynflare learns from the router that its external address changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum RouterEventMode {
    /// Not at all.
    Off,
    /// It receives the router's announcements and sends nothing.
    Listen,
    /// It receives announcements and subscribes to changes by UPnP.
    Subscribe,
}

impl RouterEventMode {
    /// The values of the setting `router_events`.
    pub const WORDS: &'static [(&'static str, Self)] =
        &[("off", Self::Off), ("listen", Self::Listen), ("subscribe", Self::Subscribe)];

    /// The default: subscribe if the router is an address source, otherwise only listen.
    pub fn default_for_sources(sources: &[Source]) -> Self {
        if sources.iter().any(Source::is_router) { Self::Subscribe } else { Self::Listen }
    }
}

/// The requested duration of a subscription: the minimum that UPnP recommends (§4.1.2).
const SUBSCRIPTION_TIME: Duration = Duration::from_mins(30);

/// The minimum and maximum time until a renewal, whatever duration the router grants.
const RENEWAL_LIMITS: [Duration; 2] = [Duration::from_secs(10), Duration::from_mins(15)];

/// The largest notification that is read, in bytes.
pub const LIMIT: usize = 64 * 1024;

/// The default gateway and the local address that can reach it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LocalGateway {
    /// The gateway of the IPv4 default route.
    pub gateway: Ipv4Addr,
    /// This machine's address on the gateway's network.
    pub local_address: Ipv4Addr,
}

impl LocalGateway {
    /// Reads both from the routing table without sending anything.
    pub async fn find(network: &Network) -> Result<Self, Fault> {
        let gateway = gateway::default(network.socket_binding())?
            .ok_or_else(|| crate::router::no_gateway().fault)?;
        let router = RouterSocket::connect((gateway, crate::router::PORT), route(network)).await;
        Ok(Self {
            gateway,
            local_address: *router.map_err(|error| error.failure.fault)?.local.ip(),
        })
    }
}

fn route(network: &Network) -> ConnectionRoute {
    ConnectionRoute { binding: network.socket_binding(), ..ConnectionRoute::for_family(Family::V4) }
}

/// A WAN connection service of the router that reports changes.
#[derive(Debug)]
pub struct UpnpEventService {
    url: DescriptionUrl,
    network: Network,
}

/// A granted subscription.
#[derive(Debug)]
pub struct UpnpSubscription {
    /// The subscription ID of the router.
    pub id: String,
    /// When to renew it.
    pub renew_after: Duration,
}

/// The services of the gateway that report changes. Returns an error if there are none.
pub async fn event_services(
    gateway: Ipv4Addr,
    network: &Network,
    timeout: Duration,
) -> Result<Vec<UpnpEventService>, Fault> {
    let client = RouterClient::new(network, route(network), timeout);
    let services = upnp::describe(&RouterEndpoint::Gateway(gateway), client).await;
    let urls = services
        .map_err(|error| error.failure.fault)?
        .into_iter()
        .filter_map(|service| service.events);
    let found: Vec<_> =
        urls.map(|url| UpnpEventService { url, network: network.clone() }).collect();
    if found.is_empty() {
        return Err(unavailable("the router does not offer UPnP change notifications"));
    }
    Ok(found)
}

impl UpnpEventService {
    /// Subscribes to notifications at a callback URL (§4.1.2).
    pub async fn subscribe(
        &self,
        callback: &str,
        timeout: Duration,
    ) -> Result<UpnpSubscription, Fault> {
        let headers = [
            ("callback", format!("<{callback}>")),
            ("nt", "upnp:event".to_owned()),
            ("timeout", format!("Second-{}", SUBSCRIPTION_TIME.as_secs())),
        ];
        let response = self.send(b"SUBSCRIBE", &headers, timeout).await?;
        parse_subscription(&response, None)
    }

    /// Renews a subscription (§4.1.3).
    pub async fn renew(&self, id: &str, timeout: Duration) -> Result<UpnpSubscription, Fault> {
        let headers = [
            ("sid", id.to_owned()),
            ("timeout", format!("Second-{}", SUBSCRIPTION_TIME.as_secs())),
        ];
        let response = self.send(b"SUBSCRIBE", &headers, timeout).await?;
        parse_subscription(&response, Some(id))
    }

    /// Cancels a subscription (§4.1.4).
    pub async fn unsubscribe(&self, id: &str, timeout: Duration) -> Result<(), Fault> {
        self.send(b"UNSUBSCRIBE", &[("sid", id.to_owned())], timeout).await.map(drop)
    }

    async fn send(
        &self,
        method: &[u8],
        headers: &[(&'static str, String)],
        timeout: Duration,
    ) -> Result<HttpResponse, Fault> {
        let method = Method::from_bytes(method).map_err(|_| unexpected("invalid HTTP method"))?;
        let mut header_map = Vec::new();
        for (name, value) in headers {
            let value = HeaderValue::from_str(value)
                .map_err(|_| unexpected("the router's answer contains an invalid header value"))?;
            header_map.push((HeaderName::from_static(name), value));
        }
        let (base, path) = &self.url;
        let request =
            HttpRequest { method, headers: header_map, ..HttpRequest::get(path, timeout, LIMIT) };
        let response = upnp::send(
            RouterClient::new(&self.network, route(&self.network), timeout),
            base,
            request,
        )
        .await;
        response.map_err(|error| error.failure.fault)
    }
}

/// Parses the response to a subscription or a renewal (§4.1.2, §4.1.3).
fn parse_subscription(
    response: &HttpResponse,
    renewed: Option<&str>,
) -> Result<UpnpSubscription, Fault> {
    let fault = |description: &str| {
        unavailable(description).with_status(format!("HTTP {}", response.status))
    };
    if response.status != 200 {
        return Err(fault("the router refuses UPnP change notifications"));
    }
    let single_header = |name: &str| {
        Some(response.headers.get_all(name).iter().exactly_one().ok()?.to_str().ok()?.trim())
    };
    let is_valid =
        |id: &&str| (1..=200).contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_graphic());
    // The response to a renewal should repeat the ID, but some routers omit it.
    let id = single_header("sid").or(renewed).filter(is_valid);
    let id = id.ok_or_else(|| fault("the router answered without a valid subscription ID"))?;
    let duration =
        single_header("timeout").and_then(|text| text.get(7..)).and_then(|text| text.parse().ok());
    let [shortest, longest] = RENEWAL_LIMITS;
    let renew_after = Duration::from_secs(duration.unwrap_or(SUBSCRIPTION_TIME.as_secs()) / 2)
        .clamp(shortest, longest);
    Ok(UpnpSubscription { id: id.to_owned(), renew_after })
}

/// Reads the external address from a notification (§4.3.2). `None` if the notification is invalid,
/// concerns other values, or reports that there is no address.
pub fn read_external_address(body: &[u8]) -> Option<Ipv4Addr> {
    let leaves = leaves(body)?;
    let address: Ipv4Addr = single_text(&leaves, "ExternalIPAddress")?.parse().ok()?;
    Some(address).filter(|address| !address.is_unspecified())
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;
    use dynflare_net::http::header::HeaderMap;

    fn report(inner: &str) -> String {
        format!(
            "<e:propertyset \
             xmlns:e=\"urn:schemas-upnp-org:event-1-0\"><e:property>\
             <ConnectionStatus>Connected</ConnectionStatus></e:property>\
             <e:property>{inner}</e:property></e:propertyset>"
        )
    }

    fn external_address(inner: &str) -> Option<String> {
        read_external_address(report(inner).as_bytes()).map(|address| address.to_string())
    }

    #[test]
    fn reads_the_address_from_a_notification() {
        let address = |text: &str| format!("<ExternalIPAddress>{text}</ExternalIPAddress>");
        assert_eq!(external_address(&address("203.0.113.7")), Some("203.0.113.7".to_owned()));
        for other in [
            "<PossibleConnectionTypes>IP_Routed</PossibleConnectionTypes>".to_owned(),
            address(""),
            address("0.0.0.0"),
            address("2001:db8::1"),
            address("203.0.113.7 or so"),
            [address("203.0.113.7"), address("203.0.113.8")].concat(),
            "<ExternalIPAddress>".to_owned(),
        ] {
            assert_eq!(external_address(&other), None, "{other}");
        }
    }

    fn answer(status: u16, headers: &[(&'static str, &str)]) -> Result<(String, u64), String> {
        let mut map = HeaderMap::new();
        for (name, value) in headers {
            map.append(*name, HeaderValue::from_str(value).expect("a header"));
        }
        let granted =
            parse_subscription(&HttpResponse { status, headers: map, body: Vec::new() }, None);
        granted
            .map(|granted| (granted.id, granted.renew_after.as_secs()))
            .map_err(|fault| fault.what)
    }

    #[test]
    fn a_subscription_is_renewed_after_half_its_duration() {
        let granted = |text: &str| {
            answer(200, &[("sid", "uuid:1"), ("timeout", text)]).map(|subscription| subscription.1)
        };
        for (text, seconds) in [
            ("Second-300", 150),
            ("Second-1800", 900),
            ("Second-1", 10),
            ("Second-99999999", 900),
            ("Second-infinite", 900),
            ("Seco", 900),
            ("", 900),
        ] {
            assert_eq!(granted(text), Ok(seconds), "{text}");
        }
    }

    #[test]
    fn a_response_without_a_valid_subscription_is_an_error() {
        assert!(answer(412, &[("sid", "uuid:1")]).is_err());
        assert!(answer(200, &[]).is_err());
        assert!(answer(200, &[("sid", "uuid:1"), ("sid", "uuid:2")]).is_err());
        assert!(answer(200, &[("sid", "a b")]).is_err());
        assert!(answer(200, &[("sid", &"x".repeat(201))]).is_err());
    }

    #[test]
    fn garbled_input_never_panics() {
        let good = report("<ExternalIPAddress>203.0.113.7</ExternalIPAddress>");
        each_garbled(&[good.as_bytes()], |body| {
            let _read = read_external_address(body);
        });
    }
}
