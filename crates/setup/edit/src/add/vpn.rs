//! A user adds their first hostname while a VPN is on, so the round has held its address back.
//!
//! A person may want exactly that address, and is asked by the [review](crate::review). That is not
//! offered if a configured record has another public address, because `allow_vpn` would replace it.

use crate::EditError;
use crate::add::AddAudience;
use crate::file_edit::FileEdit;
use crate::prepared::PreparedEdit;
use dynflare_config::{Origin, Settings};
use dynflare_core::quorum::uplink::detour::Detour;
use dynflare_core::quorum::uplink::new_vpn::VpnVerdict;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundMode;

/// Writes `allow_vpn` into the draft if a person can be asked for it, and returns whether it has.
/// Fails if a VPN keeps the planned records from their address otherwise.
pub(super) fn offer_or_refuse(
    edit: &mut PreparedEdit,
    plan: &[RecordEvent],
    audience: AddAudience,
    settings: &Settings,
) -> Result<bool, EditError> {
    // The service that a setup installs does not get the variables of this command.
    let allow_vpn = &settings.general.allow_vpn;
    if edit.is_left_to_checks && allow_vpn.value && matches!(allow_vpn.origin, Origin::Variable(_))
    {
        edit.apply(&FileEdit::AllowVpn)?;
        return Ok(true);
    }

    let mut held_events = Vec::new();
    let mut findings = Vec::new();
    for event in plan {
        let held = event.detections.iter().filter(|report| report.is_held() && report.has_result());
        for finding in held.filter_map(|report| report.detour.as_ref()) {
            if let Detour::Vpn(interface) = &finding.detour {
                held_events.push(event.clone());
                findings.push((interface, finding.new_vpn));
            }
        }
    }
    let Some(&(interface, _)) = findings.first() else { return Ok(false) };

    let is_harmless = findings.iter().all(|(_, verdict)| *verdict == Some(VpnVerdict::Unproven));
    if audience == AddAudience::Person && is_harmless {
        edit.apply(&FileEdit::AllowVpn)?;
        edit.forget_lookups();
        edit.vpn = Some(interface.clone());
        return Ok(true);
    }

    // With an address of the other IP version, the hostname is added without this one.
    let has_address = |event: &RecordEvent| !event.desired_values().is_empty();
    if plan.iter().any(has_address) {
        return Ok(false);
    }

    match edit.describe(&held_events, RoundMode::Plan, settings) {
        Ok(_) => Ok(false),
        // A setup has no file yet that could get the setting.
        Err(error) if edit.is_left_to_checks => Err(error.with_line(
            "to save that setting, repeat this command with the variable `DYNFLARE_ALLOW_VPN=true`",
        )),
        Err(error) => Err(error),
    }
}
