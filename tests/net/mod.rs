//! The HTTP client with real servers on loopback: HTTP/1.1, HTTP/2, TLS, and servers with errors.

mod exchange;
mod key_exchange;
mod large_hello;
mod proxies;
mod refused_requests;
mod round_trips;
mod trust;
