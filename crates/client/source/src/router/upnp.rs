//! UPnP IGD, versions 1 and 2: calls `GetExternalIPAddress` (WANIPConnection:2 §2.5.18) and
//! `GetSpecificPortMappingEntry` at the router's control URL.
//!
//! The description and the control URL must be at the router's address, detected or configured.
//! Nothing else is requested, and no response may exceed [`LIMIT`]. UPnP has no authentication: any
//! device that can impersonate the router on the local network can return any address.

use crate::excerpt;
use crate::failure::{unavailable, unexpected};
use crate::router::ssdp::{DescriptionUrl, search};
use crate::router::xml::{XmlLeaf, leaves, single_text};
use crate::router::{RouterClient, RouterEndpoint, RouterError, no_address};
use dynflare_core::fault::Fault;
use dynflare_net::connection::port_probe::PortProtocol;
use dynflare_net::http::header::{self, HeaderName, HeaderValue};
use dynflare_net::http::header_spelling::HeaderSpelling;
use dynflare_net::http::{BaseUrl, Client, HttpRequest, HttpResponse, Method};
use std::net::{Ipv4Addr, SocketAddr};

/// The largest description or response that is read, in bytes.
const LIMIT: usize = 64 * 1024;

/// The maximum number of connections in a description that are asked.
const MAX_SERVICES: usize = 4;

/// The header names as the UPnP Device Architecture and HTTP print them. Some routers compare them
/// literally.
const HEADERS: HeaderSpelling =
    &["CALLBACK", "Content-Length", "Content-Type", "Host", "NT", "SID", "SOAPAction", "TIMEOUT"];

const SERVICE_TYPES: [&str; 2] = [
    "urn:schemas-upnp-org:service:WANIPConnection:",
    "urn:schemas-upnp-org:service:WANPPPConnection:",
];

/// Finds the description and asks the router for its external address.
pub(super) async fn ask(
    endpoint: &RouterEndpoint,
    client: RouterClient<'_>,
) -> Result<Ipv4Addr, RouterError> {
    find_connection(endpoint, client).await.map(|(_, address)| address)
}

/// The first connection that has an address. A router can list connections that it does not use.
pub(super) async fn find_connection(
    endpoint: &RouterEndpoint,
    client: RouterClient<'_>,
) -> Result<(UpnpService, Ipv4Addr), RouterError> {
    let mut last = unavailable("the router's UPnP description lists no Internet connection");
    let mut external = None;
    for service in describe(endpoint, client).await? {
        match service.external_address(client).await {
            Ok(address) => return Ok((service, address)),
            Err(error) if error.failure.no_route => return Err(error),
            Err(error) => {
                external = external.or(error.external);
                last = error.failure.fault;
            }
        }
    }
    Err(RouterError { external, ..last.into() })
}

/// Finds the description and returns its WAN connections, at most [`MAX_SERVICES`].
pub(super) async fn describe(
    endpoint: &RouterEndpoint,
    client: RouterClient<'_>,
) -> Result<Vec<UpnpService>, RouterError> {
    let (base, path) = match endpoint {
        RouterEndpoint::Gateway(gateway) => search(*gateway, client).await?,
        RouterEndpoint::Described(location) => location.clone(),
    };
    let response = send(client, &base, HttpRequest::get(&path, client.remaining(), LIMIT)).await?;
    if response.status != 200 {
        let fault = unexpected("the router does not provide its UPnP description");
        return Err(fault.with_status(format!("HTTP {}", response.status)).into());
    }
    let mut found = services(&response.body, &base, &path)?;
    found.truncate(MAX_SERVICES);
    Ok(found)
}

/// A WAN connection service of the router.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct UpnpService {
    kind: String,
    base: BaseUrl,
    path: String,
    /// The URL for event subscriptions. `None` if there is none or it is at another host.
    pub(super) events: Option<DescriptionUrl>,
}

