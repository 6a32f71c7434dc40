//! A proxied hostname that Cloudflare's free certificate does not cover.

use super::site::Site;
use dynflare_testkit::lab::LabTopology;

/// An address of Cloudflare's proxy. No packet can leave the lab.
const PROXY: &str = "104.16.0.1";

#[test]
fn a_proxied_hostname_two_levels_below_its_zone_gets_a_hint_for_https() {
    let Some(site) = Site::new(LabTopology::Plain) else { return };
    let _https = site.working_service("app.home", 443, &[PROXY]);
    let _http = site.working_service("app", 8080, &[PROXY]);

    site.doctor("A:app.home", "app.home.example.org:443")
        .reports(0, ["cannot read the address behind", "has no AAAA record"])
        .hints("app-home.example.org")
        .hints("only covers one level below example.org");

    for (name, port) in [("app", 443), ("app.home", 8080)] {
        site.doctor(&format!("A:{name}"), &format!("{name}.example.org:{port}"))
            .shows("for web traffic only");
    }
}
