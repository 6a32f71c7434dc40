//! The cases that do not apply to every provider, and those that wait for the long run.
//!
//! Tests must be known at compile time. Each row of the table therefore has a list of providers
//! next to its condition, and a test compares the two.
//!
//! | rule | the listed providers | the others |
//! |---|---|---|
//! | `only` | have the test | do not have it |
//! | `locking` | have the test, which is in `busy_zone.rs` | do not have it |
//! | `except` | do not have the test | have it |
//! | `usually` | have the test | have an ignored test, whose name ends with `::long_run` |

use crate::fake::Fake;
use crate::fakes::BY_MODULE;
use crate::overload::is_typical;
use dynflare_core::record::RecordType::{Aaaa, Cname, Https, Mx, Srv};
use dynflare_provider::registry::{self, ADDRESSES, AttributeKind, ProviderInfo};
use std::collections::BTreeSet;

struct Row {
    case: &'static str,
    /// Whether the case runs for a provider in the usual run.
    condition: fn(&dyn Fake) -> bool,
    rule: &'static str,
    providers: &'static [&'static str],
}

/// Creates the test of a case for a provider, as the rule says.
macro_rules! test_by_rule {
    (only listed $case:ident $fake:ident) => {
        cases! { $fake, cases, run_case; $case }
    };
    (only unlisted $case:ident $fake:ident) => {};
    (except listed $case:ident $fake:ident) => {};
    (except unlisted $case:ident $fake:ident) => {
        cases! { $fake, cases, run_case; $case }
    };
    (locking listed $case:ident $fake:ident) => {
        cases! { $fake, busy_zone, run_overload_case; $case }
    };
    (locking unlisted $case:ident $fake:ident) => {};
    (usually listed $case:ident $fake:ident) => {
        cases! { $fake, overload, run_overload_case; $case }
    };
    (usually unlisted $case:ident $fake:ident) => {
        mod $case {
            #[test]
            #[ignore = "waits for the long run"]
            fn long_run() {
                let case = Box::pin(crate::overload::$case(&super::$fake));
                crate::fakes::run_overload_case(stringify!($case), &super::$fake, case);
            }
        }
    };
}

/// Defines the rows, and two macros that create their tests.
macro_rules! table {
    ($($case:ident: $condition:expr, $rule:ident [$($listed:ident)*];)*) => {
        const ROWS: &[Row] = &[$(Row {
            case: stringify!($case),
            condition: $condition,
            rule: stringify!($rule),
            providers: &[$(stringify!($listed)),*],
        }),*];

        /// Looks for a provider in the list of a case.
        macro_rules! conditional_case {$(
            $(($case $listed $fake:ident) => { test_by_rule! { $rule listed $case $fake } };)*
            ($case $other:ident $fake:ident) => { test_by_rule! { $rule unlisted $case $fake } };
        )*}

        /// Creates the tests of all rows for a provider.
        macro_rules! conditional_cases {
            ($provider:ident $fake:ident) => { $(conditional_case! { $case $provider $fake })* };
        }
    };
}

