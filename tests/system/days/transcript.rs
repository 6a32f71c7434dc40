//! Writes what the program has done in a day, if `DYNFLARE_TEST_TRANSCRIPTS` is the path of a
//! folder. `diff -r` on the folders of two builds shows whether they behave in the same way.
//!
//! With faults of providers, two runs of the same daemon can differ. Its threads draw random
//! numbers in a varying order, and these decide the times of retries.

use super::accounts::Account;
use super::program::Installation;
use super::servers::Servers;
use super::variable;
use std::fs;
use std::path::Path;

const VARIABLE: &str = "DYNFLARE_TEST_TRANSCRIPTS";

pub(super) fn is_wanted() -> bool {
    variable(VARIABLE).is_some()
}

/// Writes the requests to the providers, the program's output, and its stored files.
pub(super) fn write_transcript(name: &str, servers: &Servers, installations: &[Installation]) {
    let Some(folder) = variable(VARIABLE) else { return };

    // Accounts work at the same time, so only the order within each of them is certain.
    let mut lines = Vec::new();
    for account in Account::ALL {
        lines.push(format!("# requests to {}", account.provider()));
        let requests = servers.requests.iter().filter(|(own, _)| *own == account);
        lines.extend(requests.map(|(_, request)| request.clone()));
    }
    lines.extend(installations.iter().map(Installation::transcript));

    fs::create_dir_all(&folder).expect("the folder for transcripts can be created");
    let file = Path::new(&folder).join(format!("{name}.txt"));
    fs::write(file, lines.join("\n")).expect("the transcript can be written");
}
