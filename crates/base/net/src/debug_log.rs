//! The entries of `--debug`: one for each request that Dynflare sends, and for each program that it
//! runs.
//!
//! Users paste these entries into public bug reports, so [`DebugFilter`] only lets through what is
//! known to be harmless. This module does not use `log` or `tracing`, because libraries write
//! secrets there: tokio-postgres logs the parameters of its statements.

mod dns_request;
mod entry;
mod filter;

pub use entry::DebugEntry;
pub use filter::{DebugFilter, SecretKnowledge};

use dynflare_core::name::DomainName;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Prints an entry. It gets the first line, and the lines with the headers and bodies.
pub type DebugWriter = Arc<dyn Fn(&str, &[String]) + Send + Sync>;

/// Each command replaces it, because a program that uses the library can run several.
static WRITER: Mutex<Option<DebugWriter>> = Mutex::new(None);

/// The hostnames that `add` and `init` look up before they are in the configuration.
static NEW_HOSTNAMES: Mutex<BTreeSet<DomainName>> = Mutex::new(BTreeSet::new());

static IS_VERBOSE: AtomicBool = AtomicBool::new(false);

/// Sets whether DNS lookups also get an entry if they succeed (`--debug -v`). There can be hundreds
/// of them after a change, which would bury the provider's reply.
pub fn set_verbose(is_verbose: bool) {
    IS_VERBOSE.store(is_verbose, Ordering::Relaxed);
}

/// Sends the entries of all later requests to this writer. With `None`, no entries are formatted.
pub fn set_writer(writer: Option<DebugWriter>) {
    *WRITER.lock() = writer;
}

/// Whether requests get entries.
pub fn is_on() -> bool {
    WRITER.lock().is_some()
}

/// Keeps these hostnames readable in later entries, although no account has them yet.
pub fn note_new_hostnames<'n>(names: impl IntoIterator<Item = &'n DomainName>) {
    if is_on() {
        NEW_HOSTNAMES.lock().extend(names.into_iter().cloned());
    }
}
