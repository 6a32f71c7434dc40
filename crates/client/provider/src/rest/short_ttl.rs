//! What an update does with an existing TTL that is below the provider's minimum.
//!
//! An update sends back the TTL that a record has, but a provider may refuse a TTL that it has set
//! itself. For example, a new domain at Hostinger has an A record with TTL 50, and writes need 60.
//! The TTL is only raised at providers that are known to refuse it, because many of our minimums
//! are hearsay or depend on the plan. At the others, a refusal gets a hint.

use crate::rest::api_client::has_error_code;
use dynflare_core::fault::{Fault, FaultClass};

/// When an update raises such a TTL to the minimum. A TTL that the user changes is never raised.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TtlRaising {
    Never,
    /// The API refuses a shorter TTL for all accounts.
    Always,
    /// The API lists a TTL of 0 for its own records, but writes need another. Other short TTLs are
    /// sent back as they are.
    IfZero,
    /// Only some plans allow a shorter TTL, so it is sent first. The others get this error code.
    AfterCode(&'static str),
}

impl TtlRaising {
    /// Whether this short TTL is raised without trying it first.
    pub(super) fn applies_at_once(self, seconds: u32) -> bool {
        self == Self::Always || (self == Self::IfZero && seconds == 0)
    }

    /// Whether a refused write gets the hint about its short TTL, because nothing raises it.
    pub(super) fn leaves(self, seconds: u32) -> bool {
        self == Self::Never || (self == Self::IfZero && seconds > 0)
    }

    /// Whether a write that has failed in this way is repeated with the minimum TTL. If a part of
    /// it has succeeded, the fault has another class, and the caller reads the records again first.
    pub(super) fn applies_after(self, fault: &Fault) -> bool {
        let Self::AfterCode(code) = self else { return false };
        fault.class == FaultClass::Invalid && has_error_code(fault, code)
    }
}

/// An existing TTL that is below the provider's minimum.
#[derive(Clone, Copy, Debug)]
pub(super) struct ShortTtl {
    pub(super) seconds: u32,
    pub(super) minimum: u32,
}

impl ShortTtl {
    /// Names the TTL as the likely cause of a refusal, unless the row knows a more precise one.
    pub(super) fn explain(self, fault: Fault) -> Fault {
        let has_general_hint = fault.hint.as_deref() == Some(FaultClass::Invalid.remedy());
        if fault.class != FaultClass::Invalid || !has_general_hint {
            return fault;
        }

        let Self { seconds, minimum } = self;
        fault.with_hint(format!(
            "give the record the option `ttl={minimum}`; its TTL of {seconds} s may be less than \
             the provider accepts in an update"
        ))
    }
}
