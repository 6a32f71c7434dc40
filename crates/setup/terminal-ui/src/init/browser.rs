//! `dynflare init --browser`: the setup with the pages that the daemon has for adding names.
//!
//! [`link`] decides who may use them, [`name_pages`] shows them, and [`last_page`] asks the
//! remaining questions. The server only listens on this machine unless the user sets another
//! address, and ends when the configuration is saved.

mod last_page;
mod link;
mod name_pages;

use crate::init::Args;
use dynflare_cli_common::exit::Exit;
use dynflare_config::Installation;
use dynflare_edit::EditError;
use dynflare_edit::add::AddOptions;
use dynflare_edit::draft::ConfigDraft;
use dynflare_net::http_server::ServerResponse;
use dynflare_net::http_server::listen::HttpServer;
use dynflare_net::interfaces::own_machine::link_address;
use dynflare_web_pages::page::PageRoute;
use dynflare_web_pages::status_server::status_pages::form_limits;
pub(super) use last_page::LastPage;
use last_page::SetupResponse;
use link::{LinkHandler, MAX_WRONG_KEYS, PageRequest, SetupEvent};
use name_pages::NamePages;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// How long the form stays open without a request.
const IDLE_TIMEOUT: Duration = Duration::from_mins(15);

/// How long a second click on the last button still gets the result.
const SECOND_CLICK_TIME: Duration = Duration::from_secs(1);

/// How long the last response may take.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(5);

/// The default address: a free port on this machine.
const DEFAULT_ADDRESS: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::LOCALHOST), 0);

/// Serves the form until the configuration is saved.
pub(super) async fn run(
    arguments: &Args,
    mut draft: ConfigDraft,
    mut options: AddOptions,
    mut last_page: LastPage<'_>,
) -> Result<Exit, EditError> {
    let terminal = last_page.terminal;
    if let Some(info) = options.provider
        && options.account.is_none()
        && arguments.credentials.is_given()
    {
        options.account = Some(arguments.credentials.read(info, terminal).await?);
    }
    draft.is_for_browser = true;

    let address = arguments.listen.unwrap_or(DEFAULT_ADDRESS);
    let failed = |error: std::io::Error| {
        EditError::failed(&format!("cannot listen on {address}"), &error.to_string(), None)
    };
    let names = draft.settings_without_secrets()?.general.listen_names.value.clone();
    let limits = form_limits();
    let (sender, mut events) = mpsc::channel(limits.connections);
    let handler = Arc::new(LinkHandler::new(names.clone(), sender));
    let link = handler.link();

    let server =
        HttpServer::start(TcpListener::bind(address).await.map_err(failed)?, None, limits, handler)
            .map_err(failed)?;
    terminal.say(&invitation(server.address(), names.first().map(String::as_str), &link));

    let result = answer_requests(&mut events, NamePages::new(draft, options), &mut last_page).await;

    // Requests that are still waiting learn that the setup has ended.
    drop(events);
    server.finish(SHUTDOWN_TIMEOUT).await;
    result
}

/// Answers the requests of the user until the setup ends.
async fn answer_requests(
    events: &mut mpsc::Receiver<SetupEvent>,
    mut name_pages: NamePages,
    last_page: &mut LastPage<'_>,
) -> Result<Exit, EditError> {
    loop {
        let PageRequest { page, reply } = next_request(events).await?;
        let response = if page.frame.route == PageRoute::Save {
            match Box::pin(name_pages.repeat_for_script(&page, last_page)).await {
                Some(refusal) => SetupResponse::Continue(refusal),
                None => last_page.answer(&page).await,
            }
        } else {
            SetupResponse::Continue(Box::pin(name_pages.answer(page, last_page)).await)
        };

        // Sending fails if the browser has disconnected. It gets the page when it reloads.
        match response {
            SetupResponse::Continue(response) => {
                reply.send(response).ok();
            }
            SetupResponse::End(response, exit) => {
                reply.send(response.clone()).ok();
                timeout(SECOND_CLICK_TIME, repeat_response(events, response)).await.ok();
                return Ok(exit);
            }
        }
    }
}

/// Answers all further requests with the result of the setup.
async fn repeat_response(events: &mut mpsc::Receiver<SetupEvent>, response: ServerResponse) {
    while let Ok(PageRequest { reply, .. }) = next_request(events).await {
        reply.send(response.clone()).ok();
    }
}

/// Waits for a request of the user.
async fn next_request(events: &mut mpsc::Receiver<SetupEvent>) -> Result<PageRequest, EditError> {
    let cause = match timeout(IDLE_TIMEOUT, events.recv()).await {
        Ok(Some(SetupEvent::Request(request))) => return Ok(*request),
        Ok(Some(SetupEvent::TooManyWrongKeys) | None) => {
            format!("a browser has opened {MAX_WRONG_KEYS} links with a wrong key")
        }
        Err(_) => format!("it was not used for {} minutes", IDLE_TIMEOUT.as_secs() / 60),
    };
    let hint = "run the command again to get a new link";
    Err(EditError::failed("the setup in the browser has ended", &cause, Some(hint)))
}

/// The message with the link.
fn invitation(address: SocketAddr, name: Option<&str>, link: &str) -> String {
    let port = address.port();
    let (host, note) = if address.ip().is_loopback() {
        let remedy = match Installation::current().container() {
            Some(_) => "DYNFLARE_SETUP_LISTEN=0.0.0.0:9154",
            None => "--listen 0.0.0.0:9154",
        };
        let note = format!(
            "To open it on another computer, first run this there: ssh -L {port}:{address} \
             USER@THIS_MACHINE\nTo use a phone in your local network, start again with `{remedy}`."
        );
        (address.to_string(), note)
    } else {
        let host = match name {
            Some(name) => format!("{name}:{port}"),
            None => link_address(address).to_string(),
        };
        let note = "The connection is not encrypted, so only use it in a network that you trust. \
                    For a container, use the IP address of its host.";
        (host, note.to_owned())
    };
    format!(
        "To set up Dynflare, open this link in a browser:\n\
         \n  http://{host}{link}\n\
         \n\
         {note}\n\
         \n\
         Waiting for the browser. Press Ctrl-C to cancel."
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test(start_paused)]
    async fn ends_if_it_is_not_used_for_15_minutes() {
        let (_sender, mut events) = mpsc::channel(1);
        let begin = tokio::time::Instant::now();
        let text = next_request(&mut events)
            .await
            .err()
            .expect("the setup ends")
            .text(dynflare_messages::problem::ProblemLevel::Error);
        assert_eq!(begin.elapsed().as_secs(), 15 * 60);
        assert!(text.contains("it was not used for 15 minutes"), "{text}");
    }
}
