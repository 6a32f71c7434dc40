//! The fake APIs, one file per provider, and all test cases for each of them.

mod adguard_home;
mod alidns;
mod arvancloud;
mod autodns;
mod azure;
mod baiducloud;
mod bunny;
mod civo;
mod cloudns;
mod conoha;
mod cpanel;
mod desec;
mod designate;
mod digitalocean;
mod directadmin;
mod dnsimple;
mod dnsla;
mod dnspod;
mod dnsservices;
mod domeneshop;
mod dreamhost;
mod dynu;
mod easydns;
mod edgedns;
mod edgeone_dns;
mod exoscale;
mod externaldns;
mod gandi;
mod gcore;
mod gehirn;
mod glesys;
pub(crate) mod godaddy;
mod googleclouddns;
pub(crate) mod hestiacp;
mod hetzner_cloud;
mod hostingde;
mod hostinger;
mod huaweicloud;
mod infoblox;
mod infomaniak;
mod internetbs;
mod inwx;
mod ionos;
mod ionos_cloud;
mod lightsail;
mod linode;
mod luadns;
mod mikrotik;
mod mythicbeasts;
mod namecheap;
mod namecom;
mod namesilo;
mod netcup;
mod netcup_clouddns;
mod netlify;
mod nfsn;
mod njalla;
mod ns1;
mod oci;
pub(crate) mod opnsense;
pub(crate) mod ovh;
pub(crate) mod pihole;
mod plesk;
mod porkbun;
mod powerdns;
mod rcodezero;
mod regfish;
mod route53;
mod safedns;
mod scaleway;
mod selectel;
mod servercow;
mod simply;
mod spaceship;
mod stackit;
mod technitium;
mod tencentcloud;
mod transip;
mod ultradns;
mod unifi;
mod united_domains;
mod vercel;
mod volcengine;
mod vultr;
mod webhook;
mod websupport;
mod wedos;
mod yandexcloud;
mod zoneeu;

use crate::fake::Fake;
use dynflare_testkit::harness::run_test;
use std::pin::Pin;
use tokio::runtime::Builder;

type Case = Pin<Box<dyn Future<Output = ()>>>;

/// Runs a case of `cases.rs`.
fn run_case(name: &str, fake: &'static dyn Fake, mut case: Case) {
    // Its limit of one request a second would take minutes. One case pauses the time itself.
    let is_slow = fake.id() == "easydns" && name != "a_write_without_a_response_is_unconfirmed";
    // Without a stated wait, a refused request is repeated for seconds.
    // A whole task also keeps to the provider's request limit.
    let waits = matches!(name, "waits_after_a_rate_limit" | "adds_the_target_of_an_alias");

    run_test(Builder::new_current_thread().start_paused(is_slow || waits), case.as_mut());
}

/// Runs a case of `overload.rs` or `busy_zone.rs`, with a paused clock.
fn run_overload_case(_: &str, _: &'static dyn Fake, mut case: Case) {
    run_test(Builder::new_current_thread().start_paused(true), case.as_mut());
}

/// Creates a test for each of these cases of a module.
macro_rules! cases {
    ($fake:expr, $module:ident, $run:ident; $($case:ident)*) => {
        $(
            #[test]
            fn $case() {
                let case = Box::pin(crate::$module::$case(&$fake));
                crate::fakes::$run(stringify!($case), &$fake, case);
            }
        )*
    };
}

/// Creates a test for every case that applies to a provider.
macro_rules! all_cases {
    ($provider:ident $fake:ident) => {
        conditional_cases! { $provider $fake }
        cases! { $fake, cases, run_case;
            a_change_never_leaves_the_name_without_an_address
            a_refused_aaaa_record_does_not_stop_the_others
            a_refused_name_does_not_stop_the_others
            a_test_write_is_no_failure
            a_write_during_an_outage_is_unconfirmed
            a_write_whose_connection_closes_is_unconfirmed
            a_write_without_a_response_is_unconfirmed
            completes_an_update_after_each_failed_request
            creates_an_address_record
            deletes_a_record_and_nothing_else
            does_not_overwrite_a_concurrent_change
            finds_an_alias
            reading_sends_no_write_request
            reads_all_pages_of_long_lists
            rejects_an_html_page_instead_of_a_response
            reports_refused_credentials
            supports_internationalized_zone_names
            waits_after_a_rate_limit
            waits_for_a_record_that_is_listed_late
        }
        cases! { $fake, overload, run_overload_case;
            gives_up_on_refused_writes
            reports_an_error_page_as_temporary_without_html
            writes_no_duplicate_after_an_error_page
        }
    };
}

