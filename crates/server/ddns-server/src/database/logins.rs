//! The login attempts of all instances, from which each calculates the same lockouts.
//!
//! Only digests are stored. Their key is derived from the password of the database, so that a copy
//! of the tables does not help to guess the passwords that were tried.

use crate::database::Database;
use crate::database::connection::DatabaseError;
use crate::update::shared_logins::{SharedAccounts, SharedLoginStore};
use async_trait::async_trait;
use dynflare_login::lockouts::{CredentialDigest, PastLogin};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

/// More attempts than this do not change a lockout.
const READ: &str =
    "SELECT (SELECT accounts FROM dynflare.settings), l.account, l.secret, l.age FROM (SELECT 1) one
    LEFT JOIN (SELECT id, account, secret, extract(epoch FROM now() - at)::float8 AS age FROM \
        dynflare.login
        WHERE client = $1 ORDER BY id DESC LIMIT 200) l ON true
    ORDER BY l.id";

/// Wrong passwords no longer count after two hours, and successful logins after thirty days. Of
/// several successful logins, only the last one is needed.
const ADD: &str = "WITH expired AS (DELETE FROM dynflare.login WHERE secret IS NOT NULL AND at < \
now() - interval '2 hours'),
    forgotten AS (DELETE FROM dynflare.login WHERE secret IS NULL AND at < now() - interval '30 \
        days'),
    earlier AS (DELETE FROM dynflare.login WHERE client = $1 AND account = $2 AND secret IS NULL \
        AND $3::bigint IS NULL)
    INSERT INTO dynflare.login (client, account, secret) VALUES ($1, $2, $3)";

impl Database {
    async fn past_logins(&self, client_network: IpAddr) -> Result<Vec<PastLogin>, DatabaseError> {
        let rows = self.query(READ, &[&client_network.to_string()]).await?;
        let mut logins = Vec::new();
        let mut version = 0;
        for row in &rows {
            version = row.try_get(0)?;
            let Some(account) = row.try_get::<_, Option<i64>>(1)? else { continue };
            let secret: Option<i64> = row.try_get(2)?;
            logins.push(PastLogin {
                account: account.cast_unsigned(),
                wrong_secret: secret.map(i64::cast_unsigned),
                age: Duration::try_from_secs_f64(row.try_get(3)?).unwrap_or_default(),
            });
        }
        self.refresh_accounts(version).await?;
        Ok(logins)
    }
}

#[async_trait]
impl SharedLoginStore for Database {
    fn known_accounts(&self) -> Arc<SharedAccounts> {
        self.accounts()
    }

    async fn read_logins(&self, network: IpAddr) -> Option<Vec<PastLogin>> {
        self.past_logins(network).await.ok()
    }

    async fn save_login(
        &self,
        network: IpAddr,
        account: CredentialDigest,
        wrong: Option<CredentialDigest>,
    ) {
        let account = account.cast_signed();
        let wrong = wrong.map(CredentialDigest::cast_signed);
        // The connection reports its errors.
        let _saved = self.query(ADD, &[&network.to_string(), &account, &wrong]).await;
    }

    fn shared_secret(&self) -> &[u8] {
        self.url.password()
    }
}
