//! The advice for a configuration that only consists of variables, as many containers have.
//!
//! No command can change such a configuration, and a file in the container would not help. So the
//! user learns which variable to set. Secrets appear as `…`.

use crate::EditError;
use crate::config_keys::is_reference;
use crate::draft::ConfigDraft;
use dynflare_cli_common::daemon_config::DaemonConfig;
use dynflare_config::ConfigEditor;
use dynflare_config::converters::ClientVariables;
use dynflare_messages::step::ReplacedClient;
use dynflare_provider::registry::{AccountField, FieldVisibility, ProviderInfo};
use dynflare_report::words::join_and;
use itertools::Itertools as _;
use std::fmt::Write as _;

/// How to add a notification target.
pub const NOTIFY_STEP: &str = "put the notification URL into the environment variable \
                               DYNFLARE_NOTIFY, as in `DYNFLARE_NOTIFY=ntfy://TOPIC`; separate \
                               several URLs with spaces";

fn variable_of(field: &AccountField, info: &ProviderInfo) -> Option<String> {
    field.variables(info.id).into_iter().next()
}

/// The refusal of a change in a container with the variables of another client. A new file would
/// replace these variables at the next start, and their hostnames would no longer be updated.
pub fn replaced_client_error(client: ReplacedClient) -> EditError {
    let hint = format!(
        "change {} or the container's other variables; to manage hostnames, credentials and \
         notifications in the web UI or with commands instead, {}",
        client.hostname_variable(),
        ReplacedClient::import_step()
    );
    EditError::failed(
        "cannot change the configuration",
        &format!("your hostnames come from the environment variables of {client}"),
        Some(&hint),
    )
}

impl ConfigDraft {
    /// Makes the variables of another client the text, which then cannot change.
    pub(super) fn use_client_variables(
        &mut self,
        ClientVariables { client, conversion }: ClientVariables,
    ) -> Result<(), EditError> {
        let document = conversion.map_err(EditError::Invalid)?.document;
        self.file = ConfigEditor::parse(&document).expect("invariant: a conversion writes TOML");
        self.records_variable = Some(client.hostname_variable());
        self.is_converted = true;
        self.replaced_client = Some(client);
        Ok(())
    }

    /// Fails if the configuration consists of the variables of another client.
    pub fn check_no_replaced_client(&self) -> Result<(), EditError> {
        self.replaced_client.map_or(Ok(()), |client| Err(replaced_client_error(client)))
    }

    /// Whether a variable has the records, and there is no file.
    pub fn has_only_variables(&self) -> bool {
        self.records_variable.is_some() && self.is_new()
    }

    /// Whether the credentials in variables have no hostname yet, and the daemon has the same
    /// variables, as with `docker exec`. A copy of them in the file would then have no effect.
    pub async fn has_unused_account_of_daemon(&self) -> bool {
        let Ok(settings) = self.settings_without_secrets() else { return false };
        let Some(state_dir) = &settings.state_dir.value else { return false };

        let accounts = &settings.variable_accounts;
        let is_used = settings.all_records().any(|record| accounts.contains(&record.account));
        if accounts.is_empty() || is_used {
            return false;
        }

        accounts.is_subset(&DaemonConfig::variable_accounts(state_dir, &self.path).await)
    }

    /// How to replace the credentials of a provider's account. A field can have several variables,
    /// so this names those that the user has set.
    pub fn credentials_step(&self, info: &ProviderInfo) -> String {
        let of_provider = info.env.iter().map(|(name, _)| (*name).to_owned());
        let of_fields = info.fields.iter().flat_map(|field| field.variables(info.id));
        let known = of_provider.chain(of_fields).flat_map(|name| [format!("{name}_FILE"), name]);

        let mut names =
            known.filter(|name| self.environment.get(name).is_some()).unique().collect_vec();
        if names.is_empty() {
            names.extend(info.setup_fields().iter().filter_map(|field| variable_of(field, info)));
        }
        format!("put the new credentials into {}", join_and(&names))
    }

    /// Fails with this step if the configuration only consists of variables.
    pub fn check_has_file(&self, step: &str) -> Result<(), EditError> {
        if !self.has_only_variables() {
            return Ok(());
        }
        Err(EditError::failed(
            "cannot change the configuration",
            "Dynflare is configured with environment variables",
            Some(step),
        ))
    }

    /// Takes the tables out of `file` that variables can replace, and returns a line for each of
    /// those variables.
    pub(super) fn take_variables(&self, file: &mut ConfigEditor) -> String {
        let mut lines = String::new();
        for account in self.file.keys(&["providers"]) {
            // Only the account with the provider's name has variables.
            let Some(info) = self.provider_of(account).filter(|info| info.id == account) else {
                continue;
            };

            for field in info.fields {
                let Some(value) = self.account_setting(account, field.key) else { continue };
                let Some(variable) = variable_of(field, info) else { continue };
                let is_plain = field.visibility == FieldVisibility::Plain && !is_reference(value);
                let _ = writeln!(lines, "    {variable}={}", if is_plain { value } else { "…" });
                file.remove(&["providers", account, field.key]);
            }
            if file.keys(&["providers", account]).is_empty() {
                file.remove(&["providers", account]);
            }
        }
        if file.keys(&["providers"]).is_empty() {
            file.remove(&["providers"]);
        }
        lines
    }
}