/// Creates all tests for each of these providers, which are sorted by identifier.
macro_rules! fakes {
    ($($provider:ident $fake:ident)*) => {
        /// All fake APIs.
        pub(crate) fn all() -> Vec<&'static dyn Fake> {
            vec![$(&$provider::$fake),*]
        }

        /// Each fake that runs the cases, with the name of the module that has its tests.
        pub(crate) const BY_MODULE: &[(&str, &dyn Fake)] = &[
            $((stringify!($provider), &$provider::$fake),)*
            ("classic_godaddy", &godaddy::ClassicGoDaddy),
        ];

        mod each {
            $(
                mod $provider {
                    use crate::fakes::$provider::$fake;

                    all_cases! { $provider $fake }
                }
            )*
        }
    };
}

fakes! {
    adguard_home AdGuardHome
    alidns Alidns
    arvancloud Arvancloud
    autodns AutoDns
    azure Azure
    baiducloud Baiducloud
    bunny Bunny
    civo Civo
    cloudns Cloudns
    conoha Conoha
    cpanel CPanel
    desec Desec
    designate Designate
    digitalocean DigitalOcean
    directadmin DirectAdmin
    dnsimple DnSimple
    dnsla DnsLa
    dnspod Dnspod
    dnsservices DnsServices
    domeneshop Domeneshop
    dreamhost DreamHost
    dynu Dynu
    easydns EasyDns
    edgedns EdgeDns
    edgeone_dns EdgeoneDns
    exoscale Exoscale
    externaldns Externaldns
    gandi Gandi
    gcore Gcore
    gehirn Gehirn
    glesys Glesys
    godaddy GoDaddy
    googleclouddns Googleclouddns
    hestiacp HestiaCp
    hetzner_cloud HetznerCloud
    hostingde HostingDe
    hostinger Hostinger
    huaweicloud Huaweicloud
    infoblox Infoblox
    infomaniak Infomaniak
    internetbs InternetBs
    inwx Inwx
    ionos Ionos
    ionos_cloud IonosCloud
    lightsail Lightsail
    linode Linode
    luadns LuaDns
    mikrotik MikroTik
    mythicbeasts MythicBeasts
    namecheap Namecheap
    namecom NameCom
    namesilo NameSilo
    netcup Netcup
    netcup_clouddns NetcupCloudDns
    netlify Netlify
    nfsn Nfsn
    njalla Njalla
    ns1 Ns1
    oci Oci
    opnsense OpnSense
    ovh Ovh
    pihole PiHole
    plesk Plesk
    porkbun Porkbun
    powerdns PowerDns
    rcodezero RcodeZero
    regfish Regfish
    route53 Route53
    safedns SafeDns
    scaleway Scaleway
    selectel Selectel
    servercow Servercow
    simply Simply
    spaceship Spaceship
    stackit Stackit
    technitium Technitium
    tencentcloud Tencentcloud
    transip Transip
    ultradns UltraDns
    unifi UniFi
    united_domains UnitedDomains
    vercel Vercel
    volcengine Volcengine
    vultr Vultr
    webhook Webhook
    websupport Websupport
    wedos Wedos
    yandexcloud Yandexcloud
    zoneeu ZoneEu
}

/// Accounts with a classic API key use another API.
mod classic_godaddy {
    use super::godaddy::ClassicGoDaddy;

    all_cases! { classic_godaddy ClassicGoDaddy }
}
