//! Checks the conventions of the project: module dependencies, file structure, documentation and
//! packaging.

mod examples;
mod guides;
mod imports;
#[cfg(target_os = "linux")]
mod isolation;
mod logged_secrets;
mod mentions;
mod packages;
mod requirements;
mod schema;
mod source_files;
mod stable_items;
mod workflows;

use std::fs;
use std::path::{Path, PathBuf};

/// The root of the repository.
fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
}

/// All files with this extension below `folder`, as (path in the repository, text).
fn files(folder: &str, ending: &str) -> Vec<(String, String)> {
    let mut found = Vec::new();
    let mut folders = vec![root().join(folder)];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder).expect("the folder is part of the checkout") {
            let path = entry.expect("a readable folder entry").path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|found| found == ending) {
                found
                    .push((relative(&path), fs::read_to_string(&path).expect("a UTF-8 text file")));
            }
        }
    }
    found.sort();
    found
}

/// The folder of each crate, such as `crates/core`. The program itself is in the root.
fn crates() -> Vec<String> {
    let manifests = files("crates", "toml").into_iter().map(|(path, _)| path);
    manifests.filter_map(|path| Some(path.strip_suffix("/Cargo.toml")?.to_owned())).collect()
}

fn relative(path: &Path) -> String {
    path.strip_prefix(root()).expect("below the checkout").to_string_lossy().into_owned()
}
