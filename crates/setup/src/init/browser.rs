//! `dynflare init --browser`: the questions of the setup as a form in the browser.
//!
//! [`session`] decides who may use the form, [`flow`] applies the answers with the same dialogue and checks as in the
//! terminal, and [`pages`] contains the HTML. The server only listens on this machine unless the user sets another
//! address, and ends when the configuration is saved.

mod flow;
mod form;
mod pages;
mod preview;
mod session;

use super::{InitError, InitSession, NOTHING_WRITTEN, draft, finish};
use dynflare_command::exit::Exit;
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::{EventualResponse, HttpService, IncomingRequest, ServerResponse};
use dynflare_report::human::error_text;
use flow::{SetupFlow, SetupPage};
use form::FormData;
use hyper::Method;
use hyper::header::{HeaderValue, SET_COOKIE};
use session::{AcceptedHosts, Access, MAX_WRONG_KEYS, Rejection, SetupSession};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

/// How long the form stays open without a request.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15 * 60);

/// How long the last response may take.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// The maximum size of a form in bytes. Some secrets are long keys.
const MAX_FORM_SIZE: usize = 64 * 1024;

/// Lookups may take as long as the detection of the addresses and several requests to the provider.
const LIMITS: HttpServerLimits = HttpServerLimits {
    connections: 32,
    per_address: 24,
    requests: 1,
    step_timeout: Duration::from_secs(10),
    response_timeout: Duration::from_secs(150),
    connection_timeout: Duration::from_secs(180),
};

/// The default address: a free port on this machine.
const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(std::net::IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

/// An event at the server.
enum SetupEvent {
    /// A request of the user, who receives the response.
    Request(SetupRequest, oneshot::Sender<ServerResponse>),
    TooManyWrongKeys,
}

struct SetupRequest {
    path: String,
    /// The answers, if the user has submitted a page.
    form: Option<FormData>,
}

/// Checks each request, and passes it to the setup.
struct SetupService {
    session: SetupSession,
    events: mpsc::Sender<SetupEvent>,
}

impl SetupService {
    async fn ask_setup(&self, request: SetupRequest) -> ServerResponse {
        let (sender, response) = oneshot::channel();
        let is_sent = self.events.send(SetupEvent::Request(request, sender)).await.is_ok();
        let ended = || pages::message(410, "The setup has ended", "You can close this page.");
        if is_sent { response.await.unwrap_or_else(|_| ended()) } else { ended() }
    }
}

fn reject(rejection: Rejection) -> ServerResponse {
    let open_link = "Open the link that `dynflare` has printed. It works in one browser only: if another one has \
                     already used it, stop the setup with Ctrl-C and start it again.";
    match rejection {
        Rejection::ForeignHost => {
            let text = "Use the address in the link, or `localhost`. To use another name, set it in \
                        `DYNFLARE_LISTEN_NAMES`.";
            pages::message(421, "Unknown host name", text)
        }
        Rejection::NoSession => pages::message(403, "This browser has no access", open_link),
        Rejection::WrongKey => pages::message(403, "The link is not valid", open_link),
        Rejection::TooManyWrongKeys => {
            pages::message(403, "The setup has ended", "There were too many wrong links.")
        }
        Rejection::ForeignForm => {
            let text =
                "The answers did not come from a page of this setup. Go back, reload the page and try again.";
            pages::message(403, "The answers were not accepted", text)
        }
    }
}

impl HttpService for SetupService {
    fn answer<'a>(&'a self, request: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        match self.session.check(request) {
            Ok(Access::Granted) => {
                let is_submitted = request.method == Method::POST;
                let form = is_submitted.then(|| FormData::parse(&String::from_utf8_lossy(request.body)));
                let request = SetupRequest { path: request.path.to_owned(), form };
                EventualResponse::Later(Box::pin(self.ask_setup(request)))
            }
            Ok(Access::NewSession(cookie)) => {
                let cookie = HeaderValue::from_str(&cookie).expect("invariant: the cookie is ASCII");
                pages::redirect(session::START).with_header(SET_COOKIE, cookie).into()
            }
            Ok(Access::Reload(path)) => pages::reload(path).into(),
            Err(Rejection::TooManyWrongKeys) => EventualResponse::Later(Box::pin(async {
                // Fails if the setup has already ended.
                let _ended = self.events.send(SetupEvent::TooManyWrongKeys).await;
                reject(Rejection::TooManyWrongKeys)
            })),
            Err(rejection) => reject(rejection).into(),
        }
    }

    fn begins_with_proxy_header(&self, _: SocketAddr) -> bool {
        false
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        SetupPage::from_path(path).map(|_| MAX_FORM_SIZE)
    }
}

