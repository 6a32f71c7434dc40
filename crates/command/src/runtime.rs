//! The asynchronous runtime of a command.

use crate::exit::Exit;
use crate::options::OutputFormat;
use crate::output::Output;
use std::future::Future;
use tokio::runtime::Builder;

/// Runs the command in a single-threaded runtime.
pub fn block_on(format: OutputFormat, command: impl Future<Output = Exit>) -> Exit {
    match Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => {
            let exit = runtime.block_on(command);
            // A DNS lookup that is still in progress must not delay the exit.
            runtime.shutdown_background();
            exit
        }
        Err(error) => {
            let text = format!("error: cannot start\n  cause: {error}");
            Output::without_masking(format).fail(&text, Exit::TemporaryFailure)
        }
    }
}
