//! Combines the address sources of all records into one `pool`. Other programs can have separate sources for
//! each record.
//!
//! Within one configuration, a source can be limited to one address family, and an interface can belong to
//! the uplink of a record. No other differences are possible. Records whose sources do not fit those of most
//! records are left out and reported, so that no record gets the address of another.

use crate::draft::{AddressSource, DraftRecord, Families, ImportDraft, ImportedSource};
use crate::numbering::NameCounts;
use crate::toml_text::{TomlValues, assignment, quoted};
use itertools::Itertools as _;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use toml_edit::Value;

const FAMILIES: [Families; 2] = [Families::V4, Families::V6];

/// The sources for one address family of a record.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum SourceChoice {
    /// The default panel of public services.
    Panel,
    /// A network interface. `None` is the interface of the default route.
    Interface(Option<String>),
    /// The user's own sources, in order of priority.
    Custom(Vec<AddressSource>),
    /// A source that Dynflare does not support.
    Unsupported,
}

impl SourceChoice {
    /// Equal for all choices that one pool can serve. Different interfaces can be distinguished by uplinks.
    fn kind(&self) -> Self {
        if matches!(self, Self::Interface(_)) { Self::Interface(None) } else { self.clone() }
    }

    /// The sources; `None` for the panel.
    fn sources(&self) -> Option<Vec<AddressSource>> {
        match self {
            Self::Panel => None,
            Self::Interface(None) => Some(vec![AddressSource::Custom("interface".to_owned())]),
            Self::Interface(Some(name)) => Some(vec![AddressSource::Custom(format!("interface:{name}"))]),
            Self::Custom(sources) => Some(sources.clone()),
            Self::Unsupported => Some(Vec::new()),
        }
    }
}

/// Public services for a single family, used if the other family has its own source.
fn services(family: Families) -> [&'static str; 3] {
    if family.v4() {
        ["amazon-checkip", "myip.com", "ripe-ncc"]
    } else {
        ["url:https://api6.ipify.org/", "url:https://checkipv6.dedyn.io/", "url:https://6.ident.me/"]
    }
}

fn word(family: Families) -> &'static str {
    if family.v4() { "IPv4" } else { "IPv6" }
}

fn is_web(source: &AddressSource) -> bool {
    matches!(source, AddressSource::Page(..))
        || matches!(source, AddressSource::Custom(spec) if spec.starts_with("url:"))
}

/// The settings for the sources of the new configuration. Empty if the defaults are enough.
#[derive(Default)]
pub(crate) struct ImportedPool {
    /// `pool`, and the rules for an agreement.
    pub(crate) settings: TomlValues,
    /// The tables of sources and uplinks, with their names.
    pub(crate) tables: Vec<(String, TomlValues)>,
    /// The items of `pool`.
    names: Vec<String>,
    table_names: NameCounts,
}

impl ImportedPool {
    /// A pool with these sources for both families.
    fn of(sources: &[AddressSource]) -> Self {
        let mut pool = Self::default();
        for source in sources {
            pool.add(source, None);
        }
        pool
    }

    /// Adds a source, which may be limited to one family.
    fn add(&mut self, source: &AddressSource, families: Option<Families>) {
        let (spec, pattern) = match source {
            AddressSource::Custom(spec) => (spec.clone(), None),
            AddressSource::Page(url, pattern) => (format!("url:{url}"), Some(pattern)),
            AddressSource::Public(_) | AddressSource::Script(_) | AddressSource::Unsupported => return,
        };
        // The answer of a router can be forged, so it only votes if the user enables that.
        let trusted = spec == "router";
        if families.is_none() && pattern.is_none() && !trusted {
            self.names.push(spec);
            return;
        }
        let family = families.map(|family| word(family).to_lowercase());
        let name = self.table_names.next(family.as_deref().unwrap_or(if trusted { "wan" } else { "page" }));
        let mut values = vec![("spec", spec.into())];
        values.extend(pattern.map(|pattern| ("match", pattern.into())));
        values.extend(family.map(|family| ("family", family.into())));
        values.extend(trusted.then(|| ("trust", "vote".into())));
        self.tables.push((format!("sources.{name}"), values));
        self.names.push(name);
    }

    /// Completes the settings. Without a panel, the first source that answers decides.
    fn finish(mut self, has_panel: bool) -> Self {
        self.settings.push(("pool", self.names.iter().collect()));
        if has_panel {
            let panel = i64::try_from(self.names.len()).unwrap_or(i64::MAX);
            self.settings.extend([("panel", panel.into()), ("rule", "plurality".into())]);
        } else {
            self.settings.push(("quorum", 1.into()));
        }
        self
    }
}

fn describe_sources(sources: &[AddressSource]) -> &'static str {
    if sources.len() == 1 { "only this source" } else { "the first of these sources that answers" }
}

