//! Tests of the real binary: exact output and exit codes, against servers on loopback.

mod address;
mod alternation;
#[cfg(target_os = "linux")]
mod blocked_sources;
mod breaker;
#[cfg(unix)]
mod browser_login;
#[cfg(unix)]
mod browser_pages;
#[cfg(unix)]
mod browser_setup;
#[cfg(unix)]
mod browser_tasks;
#[cfg(target_os = "linux")]
mod clock;
mod completions;
#[cfg(unix)]
mod configuration_check;
mod crontab;
#[cfg(unix)]
mod daemon;
#[cfg(unix)]
mod daemon_observation;
mod demo;
#[cfg(target_os = "linux")]
mod discovery;
mod doctor;
#[cfg(unix)]
mod doctor_write;
#[cfg(unix)]
mod documented;
#[cfg(unix)]
pub(crate) mod everyday;
#[cfg(target_os = "linux")]
mod full_disk;
mod history;
#[cfg(target_os = "linux")]
mod idle;
#[cfg(unix)]
mod init;
mod killed;
pub(crate) mod lab;
#[cfg(target_os = "linux")]
mod limits;
mod machine_readable;
#[cfg(target_os = "linux")]
mod memory_use;
#[cfg(unix)]
mod metrics;
#[cfg(unix)]
mod name_only;
#[cfg(unix)]
mod named_sources;
mod nameservers;
#[cfg(unix)]
mod next_to_daemon;
mod notify;
mod options;
mod original_program;
mod other_client;
mod ownership;
#[cfg(unix)]
mod page;
#[cfg(target_os = "linux")]
mod page_forms;
#[cfg(unix)]
mod paused;
mod prefix;
mod privacy;
mod providers;
#[cfg(unix)]
mod proxies;
mod push;
#[cfg(target_os = "linux")]
mod random_tasks;
mod record_policies;
mod records;
#[cfg(unix)]
mod refusals;
mod released_state;
mod resilience;
#[cfg(target_os = "linux")]
mod safe_changes;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod sandbox;
mod secrets;
pub(crate) mod sessions;
#[cfg(unix)]
mod silent_parts;
mod silent_provider;
#[cfg(unix)]
mod state_files;
#[cfg(unix)]
mod status;
#[cfg(target_os = "linux")]
mod task_accounts;
#[cfg(unix)]
mod terminal;
mod update;
#[cfg(unix)]
mod visitor;
#[cfg(target_os = "linux")]
mod whole_name;
mod zones;
