//! Converts the configuration of other dynamic-DNS clients to Dynflare's own.
//!
//! This crate works only on text: it opens no files and sends no requests. A reader for each program knows
//! the names and meanings of its settings, and converts a file to a [`draft`]. Settings that no reader
//! uses are reported, so that nothing is lost silently. The caller supplies Dynflare's providers as a
//! [`Catalogue`].
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

mod catalogue;
mod draft;
mod env;
mod error;
mod finding;
#[doc(hidden)]
pub mod fuzzing;
mod mapping;
mod notification_urls;
mod owner;
mod pool;
mod proxy;
mod readers;
mod record;
mod redaction;
mod render;
mod shoutrrr;
mod source;
mod time;
mod tool;
mod tree;
mod url;
mod webhook;
mod zone;

pub use catalogue::{Ability, AccountReach, Catalogue, CatalogueField, CatalogueProvider, ZoneRequirement};
pub use dynflare_core::account_field::{FieldRequirement, FieldVisibility};
pub use error::ImportError;
pub use finding::{ImportFinding, ImportFindingKind};
pub use mapping::{ProviderMapping, mappings};
pub use notification_urls::{NotificationTable, notification_tables};
pub use render::{ExtractedSecret, ImportedConfig, SecretPlacement};
pub use tool::Tool;

use draft::ImportDraft;
use dynflare_core::encoding::decode_text;

/// The largest file that is read, in bytes.
pub const LIMIT: usize = 4 * 1024 * 1024;

/// A file of another program.
#[derive(Clone, Debug)]
pub struct ImportFile {
    /// Its name in messages.
    pub name: String,
    /// Its contents.
    pub bytes: Vec<u8>,
}

/// Options of the user.
#[derive(Clone, Debug, Default)]
pub struct ImportOptions {
    /// The program to which the files belong. `None` detects it.
    pub from: Option<Tool>,
    /// Zones by name. For files that only contain the identifier of a zone, `ID=NAME`.
    pub zones: Vec<String>,
}

/// Converts files to one configuration. If a file cannot be imported, returns its index with the error.
pub fn import(
    files: &[ImportFile],
    hints: &ImportOptions,
    catalogue: &Catalogue,
) -> Result<ImportedConfig, (usize, ImportError)> {
    let names: Vec<String> = files.iter().map(|file| file.name.clone()).collect();
    let texts =
        files.iter().enumerate().map(|(index, file)| text(&file.bytes).map_err(|error| (index, error)));
    let texts: Vec<String> = texts.collect::<Result<_, _>>()?;
    let named_texts: Vec<(&str, &str)> =
        names.iter().map(String::as_str).zip(texts.iter().map(String::as_str)).collect();
    let mut draft = ImportDraft::new(hints.from.unwrap_or(Tool::Dynflare), catalogue, &hints.zones, &names);
    let is_variable_file: Vec<bool> = env::variable_files(&named_texts)?
        .into_iter()
        .map(|file| file.map(|file| draft.variable_files.push(file)).is_some())
        .collect();
    for (index, text) in texts.iter().enumerate() {
        let tools = match hints.from {
            _ if is_variable_file[index] => Vec::new(),
            Some(tool) => vec![tool],
            None => readers::recognise(text, &draft.variable_files).map_err(|error| (index, error))?,
        };
        draft.tools.push(tools);
    }
    for (index, text) in texts.iter().enumerate() {
        draft.file = index;
        for tool in draft.tools[index].clone() {
            draft.tool = tool;
            readers::read(&mut draft, text).map_err(|error| (index, error))?;
        }
    }
    Ok(render::render_draft(draft))
}

/// Decodes a file. Characters that are not UTF-8 are only accepted in comments, which each reader checks.
fn text(bytes: &[u8]) -> Result<String, ImportError> {
    if bytes.len() > LIMIT {
        return Err(ImportError::about_file("it is larger than 4 MiB"));
    }
    // Files may have Windows or old Mac line ends. Text copied from a web page contains non-breaking spaces.
    let text = decode_text(bytes).replace("\r\n", "\n").replace('\r', "\n").replace('\u{a0}', " ");
    if let Some(at) = text.find('\0') {
        let line = text[..at].matches('\n').count() + 1;
        let error = ImportError::at_line(line, "it is not a text file: it contains a zero byte".to_owned());
        return Err(error.with_hint("if it is a text file, save it as UTF-8"));
    }
    if text.trim().is_empty() {
        return Err(ImportError::about_file("it is empty"));
    }
    Ok(text)
}
