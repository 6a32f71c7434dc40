//! Judges the configuration: whether it is valid, its notes, and its unused accounts.

use super::{Finding, FindingLevel, FindingSubject};
use dynflare_config::{Diagnostic, Settings};
use dynflare_report::clean::Cleaner;
use dynflare_report::words::pluralize;

/// The findings about a valid configuration. Notices about permissions belong to the files.
pub fn judge(settings: &Settings, notices: &[Diagnostic], cleaner: &Cleaner) -> Vec<Finding> {
    let finding = |level, message: String| Finding::new(level, FindingSubject::Configuration, message);
    let remaining = notices.iter().filter(|notice| !notice.exposes_secret);
    let mut findings: Vec<Finding> =
        remaining.map(|notice| diagnostic_finding(notice, FindingLevel::Note, cleaner)).collect();
    for account in &settings.unused_accounts {
        let message = format!("the account `{}` ({}) is not used", account.value, account.origin);
        findings.push(finding(FindingLevel::Note, message).hint("remove it, or use it in a record"));
    }
    if settings.is_without_records() && settings.serve_zone_and_account_counts().is_none() {
        let none = settings.no_records();
        findings.push(diagnostic_finding(&none, FindingLevel::Error, cleaner));
        return findings;
    }
    let server_note = if settings.serve_zone_and_account_counts().is_some() { ", and a server" } else { "" };
    findings.push(finding(
        FindingLevel::Ok,
        format!(
            "valid: {} at {}{server_note}",
            pluralize(settings.all_records().count(), "record"),
            pluralize(settings.accounts.len(), "account")
        ),
    ));
    findings
}

/// The findings about an invalid configuration.
pub fn error_findings(errors: &[Diagnostic], cleaner: &Cleaner) -> Vec<Finding> {
    errors.iter().map(|error| diagnostic_finding(error, FindingLevel::Error, cleaner)).collect()
}

fn diagnostic_finding(diagnostic: &Diagnostic, level: FindingLevel, cleaner: &Cleaner) -> Finding {
    let default_hint = match level {
        FindingLevel::Ok | FindingLevel::Note => "no action needed; `dynflare check` shows the line",
        FindingLevel::Warning | FindingLevel::Error => "correct it; `dynflare check` shows the line",
    };
    Finding::new(level, FindingSubject::Configuration, cleaner.clean(&diagnostic.sentence()))
        .hint(cleaner.clean(diagnostic.hint.as_deref().unwrap_or(default_hint)))
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;

    #[test]
    fn an_error_without_a_hint_refers_to_the_check_command() {
        let errors = [
            Diagnostic::without_location("it is wrong"),
            Diagnostic::without_location("so is this").with_hint("do this"),
        ];
        let found = error_findings(&errors, &Cleaner::default());
        assert_eq!(found[1].hint.as_deref(), Some("do this"));
        let expected = ["it is wrong", "so is this"].map(|message| (FindingLevel::Error, message.to_owned()));
        assert_eq!(level_and_message(found), expected);
    }
}
