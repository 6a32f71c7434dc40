//! The HTTP client with real servers on loopback: HTTP/1.1, HTTP/2, TLS, and servers with errors.

mod exchange;
mod large_hello;
mod refused_requests;
mod round_trips;
mod trust;
