//! What a single run does to the records.

mod changes;
mod crontab;
#[cfg(unix)]
mod name_only;
#[cfg(unix)]
mod named_records;
mod nameservers;
mod options;
mod original_program;
mod ownership;
#[cfg(unix)]
mod paused;
#[cfg(unix)]
mod provider_facts;
mod proxied_wildcard;
#[cfg(unix)]
mod proxies;
mod push;
mod record_policies;
#[cfg(unix)]
mod refusals;
mod resilience;
pub(crate) mod sessions;
mod zones;
