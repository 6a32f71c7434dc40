//! A user adds their first hostname while a VPN is on, so the round has held its address back.
//!
//! A person may want exactly that address, and is asked by the [review](crate::review). That is not
//! offered if a configured record has another public address, because `allow_vpn` would replace it.
//! Nor is it offered for a transparent proxy, which a round does not hold back for lack of proof.

use crate::EditError;
use crate::add::AddAudience;
use crate::file_edit::FileEdit;
use crate::prepared::PreparedEdit;
use dynflare_config::{Origin, Settings};
use dynflare_core::quorum::uplink::detour::Detour;
use dynflare_core::quorum::uplink::new_vpn::VpnVerdict;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundMode;
use dynflare_messages::step::uses_variables;

/// Writes `allow_vpn` into the draft if a person can be asked for it, and returns whether it has.
/// Fails if a detour keeps the planned records from their address otherwise.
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
            held_events.push(event.clone());
            findings.push(finding);
        }
    }
    if findings.is_empty() {
        return Ok(false);
    }

    let interface = findings.iter().find_map(|finding| match &finding.detour {
        Detour::Vpn(interface) => Some(interface),
        Detour::TransparentProxy(_) => None,
    });
    let is_harmless = findings.iter().all(|one| one.new_vpn == Some(VpnVerdict::Unproven));
    if let Some(interface) = interface
        && audience == AddAudience::Person
        && is_harmless
    {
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
        Err(error) if (edit.draft.is_new() || edit.draft.is_for_browser) && !uses_variables() => {
            Err(error.with_line(
                "instead of that setting, you can start Dynflare with the variable \
                 `DYNFLARE_ALLOW_VPN=true`",
            ))
        }
        Err(error) => Err(error),
    }
}
