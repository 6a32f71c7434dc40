//! The notification target of the new configuration: a table `[notify.KIND]`.

use dynflare_config::ConfigEditor;
use dynflare_net::secret::Secret;
use dynflare_notify::kinds::{
    ChannelField, ChannelFieldKind, ChannelFieldRequirement, ChannelKind, ChannelTransport, KINDS,
};
use toml_edit::Value;

/// The optional fields that the setup asks for, by kind. The others have good defaults.
const OPTIONAL_FIELDS: &[(&str, &[&str])] = &[
    ("mail", &["username", "password"]),
    ("mqtt", &["username", "password"]),
    ("ntfy", &["base_url", "username", "password"]),
];

/// A notification target, and the values of its fields.
#[derive(Clone, Debug)]
pub(super) struct NotificationDraft {
    kind: &'static ChannelKind,
    /// Only fields with a value.
    values: Vec<(&'static ChannelField, Secret)>,
}

/// The kinds that the setup offers. A program can only be set up in the configuration file, so that the form in the
/// browser cannot run one.
pub(super) fn kinds() -> impl Iterator<Item = &'static ChannelKind> {
    KINDS.iter().filter(|kind| !matches!(kind.transport, ChannelTransport::Program))
}

/// The fields that the setup asks for: the required ones first.
pub(super) fn fields(kind: &ChannelKind) -> Vec<&'static ChannelField> {
    let Some(kind) = KINDS.iter().find(|known| known.name == kind.name) else { return Vec::new() };
    let optional = OPTIONAL_FIELDS.iter().find(|(name, _)| *name == kind.name).map_or(&[][..], |row| row.1);
    let is_required = |field: &&ChannelField| field.requirement == ChannelFieldRequirement::Required;
    let required = kind.fields.iter().filter(is_required);
    let optional = optional.iter().filter_map(|key| kind.fields.iter().find(|field| field.key == *key));
    required.chain(optional).collect()
}

impl NotificationDraft {
    /// Creates the draft from the answers. `answer` returns the text for a key. The values are checked when the draft
    /// is loaded.
    pub(super) fn new<'a>(kind: &str, answer: impl Fn(&str) -> &'a str) -> Result<Self, String> {
        let kind = kinds()
            .find(|known| known.name == kind)
            .ok_or_else(|| format!("there is no notification service `{kind}`"))?;
        let mut values = Vec::new();
        for field in fields(kind) {
            let text = answer(field.key).trim();
            if !text.is_empty() {
                values.push((field, Secret::new(text)));
            } else if field.requirement == ChannelFieldRequirement::Required {
                return Err(format!("{} requires `{}`: {}", kind.title, field.key, field.description));
            }
        }
        Ok(Self { kind, values })
    }

    fn secret_file_name(&self, field: &ChannelField) -> String {
        format!("notify-{}-{}", self.kind.name, field.key.replace('_', "-"))
    }

    /// The secrets with the default names of their files.
    pub(super) fn secrets(&self) -> impl Iterator<Item = (String, &str)> {
        let secrets = self.values.iter().filter(|(field, _)| is_secret(field));
        secrets.map(|(field, value)| (self.secret_file_name(field), value.expose()))
    }

    /// Adds the table to a file. `reference` returns the reference to a secret, given the default name of its file.
    pub(super) fn add_to(&self, file: &mut ConfigEditor, reference: impl Fn(&str) -> String) {
        let table = ["notify", self.kind.name];
        file.add_table(&table);
        file.comment(
            &table,
            "Receives a message about each problem and each change. To test it: dynflare notify test",
        );
        for (field, value) in &self.values {
            let value: Value = match field.kind {
                ChannelFieldKind::Secret(_) => reference(&self.secret_file_name(field)).into(),
                ChannelFieldKind::List(_) => value.expose().split(',').map(str::trim).collect(),
                _ => value.expose().into(),
            };
            file.set(&["notify", self.kind.name, field.key], value);
        }
    }
}

/// Whether the value of a field is secret.
pub(super) fn is_secret(field: &ChannelField) -> bool {
    matches!(field.kind, ChannelFieldKind::Secret(_))
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_config::{self as config, ConfigArguments, Environment, SecretsToRead};
    use std::path::Path;

    /// An acceptable value for every field of the form.
    fn example(key: &str) -> &'static str {
        match key {
            "base_url" | "ping_url" | "webhook_url" => "https://notify.example.org/",
            "from" => "Dynflare <dynflare@example.org>",
            "room_id" => "!room:example.org",
            "server" => "mail.example.org",
            "to" => "a@example.org, b@example.org",
            "chat_id" | "username" => "a \"quoted\" value",
            _ => "s3cret",
        }
    }

    #[test]
    fn every_kind_results_in_a_valid_table_without_secrets() {
        assert!(kinds().count() > 8 && kinds().all(|kind| kind.name != "program"));
        for kind in kinds() {
            let draft = NotificationDraft::new(kind.name, example).expect("all fields have a value");
            let mut file = ConfigEditor::default();
            draft.add_to(&mut file, |name| format!("env:{name}"));
            let text = file.to_string();
            let environment = draft
                .secrets()
                .fold(Environment::default(), |environment, (name, secret)| environment.with(&name, secret));
            let source = (Path::new("dynflare.toml"), &*format!("version = 1\n{text}"));
            let arguments = ConfigArguments::default();
            let (settings, _) =
                config::load_text(&environment, &arguments, source, SecretsToRead::Notifications)
                    .unwrap_or_else(|errors| panic!("{text}{errors:?}"));
            let target = &settings.notify[kind.name];
            assert_eq!(target.values.len(), fields(kind).len(), "{text}");
            for (_, secret) in draft.secrets() {
                assert!(!text.contains(secret), "{text}");
            }
        }
    }

    #[test]
    fn names_a_missing_value() {
        let error = |kind| NotificationDraft::new(kind, |_| " ").expect_err("a value is missing");
        assert_eq!(
            error("discord"),
            "Discord requires `webhook_url`: the URL of the channel's webhook (a secret)"
        );
        assert_eq!(error("program"), "there is no notification service `program`");
    }
}
