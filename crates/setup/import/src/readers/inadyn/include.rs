//! Replaces each `include("PATH")` by the contents of that file (inadyn.conf(5)).

use crate::draft::ImportDraft;
use crate::error::ImportError;
use crate::files::unreadable_reason;
use crate::place::ImportPlace;
use crate::readers::inadyn::syntax::{Token, tokens};
use crate::shell::base_name;
use crate::tree::NamedScalar;
use crate::value::DraftValue;
use std::io::ErrorKind;
use std::rc::Rc;

/// The number of tokens in `include("PATH")`.
const STATEMENT_LENGTH: usize = 4;

/// The tokens of the current file and of the files that it includes.
pub(super) fn all_tokens(
    draft: &mut ImportDraft,
    text: &str,
) -> Result<Vec<(Token, ImportPlace)>, ImportError> {
    let mut all = Vec::new();
    add_tokens(draft, text, draft.start(), &[], &mut all)?;
    Ok(all)
}

/// The names of the files that a text includes, without their folders.
pub(crate) fn included_names(text: &str) -> Vec<String> {
    if !text.contains("include") {
        return Vec::new();
    }
    let tokens = tokens(text, ImportPlace::default()).unwrap_or_default();
    let paths =
        tokens.windows(STATEMENT_LENGTH).filter_map(included_path).filter_map(DraftValue::literal);
    paths.map(|path| base_name(path).to_owned()).collect()
}

/// Adds the tokens of a file. `outer_files` are the indexes of the files that include it, directly
/// or not.
fn add_tokens(
    draft: &mut ImportDraft,
    text: &str,
    start: ImportPlace,
    outer_files: &[usize],
    all: &mut Vec<(Token, ImportPlace)>,
) -> Result<(), ImportError> {
    let open_files = [outer_files, &[start.file]].concat();
    let own = tokens(text, start)?;

    let mut rest = own.as_slice();
    while let Some(first @ (_, place)) = rest.first() {
        let Some(path) = included_path(rest) else {
            all.push(first.clone());
            rest = &rest[1..];
            continue;
        };
        rest = &rest[STATEMENT_LENGTH..];

        let Some((text, start)) = open(draft, *place, path) else { continue };
        if open_files.contains(&start.file) {
            return Err(ImportError::at(*place, "with this `include`, a file includes itself"));
        }
        add_tokens(draft, &text, start, &open_files, all)?;
    }
    Ok(())
}

/// The path, if the tokens begin with `include("PATH")`.
fn included_path(tokens: &[(Token, ImportPlace)]) -> Option<&DraftValue> {
    match tokens {
        [
            (Token::Word(key), _),
            (Token::Sign('('), _),
            (Token::Word(path), _),
            (Token::Sign(')'), _),
            ..,
        ] if key.literal() == Some("include") => Some(path),
        _ => None,
    }
}

/// Opens an included file. If it cannot be read, this is reported.
fn open(
    draft: &mut ImportDraft,
    place: ImportPlace,
    path: &DraftValue,
) -> Option<(Rc<str>, ImportPlace)> {
    let reason = match path.literal() {
        None => "the path depends on a variable; write the path itself".to_owned(),
        Some(path) => match draft.files.open(place, path) {
            Ok(file) => return Some(file),
            Err(error) if error.kind() == ErrorKind::NotFound && path.starts_with('~') => {
                format!(
                    "`{path}` depends on the user who runs inadyn; pass the file to \
                     `import` as well"
                )
            }
            Err(error) => unreadable_reason(path, &error),
        },
    };
    draft.report_lost(&NamedScalar::new("include", place, ""), reason);
    None
}
