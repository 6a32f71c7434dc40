//! `dynflare run`: the daemon with its log, notifications, history, control socket and status
//! pages.

use crate::cli::daemon_listeners::{NoticeSink, StatusPageListeners, open_control_socket};
use crate::cli::daemon_parts::{self, DaemonParts};
use crate::cli::reload::{ConfigReloader, DaemonLimits};
use dynflare_cli_common::event_logger::EventLogger;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::privileges::sandbox::SandboxPolicy;
use dynflare_config::{self as config, Environment, InheritedSocket, Settings};
use dynflare_daemon::service::ServiceManager;
use dynflare_daemon::{self as daemon, DaemonDependencies, Replica};
use dynflare_engine::confirm;
use dynflare_engine::state::StateHandle;
use dynflare_engine::state_file::LoadedState;
use dynflare_messages::problem::Problem;
use dynflare_net::http_server;
use dynflare_report::event::LogEvent;
use dynflare_report::status::DaemonProblem;
use dynflare_round_setup as round_setup;
#[cfg(feature = "setup")]
use dynflare_web_forms::BrowserTasks;
use dynflare_web_pages::status_server::status_pages::{self, AllowedHostHeaders, StatusPageData};
use std::cell::RefCell;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::mpsc;

/// The capacity of the trigger channel. Further triggers add nothing: a round is due anyway.
const TRIGGER_QUEUE: usize = 64;

/// The options of `dynflare run`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct Args {
    /// Serve the web UI, /healthz, /metrics and /status on this address; may be repeated. Use :PORT
    /// to change only the port of the web UI, which needs a password [default: :9153 with a
    /// password, otherwise off]
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub listen: Vec<String>,
    /// If started as root, continue as this user, unless the configuration needs root
    #[cfg(unix)]
    #[arg(long, value_name = "NAME")]
    pub user: Option<String>,
}

/// Runs the daemon until the process is asked to stop.
pub(super) async fn run(
    arguments: &Args,
    invocation: &Invocation,
    environment: &Environment,
    settings: &Settings,
    sandbox: Option<SandboxPolicy>,
    output: &Output,
) -> Exit {
    let limits = DaemonLimits::new(arguments, sandbox);
    let settings = &initial_settings(settings, &limits, output);
    let replica = match start_replica(environment, settings).await {
        Ok(replica) => replica,
        Err(reason) => return output.fail(&Problem::error(reason), Exit::Usage),
    };
    let loaded_state = round_setup::load_saved_state(settings);

    let (sender, triggers) = mpsc::channel(TRIGGER_QUEUE);
    let parts = DaemonParts::start(settings, EventLogger::new(output, environment), sender.clone());
    let watcher_states = parts.watchers.states();
    let recent_events = Arc::clone(&parts.recent_events);
    let state = share_state(loaded_state, &parts, output);
    let service = connect_to_service_manager(environment, &parts, output);

    let log = notice_sink(output, environment);
    #[cfg(feature = "setup")]
    let tasks = Arc::new(BrowserTasks::new(
        settings,
        environment,
        &invocation.arguments,
        sender.clone(),
        Arc::clone(&log),
    ));
    let reloader = ConfigReloader {
        environment: environment.clone(),
        arguments: invocation.arguments.clone(),
        limits,
        #[cfg(feature = "setup")]
        tasks: Arc::clone(&tasks),
    };

    let parts = Rc::new(RefCell::new(parts));
    let dependencies = DaemonDependencies {
        actions: Box::new(daemon::DefaultDaemonActions),
        load_config: Arc::new(move || reloader.load()),
        host: Rc::<RefCell<DaemonParts>>::clone(&parts),
        triggers,
        watcher_states,
        confirmation_settings: confirm::ConfirmationSettings::default(),
        service,
        replica,
        state,
        wall_clock: dynflare_engine::now,
        seed: dynflare_engine::seed(),
    };
    let (daemon_loop, status) = daemon::run(settings.clone(), dependencies);

    let data = StatusPageData {
        status: status.clone(),
        recent_events,
        allowed_hosts: AllowedHostHeaders::default(),
        #[cfg(feature = "setup")]
        tasks: Some(Arc::<BrowserTasks>::clone(&tasks)),
        #[cfg(not(feature = "setup"))]
        tasks: None,
    };
    data.allowed_hosts.set(&settings.general.listen_names.value);
    let log_notice = |text| parts.borrow().log_notice(text, &output.cleaner);
    let inherited = open_inherited_listeners(environment, &data, &log_notice);
    let control_socket =
        match open_control_socket(settings, status.clone(), sender, Arc::clone(&log)) {
            Ok(control_socket) => control_socket,
            Err(problem) => return output.fail(&problem, Exit::Failed),
        };

    let mut pages = StatusPageListeners::new(data, log);
    pages.reconfigure(settings);
    parts.borrow_mut().pages = Some(pages);

    parts.borrow_mut().report_corrected_config(settings, &output.cleaner);
    tokio::select! {
        () = Box::pin(daemon_loop) => {}
        () = daemon_parts::follow_deliveries(&parts) => {}
    }

    drop(control_socket);
    #[cfg(feature = "setup")]
    tasks.finish().await;
    drop(inherited);
    // The daemon has ended, so no other reference is left.
    if let Ok(parts) = Rc::try_unwrap(parts) {
        parts.into_inner().stop().await;
    }
    Exit::Success
}

