//! What a single run may read, write and start. The kernel enforces a [`SandboxPolicy`], and `dynflare check -v` shows
//! the same one.
//!
//! The configuration and its secrets are not part of it, because they are read before. The daemon is not confined,
//! because its next configuration can name other files.

#[cfg(target_os = "linux")]
mod linux;
mod system_files;
#[cfg(not(target_os = "linux"))]
mod unsupported;

#[cfg(target_os = "linux")]
use linux as kernel;
#[cfg(not(target_os = "linux"))]
use unsupported as kernel;

use dynflare_config::{ConfigNotice, Environment, Origin, PlatformSettings, Settings};
use dynflare_engine::round::RoundMode;
use dynflare_net::atomic_file;
use dynflare_net::resource::Resource;
use std::fs;
use std::path::{Path, PathBuf};

/// Turns off core dumps, and prevents other processes of the same user from reading the memory and the environment of
/// this one. Call it before any program is started.
pub fn protect_memory() {
    // Neither call needs a privilege. If a system call filter refuses one, the program still works.
    #[cfg(unix)]
    {
        use rustix::process::{Resource::Core, Rlimit, getrlimit, setrlimit};
        setrlimit(Core, Rlimit { current: Some(0), ..getrlimit(Core) }).ok();
    }
    #[cfg(target_os = "linux")]
    rustix::process::set_dumpable_behavior(rustix::process::DumpableBehavior::NotDumpable).ok();
}

/// Confines this process for the rest of its life. Returns a note if that fails unexpectedly, or if the user has asked
/// for the sandbox and it cannot be used.
pub fn confine(settings: &Settings, environment: &Environment, mode: RoundMode) -> Option<ConfigNotice> {
    let setting = &settings.general.sandbox;
    if !setting.value {
        return None;
    }
    if let Some(directory) = settings.state_dir.value.as_deref().filter(|_| mode == RoundMode::Apply) {
        // A rule needs an existing path. An error is reported when the state is saved.
        atomic_file::make_directory(directory).ok();
    }
    let policy = SandboxPolicy::new(settings, environment, mode);
    let reason = match policy.obstacle {
        Some(_) if setting.origin == Origin::Default => return None,
        Some(obstacle) => obstacle.to_owned(),
        None => kernel::enforce(&policy.rules).err()?,
    };
    Some(ConfigNotice::new_note(format!("`sandbox` has no effect: {reason}"), None))
}

/// What a rule allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PathAccess {
    Read,
    /// Also includes reading.
    Write,
    /// Connecting to Unix sockets.
    Connect,
}

/// Allows access to a file, or to everything in a directory.
#[derive(Clone, Debug)]
pub(crate) struct PathRule {
    pub(crate) access: PathAccess,
    pub(crate) path: PathBuf,
    /// What needs it.
    pub(crate) purpose: String,
}

/// Everything on this machine that a single run with a configuration needs.
#[derive(Debug, Default)]
pub(crate) struct SandboxPolicy {
    pub(crate) rules: Vec<PathRule>,
    /// The programs, and what needs them.
    pub(crate) programs: Vec<(String, String)>,
    /// The local ports, which the sandbox does not limit.
    pub(crate) ports: Vec<u16>,
    /// Why the rules are not enforced.
    pub(crate) obstacle: Option<&'static str>,
}

impl SandboxPolicy {
    /// Only what the configuration names, without the system and the state.
    pub(crate) fn of_configuration(settings: &Settings) -> Self {
        let mut policy = Self::default();
        for file in &settings.ca_files {
            policy.allow(PathAccess::Read, &file.value, "`ca_file`");
        }
        for source in settings.all_sources() {
            policy.add(source.resources(), &format!("source {}", source.id));
        }
        for (name, account) in &settings.accounts {
            policy.add(account.local_resource(), &format!("account {name}"));
        }
        for (name, target) in &settings.notify {
            policy.add(target.resource(), &format!("notification target {name}"));
        }
        let platforms = settings.discovery.iter().flat_map(|discovery| &discovery.platforms);
        policy.add(platforms.flat_map(PlatformSettings::resources), "`[discovery]`");
        policy
    }

    pub(crate) fn new(settings: &Settings, environment: &Environment, mode: RoundMode) -> Self {
        let mut policy = Self::of_configuration(settings);
        policy.rules.extend(system_files::rules(environment));
        if let Some(directory) = &settings.state_dir.value {
            let access = if mode == RoundMode::Apply { PathAccess::Write } else { PathAccess::Read };
            for path in std::iter::once(directory.clone()).chain(linked_files(directory)) {
                policy.allow(access, &path, "state");
            }
        }
        policy.obstacle = if !settings.general.sandbox.value {
            Some("the setting `sandbox` is false")
        } else if policy.programs.is_empty() {
            kernel::obstacle(environment)
        } else {
            // Even `no_new_privs` alone would break `sudo` and `sendmail`.
            Some("the configuration names a program, which would inherit the limits")
        };
        policy
    }

    /// Whether the kernel also enforces [`PathAccess::Connect`].
    pub(crate) fn limits_sockets(&self) -> bool {
        self.obstacle.is_none() && kernel::can_limit_sockets()
    }

    fn add(&mut self, resources: impl IntoIterator<Item = Resource>, purpose: &str) {
        for resource in resources {
            match resource {
                Resource::File(path) => self.allow(PathAccess::Read, &path, purpose),
                Resource::Socket(path) => self.allow(PathAccess::Connect, &path, purpose),
                Resource::Program(program) => self.programs.push((program, purpose.to_owned())),
                Resource::Port(port) => self.ports.push(port),
                Resource::Host(_) => {}
            }
        }
    }

    fn allow(&mut self, access: PathAccess, path: &Path, purpose: &str) {
        self.rules.push(PathRule { access, path: path.to_owned(), purpose: purpose.to_owned() });
    }
}

/// The files to which the user has put links into the state directory. A confined run cannot create links, and root does
/// not follow those of another user.
fn linked_files(directory: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let links = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_symlink()));
    let links = links.map(|entry| entry.path());
    #[cfg(unix)]
    let links = links.filter(|link| atomic_file::foreign_owner(link).is_none());
    links.filter_map(|link| link.canonicalize().ok()).filter(|target| target.is_file())
}
