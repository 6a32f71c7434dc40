//! Formats lists, counts and durations, and the values from `dynflare_core` as sentences.

use crate::revealed_address::{self, stop_updating_tunnel};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::plan::{ObservedValue, PlanNote, PlanRefusal, RecordChange, UnmanagedReason};
use dynflare_core::record::RecordAttributes;
use dynflare_core::record::zone::is_tunnel;
use dynflare_core::saved_state::RecordListKind;
use dynflare_engine::event::RecordEvent;
use dynflare_messages::clean::Cleaner;
pub use dynflare_messages::duration::{format_rounded_duration, format_wait};
use dynflare_messages::shell::without_commands;
use dynflare_messages::step::listing_step;
pub use dynflare_net::text::quantity::pluralize;
use dynflare_net::text::suggest;
use dynflare_provider::alias_hint;
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::net::IpAddr;
use std::time::Duration;

/// Joins a list: `a`, `a and b`, `a, b and c`.
pub fn join_and<T: Display>(items: &[T]) -> String {
    let items = items.iter().map(ToString::to_string).collect_vec();
    if items.is_empty() { "nothing".to_owned() } else { suggest::list(&items, "and") }
}

/// The maximum number of items of a shortened list.
const MAX_LISTED: usize = 3;

/// Joins the first items of a list, and counts the others: `a, b, c and 9 more`.
pub fn join_some<T: Display>(items: &[T]) -> String {
    match items.split_at_checked(MAX_LISTED) {
        // A single further item takes no more room than its number.
        Some((first, others)) if others.len() > 1 => {
            format!("{} and {} more", first.iter().join(", "), others.len())
        }
        _ => join_and(items),
    }
}

/// Groups values with the same key, in the order in which the keys first appear.
pub fn group<K: Ord, V>(items: impl IntoIterator<Item = (K, V)>) -> Vec<(K, Vec<V>)> {
    let mut groups: BTreeMap<K, (usize, Vec<V>)> = BTreeMap::new();
    for (position, (key, value)) in items.into_iter().enumerate() {
        groups.entry(key).or_insert_with(|| (position, Vec::new())).1.push(value);
    }
    let groups = groups.into_iter().sorted_by_key(|(_, (position, _))| *position);
    groups.map(|(key, (_, values))| (key, values)).collect()
}

/// Capitalizes the first word of a sentence, unless it is a file name or a host name.
pub fn capitalize(sentence: &str) -> String {
    let first_word = sentence.split(' ').next().unwrap_or_default();
    if !first_word.trim_end_matches([',', ':', ';']).chars().all(char::is_alphabetic) {
        return sentence.to_owned();
    }
    let mut characters = sentence.chars();
    characters.next().map_or_default(|first| first.to_uppercase().chain(characters).collect())
}

/// How long records have failed, given the time of each: `3 hours`, or `up to 3 hours` if they
/// differ by more than a tenth.
pub fn failure_duration(durations: impl Iterator<Item = Duration>) -> String {
    let (shortest, longest) = durations.minmax().into_option().unwrap_or_default();
    let is_uneven = longest.abs_diff(shortest) > longest / 10;
    let up_to = if is_uneven { "up to " } else { "" };
    format!("{up_to}{}", format_rounded_duration(longest))
}

/// `home.example.org`, or `3 hostnames`. Empty if there is none.
pub fn name_or_count(names: &BTreeSet<&str>) -> String {
    match names.iter().at_most_one() {
        Ok(name) => name.map_or_default(|name| (*name).to_owned()),
        Err(_) => pluralize(names.len(), "hostname"),
    }
}

/// Describes the first public address, or a new one: `new IPv4 address: 192.0.2.1 -> 192.0.2.2`.
pub(crate) fn public_address(
    address: IpAddr,
    previous: Option<IpAddr>,
    uplink: Option<&str>,
    arrow: &str,
) -> String {
    let family = Family::of(address);
    let uplink = uplink.map_or_default(|uplink| format!(" over {uplink}"));
    match previous {
        Some(previous) => format!("new {family} address{uplink}: {previous} {arrow} {address}"),
        None => format!("{family} address{uplink}: {address}"),
    }
}

/// Describes a change of one record.
pub fn change(change: &RecordChange, cleaner: &Cleaner) -> String {
    match change {
        RecordChange::Update { record, content, attributes } => {
            let old = cleaner.clean(&record.content);
            let value =
                content.as_ref().map(|new| format!("update {old} to {}", cleaner.clean(new)));
            let options = (!attributes.is_empty()).then(|| attribute_change(attributes, cleaner));
            value.into_iter().chain(options).join(" and ")
        }
        RecordChange::Create { content, attributes, .. } => {
            format!(
                "create {} with {}",
                cleaner.clean(content),
                attribute_list(attributes, cleaner)
            )
        }
        RecordChange::Delete { record } => format!("delete {}", cleaner.clean(&record.content)),
    }
}

