//! Notification targets with realistic counterparts: recorded HTTP requests, an MQTT broker, a mail
//! server and programs.

mod alarms;
mod command;
mod http;
mod losses;
mod mail;
mod mqtt;
mod program;
mod refusals;
mod reload;

use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::tls::CertificateAuthority;

fn trusting(authority: &CertificateAuthority) -> Network {
    Network::new(NetworkSettings {
        ca_files: vec![authority.file().to_owned()],
        user_agent: "dynflare/test".to_owned(),
    })
}
