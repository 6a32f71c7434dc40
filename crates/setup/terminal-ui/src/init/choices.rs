//! What the user has chosen in the setup.

use dynflare_edit::prepared::PreparedEdit;
use dynflare_install::generate::DeploymentKind;
use dynflare_install::service;
use dynflare_net::text::suggest::nearest;

/// The last line of every error message.
pub(super) const NOTHING_WRITTEN: &str = "nothing was written";

/// All answers.
pub(super) struct SetupChoices {
    pub(super) edit: PreparedEdit,
    pub(super) start: StartMethod,
    /// Whether existing files are replaced.
    pub(super) overwrites: bool,
}

/// How Dynflare is started after the setup. It is displayed as the answer that chooses it.
#[derive(Clone, Copy, Debug, derive_more::Display)]
pub(crate) enum StartMethod {
    /// As a service of this init system, which the setup installs.
    #[display("{_0}")]
    Service(DeploymentKind),
    /// With the files of this kind of `dynflare generate`.
    #[display("{_0}")]
    Files(DeploymentKind),
    /// By the user.
    #[display("none")]
    Manual,
}

impl StartMethod {
    /// The choices on this machine, with the default first. Other init systems are left out, but
    /// are valid answers.
    pub(super) fn offered() -> Vec<Self> {
        use DeploymentKind::{Compose, Cron, Kubernetes};
        let own = service::init_system_kind();
        let others = if own.is_some() { &[Compose, Cron, Kubernetes] } else { DeploymentKind::ALL };
        let others = others.iter().copied().filter(|kind| cfg!(unix) || *kind != Cron);
        let others = others.map(Self::Files);
        own.map(Self::Service).into_iter().chain([Self::Manual]).chain(others).collect()
    }

    /// Reads the argument `--generate`, which only creates files.
    pub(super) fn parse_files(text: &str) -> Result<Self, String> {
        let word = text.trim().to_lowercase();
        let kinds = DeploymentKind::NAMES;
        if matches!(word.as_str(), "" | "none" | "no" | "nothing") {
            return Ok(Self::Manual);
        }
        word.parse().map(Self::Files).map_err(|_| match nearest(&word, kinds.iter().copied()) {
            Some(similar) => {
                format!("there are no service files for `{text}`; did you mean `{similar}`?")
            }
            None => format!("expected one of {}, none, found `{text}`", kinds.join(", ")),
        })
    }

    /// Reads an answer. The init system of this machine gets a service, not only its files.
    pub(super) fn parse_answer(text: &str) -> Result<Self, String> {
        Ok(match Self::parse_files(text)? {
            Self::Files(kind) if service::init_system_kind() == Some(kind) => Self::Service(kind),
            other => other,
        })
    }

    pub(super) fn description(self) -> &'static str {
        use DeploymentKind::{Compose, Cron, Kubernetes, Launchd, Openrc, Procd, Systemd, Windows};

        match self {
            Self::Service(_) => "as a system service, which starts now and at every boot",
            Self::Manual => "not now; you run Dynflare yourself",
            Self::Files(Compose) => "with files for Docker Compose",
            Self::Files(Cron) => "with a line for your crontab",
            Self::Files(Kubernetes) => "with a manifest for a Kubernetes cluster",
            Self::Files(Launchd) => "with a service file for macOS",
            Self::Files(Openrc) => "with an OpenRC init script, as on Alpine Linux",
            Self::Files(Procd) => "with an init script for OpenWrt",
            Self::Files(Systemd) => "with systemd units, as on most Linux systems",
            Self::Files(Windows) => "with a task for the Task Scheduler of Windows",
        }
    }
}
