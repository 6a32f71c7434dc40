//! `dynflare serve` with a configuration: runs the services in `[serve]` until it is stopped.
//!
//! A changed configuration is applied without a restart, and unchanged listeners keep their
//! connections. An invalid configuration is logged and changes nothing.

use crate::command::server_options::server_options;
use crate::zone_updates::UpdateDispatcher;
use dynflare_cli_common::event_logger::EventLogger;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::{Invocation, OutputFormat};
use dynflare_cli_common::output::Output;
use dynflare_config::{
    self as config, Diagnostic, Environment, InheritedSocket, SecretsToRead, ServeSettings,
    Settings,
};
use dynflare_daemon::service::ServiceManager;
use dynflare_daemon::trigger::{ReloadCause, Trigger, TriggerWatchers};
use dynflare_ddns_server::ServerStartError;
use dynflare_ddns_server::event::ServerEvent;
use dynflare_ddns_server::server::Server;
use dynflare_ddns_server::sockets::InheritedSockets;
use dynflare_messages::problem::Problem;
use dynflare_report::event::LogEvent;
use dynflare_round_setup as round_setup;
use itertools::Itertools;
use serde_json::{Value, json};
use std::sync::Arc;
use tokio::sync::mpsc;

/// The capacity of the trigger channel.
const TRIGGER_QUEUE: usize = 16;

/// Runs until the process is asked to stop.
pub(super) async fn run_server(
    invocation: &Invocation,
    environment: &Environment,
    settings: &Settings,
    output: &Output,
) -> Result<(), Exit> {
    let Some(serve) = &settings.serve else {
        let cause = "the configuration has no table `[serve]`";
        let hint = "create one with `dynflare serve init NAME`, or use `dynflare serve --echo`, \
                    which needs no configuration";
        return Err(output
            .fail(&Problem::error("cannot start").with_cause(cause).with_hint(hint), Exit::Usage));
    };
    let reporter = EventLogger::new(output, environment);
    let mut cleaner = output.cleaner.clone();
    let (sender, mut triggers) = mpsc::channel(TRIGGER_QUEUE);
    // From here on, a signal is handled and does not end the process at once.
    let mut watchers =
        TriggerWatchers::of_files(round_setup::network(settings), settings.files(), sender);
    let mut manager = ServiceManager::from_environment(environment);
    let (event_sender, mut events) = mpsc::unbounded_channel();
    let (inherited, socket_warnings) = inherited_sockets(environment);
    for text in manager.warning().map(str::to_owned).into_iter().chain(socket_warnings) {
        reporter.event(&LogEvent::Notice(text), &cleaner);
    }
    let options = server_options(settings, serve);
    let dispatcher =
        Arc::new(UpdateDispatcher::new(options.directory.clone(), event_sender.clone()));
    let event_sink = Arc::new(move |event| {
        let event = match event {
            ServerEvent::Problem(text) => LogEvent::Notice(text),
            ServerEvent::Progress(text) => LogEvent::Lifecycle(text),
        };
        // At the end of the program, the receiver no longer exists.
        let _ignored = event_sender.send(event);
    });
    let configure_writer = |inputs| dispatcher.configure(settings, serve, inputs);
    let started =
        Server::start(&options, inherited, event_sink, dispatcher.clone(), configure_writer);
    let mut server = started.map_err(|error| report_start_error(error, output))?;
    for text in server.unused_socket_warnings().into_iter().chain(warnings(serve)) {
        reporter.event(&LogEvent::Notice(text), &cleaner);
    }
    // Starts the watchers before printing anything: a script may change the file as soon as it
    // reads the output.
    tokio::task::yield_now().await;
    report_addresses(&server, output);
    manager.ready();
    loop {
        let cause = tokio::select! {
            trigger = triggers.recv() => match trigger {
                Some(Trigger::Reload(cause)) => cause,
                Some(Trigger::Stop) | None => break,
                // The other triggers only concern detected addresses.
                Some(_) => continue,
            },
            Some(event) = events.recv() => {
                reporter.event(&event, &cleaner);
                continue;
            }
            () = manager.wait_for_watchdog() => {
                manager.alive();
                continue;
            }
        };

        manager.reloading();
        let log = |event| reporter.event(&event, &cleaner);
        match reload(invocation, environment, &mut server, &dispatcher, cause, log).await {
            Ok(new) => {
                watchers.set_files(new.files());
                cleaner = new.cleaner();
            }
            Err(reason) => log(LogEvent::Notice(format!(
                "the changed configuration is invalid; the previous one stays active until a \
                 restart: {reason}"
            ))),
        }
        manager.ready();
    }
    manager.stopping();
    server.stop().await;
    while let Ok(event) = events.try_recv() {
        reporter.event(&event, &cleaner);
    }
    Ok(())
}

