//! The titles and texts that people get about their hostnames. The title has the news, because a
//! phone may show nothing else.

use crate::context::{CheckContext, RecordContext, family_of};
use crate::message::wording;
use dynflare_core::address::Family;
use dynflare_core::saved_state::RecordListKind;
use dynflare_messages::record::RecordIdentity;
use dynflare_messages::shell::adapt_commands;
use dynflare_messages::step::{HintStep, current_list};
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails};
use dynflare_report::left_behind;
use dynflare_report::record_problem::{ListLength, list_records};
use dynflare_report::status::{ImpactGroup, IpVersions};
use dynflare_report::words::{capitalize, group, join_and, join_some, pluralize};
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::net::IpAddr;

#[cfg(test)]
mod tests;

/// How many devices with addresses of their own a message names.
const MAX_DEVICES: usize = 3;

/// The title and the text for events that share a message. There is at least one.
pub(super) fn title_and_text(
    events: &[HistoryEvent],
    hint: Option<&str>,
    context: &CheckContext,
) -> (String, String) {
    let news = News { events: events.iter().collect(), context };
    let hostnames = news.subject();
    let needs = news.verb("needs", "need");
    let text_about_records = || capitalize(&wording::title_and_text(events).1);

    match &events[0].details {
        HistoryEventDetails::Failing { cause, .. } | HistoryEventDetails::Refused { cause, .. } => {
            (news.alarm_title(), news.problem(cause, hint))
        }
        // Its cause already names the hostnames.
        HistoryEventDetails::Warning { cause, left_behind: Some(count), .. } => {
            let text = [Some(cause.as_str()), hint].into_iter().flatten().map(sentence);
            (left_behind::headline(*count, &hostnames), text.collect::<Vec<_>>().join(" "))
        }
        HistoryEventDetails::Warning { cause, .. } => {
            (format!("{hostnames} {needs} your attention"), news.problem(cause, hint))
        }
        HistoryEventDetails::Recovered { left_alone: true, .. } => {
            (format!("{hostnames} no longer {needs} an update"), text_about_records())
        }
        HistoryEventDetails::Recovered { skipped: true, .. } => {
            let version = wording::ip_version(&news.events);
            (format!("No {version} address for {hostnames}"), text_about_records())
        }
        HistoryEventDetails::Changed { .. } | HistoryEventDetails::Recovered { .. } => {
            let (recoveries, changes) = news.split(|event| event.details.is_recovered());
            if recoveries.events.is_empty() {
                describe_changes(&changes)
            } else {
                describe_recoveries(&recoveries, &changes)
            }
        }
        _ => (format!("{hostnames} changed"), text_about_records()),
    }
}

fn describe_changes(changes: &News<'_>) -> (String, String) {
    let (addresses, other_lines) = find_new_addresses(changes);
    let Some((first, further)) = addresses.split_first() else {
        let title = if changes.events.iter().all(|event| changes.context.is_restoration(event)) {
            format!("Put your IP address back for {}", changes.subject())
        } else {
            format!("{} changed", changes.subject())
        };
        return (title, other_lines.unwrap_or_default());
    };

    let mut sentences = vec![first.updated_hostnames()];
    if let Some(previous) = first.previous() {
        sentences.push(format!("The previous address was {previous}."));
    }

    let mut lines = vec![sentences.join(" ")];
    lines.extend(further.iter().map(|address| address.describe_next_to(&first.changes)));
    lines.extend(other_lines);
    (first.headline(), lines.join("\n"))
}

