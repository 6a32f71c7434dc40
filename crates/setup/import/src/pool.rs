//! Chooses the address sources of the new configuration. Other programs can have separate sources
//! for each record.
//!
//! If all records have the same sources, these become the `pool`. Otherwise, the pool keeps the
//! public services, and each record with a source of its own names it in the option `source`. A
//! record whose source is not supported is left out and reported, so that no record gets the
//! address of another.
//!
//! favonia's client promises that only Cloudflare learns the address. If no setting names another
//! web service, `privacy` keeps that promise.

use crate::draft::{AddressSource, DraftEntry, DraftRecord, Families, ImportDraft, ImportedSource};
use crate::numbering::NameCounts;
use crate::source::{CLOUDFLARE, CLOUDFLARE_DNS};
use crate::toml_text::TomlValues;
use crate::tree::NamedScalar;
use dynflare_net::account_field::FieldVisibility;
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use toml_writer::{ToTomlKey, TomlKeyBuilder};

/// How many replaced web services a remark names.
const MAX_NAMED_SOURCES: usize = 4;

/// The user's own sources for one address family of a record, in order of priority. Without any,
/// the record uses the panel of public services.
type OwnSources = Vec<AddressSource>;

/// A record with the families that have the same sources, and these sources.
type SourcedRecord = (DraftRecord, OwnSources);

fn is_web(source: &AddressSource) -> bool {
    matches!(source, AddressSource::Page(..) | AddressSource::WithLogin(..))
        || matches!(source, AddressSource::Custom(spec) if spec.starts_with("url:"))
}

fn is_unknown(source: &AddressSource) -> bool {
    matches!(source, AddressSource::Unknown(_))
}

fn is_other_web_service(source: &AddressSource) -> bool {
    match source {
        AddressSource::Public(name) => name != CLOUDFLARE && name != CLOUDFLARE_DNS,
        _ => is_web(source),
    }
}

/// Which public IP lookup services the new configuration asks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum PublicLookups {
    /// The user has chosen them, or other sources for all records.
    #[default]
    Chosen,
    OnlyCloudflare,
    Vote,
}

/// The settings for the sources of the new configuration. Empty if the defaults are enough.
#[derive(Default)]
pub(crate) struct ImportedPool {
    /// `pool`, and the rules for an agreement.
    pub(crate) settings: TomlValues,
    pub(crate) lookups: PublicLookups,
    /// The tables of sources and uplinks, with their names.
    pub(crate) tables: Vec<(String, TomlValues)>,
    /// The header with the login of a source, by the name of its table.
    pub(crate) logins: BTreeMap<String, DraftEntry>,
    /// The sources whose tables must refuse private addresses.
    public_only: BTreeSet<AddressSource>,
    source_names: BTreeMap<AddressSource, String>,
    table_names: NameCounts,
}

impl ImportedPool {
    /// The name of a source in `pool`.
    fn pool_item(&mut self, source: &AddressSource) -> String {
        match source {
            AddressSource::Custom(spec) if spec != "router" => spec.clone(),
            _ => self.table_name(source),
        }
    }

    /// The name of a source in the option `source`, which can only contain an interface or a fixed
    /// address itself.
    fn option_value(&mut self, source: &AddressSource) -> String {
        if let AddressSource::Custom(spec) = source
            && (spec.starts_with("interface") || spec.starts_with("static:"))
            && !self.public_only.contains(source)
        {
            return spec.clone();
        }
        self.table_name(source)
    }

    /// The name of the table of a source. The first call adds the table.
    fn table_name(&mut self, source: &AddressSource) -> String {
        if let Some(name) = self.source_names.get(source) {
            return name.clone();
        }

        let (kind, mut values) = kind_and_values(source);
        if self.public_only.contains(source) {
            values.push(("allow_private", false.into()));
        }

        let name = self.table_names.next(kind);
        self.tables.push((format!("sources.{name}"), values));
        self.source_names.insert(source.clone(), name.clone());
        name
    }

