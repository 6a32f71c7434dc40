//! The requested values of the records, and which instance writes them. The module [`super`]
//! explains the guarantees.

use crate::database::Database;
use crate::database::connection::{DatabaseClient, DatabaseError};
use crate::database::parameter::SqlParameter;
use crate::database::schema::{EMPTY, TOO_OLD, VERSION};
use crate::update::handler::UpdateAccountIdentity;
use dynflare_core::Timestamp;
use dynflare_core::name::DomainName;
use dynflare_core::record::{RecordType, RrSetKey};
use itertools::Itertools;
use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;
use tokio_postgres::{Error, Row};

/// The longest time for which an instance may write a zone without renewing this right.
pub const MAX_LEASE: Duration = Duration::from_secs(30);

/// The maximum number of records in one round. Their requests are sent at the same time, and a name
/// server drops queries that arrive faster than it can read them.
const MAX_RECORDS: i64 = 128;

/// The oldest version of the program that may use the tables. 0 if they were replaced by a backup
/// since the connection was opened.
macro_rules! least_version {
    () => {
        "CASE WHEN tables = 'dynflare.settings'::regclass::oid THEN least_version ELSE 0 END"
    };
}

/// The row is locked before its values are compared, so the last statement for a record wins. A new
/// value resets the delay after failures. All statements lock the rows in the same order, so that
/// they never wait for each other forever.
///
/// After the deadline `$10`, the router has already received an error, and may have sent a newer
/// value to another instance. The statement then changes nothing, even if it has waited for a lock
/// in the meantime.
const STORE: &str = concat!(
    "WITH current AS (SELECT accounts, ",
    least_version!(),
    " AS least_version FROM dynflare.settings),
    stored AS (
        INSERT INTO dynflare.record AS r (zone, name, type, address, sequence, account, credentials)
        SELECT $1, u.name, u.type, u.address, 1, u.account, u.credentials
        FROM unnest($2::text[], $3::text[], $4::text[], $5::text[], $6::bigint[])
            AS u (name, type, address, account, credentials), current
        WHERE current.accounts = $7 AND current.least_version BETWEEN 1 AND $9
            AND extract(epoch FROM clock_timestamp()) < $10
        ORDER BY u.name, u.type
        ON CONFLICT (zone, name, type) DO UPDATE SET
            address = excluded.address, account = excluded.account, credentials = \
                excluded.credentials,
            requested = now(),
            sequence = r.sequence
                + CASE WHEN r.done >= r.sequence OR r.address IS DISTINCT FROM excluded.address \
                    THEN 1 ELSE 0 END,
            failures = CASE WHEN r.address IS DISTINCT FROM excluded.address THEN 0 ELSE \
                r.failures END,
            retry = CASE WHEN r.address IS DISTINCT FROM excluded.address THEN NULL ELSE r.retry END
        WHERE (r.address IS DISTINCT FROM excluded.address OR r.done < r.sequence OR r.confirmed \
            IS NULL
                OR r.confirmed < now() - $8 * interval '1 second')
            AND extract(epoch FROM clock_timestamp()) < $10
        RETURNING r.name, r.type, r.sequence)
    SELECT c.least_version, c.accounts, s.name, s.type, s.sequence,
        extract(epoch FROM clock_timestamp()) >= $10
    FROM current c LEFT JOIN stored s ON true"
);

/// Which records are due. `$1` is the zone.
macro_rules! due {
    () => {
        "zone = $1 AND (done < sequence OR recheck IS NOT NULL) AND (done < sequence OR recheck <= \
now())
            AND (retry IS NULL OR retry <= now())"
    };
}

/// The records with this condition, locked in the same order as in [`STORE`].
macro_rules! locked {
    ($condition:expr) => {
        concat!(
            "locked AS (SELECT name, type FROM dynflare.record WHERE zone = $1 AND ",
            $condition,
            " ORDER BY name, type FOR UPDATE)"
        )
    };
}

/// Limits a statement to the rows of [`locked`].
macro_rules! of_locked {
    () => {
        " FROM locked l WHERE r.zone = $1 AND r.name = l.name AND r.type = l.type"
    };
}

