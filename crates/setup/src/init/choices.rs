//! What the user has chosen in the setup.

use crate::edit::prepared::PreparedEdit;
use crate::{generate, service};
use dynflare_net::suggest::nearest;

/// The last line of every error message.
pub(super) const NOTHING_WRITTEN: &str = "nothing was written";

/// The kinds of `dynflare generate` that are init systems. A machine has only one.
const INIT_SYSTEMS: [&str; 5] = ["launchd", "openrc", "procd", "systemd", "windows"];

/// All answers.
pub(super) struct SetupChoices {
    pub(super) edit: PreparedEdit,
    pub(super) start: StartMethod,
    /// Whether existing files are replaced.
    pub(super) overwrites: bool,
}

/// How Dynflare is started after the setup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StartMethod {
    /// As a service of this init system, which the setup installs.
    Service(&'static str),
    /// With the files of this kind of `dynflare generate`.
    Files(&'static str),
    /// By the user.
    Manual,
}

impl StartMethod {
    /// The choices on this machine, with the default first. Other init systems are left out, but are valid answers.
    pub(super) fn offered() -> Vec<Self> {
        let own = service::init_system_kind();
        let others =
            generate::kind_names().into_iter().filter(|kind| own.is_none() || !INIT_SYSTEMS.contains(kind));
        own.map(Self::Service).into_iter().chain([Self::Manual]).chain(others.map(Self::Files)).collect()
    }

    /// Reads the argument `--generate`, which only creates files.
    pub(super) fn parse_files(text: &str) -> Result<Self, String> {
        let (word, kinds) = (text.trim().to_lowercase(), generate::kind_names());
        if matches!(word.as_str(), "" | "none" | "no" | "nothing") {
            return Ok(Self::Manual);
        }
        kinds.iter().find(|kind| **kind == word).map(|kind| Self::Files(kind)).ok_or_else(|| {
            match nearest(&word, kinds.iter().copied()) {
                Some(suggestion) => {
                    format!("there are no service files for `{text}`; did you mean `{suggestion}`?")
                }
                None => format!("expected one of {}, none, found `{text}`", kinds.join(", ")),
            }
        })
    }

    /// Reads an answer. The init system of this machine gets a service, not only its files.
    pub(super) fn parse_answer(text: &str) -> Result<Self, String> {
        Ok(match Self::parse_files(text)? {
            Self::Files(kind) if service::init_system_kind() == Some(kind) => Self::Service(kind),
            other => other,
        })
    }

    /// The answer that chooses it.
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Service(kind) | Self::Files(kind) => kind,
            Self::Manual => "none",
        }
    }

    pub(super) fn description(self) -> String {
        match self {
            Self::Service(_) => "as a service of this machine, which starts now".to_owned(),
            Self::Manual => "not now; you run Dynflare yourself".to_owned(),
            Self::Files("cron") => "with a line for your crontab".to_owned(),
            Self::Files("compose") => "with files for Docker Compose".to_owned(),
            Self::Files(kind) => format!("with files for {kind}"),
        }
    }
}