/// Sends an HTTP request to the router.
pub(super) async fn send(
    client: RouterClient<'_>,
    base: &BaseUrl,
    request: HttpRequest,
) -> Result<HttpResponse, RouterError> {
    let http =
        Client::new(client.network, base.clone(), client.route).with_header_spelling(HEADERS);
    Ok(http.send(request).await?)
}

impl UpnpService {
    /// Calls an action (UPnP Device Architecture 2.0 §3.2). `arguments` are XML elements.
    async fn call(
        &self,
        action: &str,
        arguments: &str,
        client: RouterClient<'_>,
    ) -> Result<HttpResponse, RouterError> {
        let kind = &self.kind;
        let body = format!(
            "<?xml version=\"1.0\"?>\r\n<s:Envelope \
             xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\" \
             s:encodingStyle=\"http://schemas.xmlsoap.org/soap/encoding/\"><s:Body><u:{action} \
             xmlns:u=\"{kind}\">{arguments}</u:{action}></s:Body></s:Envelope>\r\n"
        );
        let action = HeaderValue::from_str(&format!("\"{kind}#{action}\"")).map_err(|_| {
            unexpected("the router's UPnP description contains an invalid service type")
        })?;
        let request = HttpRequest {
            method: Method::POST,
            headers: vec![
                (header::CONTENT_TYPE, HeaderValue::from_static("text/xml; charset=\"utf-8\"")),
                (HeaderName::from_static("soapaction"), action),
            ],
            body: Some(body.into_bytes()),
            ..HttpRequest::get(&self.path, client.remaining(), LIMIT)
        };
        send(client, &self.base, request).await
    }

    /// The external address. `None` if the router reports that it has none.
    async fn reported_address(
        &self,
        client: RouterClient<'_>,
    ) -> Result<Option<Ipv4Addr>, RouterError> {
        let response = self.call("GetExternalIPAddress", "", client).await?;
        Ok(external(response.status, &response.body)?)
    }

    /// Where the router forwards a port, if it reports that.
    pub(super) async fn port_mapping(
        &self,
        (port, protocol): (u16, PortProtocol),
        client: RouterClient<'_>,
    ) -> Option<SocketAddr> {
        let arguments = format!(
            "<NewRemoteHost></NewRemoteHost><NewExternalPort>{port}</NewExternalPort>\
             <NewProtocol>{}</NewProtocol>",
            protocol.as_str()
        );
        mapping_destination(
            &self.call("GetSpecificPortMappingEntry", &arguments, client).await.ok()?.body,
        )
    }

    async fn external_address(&self, client: RouterClient<'_>) -> Result<Ipv4Addr, RouterError> {
        if let Some(address) = self.reported_address(client).await? {
            return Ok(address);
        }
        // The connection status may explain why there is no address.
        let status = self.call("GetStatusInfo", "", client).await.ok();
        let status = status.and_then(|response| connection(&response.body)).unwrap_or_default();
        Err(no_address(&status))
    }
}

/// The WAN connections in a description (UPnP Device Architecture 2.0 §2.3) that was fetched from
/// `base` and `path`.
fn services(description: &[u8], base: &BaseUrl, path: &str) -> Result<Vec<UpnpService>, Fault> {
    let leaves = leaves(description)
        .ok_or_else(|| unexpected("the router's UPnP description is not well-formed XML"))?;
    let mut found = Vec::new();
    for leaf in leaves.iter().filter(|leaf| leaf.name == "serviceType") {
        let kind = SERVICE_TYPES.iter().any(|kind| {
            leaf.text.strip_prefix(kind).is_some_and(|version| version.parse::<u8>().is_ok())
        });
        let siblings: Vec<XmlLeaf> =
            leaves.iter().filter(|other| other.parent == leaf.parent).cloned().collect();
        let Some(control) = single_text(&siblings, "controlURL").filter(|_| kind) else { continue };
        let description_url = match single_text(&leaves, "URLBase").filter(|url| !url.is_empty()) {
            Some(url) => BaseUrl::split(url).map_err(|_| {
                unexpected("the router's UPnP description contains an invalid URLBase")
            })?,
            None => (base.clone(), path.to_owned()),
        };
        let (at, path) = resolve(&description_url, control).ok_or_else(|| {
            unexpected("the router's UPnP description contains an invalid control URL")
        })?;
        // The port may differ, but not the host.
        let is_same_host = |at: &BaseUrl| at.host() == base.host();
        if !is_same_host(&at) {
            return Err(unexpected(
                "the router's UPnP description points to another host, which is not allowed",
            ));
        }
        let events = single_text(&siblings, "eventSubURL").filter(|text| !text.is_empty());
        let events = events
            .and_then(|text| resolve(&description_url, text))
            .filter(|(at, _)| is_same_host(at));
        found.push(UpnpService { kind: leaf.text.clone(), base: at, path, events });
    }
    Ok(found)
}

