//! Whether the reader's shell and `sudo` find this program by its name.

use crate::shell::quote_path;
use serde::{Deserialize, Serialize};
use std::path::{Path, PathBuf};

pub(super) const NAME: &str = "dynflare";

const OF_PACKAGE: &str = "/usr/bin/dynflare";
const OF_ADMINISTRATOR: &str = "/usr/local/bin/dynflare";

/// The paths at which the program is installed for all users.
pub const INSTALLED_PROGRAMS: [&str; 2] = [OF_PACKAGE, OF_ADMINISTRATOR];

/// Exists if `service install` has seen that `sudo` does not search `/usr/local/bin`. Normal users
/// and the service cannot read the settings of `sudo`.
pub const SUDO_PATH_MARKER: &str = "/usr/local/share/dynflare/sudo-needs-path";

/// The word of a command that starts this program.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProgramNames {
    /// In the reader's shell.
    pub in_shell: String,
    /// After `sudo`.
    pub after_sudo: String,
    /// The quoted path, which works everywhere.
    pub path: String,
}

impl Default for ProgramNames {
    fn default() -> Self {
        Self { in_shell: NAME.into(), after_sudo: NAME.into(), path: OF_PACKAGE.into() }
    }
}

impl ProgramNames {
    /// The names of the running program. `variable` returns the value of an environment variable.
    pub fn detect<'e>(variable: impl Fn(&str) -> Option<&'e str>) -> Self {
        let Ok(running) = std::env::current_exe() else { return Self::default() };
        if cfg!(windows) {
            return Self::on_windows(&running, variable);
        }

        let mut installed = INSTALLED_PROGRAMS.into_iter().map(PathBuf::from);
        let program = installed.find(|path| is_same_build(path, &running)).unwrap_or(running);

        let has_known_shell = crate::container::current().is_none();
        let Some(folders) = variable("PATH").filter(|_| has_known_shell) else {
            return Self { path: quote_path(&program), ..Self::default() };
        };

        let mut candidates = std::env::split_paths(folders).map(|folder| folder.join(NAME));
        let found = match candidates.find(|path| path.is_file()) {
            Some(path) if is_same_build(&path, &program) => SearchResult::ThisProgram,
            Some(_) => SearchResult::OtherProgram,
            None => SearchResult::Nothing,
        };

        let sudo = if Path::new(SUDO_PATH_MARKER).exists() {
            SudoSearch::OnlyPackages
        } else if variable("SUDO_USER").is_some() {
            SudoSearch::LikeThisProcess
        } else {
            SudoSearch::Usual
        };
        Self::choose(&program, found, sudo)
    }

    /// The service is not in the `PATH`, and a download has a longer name.
    fn on_windows<'e>(running: &Path, variable: impl Fn(&str) -> Option<&'e str>) -> Self {
        let mut path = quote_path(running);
        // PowerShell only runs a quoted path after `&`, which cmd refuses. Only cmd sets `PROMPT`.
        if path.starts_with('"') && variable("PROMPT").is_none() {
            path.insert_str(0, "& ");
        }

        let folders = variable("Path").or_else(|| variable("PATH")).unwrap_or_default();
        let mut candidates =
            std::env::split_paths(folders).map(|folder| folder.join("dynflare.exe"));
        let found = candidates.find(|candidate| candidate.is_file());
        let is_found = found.is_some_and(|found| is_same_build(&found, running));

        let name = if is_found { NAME.to_owned() } else { path.clone() };
        Self { in_shell: name.clone(), after_sudo: name, path }
    }

    fn choose(program: &Path, found: SearchResult, sudo: SudoSearch) -> Self {
        let is_installed = INSTALLED_PROGRAMS.iter().any(|path| program == Path::new(path));
        let is_found_by_shell = match found {
            SearchResult::ThisProgram => true,
            SearchResult::OtherProgram => false,
            // Cron searches fewer folders than the shell of its user.
            SearchResult::Nothing => is_installed,
        };
        let is_found_by_sudo = match sudo {
            SudoSearch::LikeThisProcess => found == SearchResult::ThisProgram,
            SudoSearch::OnlyPackages => program == Path::new(OF_PACKAGE),
            SudoSearch::Usual => is_installed,
        };

        let path = quote_path(program);
        let name = |is_found| if is_found { NAME.to_owned() } else { path.clone() };
        Self { in_shell: name(is_found_by_shell), after_sudo: name(is_found_by_sudo), path }
    }
}

/// What the name leads to in the `PATH` of this process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum SearchResult {
    ThisProgram,
    OtherProgram,
    Nothing,
}

/// Where `sudo` searches.
#[derive(Clone, Copy, Debug)]
enum SudoSearch {
    LikeThisProcess,
    OnlyPackages,
    Usual,
}

/// Recognizes links and copies by their size, because reading them would slow down every start.
fn is_same_build(one: &Path, other: &Path) -> bool {
    match (one.metadata(), other.metadata()) {
        (Ok(one), Ok(other)) => one.len() == other.len(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_path_is_only_used_where_the_name_would_not_start_this_program() {
        use SearchResult::{Nothing, OtherProgram, ThisProgram};
        use SudoSearch::{LikeThisProcess, OnlyPackages, Usual};
        let own = "/home/ada/.cargo/bin/dynflare";

        for (program, found, sudo, expected) in [
            (OF_ADMINISTRATOR, ThisProgram, Usual, [NAME, NAME]),
            (OF_ADMINISTRATOR, ThisProgram, LikeThisProcess, [NAME, NAME]),
            (OF_ADMINISTRATOR, Nothing, Usual, [NAME, NAME]),
            (OF_ADMINISTRATOR, Nothing, LikeThisProcess, [NAME, OF_ADMINISTRATOR]),
            (OF_ADMINISTRATOR, ThisProgram, OnlyPackages, [NAME, OF_ADMINISTRATOR]),
            (OF_PACKAGE, ThisProgram, OnlyPackages, [NAME, NAME]),
            (own, ThisProgram, Usual, [NAME, own]),
            (own, OtherProgram, Usual, [own, own]),
            (own, Nothing, Usual, [own, own]),
        ] {
            let names = ProgramNames::choose(Path::new(program), found, sudo);
            assert_eq!(
                [names.in_shell, names.after_sudo],
                expected,
                "{program} {found:?} {sudo:?}"
            );
        }
    }
}
