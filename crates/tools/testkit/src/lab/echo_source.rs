//! Web services in a lab that return the real address of the client.

use crate::http_server::{TestHttpServer, handler, reply, serve_http};
use crate::tls::TestCertificate;
use hyper::Request;
use hyper::body::Bytes;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

/// Starts a service over HTTP on a listener from
/// [`NetworkLab::listen`](crate::lab::NetworkLab::listen).
pub fn echo(listener: TcpListener) -> TestHttpServer {
    TestHttpServer::with_connection_handler("http", listener, |tcp| async move {
        if let Ok(peer) = tcp.peer_addr() {
            tell(tcp, peer.ip().to_canonical().to_string()).await;
        }
    })
}

/// Starts a service over HTTPS.
pub fn echo_tls(listener: TcpListener, identity: &TestCertificate) -> TestHttpServer {
    let acceptor = TlsAcceptor::from(identity.server_config());
    TestHttpServer::with_connection_handler("https", listener, move |tcp| {
        let acceptor = acceptor.clone();
        async move {
            let Ok(peer) = tcp.peer_addr() else { return };
            if let Ok(stream) = acceptor.accept(tcp).await {
                tell(stream, peer.ip().to_canonical().to_string()).await;
            }
        }
    })
}

async fn tell<T>(stream: T, peer: String)
where
    T: AsyncRead + AsyncWrite + Unpin + Send + 'static,
{
    let response = handler(move |_: Request<Bytes>| {
        let text = format!("{peer}\n");
        async move { reply(200, text) }
    });
    serve_http(stream, response).await;
}