/// Serves the form until the configuration is saved.
pub(super) async fn run(session: InitSession<'_>) -> Result<Exit, InitError> {
    let settings = draft::check_context(&session.context).map_err(|errors| finish::config_error(&errors))?;
    let address = session.arguments.listen.unwrap_or(DEFAULT_ADDRESS);
    let failed = |message: &str, error: &dyn std::fmt::Display| {
        InitError::Failed(error_text(message, &error.to_string(), None, NOTHING_WRITTEN), Exit::Failed)
    };
    let listener = TcpListener::bind(address)
        .await
        .map_err(|error| failed(&format!("cannot listen on {address}"), &error))?;
    let names = settings.general.listen_names.value;
    let hosts = AcceptedHosts { addresses: vec![address.ip()], names: names.clone() };
    let access = SetupSession::new(hosts).map_err(|error| failed("cannot create a key", &error))?;
    let (link, form_token) = (access.link(), access.token().clone());
    let (sender, events) = mpsc::channel(LIMITS.connections);
    let service = Arc::new(SetupService { session: access, events: sender });
    let server = HttpServer::start(listener, None, LIMITS, service)
        .map_err(|error| failed(&format!("cannot listen on {address}"), &error))?;
    session.print_message(&invitation(server.address(), names.first().map(String::as_str), &link));
    let mut flow = SetupFlow::start(session, form_token).await;
    let result = serve(&mut flow, events).await;
    server.finish(SHUTDOWN_TIMEOUT).await;
    result
}

/// Answers requests until the setup ends. Those that are still waiting then learn that it has ended.
async fn serve(flow: &mut SetupFlow<'_>, mut events: mpsc::Receiver<SetupEvent>) -> Result<Exit, InitError> {
    let ended = |cause: &str| {
        let hint = "run the command again to get a new link";
        let text = error_text("the setup in the browser has ended", cause, Some(hint), NOTHING_WRITTEN);
        Err(InitError::Failed(text, Exit::Failed))
    };
    loop {
        let Ok(event) = timeout(IDLE_TIMEOUT, events.recv()).await else {
            let minutes = IDLE_TIMEOUT.as_secs() / 60;
            return ended(&format!("it was not used for {minutes} minutes"));
        };
        let (request, reply) = match event {
            Some(SetupEvent::Request(request, reply)) => (request, reply),
            Some(SetupEvent::TooManyWrongKeys) | None => {
                return ended(&format!("a browser has opened {MAX_WRONG_KEYS} links with a wrong key"));
            }
        };
        let (response, result) = match &request.form {
            Some(form) => flow.submit(&request.path, form).await,
            None => (flow.show(&request.path), None),
        };
        // Fails if the browser has disconnected. It gets the page when it reloads.
        let _received = reply.send(response);
        if let Some(result) = result {
            return Ok(result.exit);
        }
    }
}

/// The message with the link.
fn invitation(address: SocketAddr, name: Option<&str>, link: &str) -> String {
    let port = address.port();
    let (host, note) = if address.ip().is_loopback() {
        let note = format!(
            "To open it on another computer, run there first: ssh -L {port}:{address} USER@THIS_MACHINE"
        );
        (address.to_string(), note)
    } else {
        let host = match name {
            Some(name) => format!("{name}:{port}"),
            None if address.ip().is_unspecified() => format!("localhost:{port}"),
            None => address.to_string(),
        };
        let note = "On another computer, replace the host name with the address of this machine. The connection is not \
                    encrypted, so only use it in a network that you trust.";
        (host, note.to_owned())
    };
    format!(
        "To set up Dynflare, open this link in a browser:\n\n  http://{host}{link}\n\n{note}\n\nWaiting for the browser. Press Ctrl-C to cancel."
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_command::options::OutputFormat;
    use dynflare_command::options::{Invocation, StepMode, Verbosity};
    use dynflare_command::output::Output;
    use dynflare_config::Environment;
    use dynflare_net::secret::Secret;
    use tokio::time::{Instant, sleep};

    #[tokio::test(start_paused = true)]
    async fn ends_if_it_is_not_used_for_15_minutes() {
        const MINUTE: Duration = Duration::from_secs(60);
        let invocation = Invocation {
            arguments: dynflare_config::ConfigArguments::default(),
            steps: StepMode::Apply,
            output: OutputFormat::Text,
            verbosity: Verbosity::Normal,
            is_command: |_| false,
        };
        let (environment, output) = (Environment::default(), Output::without_masking(OutputFormat::Text));
        let arguments = crate::init::Args { browser: true, ..crate::init::Args::default() };
        let session = InitSession::new(&arguments, &invocation, &environment, &output);
        let mut flow = SetupFlow::start(session, Secret::new("token")).await;
        let (sender, events) = mpsc::channel(1);
        let begin = Instant::now();
        let request = async {
            sleep(14 * MINUTE).await;
            let (reply, response) = oneshot::channel();
            let request = SetupRequest { path: "/provider".to_owned(), form: None };
            assert!(sender.send(SetupEvent::Request(request, reply)).await.is_ok(), "the setup is open");
            response.await.expect("a page");
        };
        let (result, ()) = tokio::join!(serve(&mut flow, events), request);
        assert_eq!(begin.elapsed().as_secs(), (29 * MINUTE).as_secs(), "a request extends the time");
        let Err(InitError::Failed(text, Exit::Failed)) = result else { panic!("the setup has not failed") };
        assert!(text.contains("it was not used for 15 minutes"), "{text}");
    }
}
