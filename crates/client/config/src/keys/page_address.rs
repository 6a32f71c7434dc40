//! The values of `listen`.
//!
//! A port alone moves the page that a password opens, and keeps its protections: it refuses public
//! senders, and all routes except `/healthz` need the login. A full address opens the page without
//! these, also if there is no password.

use crate::keys::layers::Layers;
use crate::values::diagnostic::Diagnostic;
use crate::values::value::LocatedValue;
use std::net::{Ipv4Addr, SocketAddr};
use std::str::FromStr;

/// The port of the page if `listen` is not set.
pub(crate) const DEFAULT_PAGE_PORT: u16 = 9153;

/// An item of `listen`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, derive_more::Display)]
pub enum PageAddress {
    /// A port alone. It is the only item of its list.
    #[display(":{_0}")]
    Port(u16),
    /// An IP address with a port.
    #[display("{_0}")]
    Full(SocketAddr),
}

impl PageAddress {
    /// Where the page listens.
    pub(crate) fn socket_address(self) -> SocketAddr {
        match self {
            Self::Port(port) => (Ipv4Addr::UNSPECIFIED, port).into(),
            Self::Full(address) => address,
        }
    }

    pub(crate) fn is_full(self) -> bool {
        matches!(self, Self::Full(_))
    }
}

impl FromStr for PageAddress {
    /// How to write it.
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let address = match text.strip_prefix(':') {
            Some(port) => port.parse().ok().map(Self::Port),
            None => text.parse().ok().map(Self::Full),
        };
        address.ok_or(
            "write a port like `:8001`, or a full address like `127.0.0.1:9153` or `[::1]:9153`",
        )
    }
}

/// Parses `listen`. The protections apply to the whole page, so a port alone excludes other items.
pub(crate) fn parse_list(value: &LocatedValue) -> Result<Vec<PageAddress>, Diagnostic> {
    let addresses = value.list(parse_item)?;

    if addresses.len() > 1
        && let Some(port) = addresses.iter().find(|address| !address.is_full())
    {
        let message =
            format!("a port alone must be the only value, but `{port}` is one of several");
        let hint = format!(
            "keep only `{port}`; or write only full addresses, such as `{}`, where /status and \
             /metrics need no login",
            port.socket_address()
        );
        return Err(value.error(message).with_hint(hint));
    }
    Ok(addresses)
}

fn parse_item(item: &LocatedValue) -> Result<PageAddress, Diagnostic> {
    let text = item.trimmed_text()?;
    text.parse().map_err(|hint: &str| {
        item.error(format!("expected `:PORT` or `ADDRESS:PORT`, found `{text}`")).with_hint(hint)
    })
}

/// The note if `listen` has no effect, because it only has a port and there is no password.
pub(crate) fn closed_page_notice(listen: &[PageAddress], layers: &Layers) -> Option<Diagnostic> {
    let [PageAddress::Port(port)] = listen else { return None };
    if layers.location("page_password").is_some() {
        return None;
    }

    let message = "the web UI is off, because it has no password and `listen` only sets a port";
    let read_only = format!(
        "for a read-only web UI, write a full address like `127.0.0.1:{port}`; to leave it off, \
         remove `listen`"
    );
    let hint = if cfg!(feature = "setup") {
        format!("run `dynflare page`, or set DYNFLARE_PAGE_PASSWORD; {read_only}")
    } else {
        read_only
    };
    Some(Diagnostic::note(message, layers.location("listen")?).with_hint(hint))
}
