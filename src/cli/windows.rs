//! Starts the program on Windows: as a command, or as the service.
//!
//! The service is `dynflare run` with the service's configuration, a log file, and a thread that
//! talks to the service control manager.

use crate::cli::context::ProcessOwner;
use crate::cli::run_for;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::service_log;
use dynflare_config::{Environment, SERVICE_CONFIG};
use dynflare_daemon::trigger::request_stop;
use dynflare_messages::problem::Problem;
use dynflare_net::error::os_error_text;
use dynflare_net::system::windows::service::{ARGUMENT, NAME, to_io_error};
use std::ffi::OsString;
use std::sync::OnceLock;
use std::thread;
use std::time::Duration;
use windows_service::service::{
    ServiceControl, ServiceControlAccept, ServiceExitCode, ServiceState, ServiceStatus, ServiceType,
};
use windows_service::service_control_handler::{self, ServiceControlHandlerResult};
use windows_service::service_dispatcher;

/// The stack that the commands have on Linux. The main thread of Windows only gets 1 MiB.
const STACK_SIZE: usize = 8 * 1024 * 1024;

/// The environment for [`service_main`], to which Windows passes no value of ours.
static ENVIRONMENT: OnceLock<Environment> = OnceLock::new();

/// Runs the command line.
pub(super) fn run(words: &[OsString], environment: &Environment) -> Exit {
    if !matches!(words, [_, argument] if argument == ARGUMENT) {
        return run_command(words, environment);
    }

    ENVIRONMENT.get_or_init(|| environment.clone());
    let Err(error) = service_dispatcher::start(NAME, service_main) else { return Exit::Success };
    let problem = Problem::error("only Windows can start Dynflare as a service")
        .with_cause(os_error_text(&to_io_error(error)))
        .with_hint("run `sudo dynflare service install`");
    fail(&problem)
}

fn run_command(words: &[OsString], environment: &Environment) -> Exit {
    thread::scope(|scope| {
        let command = || run_for(ProcessOwner::Dynflare, words, environment);
        match thread::Builder::new().stack_size(STACK_SIZE).spawn_scoped(scope, command) {
            Ok(thread) => thread.join().unwrap_or_else(|panic| {
                // The message of the panic does not reach the log of the service.
                fail(&Problem::error("internal error").with_hint("please report this as a bug"));
                std::panic::resume_unwind(panic)
            }),
            Err(error) => fail(&Problem::error("cannot start").with_cause(os_error_text(&error))),
        }
    })
}

/// A panic cannot leave this function, and ends the process. Windows then restarts the service.
extern "system" fn service_main(_: u32, _: *mut *mut u16) {
    service_log::start();

    if let Err(error) = run_daemon() {
        let cause = os_error_text(&to_io_error(error));
        fail(&Problem::error("cannot report to the service control manager").with_cause(cause));
    }
}

/// Runs the daemon until Windows stops it, or until it fails.
fn run_daemon() -> windows_service::Result<()> {
    let manager = service_control_handler::register(NAME, |control| match control {
        ServiceControl::Stop | ServiceControl::Shutdown => {
            request_stop();
            ServiceControlHandlerResult::NoError
        }
        ServiceControl::Interrogate => ServiceControlHandlerResult::NoError,
        _ => ServiceControlHandlerResult::NotImplemented,
    })?;
    manager.set_service_status(status(ServiceState::Running, Exit::Success))?;

    let words = ["dynflare", "run", "--config", SERVICE_CONFIG].map(OsString::from);
    let exit = run_command(&words, ENVIRONMENT.get_or_init(Environment::default));
    manager.set_service_status(status(ServiceState::Stopped, exit))
}

fn status(state: ServiceState, exit: Exit) -> ServiceStatus {
    let controls_accepted = if state == ServiceState::Running {
        ServiceControlAccept::STOP | ServiceControlAccept::SHUTDOWN
    } else {
        ServiceControlAccept::empty()
    };
    let exit_code = match exit {
        Exit::Success => ServiceExitCode::NO_ERROR,
        failure => ServiceExitCode::ServiceSpecific(failure.code().into()),
    };

    ServiceStatus {
        service_type: ServiceType::OWN_PROCESS,
        current_state: state,
        controls_accepted,
        exit_code,
        checkpoint: 0,
        wait_hint: Duration::ZERO,
        process_id: None,
    }
}

fn fail(problem: &Problem) -> Exit {
    Output::without_masking(OutputFormat::Text).fail(problem, Exit::Failed)
}
