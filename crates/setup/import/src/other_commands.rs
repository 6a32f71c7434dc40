//! The remarks about the commands of a script that are not imported.

use crate::draft::ImportDraft;
use crate::script::{assignment, has_times, is_keyword};
use crate::shell::{self, ShellWord};
use crate::tool::mentions_dynamic_dns;
use crate::tree::NamedScalar;

fn is_proxy_assignment(word: &ShellWord) -> bool {
    assignment(word).is_some_and(|(name, _)| name.to_lowercase().ends_with("_proxy"))
}

fn may_update_records(words: &[ShellWord]) -> bool {
    let runs_any =
        |names: &[&str]| words.iter().any(|word| names.contains(&shell::base_name(&word.text)));
    if runs_any(&["nsupdate"]) {
        return true;
    }

    let is_about_dns = words.iter().any(|word| mentions_dynamic_dns(&word.text));
    is_about_dns && (has_times(words) || runs_any(&["curl", "wget", "run"]))
}

impl ImportDraft {
    /// Reports a command that is not imported. Assignments only have an effect where their
    /// variables are used.
    pub(crate) fn report_command(&mut self, words: &[ShellWord]) {
        let label = NamedScalar::new("command", words[0].place, "");
        let only_assigns = words.iter().all(|word| assignment(word).is_some() || is_keyword(word));

        if words.iter().any(is_proxy_assignment) {
            let reason =
                "with this proxy, the address may differ from the one that Dynflare detects";
            self.report_lost(&label, reason);
        } else if only_assigns {
            // The commands that use these variables have their values.
        } else if may_update_records(words) {
            let reason = "this command may update records, but it cannot be imported; if it starts \
                          a script, import that";
            self.report_lost(&label, reason);
        } else {
            self.report_ignored(&label, "Dynflare does not run this command");
        }
    }
}
