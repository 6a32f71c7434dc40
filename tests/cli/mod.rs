//! Tests of the real binary: exact output and exit codes, against servers on loopback.

mod address;
mod alternation;
#[cfg(unix)]
mod beside;
#[cfg(target_os = "linux")]
mod blocked;
mod breaker;
#[cfg(unix)]
mod browser_setup;
#[cfg(target_os = "linux")]
mod clock;
mod completions;
mod conditions;
#[cfg(unix)]
mod crontab;
#[cfg(unix)]
mod daemon;
mod demo;
mod doctor;
#[cfg(unix)]
mod documented;
#[cfg(unix)]
mod ended;
#[cfg(target_os = "linux")]
mod endurance;
#[cfg(target_os = "linux")]
mod full;
mod history;
#[cfg(target_os = "linux")]
mod idle;
#[cfg(unix)]
mod init;
mod killed;
pub(crate) mod lab;
#[cfg(target_os = "linux")]
mod limits;
mod machine;
#[cfg(unix)]
mod name_only;
mod nameservers;
mod notify;
mod options;
mod other_client;
mod ownership;
#[cfg(unix)]
mod page;
mod prefix;
mod privacy;
mod providers;
#[cfg(unix)]
mod proxies;
mod push;
mod records;
#[cfg(unix)]
mod refusals;
mod released;
mod resilience;
#[cfg(unix)]
mod scraped;
mod secrets;
mod seed;
#[cfg(target_os = "linux")]
mod services;
pub(crate) mod sessions;
#[cfg(unix)]
mod status;
#[cfg(unix)]
mod stored;
#[cfg(unix)]
mod terminal;
mod update;
#[cfg(unix)]
mod watched;
mod zones;
