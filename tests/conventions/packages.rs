//! Checks the files for packaging and deployment: their paths exist, and they contain the current version.

use crate::examples::document;
use crate::root;

const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The tag of container images that moves with each patch release.
const LINE: &str = concat!(env!("CARGO_PKG_VERSION_MAJOR"), ".", env!("CARGO_PKG_VERSION_MINOR"));

/// The paths in this repository that a text contains.
fn paths(text: &str) -> Vec<&str> {
    let words = text.split(|c: char| !c.is_ascii_alphanumeric() && !"._-/".contains(c));
    words.filter(|word| ["./", "docs/", "etc/"].iter().any(|start| word.starts_with(start))).collect()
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
    let image = format!("image: ghcr.io/dynflare/dynflare:{LINE}\n");
    for (file, expected) in [
        (".github/workflows/release.yml", "$GITHUB_REPOSITORY:${version%.*}\"".to_owned()),
        ("README.md", format!("Rust {} or newer", env!("CARGO_PKG_RUST_VERSION"))),
        ("docs/guide/installation.md", format!("Rust {} or newer", env!("CARGO_PKG_RUST_VERSION"))),
        ("etc/container/compose.yaml", image.clone()),
        ("etc/helm/dynflare/Chart.yaml", format!("\nversion: {VERSION}\nappVersion: \"{VERSION}\"\n")),
        ("etc/home-assistant/config.yaml", format!("\nversion: \"{VERSION}\"\n")),
        ("etc/homebrew/dynflare.rb", format!("/refs/tags/v{VERSION}.tar.gz\"\n")),
        ("etc/kubernetes/base/deployment.yaml", image.clone()),
        ("etc/kubernetes/cronjob/cronjob.yaml", image),
        ("flake.nix", "./Cargo.toml)).workspace.package.version;".to_owned()),
    ] {
        assert!(document(file).contains(&expected), "{file} does not say {expected:?}");
    }
}
