//! Finds other ways in which this machine runs Dynflare next to the installed service: crontabs and daemons that were
//! started by hand. They would update the same records.

use std::fs;
use std::path::{Path, PathBuf};

/// The directories with the crontabs of users, by system.
const USER_CRONTABS: [&str; 3] = ["/var/spool/cron/crontabs", "/var/spool/cron", "/etc/crontabs"];

/// The commands that update records. Without a command, names are updated, too.
const UPDATING_COMMANDS: [&str; 2] = ["run", "update"];

/// Another instance, and how to end it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct OtherInstance {
    /// Such as "the crontab of ada".
    pub(crate) name: String,
    pub(crate) hint: String,
}

impl OtherInstance {
    /// The problem, as a sentence.
    pub(crate) fn message(&self) -> String {
        format!("{} also updates records, which the service already does", self.name)
    }
}

/// The other instances that this user can see. `is_command` recognizes the names of commands.
pub(crate) fn find(is_command: fn(&str) -> bool) -> Vec<OtherInstance> {
    let mut found = Vec::new();
    for path in std::iter::once(PathBuf::from("/etc/crontab")).chain(files("/etc/cron.d")) {
        if is_crontab_with_updates(&path, is_command) {
            let name = path.display().to_string();
            found.push(OtherInstance { hint: format!("remove the line with `dynflare` in {name}"), name });
        }
    }
    for path in USER_CRONTABS.into_iter().flat_map(files) {
        if is_crontab_with_updates(&path, is_command) {
            let user = path.file_name().unwrap_or_default().to_string_lossy();
            found.push(OtherInstance {
                name: format!("the crontab of {user}"),
                hint: format!("run `sudo crontab -u {user} -e`, and remove the line with `dynflare`"),
            });
        }
    }
    found.extend(other_daemons().map(|id| OtherInstance {
        name: format!("another daemon (process {id})"),
        hint: format!("run `sudo kill {id}`, unless it is for other records"),
    }));
    found
}

fn files(directory: &str) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path());
    entries.filter(|path| path.is_file())
}

fn is_crontab_with_updates(path: &Path, is_command: fn(&str) -> bool) -> bool {
    fs::read(path).is_ok_and(|text| {
        String::from_utf8_lossy(&text).lines().any(|line| updates_records(line, is_command))
    })
}

/// Whether a line of a crontab updates records.
fn updates_records(line: &str, is_command: fn(&str) -> bool) -> bool {
    // The directories of the configuration and the state have the same name as the program.
    let is_program = |word: &str| word.rsplit('/').next() == Some("dynflare") && !Path::new(word).is_dir();
    let is_comment = line.trim_start().starts_with('#');
    let mut words = line.split_whitespace().skip_while(|word| !is_program(word));
    if is_comment || words.next().is_none() {
        return false;
    }
    words.all(|word| UPDATING_COMMANDS.contains(&word) || !is_command(word))
}

/// The process IDs of daemons in the same network that are not the service. Only systemd shows which process belongs to it.
fn other_daemons() -> impl Iterator<Item = u32> {
    let network = |id: &str| fs::read_link(format!("/proc/{id}/ns/net")).ok();
    let own_network = network("self");
    let has_systemd = Path::new("/run/systemd/system").exists();
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten().filter(move |_| has_systemd);
    processes.filter_map(move |entry| {
        let id: u32 = entry.file_name().to_str()?.parse().ok()?;
        let read = |name: &str| fs::read_to_string(entry.path().join(name)).ok();
        let is_other = is_daemon(&read("cmdline")?)
            && own_network.is_some()
            && network(&id.to_string()) == own_network
            && !read("cgroup")?.contains("/dynflare.service");
        is_other.then_some(id)
    })
}

/// Whether this is the command line of a daemon. Its words end with a null character (proc(5)).
fn is_daemon(command_line: &str) -> bool {
    let mut words = command_line.split('\0');
    let program = words.next().and_then(|program| program.rsplit('/').next());
    program == Some("dynflare") && words.any(|word| word == "run")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn recognizes_commands_that_update_records() {
        let updates_records =
            |line: &str| updates_records(line, |word| ["records", "run", "status", "update"].contains(&word));
        for line in [
            "0 * * * * CLOUDFLARE_API_TOKEN=x /usr/local/bin/dynflare home.example.org",
            "*/5 * * * * root dynflare update --quiet",
            "@reboot dynflare run",
        ] {
            assert!(updates_records(line), "{line}");
        }
        for line in [
            "# 0 * * * * dynflare home.example.org",
            "0 * * * * dynflare status --check",
            "0 * * * * dynflare --config /etc/other.toml records",
            "0 * * * * backup /dynflare.d",
            "",
        ] {
            assert!(!updates_records(line), "{line}");
        }
        let directory = std::env::temp_dir().join(format!("instances-{}/dynflare", std::process::id()));
        fs::create_dir_all(&directory).expect("the temporary directory can be written");
        assert!(!updates_records(&format!("0 3 * * * tar -cf /backup.tar {}", directory.display())));
        fs::remove_dir_all(directory.parent().expect("a parent directory")).expect("the test has created it");
        assert!(is_daemon("/usr/bin/dynflare\0run\0"));
        assert!(!is_daemon("dynflare\0status\0") && !is_daemon("grep\0dynflare\0run\0"));
    }
}
