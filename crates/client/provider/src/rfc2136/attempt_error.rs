//! The errors of a single attempt to send a request.

use crate::rfc2136::message::TsigVerifyError;
use dynflare_core::fault::Fault;
use dynflare_net::{Endpoint, NetError, RequestEffect};

/// Why there is no valid response.
#[derive(derive_more::From)]
pub(super) enum AttemptError {
    Net(NetError),
    Unverified(TsigVerifyError),
    /// The response is truncated, and TCP is not allowed.
    Truncated,
}

impl AttemptError {
    pub(super) fn may_have_been_sent(&self) -> bool {
        match self {
            Self::Net(error) => error.may_have_been_sent(),
            Self::Unverified(_) | Self::Truncated => true,
        }
    }

    pub(super) fn fault(self, server: &Endpoint, effect: RequestEffect) -> Fault {
        let class = effect.unclear_class();
        match self {
            Self::Net(error) => error.into_fault(effect),
            Self::Truncated => {
                Fault::invalid(format!("the response from {server} is too large for UDP"))
                    .with_hint("set `transport` to auto or tcp")
            }
            Self::Unverified(TsigVerifyError::Unsigned) => {
                Fault::new(class, format!("the response from {server} is not signed")).with_hint(
                    "check that this is the primary server itself and that it has this key",
                )
            }
            Self::Unverified(TsigVerifyError::Signature) => {
                Fault::new(class, format!("the response from {server} has an invalid signature"))
                    .with_hint(
                        "check the key's secret, and the clocks of this machine and the server",
                    )
            }
        }
    }
}