fn describe_recoveries(recoveries: &News<'_>, changes: &News<'_>) -> (String, String) {
    let duration = wording::outage(&recoveries.events);
    let still_failing = recoveries.other_failing_hostnames();
    let needs_no_update = recoveries.needs_no_update();
    let title = match recoveries.only_family() {
        _ if needs_no_update => {
            format!("No update is needed now for {}", recoveries.exact_subject())
        }
        Some(family) => format!("{family} updates work again after {duration}"),
        None if still_failing.is_empty() => format!("Updates work again after {duration}"),
        None => format!("Some updates work again after {duration}"),
    };

    let (addresses, other_lines) = find_new_addresses(changes);
    let mut current = recoveries.current_addresses();
    current.retain(|current| addresses.iter().all(|new| new.address != *current));
    let mut addresses = addresses.iter().map(|address| address.describe_next_to(recoveries));

    let up_to_date = recoveries.up_to_date();
    let is_same = changes.events.is_empty() && recoveries.has_same_address();
    let noun = if current.len() > 1 { "IP addresses" } else { "IP address" };
    let listed = join_and(&current);

    let mut sentences = Vec::from_iter(addresses.next());
    sentences.push(match (is_same, current.is_empty()) {
        (true, true) => format!("{up_to_date}, with the same {noun}."),
        (true, false) => format!("{up_to_date}, with the same {noun} ({listed})."),
        (false, true) => format!("{up_to_date}."),
        (false, false) => format!("{up_to_date}, with the {noun} {listed}."),
    });
    if needs_no_update {
        sentences.push("No update has succeeded, so the next one may fail again.".to_owned());
    }
    if let Some(cause) = recoveries.last_error() {
        sentences.push(sentence(&format!("the error was: {cause}")));
    }

    let mut lines = vec![sentences.join(" ")];
    lines.extend(addresses);
    lines.extend(other_lines);
    if !still_failing.is_empty() {
        lines.push(format!("Still failing: {}.", join_some(&still_failing)));
    }
    (title, lines.join("\n"))
}

/// Returns the new address of each IP version, and the lines about the remaining changes.
fn find_new_addresses<'a>(changes: &News<'a>) -> (Vec<NewAddress<'a>>, Option<String>) {
    let mut addresses = Vec::new();
    let mut lines = Vec::new();
    let mut remaining = changes.clone();

    for family in [Family::V4, Family::V6] {
        let (changes, others) = remaining
            .split(|event| changes.context.new_own_address(event).map(Family::of) == Some(family));

        // With `host_id`, a new prefix gives each device its own IPv6 address.
        let mut new = NewAddress::all(&changes).into_iter();
        if let Some(main) = new.next()
            && (new.len() == 0 || family == Family::V6)
        {
            addresses.push(main);
            lines.extend(describe_devices(new.as_slice()));
            remaining = others;
        }
    }

    let (restored, others) = remaining.split(|event| changes.context.is_restoration(event));
    if !others.events.is_empty() {
        lines.push(wording::changes(&others.events));
    }
    if !restored.events.is_empty() {
        lines.push(describe_restorations(&restored));
    }
    (addresses, (!lines.is_empty()).then(|| lines.join("\n")))
}

/// The IPv6 addresses of other devices. `None` if there are none.
fn describe_devices(devices: &[NewAddress<'_>]) -> Option<String> {
    let (named, others) = devices.split_at(devices.len().min(MAX_DEVICES));
    let describe = |NewAddress { address, changes }: &NewAddress<'_>| {
        let has = changes.verb("has", "have");
        format!("{} now {has} {address}.", join_some(&changes.hostnames()))
    };

    let mut sentences: Vec<_> = named.iter().map(describe).collect();
    let count = others.iter().map(|device| device.changes.hostnames().len()).sum();
    if count > 0 {
        sentences.push(format!("Also updated {}.", pluralize(count, "more hostname")));
    }
    (!sentences.is_empty()).then(|| sentences.join(" "))
}

/// The user may have edited these records on purpose, and must learn how to make that last.
fn describe_restorations(restored: &News<'_>) -> String {
    let mut found = Vec::new();
    let mut own = Vec::new();
    for event in &restored.events {
        if let HistoryEventDetails::Changed { from, to } = &event.details {
            found.extend(from.iter().flatten());
            own.extend(to);
        }
    }
    let [found, own] = [found, own].map(|values| Vec::from_iter(BTreeSet::from_iter(values)));

    let hostnames = restored.hostnames();
    let edit = if found.is_empty() {
        "deleted".to_owned()
    } else {
        format!("set to {}", join_some(&found))
    };
    let name = if let [name] = hostnames[..] { name } else { "NAME" };
    let list = current_list();
    let in_web_ui = if list == RecordListKind::File { " in the web UI, or" } else { ":" };
    let step = HintStep::set(name, "paused", true).words(&list);
    let advice = adapt_commands(&format!(
        "To keep such an edit, first pause the hostname{in_web_ui} {step}."
    ));

    format!(
        "{} {} {edit} at your DNS provider, and Dynflare has put {} back. {advice}",
        join_some(&hostnames),
        restored.verb("was", "were"),
        join_some(&own)
    )
}

