//! Finds other ways in which this machine runs Dynflare next to the installed service: crontabs and daemons that were
//! started by hand. They would update the same records.

use dynflare_command::output_file::paths_in;
use dynflare_config::ConfigEditor;
use dynflare_config::SERVICE_CONFIG;
use dynflare_config::record::full_name;
use dynflare_core::name::DomainName;
use std::fs;
use std::path::{Path, PathBuf};

/// The directories with the crontabs of users, by system.
const USER_CRONTABS: [&str; 3] = ["/var/spool/cron/crontabs", "/var/spool/cron", "/etc/crontabs"];

/// The commands that update records. Without a command, names are updated, too.
const UPDATING_COMMANDS: [&str; 2] = ["run", "update"];

/// Another instance, and how to end it.
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
pub struct OtherInstance {
    /// Such as "the crontab of ada".
    pub(crate) name: String,
    /// How to end it.
    pub(crate) removal: String,
    /// The names on its command line that the service does not update.
    own_names: Vec<String>,
}

impl OtherInstance {
    /// The problem, as a sentence.
    pub fn message(&self) -> String {
        if self.own_names.is_empty() {
            return format!("{} also updates records, which the service already does", self.name);
        }
        format!("{} updates {}, which the service does not", self.name, self.own_names.join(", "))
    }

    /// What to do, so that only the service updates records and no name is lost.
    pub fn hint(&self) -> String {
        if self.own_names.is_empty() {
            return self.removal.clone();
        }
        format!(
            "to move this to the service, run `sudo dynflare add {}`; then {}",
            self.own_names.join(" "),
            self.removal
        )
    }
}

/// The names in a configuration.
pub(crate) fn names_in(file: &ConfigEditor) -> Vec<String> {
    file.records().iter().map(|record| full_name(record)).collect()
}

/// The names that the service updates.
pub fn service_names() -> Vec<String> {
    names_in_file(SERVICE_CONFIG)
}

fn names_in_file(path: &str) -> Vec<String> {
    let file = fs::read_to_string(path).ok().and_then(|text| ConfigEditor::parse(&text));
    names_in(&file.unwrap_or_default())
}

/// The other instances that this user can see. `command_names` are those of all commands.
pub(crate) fn find(command_names: &[String], service_names: &[String]) -> Vec<OtherInstance> {
    let system_crontabs =
        std::iter::once(PathBuf::from("/etc/crontab")).chain(files("/etc/cron.d")).map(|path| {
            let name = path.display().to_string();
            (format!("remove the line with `dynflare` in {name}"), name, path)
        });
    let user_crontabs = USER_CRONTABS.into_iter().flat_map(files).map(|path| {
        let user = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let removal = format!("run `sudo crontab -u {user} -e`, and remove the line with `dynflare`");
        (removal, format!("the crontab of {user}"), path)
    });
    let crontabs = system_crontabs.chain(user_crontabs).filter_map(|(removal, name, path)| {
        let text = String::from_utf8_lossy(&fs::read(path).ok()?).into_owned();
        let lines: Vec<&str> = text.lines().filter(|line| updates_records(line, command_names)).collect();
        let names = lines.iter().flat_map(|line| names_in_line(line));
        let own_names = names.filter(|name| !service_names.contains(name)).collect();
        (!lines.is_empty()).then_some(OtherInstance { name, removal, own_names })
    });
    let daemons = other_daemons().map(|id| OtherInstance {
        name: format!("another daemon (process {id})"),
        removal: format!("run `sudo kill {id}`, unless it is for other records"),
        own_names: Vec::new(),
    });
    crontabs.chain(daemons).collect()
}

/// The names that a line of a crontab updates: its arguments, and those in `RECORDS` and in the file of `--config`.
fn names_in_line(line: &str) -> Vec<String> {
    let words: Vec<&str> = line.split_whitespace().map(|word| word.trim_matches(['"', '\''])).collect();
    let mut names = Vec::new();
    for pair in words.windows(2) {
        let word = pair[1].strip_prefix("RECORDS=").unwrap_or(pair[1]).trim_matches(['"', '\'']);
        if matches!(pair[0], "--config" | "-c") {
            names.extend(names_in_file(word));
        } else if !pair[0].starts_with("--") || matches!(pair[0], "--record" | "--quiet" | "--json") {
            let is_name = |name: &String| name.contains('.') && DomainName::parse(name).is_ok();
            names.extend(
                word.split(',').filter(|_| pair[0] != ">" && pair[0] != ">>").map(full_name).filter(is_name),
            );
        }
    }
    // The names become part of a command, and any user can write a crontab.
    names.retain(|name| DomainName::parse(name).is_ok());
    names
}

fn files(directory: &str) -> impl Iterator<Item = PathBuf> {
    paths_in(directory).filter(|path| path.is_file())
}

/// Whether a line of a crontab updates records.
fn updates_records(line: &str, command_names: &[String]) -> bool {
    // The directories of the configuration and the state have the same name as the program.
    let is_program = |word: &str| word.rsplit('/').next() == Some("dynflare") && !Path::new(word).is_dir();
    let is_comment = line.trim_start().starts_with('#');
    let mut words = line.split_whitespace().skip_while(|word| !is_program(word));
    if is_comment || words.next().is_none() {
        return false;
    }

    let is_command = |word: &str| command_names.iter().any(|name| name == word);
    words.all(|word| UPDATING_COMMANDS.contains(&word) || !is_command(word))
}

/// The process IDs of daemons in the same network that are not the service. Only systemd shows which process belongs to it.
fn other_daemons() -> impl Iterator<Item = u32> {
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

/// Identifies the network namespace of a process. Only root can read the link `ns/net` of a daemon, which protects its
/// memory, but the files in `net` also differ between namespaces.
fn network(process: &str) -> Option<u64> {
    let metadata = fs::metadata(format!("/proc/{process}/net/dev")).ok();
    #[cfg(unix)]
    return metadata.as_ref().map(std::os::unix::fs::MetadataExt::ino);
    #[cfg(not(unix))]
    metadata.and(None)
}

/// Whether the systemd service runs a program whose file was replaced. Only root can see this.
pub(crate) fn runs_replaced_program() -> bool {
    let processes =
        fs::read_to_string("/sys/fs/cgroup/system.slice/dynflare.service/cgroup.procs").unwrap_or_default();
    let mut programs = processes.lines().filter_map(|id| fs::read_link(format!("/proc/{id}/exe")).ok());
    programs.any(|program| program.to_string_lossy().ends_with("/dynflare (deleted)"))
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
    fn finds_the_names_in_a_line() {
        let line = "*/5 * * * * A=~/b.c RECORDS=a.org,cf:b.org:A:c /opt/d.e/dynflare --state-dir f.g 'h.org?ttl=60' > i.log";
        assert_eq!(names_in_line(line), ["a.org", "c.b.org", "h.org"]);
    }

    #[test]
    fn recognizes_commands_that_update_records() {
        let command_names = ["records", "run", "status", "update"].map(str::to_owned);
        let updates_records = |line: &str| updates_records(line, &command_names);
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
        let parent = tempfile::tempdir().expect("a temporary folder");
        let directory = parent.path().join("dynflare");
        fs::create_dir_all(&directory).expect("the temporary directory can be written");
        assert!(!updates_records(&format!("0 3 * * * tar -cf /backup.tar {}", directory.display())));
        assert!(is_daemon("/usr/bin/dynflare\0run\0"));
        assert!(!is_daemon("dynflare\0status\0") && !is_daemon("grep\0dynflare\0run\0"));
    }
}