    /// Adds the login of a source, if it has one and the configuration uses the source.
    fn add_login(&mut self, ImportedSource { source, scalar, .. }: &ImportedSource) {
        if let (AddressSource::WithLogin(_, value), Some(name)) =
            (source, self.source_names.get(source))
        {
            let (key, visibility) = ("headers.Authorization".to_owned(), FieldVisibility::Secret);
            let entry = DraftEntry { key, value: value.clone(), visibility, place: scalar.place };
            self.logins.entry(format!("sources.{name}")).or_insert(entry);
        }
    }
}

/// The word after which the table of a source is named, and its values.
fn kind_and_values(source: &AddressSource) -> (&'static str, TomlValues) {
    match source {
        AddressSource::Page(url, pattern) => {
            ("page", vec![("spec", format!("url:{url}").into()), ("match", pattern.into())])
        }
        // The answer of a router can be forged, so it only votes if the user enables that.
        AddressSource::Custom(spec) if spec == "router" => {
            ("wan", vec![("spec", spec.into()), ("trust", "vote".into())])
        }
        AddressSource::Custom(spec) | AddressSource::Unknown(spec) => {
            ("own", vec![("spec", spec.into())])
        }
        AddressSource::WithLogin(source, _) => kind_and_values(source),
        AddressSource::Public(_) | AddressSource::Script(_) | AddressSource::Unsupported => {
            unreachable!("these sources are replaced or left out")
        }
    }
}

impl ImportDraft {
    /// Chooses the sources and the uplinks, and leaves out the records whose sources are not
    /// supported.
    pub(crate) fn choose_pool(&mut self) -> ImportedPool {
        let records = self.take_sourced_records();
        let mut pool = ImportedPool::default();

        // These variables of the user only affect the records that use the pool.
        let needs_pool = self.has_own_variable(&["DYNFLARE_POOL", "DYNFLARE_UPDATE_UNLISTED"]);
        // An unknown source may report a private address, too.
        let must_be_named = |source: &AddressSource| {
            is_unknown(source) || (self.named_sources.contains(source) && !needs_pool)
        };
        match records.iter().map(|(_, sources)| sources).all_equal_value().ok().cloned() {
            Some(sources) if !sources.is_empty() && !sources.iter().any(must_be_named) => {
                self.records = records.into_iter().map(|(record, _)| record).collect();
                self.set_common_sources(&sources, &mut pool);
            }
            _ => self.set_record_sources(records, &mut pool),
        }

        for source in &self.sources {
            pool.add_login(source);
        }
        pool.tables.extend(self.uplink_tables());

        // Dynflare's own variables have priority.
        pool.settings.retain(|(key, _)| self.settings.iter().all(|setting| setting.key != *key));
        pool
    }

    /// Takes the records whose sources are supported. A record whose families have different
    /// sources becomes two.
    fn take_sourced_records(&mut self) -> Vec<SourcedRecord> {
        let v4_sources = self.own_sources_by_section(Families::V4);
        let v6_sources = self.own_sources_by_section(Families::V6);

        let mut records = Vec::new();
        for record in std::mem::take(&mut self.records) {
            let [v4_section, v6_section] = record.sections;
            let v4 = v4_sources.get(&v4_section).cloned().unwrap_or_default();
            let v6 = v6_sources.get(&v6_section).cloned().unwrap_or_default();

            // Only `A+AAAA` skips a family that this machine does not have.
            if record.families == Families::Both && !v4.is_empty() && v6.is_empty() {
                let reason = "A and AAAA have different sources; if this machine has no IPv6, \
                              remove the AAAA record";
                self.report_in_file(&record.label, reason);
            }
            match record.families {
                Families::Both if v4 != v6 => records.extend([
                    (DraftRecord { families: Families::V4, ..record.clone() }, v4),
                    (DraftRecord { families: Families::V6, ..record }, v6),
                ]),
                Families::V4 | Families::Both => records.push((record, v4)),
                Families::V6 => records.push((record, v6)),
            }
        }

        let is_unsupported =
            |(_, sources): &mut SourcedRecord| sources.contains(&AddressSource::Unsupported);
        for (record, _) in records.extract_if(.., is_unsupported) {
            let reason =
                format!("cannot import {} without its address source", name_and_types(&record));
            self.report_lost(&record.label, reason);
        }
        records
    }

