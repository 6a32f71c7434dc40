//! The paths in all layers and tables: replaces `~` with the home directory before they are read,
//! and lists the files for the configuration check.

use crate::keys::layers::Layers;
use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::origin::ConfigLocation;
use crate::values::pasted;
use crate::values::relative_path::{beside_config, expand_home};
use crate::values::secret_detection::is_secret_instead_of_path;
use crate::values::value::{ConfigValue, LocatedValue, TableEntry};
use dynflare_core::saved_state::STATE_FILE_NAME;
use dynflare_net::error::os_error_text;
use itertools::Itertools;
use std::fs::File;
use std::path::{Path, PathBuf};

/// A file that the configuration names.
#[derive(Clone, Debug)]
pub(crate) struct NamedFile {
    key: String,
    path: PathBuf,
    location: ConfigLocation,
}

impl NamedFile {
    /// Opens the file. Certificates are needed at once, so their problems are errors. The others
    /// may be created later.
    pub(crate) fn check(&self) -> Option<Diagnostic> {
        let Self { key, path, location } = self;
        if key == "ca_file" {
            let reason = dynflare_net::connection::tls::check_ca_file(path).err()?;
            let message = format!("`{key}`: cannot use `{}`: {reason}", path.display());
            let hint = "use a PEM file with at least one certificate";
            return Some(Diagnostic::error(message, location).with_hint(hint));
        }

        // A program need not be readable, and opening a pipe would wait.
        let opened = path.metadata().and_then(|metadata| {
            if key == "command" || !metadata.is_file() {
                Ok(())
            } else {
                File::open(path).map(drop)
            }
        });
        let message =
            format!("`{key}`: cannot open `{}`: {}", path.display(), os_error_text(&opened.err()?));
        Some(if key.starts_with("certificate") {
            Diagnostic::error(message, location)
        } else {
            Diagnostic::note(message, location)
        })
    }
}

/// Completes the paths in the layers, and returns the files among them.
pub(crate) fn complete(layers: &mut Layers, environment: &Environment) -> Vec<NamedFile> {
    let mut visitor = PathVisitor {
        environment,
        errors: &mut layers.diagnostics,
        section: "",
        files: Vec::new(),
    };

    for (key, value) in &mut layers.values {
        visitor.value(key, value);
    }

    let sections = [
        ("notify", &mut layers.notify),
        ("providers", &mut layers.providers),
        ("sources", &mut layers.sources),
    ];
    for (section, tables) in sections {
        visitor.section = section;
        for table in tables.values_mut() {
            visitor.entries(&mut table.entries);
        }
    }
    for (section, table) in [("discovery", &mut layers.discovery), ("serve", &mut layers.serve)] {
        if let Some(table) = table {
            visitor.section = section;
            visitor.entries(&mut table.entries);
        }
    }
    visitor.files
}

struct PathVisitor<'a> {
    environment: &'a Environment,
    errors: &'a mut Vec<Diagnostic>,
    /// The first part of the current table's name.
    section: &'static str,
    files: Vec<NamedFile>,
}

impl PathVisitor<'_> {
    fn entries(&mut self, entries: &mut [TableEntry]) {
        for entry in entries {
            self.value(&entry.key, &mut entry.value);
        }
    }

    fn value(&mut self, key: &str, LocatedValue { value, location }: &mut LocatedValue) {
        match value {
            ConfigValue::Table(entries) => self.entries(entries),
            ConfigValue::List(items) => {
                // In the arguments of a program such as `ssh`, `~` can be another directory.
                let count = if key == "command" { 1 } else { items.len() };
                for item in items.iter_mut().take(count) {
                    self.value(key, item);
                }
            }
            ConfigValue::Untyped(text) | ConfigValue::Text(text) => {
                let items: Vec<&str> =
                    if key == "pool" { text.split(',').collect() } else { vec![text] };
                let completed =
                    items.into_iter().map(|item| self.complete_text(key, item, location)).join(",");
                if completed != *text {
                    *text = completed;
                    *location = location.clone().into_indivisible();
                }
            }
            // The secrets of accounts and sources that are not used are never read.
            ConfigValue::Secret(secret) => {
                if let Some(written) = secret.expose().trim().strip_prefix("file:")
                    && !is_secret_instead_of_path(written.trim())
                    && let Some(path) = expand_home(written.trim(), self.environment)
                {
                    self.note_file(key, beside_config(&path, location), location);
                }
            }
            ConfigValue::Integer(_) | ConfigValue::Boolean(_) | ConfigValue::Unsupported(_) => {}
        }
    }

    /// Returns a text with its complete path, if it contains one.
    fn complete_text(&mut self, key: &str, text: &str, location: &ConfigLocation) -> String {
        if key == "state_dir" && self.has_state_only_as_written(text) {
            return text.to_owned();
        }

        let (prefix, written) = match (key, text.trim_start().split_once(':')) {
            ("pool" | "spec", Some((kind @ ("command" | "file"), path))) => {
                (format!("{kind}:"), path)
            }
            (
                "ca_file" | "certificate" | "certificate_key" | "command" | "docker" | "state_dir",
                _,
            ) => (String::new(), text),
            _ => return text.to_owned(),
        };

        let is_program = key == "command" || prefix == "command:";
        if !is_program && pasted::unquoted(written).is_some() {
            self.errors.push(invalid_path_error(key, "the path is in quotes", location));
            return text.to_owned();
        }
        let Some(path) = expand_home(written, self.environment) else {
            let error = invalid_path_error(key, "this home directory is unknown", location);
            self.errors.push(error.depending_on_run());
            return text.to_owned();
        };

        if is_program {
            // The command of a source includes its arguments. A name without a slash is searched in
            // `PATH`.
            let has_arguments = matches!(self.section, "" | "sources");
            let program = path.split(|c| has_arguments && c == ' ').next().unwrap_or_default();
            if program.contains(std::path::is_separator) {
                self.note_file("command", program.into(), location);
            }
        } else if self.section == "serve" {
            self.note_file(key, beside_config(&path, location), location);
        } else if !matches!(key, "docker" | "state_dir") {
            self.note_file(key, PathBuf::from(&path), location);
        }
        if path == written { text.to_owned() } else { prefix + &path }
    }

    /// Whether the state is in a directory that is really named `~`, and not in the home directory.
    fn has_state_only_as_written(&self, written: &str) -> bool {
        let has_state = |directory: &str| Path::new(directory).join(STATE_FILE_NAME).is_file();
        let expanded = expand_home(written, self.environment);

        expanded.is_none_or(|path| path != written && !has_state(&path)) && has_state(written)
    }

    fn note_file(&mut self, key: &str, path: PathBuf, location: &ConfigLocation) {
        self.files.push(NamedFile { key: key.to_owned(), path, location: location.clone() });
    }
}

fn invalid_path_error(key: &str, reason: &str, location: &ConfigLocation) -> Diagnostic {
    Diagnostic::error(format!("`{key}`: {reason}"), location)
        .with_hint("write only the complete path")
}
