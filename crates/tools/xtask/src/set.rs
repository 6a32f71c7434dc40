//! `cargo xtask set`: changes the version or the repository in `Cargo.toml`, and in the files that
//! must repeat it.

use crate::command::run_command;
use crate::files::{root, tracked_files, with_path};
use crate::repository::Repository;
use crate::version::{ReleaseVersion, VERSION};
use std::fs;
use std::process::Command;

/// The files that contain the version, and the text around it. The manifests with the image's tag
/// are not listed.
const VERSION_COPIES: &[(&str, &str)] = &[
    ("Cargo.toml", "[workspace.package]\nversion = \"{}\""),
    ("docs/dynflare.1", "\"dynflare {}\""),
    ("docs/dynflare.1", "\nv{}\n"),
    ("etc/container/Containerfile", "image.version=\"{}\""),
    ("etc/helm/dynflare/Chart.yaml", "\nversion: {}\nappVersion: \"{}\""),
    ("etc/home-assistant/config.yaml", "\nversion: \"{}\""),
    ("etc/homebrew/dynflare.rb", "tag: \"v{}\""),
];

/// Changes the version.
pub(crate) fn version(new: &str) -> Result<(), String> {
    let new = ReleaseVersion::parse(new)?;
    let repository = Repository::own()?;
    rewrite(|file, text| with_version(file, text, repository, new))?;

    run_command(
        Command::new("cargo").args(["update", "--quiet", "--workspace"]).current_dir(root()),
    )?;
    println!("next: describe {new} in CHANGELOG.md, with its upgrade steps");
    Ok(())
}

/// Changes the repository.
pub(crate) fn repository(new: &str) -> Result<(), String> {
    let new = Repository::parse(new)?;
    let old = Repository::own()?;
    rewrite(|_, text| Ok(with_repository(text, old, new)))?;

    // Lines with links have another length now.
    run_command(Command::new("cargo").args(["fmt", "--all"]).current_dir(root()))
}

/// Applies a change to all text files. After an error in `change`, no file is written.
fn rewrite(change: impl Fn(&str, &str) -> Result<String, String>) -> Result<(), String> {
    let mut changed = Vec::new();
    for (file, text) in editable_files()? {
        let new = change(&file, &text)?;
        if new != text {
            changed.push((file, new));
        }
    }

    for (file, text) in changed {
        let path = root().join(&file);
        fs::write(&path, text).map_err(with_path(&path))?;
        println!("changed {file}");
    }
    Ok(())
}

/// The text files with their content, except for the test data that earlier versions have written.
fn editable_files() -> Result<Vec<(String, String)>, String> {
    let mut found = Vec::new();
    for file in tracked_files()?.into_iter().filter(|file| !file.contains("/released/")) {
        let path = root().join(&file);
        if let Ok(text) = String::from_utf8(fs::read(&path).map_err(with_path(&path))?) {
            found.push((file, text));
        }
    }
    Ok(found)
}

fn with_version(
    file: &str,
    text: &str,
    repository: Repository,
    new: ReleaseVersion,
) -> Result<String, String> {
    let image = |version: ReleaseVersion| format!("{}:{}", repository.image(), version.line());
    let mut text = replace_name(text, &image(VERSION), &image(new));
    for (_, pattern) in VERSION_COPIES.iter().filter(|(name, _)| *name == file) {
        let old = pattern.replace("{}", VERSION.0);
        if !text.contains(&old) {
            return Err(format!("{file} does not contain {old:?}; nothing was changed"));
        }
        text = text.replace(&old, &pattern.replace("{}", new.0));
    }
    Ok(text)
}

/// Replaces the name where it means the repository. On its own, it can also be a part of a path.
fn with_repository(text: &str, old: Repository, new: Repository) -> String {
    let mut text = replace_name(text, &old.image(), &new.image());
    for before in ["github.com/", "github:", "--repo "] {
        text = replace_name(&text, &format!("{before}{}", old.0), &format!("{before}{}", new.0));
    }
    text
}

/// Replaces a name, unless it is the beginning of a longer one.
fn replace_name(text: &str, old: &str, new: &str) -> String {
    let mut pieces = text.split(old);
    let mut result = pieces.next().unwrap_or_default().to_owned();
    for rest in pieces {
        let is_longer =
            rest.starts_with(|c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_'));
        result.push_str(if is_longer { old } else { new });
        result.push_str(rest);
    }
    result
}

#[cfg(test)]
mod tests {
    use super::{
        ReleaseVersion, Repository, VERSION, editable_files, with_repository, with_version,
    };

    #[test]
    fn a_new_repository_replaces_every_mention_except_in_paths() {
        let old = Repository::own().expect("Cargo.toml names it");
        let mut changed = 0;
        for (file, text) in editable_files().expect("a clone") {
            let new = with_repository(&text, old, Repository("Other/Name"));
            for line in new.lines() {
                for (start, name) in line.match_indices(old.0) {
                    let is_path = line[start + name.len()..].starts_with(".toml")
                        || ["/etc/", "git.example/"]
                            .iter()
                            .any(|folder| line[..start].ends_with(folder));
                    assert!(is_path, "{file}: {line}");
                }
            }
            assert!(
                !new.contains(&old.image().replace(&old.0.to_lowercase(), "Other/Name")),
                "{file}"
            );
            changed += usize::from(new != text);
        }
        assert!(changed > 30, "{changed}");
    }

    #[test]
    fn keeps_a_longer_name() {
        let text =
            "https://github.com/a/b.git, https://github.com/a/b-tap, ghcr.io/a/b:1, /etc/a/b";
        assert_eq!(
            with_repository(text, Repository("a/b"), Repository("C/d")),
            "https://github.com/C/d.git, https://github.com/a/b-tap, ghcr.io/c/d:1, /etc/a/b"
        );
    }

    #[test]
    fn a_new_version_replaces_every_copy_in_the_packaging_files() {
        let repository = Repository::own().expect("Cargo.toml names it");
        let change =
            |file: &str, text: &str| with_version(file, text, repository, ReleaseVersion("99.8.7"));
        let mut changed = Vec::new();
        for (file, text) in editable_files().expect("a clone") {
            let new = change(&file, &text).expect("the file contains its pattern");
            if file.starts_with("etc/") && !file.starts_with("etc/licenses/")
                || file == "docs/dynflare.1"
            {
                let old_tag = format!(":{}\n", VERSION.line());
                assert!(!new.contains(VERSION.0) && !new.contains(&old_tag), "{file}");
            }
            if new != text {
                changed.push(file);
            }
        }
        assert!(changed.contains(&"Cargo.toml".to_owned()), "{changed:?}");
        assert!(change("Cargo.toml", "").is_err());
    }
}
