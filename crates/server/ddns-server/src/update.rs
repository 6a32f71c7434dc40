//! The dyndns2 endpoint for routers and update clients.
//!
//! `/nic/update` and `/v3/update` update addresses, `/nic/checkip` returns the client's address.
//! [`endpoint`] is the HTTP handler. [`request`], [`credential`] and [`return_codes`] implement the
//! protocol. [`account`], [`permissions`] and `password` check permissions, [`rate`] and `lockouts`
//! limit requests, [`audit`] and [`counters`] record them. [`handler`] is the interface to the code
//! that writes records, and [`shared_logins`] to the accounts and logins that several instances
//! share. This module does not know zones or providers.
//!
//! Status 401 or 200: a client that sends its credentials in the header, or none, gets status 401
//! with a challenge if they are missing or wrong. Some clients (Python's, .NET's) never send
//! credentials without a challenge. A client that sends them in the query (Synology, many routers)
//! only reads the body, so it gets status 200 with the return code.

pub mod account;
pub mod audit;
pub mod counters;
pub mod credential;
pub mod endpoint;
pub mod handler;
pub mod lan_prefix;
mod pause;
pub mod permissions;
pub mod rate;
pub mod request;
mod requested_updates;
pub mod return_codes;
pub mod shared_logins;
#[cfg(test)]
mod tests;
