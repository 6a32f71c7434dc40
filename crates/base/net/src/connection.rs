//! Opens connections: the address of the server, the route to it, proxies and TLS.

pub mod base_url;
pub(crate) mod connection_log;
pub mod dial;
pub mod endpoint;
pub mod local_address;
pub mod port_probe;
pub mod proxy;
pub(crate) mod request_counter;
pub mod resolve;
pub mod socket_binding;
pub mod tls;
pub mod udp;
