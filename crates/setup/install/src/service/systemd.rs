//! What only the service of systemd needs: its user, additions to a unit of a package or of the
//! user, and credentials.

use crate::generate::steps::SYSTEMD_USER;
use crate::generate::{is_hidden_from_service, quote_for_unit};
use crate::service::init_system::printed_text;
use crate::service::install::NOTE;
use dynflare_cli_common::output_file::{FileToWrite, paths_in};
use dynflare_cli_common::privileges::service_access::can_share;
use dynflare_config::{
    Installation, MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_CREDENTIALS_DIR,
    SERVICE_STATE_DIR, ServiceControl, credential_name,
};
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const UNIT: &str = "/etc/systemd/system/dynflare.service";

/// The additions by `service install`, if the unit itself belongs to a package or to the user.
const UNIT_DROP_IN: &str = "/etc/systemd/system/dynflare.service.d/service-install.conf";

/// The access to the target of a configuration that is a link.
const LINK_DROP_IN: &str = "/etc/systemd/system/dynflare.service.d/service-install-link.conf";

/// The secrets that systemd passes to the service. It comes after `zzz-lxc-service.conf`, which
/// removes all credentials.
const FILES_DROP_IN: &str =
    "/etc/systemd/system/dynflare.service.d/zzzz-service-install-files.conf";

/// Its name in version 0.2.
const EARLIER_FILES_DROP_IN: &str =
    "/etc/systemd/system/dynflare.service.d/service-install-files.conf";

/// Lets the units from [`access_units`] start with the service.
pub(super) const WANTS_ACCESS: &str =
    "[Unit]\nWants=dynflare-access.path dynflare-access.service\nAfter=dynflare-access.service\n";

/// Where packages install the unit.
pub(super) const PACKAGED_UNITS: [&str; 2] =
    ["/usr/lib/systemd/system/dynflare.service", "/lib/systemd/system/dynflare.service"];

/// Creates the user, unless it exists.
pub(super) fn create_user() -> Result<(), String> {
    let commands: [&[&str]; 2] = [
        &["systemd-sysusers", "--inline", SYSTEMD_USER],
        &[
            "useradd",
            "--system",
            "--user-group",
            "--home-dir",
            SERVICE_STATE_DIR,
            "--shell",
            "/sbin/nologin",
            "dynflare",
        ],
    ];

    let mut errors = Vec::new();
    for words in commands {
        if Installation::detect().service_user.is_some() {
            break;
        }

        // A running earlier version has a temporary user with the same name, which would count as
        // existing.
        let mut command = Command::new(words[0]);
        let ended = command
            .args(&words[1..])
            .env("SYSTEMD_NSS_DYNAMIC_BYPASS", "1")
            .stdin(Stdio::null())
            .output();
        errors.push(match ended {
            Ok(ended) => format!("{}: {}", words[0], String::from_utf8_lossy(&ended.stderr).trim()),
            Err(error) => format!("{}: {error}", words[0]),
        });
    }

    if Installation::detect().service_user.is_some() { Ok(()) } else { Err(errors.join("; ")) }
}

/// The files in which the user has added settings to the unit, such as with `systemctl edit`.
fn additions() -> impl Iterator<Item = PathBuf> {
    let own = [UNIT_DROP_IN, LINK_DROP_IN, FILES_DROP_IN, EARLIER_FILES_DROP_IN].map(PathBuf::from);
    paths_in("/etc/systemd/system/dynflare.service.d").filter(move |path| !own.contains(path))
}

/// Whether the user has added settings to the unit.
pub fn has_additions() -> bool {
    additions().next().is_some()
}

/// Whether systemd has passed a secret with this name to the running service.
fn has_copy(name: impl AsRef<Path>) -> bool {
    Path::new(SERVICE_CREDENTIALS_DIR).join(name).exists()
}

/// Whether the running service reads a copy of this secret, which it got from systemd.
pub(super) fn is_passed(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default();
    (has_copy(credential_name(path)) || has_copy(name)) && needs_credential(path)
}

