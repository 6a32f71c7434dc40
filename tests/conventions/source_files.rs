//! Checks source files: unique type names, module documentation, no open tasks, and a reason for
//! each dependency.

use crate::{crates, files, root};
use std::collections::{BTreeMap, BTreeSet};

fn sources() -> Vec<(String, String)> {
    ["src", "crates", "tests"].iter().flat_map(|folder| files(folder, "rs")).collect()
}

/// Types that every module may have, because they are used through their module.
const SHARED_NAMES: &[&str] = &["Args", "Error", "Result"];

/// Types with two versions in different files, of which every build contains one.
const TWO_VERSIONS: &[(&str, &str)] = &[
    ("NetworkWatcher", "Linux has rtnetlink; other systems need a library"),
    ("NotifySocket", "systems without Unix sockets have an empty type"),
    ("ServeSettings", "builds without the feature `serve` have an empty type"),
];

/// The names of the types that a source file defines and other files can use.
fn visible_types(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| {
        let item = line.trim_start().strip_prefix("pub")?;
        let item = if item.starts_with('(') { item.split_once(')')?.1 } else { item };
        let (kind, name) = item.trim_start().split_once(' ')?;
        let end = name.find(|c: char| !c.is_alphanumeric() && c != '_').unwrap_or(name.len());
        ["enum", "struct", "trait", "type", "union"].contains(&kind).then(|| &name[..end])
    })
}

#[test]
fn every_visible_type_has_a_unique_name() {
    let files: Vec<_> = ["src", "crates"].iter().flat_map(|folder| files(folder, "rs")).collect();
    let mut places: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for (path, text) in &files {
        for name in visible_types(text).filter(|name| !SHARED_NAMES.contains(name)) {
            places.entry(name).or_default().insert(path);
        }
    }
    assert!(places.len() > 1000, "only {} types were found", places.len());
    for (name, reason) in TWO_VERSIONS {
        let paths = places.remove(name).unwrap_or_default();
        assert_eq!(paths.len(), 2, "{name} is expected in two files ({reason}): {paths:?}");
    }
    places.retain(|_, paths| paths.len() > 1);
    assert!(places.is_empty(), "several types have the same name: {places:#?}");
}

#[test]
fn every_file_starts_with_module_documentation() {
    let silent: Vec<String> = sources()
        .into_iter()
        .filter(|(_, text)| !text.starts_with("//! "))
        .map(|(path, _)| path)
        .collect();
    assert!(silent.is_empty(), "no module documentation: {silent:?}");
}

/// Rustdoc takes a moment for each crate, so those without examples have `doctest = false`.
#[test]
fn no_crate_skips_the_examples_in_its_documentation() {
    let mut with_examples = crates();
    with_examples.retain(|folder| files(folder, "rs").iter().any(|(_, text)| has_example(text)));
    assert!(!with_examples.is_empty(), "no example was found");

    for folder in with_examples {
        let manifest =
            std::fs::read_to_string(root().join(&folder).join("Cargo.toml")).expect("a manifest");
        assert!(!manifest.contains("doctest = false"), "remove `doctest = false` in {folder}");
    }
}

fn has_example(source: &str) -> bool {
    let comments = source.lines().filter(|line| line.trim_start().starts_with("//"));
    let fences = comments.filter_map(|line| line.split_once("```"));
    let mut opening_fences = fences.step_by(2);
    opening_fences.any(|(_, language)| language != "text")
}

#[test]
fn no_file_contains_a_task_marker() {
    let words = [["TO", "DO"].concat(), ["FIX", "ME"].concat(), ["XX", "X"].concat()];
    let open: Vec<String> = sources()
        .into_iter()
        .filter(|(_, text)| words.iter().any(|word| text.contains(word.as_str())))
        .map(|(path, _)| path)
        .collect();
    assert!(open.is_empty(), "create an issue instead of a comment: {open:?}");
}

#[test]
fn architecture_md_lists_every_crate() {
    let map = std::fs::read_to_string(root().join("ARCHITECTURE.md")).expect("the map");
    for folder in crates() {
        let name = folder.rsplit('/').next().expect("a path has a last part");
        assert!(map.contains(&format!("`{name}`")), "ARCHITECTURE.md does not describe {folder}");
    }
}

#[test]
fn every_dependency_is_declared_once_with_its_reason() {
    for folder in crates().into_iter().chain([".".to_owned()]) {
        let manifest = format!("{folder}/Cargo.toml");
        let text = std::fs::read_to_string(root().join(&manifest)).expect("a manifest");
        let mut table = "";
        let mut before = "";
        for line in text.lines() {
            let is_entry = line.contains(" = ") && !line.starts_with([' ', '#']);
            if line.starts_with('[') {
                table = line;
            } else if is_entry && table == "[workspace.dependencies]" {
                let has_reason = before.starts_with("# ") || line.starts_with("dynflare");
                assert!(has_reason, "{manifest}: no reason above `{line}`");
            } else if is_entry && table.ends_with("dependencies]") {
                assert!(
                    line.contains("workspace = true"),
                    "{manifest}: declare `{line}` in the workspace"
                );
            }
            before = line;
        }
    }
}
