//! A VPN is on at the first run, and the provider cannot list its records. DNS then shows whether
//! the user wants the VPN's address.

use super::home::Operation::Cron;
use super::home::SimulatedHome;
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::ProviderKind::NoIp;
use super::provider::{API, NAME, TOKEN};
use dynflare_testkit::lab::LabHost;

const EXIT: &str = "11.22.44.66";
const NEXT_EXIT: &str = "11.22.44.67";

fn start_vpn(home: &SimulatedHome) {
    home.lab.cable((LabHost::HOME, "wg0"), (LabHost::INTERNET, "vpn0"));
    home.lab.ip(LabHost::INTERNET, "addr add 11.22.44.1/24 dev vpn0\nlink set vpn0 up");
    home.lab.ip(LabHost::HOME, &format!("addr add {EXIT}/24 dev wg0\nlink set wg0 up"));
    route_through_vpn(home, EXIT);
}

fn route_through_vpn(home: &SimulatedHome, address: &str) {
    for half in ["0.0.0.0/1", "128.0.0.0/1"] {
        home.lab.ip(LabHost::HOME, &format!("route replace {half} via 11.22.44.1 src {address}"));
    }
}

#[dynflare_testkit::test(multi_thread)]
async fn the_address_of_the_home_stays_until_the_user_allows_the_vpn() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, NoIp, Cron) else { return };
    home.provider.add_address(&home.lab, &home.lab.wan().to_string());
    start_vpn(&home);

    for command in ["plan", "update", "update"] {
        let output = home.run(&[command]);
        assert!(output.code == 3 && output.text().contains("allow_vpn"), "{output:?}");
    }
    assert_eq!(home.provider.writes(), 0);

    home.variables.push(("DYNFLARE_ALLOW_VPN", "true"));
    home.expect_run(600, 0);
    assert!(home.provider.has_address(&home.lab, EXIT));
}

#[dynflare_testkit::test(multi_thread)]
async fn a_hostname_that_has_the_address_of_the_vpn_keeps_following_it() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, NoIp, Cron) else { return };
    home.provider.add_address(&home.lab, EXIT);
    start_vpn(&home);
    home.expect_run(0, 0);

    home.lab.ip(LabHost::HOME, &format!("addr add {NEXT_EXIT}/24 dev wg0"));
    route_through_vpn(&home, NEXT_EXIT);
    home.expect_run(600, 0);
    assert!(home.provider.has_address(&home.lab, NEXT_EXIT));
}

#[dynflare_testkit::test(multi_thread)]
async fn the_setup_names_the_variable_that_allows_the_vpn_and_saves_it() {
    let Some(mut home) = SimulatedHome::new(OnlyIpv4, NoIp, Cron) else { return };
    home.provider.add_address(&home.lab, &home.lab.wan().to_string());
    start_vpn(&home);
    home.delete_config();
    home.variables.extend([("PASSWORD", TOKEN), ("DYNFLARE_CA_FILE", home.ca_file().leak())]);
    let line = format!(
        "init {NAME} --provider noip --base-url https://{API} --credential username=user \
         --credential password=env:PASSWORD --generate none"
    );
    let init: Vec<_> = line.split(' ').collect();

    let refusal = home.run(&init);
    assert!(refusal.code == 3 && refusal.text().contains("DYNFLARE_ALLOW_VPN=true"), "{refusal:?}");

    home.variables.push(("DYNFLARE_ALLOW_VPN", "true"));
    let setup = home.run(&init);
    assert_eq!(setup.code, 0, "{setup:?}");

    home.variables.pop();
    let plan = home.run(&["plan"]);
    assert!(plan.text().contains(EXIT) && !plan.text().contains("allow_vpn"), "{plan:?}");
}
