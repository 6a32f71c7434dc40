//! Finds the values of `server_name` in the web sites of one file.

use crate::discovery::nginx::tokens::{NginxSyntaxError, NginxToken, Tokenizer};
use itertools::Itertools as _;

/// A block that is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Block {
    Http,
    Server,
    /// For example `map`, whose keys look like directives, or `stream` and `mail`, whose servers
    /// are no web sites.
    Other,
}

/// The values as they are written. A site is at the top of an included file, or in `http`.
pub(super) fn server_names(text: &[u8]) -> Result<Vec<String>, NginxSyntaxError> {
    let mut tokenizer = Tokenizer::new(text);
    let mut blocks = Vec::new();
    let mut directive: Option<&[u8]> = None;
    let mut names = Vec::new();

    while let Some(token) = tokenizer.next_token()? {
        let is_in_site = matches!(blocks[..], [Block::Server] | [Block::Http, Block::Server]);
        match (token, directive) {
            (NginxToken::Word(word), None) => directive = Some(word),
            (NginxToken::Word(word), Some(b"server_name")) if is_in_site => {
                names.push(String::from_utf8_lossy(word).into_owned());
            }
            (NginxToken::Word(_), Some(_)) => {}
            (NginxToken::DirectiveEnd, _) => directive = None,
            (NginxToken::BlockStart, _) => match directive.take().unwrap_or_default() {
                b"http" => blocks.push(Block::Http),
                b"server" => blocks.push(Block::Server),
                name if name.ends_with(b"_by_lua_block") => tokenizer.skip_lua_block()?,
                _ => blocks.push(Block::Other),
            },
            (NginxToken::BlockEnd, Some(_)) => return Err(NginxSyntaxError::OpenDirective),
            (NginxToken::BlockEnd, None) => {
                blocks.pop().ok_or(NginxSyntaxError::UnexpectedBlockEnd)?;
            }
        }
    }

    match (blocks.is_empty(), directive) {
        (false, _) => Err(NginxSyntaxError::OpenBlock),
        (true, Some(_)) => Err(NginxSyntaxError::OpenDirective),
        (true, None) => Ok(names),
    }
}

/// Whether a file with a syntax error opens a `server` or `http` block. This does not use the
/// tokenizer, because a stray quote would hide all later sites, and their records would be deleted.
pub(super) fn may_have_sites(text: &[u8]) -> bool {
    let text = String::from_utf8_lossy(text);
    let code = text.lines().filter_map(|line| line.split('#').next()).join("\n");

    let is_separator = |character: char| !character.is_alphanumeric() && character != '_';
    let mut before_braces = code.rsplit('{').skip(1);
    before_braces.any(|before| {
        matches!(before.trim_end().rsplit(is_separator).next(), Some("http" | "server"))
    })
}
