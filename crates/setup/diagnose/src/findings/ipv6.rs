//! Judges which of this machine's IPv6 addresses the sources see, and whether it is stable.

use crate::findings::Finding;
use crate::findings::FindingSubject::Ipv6;
use dynflare_messages::step::{HintStep, uses_variables};
use dynflare_report::detection::{DetectionReport, TemporaryAddress};
use dynflare_report::words::join_and;
use dynflare_source::interface::selection::{AddressSelection, UnselectedReason};
use std::net::IpAddr;

/// The finding if the sources report a temporary address, and the published one is what the user
/// wants.
pub fn judge_temporary_address(report: &DetectionReport) -> Option<Finding> {
    let address = report.address()?;
    let message = match report.temporary? {
        TemporaryAddress::Replaced(seen) => {
            format!(
                "IP lookup services see the temporary address {seen}; the permanent address \
                 {address} is published"
            )
        }
        TemporaryAddress::Chosen => {
            format!("the temporary address {address} is published, as configured")
        }
        TemporaryAddress::WithoutPermanent => return None,
    };
    Some(Finding::ok(Ipv6, message))
}

/// The finding about the addresses of the interface with the default route, and about the detected
/// address.
pub fn judge_address_selection(selection: &AddressSelection, agreed: Option<IpAddr>) -> Finding {
    match agreed {
        Some(detected) => judge_detected_address(selection, detected),
        None => judge_interface(selection),
    }
}

/// The finding if the sources have not agreed on an address.
fn judge_interface(selection: &AddressSelection) -> Finding {
    let link = &selection.link;
    let others = other_addresses(selection);

    let Some(chosen) = selection.chosen else {
        let hint = "check whether the router announces an IPv6 prefix, and whether your Internet \
                    provider supports IPv6";
        return Finding::note(Ipv6, format!("{link} has no public IPv6 address{others}"))
            .hint(hint);
    };

    let address = chosen.address;
    let lifetime = chosen.preferred;
    Finding::ok(Ipv6, format!("{address} on {link} is stable (preferred for {lifetime}){others}"))
}

/// Compares the address that the sources see with those of the interface.
fn judge_detected_address(selection: &AddressSelection, detected: IpAddr) -> Finding {
    let link = &selection.link;
    let others = other_addresses(selection);
    let seen = format!("IP lookup services see {detected} on {link}");

    if let Some(chosen) = selection.chosen.filter(|chosen| chosen.address == detected) {
        let stability = if chosen.flags.is_temporary() { "temporary" } else { "stable" };
        return Finding::ok(Ipv6, format!("{seen}: {stability}{others}"));
    }

    let chosen = selection.chosen.map(|chosen| chosen.address);
    let Some((_, reason)) =
        selection.unselected.iter().find(|(other, _)| other.address == detected)
    else {
        let alternative = chosen.map_or(others, |chosen| format!("; it has {chosen}"));
        let message = format!(
            "IP lookup services see {detected}, which is not an address of {link}{alternative}"
        );
        return Finding::note(Ipv6, message)
            .hint("no action needed if this is the address of a tunnel or another machine");
    };

    let stable = chosen.map_or_default(|chosen| format!("; {chosen} is stable"));
    let finding = match reason {
        UnselectedReason::Temporary => Finding::note(
            Ipv6,
            format!("{seen}, a temporary address that will soon be replaced{stable}"),
        ),
        UnselectedReason::Deprecated => Finding::warning(
            Ipv6,
            format!("{seen}, which is deprecated and should no longer be used{stable}"),
        ),
        reason => Finding::note(Ipv6, format!("{seen}: {reason}{stable}")),
    };

    finding.hint(match chosen {
        Some(_) if uses_variables() => {
            let entry = format!("ACCOUNT:auto:AAAA:HOSTNAME?source=interface:{link}");
            format!(
                "to publish the stable address, {}; the hostname's present entry must then only \
                 have the type A",
                HintStep::Add(vec![entry]).current_words()
            )
        }
        Some(_) => format!(
            "to publish the stable address, use the interface as the source: `spec = \
             \"interface:{link}\"` with `quorum = 1` (see the IPv6 guide)"
        ),
        None => "configure the system to create a stable address, too (RFC 7217)".to_owned(),
    })
}

