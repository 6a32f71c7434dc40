//! Stands in for `unit.rs` in a build that cannot have the service of systemd.

use crate::cli::args::CliCommand;
use crate::cli::setup::MachineReport;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_config::Environment;
use std::ffi::OsString;

pub(super) fn run(_: &[OsString], _: &CliCommand, _: &Invocation, _: &Environment) -> Option<Exit> {
    None
}

pub(super) fn receive(
    _: &[OsString],
    _: &Environment,
) -> Option<(Vec<OsString>, Environment, MachineReport)> {
    None
}
