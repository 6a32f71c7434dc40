//! Converts a server's error codes into a [`Fault`]: RCODE and TSIG error (IANA registries "DNS
//! RCODEs" and "TSIG error").
//!
//! Servers report the same problem differently. If a key may not change a name, BIND returns
//! REFUSED, and Knot DNS returns NOTAUTH with BADKEY. PowerDNS returns NOERROR without changing
//! anything, which the adapter detects by reading the RRset again. If the secret is wrong, BIND and
//! Knot DNS return NOTAUTH with BADSIG, and PowerDNS returns an unsigned REFUSED.

use crate::concurrent_change_fault;
use crate::rfc2136::message::{ResponseAuthentication, Rfc2136Response};
use domain::base::iana::{Rcode, TsigRcode};
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::RequestEffect;

impl Rfc2136Response {
    /// The meaning of an error response. `effect` says whether the request was a query or an
    /// update.
    pub(super) fn refusal(&self, effect: RequestEffect) -> Fault {
        let mut fault = self.meaning(effect);
        if self.signature == ResponseAuthentication::Missing {
            fault.what.push_str(", in an unsigned response");
        }
        fault.with_status(self.status())
    }

    fn meaning(&self, effect: RequestEffect) -> Fault {
        if self.rcode == Rcode::NOTAUTH
            && let Some(fault) = self.tsig.and_then(tsig_fault)
        {
            return fault;
        }
        match effect {
            RequestEffect::Read => query_fault(self.rcode),
            RequestEffect::Write => update_fault(self.rcode),
        }
    }

    /// The codes as text, such as `NOTAUTH (BADSIG)`.
    fn status(&self) -> String {
        let number = format!("RCODE {}", self.rcode.to_int());
        let rcode = self.rcode.to_mnemonic_str().map_or(number, str::to_owned);

        let Some(error) = self.tsig.filter(|error| *error != TsigRcode::NOERROR) else {
            return rcode;
        };
        match error.to_mnemonic_str() {
            Some(name) => format!("{rcode} ({name})"),
            None => format!("{rcode} (TSIG error {})", error.to_int()),
        }
    }
}

/// The meaning of a TSIG error (RFC 8945 §5.2).
fn tsig_fault(error: TsigRcode) -> Option<Fault> {
    Some(match error {
        TsigRcode::BADKEY => Fault::new(FaultClass::Denied, "the TSIG key was rejected").with_hint(
            "check the key's name and algorithm, and that the server allows it to change this \
             hostname and record type",
        ),
        TsigRcode::BADSIG => Fault::new(FaultClass::Denied, "the TSIG signature was rejected")
            .with_hint("use the same secret and algorithm as the server"),
        TsigRcode::BADTIME => Fault::new(
            FaultClass::Unavailable,
            "the clocks of this machine and the server differ too much",
        )
        .with_hint("correct the clock of this machine or of the server"),
        TsigRcode::BADTRUNC => {
            Fault::new(FaultClass::Denied, "the TSIG signature was rejected as too short")
                .with_hint("configure the server to accept full-length signatures for this key")
        }
        _ => return None,
    })
}

fn query_fault(rcode: Rcode) -> Fault {
    match rcode {
        Rcode::REFUSED => Fault::new(FaultClass::Denied, "the server refused the query").with_hint(
            "check that it is the zone's primary server and allows queries from this key and \
             machine",
        ),
        Rcode::NOTAUTH => {
            Fault::new(FaultClass::NoSuchZone, "the server is not authoritative for this zone")
                .with_hint("set `server` to the zone's primary server")
        }
        Rcode::SERVFAIL => Fault::new(FaultClass::Unavailable, "the server failed")
            .with_hint("check the server's log; the zone may not be loaded"),
        Rcode::FORMERR => Fault::unexpected("the server rejected the query as malformed"),
        Rcode::NOTIMP => Fault::invalid("the server does not support this type of query"),
        _ => Fault::unexpected("the server returned an unexpected response code"),
    }
}