/// The reasons why the other addresses are not suitable. Link-local addresses are left out.
fn other_addresses(selection: &AddressSelection) -> String {
    let is_ignored =
        |address: IpAddr| matches!(address, IpAddr::V6(v6) if v6.is_unicast_link_local());
    let unselected =
        selection.unselected.iter().filter(|(address, _)| !is_ignored(address.address));
    let addresses: Vec<String> =
        unselected.map(|(address, reason)| format!("{} ({reason})", address.address)).collect();
    if addresses.is_empty() {
        String::new()
    } else {
        format!("; other addresses: {}", join_and(&addresses))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::address::Family;
    use dynflare_messages::problem::ProblemLevel;
    use dynflare_net::interfaces::NetworkSnapshot;
    use dynflare_source::AddressFilters;
    use dynflare_source::interface::selection::AddressCriteria;

    const TEMPORARY: u32 = 0x1;
    const DEPRECATED: u32 = 0x20;

    fn finding_for(addresses: &[(&str, u32, u32)], agreed: &str) -> (ProblemLevel, String) {
        let filters = AddressFilters {
            allow: vec!["2001:db8::/32".parse().expect("a prefix")],
            deny: vec![],
        };
        let snapshot = NetworkSnapshot::sample(addresses);
        let selection = AddressCriteria::default()
            .judge(&snapshot, Family::V6, &filters)
            .expect("an interface");
        let finding = judge_address_selection(&selection, agreed.parse().ok());
        assert_eq!(
            finding.problem.explanation.hint.is_none(),
            finding.problem.level == ProblemLevel::Ok,
            "{finding:?}"
        );
        (finding.problem.level, finding.message())
    }

    #[test]
    fn reports_whether_the_detected_address_is_stable() {
        let stable = ("2001:db8::50/64", 0, 1800);
        let temporary = ("2001:db8::7e57/64", TEMPORARY, 300);
        let old = ("2001:db8:1::50/64", DEPRECATED, 0);
        let local = ("fe80::1/64", 0, 1800);
        for (addresses, agreed, level, message) in [
            (
                vec![local, stable, temporary],
                "2001:db8::50",
                ProblemLevel::Ok,
                "IP lookup services see 2001:db8::50 on lan0: stable; other \
                 addresses: 2001:db8::7e57 (temporary)",
            ),
            (
                vec![stable, temporary],
                "2001:db8::7e57",
                ProblemLevel::Note,
                "IP lookup services see 2001:db8::7e57 on lan0, a temporary address that will soon \
                 be replaced; 2001:db8::50 is stable",
            ),
            (
                vec![temporary],
                "2001:db8::7e57",
                ProblemLevel::Note,
                "IP lookup services see 2001:db8::7e57 on lan0, a temporary address that will soon \
                 be replaced",
            ),
            (
                vec![stable, old],
                "2001:db8:1::50",
                ProblemLevel::Warning,
                "IP lookup services see 2001:db8:1::50 on lan0, which is deprecated and should no \
                 longer be used; 2001:db8::50 is stable",
            ),
            (
                vec![stable],
                "2001:db8:2::9",
                ProblemLevel::Note,
                "IP lookup services see 2001:db8:2::9, which is not an address of lan0; it has \
                 2001:db8::50",
            ),
            (
                vec![stable],
                "",
                ProblemLevel::Ok,
                "2001:db8::50 on lan0 is stable (preferred for 1800 s)",
            ),
            (vec![local], "", ProblemLevel::Note, "lan0 has no public IPv6 address"),
        ] {
            assert_eq!(
                finding_for(&addresses, agreed),
                (level, message.to_owned()),
                "{addresses:?} {agreed}"
            );
        }
    }
}
