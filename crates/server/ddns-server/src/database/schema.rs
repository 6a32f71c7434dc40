//! Creates the tables, and checks that this version of the program can use them.
//!
//! During an upgrade, instances of two versions use the same tables. A later version therefore only
//! adds tables and columns with defaults, and increases `version`. Statements name all columns that
//! they use, so earlier versions continue to work. If that is impossible, the later version also
//! increases `least_version`. Instances that are too old then stop writing, and routers repeat
//! their updates at the others.

use crate::database::connection::DatabaseError;
use tokio_postgres::Client;
use tokio_postgres::error::SqlState;
use tokio_postgres::types::Type;

/// The version of the tables that this program creates.
pub(super) const VERSION: i32 = 1;

/// The error if a newer version excludes this one.
pub(super) const TOO_OLD: &str = "it belongs to a newer version of Dynflare; upgrade this instance";

/// The error if the tables are incomplete.
pub(super) const EMPTY: &str = "the table dynflare.settings is empty";

/// Several instances may start with an empty database at the same time. Only one of them creates
/// the schema, and the others fail without an effect, because the statements are one transaction.
const CREATE: &str = "
CREATE SCHEMA dynflare;

-- One row. `accounts` increases with each change of an account. `timeline` and `tables` (the ID \
of this table) show whether
-- the data comes from a backup or a standby server.
CREATE TABLE dynflare.settings (
    version integer NOT NULL,
    least_version integer NOT NULL,
    accounts bigint NOT NULL,
    timeline text,
    tables oid
);
INSERT INTO dynflare.settings (version, least_version, accounts) VALUES (1, 1, 0);

CREATE TABLE dynflare.account (
    name text PRIMARY KEY,
    password text,
    token text,
    names text[] NOT NULL,
    types text[] NOT NULL
);

-- Wrong passwords (with `secret`) and successful logins (without), for the lockouts.
CREATE TABLE dynflare.login (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    client text NOT NULL,
    account bigint NOT NULL,
    secret bigint,
    at timestamptz NOT NULL DEFAULT now()
);
CREATE INDEX ON dynflare.login (client, id);
CREATE INDEX ON dynflare.login (at) WHERE secret IS NOT NULL;
CREATE INDEX ON dynflare.login (at) WHERE secret IS NULL;

-- Which instance writes a zone at its provider, whether the previous one was interrupted, and \
until when all of them
-- wait after a fault.
CREATE TABLE dynflare.zone (
    name text PRIMARY KEY,
    holder text,
    held_until timestamptz NOT NULL DEFAULT now(),
    interrupted boolean NOT NULL DEFAULT false,
    failures integer NOT NULL DEFAULT 0,
    retry timestamptz,
    fault text
);

-- The last value of each record. It is written as soon as `done` is equal to `sequence`.
CREATE TABLE dynflare.record (
    zone text NOT NULL,
    name text NOT NULL,
    type text NOT NULL,
    address text,
    sequence bigint NOT NULL,
    done bigint NOT NULL DEFAULT 0,
    requested timestamptz NOT NULL DEFAULT now(),
    account text NOT NULL,
    credentials bigint NOT NULL,
    confirmed timestamptz,
    answer text,
    failures integer NOT NULL DEFAULT 0,
    retry timestamptz,
    recheck timestamptz,
    state text,
    PRIMARY KEY (zone, name, type)
);
CREATE INDEX record_open ON dynflare.record (zone) WHERE done < sequence OR recheck IS NOT NULL;
";

/// A restored backup, or a standby server after a failover, may lack the last changes. The provider
/// may then have newer values than the tables, so no record counts as confirmed any more. Finished
/// updates, and those of more than an hour ago, are no longer written. The number of the accounts
/// must not occur twice.
const CHECK_ORIGIN: &str = "
WITH changed AS (
        UPDATE dynflare.settings
        SET timeline = $1, tables = 'dynflare.settings'::regclass::oid,
            accounts = greatest(accounts + 1, extract(epoch FROM now())::bigint)
        WHERE timeline IS DISTINCT FROM $1 OR tables IS DISTINCT FROM \
            'dynflare.settings'::regclass::oid RETURNING 1),
    locked AS (
        SELECT zone, name, type FROM dynflare.record WHERE EXISTS (SELECT FROM changed)
        ORDER BY zone, name, type FOR UPDATE)
UPDATE dynflare.record r
SET confirmed = NULL, recheck = NULL, done = CASE WHEN requested < now() - interval '1 hour' THEN \
sequence ELSE done END
FROM locked l WHERE r.zone = l.zone AND r.name = l.name AND r.type = l.type";

/// The timeline of the server, which changes with each recovery and failover.
const TIMELINE: &str = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)";

/// Creates the tables if they are missing.
pub(super) async fn prepare(client: &Client) -> Result<(), DatabaseError> {
    let find = "SELECT to_regclass('dynflare.settings') IS NOT NULL";
    let exists = async || client.query_typed_one(find, &[]).await?.try_get::<_, bool>(0);
    if !exists().await?
        && let Err(error) = client.batch_execute(CREATE).await
    {
        let is_permission = error.code() == Some(&SqlState::INSUFFICIENT_PRIVILEGE);
        let error = DatabaseError::from(error);
        if is_permission {
            let hint = "the user needs the right to create a schema, for example as the owner of \
                        the database";
            return Err(DatabaseError::new(format!("{}; {hint}", error.0)));
        }
        // Another instance may have created them in the meantime.
        if !exists().await? {
            return Err(error);
        }
    }
    let select = "SELECT least_version FROM dynflare.settings";
    let row =
        client.query_typed_opt(select, &[]).await?.ok_or_else(|| DatabaseError::new(EMPTY))?;
    let least_version: i32 = row.try_get(0)?;
    if least_version > VERSION {
        return Err(DatabaseError::new(TOO_OLD));
    }
    // Databases that are only compatible with PostgreSQL may have no timelines.
    let timeline = client
        .query_typed_one(TIMELINE, &[])
        .await
        .and_then(|row| row.try_get::<_, String>(0))
        .ok();
    client.execute_typed(CHECK_ORIGIN, &[(&timeline, Type::TEXT)]).await?;
    Ok(())
}
