//! The PostgreSQL database that several instances of `dynflare serve` share.
//!
//! Any instance can accept any request, and any instance can write any zone at its provider.
//! Everything that they share is in the tables of [`schema`]. They do not communicate with each
//! other, and only the clock of the database counts.
//!
//! * **Order:** each record has one row with its last requested value. PostgreSQL locks the row for
//!   a change, so the last committed value wins, and it gets a higher number (`sequence`).
//! * **Durability:** a value is committed before it is written to the provider. A router gets
//!   `good` only after both. If the database cannot be reached, nothing is written, and routers get
//!   `911`, so they try again.
//! * **One writer per zone:** an instance writes a zone only while it has the right to do so, which
//!   it renews every few seconds. A slow instance therefore cannot overwrite a newer value.
//! * **Takeover:** updates that are not written yet are rows with `done < sequence`. Any instance
//!   finishes them. If the previous one was interrupted, a request that it had already sent may
//!   reach the provider late. The affected records are therefore checked again (`recheck`), as
//!   after any write with an unknown result, and do not count as `confirmed`.
//! * **Delays:** if the database executes an update after its time limit, nothing changes, because
//!   the router may already have sent a newer value to another instance.
//! * **Backups and failovers:** if the tables come from another server or a backup, no record
//!   counts as up to date until it was compared with the provider.
//! * **Accounts:** a change increases a number, and updates are only stored by instances that have
//!   read the accounts with this number. Accounts in the configuration file also work, at the
//!   instances that have them.
//! * **Lockouts:** each instance calculates them from the same list of login attempts ([`logins`]).
//!   Limits for the number of requests apply to each instance separately, because they protect the
//!   instance.

mod accounts;
mod connection;
mod logins;
mod parameter;
mod records;
mod schema;

pub use connection::DatabaseError;
pub use records::{
    FinishedRecord, MAX_LEASE, OpenRecord, RecordAnswer, RequestedUpdate, StoreOutcome, ZoneClaim,
    ZoneClaimState,
};

use crate::event::ServerEventSink;
use crate::update::shared_logins::SharedAccounts;
use arc_swap::ArcSwap;
use connection::ConnectionState;
use dynflare_core::name::DomainName;
use dynflare_net::Network;
use dynflare_net::secret::Secret;
use dynflare_server_settings::database_url::{DatabaseUrl, InvalidDatabaseUrl};
use std::sync::Arc;

/// A shared database. The connection is opened with the first statement.
#[derive(derive_more::Debug)]
#[debug("Database")]
pub struct Database {
    url: DatabaseUrl,
    network: Network,
    event_sink: ServerEventSink,
    connection: tokio::sync::Mutex<ConnectionState>,
    /// Why the last statement failed. `None` if it succeeded.
    current_error: parking_lot::Mutex<Option<DatabaseError>>,
    /// The names of this server, which wildcards in accounts do not include.
    own_names: Arc<[DomainName]>,
    accounts: ArcSwap<SharedAccounts>,
}

impl Database {
    /// Prepares the connection to a database. `own_names` are the names of this server.
    pub fn new(
        url: &Secret,
        network: Network,
        own_names: Vec<DomainName>,
        event_sink: ServerEventSink,
    ) -> Result<Self, InvalidDatabaseUrl> {
        let url = DatabaseUrl::parse(url)?;
        let network =
            url.files.authorities.clone().map(|file| network.with_ca_file(file)).unwrap_or(network);
        Ok(Self {
            url,
            network,
            event_sink,
            connection: tokio::sync::Mutex::default(),
            current_error: parking_lot::Mutex::default(),
            own_names: own_names.into(),
            accounts: ArcSwap::default(),
        })
    }

    /// Whether the settings for [`Self::new`] would create the same.
    pub(crate) fn matches(&self, url: &Secret, own_names: &[DomainName]) -> bool {
        self.url.text.expose() == url.expose().trim() && *self.own_names == *own_names
    }

    /// Why the database does not work at the moment, if that is the case.
    pub fn current_error(&self) -> Option<DatabaseError> {
        self.current_error.lock().clone()
    }
}
