//! Judges the files: whether other users can read or change them, and whether the state can be saved.

use super::{Finding, FindingLevel, FindingSubject};
use dynflare_config::Diagnostic;
use dynflare_report::clean::Cleaner;
use dynflare_report::shell::chmod_command;
use std::path::{Path, PathBuf};

/// The permissions of a configuration file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FilePermissions {
    /// Its path.
    pub path: PathBuf,
    /// Its permissions, or `None` if the system has none.
    pub mode: Option<u32>,
}

/// The status of the state directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StateDirStatus {
    /// It is not defined.
    NotConfigured,
    /// It exists and is writable.
    Ready(PathBuf),
    /// It does not exist yet, and can be created.
    Missing(PathBuf),
    /// It cannot be used. Contains the reason.
    Unusable(PathBuf, String),
}

/// Whether all secrets were read, so that their permissions are known.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SecretReadState {
    /// All were read.
    Complete,
    /// Some were not, because the configuration is invalid.
    Partial,
}

/// The facts about the files.
#[derive(Clone, Copy, Debug)]
pub struct FileFacts<'a> {
    /// The configuration files.
    pub files: &'a [FilePermissions],
    /// The notices from reading them. Only those about permissions are used.
    pub notices: &'a [Diagnostic],
    /// Whether all secrets were read.
    pub coverage: SecretReadState,
    /// The status of the state directory.
    pub state: &'a StateDirStatus,
    /// The reasons why saved state cannot be read.
    pub read_errors: &'a [String],
}

/// The findings about the files.
pub fn judge(facts: &FileFacts<'_>, cleaner: &Cleaner) -> Vec<Finding> {
    let FileFacts { files, notices, coverage, state, read_errors: unread } = *facts;
    let finding = |level, message: String| Finding::new(level, FindingSubject::Files, message);
    let exposed = notices.iter().filter(|notice| notice.exposes_secret);
    let mut findings: Vec<Finding> = exposed
        .map(|notice| {
            let hint =
                notice.hint.as_deref().unwrap_or("make it readable only for the user that runs Dynflare");
            finding(FindingLevel::Warning, cleaner.clean(&notice.message)).hint(cleaner.clean(hint))
        })
        .collect();
    for file in files.iter().filter(|file| file.mode.is_some_and(|mode| mode & 0o002 != 0)) {
        let path = display_path(&file.path, cleaner);
        let message =
            format!("every user on this machine can change `{path}`, and so the published addresses");
        let hint = cleaner.clean(&format!("run {}", chmod_command("o-w", &file.path)));
        findings.push(finding(FindingLevel::Warning, message).hint(hint));
    }
    if findings.is_empty() && !files.is_empty() && coverage == SecretReadState::Complete {
        findings.push(finding(
            FindingLevel::Ok,
            "other users can neither read secrets nor change the configuration".to_owned(),
        ));
    }
    findings.push(state_dir_finding(state, cleaner));
    findings.extend(unread.iter().map(|reason| {
        finding(FindingLevel::Warning, cleaner.clean(reason))
            .hint("check the file and its owner; without it, the next run starts without saved state")
    }));
    findings
}

fn state_dir_finding(state: &StateDirStatus, cleaner: &Cleaner) -> Finding {
    let finding = |level, message: String| Finding::new(level, FindingSubject::Files, message);
    match state {
        StateDirStatus::NotConfigured => {
            let message = "no state directory is set, so every run starts without saved state";
            finding(FindingLevel::Warning, message.to_owned()).hint("set `state_dir` or the variable HOME")
        }
        StateDirStatus::Ready(path) => {
            finding(FindingLevel::Ok, format!("the state is saved in {}", display_path(path, cleaner)))
        }
        StateDirStatus::Missing(path) => {
            finding(FindingLevel::Ok, format!("the state will be saved in {}", display_path(path, cleaner)))
        }
        StateDirStatus::Unusable(path, reason) => {
            let message = format!(
                "cannot save the state in {}: {}",
                display_path(path, cleaner),
                cleaner.clean(reason)
            );
            finding(FindingLevel::Warning, message)
                .hint("make it a directory that the user who runs Dynflare can write to, or set `state_dir`")
        }
    }
}

