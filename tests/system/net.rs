//! The HTTP client with real proxies, OpenSSL and the system's resolver.

mod exchange;
mod key_exchange;
mod proxies;
mod trust;
