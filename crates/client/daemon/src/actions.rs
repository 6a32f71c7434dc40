//! The slow actions of the daemon: rounds, detections of the sentinel and loading the
//! configuration.
//!
//! The loop starts these actions and never waits for them. Tests can replace them, to control their
//! duration and result.

use crate::late_results::{LateResultSender, run_with_late_results};
use crate::trigger::{Sentinel, SentinelAnswer};
use dynflare_config::Settings;
use dynflare_core::scheduler::{DetectionPath, RoundCause};
use dynflare_engine::round::{Round, RoundOutcome};
use dynflare_net::BoxFuture;
use dynflare_provider::{Adapter, CredentialPermissions};
use std::sync::Arc;
use std::time::Duration;
use tokio::time::timeout;

/// The time limit for loading a configuration. A program that provides a secret has 10 s, and there
/// may be several.
const LOAD_TIMEOUT: Duration = Duration::from_secs(60);

/// A loaded configuration with messages for the user, or a one-line error.
pub type ConfigLoadResult = Result<(Settings, Vec<String>), ConfigLoadError>;

/// Why the configuration cannot be used.
#[derive(Debug)]
pub struct ConfigLoadError {
    /// All errors in one line.
    pub reason: String,
    /// What the user can do, if there is only one error.
    pub hint: Option<String>,
}

impl From<String> for ConfigLoadError {
    fn from(reason: String) -> Self {
        Self { reason, hint: None }
    }
}

/// Loads the configuration.
pub type ConfigLoader = Arc<dyn Fn() -> ConfigLoadResult + Send + Sync>;

/// The actions, by default those of the real daemon. Dropping a future cancels its action.
pub trait DaemonActions: Send + Sync {
    /// Runs a round that has started for this cause. `late` receives the results of slow providers.
    fn round(
        &self,
        round: Round,
        _: RoundCause,
        late: LateResultSender,
    ) -> BoxFuture<'static, RoundOutcome> {
        Box::pin(run_with_late_results(round, late))
    }

    /// Runs the last round, which deletes managed records.
    fn withdraw(&self, round: Round) -> BoxFuture<'static, RoundOutcome> {
        Box::pin(round.run())
    }

    /// Asks one source for the address of a detection path.
    fn ask(
        &self,
        sentinel: Arc<Sentinel>,
        path: DetectionPath,
    ) -> BoxFuture<'static, SentinelAnswer> {
        Box::pin(async move { sentinel.ask(&path).await })
    }

    /// Asks a provider about the credential of an account. `None` if it does not report that.
    fn read_permissions(
        &self,
        adapter: Adapter,
    ) -> BoxFuture<'static, Option<CredentialPermissions>> {
        Box::pin(async move {
            let Adapter::Records(records) = &adapter else { return None };
            Some(records.permissions_in_known_zones()?.await)
        })
    }

    /// Loads the configuration.
    fn load(&self, load: ConfigLoader) -> BoxFuture<'static, ConfigLoadResult> {
        Box::pin(async move {
            // A secret may come from a slow program, or from a file on an unreachable server.
            let loading = tokio::task::spawn_blocking(move || load());
            let reason = match timeout(LOAD_TIMEOUT, loading).await {
                Ok(Ok(result)) => return result,
                Ok(Err(_)) => "an internal error interrupted loading it".to_owned(),
                Err(_) => format!("loading it took longer than {} s", LOAD_TIMEOUT.as_secs()),
            };
            Err(reason.into())
        })
    }
}

/// The actions of the real daemon.
pub struct DefaultDaemonActions;

impl DaemonActions for DefaultDaemonActions {}
