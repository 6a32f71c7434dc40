//! `dynflare serve` and the status pages with real clients, proxies, databases and ACME servers.

mod acme;
#[cfg(unix)]
mod cluster;
mod init;
#[cfg(unix)]
mod name_server;
mod proxies;
mod released;
mod status;
#[cfg(unix)]
mod stun;
mod updates;
