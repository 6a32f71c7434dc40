//! Project tasks that need the program's own code. `cargo xtask` starts this program and explains
//! the tasks.
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a command-line tool for developers"
)]

mod bench;
mod docs;
mod live;

use std::process::ExitCode;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match arguments.as_slice() {
        ["bench"] => bench::run(None),
        ["bench", "--previous", previous] => bench::run(Some(previous)),
        ["bench", program] => bench::run_on(program, None),
        ["bench", program, "--previous", previous] => bench::run_on(program, Some(previous)),
        ["cluster", program] => bench::cluster(program),
        ["dns"] => bench::dns(),
        ["docs"] => docs::run(docs::DocsMode::Write),
        ["docs", "--check"] => docs::run(docs::DocsMode::Check),
        ["home", program] => bench::home(std::path::Path::new(program)),
        ["live", program] => live::run(program),
        // `scale` starts this process for each of its runs.
        ["measure", until, program, arguments @ ..] => {
            bench::measure_for_parent(until, program, arguments)
                .map(|figures| println!("{figures}"))
        }
        ["measure-confirm", program, count] => {
            bench::confirm_for_parent(program, count).map(|figures| println!("{figures}"))
        }
        // `bench` starts this process in the lab.
        ["measure-runs", program] => bench::print_single_runs(program),
        ["measure-runs", program, "update"] => bench::update_single_runs(program),
        ["compare-runs", program, previous] => bench::print_comparison(program, previous),
        ["reaction", program] => bench::react(program),
        ["scale", program] => bench::scale(program, ""),
        ["scale", program, filter] => bench::scale(program, filter),
        ["soak", program] => bench::soak(program, bench::soak::ROUNDS),
        ["soak", program, rounds] => match rounds.parse() {
            Ok(rounds) => bench::soak(program, rounds),
            Err(_) => Err(format!("invalid number of rounds `{rounds}`")),
        },
        ["tasks", program, options @ ..] => bench::tasks(program, options),
        // `tasks` starts this process in the lab.
        ["measure-tasks", program, options @ ..] => bench::print_tasks(program, options),
        ["traffic", program] => bench::traffic(std::path::Path::new(program)),
        _ => Err("unknown task or arguments; run `cargo xtask` for a list".to_owned()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("{message}");
            ExitCode::FAILURE
        }
    }
}
