//! `dynflare man`: the manual page, made from the definition of the command line.

use crate::cli::args;
use clap_mangen::Man;
use clap_mangen::roff::{Roff, roman};
use dynflare_cli_common::exit;

const DESCRIPTION: &str = "Dynflare updates DNS records when the public IP address of this \
                           machine changes. Without a command, it checks the address and the \
                           records once. The settings are in ~/.config/dynflare/dynflare.toml or \
                           /etc/dynflare/dynflare.toml, and `dynflare init` creates this file.";

/// The page in roff.
pub fn page() -> String {
    let mut roff = Vec::new();
    // Without this change, some options would have no description.
    let command = args::clap_command().mut_args(|argument| argument.hide_short_help(false));
    Man::new(command.long_about(DESCRIPTION))
        .render(&mut roff)
        .expect("writing to memory cannot fail");
    let text = String::from_utf8(roff).expect("the page is made from UTF-8 texts");

    let exit_codes = exit_codes().render();
    // Both texts start with the same definition of apostrophes.
    let exit_codes = exit_codes.lines().skip_while(|line| !line.starts_with(".SH"));
    // The section already has this title.
    let lines = text.lines().filter(|line| *line != "Examples:");
    lines.map(adapt).chain(exit_codes.map(str::to_owned)).map(|line| line + "\n").collect()
}

fn exit_codes() -> Roff {
    let mut roff = Roff::new();
    roff.control("SH", ["EXIT STATUS"]);
    for (exit, meaning) in exit::MEANINGS {
        roff.control("TP", []).text([roman(exit.code().to_string())]).text([roman(*meaning)]);
    }
    roff
}

/// Shows a command as such. The library refers to a manual page for each command, but there is only
/// this one.
fn adapt(line: &str) -> String {
    let command = line.strip_prefix(r"dynflare\-").and_then(|rest| rest.strip_suffix("(1)"));
    match command {
        Some(command) => format!(r"\fBdynflare {command}\fR"),
        None => {
            line.replace(".SH EXTRA", ".SH EXAMPLES").replace(".SH SUBCOMMANDS", ".SH COMMANDS")
        }
    }
}
