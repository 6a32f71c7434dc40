//! Rejects the table `[serve]` in builds without the feature `serve`. Ignoring it would hide that the server does not
//! run.

use super::diagnostic::Diagnostic;
use super::key::ConfigKey;
use super::layers::{ConfigTable, Layers};
use super::origin::ConfigLocation;
use super::secret_reader::SecretReader;

/// The keys of `[serve]`, which do not exist in this build.
pub(super) const TABLES: &[&[ConfigKey]] = &[];

/// The settings of `dynflare serve`, which do not exist in this build.
#[derive(Clone, Copy, Debug)]
pub enum ServeSettings {}

impl ServeSettings {
    /// The number of zones and accounts.
    pub fn count_zones_and_accounts(&self) -> (usize, usize) {
        match *self {}
    }

    /// Errors that only `dynflare check` reports.
    pub fn missing_addresses(&self) -> Vec<Diagnostic> {
        match *self {}
    }

    /// The accounts that its zones use.
    pub(super) fn accounts_of_zones(&self) -> std::iter::Empty<(&str, &ConfigLocation)> {
        match *self {}
    }
}

/// Reports an error if the table exists.
pub(super) fn read(
    layers: &Layers,
    _: &mut SecretReader<'_>,
    errors: &mut Vec<Diagnostic>,
) -> Option<ServeSettings> {
    let refusal = |table: &ConfigTable| Diagnostic::missing_feature("`serve`", "serve", &table.location);
    errors.extend(layers.serve.as_ref().map(refusal));
    None
}
