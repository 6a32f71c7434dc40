//! Parses the spec of a tunnel source and the keys of its table.

use crate::Source;
use crate::settings::SourceSettings;
use crate::table::operator_of;
use crate::tunnel::{TunnelEngine, TunnelSettings, TunnelUrlSource};
use dynflare_net::connection::base_url::{BaseUrl, BaseUrlError};
use dynflare_net::http_server::client_address::ForwardingMethod;
use std::num::NonZeroUsize;

/// The default URL of the ngrok agent (ngrok.com/docs/agent/api).
const AGENT: &str = "http://127.0.0.1:4040";

/// Why the spec of a tunnel is invalid.
#[derive(Debug, thiserror::Error)]
pub enum TunnelSpecError {
    /// The URL is invalid.
    #[error("{0}")]
    Url(#[from] BaseUrlError),
    /// There is no parameter.
    #[error("invalid tunnel; write tunnel:https://…, tunnel:ngrok or tunnel:PROGRAM ARGUMENT …")]
    Empty,
    /// The local port that the tunnel forwards to is missing or invalid.
    #[error(
        "missing local port of the tunnel; set `port`, append `#port=…`, or use `{{port}}` in its \
         command"
    )]
    Port,
}

/// Parses `tunnel:URL#port=PORT`, `tunnel:ngrok` or `tunnel:PROGRAM ARGUMENT …`, where an argument
/// contains `{port}`.
pub(crate) fn parse_tunnel_source(
    text: &str,
    settings: &SourceSettings,
) -> Result<Source, TunnelSpecError> {
    let (text, port) = match text.rsplit_once("#port=") {
        Some((text, digits)) => {
            (text, Some(digits.trim().parse().map_err(|_| TunnelSpecError::Port)?))
        }
        None => (text, settings.port),
    };
    let text = text.trim();
    let words = |line: &str| line.split_whitespace().map(str::to_owned).collect::<Vec<_>>();
    let mut command = settings.command.as_deref().map(words);
    let (url_source, mut operator, mut name) = if text == "ngrok" {
        let agent = settings.agent.clone();
        let agent =
            agent.unwrap_or_else(|| AGENT.parse().expect("invariant: the constant is a URL"));
        (TunnelUrlSource::Agent(agent), text.to_owned(), text.to_owned())
    } else if text.starts_with("http://") || text.starts_with("https://") {
        let url: BaseUrl = text.parse()?;
        let operator = operator_of(url.host()).unwrap_or(url.host()).to_owned();
        let name = format!("{}{}", url.authority(), url.prefix());
        (TunnelUrlSource::Fixed(url), operator, name)
    } else {
        let program = text.split_whitespace().next().ok_or(TunnelSpecError::Empty)?;
        let program = program.rsplit('/').next().unwrap_or(program).to_owned();
        command = Some(words(text));
        let url_part = settings.url_contains.clone().unwrap_or_default();
        (TunnelUrlSource::CommandOutput(url_part), program.clone(), program)
    };
    let finds_port = match &command {
        Some(command) => command.iter().any(|word| word.contains("{port}")),
        None => matches!(url_source, TunnelUrlSource::Agent(_)),
    };
    if port.is_none() && !finds_port {
        return Err(TunnelSpecError::Port);
    }
    let default_method = if name == "cloudflared" {
        ForwardingMethod::CfConnectingIp
    } else {
        ForwardingMethod::default()
    };
    let method = settings.client.unwrap_or(default_method);
    if method == ForwardingMethod::CfConnectingIp {
        "cloudflare".clone_into(&mut operator);
    }
    name.insert_str(0, "tunnel:");
    let hops = settings.hops.unwrap_or(NonZeroUsize::MIN);
    let tunnel_settings =
        TunnelSettings { url_source, port, command, hidden_variables: Vec::new(), method, hops };
    Ok(Source::new(name, TunnelEngine::new(tunnel_settings)).with_operator(operator))
}
