//! What a single run does to the records.

mod changes;
mod crontab;
mod first_run;
#[cfg(unix)]
mod hand_made;
#[cfg(unix)]
mod hidden_address;
#[cfg(unix)]
mod home;
#[cfg(unix)]
mod left_behind;
#[cfg(unix)]
mod listed_aliases;
mod name_only;
mod new_name_proxy;
mod options;
mod original_program;
#[cfg(unix)]
mod other_owner;
mod other_zones;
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
mod sessions;
#[cfg(unix)]
mod two_jobs;
#[cfg(unix)]
mod unlisted;
mod wildcard_versions;
mod zones;