impl ImportDraft {
    /// Chooses the sources and the uplinks, and leaves out the records that need others.
    pub(crate) fn choose_pool(&mut self) -> ImportedPool {
        let choices = FAMILIES.map(|family| self.shared(family));
        let has_uplink_tables = self.by_uplinks();
        let sources = |choice: SourceChoice| if has_uplink_tables { choice.kind() } else { choice }.sources();
        let mut pool = match choices.map(|choice| choice.map(sources)) {
            [Some(v4), Some(v6)] if v4 != v6 => self.separate_pool([v4, v6]),
            [Some(sources), None] => self.common_pool(sources, Families::V4),
            [None, Some(sources)] => self.common_pool(sources, Families::V6),
            [sources, _] => self.common_pool(sources.flatten(), Families::Both),
        };
        pool.tables.extend(self.uplink_tables());
        pool
    }

    /// The pool if all families have the same sources. `None` is the panel.
    fn common_pool(&mut self, sources: Option<Vec<AddressSource>>, families: Families) -> ImportedPool {
        let Some(sources) = sources else {
            self.report_panel(families);
            return ImportedPool::default();
        };
        let reason = format!(
            "{} is used, as before; to ask several independent services instead, remove `pool` and `quorum`",
            describe_sources(&sources)
        );
        self.report_family(families, &reason);
        ImportedPool::of(&sources).finish(false)
    }

    /// The pool if the two families have different sources.
    fn separate_pool(&mut self, family_sources: [Option<Vec<AddressSource>>; 2]) -> ImportedPool {
        let mut pool = ImportedPool::default();
        let has_panel = family_sources.iter().any(Option::is_none);
        for (family, own_sources) in FAMILIES.into_iter().zip(family_sources) {
            let reason = if let Some(mut own_sources) = own_sources {
                // With a panel, all sources are asked at once. Two own sources with different answers would
                // prevent any agreement.
                own_sources.truncate(if has_panel { 1 } else { own_sources.len() });
                for source in &own_sources {
                    pool.add(source, Some(family));
                }
                format!("{} is used, as before", describe_sources(&own_sources))
            } else {
                pool.names.extend(services(family).map(str::to_owned));
                let [first, second, third] = services(family).map(|name| name.trim_start_matches("url:"));
                format!(
                    "Dynflare accepts the address that most of {first}, {second} and {third} report; if only one of them \
                     answers, its address is used"
                )
            };
            self.report_family(family, &format!("for {}, {reason}", word(family)));
        }
        pool.finish(has_panel)
    }

    /// The choice of each section that has sources, for both families.
    fn section_choices(&self) -> BTreeMap<usize, [SourceChoice; 2]> {
        let sections = self.sources.iter().into_group_map_by(|source| source.section);
        let choice = |(section, sources): (usize, Vec<&ImportedSource>)| {
            (section, FAMILIES.map(|family| source_choice(&sources, family)))
        };
        sections.into_iter().map(choice).collect()
    }

    /// The kind of source that most records use for a family; `None` if no record has one. Other records lose
    /// this family.
    fn shared(&mut self, family: Families) -> Option<SourceChoice> {
        let records = std::mem::take(&mut self.records);
        let sections = self.section_choices();
        let choice = |record: &DraftRecord| {
            record.families.overlaps(family).then(|| choice_of_record(&sections, record, family))
        };
        let choices: Vec<Option<SourceChoice>> = records.iter().map(choice).collect();
        // For each kind, the number of its records, and the first choice with its position.
        let mut counts: BTreeMap<SourceChoice, (usize, usize, &SourceChoice)> = BTreeMap::new();
        let known = choices.iter().flatten().filter(|choice| **choice != SourceChoice::Unsupported);
        for (position, choice) in known.enumerate() {
            counts.entry(choice.kind()).or_insert((0, position, choice)).0 += 1;
        }
        let most_common =
            counts.into_values().max_by_key(|(count, position, _)| (*count, Reverse(*position)));
        let most_common = most_common.map(|(.., choice)| choice.clone());
        for (mut record, choice) in records.into_iter().zip(choices) {
            let kind = most_common.as_ref().map(SourceChoice::kind);
            let Some(choice) = choice.filter(|choice| Some(choice.kind()) != kind) else {
                self.records.push(record);
                continue;
            };
            self.leave_out(&record, family, &choice);
            if record.families == Families::Both {
                record.families = if family.v4() { Families::V6 } else { Families::V4 };
                self.records.push(record);
            }
        }
        most_common
    }

    fn leave_out(&mut self, record: &DraftRecord, family: Families, choice: &SourceChoice) {
        let record_text = format!("`{}` {}", record.full_name(), family.types());
        let pool = ImportedPool::of(&choice.sources().unwrap_or_default());
        let reason = match choice {
            SourceChoice::Unsupported => format!("cannot import {record_text} without its address source"),
            SourceChoice::Panel => format!(
                "{record_text} uses public services and other records do not, but `pool` applies to all records: \
                 put this record into a separate configuration without `pool`"
            ),
            SourceChoice::Interface(_) | SourceChoice::Custom(_) => format!(
                "{record_text} has its own address source, but `pool` applies to all records: put this record into a separate \
                 configuration with `{}` and `quorum = 1`",
                assignment("pool", &Value::from_iter(pool.names))
            ),
        };
        self.report_lost(&record.label, reason);
    }