table! {
    adds_the_target_of_an_alias:
        |fake| fake.has_aliases(),
        except [opnsense];

    changes_one_of_several_values_and_keeps_the_others:
        |fake| info(fake).capabilities.multiple_values,
        except [];

    changes_the_ttl_together_with_the_address:
        |fake| info(fake).supports(AttributeKind::Ttl),
        except [adguard_home dreamhost lightsail netcup opnsense pihole zoneeu];

    // They have no pages, and their fakes derive the version of the zone from its records.
    counts_a_record_that_is_listed_twice_once:
        |fake| !matches!(fake.id(), "cpanel" | "externaldns"),
        except [cpanel externaldns];

    hides_records_of_the_provider:
        |fake| fake.features().foreign,
        only [dnsimple dreamhost exoscale luadns mikrotik mythicbeasts netcup_clouddns netlify nfsn
            spaceship unifi vercel zoneeu];

    ignores_disabled_records:
        |fake| fake.features().disabled,
        only [adguard_home alidns baiducloud bunny cloudns dnsla dnspod dynu edgeone_dns gcore
            hestiacp huaweicloud infoblox ionos ionos_cloud mikrotik ns1 opnsense powerdns rcodezero
            regfish selectel technitium tencentcloud unifi united_domains volcengine];

    keeps_a_short_ttl:
        |fake| fake.features().short_ttl.is_some(),
        only [alidns baiducloud desec dnsla dnspod dynu gcore linode tencentcloud volcengine];

    keeps_an_inherited_ttl:
        |fake| fake.features().inherited_ttl,
        only [autodns designate directadmin exoscale externaldns hetzner_cloud infoblox linode ovh
            unifi webhook];

    keeps_other_attributes:
        |fake| !fake.features().attributes.is_empty(),
        only [arvancloud azure baiducloud bunny designate dnsla dnspod dreamhost dynu edgeone_dns
            externaldns gcore hetzner_cloud hostingde huaweicloud infoblox mikrotik ns1 opnsense
            porkbun regfish route53 scaleway selectel simply stackit technitium tencentcloud vercel
            volcengine webhook websupport wedos yandexcloud];

    keeps_the_record_of_another_line:
        |fake| fake.features().line.is_some(),
        only [alidns arvancloud baiducloud bunny cloudns dnsimple dnsla dnspod dynu easydns
            edgeone_dns gcore huaweicloud ns1 route53 scaleway tencentcloud ultradns volcengine
            webhook];

    reads_texts_as_they_were_written:
        |fake| info(fake).types != ADDRESSES,
        except [adguard_home arvancloud opnsense pihole stackit];

    reports_a_missing_zone:
        |fake| fake.has_zones() && fake.knows_zones(),
        except [adguard_home externaldns mikrotik opnsense pihole servercow unifi];

    // Their entries have no type. Only an address makes one an A record.
    reports_a_value_that_is_no_address:
        |fake| !matches!(fake.id(), "adguard-home" | "pihole"),
        except [adguard_home pihole];

    respects_the_minimum_ttl_of_the_provider:
        |fake| info(fake).supports(AttributeKind::Ttl),
        except [adguard_home dreamhost lightsail netcup opnsense pihole zoneeu];

    sends_old_values_as_the_api_wrote_them:
        |fake| info(fake).types.contains(&Aaaa),
        except [civo];

    supports_the_apex_and_wildcards:
        |fake| info(fake).capabilities.apex || info(fake).capabilities.wildcard,
        except [dynu];

    updates_the_old_address_on_every_line:
        |fake| fake.features().line.is_some(),
        only [alidns arvancloud baiducloud bunny cloudns dnsimple dnsla dnspod dynu easydns
            edgeone_dns gcore huaweicloud ns1 route53 scaleway tencentcloud ultradns volcengine
            webhook];

    writes_complete_host_names:
        |fake| [Cname, Https, Mx, Srv].iter().any(|rtype| info(fake).types.contains(rtype)),
        only [desec designate edgedns externaldns gandi googleclouddns hetzner_cloud hostinger
            huaweicloud oci powerdns rcodezero route53 ultradns webhook];

    updates_three_names_in_a_zone_that_each_change_locks:
        |fake| fake.zone_busy().is_some(),
        locking [alidns edgedns hetzner_cloud hostingde namesilo route53 transip];

    recovers_after_an_hour_of_503:
        is_typical,
        usually [classic_godaddy cpanel gandi godaddy hetzner_cloud netcup ovh porkbun route53];

    updates_eight_names_at_one_request_a_second:
        is_typical,
        usually [classic_godaddy cpanel gandi godaddy hetzner_cloud netcup ovh porkbun route53];
}

fn info(fake: &dyn Fake) -> &'static ProviderInfo {
    registry::find(fake.id()).expect("a provider")
}

#[test]
fn every_list_of_providers_matches_its_condition() {
    let mut corrections = Vec::new();
    for Row { case, condition, rule, providers } in ROWS {
        let is_exception_list = *rule == "except";
        let fakes = BY_MODULE.iter().filter(|(_, fake)| condition(*fake) != is_exception_list);
        let expected: BTreeSet<&str> = fakes.map(|(module, _)| *module).collect();

        if expected != providers.iter().copied().collect() {
            corrections.push(format!("{case}: {rule} [{}]", Vec::from_iter(expected).join(" ")));
        }
    }
    assert!(corrections.is_empty(), "write these lists:\n{}", corrections.join("\n"));
}
