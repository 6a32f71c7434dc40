//! Registers, starts, stops and removes the service at the service control manager.

use crate::service::daemon::{daemon_status, wait_until};
use dynflare_config::SERVICE_STATE_DIR;
use dynflare_net::system::windows::service::{ARGUMENT, NAME, PROGRAM, open, state, to_io_error};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Duration;
use windows_service::service::{
    Service, ServiceAccess, ServiceAction, ServiceActionType, ServiceErrorControl,
    ServiceFailureActions, ServiceFailureResetPeriod, ServiceInfo, ServiceStartType, ServiceState,
    ServiceType,
};
use windows_service::service_manager::{ServiceManager, ServiceManagerAccess};

const DESCRIPTION: &str = "Keeps DNS records up to date with the IP address of this machine";

/// The waits before the first, the second and every later restart after a failure.
const RESTART_DELAYS: [Duration; 3] =
    [Duration::from_secs(5), Duration::from_secs(30), Duration::from_mins(1)];

/// After this time without a failure, the delays start again with the first one.
const FAILURE_MEMORY: Duration = Duration::from_secs(3600);

/// How long the service may take to start or to stop. A virus scanner first reads a new binary.
const TIMEOUT: Duration = Duration::from_secs(60);

const ERROR_INVALID_LEVEL: i32 = 124;
const ERROR_SERVICE_ALREADY_RUNNING: i32 = 1056;

/// Creates the service, or gives an existing one the settings of this version.
pub(super) fn register() -> io::Result<()> {
    let info = ServiceInfo {
        name: NAME.into(),
        display_name: "Dynflare".into(),
        service_type: ServiceType::OWN_PROCESS,
        start_type: ServiceStartType::AutoStart,
        error_control: ServiceErrorControl::Normal,
        executable_path: PROGRAM.into(),
        launch_arguments: vec![ARGUMENT.into()],
        dependencies: Vec::new(),
        account_name: Some(format!(r"NT SERVICE\{NAME}").into()),
        // A virtual account must not even have an empty one.
        account_password: None,
    };

    // Restarts after a failure can only be set with the right to start the service.
    let access = ServiceAccess::CHANGE_CONFIG | ServiceAccess::START;
    let service = if state().is_some() {
        let service = open(access)?;
        service.change_config(&info).map(|()| service)
    } else {
        ServiceManager::local_computer(None::<&str>, ServiceManagerAccess::CREATE_SERVICE)
            .and_then(|manager| manager.create_service(&info, access))
    };
    service.and_then(|service| configure(&service)).map_err(to_io_error)
}

fn configure(service: &Service) -> windows_service::Result<()> {
    service.set_description(DESCRIPTION)?;
    // The daemon also tries again after an error at its start, such as an invalid configuration.
    match service.set_failure_actions_on_non_crash_failures(true) {
        // Wine lacks this setting.
        Err(windows_service::Error::Winapi(error))
            if error.raw_os_error() == Some(ERROR_INVALID_LEVEL) => {}
        result => result?,
    }

    let restart = |delay| ServiceAction { action_type: ServiceActionType::Restart, delay };
    service.update_failure_actions(ServiceFailureActions {
        reset_period: ServiceFailureResetPeriod::After(FAILURE_MEMORY),
        reboot_msg: None,
        command: None,
        actions: Some(RESTART_DELAYS.map(restart).into()),
    })
}

/// Whether the service is installed, and Windows starts it at boot.
pub(super) fn starts_with_system() -> bool {
    let config =
        open(ServiceAccess::QUERY_CONFIG).ok().and_then(|service| service.query_config().ok());
    config.is_some_and(|config| config.start_type == ServiceStartType::AutoStart)
}

/// Starts the service, and waits until its daemon answers.
pub(super) fn start() -> io::Result<()> {
    match open(ServiceAccess::START)?.start::<&str>(&[]).map_err(to_io_error) {
        // Windows has restarted it after a failure.
        Err(error) if error.raw_os_error() == Some(ERROR_SERVICE_ALREADY_RUNNING) => {}
        started => started?,
    }

    let mut has_answered = false;
    wait_until(TIMEOUT, || {
        has_answered = daemon_status(Path::new(SERVICE_STATE_DIR)).is_some();
        has_answered || is_stopped()
    });

    // The answer may have come from another daemon, which keeps the service from starting.
    if is_stopped() {
        Err(io::Error::other("it has failed"))
    } else if has_answered {
        Ok(())
    } else {
        Err(io::Error::new(ErrorKind::TimedOut, "it was started, but does not answer"))
    }
}

/// Stops the service if it is running, and waits until it has ended.
pub(super) fn stop() -> io::Result<()> {
    if is_stopped() {
        return Ok(());
    }

    let service = open(ServiceAccess::STOP)?;
    // A service that is still starting does not accept the request.
    let mut is_accepted = false;
    let has_ended = wait_until(TIMEOUT, || {
        is_accepted = is_accepted || service.stop().is_ok();
        is_stopped()
    });
    if has_ended { Ok(()) } else { Err(io::Error::new(ErrorKind::TimedOut, "it is still running")) }
}

/// Removes the stopped service.
pub(super) fn unregister() -> io::Result<()> {
    open(ServiceAccess::DELETE)?.delete().map_err(to_io_error)
}

fn is_stopped() -> bool {
    matches!(state(), None | Some(ServiceState::Stopped))
}
