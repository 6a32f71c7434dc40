//! Homes that upgrade during an alarm. The files in `saved` are unchanged states from a build of
//! 0.3.0 for which every difference in DNS was an error. It had notified the user that the name has
//! another address.

use super::home::Operation::Cron;
use super::home::{INTERVAL, SimulatedHome};
use super::network::HomeNetwork::OnlyIpv4;
use super::provider::ProviderKind::{Direct, WriteOnly};
use super::provider::{OTHER_ADDRESS, ProviderKind};
use serde_json::Value;

/// A home with this state, in which the alarm has just started.
fn upgraded_home(kind: ProviderKind, text: &str) -> Option<SimulatedHome> {
    let mut home = SimulatedHome::new(OnlyIpv4, kind, Cron)?;
    home.add_name();
    home.provider.publish_other_address(&home.lab);

    let state: Value = serde_json::from_str(text).expect("JSON");
    let since = state["dns"][0]["since"].as_i64().expect("an active alarm");
    home.state.write(text);
    home.state.move_times(jiff::Timestamp::now().as_second() - since);
    Some(home)
}

#[dynflare_testkit::test(multi_thread)]
async fn a_saved_alarm_at_cloudflare_stays_an_error_until_the_name_works() {
    let Some(mut home) = upgraded_home(Direct, include_str!("saved/cloudflare.json")) else {
        return;
    };

    home.expect_run(INTERVAL, 75);
    assert_eq!((home.provider.alarms(), home.provider.recoveries()), (0, 0), "{}", home.log());

    home.provider.publish(&home.lab);
    home.expect_run(INTERVAL, 0);
    assert_eq!(home.provider.recoveries(), 1, "{}", home.log());
}

#[dynflare_testkit::test(multi_thread)]
async fn a_saved_alarm_without_proof_becomes_a_warning_and_causes_no_recovery() {
    let Some(mut home) = upgraded_home(WriteOnly, include_str!("saved/dynv6.json")) else { return };

    home.expect_run(INTERVAL, 0);
    home.expect_run(INTERVAL, 0);

    home.assert_reports_warn(OTHER_ADDRESS);
    assert_eq!(home.provider.recoveries(), 0, "{}", home.log());
    assert!(!home.log().contains("up to date again"), "{}", home.log());
}
