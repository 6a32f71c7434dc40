//! Judges a credential: whether it is valid and until when, and whether it has too few or too many
//! permissions.

use crate::findings::{Finding, FindingSubject};
use dynflare_core::Timestamp;
use dynflare_core::fault::Fault;
use dynflare_core::name::DomainName;
use dynflare_edit::entries::list_names;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::time::http_date;
use dynflare_provider::permissions::{
    CredentialPermissions, CredentialValidity, PermissionScope, ZonePermissions,
};
use dynflare_report::credential_text::{
    CredentialWarning, expiry_warning, read_only_warning, renewal_hint,
};
use dynflare_report::words::{join_some, pluralize};
use itertools::Itertools;
use std::collections::BTreeSet;
use std::fmt::Display;

/// The facts about one account.
#[derive(Clone, Copy, Debug)]
pub struct CredentialFacts<'a> {
    /// Its name in the configuration.
    pub account: &'a str,
    /// What is known about its credential.
    pub report: CredentialReport<'a>,
    /// The zones of its records, as far as they are known.
    pub zones: &'a BTreeSet<DomainName>,
    /// Whether unlisted hostnames follow the address, which needs its other zones, too.
    pub updates_unlisted: bool,
    /// The time.
    pub now: Timestamp,
}

impl CredentialFacts<'_> {
    /// A finding about this credential.
    fn finding(&self, level: ProblemLevel, message: impl Display) -> Finding {
        Finding::new(level, FindingSubject::Credential, format!("`{}`: {message}", self.account))
    }

    /// The finding if it cannot be used: a warning if that is temporary.
    fn fault_finding(&self, fault: &Fault, cleaner: &Cleaner) -> Finding {
        let level = if fault.class.policy().is_temporary() {
            ProblemLevel::Warning
        } else {
            ProblemLevel::Error
        };
        Finding::new(level, FindingSubject::Credential, format!("`{}`", self.account))
            .caused_by(fault, cleaner)
    }
}

