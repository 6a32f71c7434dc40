//! Imports the files of other clients, and checks the configuration and the findings.

mod accounting;
mod accounts;
mod bad;
mod common;
mod containers;
mod differences;
mod direct_use;
mod names;
mod notification_urls;
mod notify_variable;
mod openwrt;
mod reasons;
mod scripts;
mod ways;
