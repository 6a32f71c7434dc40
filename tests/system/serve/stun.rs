//! The STUN responder and the classic STUN client (RFC 3489).

use dynflare_ddns_server::stun::StunResponder;
use dynflare_testkit::port;
use dynflare_testkit::requirements::installed;
use tokio::process::Command;

#[dynflare_testkit::test]
async fn the_classic_stun_client_gets_its_address() {
    if !installed(&["/usr/bin/stun"]) {
        return;
    }
    let address = "127.0.0.1:0".parse().expect("an address");
    let responder = StunResponder::bind(address).expect("loopback has free ports");
    let server = responder.addresses()[0].to_string();
    // The client would choose a random port, which another test may have.
    let source = port::free().expect("a free port").to_string();

    // The first test of RFC 3489 §10.1 asks for the address. The second one asks for a response
    // from another address, which the responder does not have.
    for (test, expected) in [("1", "MappedAddress = 127.0.0.1:"), ("2", "ErrorCode = 4 20")] {
        let output =
            Command::new("/usr/bin/stun").args([&server, test, "-v", "-p", &source]).output().await;
        let output = output.expect("the client is installed");
        let text = [output.stdout, output.stderr].concat();
        let text = String::from_utf8_lossy(&text);
        assert!(text.contains(expected), "{text}");
    }
}