/// The settings within the limits of this process.
fn initial_settings(settings: &Settings, limits: &DaemonLimits, output: &Output) -> Settings {
    let mut settings = settings.clone();
    if let Some(note) = limits.close_page(&mut settings) {
        output.error(&format!("note: {note}"));
    }
    if settings.has_lost_config() {
        output.problem(&DaemonProblem::lost_config().to_problem(&output.cleaner));
    }
    settings
}

/// The state for all rounds. Logs why its file cannot be used.
fn share_state(loaded: LoadedState, parts: &DaemonParts, output: &Output) -> StateHandle {
    let LoadedState { file, saved_state, warning } = loaded;
    if let Some(warning) = warning {
        parts.log_notice(warning.to_string(), &output.cleaner);
    }
    StateHandle::new(saved_state, file)
}

fn connect_to_service_manager(
    environment: &Environment,
    parts: &DaemonParts,
    output: &Output,
) -> ServiceManager {
    let manager = ServiceManager::from_environment(environment);
    if let Some(warning) = manager.warning() {
        parts.log_notice(warning.to_owned(), &output.cleaner);
    }
    manager
}

/// Logs the notices of tasks outside the daemon's loop.
fn notice_sink(output: &Output, environment: &Environment) -> NoticeSink {
    let logger = EventLogger::new(output, environment);
    let cleaner = output.cleaner.clone();
    Arc::new(move |text| logger.event(&LogEvent::Notice(text), &cleaner))
}

/// Competes with other replicas for the configured lease. `None` if there is none.
async fn start_replica(
    environment: &Environment,
    settings: &Settings,
) -> Result<Option<Replica>, String> {
    let Some(lease) = &settings.general.lease.value else { return Ok(None) };
    let start = async {
        let cluster = config::cluster(environment)?;
        Replica::start(lease, &cluster, &round_setup::network(settings)).await
    };
    start.await.map(Some).map_err(|reason| format!("cannot use the lease `{lease}`: {reason}"))
}

/// Serves the status pages on the sockets named `status` that the service manager passes.
fn open_inherited_listeners(
    environment: &Environment,
    data: &StatusPageData,
    log_notice: &dyn Fn(String),
) -> Vec<http_server::listen::HttpServer> {
    let open = |listener| status_pages::serve_on_listener(listener, data.clone());

    let mut pages = Vec::new();
    for (name, socket) in config::inherited(environment) {
        let reason = match socket {
            InheritedSocket::Tcp(listener) if name == "status" => match open(listener) {
                Ok(server) => {
                    pages.push(server);
                    continue;
                }
                Err(error) => error.to_string(),
            },
            InheritedSocket::Tcp(_) => {
                "only a socket named `status` is used (FileDescriptorName=)".to_owned()
            }
            InheritedSocket::Udp(_) => "the web UI needs a TCP socket".to_owned(),
            #[cfg(unix)]
            InheritedSocket::Unix(_) => "the web UI needs a TCP socket".to_owned(),
        };
        log_notice(format!("cannot use the socket `{name}` from the service manager: {reason}"));
    }
    pages
}
