//! What the operating system provides and restricts.

#[cfg(target_os = "linux")]
pub mod descriptor;
pub mod process_limits;
pub mod resolv_conf;
#[cfg(windows)]
pub mod windows;
pub mod worker;
