//! Servers for tests and benchmarks, with a module for each. They listen on loopback, on ports that
//! the kernel assigns or [`port`] reserves, and stop when they are dropped. [`harness`] starts the
//! program that is tested.

// Lets the tests of this crate use its attribute.
#[cfg(test)]
extern crate self as dynflare_testkit;

pub mod api_server;
pub mod broker;
pub mod browser;
pub mod cargo;
pub mod cloudflare;
pub mod cluster;
pub mod compose;
pub mod container;
pub mod container_host;
#[cfg(unix)]
pub mod deadline;
pub mod docker;
mod downloads;
pub mod dyndns2;
pub mod echo;
pub mod folder;
pub mod harness;
pub mod home_zones;
pub mod http_server;
pub mod json_schema;
pub mod kubernetes;
pub mod lab;
pub mod length;
pub mod machine;
pub mod mailbox;
pub mod moto;
pub mod nameserver;
pub mod node;
pub mod nsupdate_info;
pub mod openssl;
pub mod ordinary_homes;
pub mod pebble;
pub mod port;
pub mod postgres;
pub mod prism;
mod process;
pub mod proxy;
pub mod requirements;
pub mod signal;
pub mod skipped;
pub mod slow;
pub mod stun;
pub mod tls;
pub mod web_proxies;
pub mod workflow;

pub use dynflare_test_attribute::test;