/// Resolves a reference against the URL of the document: a complete URL, an absolute path or a
/// relative path (RFC 3986 §5).
fn resolve(description_url: &DescriptionUrl, reference: &str) -> Option<DescriptionUrl> {
    if reference.contains("://") {
        return BaseUrl::split(reference).ok();
    }
    let (base, path) = description_url;
    let path = if reference.starts_with('/') {
        reference.to_owned()
    } else {
        let folder = path.split('?').next()?.rsplit_once('/').map_or("", |(folder, _)| folder);
        format!("{folder}/{reference}")
    };
    // Parsing rejects an invalid path.
    BaseUrl::split(&format!("{}://{}{path}", base.scheme().as_str(), base.authority())).ok()
}

/// Parses the response to `GetExternalIPAddress`. `None` if the router has no external address.
fn external(status: u16, body: &[u8]) -> Result<Option<Ipv4Addr>, Fault> {
    let fault = |description: &str| unexpected(description).with_status(format!("HTTP {status}"));
    let leaves =
        leaves(body).ok_or_else(|| fault("the router's UPnP answer is not well-formed XML"))?;
    if status != 200 {
        let code = single_text(&leaves, "errorCode")
            .filter(|code| code.len() <= 4 && code.parse::<u16>().is_ok());
        let fault = fault("the router does not report its address over UPnP");
        return Err(
            code.map_or(fault.clone(), |code| fault.with_status(format!("UPnP error {code}")))
        );
    }
    let text = single_text(&leaves, "NewExternalIPAddress")
        .ok_or_else(|| fault("the answer contains no address"))?;
    if text.is_empty() {
        return Ok(None);
    }
    let address: Ipv4Addr = text
        .parse()
        .map_err(|_| fault("the answer is not an IPv4 address").with_reply(excerpt(text)))?;
    Ok(Some(address).filter(|address| !address.is_unspecified()))
}

/// Parses the response to `GetSpecificPortMappingEntry`. The answer can be forged, so only private
/// addresses are accepted.
fn mapping_destination(body: &[u8]) -> Option<SocketAddr> {
    let leaves = leaves(body)?;
    let address: Ipv4Addr = single_text(&leaves, "NewInternalClient")?.parse().ok()?;
    let port = single_text(&leaves, "NewInternalPort")?.parse().ok()?;
    let is_enabled = matches!(single_text(&leaves, "NewEnabled")?, "1" | "true" | "yes");
    (is_enabled && address.is_private()).then_some((address, port).into())
}

/// Parses the response to `GetStatusInfo`, such as `Connected` or `Disconnected`.
fn connection(body: &[u8]) -> Option<String> {
    let leaves = leaves(body)?;
    let status = single_text(&leaves, "NewConnectionStatus")?;
    let is_word = status.len() <= 40 && status.chars().all(|letter| letter.is_ascii_alphanumeric());
    is_word.then(|| status.to_owned())
}

