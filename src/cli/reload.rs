//! Loads the configuration of a running daemon again, within the limits that it has had since its
//! start.

use dynflare_cli_common::privileges::sandbox::SandboxPolicy;
use dynflare_config::{
    self as config, ConfigArguments, Diagnostic, Environment, SecretsToRead, Settings,
};
use dynflare_daemon::{ConfigLoadError, ConfigLoadResult};
use itertools::Itertools;
use std::fs::File;
use std::io;
use std::path::Path;

/// What a daemon cannot change while it runs.
pub(super) struct DaemonLimits {
    sandbox: Option<SandboxPolicy>,
    /// Whether it runs as root although `--user` names another user.
    has_kept_root: bool,
}

impl DaemonLimits {
    #[cfg_attr(not(unix), expect(unused_variables, reason = "only Unix has `--user`"))]
    pub(super) fn new(arguments: &crate::cli::run::Args, sandbox: Option<SandboxPolicy>) -> Self {
        #[cfg(unix)]
        let has_kept_root = arguments.user.as_ref().is_some_and(|user| user != "root")
            && dynflare_cli_common::privileges::sandbox::is_root();
        #[cfg(not(unix))]
        let has_kept_root = false;
        Self { sandbox, has_kept_root }
    }

    /// Keeps the browser from changing what root runs. Returns a note if the settings have a page.
    pub(super) fn close_page(&self, settings: &mut Settings) -> Option<String> {
        if !self.has_kept_root || settings.page_password.is_none() {
            return None;
        }

        settings.page_password = None;
        settings.general.listen.value.clear();
        Some(
            "the web UI is off, because Dynflare runs as root; remove the settings that need \
             root, and restart Dynflare"
                .to_owned(),
        )
    }
}

/// Loads the configuration with the arguments and the environment of the start.
pub(super) struct ConfigReloader {
    pub(super) environment: Environment,
    pub(super) arguments: ConfigArguments,
    pub(super) limits: DaemonLimits,
    #[cfg(feature = "setup")]
    pub(super) tasks: std::sync::Arc<dynflare_web_forms::BrowserTasks>,
}

impl ConfigReloader {
    pub(super) fn load(&self) -> ConfigLoadResult {
        let loaded = config::load(&self.environment, &self.arguments, SecretsToRead::Run);
        let (mut settings, notices) = loaded.map_err(|errors| self.reject(&errors))?;
        if settings.has_nothing_to_run() {
            return Err(self.reject(&[settings.no_records()]));
        }

        let mut notices = notices.iter().map(Diagnostic::sentence).collect_vec();
        if let Some(note) = self.limits.close_page(&mut settings) {
            notices.push(note);
        }

        let sandbox = self.limits.sandbox.as_ref();
        let missing_access =
            sandbox.and_then(|sandbox| sandbox.missing_access(&settings, &self.environment));
        let for_page =
            has_lost_config_dir(&settings).then(|| "saving changes in the web UI".to_owned());
        if let Some(purpose) = missing_access.or(for_page) {
            let reason = format!("{purpose} needs access that Dynflare only gets at its start");
            notices.push(format!("{reason}; {}", config::Installation::current().restart_hint()));
            settings.restart_reason = Some(reason);
        }
        Ok((settings, notices))
    }

    /// The daemon continues with its settings, except for the password of the page, which may have
    /// leaked.
    #[cfg_attr(
        not(feature = "setup"),
        expect(clippy::unused_self, reason = "this build has no password")
    )]
    fn reject(&self, errors: &[Diagnostic]) -> ConfigLoadError {
        #[cfg(feature = "setup")]
        self.tasks.replace_password(config::page_password(&self.environment, &self.arguments));

        let hint = if let [error] = errors { error.hint().map(str::to_owned) } else { None };
        ConfigLoadError { reason: errors.iter().map(Diagnostic::sentence).join("; "), hint }
    }
}

/// Whether the directory of the service was replaced. systemd has only made the previous one
/// writable.
fn has_lost_config_dir(settings: &Settings) -> bool {
    let directory = Path::new(config::SERVICE_CONFIG_DIR);
    let is_read_only = |error: io::Error| error.kind() == io::ErrorKind::ReadOnlyFilesystem;

    settings.page_password.is_some()
        && settings.config_file().is_some_and(|path| path.starts_with(directory))
        && config::is_service_running()
        && File::options().write(true).open(config::SERVICE_CONFIG).is_err_and(is_read_only)
}
