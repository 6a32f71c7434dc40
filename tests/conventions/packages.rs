//! Checks the files for packaging and deployment: their paths exist, they contain the current
//! version, and only one page of the manual needs a release.

use crate::examples::document;
use crate::{files, root};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::requirements::installed;
use std::process::Command;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The tag of container images that moves with each patch release.
const LINE: &str = concat!(env!("CARGO_PKG_VERSION_MAJOR"), ".", env!("CARGO_PKG_VERSION_MINOR"));

/// The repository on GitHub, as OWNER/NAME.
fn repository() -> &'static str {
    env!("CARGO_PKG_REPOSITORY").trim_start_matches("https://github.com/")
}

/// The name of the published image.
fn image() -> String {
    format!("ghcr.io/{}", repository().to_lowercase())
}

/// The paths in this repository that a text contains.
fn paths(text: &str) -> Vec<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"._-/".contains(c));
    words
        .filter(|word| ["./", "docs/", "etc/"].iter().any(|start| word.starts_with(start)))
        .collect()
}

#[test]
fn the_files_used_by_the_flake_and_the_formula_exist() {
    for file in ["flake.nix", "etc/homebrew/dynflare.rb"] {
        let text = document(file);
        let taken = paths(&text);
        assert!(taken.contains(&"docs/dynflare.1"), "{file}: {taken:?}");
        for path in taken {
            assert!(root().join(path).exists(), "{file} takes {path}, which does not exist");
        }
    }
}

#[test]
fn all_packaging_files_contain_the_current_version() {
    let image = format!("image: {}:{LINE}\n", image());
    for (file, expected) in [
        ("README.md", format!("Rust {} or newer", env!("CARGO_PKG_RUST_VERSION"))),
        ("etc/container/Containerfile", format!("image.version=\"{VERSION}\"")),
        (
            "etc/helm/dynflare/Chart.yaml",
            format!("\nversion: {VERSION}\nappVersion: \"{VERSION}\"\n"),
        ),
        ("etc/home-assistant/config.yaml", format!("\nversion: \"{VERSION}\"\n")),
        ("etc/homebrew/dynflare.rb", format!(", tag: \"v{VERSION}\"\n")),
        ("etc/kubernetes/base/deployment.yaml", image.clone()),
        ("etc/kubernetes/cronjob/cronjob.yaml", image),
        ("flake.nix", "./Cargo.toml)).workspace.package.version;".to_owned()),
    ] {
        assert!(document(file).contains(&expected), "{file} does not say {expected:?}");
    }
}

#[test]
fn only_one_page_of_the_manual_needs_a_release() {
    const DOWNLOADS: &str = "docs/development/downloads.md";
    let mut pages = files("docs", "md");
    pages.push(("README.md".to_owned(), document("README.md")));

    let repository = repository();
    let releases = format!("{repository}/releases");
    let flake = format!("github:{repository}");
    for offer in
        [&*image(), &releases, &flake, "binstall", "gh attestation", &format!("{repository}`")]
    {
        for (page, text) in &pages {
            assert_eq!(text.contains(offer), page == DOWNLOADS, "{page}: {offer}");
        }
    }
}

#[test]
fn the_installer_and_the_manifests_use_the_repository_of_the_workspace() {
    let url = env!("CARGO_PKG_REPOSITORY");
    for (file, expected) in [
        ("install.sh", format!("url=${{1:-{url}/releases/")),
        ("etc/helm/dynflare/values.yaml", format!("repository: {}\n", image())),
        ("etc/home-assistant/Dockerfile", format!("FROM {}:", image())),
        ("etc/homebrew/dynflare.rb", format!("url \"{url}.git\"")),
        ("SECURITY.md", format!("({url}/security/advisories/new)")),
    ] {
        assert!(
            document(file).contains(&expected),
            "{file} does not say {expected:?}; use `cargo xtask set`"
        );
    }
}

#[test]
fn no_manifest_repeats_the_version() {
    for (file, text) in
        files("crates", "toml").iter().filter(|(file, _)| file.ends_with("/Cargo.toml"))
    {
        assert!(text.contains("\nversion.workspace = true\n"), "{file}");
    }
    for line in document("Cargo.toml").lines().filter(|line| line.contains("path = ")) {
        assert!(!line.contains("version"), "{line}");
    }
}

#[test]
fn cargo_binstall_finds_the_program_of_every_linux_platform() {
    let manifest: toml::Table = document("Cargo.toml").parse().expect("TOML");
    let overrides = &manifest["package"]["metadata"]["binstall"]["overrides"];
    let platforms = document("crates/tools/xtask/src/platform.rs");
    let values = |key: &'static str| {
        platforms.lines().filter_map(move |line| line.trim().strip_prefix(key)?.split('"').nth(1))
    };
    assert!(values("target: ").count() >= 6);
    for (processor, target) in values("processor: ").zip(values("target: ")) {
        let url = overrides.get(target).and_then(|settings| settings["pkg-url"].as_str());
        let expected =
            format!("{{ repo }}/releases/download/v{{ version }}/dynflare-{processor}-linux");
        assert_eq!(url, Some(expected.as_str()), "{target}");
    }
}

#[test]
#[ignore = "needs Git"]
fn git_on_windows_keeps_the_line_endings_of_embedded_files() {
    if !installed(&["git"]) {
        return;
    }
    let clone = Folder::new();
    for (name, text) in
        [(".gitattributes", document(".gitattributes").as_str()), ("style.css", "a\nb\n")]
    {
        clone.file(name, text);
    }
    for arguments in
        [&["init"][..], &["add", "."], &["checkout-index", "--prefix=windows/", "style.css"]]
    {
        let mut git = Command::new("git");
        let ran = git
            .env_clear()
            .current_dir(clone.path())
            .args(["-c", "core.autocrlf=true"])
            .args(arguments)
            .output();
        assert!(ran.as_ref().is_ok_and(|ran| ran.status.success()), "{ran:?}");
    }
    assert_eq!(
        std::fs::read_to_string(clone.path().join("windows/style.css"))
            .expect("Git has written it"),
        "a\nb\n"
    );
}
