//! The part of a URL that is the same for several requests: scheme, host, port and path prefix.

use crate::error::host_and_port;
use crate::text::encoding::is_decimal;
use hyper::Uri;
use std::str::FromStr;

/// A base URL such as `https://api.example.com/client/v4`.
///
/// It is stored without a trailing slash, because the path of a request starts with one. Query,
/// fragment and user information are rejected: a password in a URL would appear in messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash, derive_more::Display)]
#[display("{}://{}{prefix}", scheme.as_str(), self.authority())]
pub struct BaseUrl {
    scheme: UrlScheme,
    /// In lower case and without brackets.
    host: String,
    port: Option<u16>,
    prefix: String,
}

/// The supported schemes. Their debug output is part of the saved digests of accounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum UrlScheme {
    /// `http`
    Http,
    /// `https`
    Https,
}

impl UrlScheme {
    /// The scheme as written in a URL.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Http => "http",
            Self::Https => "https",
        }
    }

    /// The default port.
    pub fn port(self) -> u16 {
        match self {
            Self::Http => 80,
            Self::Https => 443,
        }
    }
}

/// Why a text is not a base URL. The messages never contain the text, which may include a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BaseUrlError {
    /// It is not a URL.
    #[error("expected a URL such as https://api.example.com/v1")]
    Form,
    /// It contains characters outside ASCII.
    #[error("a URL must contain only ASCII characters; write international names as xn--…")]
    Ascii,
    /// It starts with neither `http://` nor `https://`.
    #[error("expected a URL that starts with https:// or http://")]
    Scheme,
    /// It contains `user:password@`.
    #[error("a URL must not contain a user name or password")]
    UserInfo,
    /// It contains `?…` or `#…` where this is not allowed.
    #[error("this URL must not have a query or fragment")]
    Query,
}

impl BaseUrl {
    /// Splits a complete URL into the base, without a path prefix, and the path with its query.
    ///
    /// ```
    /// # use dynflare_net::connection::base_url::BaseUrl;
    /// let (base, path) = BaseUrl::split("https://api.example.com/ip?format=json")?;
    /// assert_eq!(base.to_string(), "https://api.example.com");
    /// assert_eq!(path, "/ip?format=json");
    /// # Ok::<(), dynflare_net::connection::base_url::BaseUrlError>(())
    /// ```
    pub fn split(url: &str) -> Result<(Self, String), BaseUrlError> {
        if !url.is_ascii() {
            return Err(BaseUrlError::Ascii);
        }
        if url.contains('#') {
            return Err(BaseUrlError::Query);
        }
        let uri: Uri = url.parse().map_err(|_| BaseUrlError::Form)?;
        let scheme = match uri.scheme_str() {
            Some("http") => UrlScheme::Http,
            Some("https") => UrlScheme::Https,
            _ => return Err(BaseUrlError::Scheme),
        };
        let authority = uri.authority().ok_or(BaseUrlError::Form)?;
        if authority.as_str().contains('@') {
            return Err(BaseUrlError::UserInfo);
        }
        let host =
            authority.host().trim_start_matches('[').trim_end_matches(']').to_ascii_lowercase();
        if has_empty_label(&host)
            || is_odd_address(&host)
            || !has_valid_brackets(authority.as_str())
        {
            return Err(BaseUrlError::Form);
        }
        let after =
            authority.as_str().rsplit_once(']').map_or(authority.as_str(), |(_, after)| after);
        let port = after.rsplit_once(':').map(|(_, digits)| digits.parse());
        let port = port.transpose().map_err(|_| BaseUrlError::Form)?;
        let path = uri.path_and_query().map_or_else(|| "/".to_owned(), ToString::to_string);
        let port = port.filter(|port| *port != scheme.port());
        Ok((Self { scheme, host, port, prefix: String::new() }, path))
    }

    /// The scheme.
    pub fn scheme(&self) -> UrlScheme {
        self.scheme
    }

    /// The name or IP address to connect to, without brackets.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The port to connect to.
    pub fn port(&self) -> u16 {
        self.port.unwrap_or(self.scheme.port())
    }

    /// The value for the `Host` header and messages. The port is omitted if it is the default of
    /// the scheme.
    pub fn authority(&self) -> String {
        let host = self.host.strip_suffix('.').unwrap_or(&self.host);
        match self.port {
            Some(port) => host_and_port(host, port),
            None if host.contains(':') => format!("[{host}]"),
            None => host.to_owned(),
        }
    }

    /// The path prefix: empty, or with a leading and without a trailing slash.
    pub fn prefix(&self) -> &str {
        &self.prefix
    }
}