    fn own_sources_by_section(&self, family: Families) -> BTreeMap<usize, OwnSources> {
        let sources = self.sources.iter().filter(|source| source.families.overlaps(family));
        let sections =
            sources.map(|imported| (imported.section, &imported.source)).into_group_map();
        sections.into_iter().map(|(section, sources)| (section, own_sources(&sources))).collect()
    }

    /// Makes the sources of all records the pool. The first source that answers decides.
    fn set_common_sources(&mut self, sources: &[AddressSource], pool: &mut ImportedPool) {
        let items = sources.iter().map(|source| pool.pool_item(source)).collect();
        pool.settings = vec![("pool", items), ("quorum", 1.into())];

        let subject = if sources.len() == 1 {
            "only this source"
        } else {
            "the first of these sources that answers"
        };
        let reason = format!(
            "{subject} is used, as before; to ask several independent IP lookup services instead, \
             remove `pool` and `quorum`"
        );
        let used = self.sources_of(&self.records);
        if let Some(source) = used.first() {
            self.report_in_file(&source.scalar, reason);
        }

        self.report_private_addresses(&used);
    }

    /// Reports those of these sources from which the other program accepts a private address. The
    /// caller knows that Dynflare will refuse one.
    fn report_private_addresses(&mut self, sources: &[ImportedSource]) {
        let reason = "if this source reports a private address, as in a LAN or a VPN, the update \
                      fails until you add its network to `allow`";
        for source in sources.iter().filter(|source| source.accepts_private) {
            self.report_in_file(&source.scalar, reason);
        }
    }

    /// Adds the records, each with the option `source` unless it uses the panel.
    fn set_record_sources(&mut self, records: Vec<SourcedRecord>, pool: &mut ImportedPool) {
        self.choose_lookups(&records, pool);
        pool.public_only = std::mem::take(&mut self.public_only);

        for (mut record, sources) in records {
            let Some(source) = sources.first() else {
                self.records.push(record);
                continue;
            };
            if record.option("uplink").is_some() {
                let reason = format!(
                    "{} needs both `source` and `uplink`, which exclude each other",
                    name_and_types(&record)
                );
                self.report_lost(&record.label, reason);
                continue;
            }

            let reason = if sources.len() > 1 {
                "only the first of its address sources is used, in the option `source`"
            } else if pool.public_only.contains(source) || is_web(source) {
                "it keeps its own address source in the option `source`"
            } else {
                "it keeps its own address source in the option `source`, which may also report a \
                 private address"
            };
            self.report_in_file(&record.label, reason);
            record.options.push(("source", pool.option_value(source)));
            self.records.push(record);
        }

        // ddns-go accepts a private IPv4 address from an interface, but no private IPv6 address.
        // If both come from the same interface, its table refuses both.
        let mut refusing = self.sources_of(&self.records);
        refusing.retain(|imported| pool.public_only.contains(&imported.source));
        self.report_private_addresses(&refusing);
    }

    /// Chooses the public services for the records without a source of their own. Commands such as
    /// `doctor` ask them even if no record does.
    fn choose_lookups(&mut self, records: &[SourcedRecord], pool: &mut ImportedPool) {
        if self.has_own_variable(&["DYNFLARE_POOL", "DYNFLARE_PRIVACY"]) {
            return;
        }

        let all = records.iter().map(|(record, _)| record.clone()).collect_vec();
        let of_panel = records.iter().filter(|(_, sources)| sources.is_empty());
        let of_panel = of_panel.map(|(record, _)| record.clone()).collect_vec();

        let is_private = |record: &DraftRecord| {
            record.sections.iter().any(|section| self.private_sections.contains(section))
        };
        let first_private = all.iter().find(|record| is_private(record));
        let needs_others = !of_panel.iter().all(is_private)
            || self.sources_of(&all).iter().any(|one| is_other_web_service(&one.source));

        if let Some(record) = first_private
            && !needs_others
        {
            // With `privacy`, the router is a source, so the default would subscribe to its events.
            pool.settings =
                vec![("privacy", "provider-only".into()), ("router_events", "listen".into())];

            if !of_panel.is_empty() {
                pool.lookups = PublicLookups::OnlyCloudflare;
                let reason = "as before, only Cloudflare learns your IP address; to let several \
                              independent IP lookup services vote instead, remove `privacy`";
                self.report_in_file(&record.label, reason);
            }
        } else if !of_panel.is_empty() {
            pool.lookups = PublicLookups::Vote;
            if let Some(record) = of_panel.iter().find(|record| is_private(record)) {
                let reason = "by default, the old client only asks Cloudflare for your IP address, \
                              but with these settings, Dynflare asks several IP lookup services";
                self.report_in_file(&record.label, reason);
            }
            self.report_panel(&of_panel);
        }
    }

