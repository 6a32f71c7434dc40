//! The control socket and the status pages of the daemon.

use dynflare_config::Settings;
use dynflare_core::pacing::Backoff;
use dynflare_daemon::control::{ControlSocket, ControlSocketError};
use dynflare_daemon::trigger;
use dynflare_messages::container;
use dynflare_messages::problem::Problem;
use dynflare_messages::step::uses_variables;
use dynflare_net::error::os_error_text;
use dynflare_net::http_server::listen::HttpServer;
use dynflare_net::interfaces::own_machine::link_address;
use dynflare_report::status::{DaemonProblem, DaemonStatus};
use dynflare_web_pages::status_server::status_pages::{self as pages, StatusPageData};
use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;

/// The task that keeps the control socket open.
pub(super) type ControlSocketTask = JoinSet<()>;

/// Opens the control socket in the state directory. If that fails, it logs the reason and keeps
/// trying, because the daemon works without the socket, too. Only another daemon in the same
/// directory is an error; it is returned as the message to print.
pub(super) fn open_control_socket(
    settings: &Settings,
    status: watch::Receiver<Arc<DaemonStatus>>,
    triggers: trigger::TriggerSender,
    log: NoticeSink,
) -> Result<ControlSocketTask, Problem> {
    let mut task = ControlSocketTask::new();
    let Some(directory) = settings.state_dir.value.clone() else { return Ok(task) };

    let status_changes = status.clone();
    let start = move || {
        let made = dynflare_net::files::atomic_file::make_directory(&directory);
        let control = ControlSocket::start(&directory, status.clone(), triggers.clone());
        control.map_err(|error| match (error, made) {
            (ControlSocketError::System { .. }, Err(error)) => {
                ControlSocketError::System { path: directory.clone(), error }
            }
            (error, _) => error,
        })
    };

    let control = match start() {
        Ok(control) => Some(control),
        Err(error @ ControlSocketError::Running { .. }) => {
            let hint = "stop the other daemon, or give each daemon its own `state_dir`";
            return Err(Problem::error("cannot start").with_cause(error).with_hint(hint));
        }
        Err(error @ (ControlSocketError::TooLong { .. } | ControlSocketError::System { .. })) => {
            log(format!("{error}; `dynflare status` and `dynflare kick` cannot reach this daemon"));
            None
        }
    };

    let work = ControlSocket::keep_available(control, status_changes, start, move |text| log(text));
    task.spawn(dynflare_net::system::worker::essential(work));
    Ok(task)
}

/// The delay between attempts to listen: another process may use the port, or the machine may not
/// have the address yet.
const RETRY_BACKOFF: Backoff =
    Backoff { first: Duration::from_secs(2), cap: Duration::from_secs(60) };

/// Logs a notice.
pub(super) type NoticeSink = Arc<dyn Fn(String) + Send + Sync>;

/// The listeners of the status pages.
pub(super) struct StatusPageListeners {
    data: StatusPageData,
    log: NoticeSink,
    open: BTreeMap<SocketAddr, ListenerTask>,
    /// What was logged about the routes that need no login.
    open_routes_note: Option<&'static str>,
    /// How to move the page away from an address that cannot be opened.
    remedy: &'static str,
}

/// Serves the pages at one address, or keeps trying to listen there.
struct ListenerTask {
    /// Why it does not listen.
    error: watch::Receiver<Option<String>>,
    _task: JoinSet<()>,
}

impl StatusPageListeners {
    pub(super) fn new(data: StatusPageData, log: NoticeSink) -> Self {
        Self { data, log, open: BTreeMap::new(), open_routes_note: None, remedy: "" }
    }