/// What is known about a credential.
#[derive(Clone, Copy, Debug)]
pub enum CredentialReport<'a> {
    /// Its validity and permissions, as reported by the provider.
    Permissions(&'a CredentialPermissions),
    /// It works: records were read with it.
    Accepted,
    /// The provider has rejected it.
    Refused(&'a Fault),
    /// Nothing, because the provider only supports writing.
    NotTried,
    /// Nothing: all requests have failed for another reason, which is reported with the records.
    NoRequest,
}

/// The findings about the credential.
pub fn judge(facts: &CredentialFacts<'_>, cleaner: &Cleaner) -> Vec<Finding> {
    let finding = match facts.report {
        CredentialReport::Permissions(permissions) => {
            return permission_findings(permissions, facts, cleaner);
        }
        CredentialReport::Accepted => facts.finding(
            ProblemLevel::Ok,
            "the credentials can read records; this provider does not report whether they can also \
             change them",
        ),
        CredentialReport::Refused(fault) => facts.fault_finding(fault, cleaner),
        CredentialReport::NotTried => facts
            .finding(
                ProblemLevel::Note,
                "not checked: this provider cannot list its records, so only an update can test \
                 the credentials",
            )
            .hint("`dynflare update` reports an error if the provider rejects the next change"),
        CredentialReport::NoRequest => facts
            .finding(ProblemLevel::Note, "not checked: no request to the provider succeeded")
            .hint("see the results for this account's records"),
    };
    vec![finding]
}

fn permission_findings(
    permissions: &CredentialPermissions,
    facts: &CredentialFacts<'_>,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let noun = permissions.noun;
    let page = permissions.page_url;

    let validity = match &permissions.validity {
        Ok(validity) => validity,
        Err(fault) => return vec![facts.fault_finding(fault, cleaner)],
    };
    if let Some(finding) = invalid_credential(validity, permissions, facts) {
        return vec![finding];
    }

    let to_finding = |warning: CredentialWarning| {
        facts.finding(ProblemLevel::Warning, warning.cause).hint(warning.hint)
    };
    let mut findings = Vec::from_iter(expiry_warning(permissions, facts.now).map(to_finding));
    let mut summary = match validity {
        CredentialValidity::Valid { until: Some(until), .. } => {
            format!("the {noun} is valid until {}", http_date::format_utc_minutes(*until))
        }
        CredentialValidity::Valid { until: None, .. } => {
            format!("the {noun} is valid and does not expire")
        }
        _ => format!("the {noun} is accepted"),
    };

    match &permissions.zones {
        Ok(visible) => {
            let names = visible.iter().map(|zone| &zone.name).collect_vec();
            let names = if names.is_empty() { "no zone".to_owned() } else { join_some(&names) };
            summary.extend(["; it has access to ", &names]);
            findings.extend(inactive_zones(visible, facts, cleaner));
            findings.extend(read_only_warning(permissions, facts.zones).map(to_finding));
            if permissions.scope == PermissionScope::Limited {
                findings.extend(excessive_permissions(permissions, visible, facts, cleaner));
            }
        }
        Err(fault) => {
            let message =
                format!("the {noun} is valid, but it is unknown which zones it can access");
            findings.push(facts.finding(ProblemLevel::Note, message).caused_by(fault, cleaner));
        }
    }

    if permissions.scope == PermissionScope::WholeUser {
        let message =
            format!("the {noun} gives full access to the user's account, not only to DNS");
        let zones =
            if facts.updates_unlisted { "your domains".to_owned() } else { zone_list(facts.zones) };
        let hint = format!("create a token with Zone.DNS:Edit for {zones} instead ({page})");
        findings.push(facts.finding(ProblemLevel::Warning, message).hint(hint));
    }
    findings.push(facts.finding(ProblemLevel::Ok, summary));
    findings
}

/// Reports a credential that is disabled, has expired, or is not valid yet.
fn invalid_credential(
    validity: &CredentialValidity,
    permissions: &CredentialPermissions,
    facts: &CredentialFacts<'_>,
) -> Option<Finding> {
    let noun = permissions.noun;
    let page = permissions.page_url;
    let error = |problem: &str| facts.finding(ProblemLevel::Error, format!("the {noun} {problem}"));

    match validity {
        CredentialValidity::Disabled => {
            Some(error("is disabled").hint(format!("enable it, or create a new one ({page})")))
        }
        CredentialValidity::Expired => Some(error("has expired").hint(renewal_hint(page))),
        CredentialValidity::Valid { until: Some(until), .. } if *until <= facts.now => {
            let problem = format!("expired on {}", http_date::format_utc_minutes(*until));
            Some(error(&problem).hint(renewal_hint(page)))
        }
        CredentialValidity::Valid { from: Some(from), .. } if *from > facts.now => {
            let problem = format!("is not valid before {}", http_date::format_utc_minutes(*from));
            Some(error(&problem).hint(format!("change its start date ({page})")))
        }
        CredentialValidity::Valid { .. } | CredentialValidity::Unknown => None,
    }
}

/// Reports zones of records that the provider does not serve (yet, or any more), because the
/// registrar has other name servers.
fn inactive_zones(
    visible: &[ZonePermissions],
    facts: &CredentialFacts<'_>,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let is_served = |name: &DomainName| {
        visible.iter().any(|zone| zone.name == *name && zone.inactive_status.is_none())
    };

    let mut findings = Vec::new();
    for zone in visible {
        let Some(status) = &zone.inactive_status else { continue };
        if !facts.zones.contains(&zone.name) || is_served(&zone.name) {
            continue;
        }

        let state = cleaner.excerpt(status);
        let message = format!(
            "the zone {} at {} is `{state}`, so its records are not published",
            zone.name, facts.account
        );
        let hint = "enter the provider's name servers for this zone at your registrar";
        findings.push(Finding::warning(FindingSubject::Record, message).hint(hint));
    }
    findings
}

fn excessive_permissions(
    permissions: &CredentialPermissions,
    visible: &[ZonePermissions],
    facts: &CredentialFacts<'_>,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let noun = permissions.noun;
    let page = &permissions.page_url;
    let mut findings = Vec::new();

    let excess: BTreeSet<&String> = visible.iter().flat_map(|zone| &zone.unneeded).collect();
    if !excess.is_empty() {
        let excess = excess.into_iter().map(|permission| cleaner.excerpt(permission)).collect_vec();
        let message =
            format!("the {noun} has more permissions than necessary: {}", join_some(&excess));
        let hint =
            format!("remove all permissions except Zone.DNS:Edit and Zone.Zone:Read ({page})");
        findings.push(facts.finding(ProblemLevel::Warning, message).hint(hint));
    }

    let names: BTreeSet<&DomainName> = visible.iter().map(|zone| &zone.name).collect();
    let unused = names.iter().filter(|name| !facts.zones.contains(**name)).count();
    if unused > 0 && !facts.zones.is_empty() && !facts.updates_unlisted {
        let accessible = pluralize(names.len(), "zone");
        let used = zone_list(facts.zones);
        let message =
            format!("the {noun} has access to {accessible}, but the records are only in {used}");
        findings.push(
            facts.finding(ProblemLevel::Note, message).hint(format!("limit it to {used} ({page})")),
        );
    }
    findings
}

