//! What several instances of the server share to check logins: accounts and earlier attempts.

use crate::update::account::UpdateAccount;
use crate::update::permissions::UpdatePermissions;
use async_trait::async_trait;
use dynflare_login::lockouts::{CredentialDigest, PastLogin};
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
#[async_trait]
pub trait SharedLoginStore: Debug + Send + Sync {
    /// The accounts as they were last read.
    fn known_accounts(&self) -> Arc<SharedAccounts>;

    /// Reads the earlier logins from a network, oldest first. Also reads the accounts if they have
    /// changed.
    async fn read_logins(&self, network: IpAddr) -> Option<Vec<PastLogin>>;

    /// Saves a login: a successful one, or one with a wrong secret. If this fails, only this
    /// instance counts it.
    async fn save_login(
        &self,
        network: IpAddr,
        account: CredentialDigest,
        wrong: Option<CredentialDigest>,
    );

    /// A secret that all instances know. The key for digests of credentials is derived from it.
    fn shared_secret(&self) -> &[u8];
}