/// A right that lasts longer than [`MAX_LEASE`] belongs to a server whose clock was wrong, so it
/// does not count.
const CLAIM: &str = concat!(
    "WITH due AS (SELECT 1 FROM dynflare.record WHERE ",
    due!(),
    " AND EXISTS (SELECT FROM dynflare.settings WHERE ",
    least_version!(),
    " BETWEEN 1 AND $5) LIMIT 1),
    held AS (
        INSERT INTO dynflare.zone AS z (name, holder, held_until)
        SELECT $1, $2, now() + $3 * interval '1 second' FROM due WHERE $3 > 0
        ON CONFLICT (name) DO UPDATE SET
            holder = excluded.holder, held_until = excluded.held_until, interrupted = z.holder IS \
                NOT NULL
        WHERE (z.holder IS NULL OR z.holder = excluded.holder OR z.held_until < now()
                OR z.held_until > now() + $4 * interval '1 second')
            AND (z.retry IS NULL OR z.retry <= now())
        RETURNING interrupted)
    SELECT s.accounts, extract(epoch FROM now())::bigint, EXISTS (SELECT FROM due), EXISTS (SELECT \
        FROM held),
        EXISTS (SELECT FROM held WHERE interrupted), z.retry > now(), z.fault, z.failures,
        (SELECT count(*) FROM dynflare.record r WHERE r.zone = $1 AND r.done < r.sequence), ",
    least_version!(),
    "
    FROM dynflare.settings s LEFT JOIN dynflare.zone z ON z.name = $1"
);

/// The previous holder did not finish. Its last requests may still reach the provider, so the
/// affected records are checked again.
const RECHECK_OPEN: &str = concat!(
    "WITH ",
    locked!("done < sequence"),
    " UPDATE dynflare.record r SET recheck = now(), confirmed = NULL",
    of_locked!()
);

const RECHECK: &str = concat!(
    "WITH ",
    locked!("(name, type) IN (SELECT * FROM unnest($2::text[], $3::text[]))"),
    " UPDATE dynflare.record r SET recheck = now(), confirmed = NULL",
    of_locked!()
);

const LOAD: &str = concat!(
    "SELECT name, type, address, sequence, account, credentials, failures, state, recheck IS NOT \
NULL,
        extract(epoch FROM now() - requested)::float8
    FROM dynflare.record WHERE ",
    due!(),
    " LIMIT $2"
);

const RENEW: &str = "UPDATE dynflare.zone SET held_until = now() + $3 * interval '1 second'
    WHERE name = $1 AND holder = $2 AND held_until >= now() RETURNING true";

const SAVE_STATES: &str = concat!(
    "WITH held AS (SELECT FROM dynflare.zone WHERE name = $1 AND holder = $2),",
    locked!(
        "EXISTS (SELECT FROM held) AND (name, type) IN (SELECT * FROM unnest($3::text[], \
             $4::text[]))"
    ),
    ", saved AS (
        UPDATE dynflare.record r SET state = u.state
        FROM unnest($3::text[], $4::text[], $5::text[]) AS u (name, type, state) JOIN locked l \
            USING (name, type)
        WHERE r.zone = $1 AND r.name = u.name AND r.type = u.type)
    SELECT EXISTS (SELECT FROM held)"
);

/// Ends the right to write, so that no other instance can have written in the meantime.
const FINISH: &str = "WITH held AS (
        UPDATE dynflare.zone SET holder = NULL, fault = $3, retry = now() + $4::float8 * interval \
            '1 second',
            failures = CASE WHEN $3 IS NULL THEN 0 ELSE failures + 1 END
        WHERE name = $1 AND holder = $2 RETURNING 1),
    results AS (
        SELECT * FROM unnest($5::text[], $6::text[], $7::bigint[], $8::boolean[], $9::text[], \
            $10::float8[], $11::boolean[],
            $12::text[], $13::float8[]) AS u (name, type, sequence, is_current, answer, wait, \
                is_recheck, state, recheck)),
    locked AS (
        SELECT r.name, r.type FROM dynflare.record r JOIN results u ON r.name = u.name AND r.type \
            = u.type
        WHERE r.zone = $1 AND EXISTS (SELECT FROM held)
        ORDER BY r.name, r.type FOR UPDATE OF r),
    changed AS (
        UPDATE dynflare.record r SET
            done = CASE WHEN u.wait IS NULL THEN greatest(r.done, u.sequence) ELSE r.done END,
            confirmed = CASE WHEN u.is_current AND r.sequence = u.sequence AND (u.is_recheck OR \
                r.recheck IS NULL)
                THEN now() END,
            answer = u.answer,
            failures = CASE WHEN u.wait IS NULL OR r.sequence <> u.sequence THEN 0 ELSE r.failures \
                + 1 END,
            retry = CASE WHEN r.sequence = u.sequence THEN now() + u.wait * interval '1 second' END,
            recheck = coalesce(now() + u.recheck * interval '1 second', CASE WHEN NOT u.is_recheck \
                THEN r.recheck END),
            state = u.state
        FROM results u JOIN locked l ON l.name = u.name AND l.type = u.type
        WHERE r.zone = $1 AND r.name = u.name AND r.type = u.type)
    SELECT EXISTS (SELECT FROM held)";

