//! The last vote of the IP lookup services, as a row of dots and as a clause.

use crate::page::text;
use dynflare_net::text::quantity::pluralize;
use dynflare_report::history_event::StoredBallot;
use dynflare_report::status::{AddressStatus, AddressVerdict};
use itertools::Itertools as _;
use maud::{Html, html};
use std::collections::BTreeMap;

/// The part that a service had in the vote. If an operator has several answers, the first kind
/// counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Part {
    Agreed,
    Disagreed,
    /// It has answered, but there is no majority.
    Undecided,
    /// It has answered through a VPN or a proxy.
    Detour,
    Failed,
}

impl Part {
    fn of(ballot: &StoredBallot, status: &AddressStatus) -> Self {
        let is_published = status.address.is_some() && ballot.said.parse().ok() == status.address;
        match status.verdict {
            _ if !ballot.is_opinion() => Self::Failed,
            AddressVerdict::Agreed if is_published => Self::Agreed,
            AddressVerdict::Agreed => Self::Disagreed,
            AddressVerdict::Detour => Self::Detour,
            _ => Self::Undecided,
        }
    }

    /// The class of its dot. Each has its own shape, so that the meaning does not depend on the
    /// colour.
    fn class(self) -> &'static str {
        match self {
            Self::Agreed => "agreed",
            Self::Disagreed => "disagreed",
            Self::Undecided | Self::Detour => "undecided",
            Self::Failed => "failed",
        }
    }

    /// With a majority, the first part already says what is counted.
    fn describe(self, count: usize, has_majority: bool) -> String {
        let ending = if count == 1 { "s" } else { "" };
        match self {
            Self::Agreed => format!("Confirmed by {}", pluralize(count, "service")),
            Self::Disagreed => format!("{count} disagree{ending}"),
            Self::Undecided => format!("{} without a majority", pluralize(count, "answer")),
            Self::Detour => format!("{} through a VPN or proxy", pluralize(count, "answer")),
            Self::Failed if has_majority => format!("{count} failed"),
            Self::Failed => format!("{} failed", pluralize(count, "IP lookup")),
        }
    }
}

/// The operators that had each part.
pub(super) struct Vote<'a>(BTreeMap<Part, Vec<&'a str>>);

impl<'a> Vote<'a> {
    pub(super) fn of(status: &'a AddressStatus) -> Self {
        let ballots = status
            .ballots
            .iter()
            .map(|ballot| (Part::of(ballot, status), ballot.operator.as_str()));
        let mut operators: BTreeMap<Part, Vec<&str>> = BTreeMap::new();
        for (part, operator) in ballots.sorted().unique_by(|(_, operator)| *operator) {
            operators.entry(part).or_default().push(operator);
        }
        Self(operators)
    }

    fn has_majority(&self) -> bool {
        self.0.contains_key(&Part::Agreed)
    }

    /// The answers as a clause: `Confirmed by 3 services, 1 disagrees, 1 failed`.
    pub(super) fn summary(&self) -> String {
        self.0
            .iter()
            .map(|(part, operators)| part.describe(operators.len(), self.has_majority()))
            .join(", ")
    }

    /// One dot for each operator. The words after each group explain its dots, also to a screen
    /// reader. With a majority, a failed service is no problem, so it is not red.
    pub(super) fn render(&self) -> Html {
        // During an outage, all services are tried, and a long row of crosses would add nothing.
        if self.0.keys().eq([&Part::Failed]) {
            return html! { span.vote { (self.summary()) } };
        }

        html! {
            @if !self.0.is_empty() {
                span.vote.majority[self.has_majority()] {
                    @for (part, operators) in &self.0 {
                        span {
                            @for operator in operators {
                                i class=(part.class()) title=(text(operator)) {}
                            }
                            (part.describe(operators.len(), self.has_majority()))
                        } " "
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(verdict: AddressVerdict, answers: &[(&str, &str)]) -> AddressStatus {
        let ballot = |(operator, said): &(&str, &str)| StoredBallot {
            source: (*operator).into(),
            operator: (*operator).into(),
            family: 4,
            said: (*said).into(),
            took_ms: None,
        };
        let (address, ballots) = ("203.0.113.7".parse().ok(), answers.iter().map(ballot).collect());
        AddressStatus {
            family: 4,
            address,
            verdict,
            ballots,
            panel: 5,
            quorum: 3,
            ..AddressStatus::default()
        }
    }

    fn dots(status: &AddressStatus) -> Vec<String> {
        let markup = Vote::of(status).render().into_string();
        markup
            .split("<i class=\"")
            .skip(1)
            .filter_map(|rest| rest.split('"').next())
            .map(Into::into)
            .collect()
    }

    #[test]
    fn each_operator_that_was_asked_has_one_dot() {
        let answers =
            [("a", "timeout"), ("a", "203.0.113.7"), ("b", "203.0.113.7"), ("c", "203.0.113.7")];
        let status = status(AddressVerdict::Agreed, &answers);

        assert_eq!(dots(&status), ["agreed", "agreed", "agreed"]);
        assert_eq!(Vote::of(&status).summary(), "Confirmed by 3 services");
    }

    #[test]
    fn a_wrong_answer_differs_from_a_failure() {
        let answers = [("a", "timeout"), ("b", "198.51.100.9"), ("c", "203.0.113.7")];
        let status = AddressStatus { panel: 3, ..status(AddressVerdict::Agreed, &answers) };

        assert_eq!(dots(&status), ["agreed", "disagreed", "failed"]);
    }

    #[test]
    fn without_a_majority_no_answer_counts_as_agreeing() {
        let status = status(AddressVerdict::Split, &[("a", "203.0.113.7"), ("b", "198.51.100.9")]);
        assert_eq!(Vote::of(&status).summary(), "2 answers without a majority");
    }
}
