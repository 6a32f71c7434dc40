//! Starts a program, checks its result, and waits for conditions.
//!
//! | to | use |
//! |---|---|
//! | write an async test | [`crate::test`] |
//! | start a program with a clean environment | [`TestCommand`] |
//! | check its exit code and output | [`TestOutput`] |
//! | follow a daemon | [`TestProcess`] |
//! | wait for anything else | [`wait_until`], [`wait_for`] |
//!
//! A test that fails shows each command with both of its outputs.
//!
//! The servers of an async test run on the test's own thread, so the functions that wait are async.
//! Other tests use the versions whose names end with `_blocking`.

mod clock;
mod command;
mod output;
mod pipes;
mod process;
mod runtime;
mod time_limit;
mod wait;

pub use clock::ClockHold;
pub use command::TestCommand;
pub use output::TestOutput;
pub use process::TestProcess;
pub use runtime::{note_statement, run_test};
pub use wait::{uninterrupted, wait_for, wait_for_blocking, wait_until, wait_until_blocking};