/// Entry point of the fuzz target. It checks that a description only refers to the host that it
/// came from.
pub fn fuzz(document: &[u8]) {
    let base: BaseUrl =
        "http://192.168.77.1:5000".parse().expect("invariant: the constant is a URL");
    for service in services(document, &base, "/rootDesc.xml").unwrap_or_default() {
        assert_eq!(service.base.host(), base.host());
        assert!(service.path.starts_with('/'), "{}", service.path);
    }
    for status in [200, 500] {
        let _address = external(status, document);
    }
    assert!(
        mapping_destination(document).is_none_or(|destination| !destination.ip().is_loopback())
    );
    assert!(connection(document).is_none_or(|status| status.len() <= 40));
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;

    fn base() -> BaseUrl {
        "http://192.168.77.1:5000".parse().expect("a base")
    }

    /// A description with this `URLBase` element and control URL.
    fn description(url_base: &str, control: &str) -> String {
        format!(
            "<?xml version=\"1.0\"?><root \
             xmlns=\"urn:schemas-upnp-org:device-1-0\">{url_base}<device><serviceList><service>\
             <serviceType>urn:schemas-upnp-org:service:Layer3Forwarding:1</serviceType>\
             <controlURL>/ctl/L3F</controlURL></service></serviceList><deviceList><device>\
             <serviceList><service>\
             <serviceType>urn:schemas-upnp-org:service:WANIPConnection:2</serviceType>\
             <serviceId>x</serviceId><controlURL>{control}</controlURL></service></serviceList>\
             </device></deviceList></device></root>"
        )
    }

    fn control(url_base: &str, control: &str) -> Result<Vec<String>, String> {
        let found = services(description(url_base, control).as_bytes(), &base(), "/d/rootDesc.xml");
        let urls = |found: Vec<UpnpService>| {
            found.into_iter().map(|service| format!("{}{}", service.base, service.path)).collect()
        };
        found.map(urls).map_err(|fault| fault.what)
    }

    #[test]
    fn reads_the_control_url_of_the_wan_connection() {
        let found = |url: &str| Ok(vec![url.to_owned()]);
        assert_eq!(control("", "/ctl/IPConn"), found("http://192.168.77.1:5000/ctl/IPConn"));
        assert_eq!(control("", "ctl?x=1&amp;y"), found("http://192.168.77.1:5000/d/ctl?x=1&y"));
        assert_eq!(
            control("", "http://192.168.77.1:49000/c"),
            found("http://192.168.77.1:49000/c")
        );
        let url_base = "<URLBase>http://192.168.77.1:80/</URLBase>";
        assert_eq!(control(url_base, "c"), found("http://192.168.77.1/c"));
    }

    #[test]
    fn reads_the_event_url_unless_it_is_at_another_host() {
        let events = |text: &str| {
            let described = description("", "/c").replace(
                "<controlURL>/c",
                &format!("<eventSubURL>{text}</eventSubURL><controlURL>/c"),
            );
            let found =
                services(described.as_bytes(), &base(), "/d/rootDesc.xml").expect("a description");
            found[0].events.as_ref().map(|(base, path)| format!("{base}{path}"))
        };
        assert_eq!(events("/evt/IPConn").as_deref(), Some("http://192.168.77.1:5000/evt/IPConn"));
        assert_eq!(events("evt").as_deref(), Some("http://192.168.77.1:5000/d/evt"));
        for nowhere in
            ["", "http://198.51.100.10/evt", "http://192.168.77.1@198.51.100.10/evt", "/e vt"]
        {
            assert_eq!(events(nowhere), None, "{nowhere}");
        }
    }

    #[test]
    fn only_accepts_an_enabled_port_mapping_to_a_private_address() {
        let destination = |client: &str, enabled: &str| {
            let body = format!(
                "<u:R><NewInternalPort>80</NewInternalPort>\
                 <NewInternalClient>{client}</NewInternalClient><NewEnabled>{enabled}</NewEnabled>\
                 </u:R>"
            );
            mapping_destination(body.as_bytes()).map(|destination| destination.to_string())
        };
        assert_eq!(destination("192.168.77.60", "1").as_deref(), Some("192.168.77.60:80"));
        for (client, enabled) in
            [("192.168.77.60", "0"), ("198.51.100.10", "1"), ("127.0.0.1", "1"), ("nas", "1")]
        {
            assert_eq!(destination(client, enabled), None, "{client}");
        }
    }

    #[test]
    fn rejects_a_control_url_at_another_host() {
        let elsewhere =
            Err("the router's UPnP description points to another host, which is not allowed"
                .to_owned());
        assert_eq!(control("", "http://198.51.100.10/c"), elsewhere);
        assert!(control("", "http://192.168.77.1@198.51.100.10/c").is_err());
        assert_eq!(control("<URLBase>http://198.51.100.10/</URLBase>", "/c"), elsewhere);
        assert!(control("", "ftp://192.168.77.1/c").is_err());
        assert!(control("", "/c d").is_err());
    }

    #[test]
    fn ignores_other_services_and_rejects_broken_descriptions() {
        let other = description("", "/c").replace("WANIPConnection:2", "WANIPConnection:x");
        assert_eq!(services(other.as_bytes(), &base(), "/"), Ok(Vec::new()));
        let twice =
            description("", "/c").replace("<serviceId>", "<controlURL>/d</controlURL><serviceId>");
        assert_eq!(services(twice.as_bytes(), &base(), "/"), Ok(Vec::new()));
        assert!(services(b"<root>", &base(), "/").is_err());
    }

    fn answered(status: u16, inner: &str) -> Result<Option<String>, String> {
        let body = format!(
            "<?xml version=\"1.0\"?><s:Envelope \
             xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\"><s:Body>{inner}</s:Body>\
             </s:Envelope>"
        );
        external(status, body.as_bytes())
            .map(|address| address.map(|address| address.to_string()))
            .map_err(|fault| format!("{} ({})", fault.what, fault.status.unwrap_or_default()))
    }

    #[test]
    fn a_response_is_an_address_none_or_an_error() {
        let address =
            |text: &str| format!("<u:R><NewExternalIPAddress>{text}</NewExternalIPAddress></u:R>");
        assert_eq!(answered(200, &address("203.0.113.7")), Ok(Some("203.0.113.7".to_owned())));
        assert_eq!(answered(200, &address("")), Ok(None));
        assert_eq!(answered(200, &address("0.0.0.0")), Ok(None));
        for text in ["203.0.113.7 203.0.113.8", "2001:db8::7", "203.0.113", "203.0.113.7/32"] {
            assert!(answered(200, &address(text)).is_err(), "{text}");
        }
        let twice = format!("{}{}", address("203.0.113.7"), address("203.0.113.8"));
        assert_eq!(
            answered(200, &twice),
            Err("the answer contains no address (HTTP 200)".to_owned())
        );
        assert_eq!(
            answered(500, "<s:Fault><errorCode>501</errorCode></s:Fault>"),
            Err("the router does not report its address over UPnP (UPnP error 501)".to_owned())
        );
        assert!(answered(500, &address("203.0.113.7")).is_err());
    }

    #[test]
    fn a_connection_status_is_a_single_word() {
        let body =
            |status: &str| format!("<a><NewConnectionStatus>{status}</NewConnectionStatus></a>");
        assert_eq!(connection(body("Disconnected").as_bytes()).as_deref(), Some("Disconnected"));
        assert_eq!(connection(body("see http://x").as_bytes()), None);
    }

    #[test]
    fn garbled_input_never_panics() {
        each_garbled(&[description("", "/ctl/IPConn").as_bytes()], |document| {
            let found = services(document, &base(), "/").unwrap_or_default();
            assert!(found.iter().all(|service| service.base.host() == "192.168.77.1"));
        });
    }
}
