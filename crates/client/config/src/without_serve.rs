//! Rejects the table `[serve]` in builds without the feature `serve`. Ignoring it would hide that
//! the server does not run.

use crate::keys::key::ConfigKey;
use crate::keys::reader::{ConfigReader, SecretAccess};
use crate::values::diagnostic::Diagnostic;
use crate::values::origin::ConfigLocation;
use dynflare_core::name::DomainName;

/// The keys of `[serve]`, which do not exist in this build.
pub(super) const TABLES: &[&[ConfigKey]] = &[];

/// The settings of `dynflare serve`, which do not exist in this build.
#[derive(Clone, Copy, Debug)]
pub enum ServeSettings {}

impl ServeSettings {
    /// All addresses on which the server listens.
    pub fn listen_addresses(&self) -> Vec<std::net::SocketAddr> {
        match *self {}
    }

    /// The names of its zones.
    pub fn zone_names(&self) -> Vec<DomainName> {
        match *self {}
    }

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
    _secret_access: SecretAccess,
    reader: &mut ConfigReader<'_>,
) -> Option<ServeSettings> {
    let table = reader.layers.serve.as_ref()?;
    reader.add(
        table
            .error("this binary was built without `serve`", "use a build with the feature `serve`"),
    );
    None
}