fn display_path(path: &Path, cleaner: &Cleaner) -> String {
    cleaner.clean(&path.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message as of_findings;
    use super::*;

    fn findings(
        files: &[(&str, u32)],
        notices: &[Diagnostic],
        state: &StateDirStatus,
    ) -> Vec<(FindingLevel, String)> {
        let file =
            |(path, mode): &(&str, u32)| FilePermissions { path: PathBuf::from(path), mode: Some(*mode) };
        let files: Vec<FilePermissions> = files.iter().map(file).collect();
        let facts = FileFacts {
            files: &files,
            notices,
            coverage: SecretReadState::Complete,
            state,
            read_errors: &[],
        };
        let findings = judge(&facts, &Cleaner::default());
        of_findings(findings)
    }

    fn facts_without_files<'a>(state: &'a StateDirStatus, unread: &'a [String]) -> FileFacts<'a> {
        FileFacts {
            files: &[],
            notices: &[],
            coverage: SecretReadState::Complete,
            state,
            read_errors: unread,
        }
    }

    #[test]
    fn does_not_report_success_if_some_secrets_were_not_read() {
        let files = [FilePermissions { path: PathBuf::from("/a"), mode: Some(0o100_600) }];
        let facts = FileFacts {
            files: &files,
            coverage: SecretReadState::Partial,
            ..facts_without_files(&StateDirStatus::NotConfigured, &[])
        };
        assert!(judge(&facts, &Cleaner::default()).iter().all(|one| one.level == FindingLevel::Warning));
    }

    #[test]
    fn reports_files_that_other_users_can_read_or_change() {
        let ready = StateDirStatus::Ready(PathBuf::from("/state"));
        let ready_finding = (FindingLevel::Ok, "the state is saved in /state".to_owned());
        let files_finding = (
            FindingLevel::Ok,
            "other users can neither read secrets nor change the configuration".to_owned(),
        );
        assert_eq!(
            findings(&[("/a", 0o100_644)], &[], &ready),
            [files_finding.clone(), ready_finding.clone()]
        );
        assert_eq!(findings(&[], &[], &ready), std::slice::from_ref(&ready_finding));
        let writable =
            "every user on this machine can change `/a`, and so the published addresses".to_owned();
        assert_eq!(
            findings(&[("/a", 0o100_666)], &[], &ready),
            [(FindingLevel::Warning, writable), ready_finding.clone()]
        );
        let readable = Diagnostic::new_note("every user on this machine can read the token in `/a`", None)
            .with_exposed_secret();
        let other = Diagnostic::new_note("removed spaces from the token", None);
        let found = findings(&[("/a", 0o100_644)], &[readable.clone(), other], &ready);
        assert_eq!(found, [(FindingLevel::Warning, readable.message), ready_finding]);
    }

    #[test]
    fn warns_about_an_unusable_state_directory() {
        let path = PathBuf::from("/state");
        for (state, level) in [
            (StateDirStatus::NotConfigured, FindingLevel::Warning),
            (StateDirStatus::Ready(path.clone()), FindingLevel::Ok),
            (StateDirStatus::Missing(path.clone()), FindingLevel::Ok),
            (StateDirStatus::Unusable(path, "permission denied".to_owned()), FindingLevel::Warning),
        ] {
            let found = judge(&facts_without_files(&state, &[]), &Cleaner::default());
            assert_eq!(found.len(), 1);
            assert_eq!(
                (found[0].level, found[0].hint.is_some()),
                (level, level == FindingLevel::Warning),
                "{found:?}"
            );
        }
        let unread = ["cannot read /state/memory.json".to_owned()];
        let found = judge(&facts_without_files(&StateDirStatus::NotConfigured, &unread), &Cleaner::default());
        assert_eq!(found[1].message, "cannot read /state/memory.json");
    }
}
