//! The error for files that cannot be imported.

use crate::finding::single_line;
use crate::place::ImportPlace;
use dynflare_net::text::encoding::UNREADABLE;

/// Why a file cannot be imported.
#[derive(Debug, Default, derive_more::Display)]
#[display("{message}")]
pub struct ImportError {
    /// The file of the place, if it is not the one that the user has named, but one that this
    /// refers to.
    pub other_file: Option<std::path::PathBuf>,
    /// Where the error is. `None` if the error concerns the whole file.
    pub place: Option<ImportPlace>,
    /// The problem, as a sentence without the final period.
    pub message: String,
    /// What the user can do.
    pub hint: Option<String>,
    /// Whether no known client uses such files.
    pub is_unknown_client: bool,
}

impl ImportError {
    /// The line, from 1. `None` if the error concerns the whole file.
    pub fn line(&self) -> Option<usize> {
        self.place.map(|place| place.line)
    }

    /// An error at a place.
    pub(crate) fn at(place: ImportPlace, message: impl Into<String>) -> Self {
        Self { place: Some(place), ..Self::about_file(message) }
    }

    /// An error that concerns the whole file.
    pub(crate) fn about_file(message: impl Into<String>) -> Self {
        Self { message: single_line(&message.into()), ..Self::default() }
    }

    /// Adds a hint.
    pub(crate) fn with_hint(self, hint: impl Into<String>) -> Self {
        Self { hint: Some(hint.into()), ..self }
    }
}

/// Checks that a text contains no characters that could not be read. Comments may contain some.
pub(crate) fn check_readable(text: &str, place: ImportPlace) -> Result<(), ImportError> {
    if !text.contains(UNREADABLE) {
        return Ok(());
    }
    let error = ImportError::at(place, "this line contains characters that are not UTF-8");
    Err(error.with_hint("save the file as UTF-8"))
}
