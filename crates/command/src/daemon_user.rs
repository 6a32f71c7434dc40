//! `dynflare run --user NAME`: gives up root if the configuration works without it.
//!
//! The init scripts in `etc` use this, because only Dynflare knows what a configuration needs. The process
//! starts itself again as the user. That user may read the secrets in `/etc/dynflare`, so that a reload works, but
//! cannot change them or the configuration.

use crate::exit::Exit;
use crate::output::Output;
use crate::sandbox::{PathAccess, SandboxPolicy};
use dynflare_config::{
    self as config, ConfigArguments, Environment, SERVICE_STATE_DIR, SecretsToRead, Settings,
};
use dynflare_net::atomic_file;
use dynflare_net::program::error_text;
use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, lchown};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The only directory whose files are shared with the user.
const CONFIG_DIR: &str = "/etc/dynflare";

/// The permission bits of one class of users.
const READ: u32 = 0o4;
const WRITE: u32 = 0o2;
const EXECUTE: u32 = 0o1;

/// Only root can listen on lower ports.
const FIRST_UNPRIVILEGED_PORT: u16 = 1024;

/// Continues as this user, with the same arguments. Returns `None` if the daemon must start as it is, after a note with
/// the reason.
pub fn switch_user(
    name: &str,
    arguments: &ConfigArguments,
    environment: &Environment,
    output: &Output,
) -> Option<Exit> {
    let (user, current) = (User::find(name), rustix::process::geteuid());
    if user.is_some_and(|user| user.id == current.as_raw()) {
        return None;
    }
    // The daemon reports the errors of the configuration.
    let (settings, _) = config::load(environment, arguments, SecretsToRead::Run).ok()?;
    let prepared = match user {
        None => Err("/etc/passwd does not contain this user".to_owned()),
        Some(_) if !current.is_root() => Err("only root can change the user".to_owned()),
        Some(user) => user.prepare(&settings).map(|program| (user, program)),
    };
    match prepared {
        Ok((user, program)) => {
            let mut command = Command::new(program);
            command.args(std::env::args_os().skip(1)).env("USER", name).uid(user.id).gid(user.group);
            let cause = error_text(&command.exec());
            Some(output.fail(&format!("error: cannot run as {name}\n  cause: {cause}"), Exit::Failed))
        }
        Err(reason) => {
            output.error(&format!("note: the daemon does not run as the user {name}: {reason}"));
            None
        }
    }
}

/// Why only root can use these settings, whatever the permissions of their files.
fn need_for_root(settings: &Settings, policy: &SandboxPolicy) -> Option<&'static str> {
    let mut bindings = settings.uplinks.values().map(|uplink| uplink.binding);
    let mut ports =
        settings.page_addresses().into_iter().map(|address| address.port()).chain(policy.ports.clone());
    Some(if settings.has_nothing_to_run() || settings.page_password.is_some() {
        "only root can save changes in the browser"
    } else if !policy.programs.is_empty() || !settings.secret_programs.is_empty() {
        "the configuration names a program, which may need root"
    } else if policy.rules.iter().any(|rule| rule.access == PathAccess::Connect) {
        "`[discovery]` uses a socket, which may need root"
    } else if bindings.any(|binding| binding.mark.is_some() || (binding.device.is_some() && is_old_kernel()))
    {
        "only root can use the `mark` of an uplink, or its `interface` before Linux 5.7"
    } else if ports.any(|port| (1..FIRST_UNPRIVILEGED_PORT).contains(&port)) {
        "only root can listen on a port below 1024"
    } else {
        return None;
    })
}

/// Whether binding a socket to an interface needs a privilege.
fn is_old_kernel() -> bool {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
    release.split('.').map_while(|number| number.parse::<u32>().ok()).lt([5, 7])
}

#[derive(Clone, Copy)]
struct User {
    id: u32,
    group: u32,
}

impl User {
    /// Finds a user in `/etc/passwd` (passwd(5)).
    fn find(name: &str) -> Option<Self> {
        let users = fs::read_to_string("/etc/passwd").ok()?;
        let fields = users.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))?;
        let mut numbers = fields.split(':').skip(1).map(str::parse);
        Some(Self { id: numbers.next()?.ok()?, group: numbers.next()?.ok()? })
    }

    /// Gives the user access to the secrets and the state, and returns the path of this program. The error says why the
    /// daemon needs root.
    fn prepare(self, settings: &Settings) -> Result<PathBuf, String> {
        let policy = SandboxPolicy::of_configuration(settings);
        if let Some(reason) = need_for_root(settings, &policy) {
            return Err(reason.to_owned());
        }
        let program = std::env::current_exe().map_err(|error| error_text(&error))?;
        let files = settings.loaded_files.paths().chain(policy.rules.iter().map(|rule| &rule.path));
        let state = settings.state_dir.value.iter().map(|directory| (directory, READ | WRITE | EXECUTE));
        for (path, rights) in files.map(|file| (file, READ)).chain([(&program, EXECUTE)]).chain(state) {
            self.grant(path, rights)
                .map_err(|error| format!("{}: {}", path.display(), error_text(&error)))?;
        }
        Ok(program)
    }

    /// Fails unless the user has these rights, or can get them because the path belongs to Dynflare.
    fn grant(self, path: &Path, rights: u32) -> io::Result<()> {
        if path == Path::new(SERVICE_STATE_DIR) {
            self.take_over(path)?;
        }
        let (written, real) = (std::path::absolute(path)?, path.canonicalize()?);
        let directories = written.ancestors().skip(1).chain(real.ancestors().skip(1));
        for (path, rights) in directories.map(|directory| (directory, EXECUTE)).chain([(&*real, rights)]) {
            let metadata = fs::metadata(path)?;
            if self.rights(&metadata) & rights == rights {
                continue;
            }
            let is_shareable =
                metadata.uid() == 0 && [0, self.group].contains(&metadata.gid()) && rights & WRITE == 0;
            if !is_shareable || !path.canonicalize()?.starts_with(CONFIG_DIR) {
                return Err(io::ErrorKind::PermissionDenied.into());
            }
            fs::set_permissions(
                path,
                Permissions::from_mode(metadata.mode() & 0o707 | (READ | rights) << 3),
            )?;
            chown(path, None, Some(self.group))?;
        }
        Ok(())
    }

    /// Becomes the owner of the state that the service has saved as root. The directory changes last and only once, so
    /// the user cannot have put anything into it.
    fn take_over(self, directory: &Path) -> io::Result<()> {
        atomic_file::make_directory(directory)?;
        if fs::metadata(directory)?.uid() == 0 {
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                // Root can follow a link to places that the user cannot reach.
                if entry.file_type()?.is_symlink() {
                    self.grant(&entry.path(), READ | WRITE)?;
                } else if !entry.file_type()?.is_dir() {
                    lchown(entry.path(), Some(self.id), Some(self.group))?;
                }
            }
            chown(directory, Some(self.id), Some(self.group))?;
        }
        Ok(())
    }

    /// The permission bits that apply to the user, in the lowest three bits.
    fn rights(self, metadata: &Metadata) -> u32 {
        match (metadata.uid() == self.id, metadata.gid() == self.group) {
            (true, _) => metadata.mode() >> 6,
            (false, true) => metadata.mode() >> 3,
            (false, false) => metadata.mode(),
        }
    }
}
