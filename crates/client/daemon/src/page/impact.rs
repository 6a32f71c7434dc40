//! Whether visitors still reach the hostnames whose updates fail.

use crate::page::icon::StatusIcon;
use crate::page::{PageContent, capitalize, text};
use dynflare_report::status::{DaemonStatus, FailureImpact, ImpactGroup, RecordCondition};
use maud::{Markup, html};

/// One sentence for each kind of impact, or nothing if no update fails.
pub(super) fn render_impact(page: PageContent<'_>) -> Markup {
    let groups = ImpactGroup::all(page.status);
    html! {
        @if !groups.is_empty() {
            ul.impact {
                @for group in groups {
                    @let sentence = capitalize(&text(&group.sentence(page.now)));
                    li { (icon(group.impact).with_text(&sentence)) }
                }
            }
        }
    }
}

/// Whether updates fail, but all hostnames with a problem still have the right address.
pub(super) fn is_harmless(status: &DaemonStatus) -> bool {
    let mut problems = status.name_conditions().into_iter().filter(|one| one.is_problem());
    let groups = ImpactGroup::all(status);

    matches!(groups.as_slice(), [only] if only.impact == FailureImpact::RightAddress)
        && problems.all(|condition| condition == RecordCondition::Failing)
}

fn icon(impact: FailureImpact) -> StatusIcon {
    match impact {
        FailureImpact::WrongAddress { .. } => StatusIcon::Bad,
        FailureImpact::RightAddress => StatusIcon::Good,
        FailureImpact::Unknown => StatusIcon::Unknown,
    }
}
