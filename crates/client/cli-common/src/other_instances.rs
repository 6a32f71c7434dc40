//! Finds other ways in which this machine runs Dynflare next to the installed service: crontabs and
//! daemons that were started by hand. They would update the same records.

use crate::output_file::paths_in;
use dynflare_config::ConfigEditor;
use dynflare_config::SERVICE_CONFIG;
use dynflare_config::record::full_name;
use dynflare_core::name::DomainName;
use dynflare_messages::shell::quote;
use itertools::Itertools;
use std::fs;
use std::path::{Path, PathBuf};

/// The clients that distributions install as a service, with the paths of their configuration.
const OTHER_CLIENTS: [(&str, &[&str]); 2] = [
    ("ddclient", &["/etc/ddclient.conf", "/etc/ddclient/ddclient.conf"]),
    ("inadyn", &["/etc/inadyn.conf"]),
];

/// The links to the services that systemd starts.
const ENABLED_UNITS: &str = "/etc/systemd/system/multi-user.target.wants";

/// The directories with the crontabs of users, by system.
const USER_CRONTABS: [&str; 3] = ["/var/spool/cron/crontabs", "/var/spool/cron", "/etc/crontabs"];

/// The commands that update records. Without a command, names are updated, too.
const UPDATING_COMMANDS: [&str; 2] = ["run", "update"];

/// Another instance, and how to end it.
#[derive(Debug, serde::Deserialize, serde::Serialize)]
pub struct OtherInstance {
    /// Such as "the crontab of ada".
    pub name: String,
    /// How to end it.
    pub removal: String,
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
            "to let the service take over, run `sudo dynflare add {}`; then {}",
            self.own_names.iter().map(|name| quote(name)).join(" "),
            self.removal
        )
    }
}

