//! Sources with real servers, routers and network interfaces.

mod dns;
mod forged_responses;
mod interface;
mod real_interface;
mod real_router;
mod real_servers;
mod stun;
mod stun_responder;
mod web;
mod whoami;
