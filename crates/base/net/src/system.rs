//! What the operating system provides and restricts.

#[cfg(target_os = "linux")]
pub mod descriptor;
pub mod process_limits;
pub mod resolv_conf;
#[cfg(any(windows, test))]
pub mod windows;
pub mod worker;