    fn has_own_variable(&self, names: &[&str]) -> bool {
        names.iter().any(|name| self.own_variables.contains(*name))
    }

    /// An uplink is named after its interface, which requests to providers use as well.
    fn uplink_tables(&self) -> Vec<(String, TomlValues)> {
        let names: BTreeSet<&str> =
            self.records.iter().filter_map(|record| record.option("uplink")).collect();

        let mut tables = Vec::new();
        for name in names {
            let forms = TomlKeyBuilder::new(name);
            let key = forms.as_unquoted().unwrap_or(forms.as_basic()).to_toml_key();

            let values = vec![("interface", name.into()), ("provider_calls", true.into())];
            tables.push((format!("uplink.{key}"), values));
        }
        tables
    }

    /// The sources that these records use.
    fn sources_of(&self, records: &[DraftRecord]) -> Vec<ImportedSource> {
        let mut v4_sections = BTreeSet::new();
        let mut v6_sections = BTreeSet::new();
        for record in records {
            let [v4_section, v6_section] = record.sections;
            if record.families.v4() {
                v4_sections.insert(v4_section);
            }
            if record.families.v6() {
                v6_sections.insert(v6_section);
            }
        }

        let is_used = |source: &&ImportedSource| {
            (source.families.v4() && v4_sections.contains(&source.section))
                || (source.families.v6() && v6_sections.contains(&source.section))
        };
        self.sources.iter().filter(is_used).cloned().collect()
    }

    /// Reports that the panel replaces the web services of these records. All settings with the
    /// same key get the same remark, which the report shows once.
    fn report_panel(&mut self, records: &[DraftRecord]) {
        let sources = self.sources_of(records);
        let last_key = |scalar: &NamedScalar| scalar.key.rsplit('.').next().map(str::to_owned);

        let mut names: BTreeMap<_, Vec<String>> = BTreeMap::new();
        for ImportedSource { source, scalar, .. } in &sources {
            let of_key = names.entry(last_key(scalar)).or_default();
            let name = match source {
                AddressSource::Public(name) => name.clone(),
                _ => "your own IP lookup service".to_owned(),
            };
            if of_key.len() <= MAX_NAMED_SOURCES && !of_key.contains(&name) {
                of_key.push(name);
            }
        }

        for ImportedSource { scalar, .. } in &sources {
            let replaced = match names[&last_key(scalar)].as_slice() {
                names if names.len() > MAX_NAMED_SOURCES => "these IP lookup services".to_owned(),
                [first @ .., last] if !first.is_empty() => {
                    format!("{} and {last}", first.join(", "))
                }
                names => names.concat(),
            };
            let reason = format!(
                "Dynflare does not rely on {replaced} for your IP address, but asks several \
                 independent IP lookup services and requires a majority to agree"
            );
            self.report_changed(scalar, reason);
        }
    }
}

/// The name and the types of a record, for a remark.
fn name_and_types(record: &DraftRecord) -> String {
    format!("`{}` {}", record.full_name(), record.families.types())
}

/// The user's own sources among those of a section, each once.
fn own_sources(sources: &[&AddressSource]) -> OwnSources {
    if let Some(unknown) = sources.iter().copied().find(|source| is_unknown(source)) {
        return vec![unknown.clone()];
    }

    // The other program asked its web services one after the other. If one of them is well known,
    // the panel replaces them all.
    let is_public = |source: &AddressSource| matches!(source, AddressSource::Public(_));
    let has_public = sources.iter().copied().any(is_public);
    let is_replaced = |source: &AddressSource| is_public(source) || (has_public && is_web(source));

    sources.iter().copied().filter(|source| !is_replaced(source)).unique().cloned().collect()
}
