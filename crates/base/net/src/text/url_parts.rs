//! Splits a URL as people write it, without checking or changing anything.
//!
//! The crate `url` would reject or normalize texts that Dynflare accepts, such as a missing scheme,
//! a placeholder in the host, or a password that is not encoded.

/// The parts of a URL, as they are written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UrlParts<'u> {
    /// What comes before `://`.
    pub scheme: Option<&'u str>,
    /// `USER` or `USER:PASSWORD`.
    pub login: Option<&'u str>,
    /// The host with its port.
    pub server: &'u str,
    /// Everything after the server.
    pub rest: &'u str,
}

impl<'u> UrlParts<'u> {
    /// Splits a URL in which `#` is an ordinary character, because passwords often contain one.
    pub fn split(text: &'u str) -> Self {
        Self::split_at_first(text, &['/', '?'])
    }

    /// Splits a URL as browsers do, where a `#` also ends the server.
    pub fn split_with_fragment(text: &'u str) -> Self {
        Self::split_at_first(text, &['/', '?', '#'])
    }

    fn split_at_first(text: &'u str, ends: &[char]) -> Self {
        let (scheme, text) = split_off(text.split_once("://"), text);
        let (authority, rest) = text.split_at(text.find(ends).unwrap_or(text.len()));
        let (login, server) = split_off(authority.rsplit_once('@'), authority);
        Self { scheme, login, server, rest }
    }

    /// The path, which is empty or starts with `/`.
    pub fn path(&self) -> &'u str {
        self.rest.split_once('?').map_or(self.rest, |(path, _)| path)
    }

    /// What comes after the first `?`.
    pub fn query(&self) -> Option<&'u str> {
        Some(self.rest.split_once('?')?.1)
    }
}

/// The optional first part of a text, and what remains.
fn split_off<'t>(parts: Option<(&'t str, &'t str)>, whole: &'t str) -> (Option<&'t str>, &'t str) {
    parts.map_or((None, whole), |(first, rest)| (Some(first), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_can_contain_what_browsers_would_misread() {
        let parts = UrlParts::split("smtp://me:p@ss#1@mail.example.org:587/a/b?to=c@d?e");
        assert_eq!((parts.scheme, parts.login), (Some("smtp"), Some("me:p@ss#1")));
        assert_eq!((parts.server, parts.path()), ("mail.example.org:587", "/a/b"));
        assert_eq!(parts.query(), Some("to=c@d?e"));
    }

    #[test]
    fn every_part_is_optional() {
        let parts = UrlParts::split_with_fragment("example.org#a@b");
        assert_eq!(
            parts,
            UrlParts { scheme: None, login: None, server: "example.org", rest: "#a@b" }
        );
    }
}
