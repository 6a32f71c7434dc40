//! Judges the configuration: whether it is valid, its notes, and its unused accounts.

use crate::findings::Finding;
use crate::findings::FindingSubject::Configuration;
use dynflare_config::{Diagnostic, Origin, Settings};
use dynflare_messages::clean::Cleaner;
use dynflare_messages::hint::{Hint, HintAction};
use dynflare_messages::shell::quote;
use dynflare_messages::step::setting_name;
use dynflare_provider::update_url::unencrypted_warning;
use dynflare_provider::{AccountSettings, ProviderAccount};
use dynflare_report::words::{group, pluralize};
use itertools::Itertools;

/// The notes about the quotas that a daemon would exceed. Updates fail once a quota is used up, so
/// the user sees them without `-v`.
pub fn judge_quotas(settings: &Settings) -> Vec<Finding> {
    let finding = |note: &Diagnostic| {
        Finding::prominent_note(Configuration, note.sentence()).optional_hint(note.hint())
    };
    settings.daemon_quota_notes().iter().map(finding).collect()
}

/// The findings about a valid configuration. Notices about permissions belong to the files, and
/// quotas are judged after the zones have been read.
pub fn judge(settings: &Settings, notices: &[Diagnostic], cleaner: &Cleaner) -> Vec<Finding> {
    let quota_notes = settings.daemon_quota_notes();
    let mut findings = Vec::new();
    for notice in notices.iter().chain(&settings.privacy_note) {
        if notice.exposes_secret || quota_notes.contains(notice) {
            continue;
        }

        let hint = notice.hint().unwrap_or("no action needed; `dynflare check` shows the line");
        let message = cleaner.clean(&notice.sentence());
        let finding = Finding::new(notice.problem.level, Configuration, message);
        let finding = Finding { is_prominent: notice.is_prominent, ..finding };
        findings.push(finding.hint(cleaner.clean(hint)));
    }

    for account in &settings.unused_accounts {
        let message = format!("the account `{}` ({}) is not used", account.value, account.origin);
        let hint = match account.origin {
            Origin::File { .. } => Hint::command(
                format!("use it in a record, or run `dynflare remove {}`", quote(&account.value)),
                HintAction::ShowAccounts,
            ),
            _ => "remove it, or use it in a record".into(),
        };
        findings.push(Finding::note(Configuration, message).hint(hint));
    }

    for account in settings.accounts.values() {
        if let AccountSettings::Fields(ProviderAccount { provider, base: None, .. }) = account
            && let Some(warning) = unencrypted_warning(provider.id)
        {
            let finding = Finding::prominent_note(Configuration, warning);
            findings.push(finding.hint("do not use this password anywhere else"));
        }
    }

    if let Some(note) = settings.open_routes_note() {
        let hint = format!(
            "to require the login, set {} to just a port, such as `:9153`; every device in your \
             own network can then connect",
            setting_name("listen")
        );
        findings.push(Finding::note(Configuration, note).hint(hint));
    }

    let has_server = settings.serve_zone_and_account_counts().is_some();
    if settings.is_without_records() && !has_server {
        return [findings, error_findings(&[settings.no_records()], cleaner)].concat();
    }

    let names =
        pluralize(settings.all_records().unique_by(|record| record.name()).count(), "hostname");
    let accounts = pluralize(settings.accounts.len(), "account");
    let server = if has_server { ", and a server" } else { "" };
    findings.push(Finding::ok(Configuration, format!("valid: {names} at {accounts}{server}")));
    findings
}

/// The findings about an invalid configuration. Errors with the same hint are one finding, because
/// it solves them all.
pub fn error_findings(errors: &[Diagnostic], cleaner: &Cleaner) -> Vec<Finding> {
    // An error without a hint has its index as the key, so it stays alone.
    let by_hint =
        group(errors.iter().enumerate().map(|(index, error)| (error.hint().ok_or(index), error)));

    let mut findings = Vec::new();
    for (hint, errors) in by_hint {
        let others = match errors.len() - 1 {
            0 => String::new(),
            count => format!(", and {count} more like this"),
        };
        let hint = hint.unwrap_or("correct it; `dynflare check` shows the line");
        let message = cleaner.clean(&errors[0].sentence()) + &others;
        findings.push(Finding::error(Configuration, message).hint(cleaner.clean(hint)));
    }
    findings
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use crate::findings::worst;
    use dynflare_config::{ConfigArguments, Environment, SecretsToRead, load};
    use dynflare_messages::problem::ProblemLevel;

    #[test]
    fn only_the_note_about_an_exceeded_quota_is_prominent() {
        let records = (0..15).map(|number| format!("host{number}.example.org")).join(",");
        let environment = Environment::from([
            ("RECORDS", records.as_str()),
            ("INTERNETBS_API_KEY", "an-api-key"),
            ("INTERNETBS_PASSWORD", "a-password"),
        ]);
        let (settings, mut notices) =
            load(&environment, &ConfigArguments::default(), SecretsToRead::All).expect("valid");
        notices.push(Diagnostic::new_note("another note", None));

        let mut found = judge(&settings, &notices, &Cleaner::default());
        found.extend(judge_quotas(&settings));

        let prominent = found.iter().filter(|finding| finding.is_prominent);
        let message = prominent.exactly_one().expect("one prominent note").message();
        assert!(message.starts_with("Internet.bs allows 3000 requests a month"), "{message}");
        assert_eq!(worst(&found), ProblemLevel::Note);
    }

    #[test]
    fn an_error_without_a_hint_refers_to_the_check_command() {
        let errors = [
            Diagnostic::without_location("it is wrong"),
            Diagnostic::without_location("so is this").with_hint("do this"),
        ];
        let found = error_findings(&errors, &Cleaner::default());
        assert_eq!(found[1].problem.explanation.hint.as_deref(), Some("do this"));
        let expected =
            ["it is wrong", "so is this"].map(|message| (ProblemLevel::Error, message.to_owned()));
        assert_eq!(level_and_message(found), expected);
    }
}
