//! Judges the files: whether other users can read or change them, and whether the state can be
//! saved.

use crate::findings::Finding;
use crate::findings::FindingSubject::Files;
use dynflare_config::Diagnostic;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::shell::chmod_command;
use dynflare_messages::step::setting_name;
use std::path::{Path, PathBuf};

/// The findings about the configuration files, each with its permissions if the system has any, and
/// about the notices from reading them. Unless `has_all_secrets`, some were not read, so their
/// permissions are not known.
pub fn judge_permissions(
    files: &[(PathBuf, Option<u32>)],
    notices: &[Diagnostic],
    has_all_secrets: bool,
    cleaner: &Cleaner,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    for notice in notices.iter().filter(|notice| notice.exposes_secret) {
        let hint = notice.hint().unwrap_or("make it readable only for the user that runs Dynflare");
        findings.push(
            Finding::warning(Files, cleaner.clean(notice.message())).hint(cleaner.clean(hint)),
        );
    }

    for (path, mode) in files {
        let can_others_write = mode.is_some_and(|mode| mode & 0o002 != 0);
        if !can_others_write {
            continue;
        }

        let hint = cleaner.clean(&format!("run {}", chmod_command("o-w", path)));
        let path = cleaner.clean(&path.display().to_string());
        let message = format!(
            "every user on this machine can change `{path}`, and could redirect your hostnames"
        );
        findings.push(Finding::warning(Files, message).hint(hint));
    }

    if findings.is_empty() && !files.is_empty() && has_all_secrets {
        findings.push(Finding::ok(
            Files,
            "other users can neither read secrets nor change the configuration",
        ));
    }
    findings
}

/// The finding if no state directory is set.
pub fn describe_unset_state_dir() -> Finding {
    let message = "no state directory is set, so Dynflare remembers nothing between runs";
    Finding::warning(Files, message).hint("set `state_dir` or the environment variable HOME")
}

/// The finding about the state directory. The error in `exists` is why it cannot be used.
pub fn judge_state_dir(path: &Path, exists: Result<bool, String>, cleaner: &Cleaner) -> Finding {
    let path = cleaner.clean(&path.display().to_string());
    match exists {
        Ok(true) => Finding::ok(Files, format!("the state directory is {path}")),
        Ok(false) => Finding::ok(Files, format!("the state directory will be created at {path}")),
        Err(reason) => Finding::warning(
            Files,
            format!("cannot write to the state directory {path}: {}", cleaner.clean(&reason)),
        )
        .hint(format!(
            "make it a directory that the user who runs Dynflare can write to, or set {}",
            setting_name("state_dir")
        )),
    }
}

/// The finding if saved state cannot be read for this reason.
pub fn judge_read_error(reason: &str, cleaner: &Cleaner) -> Finding {
    Finding::warning(Files, cleaner.clean(reason)).hint(
        "check the file and its owner; without it, Dynflare does not know what earlier runs did",
    )
}

#[cfg(test)]
mod tests {
    use super::super::tests::level_and_message;
    use super::*;
    use dynflare_messages::problem::ProblemLevel;

    fn findings(mode: u32, notices: &[Diagnostic]) -> Vec<(ProblemLevel, String)> {
        level_and_message(judge_permissions(
            &[("/a".into(), Some(mode))],
            notices,
            true,
            &Cleaner::default(),
        ))
    }

    #[test]
    fn does_not_report_success_without_files_or_if_some_secrets_were_not_read() {
        assert_eq!(
            judge_permissions(&[("/a".into(), Some(0o100_600))], &[], false, &Cleaner::default()),
            []
        );
        assert_eq!(judge_permissions(&[], &[], true, &Cleaner::default()), []);
    }

    #[test]
    fn reports_files_that_other_users_can_read_or_change() {
        let safe = "other users can neither read secrets nor change the configuration";
        assert_eq!(findings(0o100_644, &[]), [(ProblemLevel::Ok, safe.to_owned())]);
        let writable =
            "every user on this machine can change `/a`, and could redirect your hostnames";
        assert_eq!(findings(0o100_666, &[]), [(ProblemLevel::Warning, writable.to_owned())]);
        let readable =
            Diagnostic::new_note("every user on this machine can read the token in `/a`", None)
                .with_exposed_secret();
        let other = Diagnostic::new_note("removed spaces from the token", None);
        assert_eq!(
            findings(0o100_644, &[readable.clone(), other]),
            [(ProblemLevel::Warning, readable.message().to_owned())]
        );
    }

    #[test]
    fn warns_about_an_unusable_state_directory() {
        let judge = |status: Option<_>| match status {
            Some(exists) => judge_state_dir(Path::new("/state"), exists, &Cleaner::default()),
            None => describe_unset_state_dir(),
        };
        assert_eq!(judge(Some(Ok(true))).message(), "the state directory is /state");
        for (status, level) in [
            (None, ProblemLevel::Warning),
            (Some(Ok(true)), ProblemLevel::Ok),
            (Some(Ok(false)), ProblemLevel::Ok),
            (Some(Err("permission denied".to_owned())), ProblemLevel::Warning),
        ] {
            let found = judge(status);
            assert_eq!(
                (found.problem.level, found.problem.explanation.hint.is_some()),
                (level, level == ProblemLevel::Warning),
                "{found:?}"
            );
        }
        let reason = "cannot read /state/memory.json";
        assert_eq!(judge_read_error(reason, &Cleaner::default()).message(), reason);
    }
}
