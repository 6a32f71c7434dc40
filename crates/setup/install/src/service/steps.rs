//! The completed steps of an installation, and how the user can undo them.

use crate::service::files::CreatedFiles;
use dynflare_config::{SERVICE_CONFIG, ServiceUser};
use itertools::Itertools as _;
use std::path::PathBuf;

#[derive(Debug, derive_more::Display, PartialEq, Eq)]
pub(super) enum InstallStep {
    #[display("created the user {}", ServiceUser::NAME)]
    CreatedUser,
    #[display("created {}", _0.display())]
    Created(PathBuf),
    #[display("replaced {}", _0.display())]
    Replaced(PathBuf),
    #[display("corrected the group of {}", _0.display())]
    CorrectedGroup(PathBuf),
    #[display(
        "{} the service, which also starts with the system",
        if *was_running { "restarted" } else { "started" }
    )]
    Enabled { was_running: bool },
    #[display("restarted the service")]
    Restarted,
    #[display("deleted {_0}")]
    Deleted(&'static str),
}

impl InstallStep {
    /// Whether it has only restarted the service, which every installation does.
    pub(super) fn is_restart(&self) -> bool {
        matches!(self, Self::Enabled { was_running: true } | Self::Restarted)
    }
}

/// What earlier installations have left. `service uninstall` would delete that, too.
#[derive(Clone, Copy, Debug)]
pub(super) enum EarlierFiles {
    Nothing,
    /// Configuration, secrets or state.
    Data,
    Service,
}

impl EarlierFiles {
    pub(super) fn of(created: &CreatedFiles) -> Self {
        if !created.unneeded(false).is_empty() {
            Self::Service
        } else if !created.unneeded(true).is_empty() {
            Self::Data
        } else {
            Self::Nothing
        }
    }
}

/// What was already done, and how to undo it without deleting anything that existed before.
pub(super) fn undo_instructions(done: &[InstallStep], earlier: EarlierFiles) -> String {
    if done.is_empty() {
        return "nothing was changed".to_owned();
    }

    let has_new_config = done.contains(&InstallStep::Created(SERVICE_CONFIG.into()));
    let has_changed_config =
        has_new_config || done.contains(&InstallStep::Replaced(SERVICE_CONFIG.into()));
    let advice = match earlier {
        EarlierFiles::Nothing if has_new_config => {
            "to undo this, run `sudo dynflare service uninstall --purge`"
        }
        EarlierFiles::Service if has_changed_config => {
            "correct the cause, and run `sudo dynflare service install`"
        }
        EarlierFiles::Service => {
            "to undo this, run `service install` with the previous version of the binary"
        }
        _ if has_changed_config => {
            "to remove the service and keep its configuration, run `sudo dynflare service \
             uninstall`"
        }
        _ => "to undo this, run `sudo dynflare service uninstall`",
    };
    format!("already done: {}\n{advice}", done.iter().join(", "))
}

#[cfg(test)]
mod tests {
    use super::InstallStep::{Created, Replaced};
    use super::*;

    #[test]
    fn the_advice_after_a_failure_deletes_nothing_that_existed_before() {
        assert_eq!(undo_instructions(&[], EarlierFiles::Nothing), "nothing was changed");

        for (step, earlier, end) in [
            (Created(SERVICE_CONFIG.into()), EarlierFiles::Nothing, "service uninstall --purge`"),
            (Created(SERVICE_CONFIG.into()), EarlierFiles::Data, "service uninstall`"),
            (Replaced(SERVICE_CONFIG.into()), EarlierFiles::Data, "service uninstall`"),
            (Replaced(SERVICE_CONFIG.into()), EarlierFiles::Nothing, "service uninstall`"),
            (Replaced(SERVICE_CONFIG.into()), EarlierFiles::Service, "service install`"),
            (Replaced("/b".into()), EarlierFiles::Service, "previous version of the binary"),
        ] {
            let text = undo_instructions(&[Created("/a".into()), step], earlier);
            assert!(
                text.starts_with("already done: created /a, ") && text.ends_with(end),
                "{earlier:?}: {text}"
            );
        }
    }
}
