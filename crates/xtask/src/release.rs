//! `cargo xtask release`: builds and checks the files of a release that this machine can make, in one folder.
//!
//! Each run starts with an empty folder, and cargo keeps its results, so a repetition only builds what has changed. A
//! rehearsal lists what it leaves out. With a tag, a missing tool is an error.

mod linux;
mod other_systems;

use crate::command::command_output;
use crate::files::{empty_directory, file_names, root, with_path};
use crate::version::VERSION;
use std::fs;
use std::path::Path;
use std::process::Command;

/// The file with the checksums of all others, which `install.sh` reads.
pub(crate) const CHECKSUMS: &str = "SHA256SUMS";

/// The arguments of the command.
#[derive(Debug, Default, PartialEq, Eq)]
struct ReleaseOptions<'a> {
    /// The Git tag of a real release.
    tag: Option<&'a str>,
    /// A folder with the programs that other systems have built.
    include: Option<&'a str>,
    /// What to build on Linux. Empty means everything.
    parts: Vec<&'a str>,
}

impl<'a> ReleaseOptions<'a> {
    fn parse(mut arguments: &[&'a str]) -> Result<Self, String> {
        let mut options = Self::default();
        while let [first, rest @ ..] = arguments {
            arguments = rest;
            let option = match *first {
                "--tag" => &mut options.tag,
                "--include" => &mut options.include,
                part => {
                    options.parts.push(part);
                    continue;
                }
            };
            *option = Some(*arguments.split_off_first().ok_or_else(|| format!("{first} needs a value"))?);
        }
        if options.tag.is_some() && !options.parts.is_empty() {
            return Err(format!("`{}`: a release with a tag contains all parts", options.parts[0]));
        }
        Ok(options)
    }
}

/// Fills the folder, and lists its files and what is missing.
pub(crate) fn run(arguments: &[&str]) -> Result<(), String> {
    let options = ReleaseOptions::parse(arguments)?;
    options.tag.map_or(Ok(()), |tag| VERSION.check_tag(tag))?;
    let folder = root().join("target/release-files");
    let left_out = if cfg!(target_os = "linux") {
        let plan = linux::LinuxRelease::plan(&options)?;
        empty_directory(&folder)?;
        let other_systems = other_systems::include(&options, &folder)?;
        let left_out = [plan.build(&folder)?, other_systems].concat();
        let script = root().join("install.sh");
        fs::copy(&script, folder.join("install.sh")).map_err(with_path(&script))?;
        write_checksums(&folder)?;
        left_out
    } else {
        empty_directory(&folder)?;
        other_systems::build(&folder)?;
        vec!["the files for the other systems".to_owned()]
    };
    println!("Dynflare {VERSION} is in {} (sizes in bytes):", folder.display());
    for name in file_names(&folder)? {
        let path = folder.join(&name);
        println!("{:>10}  {name}", fs::metadata(&path).map_err(with_path(&path))?.len());
    }
    for part in left_out {
        println!("not built: {part}");
    }
    Ok(())
}

fn write_checksums(folder: &Path) -> Result<(), String> {
    let sums = command_output(Command::new("sha256sum").args(file_names(folder)?).current_dir(folder))?;
    let path = folder.join(CHECKSUMS);
    fs::write(&path, sums + "\n").map_err(with_path(&path))
}

/// Checks that a program starts and has the version of the release.
fn check_version(mut program: Command) -> Result<(), String> {
    let shown = command_output(program.arg("--version"))?;
    if shown == format!("dynflare {VERSION}") { Ok(()) } else { Err(format!("{program:?} prints `{shown}`")) }
}

/// Checks that a program updates a record. The demo has its own sources and name server.
fn check_demo(mut program: Command) -> Result<(), String> {
    command_output(program.args(["demo", "--once"])).map(drop)
}

#[cfg(test)]
mod tests {
    use super::ReleaseOptions;

    #[test]
    fn only_a_rehearsal_can_choose_parts() {
        let parse = ReleaseOptions::parse;
        let rehearsal = ReleaseOptions { tag: None, include: Some("in"), parts: vec!["a", "b"] };
        assert_eq!(parse(&["a", "--include", "in", "b"]), Ok(rehearsal));
        assert_eq!(parse(&["--tag", "v1"]).map(|options| options.tag), Ok(Some("v1")));
        assert_eq!(
            parse(&["--tag", "v1", "a"]),
            Err("`a`: a release with a tag contains all parts".to_owned())
        );
        assert_eq!(parse(&["--tag"]), Err("--tag needs a value".to_owned()));
    }
}