/// The names in a configuration.
pub fn names_in(file: &ConfigEditor) -> Vec<String> {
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
pub fn find(command_names: &[String], service_names: &[String]) -> Vec<OtherInstance> {
    let mut instances = Vec::new();

    for path in std::iter::once(PathBuf::from("/etc/crontab")).chain(files("/etc/cron.d")) {
        let Some(own_names) = own_names_in_crontab(&path, command_names, service_names) else {
            continue;
        };
        let name = path.display().to_string();
        let removal = format!("remove the line with `dynflare` in {name}");
        instances.push(OtherInstance { name, removal, own_names });
    }

    for path in USER_CRONTABS.into_iter().flat_map(files) {
        let Some(own_names) = own_names_in_crontab(&path, command_names, service_names) else {
            continue;
        };
        let user = path.file_name().unwrap_or_default().to_string_lossy();
        let removal =
            format!("run `sudo crontab -u {user} -e`, and remove the line with `dynflare`");
        instances.push(OtherInstance {
            name: format!("the crontab of {user}"),
            removal,
            own_names,
        });
    }

    for (client, configs) in OTHER_CLIENTS {
        let is_enabled =
            Path::new(ENABLED_UNITS).join(format!("{client}.service")).symlink_metadata().is_ok();
        let has_same_name = |config: &&str| {
            names_any(&fs::read_to_string(config).unwrap_or_default(), service_names)
        };
        if is_enabled && configs.iter().any(has_same_name) {
            let removal = format!(
                "run `sudo systemctl disable --now {client}`, unless you need it for other \
                 hostnames"
            );
            instances.push(OtherInstance {
                name: format!("the service {client}"),
                removal,
                own_names: Vec::new(),
            });
        }
    }

    for id in other_daemons() {
        instances.push(OtherInstance {
            name: format!("another daemon (process {id})"),
            removal: format!("run `sudo kill {id}`, unless it is for other records"),
            own_names: Vec::new(),
        });
    }
    instances
}

/// Whether the configuration of another client contains one of these names outside of comments.
fn names_any(config: &str, names: &[String]) -> bool {
    let lines = config.lines().filter(|line| !line.trim_start().starts_with('#'));
    let is_separator =
        |character: char| !character.is_alphanumeric() && !".-_*".contains(character);
    lines
        .flat_map(|line| line.split(is_separator))
        .any(|word| names.iter().any(|name| name == word))
}

/// The names that a crontab updates, and the service does not. `None` if it updates no records, or
/// cannot be read.
fn own_names_in_crontab(
    path: &Path,
    command_names: &[String],
    service_names: &[String],
) -> Option<Vec<String>> {
    let text = String::from_utf8_lossy(&fs::read(path).ok()?).into_owned();
    let lines = text.lines().filter(|line| updates_records(line, command_names)).collect_vec();
    if lines.is_empty() {
        return None;
    }

    let names = lines.into_iter().flat_map(names_in_line);
    Some(names.filter(|name| !service_names.contains(name)).collect())
}

/// The names that a line of a crontab updates: its arguments, and those in `RECORDS` and in the
/// file of `--config`.
fn names_in_line(line: &str) -> Vec<String> {
    let words = line.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
    let mut names = Vec::new();
    for (previous, word) in words.tuple_windows() {
        let word = word.strip_prefix("RECORDS=").unwrap_or(word).trim_matches(['"', '\'']);

        if matches!(previous, "--config" | "-c") {
            names.extend(names_in_file(word));
        } else if can_precede_names(previous) {
            names.extend(word.split(',').map(full_name).filter(|name| name.contains('.')));
        }
    }

    // The names become part of a command, and any user can write a crontab.
    names.retain(|name| DomainName::parse(name).is_ok());
    names
}

/// Whether the next word can contain names, unlike the target of a redirection or the value of most
/// options.
fn can_precede_names(word: &str) -> bool {
    match word {
        ">" | ">>" => false,
        "--record" | "--quiet" | "--json" => true,
        _ => !word.starts_with("--"),
    }
}

fn files(directory: &str) -> impl Iterator<Item = PathBuf> {
    paths_in(directory).filter(|path| path.is_file())
}

/// Whether a line of a crontab updates records.
fn updates_records(line: &str, command_names: &[String]) -> bool {
    // The directories of the configuration and the state have the same name as the program.
    let is_program =
        |word: &str| word.rsplit('/').next() == Some("dynflare") && !Path::new(word).is_dir();
    let is_comment = line.trim_start().starts_with('#');
    let mut words = line.split_whitespace().skip_while(|word| !is_program(word));
    if is_comment || words.next().is_none() {
        return false;
    }

    let is_command = |word: &str| command_names.iter().any(|name| name == word);
    words.all(|word| UPDATING_COMMANDS.contains(&word) || !is_command(word))
}

/// The process IDs of daemons in the same network that are not the service. Only systemd shows
/// which process belongs to it.
fn other_daemons() -> Vec<u32> {
    let Some(own_network) = network("self") else { return Vec::new() };
    if !Path::new("/run/systemd/system").exists() {
        return Vec::new();
    }

    paths_in("/proc").filter_map(|directory| other_daemon_id(&directory, own_network)).collect()
}

/// The ID of the process with this directory in `/proc`, if it is such a daemon.
fn other_daemon_id(directory: &Path, own_network: u64) -> Option<u32> {
    let id: u32 = directory.file_name()?.to_str()?.parse().ok()?;
    let read = |name: &str| fs::read_to_string(directory.join(name)).ok();

    let is_other = is_daemon(&read("cmdline")?)
        && network(&id.to_string()) == Some(own_network)
        && !read("cgroup")?.contains("/dynflare.service");
    is_other.then_some(id)
}

/// Identifies the network namespace of a process. Only root can read the link `ns/net` of a daemon,
/// which protects its memory, but the files in `net` also differ between namespaces.
fn network(process: &str) -> Option<u64> {
    let metadata = fs::metadata(format!("/proc/{process}/net/dev")).ok();
    cfg_select! {
        unix => metadata.as_ref().map(std::os::unix::fs::MetadataExt::ino),
        _ => metadata.and(None),
    }
}

/// Whether the systemd service runs a program whose file was replaced. Only root can see this.
pub fn runs_replaced_program() -> bool {
    let processes = fs::read_to_string("/sys/fs/cgroup/system.slice/dynflare.service/cgroup.procs")
        .unwrap_or_default();
    let mut programs =
        processes.lines().filter_map(|id| fs::read_link(format!("/proc/{id}/exe")).ok());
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
        let line = "*/5 * * * * A=~/b.c RECORDS=a.org,cf:b.org:A:c /opt/d.e/dynflare --state-dir \
                    f.g 'h.org?ttl=60' > i.log";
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
        assert!(!updates_records(&format!(
            "0 3 * * * tar -cf /backup.tar {}",
            directory.display()
        )));
        assert!(is_daemon("/usr/bin/dynflare\0run\0"));
        assert!(!is_daemon("dynflare\0status\0") && !is_daemon("grep\0dynflare\0run\0"));
    }
}
