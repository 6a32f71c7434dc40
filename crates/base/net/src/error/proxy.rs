//! The errors of connections through a proxy.

use crate::error::NetError;
use std::time::Duration;

/// Why a connection through a proxy fails.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProxyError {
    /// There is no connection to the proxy.
    #[error("cannot be reached: {0}")]
    Unreachable(Box<NetError>),
    /// The proxy requires a login, and none is configured.
    #[error("requires a user name and password")]
    LoginRequired,
    /// The proxy does not accept the login.
    #[error("rejected the user name or password")]
    LoginRejected,
    /// The proxy does not accept logins with HTTP Basic.
    #[error("requires a login method that is not supported here ({methods})")]
    LoginUnsupported {
        /// The methods that it accepts.
        methods: String,
    },
    /// The proxy does not allow the connection.
    #[error("does not allow connections to {to} ({reason})")]
    NotAllowed {
        /// The server and its port.
        to: String,
        /// The answer of the proxy.
        reason: String,
    },
    /// The proxy could not connect to the server.
    #[error("could not connect to {to}: {reason}")]
    Failed {
        /// The server and its port.
        to: String,
        /// The answer of the proxy.
        reason: String,
    },
    /// The answer of the proxy does not follow its protocol.
    #[error("gave no valid answer: {0}")]
    Invalid(String),
    /// The proxy did not answer in time.
    #[error("did not connect to {to} within {} s", after.as_secs_f64())]
    TimedOut {
        /// The server and its port.
        to: String,
        /// The time limit.
        after: Duration,
    },
}

impl ProxyError {
    /// What the user can do.
    pub(super) fn hint(&self) -> &'static str {
        match self {
            Self::Unreachable(_) => "check the address of the proxy, and whether it is running",
            Self::LoginRequired => {
                "add them to the URL of the proxy: http://USER:PASSWORD@HOST:PORT"
            }
            Self::LoginRejected => "correct the user name and password in the URL of the proxy",
            Self::LoginUnsupported { .. } => {
                "allow the login method Basic on the proxy, or connections from this machine \
                 without a login"
            }
            Self::NotAllowed { .. } => {
                "allow this connection on the proxy, or set `proxy = \"none\"` \
                 (DYNFLARE_PROXY=none) to connect without it"
            }
            Self::Failed { .. } => {
                "check the Internet connection and the name servers of the proxy"
            }
            Self::Invalid(_) | Self::TimedOut { .. } => {
                "check whether the URL of the proxy has the right scheme: http, https, socks5 or \
                 socks5h"
            }
        }
    }
}
