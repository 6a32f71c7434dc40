//! Checks the rules for the table: independence, order and transports.

use super::*;
use dynflare_core::address::Family;
use dynflare_core::quorum::VotingRight;
use dynflare_net::BaseUrl;
use std::collections::{BTreeMap, BTreeSet};

fn hosts(row: &BuiltInSource) -> Vec<String> {
    match &row.kind {
        SourceKind::Web(_) => {
            let urls = [row.v4, row.v6].into_iter().flatten();
            let bases =
                urls.map(|url| BaseUrl::split(url).expect("every URL in the table is valid").0);
            bases.map(|base| base.host().to_owned()).collect()
        }
        SourceKind::Dns => {
            let dns = WhoamiEngine::new(row.v4, row.v6).expect("every query in the table is valid");
            dns.names_and_hosts().flat_map(|(name, host)| [name, host]).map(str::to_owned).collect()
        }
        SourceKind::Stun => {
            let stun = StunEngine::parse(row.v4.expect("a server"))
                .expect("every server in the table is valid");
            vec![stun.server.endpoint.certificate_name().to_owned(), stun.server.endpoint.host]
        }
    }
}

#[test]
fn rows_and_operator_domains_are_sorted_and_unique() {
    assert!(SOURCES.is_sorted_by(|a, b| a.id < b.id));
    assert!(OPERATOR_HOSTS.is_sorted_by(|a, b| a.0 < b.0));
    assert!(
        SOURCES
            .iter()
            .all(|row| BuiltInSource::find(row.id).is_some_and(|found| found.id == row.id))
    );
}

fn has_endpoint(row: &BuiltInSource, family: Family) -> bool {
    if family == Family::V4 { row.v4.is_some() } else { row.v6.is_some() }
}

#[test]
fn every_voting_row_uses_tls_and_every_row_serves_a_family() {
    for row in SOURCES {
        let source = row.source();
        assert!(row.v4.is_some() || row.v6.is_some(), "{}", row.id);
        for family in Family::BOTH {
            assert_eq!(has_endpoint(row, family), source.supports_family(family), "{}", row.id);
        }
        let texts = || [row.v4, row.v6].into_iter().flatten();
        let is_authenticated =
            texts().all(|text| text.starts_with("https://") || text.starts_with("tls://"));
        assert_eq!(source.vote == VotingRight::Full, is_authenticated, "{}", row.id);
        assert!(
            is_authenticated || !row.in_default_pool,
            "{}: a source that can be forged is not in the default pool",
            row.id
        );
        assert!(!matches!(row.kind, SourceKind::Stun) || row.v4 == row.v6, "{}", row.id);
        assert!(row.privacy.is_none_or(|page| page.starts_with("https://")));
        assert_ne!(row.note, "");
    }
}

#[test]
fn the_pool_has_enough_operators_for_both_families() {
    let operators = |family: Family| {
        let rows = SOURCES.iter().filter(|row| row.in_default_pool && has_endpoint(row, family));
        rows.map(|row| row.operator).collect::<BTreeSet<_>>().len()
    };
    assert!(operators(Family::V4) >= 10, "{}", operators(Family::V4));
    assert!(operators(Family::V6) >= 6, "{}", operators(Family::V6));
}

#[test]
fn the_pool_uses_several_transports() {
    let kinds: BTreeSet<&str> = Source::default_pool().iter().map(Source::kind).collect();
    assert_eq!(kinds.into_iter().collect::<Vec<_>>(), ["doh", "dot", "https"]);
    // The first source of each operator is asked first. These must use several transports, too.
    let mut seen = BTreeSet::new();
    let first =
        Source::default_pool().into_iter().filter(|source| seen.insert(source.operator.clone()));
    assert!(first.map(|source| source.kind()).collect::<BTreeSet<_>>().len() >= 2);
}

#[test]
fn no_two_operators_share_a_host_name_and_each_is_found_by_its_own() {
    let mut owners: BTreeMap<String, &str> = BTreeMap::new();
    for row in SOURCES {
        for host in hosts(row) {
            assert_eq!(
                operator_of(&host),
                Some(row.operator),
                "{host} needs a row in OPERATOR_HOSTS"
            );
            assert_eq!(*owners.entry(host).or_insert(row.operator), row.operator, "{}", row.id);
        }
    }
    assert_eq!(operator_of("ipify.org.example.com"), None);
    assert_eq!(operator_of("notipify.org"), None);
}

#[test]
fn rows_of_one_operator_have_the_same_owner_country_and_groups() {
    for row in SOURCES {
        let first = SOURCES
            .iter()
            .find(|other| other.operator == row.operator)
            .expect("the row itself matches");
        assert_eq!(
            (row.owner, row.country, row.groups),
            (first.owner, first.country, first.groups)
        );
    }
}

#[test]
fn a_country_with_several_operators_has_a_group() {
    let mut of_country: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for row in SOURCES {
        if let Some(country) = row.country {
            of_country.entry(country).or_default().insert(row.operator);
        }
        assert_eq!(
            row.country == Some("US"),
            row.groups.contains(&SharedRiskGroup::UnitedStates),
            "{}",
            row.id
        );
        assert_eq!(
            row.country == Some("DE"),
            row.groups.contains(&SharedRiskGroup::Germany),
            "{}",
            row.id
        );
    }
    for (country, operators) in of_country {
        assert!(
            operators.len() == 1 || ["US", "DE"].contains(&country),
            "{country} needs a group: {operators:?}"
        );
    }
}

#[test]
fn operators_with_the_same_hosting_company_share_a_group() {
    for id in ["desec", "hetzner", "ident.me", "nsupdate.info", "stun-nextcloud", "tnedi.me"] {
        let row = BuiltInSource::find(id).expect("a built-in source");
        assert!(row.groups.contains(&SharedRiskGroup::AtHetzner), "{id}");
    }
}

#[test]
fn groups_are_numbered_in_the_order_of_all() {
    assert!(
        SharedRiskGroup::ALL.iter().enumerate().all(|(number, group)| group.number() == number)
    );
}