const ANSWERS: &str = "SELECT r.name, r.type, r.done, r.answer, r.retry > now()
    FROM dynflare.record r JOIN unnest($2::text[], $3::text[]) AS u (name, type) ON r.name = \
        u.name AND r.type = u.type
    WHERE r.zone = $1";

const RETRY_ZONE: &str =
    "UPDATE dynflare.zone SET retry = NULL, failures = 0 WHERE name = $1 AND retry IS NOT NULL";

const RETRY_RECORDS: &str = concat!(
    "WITH ",
    locked!("(done < sequence OR recheck IS NOT NULL) AND retry IS NOT NULL"),
    " UPDATE dynflare.record r SET retry = NULL, failures = 0",
    of_locked!()
);

/// An update that a client has requested.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestedUpdate {
    /// The record.
    pub key: RrSetKey,
    /// The new address. `None` removes the record.
    pub address: Option<IpAddr>,
    /// The account that requested it.
    pub identity: UpdateAccountIdentity,
}

/// The result of storing updates.
#[derive(Debug)]
pub enum StoreOutcome {
    /// These records will be written, each with the number of its value. The others are up to date.
    Stored(HashMap<RrSetKey, i64>),
    /// Nothing was stored, because the accounts have changed. Contains their version.
    AccountsChanged(i64),
}

/// A record that must be written or checked.
#[derive(Debug)]
pub struct OpenRecord {
    /// The requested update.
    pub update: RequestedUpdate,
    /// The number of the value.
    pub sequence: i64,
    /// How often writing has failed.
    pub failures: u32,
    /// What [`Database::finish`] has saved.
    pub state: Option<String>,
    /// Whether an earlier write may still reach the provider.
    pub is_recheck: bool,
    /// How long ago the update was requested.
    pub age: Duration,
}

/// The result of trying to get the right to write a zone.
#[derive(Debug)]
pub struct ZoneClaim {
    /// The version of the accounts.
    pub accounts_version: i64,
    /// The time of the database.
    pub now: Timestamp,
    /// The number of updates that are not written yet.
    pub pending_count: u64,
    /// How often writing the zone has failed.
    pub failures: u32,
    /// The result.
    pub state: ZoneClaimState,
}

/// Whether an instance may write a zone.
#[derive(Debug)]
pub enum ZoneClaimState {
    /// Nothing is due.
    Idle,
    /// Records are due, but another instance is writing, or the caller does not want to.
    Busy,
    /// All updates have to wait because of this fault, which [`Database::finish`] has saved.
    Paused(String),
    /// This instance may write these records until the requested time is over.
    Held(Vec<OpenRecord>),
}

/// The result of a round for one record.
#[derive(Debug)]
pub struct FinishedRecord {
    /// The record.
    pub key: RrSetKey,
    /// As in [`OpenRecord`].
    pub sequence: i64,
    /// As in [`OpenRecord`].
    pub is_recheck: bool,
    /// Whether the provider has the requested value, and will keep it.
    pub is_current: bool,
    /// The outcome, for all clients that wait for it.
    pub answer: String,
    /// When to try again. `None` if the update is finished.
    pub wait: Option<Duration>,
    /// When to check the record again, because an earlier write may still reach the provider.
    pub recheck: Option<Duration>,
    /// What the next round needs to know about the record.
    pub state: Option<String>,
}

/// The last outcome of a record.
#[derive(Debug)]
pub struct RecordAnswer {
    /// The number of the last value that was finished.
    pub done: i64,
    /// The saved outcome.
    pub answer: Option<String>,
    /// Whether the record is waiting because of a failure.
    pub is_waiting: bool,
}