/// An address, and the changes that have published it.
struct NewAddress<'a> {
    address: IpAddr,
    changes: News<'a>,
}

impl<'a> NewAddress<'a> {
    /// The addresses of these changes. The first one is this machine's, or else the most frequent.
    fn all(changes: &News<'a>) -> Vec<Self> {
        let with_address = changes.events.iter().filter_map(|one| Some((one.new_address()?, *one)));
        let new = |(address, events)| Self { address, changes: News { events, ..*changes } };

        let mut all: Vec<_> = group(with_address).into_iter().map(new).collect();
        all.sort_by_key(|one| {
            let is_public = changes.context.public_addresses.contains(&one.address);
            Reverse((is_public, one.changes.events.len()))
        });
        all
    }

    fn headline(&self) -> String {
        let version = if self.address.is_ipv6() { "IPv6" } else { "IP" };
        format!("New {version} address: {}", self.address)
    }

    /// The address that it has replaced. Some providers do not show that.
    fn previous(&self) -> Option<&String> {
        let known = self.changes.events.iter().filter_map(|event| match &event.details {
            HistoryEventDetails::Changed { from, .. } => from.as_ref(),
            _ => None,
        });
        common(known.map(|values| values.first()))
    }

    fn updated_hostnames(&self) -> String {
        format!("Updated {}.", join_some(&self.changes.hostnames()))
    }

    /// Describes it in a message about other news. Its hostnames are only listed if they differ.
    fn describe_next_to(&self, other: &News<'_>) -> String {
        let text = match self.previous() {
            Some(previous) => format!("{} (was {previous}).", self.headline()),
            None => format!("{}.", self.headline()),
        };
        if self.changes.hostnames() == other.hostnames() {
            text
        } else {
            format!("{text} {}", self.updated_hostnames())
        }
    }
}

/// Events of records, with their circumstances.
#[derive(Clone)]
struct News<'a> {
    events: Vec<&'a HistoryEvent>,
    context: &'a CheckContext,
}

