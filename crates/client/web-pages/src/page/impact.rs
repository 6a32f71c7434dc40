//! Whether the hostnames whose updates fail have an outdated address.

use crate::page::icon::StatusIcon;
use crate::page::{PageContent, capitalize, text};
use dynflare_core::address::Family;
use dynflare_core::failure::problem::ProblemKey;
use dynflare_report::status::{
    DaemonStatus, FailureImpact, ImpactGroup, IpVersions, RecordCondition, RecordImpact,
    RecordState, RecordStatus,
};
use maud::{Html, html};

/// One sentence about the worst impact, or nothing if no update fails.
pub(super) fn render_impact(page: PageContent<'_>) -> Html {
    html! {
        @if let Some(worst) = ImpactGroup::all(page.status).first() {
            @let sentence = capitalize(&text(&worst.summary(page.now)));
            p.impact { (icon(worst.impact).with_text(&sentence)) }
        }
    }
}

/// For the card of a problem, what the banner leaves out about these records.
pub(super) fn render_addresses_of<'a>(
    page: PageContent<'a>,
    impacts: impl Iterator<Item = RecordImpact<'a>>,
    worst: Option<FailureImpact>,
) -> Html {
    let mut groups = ImpactGroup::among(impacts, page.status);
    groups.retain(|group| group.impact.is_wrong_address() || Some(group.impact) != worst);
    html! { @for group in groups { p { (capitalize(&text(&group.sentence(page.now)))) } } }
}

/// Whether updates fail, but the address of all hostnames with a problem is still the same.
pub(super) fn is_harmless(status: &DaemonStatus) -> bool {
    let mut problems = status.name_conditions().into_iter().filter(|one| one.is_problem());
    let groups = ImpactGroup::all(status);

    matches!(groups.as_slice(), [only] if only.impact == FailureImpact::RightAddress)
        && problems.all(|condition| condition == RecordCondition::Failing)
}

/// The IP version of the failing ones among these records, if they share one that is worth naming.
pub(super) fn failing_version<'a>(
    records: impl IntoIterator<Item = &'a RecordStatus>,
    versions: IpVersions,
) -> Option<Family> {
    let failing = records.into_iter().filter(|one| one.condition() == RecordCondition::Failing);
    let failing: Vec<_> = failing.collect();

    // If IPv4 is down, the update of an AAAA record fails although IPv6 works.
    let is_cut_off = |one: &&RecordStatus| {
        one.state != RecordState::NotAgreed
            && matches!(one.problem_keys.first(), Some(ProblemKey::Connection { .. }))
    };
    if failing.iter().any(is_cut_off) {
        return None;
    }
    versions.only_version(failing.iter().map(|one| &one.record))
}

/// The state in the row of a failing hostname with these records.
pub(super) fn render_failure(records: &[&RecordStatus], versions: IpVersions) -> Html {
    let failing = match failing_version(records.iter().copied(), versions) {
        Some(version) => format!("{version} failing"),
        None => "Failing".to_owned(),
    };

    let group = ImpactGroup::of_hostname(records, versions);
    match group.as_ref().map(|group| (group.impact, group.address())) {
        Some((FailureImpact::WrongAddress { .. }, address)) => {
            StatusIcon::Bad.with_text(&format!("{address} not published"))
        }
        Some((FailureImpact::RightAddress, address)) => html! {
            span.harmless { (StatusIcon::Bad.with_text(&format!("{failing}, same {address}"))) }
        },
        Some((FailureImpact::Unknown, _)) | None => StatusIcon::Bad.with_text(&failing),
    }
}

fn icon(impact: FailureImpact) -> StatusIcon {
    match impact {
        FailureImpact::WrongAddress { .. } => StatusIcon::Bad,
        FailureImpact::RightAddress => StatusIcon::Good,
        FailureImpact::Unknown => StatusIcon::Unknown,
    }
}
