//! Notification targets with a real MQTT broker and a real mail server.

mod mail;
mod mqtt;

use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::tls::CertificateAuthority;

fn trusting(authority: &CertificateAuthority) -> Network {
    Network::new(NetworkSettings {
        ca_files: vec![authority.file().to_owned()],
        user_agent: "dynflare/test".to_owned(),
    })
}
