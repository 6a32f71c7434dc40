//! `cargo xtask publish`: uploads the folder of `cargo xtask release` to GitHub, and the container
//! image to a registry.
//!
//! The steps are separate commands, because the workflow attests the image before the release
//! becomes public. Every step can be repeated after a failure. The caller logs in with `gh` and
//! `buildah`.

use crate::command::command_output;
use crate::cross::Size;
use crate::files::{file_names, with_path};
use crate::package::ImageStore;
use crate::release::{CHECKSUMS, LICENSES, Part};
use crate::repository::Repository;
use crate::version::{ReleaseVersion, VERSION};
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Fails if a release with this tag must not be published in this repository.
pub(crate) fn check(tag: &str, repository: &str) -> Result<(), String> {
    destination(repository)?;
    VERSION.check_tag(tag)
}

/// Pushes the images of all platforms in the folder under one name. Container engines choose the
/// one for their processor. Prints the name and the digest as outputs of a step on GitHub.
pub(crate) fn image(folder: &str, repository: &str) -> Result<(), String> {
    const LIST: &str = "dynflare";
    let image = destination(repository)?.image();
    let folder = checked_folder(folder)?;

    let store = ImageStore::new()?;
    store.run(&["manifest", "create", LIST])?;
    for part in parts_in(&file_names(&folder)?) {
        if let Part::Linux(platform, Size::Full) = part {
            store.build(&folder.join(platform.program_name()), platform, &["--manifest", LIST])?;
        }
    }

    let mut digests = Vec::new();
    for tag in VERSION.image_tags() {
        digests.push(store.push_list(LIST, &format!("{image}:{tag}"))?);
        eprintln!("pushed {image}:{tag}");
    }
    digests.dedup();
    let [digest] = &digests[..] else {
        return Err(format!(
            "one attestation cannot cover all tags, because their digests differ: {digests:?}"
        ));
    };
    println!("name={image}\ndigest={digest}");
    Ok(())
}

/// Uploads the files in the folder, and makes the release public.
pub(crate) fn files(folder: &str, repository: &str) -> Result<(), String> {
    let repository = destination(repository)?;
    let folder = checked_folder(folder)?;

    let files = file_names(&folder)?;
    let gh = |arguments: &[&str]| {
        command_output(
            Command::new("gh").args(arguments).env("GH_REPO", repository.0).current_dir(&folder),
        )
    };
    println!("{}", upload(VERSION, &files, &notes(repository, &files), gh)?);
    Ok(())
}

/// The repository with this name, if it is the one in `Cargo.toml`.
fn destination(repository: &str) -> Result<Repository<'static>, String> {
    let own = Repository::own()?;
    own.check_destination(Repository::parse(repository)?)?;
    Ok(own)
}

/// The absolute path of a folder that contains a complete and intact release.
fn checked_folder(folder: &str) -> Result<PathBuf, String> {
    let folder = Path::new(folder).canonicalize().map_err(with_path(Path::new(folder)))?;
    let required = Part::all().filter(|part| part.is_required()).flat_map(Part::files);
    let mut paths = required.chain([LICENSES.to_owned()]).map(|file| folder.join(file));
    if let Some(missing) = paths.find(|path| !path.is_file()) {
        return Err(format!("{} is missing, and every release needs it", missing.display()));
    }

    command_output(Command::new("sha256sum").args(["--check", CHECKSUMS]).current_dir(&folder))?;
    Ok(folder)
}

/// The parts of a release with these files.
fn parts_in(files: &[String]) -> impl Iterator<Item = Part> {
    Part::all().filter(|part| part.files().iter().any(|file| files.contains(file)))
}

/// The text on the page of the release.
fn notes(repository: Repository, files: &[String]) -> String {
    let pages = format!("https://github.com/{}/blob/{}", repository.0, VERSION.tag());
    let mut notes = format!(
        "[Changes and upgrade steps]({pages}/CHANGELOG.md)\n\n\
         `{LICENSES}` has the licence notices of the programs.\n"
    );

    let experimental: Vec<Part> = parts_in(files).filter(|part| !part.is_required()).collect();
    if !experimental.is_empty() {
        notes.push_str(
            "\nThese files and their images are **experimental**. They have only passed a short \
             check:\n\n",
        );
    }
    for part in experimental {
        let _ = writeln!(notes, "* `{}`", part.files().join("`, `"));
    }
    notes
}

