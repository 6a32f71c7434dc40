//! Adds records to the draft, with everything that their provider supports.

use crate::draft::{DraftRecord, DraftValue, Families, ImportDraft, ImportPurpose};
use crate::finding::ImportRemark;
use crate::provider::{account_fields, finds_zones};
use crate::tool::Tool;
use crate::tree::NamedScalar;
use crate::zone;
use dynflare_core::address::{Family, HostId};
use dynflare_net::account_field::FieldVisibility;
use dynflare_provider::registry::{AdapterKind, AttributeKind, ProviderInfo};
use dynflare_provider::update_url::{CredentialReach, credential_reach};
use dynflare_provider::zone_guess::guess_zone;
use std::collections::BTreeSet;

/// The longest TTL in seconds (RFC 2181 §8).
const MAX_TTL: u64 = 0x7fff_ffff;

/// The provider that appends the domain to every host, such as `admin.files` or `*.lab`.
const NAMECHEAP: &str = "namecheap-dynamic";

/// The options of a record: Dynflare's keys with the values of the other program.
pub(crate) type ImportedOptions = Vec<(&'static str, NamedScalar)>;

/// The options that have a value.
pub(crate) fn given_options(
    options: impl IntoIterator<Item = (&'static str, Option<NamedScalar>)>,
) -> ImportedOptions {
    options.into_iter().filter_map(|(key, scalar)| Some((key, scalar?))).collect()
}

/// A record as the other program defines it.
#[derive(Clone)]
pub(crate) struct ImportedRecord {
    /// The name, with the setting and the place from which it was read.
    pub(crate) name: NamedScalar,
    /// The zone of the name.
    pub(crate) zone: ImportedZone,
    /// Its families.
    pub(crate) families: Families,
    /// Options for the record string. Those that the provider does not support are removed later.
    pub(crate) options: ImportedOptions,
}

impl ImportedRecord {
    /// A copy for these families.
    pub(crate) fn with_families(&self, families: Families) -> Self {
        Self { families, ..self.clone() }
    }

    /// The record for the names below this one.
    pub(crate) fn wildcard(&self) -> Self {
        Self {
            name: NamedScalar::new("wildcard", self.name.place, &format!("*.{}", self.name.text)),
            ..self.clone()
        }
    }
}

/// What a file says about the zone of a name.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum ImportedZone {
    /// Nothing. The name is absolute.
    Unknown,
    /// The zone of an absolute name. Only names without a dot are relative to it.
    OfAbsoluteName(String),
    /// The zone to which the name is relative.
    OfRelativeName(String),
    /// There is none, because the provider publishes no record. This is a label for the address.
    None(String),
}

/// A name in lower case, without a final dot.
fn normalized(name: &str) -> String {
    name.trim().trim_end_matches('.').to_lowercase()
}

/// The label for the address of a network or a tunnel, which has no name in DNS.
fn address_label(host: &str, kind: &str, is_number: bool) -> String {
    let label: String = host.to_lowercase().chars().filter(char::is_ascii_alphanumeric).collect();
    if label.is_empty() {
        kind.to_owned()
    } else if is_number {
        format!("{kind}-{label}")
    } else {
        label
    }
}

/// Whether the options for the address of another device are valid.
fn is_valid_option(key: &str, text: &str) -> bool {
    match key {
        "host_id" => text.parse::<HostId>().is_ok(),
        "prefix_len" => text.parse::<u8>().is_ok_and(|length| (1..128).contains(&length)),
        _ => true,
    }
}

impl ImportDraft {
    /// Adds the record of a host. At some providers, the host of the other program is not a name,
    /// but a setting of the account: the label of a network, or a number.
    pub(crate) fn add_host(&mut self, account: usize, record: ImportedRecord) {
        let has = |key: &str| self.accounts[account].entries.iter().any(|entry| entry.key == key);
        let is_number = record.name.text.bytes().all(|b| b.is_ascii_digit());

        if let Some(kind) = ["network", "tunnel"].into_iter().find(|key| has(key)) {
            let zone = ImportedZone::None(address_label(&record.name.text, kind, is_number));
            let name = record.name.with_text("@");
            self.add_record(account, ImportedRecord { name, zone, ..record });
        } else if has("record") && is_number {
            let provider = self.accounts[account].provider.id;
            let reason = format!(
                "`{}` is the number of the record, but Dynflare also needs its name: add a record \
                 `{provider}:ZONE:A:NAME`, and a table `[providers.{provider}]` with `record = \
                 \"{}\"`",
                record.name.text, record.name.text
            );
            self.report_lost(&record.name, reason);
        } else {
            self.add_record(account, record);
        }
    }

    /// Adds a record with everything that the provider supports.
    pub(crate) fn add_record(&mut self, account: usize, imported_record: ImportedRecord) {
        let provider = self.accounts[account].provider;
        let label = imported_record.name.clone();
        let option_bytes =
            imported_record.options.iter().map(|(_, scalar)| scalar.text.len()).sum();
        if !self.ledger.count_copy(label.place, option_bytes) {
            return;
        }

        let Some(families) = self.supported_families(provider, &imported_record) else { return };
        let (zone, name) = match self.split_name(provider, &imported_record) {
            Ok(parts) => parts,
            Err(reason) => return self.report_lost(&label, reason),
        };

        let shown_name = zone::shown(&label.text);
        if name.starts_with('*') && !provider.capabilities.wildcard {
            let reason = format!("{} (`{shown_name}`)", provider.wildcard_refusal());
            return self.report_lost(&label, reason);
        }

        // Without these options, the record would get the address of this machine.
        if let Some((_, scalar)) =
            imported_record.options.iter().find(|(key, scalar)| !is_valid_option(key, &scalar.text))
        {
            let reason = format!(
                "expected the host part of an IPv6 address, and a prefix length from 1 to 127; the \
                 AAAA record of `{shown_name}` is not imported"
            );
            return self.report_lost(scalar, reason);
        }

        let record = DraftRecord {
            account,
            zone,
            name,
            families,
            has_written_types: false,
            options: self.supported_options(provider, imported_record.options),
            sections: [self.section; 2],
            label: label.with_text(""),
        };
        let parts = match families {
            Families::Both if provider.needs_account_per_record() => {
                vec![Families::V4, Families::V6]
            }
            _ => vec![families],
        };
        for families in parts {
            let mut record = DraftRecord { families, ..record.clone() };
            record.account = self.account_for(provider, &record);
            self.push_record(record);
        }
    }

    /// Converts the options that the provider supports, and reports the others.
    fn supported_options(
        &mut self,
        provider: &ProviderInfo,
        imported: ImportedOptions,
    ) -> Vec<(&'static str, String)> {
        let mut options = Vec::new();
        for (key, scalar) in imported {
            match self.convert_option(provider, key, &scalar) {
                Ok(None) => {}
                Ok(Some(value)) => {
                    self.report_existing_records(provider, key, &value, &scalar);
                    options.push((key, value));
                }
                // The other program cannot have sent a TTL to such a provider either.
                Err(reason) if key == "ttl" && provider.adapter != AdapterKind::Records => {
                    self.report_ignored(&scalar, reason);
                }
                Err(reason) => self.report_lost(&scalar, reason),
            }
        }
        options
    }

    /// Adds a record, or its family to the record with the same name and settings.
    fn push_record(&mut self, record: DraftRecord) {
        let key =
            (record.account, record.zone.clone(), record.name.clone(), record.options.clone());
        let Some(index) = self.index.positions.get(&key) else {
            self.index.positions.insert(key, self.records.len());
            self.records.push(record);
            return;
        };

        // These clients create a missing record of each type that the user lists.
        let creates_each_type =
            matches!(self.tool, Tool::Favonia | Tool::Oznu | Tool::Timothymiller);
        let known = &mut self.records[*index];
        known.has_written_types |= creates_each_type && known.families != record.families;

        for (position, family) in [Families::V4, Families::V6].into_iter().enumerate() {
            if record.families.overlaps(family) && !known.families.overlaps(family) {
                known.families = Families::Both;
                known.sections[position] = self.section;
            }
        }
    }

    /// The account for a record. If the credentials of its account already belong to another
    /// record, this is a copy without them, and the user must fill in those of the record.
    fn account_for(&mut self, provider: &ProviderInfo, record: &DraftRecord) -> usize {
        let account = record.account;
        let (noun, subject) = match credential_reach(provider.id) {
            CredentialReach::Account => return account,
            CredentialReach::Zone if record.zone == "auto" => return account,
            CredentialReach::Zone => ("zone", record.zone.clone()),
            CredentialReach::Name => ("name", record.full_name()),
            CredentialReach::Record => {
                ("record", format!("{} {}", record.full_name(), record.families.types()))
            }
        };

        let first_subject = self.index.subjects.entry(account).or_insert_with(|| subject.clone());
        if *first_subject == subject {
            return account;
        }
        if let Some(known) = self.index.further_accounts.get(&(account, subject.clone())) {
            return *known;
        }

        let mut copy = self.accounts[account].clone();
        copy.place = record.label.place;
        let mut keys = Vec::new();
        for entry in
            copy.entries.iter_mut().filter(|entry| entry.visibility == FieldVisibility::Secret)
        {
            let field = account_fields(provider).iter().find(|field| field.key == entry.key);
            entry.value =
                DraftValue::Absent(field.map_or("", |field| field.description).to_owned());
            keys.push(format!("`{}`", entry.key));
        }

        let reason = format!(
            "each {noun} has its own credentials at {}: fill in {} for {subject}, or remove this \
             record",
            provider.name,
            keys.join(" and ")
        );
        self.report(ImportRemark::Missing, &record.label, reason);

        self.accounts.push(copy);
        let index = self.accounts.len() - 1;
        self.index.further_accounts.insert((account, subject), index);
        index
    }

    /// The families that the record needs and the provider supports.
    fn supported_families(
        &mut self,
        provider: &ProviderInfo,
        record: &ImportedRecord,
    ) -> Option<Families> {
        let [has_v4, has_v6] =
            Family::BOTH.map(|family| provider.supported_families().any(|other| other == family));
        let families =
            Families::from_switches(record.families.v4() && has_v4, record.families.v6() && has_v6);

        let provider = provider.name;
        let name = zone::shown(&record.name.text);
        let reason = match families {
            Some(families) if families == record.families => return Some(families),
            Some(families) => {
                let missing = if families.v4() { "IPv6" } else { "IPv4" };
                format!(
                    "Dynflare does not support {missing} at {provider}, so `{name}` is imported \
                     without it"
                )
            }
            None => {
                format!("Dynflare does not support this IP version at {provider} (`{name}`)")
            }
        };
        self.report_lost(&record.name, reason);
        families
    }

    /// The zone, and the name relative to it.
    fn split_name(
        &mut self,
        provider: &ProviderInfo,
        record: &ImportedRecord,
    ) -> Result<(String, String), String> {
        let full_name = normalized(&record.name.text);
        let zone = match &record.zone {
            ImportedZone::None(label) => return Ok((label.clone(), "@".to_owned())),
            ImportedZone::Unknown => return self.guess_zone(provider, full_name, &record.name),
            ImportedZone::OfAbsoluteName(zone) | ImportedZone::OfRelativeName(zone) => {
                normalized(zone)
            }
        };
        zone::check_zone(&zone)?;

        let is_outside = full_name.contains('.') && zone::strip_zone(&full_name, &zone).is_none();
        let is_absolute =
            matches!(record.zone, ImportedZone::OfAbsoluteName(_)) && provider.id != NAMECHEAP;
        if is_outside && is_absolute {
            return Err(format!("`{}` is not in the zone `{zone}`", zone::shown(&full_name)));
        }
        zone::relative_name(&full_name, &zone).map(|name| (zone, name))
    }

    /// The zones that the user has specified, and that no record has.
    pub(crate) fn unused_zones(&self) -> Vec<String> {
        let used: BTreeSet<&String> = self.records.iter().map(|record| &record.zone).collect();
        let is_unused = |text: &&String| {
            let name = text.split_once('=').map_or(text.as_str(), |(_, name)| name);
            !used.contains(&normalized(name))
        };
        self.zones.iter().filter(is_unused).cloned().collect()
    }

    /// Finds the zone of an absolute name.
    fn guess_zone(
        &mut self,
        provider: &ProviderInfo,
        name: String,
        label: &NamedScalar,
    ) -> Result<(String, String), String> {
        zone::check_absolute(&name)?;
        let split_at =
            |zone: String| zone::strip_zone(&name, &zone).map(|relative| (zone, relative));
        if let Some(parts) = self.zones.iter().find_map(|zone| split_at(normalized(zone))) {
            return Ok(parts);
        }
        if finds_zones(provider) {
            return Ok(("auto".to_owned(), name));
        }

        let zone = guess_zone(&name);
        let reason = format!(
            "the zone `{zone}` was guessed from `{name}`; if it is wrong, import again with \
             `--zone`"
        );
        self.report_changed(label, reason);
        split_at(zone)
            .ok_or_else(|| format!("cannot find the zone of `{name}`; import again with `--zone`"))
    }

    /// Converts an option to what the provider supports. `None` if it is not needed. The error says
    /// why it is lost.
    fn convert_option(
        &mut self,
        provider: &ProviderInfo,
        key: &str,
        scalar: &NamedScalar,
    ) -> Result<Option<String>, String> {
        let name = provider.name;
        match key {
            "proxied" if provider.supports(AttributeKind::Proxied) => {
                let is_on = scalar.as_bool().ok_or("expected true or false")?;
                // favonia's program keeps the proxy status of existing records.
                let keeps_existing =
                    self.tool == Tool::Favonia || self.purpose == ImportPurpose::Switch;
                let is_only_for_new = is_on && keeps_existing;
                Ok(Some(if is_only_for_new { "new".to_owned() } else { is_on.to_string() }))
            }
            "proxied" if scalar.as_bool() == Some(false) => Ok(None),
            "proxied" => Err(format!("{name} does not support `proxied`")),
            "comment" if provider.supports(AttributeKind::Comment) => {
                Ok(self.marked_comment(scalar))
            }
            "comment" => Err(format!("Dynflare cannot set comments at {name}")),
            "ttl" if provider.supports(AttributeKind::Ttl) => self.convert_ttl(provider, scalar),
            "ttl" => Err(format!(
                "Dynflare cannot set the TTL at {name}; the provider's default applies"
            )),
            "refresh_after" if provider.capabilities.permanent_records => Ok(None),
            _ => Ok(Some(scalar.text.clone())),
        }
    }

    fn convert_ttl(
        &mut self,
        provider: &ProviderInfo,
        scalar: &NamedScalar,
    ) -> Result<Option<String>, String> {
        let seconds = crate::time::parse_seconds(&scalar.text)
            .ok_or("the TTL is not a number of seconds, so the provider's default applies")?;
        // At Cloudflare, which is the only provider with a proxy, 1 means "automatic".
        if seconds == 0 || (seconds == 1 && !provider.supports(AttributeKind::Proxied)) {
            self.report_needless(scalar, "the provider's default TTL applies");
            return Ok(None);
        }

        // Values that were valid for the other client stay valid.
        let min_ttl = if provider.has_variable_min_ttl() { 1 } else { u64::from(provider.min_ttl) };
        if seconds != 1 && seconds < min_ttl {
            self.report_changed(
                scalar,
                format!("the minimum TTL at {} is {min_ttl} seconds", provider.name),
            );
            return Ok(Some(min_ttl.to_string()));
        }
        if seconds > MAX_TTL {
            return Err(format!(
                "a TTL cannot be longer than {MAX_TTL} seconds, so the provider's default applies"
            ));
        }
        Ok(Some(seconds.to_string()))
    }
}