    /// If the records use several interfaces, assigns these as uplinks and returns true.
    fn by_uplinks(&mut self) -> bool {
        let sections = self.section_choices();
        let interface =
            |record: &DraftRecord, family: Families| match choice_of_record(&sections, record, family) {
                SourceChoice::Interface(name) if record.families.overlaps(family) => Some(name),
                _ => None,
            };
        let of_record = |record: &DraftRecord| FAMILIES.map(|family| interface(record, family));
        let interfaces: Vec<[Option<Option<String>>; 2]> = self.records.iter().map(of_record).collect();
        if interfaces.iter().flatten().flatten().all_equal() {
            return false;
        }
        for (record, interfaces) in std::mem::take(&mut self.records).into_iter().zip(interfaces) {
            let [v4, v6] = interfaces.map(Option::flatten);
            let split = record.families == Families::Both && v4 != v6;
            let parts = if split { FAMILIES.to_vec() } else { vec![record.families] };
            for families in parts {
                let mut record = DraftRecord { families, ..record.clone() };
                if let Some(name) = if families.v4() { &v4 } else { &v6 } {
                    record.options.push(("uplink", name.clone()));
                    self.uplinks.entry(name.clone()).or_insert(false);
                }
                self.records.push(record);
            }
        }
        true
    }

    fn uplink_tables(&self) -> Vec<(String, TomlValues)> {
        let options = self.records.iter().flat_map(|record| &record.options);
        let uplinks = options.filter(|(key, _)| *key == "uplink");
        let used: BTreeSet<&str> = uplinks.map(|(_, value)| value.as_str()).collect();
        let mut tables = Vec::new();
        for (name, calls) in self.uplinks.iter().filter(|(name, _)| used.contains(name.as_str())) {
            let bare = name.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
            let key = if bare && !name.is_empty() { name.clone() } else { quoted(name) };
            let mut values = vec![("interface", name.into())];
            values.extend(calls.then(|| ("provider_calls", true.into())));
            tables.push((format!("uplink.{key}"), values));
        }
        tables
    }

    /// The sources that imported records use.
    fn of_records(&self, families: Families) -> Vec<ImportedSource> {
        // The sections with a record, for each family.
        let sections = FAMILIES.map(|family| {
            let records = self.records.iter().filter(|record| record.families.overlaps(family));
            records.map(|record| record.sections[usize::from(family.v6())]).collect::<BTreeSet<usize>>()
        });
        let used = |source: &&ImportedSource| {
            FAMILIES.into_iter().zip(&sections).any(|(family, sections)| {
                families.overlaps(family)
                    && source.families.overlaps(family)
                    && sections.contains(&source.section)
            })
        };
        self.sources.iter().filter(used).cloned().collect()
    }

    /// Reports how the address of a family is determined, if the other program had a setting for it.
    fn report_family(&mut self, families: Families, reason: &str) {
        if let Some(source) =
            [families, Families::Both].into_iter().flat_map(|families| self.of_records(families)).next()
        {
            self.report_changed(&source.scalar, reason);
        }
    }

    /// Reports that the panel replaces web services.
    fn report_panel(&mut self, families: Families) {
        for source in self.of_records(families) {
            let reason = match &source.source {
                AddressSource::Public(name) => format!(
                    "instead of {name}, Dynflare asks several independent services and requires a majority to agree"
                ),
                _ => "instead of this web service and the public one next to it, Dynflare asks several independent services".to_owned(),
            };
            self.report_changed(&source.scalar, reason);
        }
    }
}

/// The choice of a record, by the choices of all sections.
fn choice_of_record(
    sections: &BTreeMap<usize, [SourceChoice; 2]>,
    record: &DraftRecord,
    family: Families,
) -> SourceChoice {
    let position = usize::from(family.v6());
    let choice = sections.get(&record.sections[position]).map(|choices| choices[position].clone());
    choice.unwrap_or(SourceChoice::Panel)
}

/// The choice of a section for a family.
fn source_choice(sources: &[&ImportedSource], family: Families) -> SourceChoice {
    let sources =
        || sources.iter().filter(|source| source.families.overlaps(family)).map(|source| &source.source);
    // The other program asked its web services one after the other. If one of them is well known, the panel
    // replaces them all.
    let has_public = sources().any(|source| matches!(source, AddressSource::Public(_)));
    let mut known = BTreeSet::new();
    let own_sources: Vec<AddressSource> = sources()
        .filter(|source| !(matches!(source, AddressSource::Public(_)) || has_public && is_web(source)))
        .filter(|source| known.insert(*source))
        .cloned()
        .collect();
    match own_sources.as_slice() {
        [] => SourceChoice::Panel,
        own_sources if own_sources.contains(&AddressSource::Unsupported) => SourceChoice::Unsupported,
        [AddressSource::Custom(spec)] if spec == "interface" => SourceChoice::Interface(None),
        [AddressSource::Custom(spec)] if spec.starts_with("interface:") && !spec.contains('?') => {
            SourceChoice::Interface(spec.strip_prefix("interface:").map(str::to_owned))
        }
        _ => SourceChoice::Custom(own_sources),
    }
}