/// Whether a host name is empty or has an empty label (RFC 1034 §3.1). A trailing dot is allowed.
fn has_empty_label(host: &str) -> bool {
    host.strip_suffix('.').unwrap_or(host).split('.').any(str::is_empty)
}

/// Whether a host is a legacy form of an IPv4 address that only some resolvers accept, such as
/// `127.1` or `0x7f.0.0.1`. No host name ends in such a label
/// (<https://url.spec.whatwg.org/#ends-in-a-number-checker>).
fn is_odd_address(host: &str) -> bool {
    let name = host.strip_suffix('.').unwrap_or(host);
    let last = name.rsplit('.').next().unwrap_or_default();
    let hexadecimal =
        last.strip_prefix("0x").is_some_and(|rest| rest.bytes().all(|b| b.is_ascii_hexdigit()));
    (hexadecimal || is_decimal(last)) && name.parse::<std::net::IpAddr>().is_err()
}

/// Whether brackets only occur around an IPv6 address at the beginning, with or without its zone
/// (RFC 3986 §3.2.2, RFC 6874). The URL parser accepts them anywhere.
fn has_valid_brackets(authority: &str) -> bool {
    let Some((address, after)) = authority.strip_prefix('[').and_then(|rest| rest.split_once(']'))
    else {
        return !authority.contains(['[', ']']);
    };
    let address = address.split('%').next().unwrap_or_default();
    let is_complete = after.is_empty() || after.starts_with(':');
    is_complete && !after.contains(['[', ']']) && address.parse::<std::net::Ipv6Addr>().is_ok()
}

impl FromStr for BaseUrl {
    type Err = BaseUrlError;

    fn from_str(text: &str) -> Result<Self, BaseUrlError> {
        let (base, path) = Self::split(text.trim())?;
        if path.contains('?') {
            return Err(BaseUrlError::Query);
        }
        Ok(Self { prefix: path.trim_end_matches('/').to_owned(), ..base })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shown(text: &str) -> String {
        text.parse::<BaseUrl>().map_or_else(|error| error.to_string(), |base| base.to_string())
    }

    #[test]
    fn formats_a_base_url_in_canonical_form() {
        for (text, expected) in [
            ("https://api.example.com/client/v4/", "https://api.example.com/client/v4"),
            ("https://API.Example.com:443", "https://api.example.com"),
            ("http://127.0.0.1:8080/", "http://127.0.0.1:8080"),
            ("https://[2001:db8::1]:8443/x", "https://[2001:db8::1]:8443/x"),
            ("https://[2001:db8::1]", "https://[2001:db8::1]"),
            ("https://api.example.com./x", "https://api.example.com/x"),
        ] {
            assert_eq!(shown(text), expected);
        }
    }

    #[test]
    fn an_invalid_base_url_is_rejected_with_the_reason() {
        for (text, expected) in [
            ("", "expected a URL such as https://api.example.com/v1"),
            ("example.com", "expected a URL that starts with https:// or http://"),
            ("ftp://example.com", "expected a URL that starts with https:// or http://"),
            ("https://user:secret@example.com", "a URL must not contain a user name or password"),
            ("https://example.com/?a=b", "this URL must not have a query or fragment"),
            ("https://example.com/#a", "this URL must not have a query or fragment"),
            (
                "https://bücher.example",
                "a URL must contain only ASCII characters; write international names as xn--…",
            ),
            ("https://example.com:99999/", "expected a URL such as https://api.example.com/v1"),
            ("https://example.com:/", "expected a URL such as https://api.example.com/v1"),
            ("http://192.0.2.1.a[b:c]d:1", "expected a URL such as https://api.example.com/v1"),
            ("http://[2001:db8::1]x:80/", "expected a URL such as https://api.example.com/v1"),
            ("http://[example.com]/", "expected a URL such as https://api.example.com/v1"),
            ("http://./", "expected a URL such as https://api.example.com/v1"),
            ("http://.example.com/", "expected a URL such as https://api.example.com/v1"),
            ("http://example..com/", "expected a URL such as https://api.example.com/v1"),
            ("http://example.com../", "expected a URL such as https://api.example.com/v1"),
        ] {
            assert_eq!(shown(text), expected, "{text}");
        }
    }

    #[test]
    fn the_host_of_an_ipv6_url_has_no_brackets() {
        let base: BaseUrl = "https://[2001:db8::1]:8443".parse().expect("a valid URL");
        assert_eq!((base.host(), base.port()), ("2001:db8::1", 8443));
    }
}
