//! The names with their state and their addresses. Users think of names, so all records of a name
//! share one row.

use crate::page::follow_line::render_follow_line;
use crate::page::icon::{StatusIcon, cloud};
use crate::page::impact::{render_failure, render_impact};
use crate::page::{PageContent, PageRoute, ago, capitalize, section, table, text, value};
use dynflare_net::text::idn::to_unicode;
use dynflare_provider::zone_guess::guess_zone;
use dynflare_report::status::text::{listed_evidence, proxy_footnote};
use dynflare_report::status::{
    DaemonStatus, IpVersions, RecordCondition, RecordStatus, confirmation_text,
};
use dynflare_report::words::{self, group};
use itertools::Itertools as _;
use maud::{Html, html};
use std::collections::BTreeSet;

/// Up to this many rows, the table is clear without a heading for each domain.
const MAX_WITHOUT_HEADINGS: usize = 6;

/// The optional parts of the table.
#[derive(Clone, Copy)]
struct TableLayout {
    has_accounts: bool,
    has_headings: bool,
    versions: IpVersions,
}

/// What the rows of a group have in common, in the order of the groups.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey {
    is_fine: bool,
    domain: String,
}

/// The records of one name in one account. There is at least one.
struct NameRow<'a>(Vec<&'a RecordStatus>);

/// The relative address of the page of a name.
pub fn name_address(account: &str, name: &str) -> String {
    PageRoute::Name.address_with("name", &format!("{account}:{name}"))
}

/// The table of all names.
pub(super) fn render_names(page: PageContent<'_>) -> Html {
    let rows = NameRow::all(page.status);
    let layout = TableLayout {
        has_accounts: !rows.iter().map(|row| &row.worst().record.account).all_equal(),
        has_headings: rows.len() > MAX_WITHOUT_HEADINGS,
        versions: IpVersions::of(page.status),
    };

    let mut columns = vec![("name", "Hostname"), ("values", "IP address")];
    if layout.has_accounts {
        columns.push(("account", "Account"));
    }
    columns.extend([("status", "Status"), ("changed", "Last change")]);

    let render_group = |(key, rows): (GroupKey, Vec<NameRow<'_>>)| {
        html! {
            @if layout.has_headings { (render_heading(&key, &rows, columns.len())) }
            @for row in &rows { (row.render(page, layout)) }
        }
    };
    let groups = group_rows(rows).into_iter().map(render_group).collect_vec();

    let content = html! {
        @if page.status.records.is_empty() { p.quiet { "There are no hostnames yet." } }
        @if !groups.is_empty() { (table("records-title", &columns, &groups)) }
        (render_left_names(page))
        (render_follow_line(page))
        (render_footnote(page))
    };
    section("records", "Hostnames", &content)
}

/// Groups the rows by domain. Those with a problem form groups of their own, which come first.
fn group_rows(rows: Vec<NameRow<'_>>) -> Vec<(GroupKey, Vec<NameRow<'_>>)> {
    let keyed = rows.into_iter().map(|row| {
        let is_fine = !row.worst().condition().is_problem();
        (GroupKey { is_fine, domain: row.domain() }, row)
    });

    let mut groups = group(keyed);
    groups.sort_by(|(first, _), (second, _)| first.cmp(second));
    for (key, rows) in &mut groups {
        rows.sort_by_key(|row| row.name() != key.domain);
    }
    groups
}

fn render_heading(key: &GroupKey, rows: &[NameRow<'_>], columns: usize) -> Html {
    let names = words::pluralize(rows.iter().map(NameRow::name).unique().count(), "hostname");
    html! {
        tr.domain role="row" {
            td role="cell" colspan=(columns) {
                h3 {
                    (text(&key.domain)) " "
                    @if key.is_fine { span.quiet { (names) } } @else {
                        span.quiet.bad { (names) " with a problem" }
                    }
                }
            }
        }
    }
}

/// The hostnames that are left alone. Those with the same reason are folded into one line. A listed
/// alias has a page, where the user can remove it.
fn render_left_names(page: PageContent<'_>) -> Html {
    let listed = page.status.records.iter().filter(|one| one.app.is_none());
    let listed: BTreeSet<_> = listed.map(|one| &one.record.name).collect();
    let render_name = |account: &str, name: &String| {
        html! {
            @if page.frame.is_for_owner() && listed.contains(name) {
                a href=(name_address(account, name)) { (text(name)) }
            } @else {
                (text(&to_unicode(name)))
            }
        }
    };

    let records = page.status.left_records();
    let mut groups =
        group(records.map(|(reason, record)| ((reason, &record.account), &record.name)));
    groups.sort_by_key(|&((_, account), _)| account);
    if groups.is_empty() {
        return html! {};
    }

    html! {
        div.card.folds #left-alone {
            @for (index, ((reason, account), names)) in groups.into_iter().enumerate() {
                @let names = names.into_iter().unique().collect_vec();
                details id={ "left-alone-" (index) } {
                    summary {
                        (words::pluralize(names.len(), "hostname")) " left alone at "
                        (text(account)) ": " span.quiet { (text(reason)) }
                    }
                    ul.choices { @for name in names { li { (render_name(account, name)) } } }
                }
            }
        }
    }
}

