//! How the formats of other programs become Dynflare's own. The program passes these functions in,
//! so that this crate does not need the importers.

use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::origin::ConfigText;
use std::ops::Range;
use std::sync::Arc;

/// The functions that convert.
#[derive(Clone, Copy, Debug)]
pub struct Converters {
    /// Converts the file with this name and text.
    pub file: fn(name: &str, text: &str) -> FileConversion,
    /// Converts a list of notification URLs. The error contains no secrets.
    pub notification_urls: fn(urls: &str) -> Result<Vec<ConvertedTarget>, String>,
}

/// What a file of another format has turned out to be.
pub enum FileConversion {
    /// No client is recognized. Contains the error for a file that cannot be Dynflare's own either.
    UnknownClient(Diagnostic),
    /// It belongs to another client, but cannot be used.
    Refused(Vec<Diagnostic>),
    /// It can be used.
    Converted(ConvertedFile),
}

/// The file of another client in Dynflare's format.
pub struct ConvertedFile {
    /// The configuration with its secrets.
    pub document: String,
    /// The original file, for excerpts.
    pub original: Arc<ConfigText>,
    /// For each line of the document, its start, and the range in the original that it comes from.
    pub lines: Vec<(usize, Range<usize>)>,
    /// Whether the original contains a secret.
    pub has_secret: bool,
    /// What the user must know.
    pub notices: Vec<ConfigNotice>,
}

/// A notification URL as a table of the configuration.
pub struct ConvertedTarget {
    /// Its type.
    pub kind: &'static str,
    /// The keys and values of the table, as TOML. They contain secrets.
    pub toml: String,
    /// How the target differs from the meaning of its URL.
    pub remarks: Vec<String>,
}