/// The zones of the records, for a sentence.
fn zone_list(zones: &BTreeSet<DomainName>) -> String {
    if zones.is_empty() { "the zone".to_owned() } else { list_names(zones) }
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message as of_findings;
    use super::*;
    use dynflare_core::fault::FaultClass;
    use std::time::Duration;

    const NOW: Timestamp = Timestamp::from_secs(1_795_000_000);

    fn zone(name: &str, writes: Option<bool>, excess: &[&str]) -> ZonePermissions {
        let name = DomainName::parse(name).expect("a name");
        ZonePermissions {
            name,
            inactive_status: None,
            can_write: writes,
            unneeded: excess.iter().map(|permission| (*permission).to_owned()).collect(),
        }
    }

    fn token(
        validity: Result<CredentialValidity, Fault>,
        zones: Vec<ZonePermissions>,
    ) -> CredentialPermissions {
        CredentialPermissions {
            noun: "token",
            scope: PermissionScope::Limited,
            validity,
            zones: Ok(zones),
            page_url: "the dashboard",
        }
    }

    fn good(until: Option<Timestamp>) -> CredentialValidity {
        CredentialValidity::Valid { from: None, until }
    }

    fn findings(permissions: &CredentialPermissions) -> Vec<(ProblemLevel, String)> {
        let zones = BTreeSet::from([DomainName::parse("example.org").expect("a name")]);
        let facts = CredentialFacts {
            account: "cf",
            report: CredentialReport::Permissions(permissions),
            zones: &zones,
            updates_unlisted: false,
            now: NOW,
        };
        let findings = judge(&facts, &Cleaner::default());
        assert!(findings.iter().all(|one| one.subject == FindingSubject::Credential));
        of_findings(findings)
    }

    #[test]
    fn a_temporary_fault_is_a_warning_and_any_other_an_error() {
        for (class, expected) in [
            (FaultClass::Denied, ProblemLevel::Error),
            (FaultClass::NoSuchZone, ProblemLevel::Error),
            (FaultClass::NoSuchName, ProblemLevel::Error),
            (FaultClass::Invalid, ProblemLevel::Error),
            (FaultClass::Barred, ProblemLevel::Error),
            (FaultClass::RateLimited, ProblemLevel::Warning),
            (FaultClass::Unavailable, ProblemLevel::Warning),
            (FaultClass::Unconfirmed, ProblemLevel::Warning),
            (FaultClass::Unexpected, ProblemLevel::Warning),
        ] {
            let found = findings(&token(Err(Fault::new(class, "it has failed")), Vec::new()));
            assert_eq!(found[0].0, expected, "{class:?}");
        }
    }

    #[test]
    fn each_state_of_a_token_has_its_level_and_sentence() {
        let zones = || vec![zone("example.org", Some(true), &[])];
        let denied =
            Fault::new(FaultClass::Denied, "the token was rejected").with_hint("make a new one");
        let unavailable = Fault::new(FaultClass::Unavailable, "the API is temporarily unavailable")
            .with_hint("wait");
        for (permissions, level, sentence) in [
            (
                token(Ok(good(None)), zones()),
                ProblemLevel::Ok,
                "`cf`: the token is valid and does not expire; it has access to example.org",
            ),
            (
                token(Ok(CredentialValidity::Unknown), zones()),
                ProblemLevel::Ok,
                "`cf`: the token is accepted; it has access to example.org",
            ),
            (
                token(Ok(good(Some(NOW.plus(Duration::from_hours(14 * 24))))), zones()),
                ProblemLevel::Ok,
                "`cf`: the token is valid until 2026-12-02 11:06 UTC; it has access to example.org",
            ),
            (
                token(Ok(good(Some(NOW.plus(Duration::from_hours(3 * 24))))), zones()),
                ProblemLevel::Warning,
                "`cf`: the token expires in 3 days, on 2026-11-21 11:06 UTC",
            ),
            (
                token(Ok(good(Some(NOW))), zones()),
                ProblemLevel::Error,
                "`cf`: the token expired on 2026-11-18 11:06 UTC",
            ),
            (
                token(Ok(CredentialValidity::Expired), zones()),
                ProblemLevel::Error,
                "`cf`: the token has expired",
            ),
            (
                token(Ok(CredentialValidity::Disabled), zones()),
                ProblemLevel::Error,
                "`cf`: the token is disabled",
            ),
            (
                token(
                    Ok(CredentialValidity::Valid {
                        from: Some(NOW.plus(Duration::from_mins(1))),
                        until: None,
                    }),
                    zones(),
                ),
                ProblemLevel::Error,
                "`cf`: the token is not valid before 2026-11-18 11:07 UTC",
            ),
            (token(Err(denied), zones()), ProblemLevel::Error, "`cf`: the token was rejected"),
            (
                token(Err(unavailable), zones()),
                ProblemLevel::Warning,
                "`cf`: the API is temporarily unavailable",
            ),
            (
                token(Ok(good(None)), vec![zone("example.org", Some(false), &[])]),
                ProblemLevel::Warning,
                "`cf`: the token can read example.org, but not edit DNS records there",
            ),
            (
                token(
                    Ok(good(None)),
                    vec![zone("example.org", Some(true), &["#ssl:edit", "#worker:edit"])],
                ),
                ProblemLevel::Warning,
                "`cf`: the token has more permissions than necessary: #ssl:edit and #worker:edit",
            ),
            (
                token(
                    Ok(good(None)),
                    vec![zone("example.org", None, &[]), zone("example.com", None, &[])],
                ),
                ProblemLevel::Note,
                "`cf`: the token has access to 2 zones, but the records are only in example.org",
            ),
            (
                token(Ok(good(None)), vec![]),
                ProblemLevel::Ok,
                "`cf`: the token is valid and does not expire; it has access to no zone",
            ),
        ] {
            assert_eq!(findings(&permissions)[0], (level, sentence.to_owned()));
        }
    }

    #[test]
    fn reports_an_inactive_zone_unless_another_of_its_name_is_active() {
        let zones = BTreeSet::from([DomainName::parse("example.org").expect("a name")]);
        let idle = |state: &str| ZonePermissions {
            inactive_status: Some(state.to_owned()),
            ..zone("example.org", Some(true), &[])
        };
        let other_zone = ZonePermissions {
            inactive_status: Some("moved".to_owned()),
            ..zone("example.com", Some(true), &[])
        };
        for (visible, count) in [
            (vec![idle("pending")], 1),
            (vec![idle("moved"), zone("example.org", Some(true), &[])], 0),
            (vec![zone("example.org", Some(true), &[]), other_zone], 0),
        ] {
            let permissions = token(Ok(good(None)), visible);
            let facts = CredentialFacts {
                account: "cf",
                report: CredentialReport::Permissions(&permissions),
                zones: &zones,
                updates_unlisted: false,
                now: NOW,
            };
            let findings = judge(&facts, &Cleaner::default());
            let zone_findings: Vec<&Finding> = findings
                .iter()
                .filter(|finding| finding.subject == FindingSubject::Record)
                .collect();
            assert_eq!(zone_findings.len(), count, "{findings:?}");
            let expected =
                "the zone example.org at cf is `pending`, so its records are not published";
            assert!(
                zone_findings
                    .iter()
                    .all(|one| one.problem.level == ProblemLevel::Warning
                        && one.message() == expected),
                "{zone_findings:?}"
            );
        }
    }

    #[test]
    fn a_global_key_always_has_too_many_permissions() {
        let permissions = CredentialPermissions {
            noun: "global API key",
            scope: PermissionScope::WholeUser,
            ..token(
                Ok(CredentialValidity::Unknown),
                vec![
                    zone("example.org", Some(true), &["#ssl:edit"]),
                    zone("example.com", None, &[]),
                ],
            )
        };
        let findings = findings(&permissions);
        let message =
            "`cf`: the global API key gives full access to the user's account, not only to DNS";
        assert_eq!(findings[0], (ProblemLevel::Warning, message.to_owned()));
        assert_eq!(findings.len(), 2, "one warning is enough: {findings:?}");
    }

    #[test]
    fn reports_only_what_the_provider_has_confirmed() {
        let zones = BTreeSet::new();
        let fault = Fault::new(FaultClass::Denied, "NOTAUTH");
        for (report, level) in [
            (CredentialReport::Accepted, ProblemLevel::Ok),
            (CredentialReport::Refused(&fault), ProblemLevel::Error),
            (CredentialReport::NotTried, ProblemLevel::Note),
            (CredentialReport::NoRequest, ProblemLevel::Note),
        ] {
            let facts = CredentialFacts {
                account: "x",
                report,
                zones: &zones,
                updates_unlisted: false,
                now: NOW,
            };
            let findings = of_findings(judge(&facts, &Cleaner::default()));
            assert_eq!(findings.iter().map(|one| one.0).collect::<Vec<_>>(), [level], "{report:?}");
        }
    }
}
