//! What a command may read, write and start. The kernel enforces a [`SandboxPolicy`], and
//! `dynflare check -v` shows the one of a single run.
//!
//! The configuration and its secrets are read before, so a single run does not need them.

#[cfg(target_os = "linux")]
mod linux;
mod system_files;
#[cfg(not(target_os = "linux"))]
mod unsupported;

#[cfg(target_os = "linux")]
use linux as kernel;
#[cfg(not(target_os = "linux"))]
use unsupported as kernel;

pub use dynflare_config::is_root;

use crate::output_file::paths_in;
use dynflare_config::{
    self as config, ConfigNotice, Environment, Origin, PlatformSettings, SERVICE_CONFIG,
    SERVICE_STATE_DIR, Settings,
};
use dynflare_net::files::atomic_file;
use dynflare_net::resource::Resource;
use dynflare_net::system::resolv_conf::RESOLV_CONF;
use std::path::{Path, PathBuf};

/// What a confined process does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SandboxUse {
    /// One check, which saves the state.
    Update,
    /// One check that changes nothing.
    Plan,
    /// A command that only reads. It may read the configuration again, and ask a daemon.
    Inspection,
    /// The same, but it saves the results of the targets if the state directory exists.
    NotificationTest,
    /// The daemon, which reloads its files after other programs have replaced them.
    Daemon,
}

/// Turns off core dumps, and prevents other processes of the same user from reading the memory and
/// the environment of this one. Call it before any program is started.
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

/// Confines this process for the rest of its life, and returns the policy that is enforced. The
/// error is a note if that fails unexpectedly, or if the user has asked for the sandbox and it
/// cannot be used.
pub fn confine(
    settings: &Settings,
    environment: &Environment,
    usage: SandboxUse,
) -> Result<Option<SandboxPolicy>, Box<ConfigNotice>> {
    let setting = &settings.general.sandbox;
    if !setting.value {
        return Ok(None);
    }
    if let Some(directory) = settings.state_dir.value.as_deref().filter(|_| usage.saves_state()) {
        // A rule needs an existing path. An error is reported when the state is saved.
        atomic_file::make_directory(directory).ok();
    }

    let policy = SandboxPolicy::new(settings, environment, usage);
    let reason = match policy.obstacle {
        Some(_) if setting.origin == Origin::Default => return Ok(None),
        Some(obstacle) => obstacle.to_owned(),
        // The thread of a library's caller may be root, and must stay unconfined.
        None => match kernel::enforce(&policy, !environment.is_for_service()) {
            Ok(()) => return Ok(Some(policy)),
            Err(reason) => reason,
        },
    };
    Err(Box::new(ConfigNotice::new_note(format!("`sandbox` has no effect: {reason}"), None)))
}

/// Whether the settings need programs, local sockets or uplinks, for which the service can have
/// rights that its user lacks.
pub fn needs_more_than_files(settings: &Settings) -> bool {
    let policy = SandboxPolicy::of_configuration(settings);
    policy.binds_sockets
        || !policy.programs.is_empty()
        || policy.rules.iter().any(|rule| rule.access == PathAccess::Connect)
}

/// Hides from this thread what systemd hides from the service: home directories, temporary files,
/// devices and processes.
#[cfg(target_os = "linux")]
pub(crate) fn confine_like_service(environment: &Environment) -> Result<(), String> {
    let mut policy = SandboxPolicy {
        rules: system_files::rules(environment),
        asks_daemon: true,
        ..SandboxPolicy::default()
    };
    for path in [
        config::SERVICE_CONFIG_DIR,
        SERVICE_CONFIG,
        "/mnt",
        "/opt",
        "/run",
        "/srv",
        "/var/lib",
        SERVICE_STATE_DIR,
    ] {
        policy.allow(PathAccess::Write, Path::new(path), "service");
        policy.allow(PathAccess::Connect, Path::new(path), "service");
    }
    if kernel::obstacle().is_some() { Ok(()) } else { kernel::enforce(&policy, false) }
}

impl SandboxUse {
    fn saves_state(self) -> bool {
        matches!(self, Self::Update | Self::Daemon)
    }
}

/// What a rule allows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

/// Everything on this machine that a command with a configuration needs.
#[derive(Debug, Default)]
pub struct SandboxPolicy {
    pub(crate) rules: Vec<PathRule>,
    /// The programs, and what needs them.
    pub(crate) programs: Vec<(String, String)>,
    /// The local ports, which the sandbox does not limit.
    pub(crate) ports: Vec<u16>,
    /// Whether an uplink needs root's privileges for sockets.
    binds_sockets: bool,
    /// Whether it may ask a daemon without a state directory, whose socket has no file.
    asks_daemon: bool,
    /// Why the rules are not enforced.
    pub(crate) obstacle: Option<&'static str>,
}

impl SandboxPolicy {
    /// Only what the configuration names, without the system and the state.
    pub(crate) fn of_configuration(settings: &Settings) -> Self {
        let mut policy = Self { binds_sockets: !settings.uplinks.is_empty(), ..Self::default() };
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
        let platforms = settings.platforms().iter().flat_map(PlatformSettings::resources);
        policy.add(platforms, "`[discovery]`");
        policy
    }

