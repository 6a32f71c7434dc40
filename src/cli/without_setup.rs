//! Stands in for `setup.rs` in a build without the feature `setup`.

use crate::cli::args::CliCommand;
use crate::cli::context::CommandContext;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_config::{ConfigNotice, Environment, Settings};
use std::ffi::OsString;

/// Only `doctor` looks at the machine.
pub(super) struct NoMachineReport;
pub(super) use NoMachineReport as MachineReport;

pub(super) fn with_converters(environment: &Environment) -> Environment {
    environment.clone()
}

pub(super) fn completion_candidates(_: &[OsString], _: &Environment) -> Option<String> {
    None
}

pub(super) fn machine_report(_: &CliCommand, _: &Invocation) -> MachineReport {
    MachineReport
}

pub(super) fn prepare_first_start(_: &Invocation, _: &Environment, _: &Output) -> Option<Exit> {
    None
}

pub(super) fn reminder(_: &Settings, _: bool) -> Option<ConfigNotice> {
    None
}

pub(super) fn run(_: &CliCommand, _: &CommandContext<'_>, _: &MachineReport) -> Exit {
    unreachable!("invariant: this build has no further commands")
}
