//! Project tasks. `cargo xtask` lists them.
//!
//! This crate has no dependencies, so that it starts at once. Tasks that need the program's own
//! code are in `crates/tools/devtools`.
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "a command-line tool for developers"
)]

mod command;
mod cross;
mod emulate;
mod files;
mod fuzz;
mod licenses;
mod package;
mod platform;
mod publish;
mod release;
mod repository;
mod reproducible;
mod set;
mod test;
mod version;

use std::process::{Command, ExitCode};

const USAGE: &str = "usage: cargo xtask COMMAND

  bench           build and measure the program, and update docs/performance.md
  bench PROGRAM   measure an existing program and print the figures
  bench [PROGRAM] --previous OLD
                  also compare the CPU time and the size with OLD, the program of the previous \
                      release
  build PLATFORM [small]
                  build the static program for a processor with Linux, or the small program for \
                      routers; without a
                  valid PLATFORM, list them
  cluster PROGRAM
                  measure how many updates one and two instances of `dynflare serve` with a shared \
                      database process
  dns             measure the embedded name server, BIND and Knot, and print the figures
  dns compare     send the same queries and updates to the embedded name server and BIND, and \
      explain the differences
  docs [--check]  write the generated pages, or list the outdated ones
  emulate PLATFORM
                  test the program for another processor with QEMU
  fuzz [SECONDS]  run every fuzz target for a minute, or for this many seconds
  home PROGRAM    measure how soon visitors get a new address, and update docs/performance.md
  install         install what the system tests need
  live PROGRAM    check the default IP lookup services, Cloudflare and the hosts of all providers
                  on the Internet; with LIVE_CLOUDFLARE_TOKEN and LIVE_CLOUDFLARE_NAME, also
                  write a test record
  package KIND PROGRAM DIRECTORY
                  package an existing program: deb, rpm, ipk (OpenWrt), image, or image-files \
                      (only the files of the
                  image); an image and ipk need a static program
  publish check TAG OWNER/NAME
                  fail unless the tag and the repository on GitHub are those in Cargo.toml
  publish image FOLDER OWNER/NAME
                  push the container image with the programs in the folder of `release`
  publish files FOLDER OWNER/NAME
                  upload the folder of `release`, and make the release public
  reaction PROGRAM
                  measure in a lab how soon DNS follows an address change, and update \
                      docs/performance.md
  release [PART...]
                  build and check the files of a release in target/release-files, by default the \
                      required ones; a PART
                  is a PLATFORM of `build`, or a package such as aarch64-openwrt
  release [--tag TAG] [--include FOLDER]
                  the same for a real release; with FOLDER, take the files from FOLDER/PART \
                      instead of building them
  reproducible [PLATFORM]
                  build the static program twice, in different folders, and compare the results
  scale PROGRAM [TEXT]
                  measure how time and memory grow with the number of records, zones and accounts, \
                      and print
                  the figures; with TEXT, only the rows that contain it
  set repository OWNER/NAME
                  change the repository on GitHub and the name of the image in all files
  set version VERSION
                  change the version in all files
  soak PROGRAM [ROUNDS]
                  measure memory, CPU time and wake-ups over 10,000 rounds, a day, and an idle \
                      minute
  tasks PROGRAM [MILLISECONDS [HOSTNAMES]...]
                  measure each task, report and page of the web UI with this round trip \
                      (default: 50) and these numbers of hostnames, and print the figures
  test            install what the tests need, and run all tests and checks, as CI does
  test quick      run the format check, the lints, and `cargo test`, which needs only Rust
  traffic PROGRAM
                  measure for an hour how much traffic the daemon causes, and update \
                      docs/performance.md
";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let result = match arguments.as_slice() {
        ["dns", "compare"] => run_program(
            &["--package", "dynflare-authoritative-dns", "--example", "compare"],
            &arguments,
        ),
        ["docs" | "live", ..] => run_program(&["--package", "devtools"], &arguments),
        [
            "bench" | "cluster" | "dns" | "home" | "reaction" | "scale" | "soak" | "tasks"
            | "traffic",
            ..,
        ] => run_program(&["--profile", "measure", "--package", "devtools"], &arguments),
        ["build", platform] => cross::run(platform, cross::Size::Full),
        ["build", platform, "small"] => cross::run(platform, cross::Size::Small),
        ["emulate", platform] => emulate::run(platform),
        ["fuzz"] => fuzz::run(60),
        ["fuzz", seconds] => seconds.parse().map_err(|_| USAGE.to_owned()).and_then(fuzz::run),
        ["install"] => test::install(),
        ["package", kind, program, output] => package::run(kind, program, output),
        ["publish", "check", tag, repository] => publish::check(tag, repository),
        ["publish", "files", folder, repository] => publish::files(folder, repository),
        ["publish", "image", folder, repository] => publish::image(folder, repository),
        ["release", options @ ..] => release::run(options),
        ["reproducible"] => reproducible::run(None),
        ["reproducible", platform] => reproducible::run(Some(platform)),
        ["set", "repository", repository] => set::repository(repository),
        ["set", "version", version] => set::version(version),
        ["test"] => test::run(),
        ["test", "quick"] => test::run_quick(),
        _ => Err(USAGE.to_owned()),
    };
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(message) => {
            eprintln!("{message}");
            ExitCode::FAILURE
        }
    }
}

/// Builds a program of the workspace and runs one of its tasks. The task prints its own errors.
fn run_program(program: &[&str], arguments: &[&str]) -> Result<(), String> {
    let status = Command::new("cargo")
        .args(["run", "--quiet"])
        .args(program)
        .arg("--")
        .args(arguments)
        .status();
    match status {
        Ok(status) if status.success() => Ok(()),
        Ok(_) => Err(format!("`{}` failed", arguments.join(" "))),
        Err(error) => Err(format!("cannot run cargo: {error}")),
    }
}
