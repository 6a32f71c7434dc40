//! Checks the dependencies between the modules of each crate. The compiler checks those between the
//! crates.

use crate::examples::document;
use crate::{crates, files};
use proc_macro2::{TokenStream, TokenTree};
use std::collections::{BTreeMap, BTreeSet};
use toml::{Table, Value};

/// A path in the code, from the root of its crate.
type ItemPath = Vec<String>;

/// Finds all paths that leave the top-level module of `module`, which contains the code: for
/// `use super::{b, c::D}` in the module `a`, these are `b`, `c` and `c::D`. `prefix` is the path
/// before the code, if the code is a group of imports.
fn find_paths(
    code: TokenStream,
    module: &[String],
    prefix: Option<&[String]>,
    found: &mut BTreeSet<ItemPath>,
) {
    let start =
        |prefix: Option<&[String]>| (prefix.unwrap_or(module).to_vec(), prefix.map_or(0, |_| 2));
    let (mut path, mut colons) = start(prefix);
    let mut previous = String::new();
    let mut is_module = false;
    for token in code {
        match token {
            TokenTree::Ident(name) => {
                let name = name.to_string();
                if colons < 2 {
                    path = if name == "crate" { ItemPath::new() } else { module.to_vec() };
                }
                match name.as_str() {
                    "crate" | "self" => {}
                    "super" => drop(path.pop()),
                    _ => path.push(name.clone()),
                }
                if !path.is_empty() && path.first() != module.first() {
                    found.insert(path.clone());
                }
                is_module = previous == "mod";
                (previous, colons) = (name, 0);
            }
            TokenTree::Punct(mark) if mark.as_char() == ':' => colons += 1,
            TokenTree::Group(group) if colons == 2 => {
                find_paths(group.stream(), module, Some(&path), found);
            }
            TokenTree::Group(group) => {
                find_paths(group.stream(), if is_module { &path } else { module }, None, found);
                (is_module, colons) = (false, 0);
            }
            TokenTree::Punct(mark) if mark.as_char() == ',' => (path, colons) = start(prefix),
            TokenTree::Punct(_) | TokenTree::Literal(_) => (path, colons) = start(None),
        }
    }
}

/// The names that the root of a crate imports, each with its top-level module. Other modules can
/// use them as `crate::NAME`.
fn root_imports(code: TokenStream) -> impl Iterator<Item = (String, String)> {
    let mut is_import = false;
    let imports = code.into_iter().filter(|token| {
        let text = token.to_string();
        is_import = text == "use" || is_import && text != ";";
        is_import
    });
    let mut paths = BTreeSet::new();
    find_paths(imports.collect(), &[], None, &mut paths);
    paths.into_iter().filter_map(|path| Some((path.last()?.clone(), path.first()?.clone())))
}

/// The dependencies between the top-level modules of a crate: the module, the module that it uses,
/// and a file that does so. `files` are the paths below `src` with their text.
fn dependencies(files: &[(&str, &str)]) -> BTreeMap<(String, String), String> {
    let parse = |(path, text): &(&str, &str)| {
        let names = path
            .trim_end_matches(".rs")
            .split('/')
            .filter(|name| !["lib", "main", "mod"].contains(name));
        let code: TokenStream = text.parse().unwrap_or_else(|error| panic!("{path}: {error}"));
        (names.map(str::to_owned).collect::<ItemPath>(), code)
    };
    let parsed: Vec<_> = files.iter().map(parse).collect();
    let (root, modules): (Vec<_>, Vec<_>) =
        parsed.into_iter().zip(files).partition(|((module, _), _)| module.is_empty());
    let mut owners: BTreeMap<_, _> =
        root.into_iter().flat_map(|((_, code), _)| root_imports(code)).collect();
    owners.extend(modules.iter().map(|((module, _), _)| (module[0].clone(), module[0].clone())));
    let mut found = BTreeMap::new();
    for ((module, code), (path, _)) in modules {
        let mut paths = BTreeSet::new();
        find_paths(code, &module, None, &mut paths);
        for used in
            paths.iter().filter_map(|path| owners.get(&path[0])).filter(|used| **used != module[0])
        {
            found.insert((module[0].clone(), used.clone()), (*path).to_owned());
        }
    }
    found
}