impl News<'_> {
    /// Returns the matching events, and the others.
    fn split(&self, matches: impl Fn(&HistoryEvent) -> bool) -> (Self, Self) {
        let (matching, others) = self.events.iter().copied().partition(|event| matches(event));
        (Self { events: matching, ..*self }, Self { events: others, ..*self })
    }

    fn records(&self) -> impl Iterator<Item = &RecordIdentity> {
        self.events.iter().filter_map(|event| event.record.as_ref())
    }

    fn contexts(&self) -> impl Iterator<Item = &RecordContext> {
        self.events.iter().filter_map(|event| self.context.record(event))
    }

    fn hostnames(&self) -> Vec<&str> {
        let groups = group(self.records().map(|record| (record.name.as_str(), record)));
        groups.into_iter().map(|(hostname, _)| hostname).collect()
    }

    fn other_failing_hostnames(&self) -> Vec<&str> {
        let own = BTreeSet::from_iter(self.hostnames());
        let failing = self.context.failing_hostnames.iter().map(String::as_str);
        failing.filter(|hostname| !own.contains(hostname)).collect()
    }

    /// `home.example.org`, or `3 hostnames`.
    fn subject(&self) -> String {
        match self.hostnames()[..] {
            [hostname] => hostname.to_owned(),
            ref hostnames => pluralize(hostnames.len(), "hostname"),
        }
    }

    /// The same, or `the IPv6 address of 3 hostnames` if their other records are not concerned.
    fn exact_subject(&self) -> String {
        let has_address = self.records().any(|record| family_of(record).is_some());
        let rtype = common(self.records().map(|record| Some(&record.rtype)));

        match (self.only_family(), rtype) {
            (Some(family), _) => format!("the {family} address of {}", self.subject()),
            (None, Some(rtype)) if !has_address => {
                format!("the {rtype} record of {}", self.subject())
            }
            (None, _) => self.subject(),
        }
    }

    fn verb(&self, singular: &'static str, plural: &'static str) -> &'static str {
        if self.hostnames().len() == 1 { singular } else { plural }
    }

    /// The IP version of all events, if a hostname also uses the other one.
    fn only_family(&self) -> Option<Family> {
        if !self.contexts().any(|record| record.is_dual_stack) {
            return None;
        }
        common(self.records().map(family_of))
    }

    /// What an alarm says about the address, the worst first.
    fn impacts(&self) -> Vec<ImpactGroup<'_>> {
        let is_dual_stack = self.contexts().any(|record| record.is_dual_stack);
        let versions = if is_dual_stack { IpVersions::Both } else { IpVersions::OnlyIpv4 };

        let mut impacts = Vec::new();
        for event in &self.events {
            let Some(mut impact) = event.record_impact() else { continue };
            if self.context.record(event).is_some_and(|record| record.hides_addresses) {
                impact.mismatch = None;
            }
            impacts.push(impact);
        }
        ImpactGroup::of_records(impacts, versions)
    }

    /// An outdated address has its own title, so that it does not look like the alarm which the
    /// user has already put off.
    fn alarm_title(&self) -> String {
        match self.impacts().first() {
            Some(worst) if worst.impact.is_wrong_address() => {
                format!("Cannot publish your {} for {}", worst.address(), worst.subject())
            }
            _ => format!("Cannot update {}", self.exact_subject()),
        }
    }

    /// The cause, what it means for the address, what to do, and the hostnames unless the title has
    /// the only one. An outdated address comes first, because an earlier alarm has had the cause.
    fn problem(&self, cause: &str, hint: Option<&str>) -> String {
        let first = self.events[0];
        let only_needs_time = first.details.is_failing()
            && self.context.record(first).is_some_and(|record| record.only_needs_time);
        let advice = if only_needs_time { Some("Dynflare keeps trying") } else { hint };

        let mut sentences = vec![sentence(cause)];
        for impact in self.impacts() {
            let position = if impact.impact.is_wrong_address() { 0 } else { sentences.len() };
            sentences.insert(position, sentence(&impact.sentence(first.at)));
        }
        sentences.extend(advice.map(sentence));

        let hostnames = self.hostnames();
        if hostnames.len() > 1 {
            sentences.push(format!("Affected: {}.", join_some(&hostnames)));
        }
        sentences.join(" ")
    }

    /// Says what is up to date. A hostname is not, as long as another of its records is outdated.
    fn up_to_date(&self) -> String {
        if !self.contexts().any(|record| record.is_hostname_outdated) {
            let hostnames = join_some(&self.hostnames());
            return format!("{hostnames} {} up to date", self.verb("is", "are"));
        }

        let records: Vec<_> = self.records().collect();
        let is = if records.len() == 1 { "is" } else { "are" };
        format!("{} {is} up to date", list_records(&records, ListLength::Short))
    }

    /// The address of each IP version whose records all have the same one.
    fn current_addresses(&self) -> Vec<IpAddr> {
        let address_of = |family| {
            let (news, _) =
                self.split(|event| event.record.as_ref().and_then(family_of) == Some(family));
            common(news.contexts().map(|record| record.address))
        };
        Family::BOTH.into_iter().filter_map(address_of).collect()
    }

    /// Whether no record has changed. The message itself lacks the changes that `on` excludes.
    fn has_same_address(&self) -> bool {
        self.events.iter().all(|event| {
            self.context.ended_failure(event).is_some_and(|failure| failure.has_same_values)
        })
    }

    /// Whether all failures have ended without showing that updates work.
    fn needs_no_update(&self) -> bool {
        self.events.iter().all(|event| {
            self.context.ended_failure(event).is_some_and(|failure| failure.needs_no_update)
        })
    }

    fn last_error(&self) -> Option<&str> {
        let failures = self.contexts().filter_map(|record| record.ended_failure.as_ref());
        failures.map(|failure| failure.cause.as_str()).find(|cause| !cause.is_empty())
    }
}

/// The value that all items have. `None` if there are no items, or if one differs or has no value.
fn common<T: PartialEq>(mut items: impl Iterator<Item = Option<T>>) -> Option<T> {
    let first = items.next()?;
    if items.all(|item| item == first) { first } else { None }
}

/// Turns a clause into a sentence. A period after a URL could become part of the link.
fn sentence(clause: &str) -> String {
    let last_word = clause.rsplit(' ').next().unwrap_or_default();
    let needs_period = !last_word.contains("://") && !last_word.ends_with(['.', '?']);
    capitalize(clause) + if needs_period { "." } else { "" }
}
