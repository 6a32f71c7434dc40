//! The asynchronous runtime of a command.

use crate::exit::Exit;
use crate::options::OutputFormat;
use crate::output::Output;
use dynflare_messages::problem::Problem;
use tokio::runtime::Builder;

/// Runs the command in a single-threaded runtime.
pub fn block_on(format: OutputFormat, command: impl Future<Output = Exit>) -> Exit {
    try_block_on(format, command).unwrap_or_else(|exit| exit)
}

/// The same for a part of a command. The error is the exit code after a reported failure.
pub fn try_block_on<T>(format: OutputFormat, work: impl Future<Output = T>) -> Result<T, Exit> {
    let runtime = Builder::new_current_thread().enable_all().build().map_err(|error| {
        let problem = Problem::error("cannot start").with_cause(error);
        Output::without_masking(format).fail(&problem, Exit::TemporaryFailure)
    })?;
    let result = runtime.block_on(work);
    // A DNS lookup that is still in progress must not delay the exit.
    runtime.shutdown_background();
    Ok(result)
}
