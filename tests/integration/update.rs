//! What a single run does to the records.

mod changes;
mod crontab;
mod first_run;
#[cfg(unix)]
mod left_behind;
#[cfg(unix)]
mod name_only;
mod options;
mod original_program;
mod outdated_hints;
mod ownership;
#[cfg(unix)]
mod paused;
#[cfg(unix)]
mod provider_facts;
mod push;
mod record_policies;
#[cfg(unix)]
mod refusals;
mod resilience;
mod revealed_address;
mod sessions;
#[cfg(unix)]
mod unlisted;
mod zones;
