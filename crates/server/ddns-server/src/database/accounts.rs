//! Accounts in the database. Their changes apply to all instances at once: every update is stored
//! on condition that the instance knows the current accounts.

use crate::database::Database;
use crate::database::connection::DatabaseError;
use crate::options::to_update_account;
use crate::update::permissions::UpdatePermissions;
use crate::update::shared_logins::SharedAccounts;
use dynflare_net::secret::Secret;
use dynflare_server_settings::UpdateAccountOptions;
use itertools::Itertools;
use std::collections::BTreeMap;
use std::sync::Arc;
use tokio_postgres::Row;

const LOAD: &str = "SELECT s.accounts, a.name, a.password, a.token, a.names, a.types \
    FROM dynflare.settings s LEFT JOIN dynflare.account a ON true";

const ADD: &str = "WITH added AS (
        INSERT INTO dynflare.account (name, password, token, names, types) VALUES ($1, $2, $3, $4, \
            $5)
        ON CONFLICT DO NOTHING RETURNING 1),
    changed AS (UPDATE dynflare.settings SET accounts = accounts + 1 WHERE EXISTS (SELECT FROM \
        added))
    SELECT EXISTS (SELECT FROM added)";

/// Also ends the updates of the account that are not written yet.
const REMOVE: &str = "WITH removed AS (DELETE FROM dynflare.account WHERE name = $1 RETURNING 1),
    changed AS (UPDATE dynflare.settings SET accounts = accounts + 1 WHERE EXISTS (SELECT FROM \
        removed)),
    locked AS (
        SELECT zone, name, type FROM dynflare.record
        WHERE account = $1 AND done < sequence AND EXISTS (SELECT FROM removed)
        ORDER BY zone, name, type FOR UPDATE),
    dropped AS (
        UPDATE dynflare.record r SET done = r.sequence, confirmed = NULL, answer = NULL
        FROM locked l WHERE r.zone = l.zone AND r.name = l.name AND r.type = l.type)
    SELECT EXISTS (SELECT FROM removed)";

impl Database {
    /// The accounts as they were last read.
    pub fn accounts(&self) -> Arc<SharedAccounts> {
        self.accounts.load_full()
    }

    /// Reads the accounts again if `version` is not the last one that was read.
    pub async fn refresh_accounts(&self, version: i64) -> Result<(), DatabaseError> {
        if self.accounts().version == Some(version) {
            return Ok(());
        }
        let rows = self.query(LOAD, &[]).await?;
        let version = rows.first().map(|row| row.try_get(0)).transpose()?;
        let accounts = rows.iter().filter_map(|row| {
            let (name, account) = read_account(row)?;
            to_update_account(&account, &name, &self.own_names).ok()
        });
        let accounts = accounts.collect_vec();
        let permissions = UpdatePermissions::of(&accounts);
        self.accounts.store(Arc::new(SharedAccounts { version, accounts, permissions }));
        Ok(())
    }

    /// All accounts by name.
    pub async fn list_accounts(
        &self,
    ) -> Result<BTreeMap<String, UpdateAccountOptions>, DatabaseError> {
        let rows = self.query(LOAD, &[]).await?;
        Ok(rows.iter().filter_map(read_account).collect())
    }

    /// Adds an account. Returns whether the name was free.
    pub async fn add_account(
        &self,
        name: &str,
        account: &UpdateAccountOptions,
    ) -> Result<bool, DatabaseError> {
        let text =
            |secret: &Option<Secret>| secret.as_ref().map(|secret| secret.expose().to_owned());
        let (password, token) = (text(&account.password), text(&account.token));
        let names = account.names.iter().map(ToString::to_string).collect_vec();
        let types = account.types.iter().map(|rtype| rtype.as_str()).collect_vec();
        self.is_true(ADD, &[&name, &password, &token, &names, &types]).await
    }

    /// Removes an account and its waiting updates. Returns whether it existed.
    pub async fn remove_account(&self, name: &str) -> Result<bool, DatabaseError> {
        self.is_true(REMOVE, &[&name]).await
    }
}

/// `None` if there is no account, or if this version cannot read it.
fn read_account(row: &Row) -> Option<(String, UpdateAccountOptions)> {
    let secret =
        |column| row.try_get::<_, Option<String>>(column).ok().map(|text| text.map(Secret::new));
    let (names, types): (Vec<String>, Vec<String>) = (row.try_get(4).ok()?, row.try_get(5).ok()?);
    let account = UpdateAccountOptions {
        password: secret(2)?,
        token: secret(3)?,
        names: names.iter().map(|text| text.parse()).try_collect().ok()?,
        types: types.iter().map(|text| text.parse()).try_collect().ok()?,
    };
    Some((row.try_get(1).ok()?, account))
}
