//! Converts the configuration of other dynamic-DNS clients to Dynflare's own.
//!
//! A reader for each program knows the names and meanings of its settings, and converts a file to a
//! [`draft`]. It gets the settings from the [`ledger`], which reports those that no reader uses, so
//! that nothing is lost silently. This crate sends no requests, and only opens the files that the
//! imported ones refer to.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod client_network;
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
mod shell;
mod shoutrrr;
mod source;
mod substitution;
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

use draft::ImportPurpose;
use dynflare_config::converters::Converters;

/// Lets the configuration read the files of other clients, and notification URLs.
pub const CONVERTERS: Converters =
    Converters { file: direct_use::convert_file, notification_urls: direct_use::convert_urls };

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
    let input = files::InputFiles::new(files, options.opens_files)?;
    let mut draft = draft::ImportDraft::new(purpose, options.zones.clone(), input);
    if let Err(mut error) = readers::read_files(&mut draft, options.from) {
        if let Some(place) = error.place
            && place.file != draft.file
        {
            error.other_file = Some(draft.files.list[place.file].path.clone());
        }
        return Err((draft.file, error));
    }
    Ok(render::render_draft(draft))
}
