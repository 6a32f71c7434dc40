//! Recognizes the files of other clients, and reads them with the converter that the program has
//! passed in.

use crate::file::document::{DocumentSource, SECTIONS, parse, parse_document};
use crate::keys::layers::Layers;
use crate::values::converters::FileConversion;
use crate::values::environment::Environment;
use crate::values::origin::ConfigLocation;
use std::path::Path;

/// Parses the text of a configuration file, which may belong to another client. Returns the
/// location of the first secret that the file contains literally.
pub(crate) fn parse_file(
    name: &str,
    text: &str,
    environment: &Environment,
    layers: &mut Layers,
) -> Option<ConfigLocation> {
    let Some(conversion) = convert(name, text, environment) else {
        return parse(name, text, layers);
    };

    let errors = match conversion {
        FileConversion::Converted(file) => {
            layers.is_converted = true;
            layers.diagnostics.extend(file.notices);
            let locate = |(start, range)| (start, ConfigLocation::new(&file.original, range));
            let source = DocumentSource::Converted(file.lines.into_iter().map(locate).collect());
            let first_secret = parse_document(&file.document, &source, layers);
            return if file.has_secret { first_secret } else { None };
        }
        // JSON cannot be a configuration of Dynflare.
        FileConversion::UnknownClient(error) if text.trim_start().starts_with('{') => vec![error],
        FileConversion::UnknownClient(_) => return parse(name, &with_unix_line_ends(text), layers),
        FileConversion::Refused(errors) => errors,
    };

    layers.diagnostics.extend(errors);
    // The values without the rejected settings must not be used.
    layers.has_syntax_error = true;
    None
}

/// Whether the file exists and is recognized as the configuration of another client.
pub fn belongs_to_other_client(path: &Path, environment: &Environment) -> bool {
    let Ok(text) = crate::file::read_config_text(path) else { return false };
    let conversion = convert(&path.to_string_lossy(), &text, environment);
    matches!(conversion, Some(FileConversion::Converted(_) | FileConversion::Refused(_)))
}

/// The text of another client's file as a configuration of Dynflare, with its secrets.
pub fn converted_text(path: &Path, text: &str, environment: &Environment) -> Option<String> {
    match convert(&path.to_string_lossy(), text, environment)? {
        FileConversion::Converted(file) => Some(file.document),
        FileConversion::UnknownClient(_) | FileConversion::Refused(_) => None,
    }
}

/// `None` if the file is Dynflare's own, or if this build reads no others.
fn convert(name: &str, text: &str, environment: &Environment) -> Option<FileConversion> {
    if is_own_file(name, text) {
        return None;
    }
    Some((environment.converters?.file)(name, &with_unix_line_ends(text)))
}

/// Whether the file is in Dynflare's own format, possibly with mistakes.
fn is_own_file(name: &str, text: &str) -> bool {
    let has_own_extension =
        Path::new(name).extension().is_some_and(|extension| extension.eq_ignore_ascii_case("toml"));
    has_own_extension || text.trim().is_empty() || text.lines().any(is_own_line)
}

/// Whether only configurations of Dynflare contain such a line: the required key `version`, or the
/// header of a table.
fn is_own_line(line: &str) -> bool {
    let line = line.trim();
    let table =
        line.trim_start_matches('[').trim_start().split(['.', ']', ' ']).next().unwrap_or_default();
    line.starts_with('[') && SECTIONS.contains(&table)
        || line.split_once('=').is_some_and(|(key, _)| key.trim_end() == "version")
}

fn with_unix_line_ends(text: &str) -> String {
    text.replace("\r\n", "\n").replace('\r', "\n")
}