/// Removes the dependencies that are not part of a cycle and do not connect two cycles.
fn keep_cycles(dependencies: &mut BTreeMap<(String, String), String>) {
    let mut before = usize::MAX;
    while dependencies.len() < before {
        before = dependencies.len();
        let (users, used): (BTreeSet<String>, BTreeSet<String>) =
            dependencies.keys().cloned().unzip();
        dependencies.retain(|(from, to), _| used.contains(from) && users.contains(to));
    }
}

#[test]
fn no_modules_of_a_crate_depend_on_each_other() {
    let mut count = 0;
    let mut cycles = Vec::new();
    let folders = crates().into_iter().map(|folder| format!("{folder}/src"));
    for folder in folders.chain(["src".to_owned()]) {
        let files = files(&folder, "rs");
        let files = files.iter().map(|(path, text)| (&path[folder.len() + 1..], text.as_str()));
        let files: Vec<_> = files.collect();
        let mut found = dependencies(&files);
        count += found.len();
        keep_cycles(&mut found);
        cycles.extend(found.iter().map(|((_, used), file)| format!("{folder}/{file} uses {used}")));
    }
    assert!(count > 300, "only {count} dependencies were found");
    assert!(cycles.is_empty(), "some of these modules import each other: {cycles:#?}");
}

/// A call of a method needs no import, and can close a cycle. So the imports must also follow the
/// order of the table in `update_url.rs`.
#[test]
fn the_files_for_update_urls_only_use_earlier_steps_and_form_no_cycle() {
    const FOLDER: &str = "crates/client/provider/src/update_url";
    let overview = document(&format!("{FOLDER}.rs"));
    let rows: Vec<&str> = overview.lines().filter(|line| line.starts_with("//! | ")).collect();
    let step_of = |module: &str| {
        let step = rows.iter().position(|row| row.contains(&format!("`{module}`")));
        step.unwrap_or_else(|| panic!("`{module}` is not in the table of {FOLDER}.rs"))
    };

    let mut found = BTreeMap::new();
    for (path, text) in files(FOLDER, "rs").iter().filter(|(path, _)| !path.ends_with("tests.rs")) {
        let module = path[FOLDER.len() + 1..].trim_end_matches(".rs");
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        let code = code.parse().unwrap_or_else(|error| panic!("{path}: {error}"));
        let mut paths = BTreeSet::new();
        find_paths(code, &[module.to_owned()], None, &mut paths);

        let in_folder = paths.iter().filter(|used| used[0] == "update_url");
        for used in in_folder.filter_map(|used| used.get(1)) {
            assert!(step_of(used) <= step_of(module), "{path} uses `{used}`, a later step");
            found.insert((module.to_owned(), used.clone()), path.clone());
        }
    }
    assert!(found.len() > 40, "only {} dependencies were found", found.len());

    keep_cycles(&mut found);
    assert!(found.is_empty(), "some of these files import each other: {:#?}", found.keys());
}

#[test]
fn the_files_of_the_admission_form_no_cycle() {
    const FOLDER: &str = "crates/client/engine/src/round/readable/admission";
    let parent = ["round", "readable", "admission"].map(str::to_owned);

    let mut found = BTreeMap::new();
    for (path, text) in files(FOLDER, "rs") {
        let module = path[FOLDER.len() + 1..].trim_end_matches(".rs");
        let code = text.parse().unwrap_or_else(|error| panic!("{path}: {error}"));
        let mut paths = BTreeSet::new();
        find_paths(code, &[module.to_owned()], None, &mut paths);

        for used in paths.iter().filter_map(|used| used.strip_prefix(&parent)?.first()) {
            found.insert((module.to_owned(), used.clone()), path.clone());
        }
    }
    assert!(found.len() > 15, "only {} dependencies were found", found.len());

    keep_cycles(&mut found);
    assert!(found.is_empty(), "some of these files import each other: {:#?}", found.keys());
}

