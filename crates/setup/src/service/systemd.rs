//! What only the service of systemd needs: its user, additions to a unit that is not ours, and credentials.

use super::install::NOTE;
use crate::generate::{is_hidden_from_service, quote_for_unit, steps::SYSTEMD_USER};
use dynflare_command::output_file::FileToWrite;
use dynflare_command::output_file::paths_in;
use dynflare_command::service_access::can_share;
use dynflare_config::{
    SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_CREDENTIALS_DIR, SERVICE_STATE_DIR, ServiceUser,
    credential_name,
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

/// The secrets that systemd passes to the service.
const FILES_DROP_IN: &str = "/etc/systemd/system/dynflare.service.d/service-install-files.conf";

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
    for words in commands.into_iter().take_while(|_| ServiceUser::find(ServiceUser::NAME).is_none()) {
        // A running earlier version has a temporary user with the same name, which would count as existing.
        let mut command = Command::new(words[0]);
        let ended =
            command.args(&words[1..]).env("SYSTEMD_NSS_DYNAMIC_BYPASS", "1").stdin(Stdio::null()).output();
        errors.push(match ended {
            Ok(ended) => format!("{}: {}", words[0], String::from_utf8_lossy(&ended.stderr).trim()),
            Err(error) => format!("{}: {error}", words[0]),
        });
    }
    ServiceUser::find(ServiceUser::NAME).map(drop).ok_or_else(|| errors.join("; "))
}

/// The files in which the user has added settings to the unit, such as with `systemctl edit`.
fn additions() -> impl Iterator<Item = PathBuf> {
    let is_own =
        |path: &PathBuf| [UNIT_DROP_IN, LINK_DROP_IN, FILES_DROP_IN].iter().any(|own| path == Path::new(own));
    paths_in("/etc/systemd/system/dynflare.service.d").filter(move |path| !is_own(path))
}

/// Whether there are any.
pub(super) fn has_additions() -> bool {
    additions().next().is_some()
}

/// Whether a secret only still exists in the running service, so that the next start would lack it.
pub(super) fn is_lost_at_restart(path: &Path) -> bool {
    let has_copy = |name: &Path| Path::new(SERVICE_CREDENTIALS_DIR).join(name).exists();
    if has_copy(Path::new(&credential_name(path))) {
        return !path.exists();
    }

    // Earlier versions and the user pass a secret under the name of its file.
    let name = path.file_name().unwrap_or_default();
    let is_passed_by = |file: PathBuf| {
        std::fs::read_to_string(file).is_ok_and(|text| text.contains(&format!("={}", name.display())))
    };

    // A unit of the user can get it from anywhere.
    let is_own_unit = std::fs::read_to_string(UNIT).map_or(true, |unit| unit.contains(NOTE));
    is_own_unit && !path.exists() && has_copy(Path::new(name)) && !additions().any(is_passed_by)
}

/// The lines that the unit of a package or of the user lacks.
pub(super) fn unit_drop_in(unit: &str, program: &str) -> FileToWrite {
    let has_line = |wanted: &str| unit.lines().any(|line| line.trim() == wanted);
    let mut lines = Vec::new();
    if !has_line(&format!("ExecStart={program} run")) {
        lines.push(format!("ExecStart=\nExecStart={program} run\n"));
    }
    if has_line("DynamicUser=yes") {
        lines.push(format!(
            "DynamicUser=no\nUser=dynflare\nGroup=dynflare\nReadWritePaths=-{SERVICE_CONFIG_DIR}\n"
        ));
    }
    drop_in(UNIT_DROP_IN, &lines)
}

/// Whether the service can only get this secret from systemd, which reads it as root when the service starts.
pub(super) fn needs_credential(path: &Path) -> bool {
    let user = ServiceUser::find(ServiceUser::NAME);
    let is_own =
        [SERVICE_CREDENTIALS_DIR, SERVICE_STATE_DIR].iter().any(|directory| path.starts_with(directory))
            || path.starts_with(SERVICE_CONFIG_DIR) && user.is_some_and(|user| user.owns(path));
    path.is_file() && path != Path::new(SERVICE_CONFIG) && !is_own && !can_share(path, user)
}

/// The lines for the secrets that need a credential.
pub(super) fn files_drop_in(secrets: &BTreeSet<PathBuf>) -> Option<FileToWrite> {
    // The second line keeps a deleted file from preventing the start. `%` starts a specifier (systemd.unit(5)).
    let credential = |path: &PathBuf| {
        let name = credential_name(path);
        format!("LoadCredential={name}:{}\nSetCredential={name}:\\n\n", path.display()).replace('%', "%%")
    };

    let passed = secrets.iter().filter(|path| needs_credential(path));
    optional_drop_in(FILES_DROP_IN, &passed.map(credential).collect_vec())
}

/// The line that lets the page save a configuration that is a link. Only root can change the link itself.
pub(super) fn link_drop_in() -> Result<Option<FileToWrite>, String> {
    let config = Path::new(SERVICE_CONFIG).canonicalize().unwrap_or_default();
    if is_hidden_from_service(&config) {
        return Err(format!(
            "{SERVICE_CONFIG} is a link to {}, but the service cannot read home and temporary directories; move the file",
            config.display()
        ));
    }

    let directory = config.parent().filter(|directory| !directory.starts_with(SERVICE_CONFIG_DIR));
    let line = directory.map(|directory| {
        format!("ReadWritePaths={}\n", quote_for_unit(&format!("-{}", directory.display())))
    });
    Ok(optional_drop_in(LINK_DROP_IN, line.as_slice()))
}

/// `None` if there are no lines, and never were.
fn optional_drop_in(path: &str, lines: &[String]) -> Option<FileToWrite> {
    (!lines.is_empty() || Path::new(path).exists()).then(|| drop_in(path, lines))
}

fn drop_in(path: &str, lines: &[String]) -> FileToWrite {
    FileToWrite::installed(path, format!("# {NOTE}\n[Service]\n{}", lines.concat()), 0o644)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_of_a_package_or_of_the_user_only_gets_what_it_lacks() {
        let additions = |unit: &str, program: &str| {
            let text = String::from_utf8(unit_drop_in(unit, program).content).expect("UTF-8");
            text.split_once("[Service]\n").expect("a section").1.to_owned()
        };
        let unit = include_str!("../../../../etc/systemd/dynflare.service");
        assert_eq!(additions(unit, "/usr/bin/dynflare"), "");
        assert_eq!(additions(unit, "/opt/dynflare"), "ExecStart=\nExecStart=/opt/dynflare run\n");
        let earlier = additions("ExecStart=/usr/bin/dynflare run\nDynamicUser=yes\n", "/usr/bin/dynflare");
        assert_eq!(earlier, "DynamicUser=no\nUser=dynflare\nGroup=dynflare\nReadWritePaths=-/etc/dynflare\n");
    }
}
