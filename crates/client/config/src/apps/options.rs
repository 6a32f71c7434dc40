//! The options of an app at one account: those of the entry in `domains`, overridden by the app's
//! labels.

use crate::discovery::DiscoveryDomain;
use crate::records::options::RecordOptions;
use crate::records::provider_support::check_option_support;
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use crate::values::value::{LocatedValue, TableEntry};
use dynflare_provider::registry::ProviderInfo;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The options of an app's records at one account.
pub(super) struct AppOptions {
    pub(super) values: Arc<RecordOptions>,
    /// The labels that are part of `values`.
    pub(super) used_labels: BTreeMap<String, String>,
    /// The labels that this account cannot use, each with the reasons.
    pub(super) invalid_labels: Vec<(String, Vec<Diagnostic>)>,
}

impl AppOptions {
    /// The options of an app without labels.
    pub(super) fn of_entry(entry: &DiscoveryDomain) -> Self {
        Self {
            values: Arc::clone(&entry.example().options),
            used_labels: BTreeMap::new(),
            invalid_labels: Vec::new(),
        }
    }

    /// The options of an app with these labels. An invalid label does not affect the others.
    pub(super) fn with_labels(entry: &DiscoveryDomain, labels: &BTreeMap<String, String>) -> Self {
        let mut options = Self::of_entry(entry);

        // A label is meant for visitors, and the home network always gets the entry's address.
        let keeps_source = entry.provider.is_some_and(ProviderInfo::is_resolver)
            && options.values.source.is_some();

        for (key, value) in labels {
            if key == "source" && keeps_source {
                continue;
            }
            if let Err(errors) = options.apply_label(entry, key, value) {
                options.invalid_labels.push((key.clone(), errors));
            }
        }
        options
    }

    /// The source that a label has chosen instead of the entry's.
    pub(super) fn source_label(&self) -> Option<&String> {
        self.used_labels.get("source")
    }

    fn apply_label(
        &mut self,
        entry: &DiscoveryDomain,
        key: &str,
        value: &str,
    ) -> Result<(), Vec<Diagnostic>> {
        let location = entry.example().location.clone().into_indivisible();
        let label = TableEntry {
            key: key.to_owned(),
            key_location: ConfigLocation::of_text(location.config_text().input.clone(), key),
            value: LocatedValue::new_untyped(value, location),
        };

        let mut values = RecordOptions::clone(&self.values);
        values.replace_one(&label).map_err(|error| vec![error])?;

        let errors = entry.provider.map_or_default(|info| check_option_support(&values, info));
        if !errors.is_empty() {
            return Err(errors);
        }

        self.values = Arc::new(values);
        self.used_labels.insert(key.to_owned(), value.to_owned());
        Ok(())
    }
}
