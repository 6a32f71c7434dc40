//! `cargo xtask live`: checks what Dynflare assumes about the default IP lookup services, about
//! Cloudflare and about the providers' hosts, and prints one table. Only an IP lookup service gets
//! a second chance.

mod cloudflare;
mod program;
mod provider_hosts;
mod row;
mod services;

use program::IsolatedProgram;
use row::{LiveOutcome, LiveRow};

/// Runs all checks with this program. Fails if one of them does.
pub(crate) fn run(program: &str) -> Result<(), String> {
    let program = IsolatedProgram::new(program)?;

    let mut rows = services::check(&program)
        .unwrap_or_else(|reason| vec![LiveRow::new("IP lookup services", Err(reason))]);
    rows.push(LiveRow::new("Cloudflare, invalid token", cloudflare::check_refusal(&program)));
    rows.push(LiveRow::new("Cloudflare, address ranges", cloudflare::check_ranges()));
    rows.push(cloudflare::check_writing(&program));
    rows.extend(provider_hosts::check());

    row::print_table(&rows);

    match rows.iter().filter(|row| row.outcome == LiveOutcome::Failed).count() {
        0 => Ok(()),
        failed => Err(format!("{failed} of {} checks failed", rows.len())),
    }
}
