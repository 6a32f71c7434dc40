//! A small dynamic DNS client to read and to fork. It asks five services for this machine's
//! [`address`], and [`update`]s the records at [`cloudflare`] if three agree. See `README.md`.

#![expect(clippy::print_stdout, clippy::print_stderr, reason = "a small program")]
#![expect(clippy::disallowed_methods, reason = "it has no other configuration")]

mod address;
mod arguments;
mod cloudflare;
mod ipv6;
#[cfg(test)]
mod tests;
mod update;

use arguments::{Arguments, USAGE};
use cloudflare::Cloudflare;
use std::{env, process::ExitCode};
use ureq::Agent;
use ureq::tls::{RootCerts, TlsConfig};

type Result<T, E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;

/// Each connection has two buffers, whose default size is eight times as large.
const BUFFER_SIZE: usize = 16 * 1024;

fn main() -> ExitCode {
    if env::args_os().any(|word| word == "--help") {
        println!("{USAGE}");
        return ExitCode::SUCCESS;
    }

    let words = env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    let (args, credentials) = match (Arguments::parse(words), arguments::read_credentials()) {
        (Ok(args), Ok(credentials)) => (args, credentials),
        (Err(error), _) | (_, Err(error)) => {
            eprintln!("error: {error}\n{USAGE}");
            return ExitCode::from(2);
        }
    };

    let api = Cloudflare::new(agent(RootCerts::WebPki), cloudflare::URL, credentials);
    let errors = update::update_all(&api, &args, |change| println!("{change}"));

    for error in &errors {
        eprintln!("error: {error}");
    }
    if errors.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// An HTTP client that trusts these authorities. The library has no cryptography of its own.
fn agent(authorities: RootCerts) -> Agent {
    #[expect(deprecated, reason = "ring lacks post-quantum algorithms, but is small")]
    rustls::crypto::ring::default_provider().install_default().ok();

    let tls = TlsConfig::builder().root_certs(authorities).build();
    let config = Agent::config_builder().tls_config(tls);
    config.input_buffer_size(BUFFER_SIZE).output_buffer_size(BUFFER_SIZE).build().into()
}