/// The state of the only name in the status.
pub(super) fn render_name(page: PageContent<'_>, account: &str) -> Html {
    let Some(row) = NameRow::all(page.status).pop() else {
        let state = match page.status.left_records().next() {
            Some((reason, _)) => format!("Left alone: {}", text(reason)),
            None => "This hostname is not loaded yet".to_owned(),
        };
        return html! { p.card.panel { (StatusIcon::Waiting.with_text(&state)) } };
    };

    html! {
        div.card.panel {
            p.headline { (row.render_state(page, IpVersions::of(page.status))) (render_evidence(page, &row.0)) }
            (render_impact(page))
            dl.facts {
                dt { "IP address" } dd.values { (row.render_values()) }
                @if row.is_proxied() { dt { "Proxy" } dd { (row.render_badge()) } }
                dt { "Account" } dd { a href=(PageRoute::Accounts.address()) { (text(account)) } }
                dt { "Last change" } dd { (row.render_last_change(page)) }
            }
            (render_footnote(page))
        }
    }
}

fn render_footnote(page: PageContent<'_>) -> Html {
    html! {
        @if let Some(footnote) = proxy_footnote(page.status) {
            p.remark { (capitalize(footnote)) "." }
        }
    }
}

/// A key that sorts `host2` before `host10`: each number is padded with zeros.
fn natural_order(name: &str) -> String {
    let mut key = String::new();
    for (is_number, characters) in &to_unicode(name).chars().chunk_by(char::is_ascii_digit) {
        let part: String = characters.collect();
        let padded = if is_number { format!("{part:0>20}") } else { part };
        key.push_str(&padded);
    }
    key
}

impl<'a> NameRow<'a> {
    fn all(status: &'a DaemonStatus) -> Vec<Self> {
        let records = status.shown_records().into_iter();
        let by_name =
            group(records.map(|record| ((&record.record.account, &record.record.name), record)));
        let sorted = by_name
            .into_iter()
            .sorted_by_cached_key(|&((account, name), _)| (natural_order(name), account));
        sorted.map(|(_, records)| Self(records)).collect()
    }

