//! Simulated routers whose UPnP differs from the standard.

use crate::source::alone;
use crate::support::detection::{TRUE, opinion};
use dynflare_core::quorum::VotingRight;
use dynflare_source::Source;
use dynflare_testkit::http_server::{TestHttpServer, loopback};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

const DESCRIPTION: &str = "<?xml version=\"1.0\"?><root \
    xmlns=\"urn:schemas-upnp-org:device-1-0\"><device>\
    <friendlyName>Router</friendlyName><serviceList><service>\
    <serviceType>urn:schemas-upnp-org:service:WANIPConnection:1</serviceType>\
    <serviceId>x</serviceId><controlURL>/ctl</controlURL></service></serviceList></device></root>";

const ANSWER: &str = "<?xml version=\"1.0\"?><s:Envelope \
    xmlns:s=\"http://schemas.xmlsoap.org/soap/envelope/\"><s:Body>\
    <u:GetExternalIPAddressResponse>\
    <NewExternalIPAddress>203.0.113.7</NewExternalIPAddress>\
    </u:GetExternalIPAddressResponse></s:Body></s:Envelope>";

/// Answers one request. Like some routers, it compares the names of headers literally.
async fn serve(mut tcp: TcpStream, description: Vec<u8>) {
    let mut request = Vec::new();
    while !request.windows(4).any(|window| window == b"\r\n\r\n") {
        if tcp.read_buf(&mut request).await.is_ok_and(|length| length == 0) {
            return;
        }
    }
    let request = String::from_utf8_lossy(&request).into_owned();
    let value =
        |name: &str| request.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "));
    let action = "\"urn:schemas-upnp-org:service:WANIPConnection:1#GetExternalIPAddress\"";
    let (status, body) = if request.starts_with("GET ") {
        ("200 OK", description)
    } else if value("SOAPAction") == Some(action)
        && value("Host").is_some()
        && value("Content-Length").is_some()
    {
        ("200 OK", ANSWER.into())
    } else {
        ("501 Not Implemented", Vec::new())
    };
    let head =
        format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\nConnection: close\r\n\r\n", body.len());
    let _ = tcp.write_all(&[head.as_bytes(), &body].concat()).await;
}

#[dynflare_testkit::test]
async fn reads_the_address_from_routers_that_deviate_from_the_standard() {
    let replaced = |from: &str, to: &str| DESCRIPTION.replace(from, to).into_bytes();
    for (description, deviation) in [
        (DESCRIPTION.as_bytes().to_vec(), "literal header names"),
        (format!("{DESCRIPTION}\0").into_bytes(), "a NUL at the end"),
        (replaced("</friendlyName>", "</modelName>"), "a wrong end tag"),
        (replaced("</serviceId>", ""), "a missing end tag"),
        (
            [
                b"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><!--\xfc-->",
                &DESCRIPTION.as_bytes()[21..],
            ]
            .concat(),
            "ISO-8859-1",
        ),
    ] {
        let server =
            TestHttpServer::with_connection_handler("http", loopback().await, move |tcp| {
                serve(tcp, description.clone())
            });
        let mut source =
            Source::parse_spec(&format!("upnp:{}/rootDesc.xml", server.base())).expect("a source");
        source.vote = VotingRight::Full;
        assert_eq!(alone(source).await, Ok(opinion(TRUE)), "{deviation}");
    }
}
