//! Providers defined by the user: programs and HTTP requests, with real processes and sockets. Also
//! Cloudflare features other than DNS records, and update URLs that need several requests.

mod cloudflare;
mod exec;
mod http;
mod update_urls;

use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a name")
}

fn key(text: &str, rtype: RecordType) -> RrSetKey {
    RrSetKey { name: name(text), rtype }
}