/// Whether a secret only still exists in the running service, so that the next start would lack it.
pub(super) fn is_lost_at_restart(path: &Path) -> bool {
    if has_copy(credential_name(path)) {
        return !path.exists();
    }

    // Earlier versions and the user pass a secret under the name of its file.
    let name = path.file_name().unwrap_or_default();
    let is_passed_by = |file: PathBuf| {
        std::fs::read_to_string(file)
            .is_ok_and(|text| text.contains(&format!("={}", name.display())))
    };

    // A unit of the user can get it from anywhere.
    let is_own_unit = std::fs::read_to_string(UNIT).map_or(true, |unit| unit.contains(NOTE));
    is_own_unit && !path.exists() && has_copy(name) && !additions().any(is_passed_by)
}

/// The lines that the unit of a package or of the user lacks.
pub(super) fn unit_drop_in(unit: &str, program: &str) -> FileToWrite {
    let added: Vec<String> =
        additions().filter_map(|path| std::fs::read_to_string(path).ok()).collect();

    let mut lines = missing_lines(unit, &added.join("\n"), program);
    lines.push(WANTS_ACCESS.to_owned());
    drop_in(UNIT_DROP_IN, &lines)
}

/// `added` is the text of the user's drop-ins.
fn missing_lines(unit: &str, added: &str, program: &str) -> Vec<String> {
    let has_line = |text: &str, wanted: &str| text.lines().any(|line| line.trim() == wanted);
    let has_dynamic_user = |text: &str| has_line(text, "DynamicUser=yes");

    let mut lines = Vec::new();
    if !has_line(unit, &format!("ExecStart={program} run")) {
        lines.push(format!("ExecStart=\nExecStart={program} run\n"));
    }
    if has_dynamic_user(unit) || has_dynamic_user(added) {
        lines.push(format!(
            "DynamicUser=no\nUser=dynflare\nGroup=dynflare\nReadWritePaths=-{SERVICE_CONFIG_DIR}\n"
        ));
    }
    lines
}

/// The units that let the service read a secret after root has replaced it.
pub(super) fn access_units(program: &str) -> [FileToWrite; 2] {
    [
        ("dynflare-access.path", include_str!("../../../../../etc/systemd/dynflare-access.path")),
        (
            "dynflare-access.service",
            include_str!("../../../../../etc/systemd/dynflare-access.service"),
        ),
    ]
    .map(|(name, text)| {
        let text = format!("# {NOTE}\n{}", text.replace("/usr/bin/dynflare", program));
        FileToWrite::installed(Path::new(UNIT).with_file_name(name), text, 0o644)
    })
}

/// What the service and systemd have logged about its last start.
pub(super) fn log_of_last_start() -> Option<String> {
    let id = printed_text(&[
        "systemctl",
        "show",
        "--property=InvocationID",
        "--value",
        "dynflare.service",
    ])?;
    let [own, of_systemd] =
        ["_SYSTEMD_INVOCATION_ID", "INVOCATION_ID"].map(|field| format!("{field}={}", id.trim()));
    printed_text(&["journalctl", "--sync"]);
    printed_text(&["journalctl", "--quiet", "--output=cat", "--lines=50", &own, "+", &of_systemd])
}

/// Whether the last start has failed because systemd could not set up the namespaces of the
/// service. Its exit status is 226 then (systemd.exec(5)).
pub(super) fn has_namespace_failure() -> bool {
    let show = ["systemctl", "show", "--property=ExecMainStatus", "--value", "dynflare.service"];
    printed_text(&show).is_some_and(|status| status.trim() == "226")
}

/// Whether the service can only get this secret from systemd, which reads it as root when the
/// service starts.
pub(super) fn needs_credential(path: &Path) -> bool {
    let user = Installation::current().service_user;
    path.is_file()
        && path != Path::new(SERVICE_CONFIG)
        && !is_of_service(path)
        && !can_share(path, user)
}

