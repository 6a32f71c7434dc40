//! What several instances of the server share to check logins: accounts and earlier attempts.

use super::account::UpdateAccount;
use super::lockouts::{CredentialDigest, PastLogin};
use super::permissions::UpdatePermissions;
use dynflare_net::BoxFuture;
use std::fmt::Debug;
use std::net::IpAddr;
use std::sync::Arc;

/// Accounts that all instances share.
#[derive(Debug, Default)]
pub struct SharedAccounts {
    /// Increases with each change. `None` if the accounts were never read.
    pub version: Option<i64>,
    /// The accounts.
    pub accounts: Vec<UpdateAccount>,
    /// Their permissions.
    pub permissions: UpdatePermissions,
}

/// The place where they are stored. It may be temporarily unavailable, and then returns `None`.
pub trait SharedLoginStore: Debug + Send + Sync {
    /// The accounts as they were last read.
    fn known_accounts(&self) -> Arc<SharedAccounts>;

    /// Reads the earlier logins from a network, oldest first. Also reads the accounts if they have changed.
    fn read_logins(&self, client_network: IpAddr) -> BoxFuture<'_, Option<Vec<PastLogin>>>;

    /// Saves a login: a successful one, or one with a wrong secret.
    fn save_login(
        &self,
        client_network: IpAddr,
        account: CredentialDigest,
        wrong_secret: Option<CredentialDigest>,
    ) -> BoxFuture<'_, Option<()>>;

    /// A secret that all instances know. The key for digests of credentials is derived from it.
    fn shared_secret(&self) -> &[u8];
}
