//! Shows the changes of a draft, for a user who must make them in another place.

use crate::config_keys::{is_reference, notification_secret_keys, provider_of, secret_keys};
use crate::draft::ConfigDraft;
use dynflare_config::ConfigEditor;
use dynflare_config::record::option_pairs;
use dynflare_core::record::notation::split_options;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::fmt::Write as _;
use toml_edit::Item;

impl ConfigDraft {
    /// The lines to add and to remove, and the files to create.
    pub fn differences(&self) -> String {
        if self.is_converted {
            return String::new();
        }

        let mut text = String::new();
        let mut new = self.file.clone();
        let mut old = self.previous_file();

        if let Some(name) = self.records_variable {
            let records = new.records().iter().map(|record| without_commas(record)).join(",");
            let _ = writeln!(text, "    {name}={records}");

            new.remove(&["records"]);
            old.remove(&["records"]);
            if self.is_new() {
                text += &self.take_variables(&mut new);
                if new.keys(&[]) == ["version"] {
                    return text.trim_end().to_owned();
                }
            }
        }

        if self.is_for_browser {
            // Other lines can contain saved secrets, which the browser never gets.
            text +=
                &line_differences(&old.records().join("\n"), &new.records().join("\n"), |line| {
                    line
                });
        } else {
            self.mask_secrets(&mut old, &mut new);
            text += &line_differences(&old.to_string(), &new.to_string(), without_value);
        }

        for (name, _) in &self.secrets {
            let _ = writeln!(
                text,
                "  save the new secret in {}",
                self.path.with_file_name(name).display()
            );
        }
        text.trim_end().to_owned()
    }

    /// Masks the secrets in both texts. One can have several lines, or share its line with a
    /// changed setting.
    fn mask_secrets(&self, old: &mut ConfigEditor, new: &mut ConfigEditor) {
        let saved = literal_secrets(old);
        let records: BTreeSet<String> = old.records().into_iter().collect();
        let staying: BTreeSet<String> = new.strings().into_iter().collect();

        let is_removed_setting = |text: &str| !records.contains(text) && !staying.contains(text);
        old.replace_strings(|text| {
            (saved.contains(text) || is_removed_setting(text)).then(|| "(saved)".to_owned())
        });
        new.replace_strings(|text| {
            if self.inline_secrets.iter().any(|secret| secret.expose() == text) {
                Some("***".to_owned())
            } else if saved.contains(text) {
                Some("(saved)".to_owned())
            } else {
                None
            }
        });
    }
}

/// The secrets of accounts and notification targets that are in the text itself.
fn literal_secrets(file: &ConfigEditor) -> BTreeSet<String> {
    let mut paths = Vec::new();
    for name in file.keys(&["providers"]) {
        for key in provider_of(file, name).map_or_default(secret_keys) {
            paths.push(["providers", name, key]);
        }
        paths.push(["providers", name, "proxy"]);
    }
    for name in file.keys(&["notify"]) {
        for key in notification_secret_keys() {
            paths.push(["notify", name, key]);
        }
    }

    // A value can be a table or a list. In a document of their own, `strings` finds the texts of
    // all of them.
    let mut secrets = ConfigEditor::default();
    for (number, path) in paths.into_iter().enumerate() {
        if let Some(Ok(value)) = file.get(&path).cloned().map(Item::into_value) {
            secrets.set(&[&number.to_string()], value);
        }
    }
    secrets.strings().into_iter().filter(|text| !is_reference(text)).collect()
}

/// The same record for a variable, in which commas separate the records.
fn without_commas(record: &str) -> String {
    let (head, options) = split_options(record);
    let option = |(key, value): (&str, &str)| {
        let comma =
            if matches!(key, "host_id" | "tags") { format!("&{key}=") } else { "%2C".to_owned() };
        format!("{key}={}", value.replace(',', &comma))
    };
    if options.is_empty() {
        head.to_owned()
    } else {
        format!("{head}?{}", option_pairs(options).map(option).join("&"))
    }
}

/// The removed lines, as `shorten` returns them, and the added ones.
fn line_differences(old: &str, new: &str, shorten: fn(&str) -> &str) -> String {
    let mut text = String::new();
    for line in lines_only_in(old, new) {
        let _ = writeln!(text, "  - {}", shorten(line));
    }
    for line in lines_only_in(new, old) {
        let _ = writeln!(text, "  + {line}");
    }
    text
}

fn lines_only_in<'t>(text: &'t str, other: &str) -> Vec<&'t str> {
    let others: BTreeSet<&str> = other.lines().collect();
    text.lines().filter(|line| !others.contains(line) && !line.trim().is_empty()).collect()
}

/// The key of a setting, whose value can be a secret. A record stays complete.
fn without_value(line: &str) -> &str {
    let is_quoted_value = |start: &str| start.matches(['"', '\'']).count() == 1;
    match line.split_once('=') {
        Some((key, _)) if !line.starts_with("record") && !is_quoted_value(key) => key.trim_end(),
        _ => line,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::{ConfigArguments, Environment};
    use dynflare_net::secret::Secret;

    fn draft(previous: &str) -> ConfigDraft {
        let draft =
            ConfigDraft::new("".into(), &Environment::default(), &ConfigArguments::default());
        ConfigDraft { previous: Some(previous.into()), ..draft }
    }

    #[test]
    fn the_differences_omit_saved_secrets() {
        let mut draft = draft(
            "version = 1\n\
             records = [\n  \"a.example.org?ttl=60\",\n\
             ]\n\
             token=\"abc\"\n\
             \"Authorization\" = \"abc\"\n",
        );
        let shown = draft.differences();
        assert!(
            shown.contains(
                "-   \"a.example.org?ttl=60\",\n  - ]\n  - token\n  - \"Authorization\"\n"
            ),
            "{shown}"
        );
        draft.is_for_browser = true;
        assert_eq!(draft.differences(), "  - a.example.org?ttl=60");
    }

    #[test]
    fn the_differences_omit_a_new_secret_that_stays_in_the_file() {
        let mut draft = draft("version = 1\ntoken = \"old\"\n");
        draft.file = draft.parse_previous().expect("a configuration");
        draft.set_secret(&["token"], "token", &Secret::new("new"));
        assert_eq!(draft.differences(), "  - token\n  + token = \"***\"");
    }

    #[test]
    fn the_differences_omit_secrets_with_several_lines_and_those_next_to_a_change() {
        let accounts =
            "providers = { duckdns = { token = \"s3cret\" }, desec = { token = \"s3cret2\" } }";
        let mut draft = draft(&format!(
            "version = 1\n{accounts}\nkey = '''\nkey {{\n  secret s3cret;\n}};'''\n"
        ));
        draft.file = draft.parse_previous().expect("a configuration");
        draft.file.remove(&["key"]);
        draft.file.remove(&["providers", "desec"]);

        let shown = draft.differences();
        assert!(shown.contains("+ providers = { duckdns") && !shown.contains("s3cret"), "{shown}");
    }

    #[test]
    fn a_record_for_a_variable_has_no_commas() {
        assert_eq!(
            without_commas("a.org?tags=a,b&comment=c,d"),
            "a.org?tags=a&tags=b&comment=c%2Cd"
        );
    }
}