/// Uploads the files to a draft, which is that of an earlier attempt if there is one, and makes it
/// public.
fn upload(
    version: ReleaseVersion,
    files: &[String],
    notes: &str,
    mut gh: impl FnMut(&[&str]) -> Result<String, String>,
) -> Result<String, String> {
    let tag = version.tag();
    match gh(&["release", "view", &tag, "--json", "isDraft", "--jq", ".isDraft"]) {
        Ok(is_draft) if is_draft == "true" => {}
        Ok(_) => return Ok(format!("{tag} is already public; its files were not changed")),
        Err(error) if error.contains("release not found") => {
            gh(&["release", "create", &tag, "--draft", "--verify-tag", "--notes", notes])?;
        }
        Err(error) => return Err(error),
    }
    let files: Vec<&str> = files.iter().map(String::as_str).collect();
    gh(&[&["release", "upload", &tag, "--clobber"], &files[..]].concat())?;
    let prerelease = format!("--prerelease={}", version.is_prerelease());
    gh(&["release", "edit", &tag, "--notes", notes, "--draft=false", &prerelease])?;
    Ok(format!("published {tag}"))
}

#[cfg(test)]
mod tests {
    use super::{ReleaseVersion, Repository, notes, upload};

    /// The commands after the first one, if that has this answer and the command `failing` fails.
    fn commands(
        version: &'static str,
        state: Result<&str, &str>,
        failing: &str,
    ) -> (Vec<String>, bool) {
        let mut commands = Vec::new();
        let result = upload(ReleaseVersion(version), &["file".to_owned()], "text", |arguments| {
            if arguments[1] == "view" {
                return state.map(str::to_owned).map_err(str::to_owned);
            }
            commands.push(arguments[1..].join(" "));
            if arguments[1] == failing { Err("HTTP 502".to_owned()) } else { Ok(String::new()) }
        });
        (commands, result.is_ok())
    }

    #[test]
    fn a_release_stays_a_draft_until_a_repeated_attempt_has_uploaded_all_files() {
        let create = "create v1.0.0 --draft --verify-tag --notes text".to_owned();
        let upload = "upload v1.0.0 --clobber file".to_owned();
        let edit = "edit v1.0.0 --notes text --draft=false --prerelease=false".to_owned();
        assert_eq!(
            commands("1.0.0", Err("release not found"), "upload"),
            (vec![create, upload.clone()], false)
        );
        assert_eq!(commands("1.0.0", Ok("true"), ""), (vec![upload, edit], true));
    }

    #[test]
    fn changes_nothing_if_the_release_is_public_or_its_state_is_unknown() {
        assert_eq!(commands("1.0.0", Ok("false"), ""), (vec![], true));
        assert_eq!(commands("1.0.0", Err("HTTP 502"), ""), (vec![], false));
    }

    #[test]
    fn the_notes_call_the_optional_files_of_the_release_experimental() {
        let notes = |files: [&str; 2]| notes(Repository("a/b"), &files.map(str::to_owned));
        assert!(
            !notes(["dynflare-x86_64-linux", "dynflare-armv7l-linux"]).contains("experimental")
        );
        let mixed = notes(["dynflare-x86_64-linux", "dynflare-macos"]);
        assert!(
            mixed.contains("**experimental**") && mixed.ends_with(":\n\n* `dynflare-macos`\n"),
            "{mixed}"
        );
    }

    #[test]
    fn marks_a_prerelease() {
        let (commands, _) = commands("1.0.0-rc.1", Ok("true"), "");
        assert_eq!(commands[1], "edit v1.0.0-rc.1 --notes text --draft=false --prerelease=true");
    }
}
