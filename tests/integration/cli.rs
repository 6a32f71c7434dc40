//! The command line: its output, its limits, and the commands that only show something.

mod completions;
#[cfg(unix)]
mod configuration_check;
#[cfg(unix)]
mod daemon_options;
#[cfg(unix)]
mod debug;
mod demo;
#[cfg(unix)]
mod general_options;
#[cfg(target_os = "linux")]
mod lost_output;
mod machine_readable;
#[cfg(unix)]
mod ordinary_input;
mod providers;
mod records;
mod secrets;
#[cfg(unix)]
mod terminal;
