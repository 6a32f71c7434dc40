//! The program as a service of a real systemd, in a separate machine on the network of a lab.
//!
//! The tests need root, `systemd-nspawn`, `ip` and `nft`, and are reported as skipped without them.

mod certificates;
mod commands_as_root;
mod daemon_service;
mod everyday;
mod hand_made;
mod install_script;
mod installation;
mod lifetime;
mod own_server_guide;
mod packages;
mod playbook;
mod quick_start;
mod replaced_config;
mod reverse_proxy;
mod sandbox;
mod serve_service;
mod servers;
mod shell;
mod takeover;
mod test_packages;
mod unit;
mod unit_commands;
mod upgrade;
mod vps;