    fn name(&self) -> &'a str {
        &self.0[0].record.name
    }

    /// The zone, which is unknown until the provider has been read.
    fn domain(&self) -> String {
        let zone = self.0.iter().find_map(|record| record.zone.clone());
        zone.unwrap_or_else(|| guess_zone(self.name()))
    }

    fn worst(&self) -> &'a RecordStatus {
        self.0
            .iter()
            .min_by_key(|record| record.condition())
            .expect("invariant: a row has a record")
    }

    fn render(&self, page: PageContent<'_>, layout: TableLayout) -> Html {
        let RecordStatus { record, app, .. } = self.worst();
        let name = text(&record.name);
        // Only the provider can verify a proxied record, so it is normal that this was a while ago.
        let visible_in_dns =
            self.0.iter().copied().filter(|record| !record.is_hidden_by_proxy()).collect_vec();

        // On a phone, a long table leaves out what the top of the page has already said.
        let is_compact = layout.has_headings && !layout.has_accounts && self.is_ordinary(page);

        html! {
            tr.compact[is_compact] role="row" {
                th.name role="rowheader" scope="row" {
                    @if page.frame.is_for_owner() && app.is_none() {
                        a href=(name_address(&record.account, &record.name)) { (name) }
                    } @else {
                        (name)
                    }
                    (self.render_badge())
                    @if let Some(app) = app { " " small.quiet { (text(&app.title)) } }
                }
                td.values role="cell" { (self.render_values()) }
                @if layout.has_accounts { td.account role="cell" { (text(&record.account)) } }
                td.status role="cell" {
                    (self.render_state(page, layout.versions))
                    (render_evidence(page, &visible_in_dns))
                }
                td.changed role="cell" { (self.render_last_change(page)) }
            }
        }
    }

    /// Whether all records are up to date with the public addresses.
    fn is_ordinary(&self, page: PageContent<'_>) -> bool {
        let is_public = |value: &String| {
            let mut addresses = page.status.addresses.iter().filter_map(|status| status.address);
            addresses.any(|address| value.parse() == Ok(address))
        };
        self.0.iter().all(|record| {
            record.condition() == RecordCondition::UpToDate
                && record.values.iter().flatten().all(is_public)
        })
    }

    fn is_proxied(&self) -> bool {
        self.0.iter().any(|record| record.proxied)
    }

    fn render_badge(&self) -> Html {
        html! { @if self.is_proxied() { " " span.badge { (cloud()) "Proxied" } } }
    }

    fn render_values(&self) -> Html {
        let published = self.0.iter().filter(|record| record.has_values()).collect_vec();
        let is_partly_proxied = published.iter().any(|record| !record.proxied);

        html! {
            @if published.is_empty() { span.quiet { "none" } }
            @for record in published {
                div {
                    @if !record.is_address() {
                        small.quiet { (text(&record.record.rtype)) } " "
                    }
                    @for one in record.values.iter().flatten() { (value(one)) " " }
                    @if let Some(remark) = self.remark(record) { small.quiet { (remark) } " " }
                    @if record.proxied && is_partly_proxied { small.quiet { "proxied" } " " }
                    @if let Some(source) = &record.source {
                        small.quiet { (describe_source(source)) }
                    }
                }
            }
        }
    }

    /// Marks the values that are kept although they may be old, if the name has others.
    fn remark(&self, record: &RecordStatus) -> Option<&'static str> {
        match record.condition() {
            _ if self.0.len() == 1 => None,
            RecordCondition::Paused => Some("paused"),
            RecordCondition::AddressGone
            | RecordCondition::EndsSoon
            | RecordCondition::Outdated => Some("gone"),
            _ => None,
        }
    }

    fn render_state(&self, page: PageContent<'_>, versions: IpVersions) -> Html {
        let is_partly_paused =
            self.0.iter().any(|record| record.condition() == RecordCondition::Paused);
        let worst = self.worst();
        let is_line_down = page.status.addresses.iter().any(|address| address.is_down_for(worst));
        let (icon, state) = match worst.condition() {
            RecordCondition::Outdated if is_line_down => (StatusIcon::Bad, "Not confirmed"),
            RecordCondition::UpToDate if is_partly_paused => (StatusIcon::Waiting, "Partly paused"),
            RecordCondition::UpToDate => (StatusIcon::Good, describe_state(worst)),
            RecordCondition::Different => (StatusIcon::Warning, describe_state(worst)),
            condition if condition.is_problem() => (StatusIcon::Bad, describe_state(worst)),
            _ => (StatusIcon::Waiting, describe_state(worst)),
        };
        let confirmations = self.0.iter().filter_map(|record| record.confirmation.as_ref());
        let incomplete = confirmations
            .filter(|confirmation| confirmation.is_incomplete())
            .map(confirmation_text);

        html! {
            @if worst.condition() == RecordCondition::Failing {
                (render_failure(&self.0, versions))
            } @else {
                (icon.with_text(state))
            }
            @for remark in incomplete.unique() { (render_note(&remark)) }
        }
    }

    fn render_last_change(&self, page: PageContent<'_>) -> Html {
        let changed = self.0.iter().filter_map(|record| record.changed).max();
        changed.map_or_else(|| html! { span.quiet { "not changed yet" } }, |at| ago(page, at))
    }
}

/// How it is known that these records are up to date, unless the last check has seen them in DNS.
fn render_evidence(page: PageContent<'_>, records: &[&RecordStatus]) -> Html {
    let remarks = records.iter().filter_map(|one| listed_evidence(page.status, one, page.now));
    html! { @for remark in remarks.unique() { (render_note(&remark)) } }
}

/// A line below the state.
fn render_note(remark: &str) -> Html {
    html! { " " small.quiet.note { (capitalize(&text(remark))) } }
}

fn describe_source(source: &str) -> String {
    if source.starts_with("static:") {
        "fixed".to_owned()
    } else {
        format!("from {}", text(source.trim_start_matches("interface:")))
    }
}

fn describe_state(record: &RecordStatus) -> &'static str {
    match record.condition() {
        RecordCondition::UpToDate => "Up to date",
        RecordCondition::Skipped => "No IP address",
        RecordCondition::AddressGone => match record.record.rtype.as_str() {
            "A" => "IPv4 is gone",
            "AAAA" => "IPv6 is gone",
            _ => "IP address is gone",
        },
        RecordCondition::EndsSoon => "Will be deleted",
        RecordCondition::NotChecked => "Not checked yet",
        RecordCondition::AwaitsProvider => "Waiting for the provider",
        RecordCondition::AwaitsWriter => "Waiting for another replica",
        RecordCondition::LeftAlone => "Left alone",
        RecordCondition::Paused => "Paused",
        RecordCondition::NotConfigured => "Not in this configuration",
        RecordCondition::AwaitsDns => "Waiting for DNS",
        RecordCondition::WrongInDns => "Wrong in DNS",
        RecordCondition::Different => "Not up to date",
        RecordCondition::Outdated => "Outdated",
        RecordCondition::Failing => "Failing",
    }
}

/// Lists the names of the first records: `a, b and 3 more`.
pub(super) fn list_names<'r>(records: impl IntoIterator<Item = &'r RecordStatus>) -> String {
    let names = records.into_iter().map(|record| text(&record.record.name)).unique().collect_vec();
    match names.as_slice() {
        [first, second, _, others @ ..] if !others.is_empty() => {
            format!("{first}, {second} and {} more", others.len() + 1)
        }
        names => words::join_and(names),
    }
}