/// The sockets from the service manager, and messages about those that cannot be used.
fn inherited_sockets(environment: &Environment) -> (InheritedSockets, Vec<String>) {
    let (mut sockets, mut warnings) = (InheritedSockets::default(), Vec::new());
    for (name, socket) in config::inherited(environment) {
        let result = match socket {
            InheritedSocket::Tcp(listener) => sockets.add_tcp(listener),
            InheritedSocket::Udp(socket) => sockets.add_udp(socket),
            #[cfg(unix)]
            InheritedSocket::Unix(_) => {
                Err(std::io::Error::other("Unix sockets are not supported"))
            }
        };
        if let Err(error) = result {
            warnings
                .push(format!("cannot use the socket `{name}` from the service manager: {error}"));
        }
    }
    (sockets, warnings)
}

/// Problems of the configuration that do not prevent the server from working.
fn warnings(serve: &ServeSettings) -> Vec<String> {
    serve.missing_addresses().iter().map(Diagnostic::sentence).collect()
}

/// Prints the addresses of all services.
fn report_addresses(server: &Server, output: &Output) {
    let addresses = server.listen_addresses();
    match output.format {
        OutputFormat::Json => {
            output.json_line(&json!({ "listening": Value::from_iter(addresses) }));
        }
        OutputFormat::Text => {
            for (name, sockets) in addresses.into_iter().filter(|(_, sockets)| !sockets.is_empty())
            {
                output.line(&format!("{name} at {}", sockets.join(" and ")));
            }
        }
    }
}

/// Loads the configuration again and applies it. Returns the new settings, or why they are not in
/// use.
async fn reload(
    invocation: &Invocation,
    environment: &Environment,
    server: &mut Server,
    dispatcher: &UpdateDispatcher,
    cause: ReloadCause,
    log: impl Fn(LogEvent),
) -> Result<Settings, String> {
    let (settings, notices) =
        config::load(environment, &invocation.arguments, SecretsToRead::Serve)
            .map_err(|errors| errors.iter().map(Diagnostic::sentence).join("; "))?;
    let serve = settings.serve.as_ref().ok_or("the table `[serve]` is missing")?;
    for notice in notices {
        log(LogEvent::Notice(notice.sentence()));
    }
    let options = server_options(&settings, serve);
    let errors = server
        .reconfigure(&options, |inputs| dispatcher.configure(&settings, serve, inputs))
        .await
        .map_err(|error| error.to_string())?;
    let message = match cause {
        ReloadCause::File | ReloadCause::Task => "the changed configuration is active",
        ReloadCause::Requested => "the configuration was reloaded",
    };
    log(LogEvent::Lifecycle(message.to_owned()));
    errors
        .iter()
        .map(ToString::to_string)
        .chain(warnings(serve))
        .map(LogEvent::Notice)
        .for_each(log);
    Ok(settings)
}

/// Prints why a server cannot start, and returns the exit code.
pub(super) fn report_start_error(error: ServerStartError, output: &Output) -> Exit {
    let problem = Problem::error(error.title).with_cause(error.cause.unwrap_or_default());
    let exit = if error.is_temporary { Exit::TemporaryFailure } else { Exit::Failed };
    output.fail(&problem.with_optional_hint(error.hint), exit)
}
