//! Single runs with real name servers and proxies, and at a terminal.

#[cfg(unix)]
mod named_records;
mod nameservers;
#[cfg(unix)]
mod proxies;
mod push;
mod record_policies;
#[cfg(target_os = "linux")]
mod unencrypted;
