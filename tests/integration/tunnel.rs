//! Sources that find the public address through a tunnel, whose public end is simulated.

#[cfg(unix)]
mod failing_program;
mod simulated;
