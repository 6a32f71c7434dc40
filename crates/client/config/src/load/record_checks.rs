//! Checks the records: each name occurs once, its account exists, and its provider supports the
//! options.

use crate::keys::reader::ConfigReader;
use crate::records::provider_support::check_provider_support;
use crate::records::record::RecordSettings;
use crate::values::diagnostic::Diagnostic;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use dynflare_provider::registry::{AttributeKind, ProviderInfo};
use dynflare_provider::update_url::{self, CredentialReach};
use itertools::Itertools;
use std::collections::{BTreeMap, BTreeSet};

impl ConfigReader<'_> {
    /// The first record of each account, with its provider.
    fn first_records<'r>(
        &self,
        records: &'r [RecordSettings],
    ) -> Vec<(&'r RecordSettings, &'static ProviderInfo)> {
        let first = records.iter().unique_by(|record| &record.account);
        first.filter_map(|record| Some((record, self.layers.provider(&record.account)?))).collect()
    }

    /// Notes, once for each account, that `owner` has no effect because the provider has no
    /// comments.
    pub(super) fn note_unmarked(&mut self, records: &[RecordSettings]) {
        let first = self.first_records(records).into_iter();
        for (record, info) in first.filter(|(_, info)| !info.supports(AttributeKind::Comment)) {
            let message = format!(
                "`owner` has no effect at {}, because its records have no comments: another \
                 instance that manages {} would replace the IP address",
                info.name,
                record.key()
            );
            let hint = "use a different hostname for each instance";
            self.add_note(message, &record.location, hint);
        }
    }

    /// Removes duplicates, and checks that each account exists and that its provider supports the
    /// record.
    pub(super) fn check_records(&mut self, records: &mut Vec<RecordSettings>) {
        self.check_and_remove_duplicates(records);
        self.check_credentials(records);
        self.note_provider_problems(records);
        self.note_name_problems(records);
        self.note_nested_names(records);
    }

    /// Checks each record against its provider, and against the records before it.
    fn check_and_remove_duplicates(&mut self, records: &mut Vec<RecordSettings>) {
        let mut unique: Vec<RecordSettings> = Vec::new();
        let mut positions: BTreeMap<(String, RrSetKey), usize> = BTreeMap::new();

        // The A and the AAAA record of one entry often have the same error, which is reported once.
        for (_, of_entry) in &records.drain(..).chunk_by(|record| record.location.clone()) {
            let mut reported = Vec::new();
            for record in of_entry {
                for error in self.provider_errors(&record) {
                    if !reported.contains(&error) {
                        reported.push(error.clone());
                        self.add(error);
                    }
                }

                let key = (record.account.clone(), record.key().clone());
                if let Some(&position) = positions.get(&key) {
                    self.report_duplicate(&mut unique[position], record);
                } else {
                    positions.insert(key, unique.len());
                    unique.push(record);
                }
            }
        }

        *records = unique;
    }

    /// A record that is listed twice is only an error if its settings differ.
    fn report_duplicate(&mut self, first: &mut RecordSettings, second: RecordSettings) {
        let message = format!("{} at {} is listed twice", second.shown_key(), second.account);
        if first.is_equivalent(&second) {
            self.add(Diagnostic::note(message, &second.location));
            first.duplicate_texts.push(second.text);
            return;
        }

        let message = format!("{message} with different settings");
        let origin = first.location.origin();
        let text = if first.is_example { first.shown_name() } else { first.text.clone() };
        let hint = format!("remove one of them; the first is `{text}` ({origin})");
        self.add_error(message, &second.location, hint);
    }

    /// The errors if the account of a record is unknown, or its provider does not support it.
    fn provider_errors(&self, record: &RecordSettings) -> Vec<Diagnostic> {
        if let Some(info) = self.layers.provider(&record.account) {
            return check_provider_support(record, info);
        }
        // The error is reported with its table, or when the account is chosen.
        if self.layers.providers.contains_key(&record.account) || record.account.is_empty() {
            return Vec::new();
        }
        vec![self.unknown_account_error(record)]
    }

    /// Reports accounts whose credentials cannot update all of their records. Some providers would
    /// change the type of the record that the credentials belong to.
    fn check_credentials(&mut self, records: &[RecordSettings]) {
        let mut accounts: BTreeMap<&str, Vec<&RecordSettings>> = BTreeMap::new();
        for record in records {
            accounts.entry(&record.account).or_default().push(record);
        }

        for (account, of_account) in accounts {
            let Some(provider) = self.layers.provider(account).map(|info| info.id) else {
                continue;
            };
            let Some(scope) = self.credential_reach(account, provider) else { continue };
            let keys =
                of_account.iter().map(|record| (record.key(), record.zone.as_ref())).collect_vec();
            let Some(noun) = update_url::excess_records(scope, &keys) else { continue };

            if let Some(example) = of_account.iter().find(|record| record.is_example) {
                let message = format!(
                    "the credentials of `{account}` are for one {noun}, but each app needs its own"
                );
                let hint = "use an account that can update all hostnames of the domain";
                self.add_error(message, &example.location, hint);
                continue;
            }

            let message = format!(
                "the credentials of `{account}` are for one {noun}, but {} records use them",
                of_account.len()
            );
            let hint = match of_account.as_slice() {
                // The records of a single name: only the user knows which of them the credentials
                // are for.
                [first, second] if first.is_name_only() && first.location == second.location => {
                    format!("write the type of the record: `{account}:auto:A:{}`", first.name())
                }
                _ => format!(
                    "create an account for each {noun}, such as `[providers.{provider}-2]` with \
                     `type = \"{provider}\"` and its own credentials, and begin the record with \
                     `{provider}-2:`"
                ),
            };
            let hint = update_url::one_name_hint(provider).map_or(hint, str::to_owned);
            if let Some(last) = of_account.last() {
                self.add_error(message, &last.location, hint);
            }
        }
    }

    /// What the credentials of an account can update. `None` if its `scope` is not a text.
    fn credential_reach(&self, account: &str, provider: &str) -> Option<CredentialReach> {
        if provider == update_url::OWN.id
            && let Some(table) = self.layers.providers.get(account)
            && let Some(scope) = table.get("scope")
        {
            return Some(CredentialReach::from_word(scope.text().ok()?).unwrap_or_default());
        }
        Some(update_url::credential_reach(provider))
    }

    /// Notes, once for each account, that its provider was shut down, and what can go wrong there.
    fn note_provider_problems(&mut self, records: &[RecordSettings]) {
        for (record, info) in self.first_records(records) {
            if let Some(date) = info.closed() {
                let message = format!(
                    "{} was shut down on {date}: {} cannot be updated",
                    info.name,
                    record.shown_key()
                );
                let hint = "move the hostname to another provider, or remove the record";
                self.add_note(message, &record.location, hint);
            }
            if let Some(warning) = info.warning {
                self.add(Diagnostic::note(warning, &record.location).before_changes());
            }
        }
    }

    /// Notes the names that their provider does not update as the user expects.
    fn note_name_problems(&mut self, records: &[RecordSettings]) {
        for record in records.iter().unique_by(|record| (&record.account, record.name())) {
            let Some(info) = self.layers.provider(&record.account) else { continue };
            let name = record.name();

            if let Some(fault) = update_url::subdomain_fault(info.id, name) {
                let hint = match record.example_domain() {
                    Some(domain) => Some(format!("remove {domain} from `domains`")),
                    None => fault.hint,
                };
                self.add(Diagnostic::note(fault.what, &record.location).with_optional_hint(hint));
            }
        }
    }

    /// Notes the names whose provider replaces their A record, because they only get IPv6. The
    /// records must have their policies.
    pub(super) fn note_missing_ipv4(&mut self, records: &[RecordSettings]) {
        let with_ipv4 = records.iter().filter(|record| record.key().rtype == RecordType::A);
        let with_ipv4: BTreeSet<_> =
            with_ipv4.map(|record| (&record.account, record.name())).collect();

        for record in records.iter().unique_by(|record| (&record.account, record.name())) {
            let Some(info) = self.layers.provider(&record.account) else { continue };

            if let Some(warning) =
                update_url::ipv6_only_warning(info.id, record.is_compared_with_dns)
                && !with_ipv4.contains(&(&record.account, record.name()))
            {
                let message =
                    format!("{} only gets an IPv6 address: {warning}", record.shown_name());
                let hint =
                    "ignore this if the hostname still has an A record that Dynflare set earlier";
                self.add(
                    Diagnostic::note(message, &record.location).with_hint(hint).before_changes(),
                );
            }
        }
    }

    /// Notes names that look absolute, but are relative to another zone: `seconddomain.com` in
    /// `firstdomain.com`.
    fn note_nested_names(&mut self, records: &[RecordSettings]) {
        // The records of one entry share its text, and get one note.
        for record in records.iter().dedup_by(|first, second| first.text == second.text) {
            let name = record.name();
            let Some(zone) = &record.zone else { continue };
            let Some(relative) = name.relative_to(zone) else { continue };
            if is_written_with_zone(record, zone) || !looks_like_domain(relative, zone) {
                continue;
            }

            let message =
                format!("`{relative}` is relative to the zone `{zone}`: this record is `{name}`");
            let hint = format!("if you mean `{relative}` itself, write its own zone");
            self.add_note(message, &record.location, hint);
        }
    }

    fn unknown_account_error(&self, record: &RecordSettings) -> Diagnostic {
        let name = &record.account;
        let location = record.location.part(0..name.len());
        let hint = "run `dynflare providers` to list all providers, or define your own in a table \
                    `[providers.NAME]`";
        let error = Diagnostic::error(format!("unknown provider or account `{name}`"), &location);
        error.with_hint(hint).with_suggestion(name, self.layers.account_names())
    }
}

/// Whether the name in `ACCOUNT:ZONE:TYPE:NAME?OPTIONS` ends with the zone.
fn is_written_with_zone(record: &RecordSettings, zone: &DomainName) -> bool {
    let name = record.text.split([':', '?']).nth(3).unwrap_or_default();
    name.trim_end_matches('.').to_lowercase().ends_with(zone.as_str())
}

/// Whether a relative name ends with a common top-level domain, or with that of its zone.
fn looks_like_domain(relative: &str, zone: &DomainName) -> bool {
    let Some((_, ending)) = relative.rsplit_once('.') else { return false };
    ["com", "net", "org"].contains(&ending) || zone.as_str().rsplit('.').next() == Some(ending)
}
