//! How the formats of other programs become Dynflare's own. The program passes these functions in,
//! so that this crate does not need the importers.

use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::environment::Environment;
use crate::values::origin::{ConfigLocation, ConfigText};
use dynflare_messages::step::ReplacedClient;
use std::ops::Range;
use std::sync::Arc;

/// The functions that convert.
#[derive(Clone, Copy, Debug)]
pub struct Converters {
    /// Converts the file with this name and text.
    pub file: fn(name: &str, text: &str) -> FileConversion,
    /// Converts the variables of another client's container. `None` if they select no client.
    pub variables: fn(environment: &Environment) -> Option<ClientVariables>,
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

/// The variables of a container whose image has been replaced with Dynflare's.
pub struct ClientVariables {
    /// The client to which they belong.
    pub client: ReplacedClient,
    /// Their meaning, or why they cannot be used.
    pub conversion: Result<ConvertedVariables, Vec<Diagnostic>>,
}

/// The variables of another client in Dynflare's format.
pub struct ConvertedVariables {
    /// The configuration with its secrets.
    pub document: String,
    /// For each line of the document, its start, and the variable that it comes from.
    pub lines: Vec<(usize, ConfigLocation)>,
    /// Whether the client updates the records once, and exits.
    pub runs_once: bool,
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