/// Joins values from external sources: `a`, `a and b`, `a, b and c`.
pub fn values<T: AsRef<str>>(items: &[T], cleaner: &Cleaner) -> String {
    without_commands(&join_and(&clean_all(items, cleaner)))
}

/// Cleans each of these values from external sources.
pub fn clean_all<T: AsRef<str>>(items: &[T], cleaner: &Cleaner) -> Vec<String> {
    items.iter().map(|item| cleaner.clean(item.as_ref())).collect()
}

/// Formats a counter: `1 check`, `2611 checks`.
pub fn format_count(number: u64, noun: &str) -> String {
    pluralize(usize::try_from(number).unwrap_or(usize::MAX), noun)
}

/// Describes new attributes of an existing record: `set TTL 120 s and proxy off`.
pub(super) fn attribute_change(attributes: &RecordAttributes, cleaner: &Cleaner) -> String {
    format!("set {}", attribute_list(attributes, cleaner))
}

fn attribute_list(attributes: &RecordAttributes, cleaner: &Cleaner) -> String {
    let RecordAttributes { ttl, proxied, comment, tags } = attributes;
    let parts = [
        ttl.map(|ttl| if ttl == 1 { "TTL automatic".to_owned() } else { format!("TTL {ttl} s") }),
        proxied.map(|proxied| if proxied { "proxy on" } else { "proxy off" }.to_owned()),
        comment.as_ref().map(|comment| format!("comment \"{}\"", cleaner.excerpt(comment))),
        tags.as_ref().map(|tags| format!("tags {}", cleaner.excerpt(&tags.join(" ")))),
    ];
    join_and(&parts.into_iter().flatten().collect_vec())
}

/// What to do about the record of a stopped app that Dynflare does not delete.
pub fn stranded_hint(hostname: &str) -> String {
    format!("if the hostname or an alias of it is still in use, {}", listing_step(hostname))
}

/// Like [`note`], but does not advise deleting the record of an ended app, which aliases may need.
pub fn record_note(event: &RecordEvent, plan_note: &PlanNote, cleaner: &Cleaner) -> Option<String> {
    match plan_note {
        PlanNote::NotCreated(observed) if event.entry.has_ended => Some(format!(
            "{} is no longer updated, because its app has stopped; {}",
            cleaner.excerpt(&observed.content),
            stranded_hint(event.key.name.as_str())
        )),
        _ => note(plan_note, cleaner),
    }
}

/// Describes a remark from planning. `None` if nothing is unusual.
pub fn note(note: &PlanNote, cleaner: &Cleaner) -> Option<String> {
    let content = |observed: &ObservedValue| cleaner.excerpt(&observed.content);
    Some(match note {
        PlanNote::Satisfied(_) => return None,
        PlanNote::Adopted(observed) => {
            format!("replacing the existing record {}", content(observed))
        }
        PlanNote::Unmarked(observed) => format!(
            "the comment of {} does not mark it as managed by Dynflare, so it is not recognized if \
             the state file is lost; add `dynflare` to the comment (`dynflare:OWNER` if `owner` is \
             set)",
            content(observed)
        ),
        PlanNote::NotCreated(observed) => format!(
            "{} is no longer needed, but Dynflare does not delete it, because someone else may \
             have created it; delete it at the provider if you do not need it",
            content(observed)
        ),
        PlanNote::Left(observed, UnmanagedReason::OtherOwner) => format!(
            "the existing record {} is left unchanged, because it belongs to another owner",
            content(observed)
        ),
        PlanNote::Left(observed, UnmanagedReason::Unmarked) => format!(
            "the existing record {} is left unchanged, because Dynflare does not manage it",
            content(observed)
        ),
        PlanNote::Replaces(family) => format!(
            "if the hostname also has an {family} address, the provider may delete it, because \
             each update replaces all addresses"
        ),
        PlanNote::CreatesIpv4 => "the hostname had no A record, so this provider may give it a \
             wrong IPv4 address, which Dynflare does not update; set the A record at the provider, \
             or list the hostname with the type `A+AAAA`"
            .to_owned(),
        PlanNote::Delegated(part) => format!(
            "the zone delegates {part} to other name servers, so this record has no effect; update \
             the zone {part} itself, or delete its NS records"
        ),
        PlanNote::Overwritten { in_dns, .. } if in_dns.is_empty() => {
            "the name servers return no record, so the provider may have deleted it".to_owned()
        }
        PlanNote::Overwritten { in_dns, .. } => format!(
            "the name servers return {}, so the last update was lost, or another client may update \
             the same hostname",
            values(in_dns, cleaner),
        ),
        PlanNote::Drift { wanted, there, .. } => options_cause(wanted, there, cleaner),
    })
}

