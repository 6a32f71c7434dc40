//! `dynflare serve --echo`: returns the address of each client until it is stopped. It needs no
//! configuration file.

use crate::command::Args;
use crate::command::main_loop::report_start_error;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::failure::{print_notices, report_errors};
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_config::{self as config, Environment};
use dynflare_ddns_server::connect_back::ConnectBackHandler;
use dynflare_ddns_server::echo::{self, EchoHandler};
use dynflare_messages::problem::Problem;
use dynflare_net::echo::echo_signature::{EchoSigner, SigningKeyKind, generate_key};
use dynflare_net::http_server::client_address::TrustedProxies;
use dynflare_net::http_server::tls::{FileCertificate, TlsIdentity};
use itertools::Itertools;
use serde_json::json;
use std::io;
use std::sync::Arc;

/// Runs until the process is asked to stop.
pub(super) async fn run(
    arguments: &Args,
    environment: &Environment,
    output: &Output,
) -> Result<(), Exit> {
    let fail = |problem: Problem| output.fail(&problem, Exit::TemporaryFailure);
    if let Some(scheme) = arguments.new_key {
        return new_key(scheme, output).map_err(fail);
    }
    let (handler, identity) = prepare(arguments, environment, output)?;
    let signed = handler.signer.is_some();
    // Installs the signal handlers before printing anything: a script may stop the server as soon
    // as it reads that the server listens.
    let stop = stop_signal()
        .map_err(|error| fail(Problem::error("cannot wait for signals").with_cause(error)))?;
    let addresses = (!arguments.listen.is_empty()).then_some(arguments.listen.as_slice());
    let servers = echo::start(addresses, identity.as_ref(), handler)
        .map_err(|error| report_start_error(error, output))?;
    let scheme = if arguments.tls_cert.is_some() { "https" } else { "http" };
    let urls: Vec<String> =
        servers.iter().map(|server| format!("{scheme}://{}", server.address())).collect();
    match output.format {
        OutputFormat::Json => output.json(&json!({ "listening": urls, "signed": signed })),
        OutputFormat::Text => {
            let signing = if signed { "signed" } else { "not signed" };
            output.line(&format!("listening on {}; answers are {signing}", urls.join(" and ")));
        }
    }
    stop.await;
    Ok(())
}

fn prepare(
    arguments: &Args,
    environment: &Environment,
    output: &Output,
) -> Result<(EchoHandler, Option<Arc<dyn TlsIdentity>>), Exit> {
    let usage = |message: String| output.fail(&Problem::error(message), Exit::Usage);
    let parse_proxy = |text: &String| {
        text.parse().map_err(|error| usage(format!("--trusted-proxy `{text}`: {error}")))
    };
    let proxies = arguments.trusted_proxy.iter().map(parse_proxy).try_collect()?;
    let signer = match &arguments.key {
        None => None,
        Some(text) => {
            let (key, notes) = config::secret_from_argument("--key", text, environment)
                .map_err(|error| report_errors(&[error], output.format))?;
            print_notices(&notes, output);
            Some(EchoSigner::parse(&key).map_err(|error| usage(format!("the key {error}")))?)
        }
    };
    let connect_back =
        arguments.connect_back.then(|| ConnectBackHandler::new(signer.as_ref())).transpose();
    let connect_back = connect_back.map_err(|error| usage(format!("`--connect-back` {error}")))?;
    let identity = match (&arguments.tls_cert, &arguments.tls_key) {
        (Some(chain), Some(key)) => {
            let loaded = FileCertificate::load(chain, key).map_err(|reason| {
                output.fail(
                    &Problem::error("cannot use the certificate").with_cause(reason),
                    Exit::Usage,
                )
            })?;
            Some(Arc::new(loaded) as Arc<dyn TlsIdentity>)
        }
        _ => None,
    };
    let trusted_proxies =
        TrustedProxies { proxies, method: arguments.client_from.unwrap_or_default() };
    Ok((EchoHandler { trusted_proxies, signer, connect_back }, identity))
}

/// Installs the handlers of the signals that stop a server gracefully. The future waits for one of
/// them.
#[cfg(unix)]
fn stop_signal() -> io::Result<impl Future<Output = ()>> {
    use tokio::signal::unix::{SignalKind, signal};
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    Ok(async move {
        tokio::select! {
            _ = terminate.recv() => {}
            _ = interrupt.recv() => {}
        }
    })
}

/// The future installs the handler for Ctrl-C, and waits for it.
#[cfg(not(unix))]
#[expect(clippy::unnecessary_wraps, reason = "the Unix version of this function can fail")]
fn stop_signal() -> io::Result<impl Future<Output = ()>> {
    Ok(async {
        // Without this signal, only the system can end the process.
        if tokio::signal::ctrl_c().await.is_err() {
            std::future::pending::<()>().await;
        }
    })
}

/// Creates a key and prints it. No other command prints a key; this one is not in use yet.
fn new_key(scheme: SigningKeyKind, output: &Output) -> Result<(), Problem> {
    let keys = generate_key(scheme)
        .map_err(|error| Problem::error("cannot create a key").with_cause(error))?;
    let (name, comment) = match scheme {
        SigningKeyKind::Ed25519 => ("public_key", "the public key, which is not secret"),
        SigningKeyKind::HmacSha256 => {
            ("key", "the same secret; it is safer to read it from a file with \"file:PATH\"")
        }
    };
    let (server, client) = (keys.server.expose(), keys.client.expose());
    match output.format {
        OutputFormat::Json => output.json(&json!({ "server_key": server, name: client })),
        OutputFormat::Text => output.line(&format!(
            "# on the server: save this key to a file that only the server can read, and name it \
             with --key file:PATH, or echo_key in [serve]\n\
             {server}\n\
             \n\
             # on the client, in dynflare.toml ({comment})\n\
             [sources.vps]\n\
             spec = \"echo:https://vps.example.org\"\n\
             {name} = \"{client}\""
        )),
    }
    Ok(())
}