impl Database {
    /// Stores updates durably. Each record may occur only once. Records that were confirmed within
    /// the time `audit` and have the requested value stay unchanged.
    pub async fn store(
        &self,
        zone: &DomainName,
        updates: &[RequestedUpdate],
        accounts_version: i64,
        audit: Duration,
    ) -> Result<StoreOutcome, DatabaseError> {
        let (names, types) = key_columns(updates.iter().map(|update| &update.key));
        // The time for connecting counts, too.
        let start = Instant::now();
        let run = async |client: Arc<DatabaseClient>| {
            let parameters: &[&dyn SqlParameter] = &[
                &zone.as_str(),
                &names,
                &types,
                &updates
                    .iter()
                    .map(|update| update.address.map(|address| address.to_string()))
                    .collect_vec(),
                &updates.iter().map(|update| &*update.identity.account).collect_vec(),
                &updates
                    .iter()
                    .map(|update| update.identity.credentials.cast_signed())
                    .collect_vec(),
                &accounts_version,
                &audit.as_secs_f64(),
                &VERSION,
                &client.deadline(start),
            ];
            client.query(STORE, parameters).await
        };
        let rows = self.run(run).await?;
        if self.check_version(rows.first(), 0).await?.try_get(5)? {
            // The next connection reads the clock of the database again.
            let error = DatabaseError::new("it has responded too late, or its clock has changed");
            return Err(self.reject(error).await);
        }
        let mut stored = HashMap::new();
        for row in &rows {
            let current: i64 = row.try_get(1)?;
            if current != accounts_version {
                return Ok(StoreOutcome::AccountsChanged(current));
            }
            if let Some(key) = read_key(row, 2)? {
                stored.insert(key, row.try_get(4)?);
            }
        }
        Ok(StoreOutcome::Stored(stored))
    }

