//! Which address the program accepts.

mod alternation;
#[cfg(target_os = "linux")]
mod blocked_sources;
mod breaker;
#[cfg(unix)]
mod named_sources;
mod prefix;
mod privacy;
mod quorum;
mod sentinel_setting;
mod wide_answers;
