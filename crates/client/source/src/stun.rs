//! STUN servers: Binding requests over UDP, TCP and TLS (RFC 8489).
//!
//! Over TLS the server is authenticated, so its answer counts. Answers over UDP and TCP can be
//! forged on the way, so such a source is only a witness unless the user decides otherwise. The
//! configured host is used directly: no SRV records are looked up (§8.1), and redirects to another
//! server (§10) are not followed.
//!
//! Specs: `stun:HOST[:PORT]`, `stun:tcp://HOST[:PORT]`, `stun:tls://HOST[:PORT][#NAME]`.

mod message;

pub use message::fuzz;

use crate::family_endpoints::is_reachable_over;
use crate::server::{ServerTransport, SourceServer};
use crate::{Engine, SourceError, SourceQuestion};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::quorum::Opinion;
use dynflare_net::EndpointError;
use dynflare_net::resource::Resource;
use message::StunRequest;

/// The default ports of STUN and of STUN over TLS (§18.6).
const PORTS: [u16; 2] = [3478, 5349];

/// One STUN server.
#[derive(Debug)]
pub(super) struct StunEngine {
    pub(super) server: SourceServer,
}

/// Why a spec is not a valid STUN server.
#[derive(Clone, Copy, Debug, thiserror::Error)]
pub enum StunSpecError {
    /// The transport is unknown.
    #[error("stun: unknown transport; write stun:HOST, stun:tcp://HOST or stun:tls://HOST")]
    Transport,
    /// The server is invalid.
    #[error("stun: {0}")]
    Server(#[from] EndpointError),
    /// A certificate name without TLS.
    #[error("stun: a certificate name after `#` requires tls://")]
    Certificate,
}

impl StunEngine {
    /// Parses what follows `stun:`.
    pub(super) fn parse(text: &str) -> Result<Self, StunSpecError> {
        let (scheme, server) = text.split_once("://").unwrap_or(("udp", text));
        let transport = scheme.parse().map_err(|_| StunSpecError::Transport)?;
        let server = SourceServer::parse(transport, server, PORTS)?;
        if server.endpoint.certificate_name.is_some() && !server.is_authenticated() {
            return Err(StunSpecError::Certificate);
        }
        Ok(Self { server })
    }

    /// The server in canonical spec syntax.
    pub(super) fn spec(&self) -> String {
        match self.server.transport {
            ServerTransport::Udp => format!("stun:{}", self.server.spec()),
            transport => format!("stun:{transport}://{}", self.server.spec()),
        }
    }
}

#[async_trait]
impl Engine for StunEngine {
    fn kind(&self) -> &'static str {
        match self.server.transport {
            ServerTransport::Udp => "stun",
            ServerTransport::Tcp => "stun-tcp",
            ServerTransport::Tls => "stun-tls",
        }
    }

    fn supports_family(&self, family: Family) -> bool {
        is_reachable_over(&self.server.endpoint.host, family)
    }

    fn is_trusted(&self) -> bool {
        self.server.is_authenticated()
    }

    fn resources(&self) -> Vec<Resource> {
        vec![Resource::host(&self.server.endpoint.host)]
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        self.server.ask(&StunRequest::new(question.family), question).await.map(Opinion::Address)
    }
}