#[test]
fn every_form_of_a_dependency_is_found() {
    let uses_b = |code: &str| {
        let files = [
            ("lib.rs", "pub use b::{c::Deep, Item};"),
            ("a/inner.rs", code),
            ("b.rs", ""),
            ("c.rs", ""),
        ];
        dependencies(&files).contains_key(&("a".to_owned(), "b".to_owned()))
    };
    for code in [
        "use crate::b;",
        "use crate::b::c::D;",
        "use crate::{c, b::{self, D}};",
        "use crate::{c::{D, E}, b};",
        "use super::super::b::D;",
        "use crate::Item;",
        "use crate::{c, Deep as Other};",
        "fn f() { crate::b::g() }",
        "fn f() -> Option<crate::b::D> { None }",
        "fn f() { println!(\"{}\", super::super::b::g()); }",
        "mod tests { use super::super::super::b; }",
    ] {
        assert!(uses_b(code), "{code}");
    }
    for code in [
        "// crate::b",
        "/// See [`crate::b`].\nstruct D;",
        "const TEXT: &str = \"crate::b\";",
        "const TEXT: &str = r#\"\" crate::b\"#;",
        "use super::b;",
        "use super::{b, c};",
        "use self::b;",
        "use other::b::D;",
        "use crate::c::{b, D};",
        "use crate::c::D as b;",
        "mod tests { use super::super::b; }",
    ] {
        assert!(!uses_b(code), "{code}");
    }
}

#[test]
fn only_cycles_are_reported() {
    let files = [
        ("main.rs", "mod a; mod b; mod c; mod d; mod e;"),
        ("a.rs", "use crate::b;"),
        ("b/mod.rs", "use crate::c;"),
        ("b/inner.rs", "use super::D;"),
        ("c.rs", "fn f() { super::a::g() }"),
        ("d.rs", "use crate::{a, e};"),
        ("e.rs", ""),
    ];
    let mut found = dependencies(&files);
    assert_eq!(found.len(), 5);
    keep_cycles(&mut found);
    let found: Vec<_> = found
        .iter()
        .map(|((from, to), file)| (from.as_str(), to.as_str(), file.as_str()))
        .collect();
    assert_eq!(found, [("a", "b", "a.rs"), ("b", "c", "b/mod.rs"), ("c", "a", "c.rs")]);
}

#[test]
fn sources_and_providers_do_not_sleep() {
    let mut broken = Vec::new();
    for (path, text) in files("crates", "rs") {
        let translating = path.starts_with("crates/client/provider/src/")
            || path.starts_with("crates/client/source/src/");
        // These files control the timing of detections.
        let driving = path == "crates/client/source/src/detection/asking.rs"
            || path == "crates/client/source/src/retry_timer.rs";
        // This file waits for asynchronous changes on behalf of all REST providers.
        let driving = driving || path == "crates/client/provider/src/rest/api_client.rs";
        // This file keeps the requests to a provider within its documented rate.
        let driving = driving || path == "crates/client/provider/src/budgets.rs";
        if !translating || driving {
            continue;
        }
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        if code.contains("time::sleep") {
            broken.push(path);
        }
    }
    assert!(broken.is_empty(), "only the caller of a source or provider may wait: {broken:?}");
}

#[test]
fn every_tls_client_has_the_same_configuration() {
    let found = |text: &str| -> Vec<String> {
        let named = |(path, code): (String, String)| code.contains(text).then_some(path);
        let folders = ["src", "crates"].iter().flat_map(|folder| files(folder, "rs"));
        folders.filter_map(named).collect()
    };
    assert_eq!(found("ClientConfig::builder"), ["crates/base/net/src/connection/tls.rs"]);
    assert_eq!(found("ring::default_provider"), ["crates/base/tls/src/lib.rs"]);
}

#[test]
fn core_has_no_required_dependencies_and_no_std() {
    let manifest = std::fs::read_to_string(crate::root().join("crates/core/Cargo.toml"))
        .expect("core's manifest");
    let manifest: Table = toml::from_str(&manifest).expect("a manifest is TOML");
    let targets = manifest.get("target").and_then(Value::as_table).into_iter().flatten();
    for table in targets.filter_map(|(_, target)| target.as_table()).chain([&manifest]) {
        for kind in ["dependencies", "build-dependencies"] {
            for (name, options) in table.get(kind).and_then(Value::as_table).into_iter().flatten() {
                let optional = options.get("optional").and_then(Value::as_bool);
                assert_eq!(optional, Some(true), "core requires {name}");
            }
        }
    }
    let default = manifest.get("features").and_then(|features| features.get("default"));
    assert!(default.is_none(), "core has default features: {default:?}");
    let root =
        std::fs::read_to_string(crate::root().join("crates/core/src/lib.rs")).expect("core's root");
    assert!(root.contains("#![no_std]"));
}
