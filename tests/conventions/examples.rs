//! Checks the examples in the documentation: configurations load, record strings are valid,
//! commands and linked pages exist.

use crate::guides::check_link;
use crate::{files, root};
use dynflare::cli::args;
use dynflare::config::{self, ConfigArguments, Environment, SecretsToRead};
use dynflare_testkit::folder::Folder;
use std::fs;

pub(crate) const DOCUMENTS: &[&str] =
    &["README.md", "ARCHITECTURE.md", "CONTRIBUTING.md", "SECURITY.md", "CHANGELOG.md"];

pub(crate) fn document(name: &str) -> String {
    fs::read_to_string(root().join(name)).expect("a document of the project")
}

/// The code blocks of a language in a document.
pub(crate) fn blocks<'d>(document: &'d str, language: &str) -> Vec<&'d str> {
    let opening = format!("```{language}\n");
    document.split(opening.as_str()).skip(1).filter_map(|rest| rest.split("```").next()).collect()
}

/// The complete configurations in the documents and guides, with the names of the pages.
pub(crate) fn configurations() -> Vec<(String, String)> {
    let documents = DOCUMENTS.iter().map(|name| ((*name).to_owned(), document(name)));
    let mut found = Vec::new();
    for (page, text) in documents.chain(files("docs/guide", "md")) {
        let complete =
            blocks(&text, "toml").into_iter().filter(|block| block.starts_with("version = 1\n"));
        found.extend(complete.map(|block| (page.clone(), block.to_owned())));
    }
    assert!(found.len() >= 15, "only {} configurations", found.len());
    found
}

/// Loads a configuration from a document. It must contain records or a server.
#[track_caller]
fn configuration_loads(name: &str, text: &str) {
    let folder = Folder::new();
    let file = folder.file("dynflare.toml", text);
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(file));
    let loaded = config::load(&Environment::from_os([]), &arguments, SecretsToRead::None);
    let (settings, _) = loaded.unwrap_or_else(|mistakes| panic!("{name}:\n{text}\n{mistakes:?}"));
    let of_use = !settings.is_without_records() || settings.serve.is_some();
    assert!(of_use, "{name} shows a configuration without records");
}

#[test]
fn every_configuration_in_the_documentation_is_valid() {
    for (page, text) in configurations() {
        configuration_loads(&page, &text);
    }
}

#[test]
fn the_annotated_example_has_settings_of_every_group() {
    let guide = document("docs/guide/configuration.md");
    let example = blocks(&guide, "toml")[0];
    for group in ["Records", "Detection", "Daemon", "Safety limits", "Notifications"] {
        let (_, settings) =
            example.split_once(&format!("\n# {group}")).expect("the group has a heading");
        let settings = settings.split("\n\n").next().expect("a text has a beginning");
        assert!(settings.lines().skip(1).any(|line| line.contains(" = ")), "{group}:\n{settings}");
    }
}

#[test]
fn the_compose_file_of_a_clone_has_all_settings_of_the_generated_one() {
    let of_clone = document("compose.yaml");
    for line in document("etc/container/compose.yaml").lines() {
        assert!(of_clone.contains(line) || line.to_lowercase().contains("password"), "{line}");
    }
}

#[test]
fn the_compose_file_of_the_readme_has_all_settings_of_that_of_a_clone() {
    let readme = document("README.md");
    let of_readme: Vec<&str> = blocks(&readme, "yaml")[0].lines().collect();
    let of_clone = document("compose.yaml").replace("context: .", "context: source");
    for line in of_clone.lines().filter(|line| !line.trim_start().starts_with('#')) {
        let is_in_env_file = line.trim() == "environment:" || line.contains("PASSWORD");
        assert!(of_readme.contains(&line) || is_in_env_file, "{line}");
    }
}

#[test]
fn git_and_the_image_leave_out_the_secrets_of_compose() {
    assert!(document(".gitignore").lines().any(|line| line == "/.env"));
    assert!(document(".dockerignore").lines().any(|line| line == ".env"));
}

#[test]
fn the_reference_describes_every_command() {
    let reference = document("docs/reference/cli.md");
    for command in args::clap_command().get_subcommands() {
        let heading = format!("\n## dynflare {}\n", command.get_name());
        assert!(reference.contains(&heading), "there is no section{heading}");
    }
}

#[test]
fn every_link_to_a_project_file_has_an_existing_target() {
    for name in DOCUMENTS {
        for target in document(name)
            .split("](")
            .skip(1)
            .filter_map(|rest| rest.split(')').next().map(str::to_owned))
        {
            if !target.contains("://") {
                check_link(name, &target);
            }
        }
    }
}