    pub(crate) fn new(settings: &Settings, environment: &Environment, usage: SandboxUse) -> Self {
        let mut policy = Self::of_configuration(settings);
        policy.asks_daemon = !matches!(usage, SandboxUse::Update | SandboxUse::Plan);
        match usage {
            SandboxUse::Update | SandboxUse::Plan => {}
            SandboxUse::Inspection | SandboxUse::NotificationTest => {
                policy.allow_inspection(settings);
            }
            SandboxUse::Daemon => policy.allow_reloads(settings, environment),
        }

        policy.rules.extend(system_files::rules(environment));
        if let Some(directory) = &settings.state_dir.value {
            let is_written = usage.saves_state() || usage == SandboxUse::NotificationTest;
            let access = if is_written { PathAccess::Write } else { PathAccess::Read };
            for path in std::iter::once(directory.clone()).chain(linked_files(directory)) {
                policy.allow(access, &path, "state");
            }
            if usage == SandboxUse::Update {
                // To ask a daemon for a check.
                policy.allow(PathAccess::Connect, directory, "state");
            }
        }

        policy.obstacle = if !settings.general.sandbox.value {
            Some("the setting `sandbox` is false")
        } else if !policy.programs.is_empty() {
            // Even `no_new_privs` alone would break `sudo` and `sendmail`.
            Some("the configuration names a program, which would inherit the limits")
        } else if usage == SandboxUse::Daemon && environment.get("NOTIFY_SOCKET").is_some() {
            Some("the service manager sets the limits of the daemon")
        } else {
            kernel::obstacle()
        };
        policy
    }

    fn allow_inspection(&mut self, settings: &Settings) {
        for path in settings.loaded_files.paths() {
            self.allow(PathAccess::Read, path, "the configuration");
        }
        for directory in
            settings.state_dir.value.as_deref().into_iter().chain([Path::new(SERVICE_STATE_DIR)])
        {
            self.allow(PathAccess::Read, directory, "state");
            self.allow(PathAccess::Connect, directory, "state");
        }
    }

    fn allow_reloads(&mut self, settings: &Settings, environment: &Environment) {
        for path in settings.loaded_files.paths() {
            self.allow(PathAccess::Read, path, "the configuration");
        }
        self.add(settings.secret_programs.iter().cloned().map(Resource::Program), "a secret");

        // The permissions of its files decide what the service can change, so its page needs no
        // restart.
        let is_service = |path: &&Path| *path == Path::new(SERVICE_CONFIG) && !is_root();
        let new_file = settings.has_lost_config().then(|| config::path_for_daemon(environment));
        if let Some(path) = settings
            .config_file()
            .or(new_file.flatten().as_deref())
            .filter(|path| settings.page_password.is_some() || is_service(path))
        {
            self.allow(PathAccess::Write, path, "saving changes in the web UI");
        }

        self.allow(PathAccess::Read, Path::new(RESOLV_CONF), "name lookups");

        // A rule for a file ends when the file is replaced. Other services also create their
        // directories in /run again.
        for rule in self.rules.clone() {
            for path in
                [std::path::absolute(&rule.path), rule.path.canonicalize()].into_iter().flatten()
            {
                let directory = path.ancestors().find(|path| path.is_dir());
                self.allow(rule.access, directory.unwrap_or(&path), &rule.purpose);
            }
            if rule.access == PathAccess::Connect {
                self.allow(PathAccess::Connect, Path::new("/run"), &rule.purpose);
            }
        }
        self.allow(PathAccess::Read, Path::new("/run"), "system");

        if let Some(directory) = &settings.state_dir.value {
            self.allow(PathAccess::Connect, directory, "state");
        }
        self.allow(PathAccess::Connect, Path::new(dynflare_report::journal::SOCKET), "the log");
        self.allow(PathAccess::Read, Path::new(config::SERVICE_ACCOUNT), "the lease");
    }

    /// What a daemon with these settings needs, and this policy denies.
    pub fn missing_access(&self, settings: &Settings, environment: &Environment) -> Option<String> {
        let needed = Self::new(settings, environment, SandboxUse::Daemon);
        let real = |rule: &PathRule| rule.path.canonicalize().ok();
        let covers = |own: &PathRule, rule: &PathRule| {
            (own.access == rule.access
                || (own.access, rule.access) == (PathAccess::Write, PathAccess::Read))
                && real(rule).is_none_or(|path| real(own).is_some_and(|own| path.starts_with(own)))
        };

        let rules =
            needed.rules.into_iter().filter(|rule| !self.rules.iter().any(|own| covers(own, rule)));
        let programs = needed.programs.into_iter().map(|(_, purpose)| purpose);
        let uplink = (needed.binds_sockets && !self.binds_sockets && is_root())
            .then(|| "an uplink".to_owned());
        programs.chain(uplink).chain(rules.map(|rule| rule.purpose)).next()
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

/// The files to which the user has put links into the state directory. A confined run cannot create
/// links, and root does not follow those of another user.
fn linked_files(directory: &Path) -> impl Iterator<Item = PathBuf> {
    let links = paths_in(directory).filter(|path| path.is_symlink());
    #[cfg(unix)]
    let links = links.filter(|link| atomic_file::foreign_owner(link).is_none());
    links.filter_map(|link| link.canonicalize().ok()).filter(|target| target.is_file())
}
