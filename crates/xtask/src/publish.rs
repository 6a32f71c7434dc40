//! `cargo xtask publish`: uploads the folder of `cargo xtask release` to GitHub, and the container image to a registry.
//!
//! The release becomes public in the last step, and every step can be repeated after a failure. The caller logs in to
//! both with `gh` and `buildah`.

use crate::command::command_output;
use crate::files::{file_names, with_path};
use crate::package::ImageStore;
use crate::platform::PLATFORMS;
use crate::release::CHECKSUMS;
use crate::version::{ReleaseVersion, VERSION};
use std::path::Path;
use std::process::Command;

/// Publishes the files in `folder`, and the image with the name `image`, which has no tag.
pub(crate) fn run(folder: &str, image: &str) -> Result<(), String> {
    let folder = Path::new(folder).canonicalize().map_err(with_path(Path::new(folder)))?;
    command_output(Command::new("sha256sum").args(["--check", CHECKSUMS]).current_dir(&folder))?;
    // Registries do not accept capital letters, which the name of a repository can contain.
    push_image(&folder, &image.to_lowercase())?;
    let files = file_names(&folder)?;
    let gh = |arguments: &[&str]| command_output(Command::new("gh").args(arguments).current_dir(&folder));
    println!("{}", upload(VERSION, &files, gh)?);
    Ok(())
}

/// Pushes the images of all platforms under the same name. Container engines choose the one for their processor.
fn push_image(folder: &Path, image: &str) -> Result<(), String> {
    const LIST: &str = "dynflare";
    let store = ImageStore::new()?;
    store.run(&["manifest", "create", LIST])?;
    for platform in PLATFORMS {
        let program = folder.join(format!("dynflare-{}", platform.name()));
        store.build(&program, &["--platform", platform.container, "--manifest", LIST])?;
    }
    for tag in VERSION.image_tags() {
        // The OCI format, which is the default, has no HEALTHCHECK.
        store.run(&[
            "manifest",
            "push",
            "--all",
            "--format",
            "v2s2",
            LIST,
            &format!("docker://{image}:{tag}"),
        ])?;
        println!("pushed {image}:{tag}");
    }
    Ok(())
}

/// Uploads the files to a draft, which is that of an earlier attempt if there is one, and makes it public.
fn upload(
    version: ReleaseVersion,
    files: &[String],
    mut gh: impl FnMut(&[&str]) -> Result<String, String>,
) -> Result<String, String> {
    let tag = version.tag();
    match gh(&["release", "view", &tag, "--json", "isDraft", "--jq", ".isDraft"]) {
        Ok(is_draft) if is_draft == "true" => {}
        Ok(_) => return Ok(format!("{tag} is already public; its files were not changed")),
        Err(error) if error.contains("release not found") => {
            gh(&["release", "create", &tag, "--draft", "--verify-tag", "--generate-notes"])?;
        }
        Err(error) => return Err(error),
    }
    let files: Vec<&str> = files.iter().map(String::as_str).collect();
    gh(&[&["release", "upload", &tag, "--clobber"], &files[..]].concat())?;
    gh(&["release", "edit", &tag, "--draft=false", &format!("--prerelease={}", version.is_prerelease())])?;
    Ok(format!("published {tag}"))
}

#[cfg(test)]
mod tests {
    use super::{ReleaseVersion, upload};

    /// The commands after the first one, if that has this answer and the command `failing` fails.
    fn commands(version: &'static str, state: Result<&str, &str>, failing: &str) -> (Vec<String>, bool) {
        let mut commands = Vec::new();
        let result = upload(ReleaseVersion(version), &["file".to_owned()], |arguments| {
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
        let create = "create v1.0.0 --draft --verify-tag --generate-notes".to_owned();
        let upload = "upload v1.0.0 --clobber file".to_owned();
        let edit = "edit v1.0.0 --draft=false --prerelease=false".to_owned();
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
    fn marks_a_prerelease() {
        let (commands, _) = commands("1.0.0-rc.1", Ok("true"), "");
        assert_eq!(commands[1], "edit v1.0.0-rc.1 --draft=false --prerelease=true");
    }
}
