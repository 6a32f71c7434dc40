//! The program: passes arguments and environment to the library, and exits with its exit code.

use dynflare::cli;
use dynflare::config::Environment;
use std::process::ExitCode;

#[expect(
    clippy::disallowed_methods,
    reason = "the only place that reads the environment, which `config` receives as a value"
)]
fn main() -> ExitCode {
    let environment = Environment::from_os(std::env::vars_os());
    cli::run_as_program(std::env::args_os(), &environment).into()
}
