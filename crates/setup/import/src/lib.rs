//! Converts the configuration of other dynamic-DNS clients to Dynflare's own.
//!
//! A reader for each program knows the names and meanings of its settings, and converts a file to a
//! [`draft`]. It gets the settings from the [`ledger`], which reports those that no reader uses, so
//! that nothing is lost silently. This crate sends no requests, and only opens the files that the
//! imported ones refer to.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod client_network;
mod conditions;
mod container;
mod direct_use;
mod draft;
mod env;
mod error;
mod existing_records;
mod files;
mod finding;
#[doc(hidden)]
pub mod fuzzing;
mod ledger;
mod mapping;
mod notification_urls;
mod numbering;
mod other_commands;
mod owner;
mod place;
mod pool;
mod provider;
mod proxy;
mod readers;
mod record;
mod redaction;
mod render;
mod script;
mod selection;
mod shell;
mod shoutrrr;
mod source;
mod substitution;
mod switch;
mod target;
mod text;
mod time;
mod toml_text;
mod tool;
mod tree;
mod url;
mod value;
mod webhook;
mod zone;

pub use error::ImportError;
pub use files::{ImportFile, LIMIT};
pub use finding::{ImportFinding, ImportFindingKind, ImportNoteKind};
pub use notification_urls::{NotificationTable, notification_tables};
pub use place::ImportPlace;
pub use render::{ExtractedSecret, ImportedConfig, SecretPlacement};
pub use tool::Tool;

use draft::{ImportDraft, ImportPurpose};
use dynflare_config::converters::Converters;

/// Lets the configuration read the files and variables of other clients, and notification URLs.
pub const CONVERTERS: Converters = Converters {
    file: direct_use::convert_file,
    variables: switch::convert_variables,
    notification_urls: direct_use::convert_urls,
};

/// Options of the user.
#[derive(Debug, Default)]
pub struct ImportOptions {
    /// The program to which the files belong. `None` detects it.
    pub from: Option<Tool>,
    /// Zones by name. For files that only contain the identifier of a zone, `ID=NAME`.
    pub zones: Vec<String>,
    /// Whether to open the files that the imported ones refer to, such as `.env`.
    pub opens_files: bool,
}

/// Converts files to one configuration. If a file cannot be imported, returns its index with the
/// error.
pub fn import(
    files: &[ImportFile],
    options: &ImportOptions,
) -> Result<ImportedConfig, (usize, ImportError)> {
    convert(files, options, ImportPurpose::NewFile)
}

fn convert(
    files: &[ImportFile],
    options: &ImportOptions,
    purpose: ImportPurpose,
) -> Result<ImportedConfig, (usize, ImportError)> {
    let draft = read(files, options, purpose, None)?;
    if let Some(script) = draft.scripts.file {
        let read_variant = |variant| read(files, options, purpose, Some(variant)).ok();
        conditions::check(script, read_variant)
            .map_err(|(file, error)| (file, with_file(error, file, &draft)))?;
    }
    Ok(render::render_draft(draft))
}

/// Reads all files, with this [variant](script::ScriptReading::variant) of their scripts.
fn read(
    files: &[ImportFile],
    options: &ImportOptions,
    purpose: ImportPurpose,
    variant: Option<usize>,
) -> Result<ImportDraft, (usize, ImportError)> {
    let input = files::InputFiles::new(files, options.opens_files)?;
    let mut draft = ImportDraft::new(purpose, options.zones.clone(), input);
    draft.scripts.variant = variant;

    match readers::read_files(&mut draft, options.from) {
        Ok(()) => Ok(draft),
        Err(error) => Err((draft.file, with_file(error, draft.file, &draft))),
    }
}

/// Adds the file that contains the error, if that is not the one with this index.
fn with_file(mut error: ImportError, file: usize, draft: &ImportDraft) -> ImportError {
    if let Some(place) = error.place.filter(|place| place.file != file) {
        error.other_file = draft.files.list.get(place.file).map(|other| other.path.clone());
    }
    error
}
