//! What `integration` and `system` share. Most tests only need [`program`], which starts Dynflare,
//! [`lab`], which has its servers, and [`daemon`]. The other modules set up one scenario each.
#![expect(dead_code, reason = "each of the two test programs uses a part of the scenarios")]

pub(crate) mod browser_setup;
pub(crate) mod configured_user;
pub(crate) mod custom_provider;
pub(crate) mod daemon;
pub(crate) mod debug_output;
pub(crate) mod detection;
#[cfg(unix)]
pub(crate) mod detours;
pub(crate) mod discovery;
pub(crate) mod dns_source;
pub(crate) mod doctor_report;
pub(crate) mod doctor_write;
pub(crate) mod echo_server;
pub(crate) mod fake_docker;
pub(crate) mod hosted_shop;
pub(crate) mod http_client;
pub(crate) mod import;
pub(crate) mod init;
pub(crate) mod lab;
pub(crate) mod nginx_folder;
pub(crate) mod noip_user;
pub(crate) mod notifications;
pub(crate) mod pi_hole;
pub(crate) mod program;
pub(crate) mod program_timeout;
pub(crate) mod receiver;
pub(crate) mod record_policies;
pub(crate) mod rrsets;
pub(crate) mod scripted_dns;
pub(crate) mod scripted_status;
pub(crate) mod served_zones;
pub(crate) mod serving;
pub(crate) mod state;
pub(crate) mod status_pages;
pub(crate) mod taken_names;
pub(crate) mod tsig_key_file;
pub(crate) mod tunnel_source;
pub(crate) mod update_requests;
pub(crate) mod visitor;
pub(crate) mod web_page;
pub(crate) mod web_ui;