fn update_fault(rcode: Rcode) -> Fault {
    match rcode {
        Rcode::REFUSED => Fault::new(FaultClass::Denied, "the server refused the update").with_hint(
            "in the server's update policy, allow this key (or this machine's address) to change \
             this hostname and record type",
        ),
        Rcode::NOTAUTH => Fault::new(FaultClass::NoSuchZone, "the server is not authoritative for \
            this zone")
            .with_hint("set `server` to the zone's primary server, and check the zone"),
        Rcode::NOTZONE => Fault::invalid("the hostname is not in the zone")
            .with_hint("correct the zone of this record, or use `auto`"),
        Rcode::NOTIMP => Fault::invalid("the server does not accept updates")
            .with_hint("allow dynamic updates (RFC 2136) for this zone on the server"),
        // The server may have forwarded the update and received no response (RFC 2136 §2.2, §6).
        Rcode::SERVFAIL => Fault::new(FaultClass::Unconfirmed, "the server reported a failure \
            during the update")
            .with_hint("check the server's log; it may be unable to write the zone"),
        Rcode::FORMERR => Fault::invalid("the server rejected the update as malformed"),
        Rcode::NXRRSET | Rcode::YXRRSET | Rcode::NXDOMAIN | Rcode::YXDOMAIN =>
            concurrent_change_fault(),
        _ => Fault::unexpected("the server returned an unexpected response code"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::base::MessageBuilder;

    const NONE: Option<TsigRcode> = None;

    fn response(
        rcode: Rcode,
        tsig: Option<TsigRcode>,
        signature: ResponseAuthentication,
    ) -> Rfc2136Response {
        let message = MessageBuilder::new_vec().into_message();
        Rfc2136Response { message, rcode, tsig, signature }
    }

    #[test]
    fn describes_every_refusal_of_an_update() {
        let table = [
            (
                Rcode::REFUSED,
                NONE,
                ResponseAuthentication::Valid,
                "denied: the server refused the update (REFUSED)",
            ),
            (
                Rcode::REFUSED,
                NONE,
                ResponseAuthentication::Missing,
                "denied: the server refused the update, in an unsigned response (REFUSED)",
            ),
            (
                Rcode::NOTAUTH,
                Some(TsigRcode::BADKEY),
                ResponseAuthentication::Missing,
                "denied: the TSIG key was rejected, in an unsigned response (NOTAUTH (BADKEY))",
            ),
            (
                Rcode::NOTAUTH,
                Some(TsigRcode::BADSIG),
                ResponseAuthentication::Missing,
                "denied: the TSIG signature was rejected, in an unsigned response (NOTAUTH \
                 (BADSIG))",
            ),
            (
                Rcode::NOTAUTH,
                Some(TsigRcode::BADTRUNC),
                ResponseAuthentication::Valid,
                "denied: the TSIG signature was rejected as too short (NOTAUTH (BADTRUNC))",
            ),
            (
                Rcode::NOTAUTH,
                Some(TsigRcode::BADTIME),
                ResponseAuthentication::Valid,
                "unavailable: the clocks of this machine and the server differ too much (NOTAUTH \
                 (BADTIME))",
            ),
            (
                Rcode::NOTAUTH,
                Some(TsigRcode::NOERROR),
                ResponseAuthentication::Valid,
                "no-such-zone: the server is not authoritative for this zone (NOTAUTH)",
            ),
            (
                Rcode::NOTZONE,
                NONE,
                ResponseAuthentication::Valid,
                "invalid: the hostname is not in the zone (NOTZONE)",
            ),
            (
                Rcode::NOTIMP,
                NONE,
                ResponseAuthentication::NoKey,
                "invalid: the server does not accept updates (NOTIMP)",
            ),
            (
                Rcode::SERVFAIL,
                NONE,
                ResponseAuthentication::Valid,
                "unconfirmed: the server reported a failure during the update (SERVFAIL)",
            ),
            (
                Rcode::FORMERR,
                NONE,
                ResponseAuthentication::NoKey,
                "invalid: the server rejected the update as malformed (FORMERR)",
            ),
            (
                Rcode::NXRRSET,
                NONE,
                ResponseAuthentication::Valid,
                "unconfirmed: another program changed the records in the meantime (NXRRSET)",
            ),
            (
                Rcode::YXRRSET,
                NONE,
                ResponseAuthentication::Valid,
                "unconfirmed: another program changed the records in the meantime (YXRRSET)",
            ),
            (
                Rcode::YXDOMAIN,
                NONE,
                ResponseAuthentication::Valid,
                "unconfirmed: another program changed the records in the meantime (YXDOMAIN)",
            ),
            (
                Rcode::NXDOMAIN,
                NONE,
                ResponseAuthentication::Valid,
                "unconfirmed: another program changed the records in the meantime (NXDOMAIN)",
            ),
            (
                Rcode::masked_from_int(11),
                NONE,
                ResponseAuthentication::Valid,
                "unexpected: the server returned an unexpected response code (RCODE 11)",
            ),
        ];
        for (rcode, tsig, signature, expected) in table {
            let fault = response(rcode, tsig, signature).refusal(RequestEffect::Write);
            assert_eq!(format!("{}: {fault}", fault.class), expected);
        }
    }

    #[test]
    fn describes_a_refused_query_differently_from_a_refused_update() {
        let table = [
            (Rcode::REFUSED, "denied: the server refused the query (REFUSED)"),
            (
                Rcode::NOTAUTH,
                "no-such-zone: the server is not authoritative for this zone (NOTAUTH)",
            ),
            (Rcode::SERVFAIL, "unavailable: the server failed (SERVFAIL)"),
            (Rcode::FORMERR, "unexpected: the server rejected the query as malformed (FORMERR)"),
            (Rcode::NOTIMP, "invalid: the server does not support this type of query (NOTIMP)"),
            (
                Rcode::YXRRSET,
                "unexpected: the server returned an unexpected response code (YXRRSET)",
            ),
        ];
        for (rcode, expected) in table {
            let fault =
                response(rcode, NONE, ResponseAuthentication::NoKey).refusal(RequestEffect::Read);
            assert_eq!(format!("{}: {fault}", fault.class), expected);
        }
    }

    #[test]
    fn a_wrong_clock_has_a_hint_and_is_retried() {
        let fault =
            response(Rcode::NOTAUTH, Some(TsigRcode::BADTIME), ResponseAuthentication::Missing)
                .refusal(RequestEffect::Write);
        assert_eq!(
            fault.hint.as_deref(),
            Some("correct the clock of this machine or of the server")
        );
        assert!(fault.class.policy().is_temporary());
    }
}