/// Whether the service can choose what is at this path. systemd would follow its link to any file.
fn is_of_service(path: &Path) -> bool {
    // The first two may not belong to the user yet, and systemd fills the last one.
    let own_directories = [MANAGED_DIR, SERVICE_STATE_DIR, SERVICE_CREDENTIALS_DIR];
    own_directories.iter().any(|directory| path.starts_with(directory))
        || match ServiceControl::of(path) {
            ServiceControl::None => false,
            // The unit may hide a file elsewhere from the service.
            ServiceControl::Content => path.starts_with(SERVICE_CONFIG_DIR),
            ServiceControl::Target => true,
        }
}

/// The files that an earlier installation lets systemd pass.
pub(super) fn passed_files() -> BTreeSet<PathBuf> {
    let text = [EARLIER_FILES_DROP_IN, FILES_DROP_IN]
        .map(|path| std::fs::read_to_string(path).unwrap_or_default())
        .concat();
    text.lines().filter_map(credential_path).filter(|path| !is_of_service(path)).collect()
}

/// The path in a line `LoadCredential=NAME:PATH`.
fn credential_path(line: &str) -> Option<PathBuf> {
    let (_, path) = line.strip_prefix("LoadCredential=")?.split_once(':')?;
    Some(path.replace("%%", "%").into())
}

/// The lines that pass these files.
pub(super) fn files_drop_ins(passed: &BTreeSet<PathBuf>) -> Vec<FileToWrite> {
    // The second line keeps a deleted file from preventing the start. `%` starts a specifier
    // (systemd.unit(5)).
    let credential = |path: &PathBuf| {
        let name = credential_name(path);
        format!("LoadCredential={name}:{}\nSetCredential={name}:\\n\n", path.display())
            .replace('%', "%%")
    };

    let current = optional_drop_in(FILES_DROP_IN, &passed.iter().map(credential).collect_vec());
    current.into_iter().chain(optional_drop_in(EARLIER_FILES_DROP_IN, &[])).collect()
}

/// The line that lets the page save a configuration that is a link. Only root can change the link
/// itself.
pub(super) fn link_drop_in() -> Result<Option<FileToWrite>, String> {
    let config = Path::new(SERVICE_CONFIG).canonicalize().unwrap_or_default();
    if is_hidden_from_service(&config) {
        return Err(format!(
            "{SERVICE_CONFIG} is a link to {}, but the service cannot read home and temporary \
             directories; move the file",
            config.display()
        ));
    }

    let mut lines = Vec::new();
    if let Some(directory) = config.parent()
        && !directory.starts_with(SERVICE_CONFIG_DIR)
    {
        lines.push(format!(
            "ReadWritePaths={}\n",
            quote_for_unit(&format!("-{}", directory.display()))
        ));
    }
    Ok(optional_drop_in(LINK_DROP_IN, &lines))
}

/// `None` if there are no lines, and no existing file has to be emptied.
fn optional_drop_in(path: &str, lines: &[String]) -> Option<FileToWrite> {
    (!lines.is_empty() || Path::new(path).exists()).then(|| drop_in(path, lines))
}

pub(super) fn drop_in(path: &str, lines: &[String]) -> FileToWrite {
    FileToWrite::installed(path, format!("# {NOTE}\n[Service]\n{}", lines.concat()), 0o644)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_of_a_package_or_of_the_user_only_gets_what_it_lacks() {
        let additions = |unit: &str, program: &str| missing_lines(unit, "", program).concat();
        let unit = include_str!("../../../../../etc/systemd/dynflare.service");
        assert_eq!(additions(unit, "/usr/bin/dynflare"), "");
        assert_eq!(additions(unit, "/opt/dynflare"), "ExecStart=\nExecStart=/opt/dynflare run\n");
        let earlier =
            additions("ExecStart=/usr/bin/dynflare run\nDynamicUser=yes\n", "/usr/bin/dynflare");
        assert_eq!(
            earlier,
            "DynamicUser=no\nUser=dynflare\nGroup=dynflare\nReadWritePaths=-/etc/dynflare\n"
        );
        assert_eq!(missing_lines(unit, "DynamicUser=yes\n", "/usr/bin/dynflare"), [earlier]);
    }
}
