//! The units that earlier versions have installed.

use dynflare_messages::problem::Problem;
use std::path::Path;

/// The units of earlier versions. The first one starts the others.
pub const OBSOLETE_UNITS: [&str; 3] = [
    "/etc/systemd/system/dynflare-secrets.path",
    "/etc/systemd/system/dynflare-secrets.service",
    "/etc/systemd/system/dynflare-secrets-again.service",
];

/// The units of earlier versions that exist.
pub fn obsolete_units() -> impl Iterator<Item = &'static str> {
    OBSOLETE_UNITS.into_iter().filter(|path| Path::new(path).exists())
}

/// The warning for a service that still has such units, and therefore gets no new secrets.
pub fn warning() -> Option<Problem> {
    obsolete_units().next()?;
    let message = "the service still has the systemd units of an earlier version, so it cannot \
                   read new secrets";
    Some(Problem::warning(message).with_hint("run `sudo dynflare service install`"))
}
