//! Announcements that routers multicast on the local network: NAT-PMP's external address (RFC 6886
//! §3.2.1) and PCP's ANNOUNCE (RFC 6887 §14.1). Both include the age of the router's state (RFC
//! 6886 §3.6, RFC 6887 §8.5).
//!
//! Announcements are not authenticated: any machine on the link can send them. The caller must
//! check the sender's address.

use crate::router::RouterProtocol;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// The port that announcements are sent to (RFC 6886 §3.2.1, RFC 6887 §19.1).
pub const PORT: u16 = 5350;

/// The IPv4 multicast group of announcements: all nodes on the link.
pub const GROUP_V4: Ipv4Addr = Ipv4Addr::new(224, 0, 0, 1);

/// The IPv6 multicast group of announcements.
pub const GROUP_V6: Ipv6Addr = Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1);

/// The largest PCP message, in bytes (RFC 6887 §7).
pub const LARGEST: usize = 1100;

/// One announcement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RouterAnnouncement {
    /// [`RouterProtocol::NatPmp`] or [`RouterProtocol::Pcp`].
    pub protocol: RouterProtocol,
    /// How long the router has kept its state, in seconds.
    pub epoch: u32,
    /// The external address of the router, if the announcement contains it.
    pub external: Option<Ipv4Addr>,
}

/// Parses a datagram. `None` if it is not an announcement.
pub fn read(message: &[u8]) -> Option<RouterAnnouncement> {
    match message {
        // RFC 6886 §3.2: version 0, response to opcode 0, result, epoch, address.
        [0, 0x80, high, low, _, _, _, _, a, b, c, d] => {
            let is_success = [*high, *low] == [0, 0];
            let external = Ipv4Addr::new(*a, *b, *c, *d);
            let external = Some(external).filter(|address| is_success && !address.is_unspecified());
            let epoch = number(message, 4)?;
            Some(RouterAnnouncement { protocol: RouterProtocol::NatPmp, epoch, external })
        }
        // RFC 6887 §7.2: version 2, response to opcode 0, success. Options may follow the header.
        [2, 0x80, _, 0, ..]
            if (24..=LARGEST).contains(&message.len()) && message.len().is_multiple_of(4) =>
        {
            let epoch = number(message, 8)?;
            Some(RouterAnnouncement { protocol: RouterProtocol::Pcp, epoch, external: None })
        }
        _ => None,
    }
}

fn number(message: &[u8], offset: usize) -> Option<u32> {
    Some(u32::from_be_bytes(*message.get(offset..)?.first_chunk()?))
}

impl RouterAnnouncement {
    /// Whether the router lost its state between `earlier` and this announcement, `elapsed` later.
    pub fn is_after_restart(&self, earlier: &Self, elapsed: Duration) -> bool {
        let (before, now, elapsed) =
            (u64::from(earlier.epoch), u64::from(self.epoch), elapsed.as_secs());
        let increase = now.saturating_sub(before);
        let tolerance = match self.protocol {
            // RFC 6886 §3.6: the epoch must grow by at least seven eighths of the elapsed time,
            // with two seconds of tolerance.
            RouterProtocol::NatPmp => elapsed / 8,
            // RFC 6887 §8.5: the clocks may differ by one sixteenth.
            RouterProtocol::Pcp | RouterProtocol::Upnp => elapsed / 16,
        };
        let is_behind = now + 1 < before || increase + 2 < elapsed - tolerance;
        let is_ahead = self.protocol == RouterProtocol::Pcp
            && elapsed.saturating_add(2) < increase - increase / 16;
        is_behind || is_ahead
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;
    use std::assert_matches;

    const NAT_PMP: [u8; 12] = [0, 128, 0, 0, 0, 0, 1, 44, 203, 0, 113, 7];

    fn pcp(epoch: u32) -> Vec<u8> {
        let mut message = vec![0; 24];
        message[..2].copy_from_slice(&[2, 0x80]);
        message[8..12].copy_from_slice(&epoch.to_be_bytes());
        message
    }

    #[test]
    fn reads_both_kinds_of_announcement() {
        let external = Some(Ipv4Addr::new(203, 0, 113, 7));
        let announced =
            RouterAnnouncement { protocol: RouterProtocol::NatPmp, epoch: 300, external };
        assert_eq!(read(&NAT_PMP), Some(announced));
        assert_eq!(
            read(&pcp(300)),
            Some(RouterAnnouncement { protocol: RouterProtocol::Pcp, external: None, ..announced })
        );
    }

    #[test]
    fn an_announcement_can_lack_an_address() {
        let mut refused = NAT_PMP;
        refused[3] = 3;
        let mut zero = NAT_PMP;
        zero[8..].fill(0);
        for message in [refused, zero] {
            assert_eq!(read(&message).map(|announcement| announcement.external), Some(None));
        }
    }

    #[test]
    fn rejects_requests_other_responses_and_fragments() {
        let mut longer = NAT_PMP.to_vec();
        longer.push(0);
        let mut refused = pcp(1);
        refused[3] = 1;
        let mut map = pcp(1);
        map[1] = 0x81;
        let mut request = pcp(1);
        request[1] = 0;
        let mut huge = pcp(1);
        huge.resize(LARGEST + 4, 0);
        for message in [
            longer,
            NAT_PMP[..11].to_vec(),
            pcp(1)[..20].to_vec(),
            [pcp(1), vec![0]].concat(),
            refused,
            map,
            request,
            huge,
            Vec::new(),
        ] {
            assert_eq!(read(&message), None, "{message:?}");
        }
    }

    #[test]
    fn detects_lost_state_by_the_epoch() {
        let announcement = |protocol, epoch| RouterAnnouncement { protocol, epoch, external: None };
        for (protocol, before, now, elapsed, expected) in [
            (RouterProtocol::Pcp, 1000, 1060, 60, false),
            (RouterProtocol::Pcp, 1000, 999, 0, false),
            (RouterProtocol::Pcp, 1000, 998, 0, true),
            (RouterProtocol::Pcp, 1000, 5, 3600, true),
            (RouterProtocol::Pcp, 1000, 1600, 10, true),
            (RouterProtocol::Pcp, 10, 20, 3600, true),
            (RouterProtocol::NatPmp, 1000, 1060, 60, false),
            (RouterProtocol::NatPmp, 1000, 1052, 60, false),
            (RouterProtocol::NatPmp, 1000, 3, 60, true),
            (RouterProtocol::NatPmp, 10, 30, 3600, true),
            (RouterProtocol::NatPmp, u32::MAX, 0, 10, true),
            (RouterProtocol::NatPmp, 0, u32::MAX, 10, false),
        ] {
            let elapsed = Duration::from_secs(elapsed);
            let result = announcement(protocol, now)
                .is_after_restart(&announcement(protocol, before), elapsed);
            assert_eq!(result, expected, "{protocol:?} {before} to {now} in {elapsed:?}");
        }
    }

    #[test]
    fn garbled_input_never_panics() {
        let mut last = None;
        each_garbled(&[&NAT_PMP, &pcp(300)], |message| {
            let Some(announcement) = read(message) else { return };
            assert_matches!(message[..2], [0 | 2, 0x80]);
            if let Some(earlier) = last.replace(announcement) {
                let _judged = announcement.is_after_restart(&earlier, Duration::MAX);
                let _judged = announcement.is_after_restart(&earlier, Duration::ZERO);
            }
        });
    }
}
