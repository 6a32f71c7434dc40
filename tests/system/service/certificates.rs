//! The provider's certificate comes from an authority that the machine's old list lacks.

use crate::service::servers::{PROVIDER, ServiceNetwork};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::lab::LabHost;
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};

const BUNDLE: &str = "/etc/ssl/certs/ca-certificates.crt";
const UNIT: &str = "dynflare.service";

#[dynflare_testkit::test(multi_thread)]
async fn the_service_uses_an_updated_bundle_without_a_restart() {
    let Some(world) = ServiceNetwork::new() else { return };
    let [old, new] = [(); 2].map(|()| CertificateAuthority::new());
    let listener = world.lab.listen(LabHost::INTERNET, &format!("{PROVIDER}:443"));
    let certificate = new.issue(&[PROVIDER], CertificateValidity::Current);
    let _api = TestHttpServer::https_on(listener, &certificate, world.cloudflare.handler());

    let config = ServiceNetwork::config(&["home"], "")
        .replace(&format!("http://{PROVIDER}"), &format!("https://{PROVIDER}"));
    let Some(machine) = world.machine(&config, "") else { return };
    machine.write(&BUNDLE[1..], old.pem());
    machine.run_checked(&["systemctl", "start", UNIT]);
    machine.wait_until("the hint names the package", |machine| {
        machine.journal().contains("update the package `ca-certificates`")
    });
    let process = machine.property(UNIT, "MainPID");

    // `update-ca-certificates` renames a new file, which the sandbox must allow as well.
    machine.write("etc/ssl/certs/new", &[old.pem(), new.pem()].concat());
    machine.run_checked(&["mv", "/etc/ssl/certs/new", BUNDLE]);
    world.follow_new_address(&machine, &["home.example.org"]);
    assert_eq!(machine.property(UNIT, "MainPID"), process);
}