    /// Opens the configured addresses and closes the others. If an address cannot be opened, the
    /// daemon continues and tries again later.
    pub(super) fn reconfigure(&mut self, settings: &Settings) {
        self.data.allowed_hosts.set(&settings.general.listen_names.value);
        if let Some(tasks) = &self.data.tasks {
            tasks.reconfigure(settings);
        }

        let earlier_note =
            std::mem::replace(&mut self.open_routes_note, settings.open_routes_note());
        if let (None, Some(note)) = (earlier_note, self.open_routes_note) {
            (self.log)(note.to_owned());
        }

        self.remedy = move_hint(settings);
        let addresses = &settings.page_addresses();
        self.open.retain(|address, _| addresses.contains(address));
        for address in addresses {
            if self.open.contains_key(address) {
                continue;
            }

            if !address.ip().to_canonical().is_loopback() {
                let risk = match settings.page_password {
                    Some(_) => {
                        "does not use HTTPS: only enter passwords and tokens from a network that \
                         you trust"
                    }
                    None => {
                        "has no password: anyone who can connect can see your hostnames and IP \
                         addresses"
                    }
                };
                (self.log)(format!("the web UI at {address} {risk}"));
            }

            let listener = PageListener {
                address: *address,
                data: self.data.clone(),
                log: Arc::clone(&self.log),
            };
            self.open.insert(*address, listener.start(self.remedy));
        }
    }

    /// Whether the user is making a change in the browser.
    pub(super) fn has_running_task(&self) -> bool {
        self.data.tasks.as_ref().is_some_and(|tasks| tasks.is_busy())
    }

    /// A problem for each address that could not be opened yet.
    pub(super) fn problems(&self) -> impl Iterator<Item = DaemonProblem> {
        self.open.iter().filter_map(|(address, task)| {
            let hint =
                format!("{}, or make this one available; Dynflare keeps trying", self.remedy);
            let cause = task.error.borrow().clone()?;
            Some(DaemonProblem::new(
                format!("the web UI cannot listen on {address}"),
                cause,
                Some(&hint),
            ))
        })
    }
}

/// How to move the page without changing who can open it.
fn move_hint(settings: &Settings) -> &'static str {
    if settings.has_full_page_address() && uses_variables() {
        "choose another address with DYNFLARE_LISTEN"
    } else if settings.has_full_page_address() {
        "choose another address with `listen`"
    } else if container::current().is_some() || uses_variables() {
        "choose another port with `listen`, as in `DYNFLARE_LISTEN=:PORT`"
    } else {
        "choose another port with `listen = \":PORT\"`"
    }
}

/// An address for the status pages.
struct PageListener {
    address: SocketAddr,
    data: StatusPageData,
    log: NoticeSink,
}

impl PageListener {
    fn open(&self) -> io::Result<HttpServer> {
        let listener = std::net::TcpListener::bind(self.address)?;
        let server = pages::serve_on_listener(listener, self.data.clone())?;
        let address = link_address(server.address());
        (self.log)(format!("web UI at http://{address}"));
        if container::is_engine_address(address.ip()) {
            let remedy = "this address seems to belong to the container's own network; to open \
                          the web UI, use the host's IP address and the published port";
            (self.log)(remedy.to_owned());
        }
        Ok(server)
    }

    /// Tries until it can listen, and keeps the server open until the task is dropped.
    fn start(self, remedy: &str) -> ListenerTask {
        let mut server = self.open();
        if let Err(error) = &server {
            (self.log)(format!(
                "cannot listen on {}: {error}; Dynflare keeps trying, or you can {remedy}",
                self.address
            ));
        }

        let (sender, error) = watch::channel(server.as_ref().err().map(os_error_text));
        let task = async move {
            let mut attempt = 0;
            while server.is_err() {
                attempt += 1;
                sleep(RETRY_BACKOFF.after(attempt, dynflare_engine::seed())).await;
                server = self.open();
                sender.send_replace(server.as_ref().err().map(os_error_text));
            }
            std::future::pending::<()>().await;
        };
        ListenerTask { error, _task: JoinSet::from_iter([task]) }
    }
}