    /// Returns an error if the tables have changed since the connection was opened: a backup was
    /// restored, or a newer version of the program has excluded this one. `column` contains
    /// [`least_version`].
    async fn check_version<'r>(
        &self,
        row: Option<&'r Row>,
        column: usize,
    ) -> Result<&'r Row, DatabaseError> {
        let least_version = row.map(|row| row.try_get::<_, i32>(column)).transpose()?;
        let reason = match (row, least_version) {
            (Some(row), Some(1..=VERSION)) => return Ok(row),
            (_, None) => EMPTY,
            (_, Some(..=0)) => "it was restored from a backup",
            (..) => TOO_OLD,
        };
        Err(self.reject(DatabaseError::new(reason)).await)
    }

    /// Tries to get the right to write a zone for this time (at most [`MAX_LEASE`]), and reads the
    /// records that are due. `holder` identifies the caller. With a time of zero, it only reads the
    /// state of the zone.
    pub async fn claim(
        &self,
        zone: &DomainName,
        holder: &str,
        lease: Duration,
    ) -> Result<ZoneClaim, DatabaseError> {
        let (zone, lease, max_lease) =
            (zone.as_str(), lease.as_secs_f64(), MAX_LEASE.as_secs_f64());
        let rows = self.query(CLAIM, &[&zone, &holder, &lease, &max_lease, &VERSION]).await?;
        let row = self.check_version(rows.first(), 9).await?;
        let (is_due, is_held): (bool, bool) = (row.try_get(2)?, row.try_get(3)?);
        let is_paused = row.try_get::<_, Option<bool>>(5)? == Some(true);
        let state = match row.try_get::<_, Option<String>>(6)? {
            _ if is_held => {
                if row.try_get(4)? {
                    self.query(RECHECK_OPEN, &[&zone]).await?;
                }
                ZoneClaimState::Held(self.load(zone).await?)
            }
            Some(fault) if is_paused => ZoneClaimState::Paused(fault),
            _ if is_due => ZoneClaimState::Busy,
            _ => ZoneClaimState::Idle,
        };
        Ok(ZoneClaim {
            accounts_version: row.try_get(0)?,
            now: Timestamp::from_secs(row.try_get::<_, i64>(1)?.cast_unsigned()),
            pending_count: row.try_get::<_, i64>(8)?.cast_unsigned(),
            failures: row.try_get::<_, Option<i32>>(7)?.unwrap_or_default().cast_unsigned(),
            state,
        })
    }

    /// Checks these records again, because their last round was interrupted.
    pub async fn recheck(&self, zone: &DomainName, keys: &[RrSetKey]) -> Result<(), DatabaseError> {
        let (names, types) = key_columns(keys);
        self.query(RECHECK, &[&zone.as_str(), &names, &types]).await.map(drop)
    }

    async fn load(&self, zone: &str) -> Result<Vec<OpenRecord>, DatabaseError> {
        let rows = self.query(LOAD, &[&zone, &MAX_RECORDS]).await?;
        let mut records = Vec::with_capacity(rows.len());
        for row in &rows {
            let Some(key) = read_key(row, 0)? else { continue };
            let address: Option<String> = row.try_get(2)?;
            let address = address.map(|text| text.parse::<IpAddr>()).transpose();
            let address = address.map_err(|error| DatabaseError::new(error.to_string()))?;
            let identity = UpdateAccountIdentity {
                account: row.try_get::<_, &str>(4)?.into(),
                credentials: row.try_get::<_, i64>(5)?.cast_unsigned(),
            };
            records.push(OpenRecord {
                update: RequestedUpdate { key, address, identity },
                sequence: row.try_get(3)?,
                failures: row.try_get::<_, i32>(6)?.cast_unsigned(),
                state: row.try_get(7)?,
                is_recheck: row.try_get(8)?,
                age: Duration::try_from_secs_f64(row.try_get(9)?).unwrap_or_default(),
            });
        }
        Ok(records)
    }

    /// Extends the right to write a zone: it ends after this time. Returns whether the caller still
    /// had it.
    pub async fn renew(
        &self,
        zone: &DomainName,
        holder: &str,
        lease: Duration,
    ) -> Result<bool, DatabaseError> {
        self.is_true(RENEW, &[&zone.as_str(), &holder, &lease.as_secs_f64()]).await
    }

    /// Saves what a later round needs if this one is interrupted. Returns whether the caller may
    /// still write the zone.
    pub async fn save_states(
        &self,
        zone: &DomainName,
        holder: &str,
        states: &[(RrSetKey, String)],
    ) -> Result<bool, DatabaseError> {
        let (names, types) = key_columns(states.iter().map(|(key, _)| key));
        let states = states.iter().map(|(_, state)| state.as_str()).collect_vec();
        self.is_true(SAVE_STATES, &[&zone.as_str(), &holder, &names, &types, &states]).await
    }

    /// Saves the results of a round and ends the right to write the zone. With a fault, the whole
    /// zone waits for this time. Returns `false`, and saves nothing, if the caller did not have the
    /// right any more.
    pub async fn finish(
        &self,
        (zone, holder): (&DomainName, &str),
        results: &[FinishedRecord],
        fault: Option<(&str, Duration)>,
    ) -> Result<bool, DatabaseError> {
        let (names, types) = key_columns(results.iter().map(|result| &result.key));
        let seconds = |time: Option<Duration>| time.map(|time| time.as_secs_f64());
        let (fault, wait) = fault.unzip();
        let parameters: &[&dyn SqlParameter] = &[
            &zone.as_str(),
            &holder,
            &fault,
            &seconds(wait),
            &names,
            &types,
            &results.iter().map(|result| result.sequence).collect_vec(),
            &results.iter().map(|result| result.is_current).collect_vec(),
            &results.iter().map(|result| result.answer.as_str()).collect_vec(),
            &results.iter().map(|result| seconds(result.wait)).collect_vec(),
            &results.iter().map(|result| result.is_recheck).collect_vec(),
            &results.iter().map(|result| result.state.as_deref()).collect_vec(),
            &results.iter().map(|result| seconds(result.recheck)).collect_vec(),
        ];
        self.is_true(FINISH, parameters).await
    }

    /// The last outcomes of these records.
    pub async fn answers(
        &self,
        zone: &DomainName,
        keys: &[RrSetKey],
    ) -> Result<HashMap<RrSetKey, RecordAnswer>, DatabaseError> {
        let (names, types) = key_columns(keys);
        let mut answers = HashMap::new();
        for row in &self.query(ANSWERS, &[&zone.as_str(), &names, &types]).await? {
            let Some(key) = read_key(row, 0)? else { continue };
            let is_waiting = row.try_get::<_, Option<bool>>(4)? == Some(true);
            let answer =
                RecordAnswer { done: row.try_get(2)?, answer: row.try_get(3)?, is_waiting };
            answers.insert(key, answer);
        }
        Ok(answers)
    }

    /// Ends all delays after failures, because the settings may have changed.
    pub async fn retry_now(&self, zone: &DomainName) -> Result<(), DatabaseError> {
        for statement in [RETRY_ZONE, RETRY_RECORDS] {
            self.query(statement, &[&zone.as_str()]).await?;
        }
        Ok(())
    }
}

fn key_columns<'k>(
    keys: impl IntoIterator<Item = &'k RrSetKey>,
) -> (Vec<&'k str>, Vec<&'static str>) {
    keys.into_iter().map(|key| (key.name.as_str(), key.rtype.as_str())).unzip()
}

/// The key in two columns, unless they are empty or this version does not know the type.
fn read_key(row: &Row, column: usize) -> Result<Option<RrSetKey>, Error> {
    let (name, rtype): (Option<&str>, Option<&str>) =
        (row.try_get(column)?, row.try_get(column + 1)?);
    let name = name.and_then(|name| DomainName::parse(name).ok());
    let rtype = rtype.and_then(|rtype| rtype.parse::<RecordType>().ok());
    Ok(name.zip(rtype).map(|(name, rtype)| RrSetKey { name, rtype }))
}