/// Compares the options that differ. `wanted` contains only those.
pub(super) fn options_cause(
    wanted: &RecordAttributes,
    there: &RecordAttributes,
    cleaner: &Cleaner,
) -> String {
    let (mut found, mut configured) = (Vec::new(), Vec::new());
    if let Some(proxied) = wanted.proxied {
        found.push(format!("the proxy is {}", if proxied { "off" } else { "on" }));
        configured.push(format!("`proxied={proxied}`"));
    }
    if let Some(ttl) = wanted.ttl {
        let current = there.ttl.filter(|ttl| *ttl != 1);
        found.push(
            current.map_or("the TTL is automatic".to_owned(), |ttl| format!("the TTL is {ttl} s")),
        );
        configured.push(format!("`ttl={ttl}`"));
    }
    if let Some(comment) = &wanted.comment {
        let current = there.comment.as_deref().unwrap_or_default();
        found.push(format!("the comment is \"{}\"", cleaner.excerpt(current)));
        configured.push(format!("`comment={}`", cleaner.excerpt(comment)));
    }
    if let Some(tags) = &wanted.tags {
        let current = there.tags.as_deref().unwrap_or_default().join(",");
        found.push(format!("the tags are \"{}\"", cleaner.excerpt(&current)));
        configured.push(format!("`tags={}`", cleaner.excerpt(&tags.join(","))));
    }
    format!(
        "{} at the provider, but the configuration has {}",
        join_and(&found),
        join_and(&configured)
    )
}

/// Explains why the existing records do not allow an update.
pub fn refusal_cause(refusal: &PlanRefusal, cleaner: &Cleaner) -> String {
    let content = |observed: &ObservedValue| cleaner.excerpt(&observed.content);
    let list = |observed: &[ObservedValue]| join_and(&observed.iter().map(content).collect_vec());
    match refusal {
        PlanRefusal::NoneOurs(observed) => {
            format!("it is unclear which of the existing records to update: {}", list(observed))
        }
        PlanRefusal::NotManaged(observed) => {
            format!("the record exists, and Dynflare did not create it: {}", list(observed))
        }
        PlanRefusal::OtherOwner(observed) => format!(
            "the hostname is marked `dynflare:other` at the provider, and leads to {}",
            list(observed)
        ),
        PlanRefusal::RevealsAddress(revealed) => revealed_address::refusal_cause(revealed),
        PlanRefusal::Cname(observed) => {
            format!("the hostname is an alias (CNAME) of {}", content(observed))
        }
        PlanRefusal::OnlyOne(observed) => {
            format!(
                "{} exists, and a second such record would make both invalid",
                content(observed)
            )
        }
    }
}

/// The hint for a listed hostname with this alias, if it has moved to Cloudflare Tunnel.
pub fn tunnel_hint(name: &DomainName, alias_target: &str, list: &RecordListKind) -> Option<String> {
    is_tunnel(alias_target).then(|| stop_updating_tunnel(name, list))
}

/// A suggestion for solving this.
pub fn refusal_hint(refusal: &PlanRefusal, event: &RecordEvent) -> String {
    if let PlanRefusal::Cname(alias) = refusal
        && event.is_address()
        && event.entry.app.is_none()
        && let Some(hint) = tunnel_hint(&event.key.name, &alias.content, &event.list())
    {
        return hint;
    }
    if let Some(hint) = &event.refusal.conflict_hint {
        return hint.clone();
    }

    let desired = event.desired.as_ref();
    let mark = desired.map_or_default(|desired| desired.owner.clone());
    match refusal {
        PlanRefusal::NoneOurs(observed) if observed.iter().all(|value| value.id.is_some()) => {
            format!(
                "delete all records but one at the provider; if the others must stay, write \
                 `{mark}` into the comment of the record to update"
            )
        }
        PlanRefusal::NoneOurs(_) => "delete all records but one at the provider".to_owned(),
        PlanRefusal::NotManaged(_) => {
            "check whether another program updates this hostname, and try again".to_owned()
        }
        PlanRefusal::OtherOwner(_) => {
            "if the hostname belongs to another server, remove it from Dynflare; otherwise, delete \
             the mark from the record's comment"
                .to_owned()
        }
        PlanRefusal::RevealsAddress(revealed) => revealed_address::refusal_hint(revealed, event),
        PlanRefusal::Cname(alias) => {
            let is_address = desired.is_none_or(|desired| desired.key.rtype.is_address());
            alias_hint::for_target(&alias.content).filter(|_| is_address).unwrap_or_else(|| {
                "delete the alias, or update the hostname that it points to instead".to_owned()
            })
        }
        PlanRefusal::OnlyOne(observed) => {
            let content = "add its text to `content`, next to the address";
            match observed.id {
                Some(_) => format!("{content}; then write `{mark}` into its comment, or delete it"),
                None => format!("{content}; then delete it"),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_list_ends_with_the_number_of_the_other_items() {
        assert_eq!(join_some(&[1, 2]), "1 and 2");
        assert_eq!(join_some(&[1, 2, 3, 4]), "1, 2, 3 and 4");
        assert_eq!(join_some(&(1..=12).collect::<Vec<_>>()), "1, 2, 3 and 9 more");
    }

    #[test]
    fn groups_keep_the_order_of_their_first_items() {
        assert_eq!(group([("b", 1), ("a", 2), ("b", 3)]), [("b", vec![1, 3]), ("a", vec![2])]);
    }
}
