//! A user whose shop already has records that lead to a web host.

use crate::support::configured_user::ConfiguredUser;
use crate::support::lab::Lab;
use dynflare_testkit::cloudflare::FakeRecord;
use dynflare_testkit::nameserver::ZONE;

pub(crate) const SHOP: &str = "shop.example.org";

pub(crate) const WEB_HOST: &str = "2001:db8::80";

pub(crate) async fn home_with(records: impl IntoIterator<Item = FakeRecord>) -> ConfiguredUser {
    let home = ConfiguredUser::new().await;
    for record in records {
        home.lab.cloudflare.add_record(ZONE, record);
    }
    home
}

/// The types of the shop's records, and whether they are proxied.
pub(crate) fn shop_records(lab: &Lab) -> Vec<String> {
    let records = lab.cloudflare.records(ZONE).into_iter().filter(|record| record.name == SHOP);
    let mut types: Vec<_> =
        records.map(|record| record.rtype + if record.proxied { " proxied" } else { "" }).collect();
    types.sort();
    types
}
