//! Reads a provider and its credentials from arguments, variables and the terminal. An argument
//! only refers to a secret and never contains it.

use crate::prompt;
use crate::terminal::TerminalSession;
use dynflare_config::{ConfigArguments, secret_from_prompt_answer, secret_from_variables};
use dynflare_edit::EditError;
use dynflare_edit::accounts::NewAccount;
use dynflare_edit::config_keys::is_reference;
use dynflare_edit::draft::has_records_argument;
use dynflare_edit::providers::{self, asked_fields};
use dynflare_messages::problem::Problem;
use dynflare_net::secret::Secret;
use dynflare_net::text::suggest::nearest;
use dynflare_provider::registry::{
    self, AccountField, FieldChoice, FieldRequirement, FieldVisibility, ProviderInfo,
};
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::io::Read;
use std::path::PathBuf;

/// The maximum size of a secret in bytes.
const MAX_STDIN: u64 = 64 * 1024;

/// The options that replace the questions for credentials.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
pub struct CredentialArgs {
    /// File with the provider's API token, key or password; - for standard input
    #[arg(long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
    /// Set a credential, such as username=me; may be repeated. Pass a secret in a file
    /// (password=file:PATH), in a variable (password=env:NAME), on standard input (password=-) or
    /// from systemd (password=credential:NAME)
    #[arg(long, value_name = "KEY=VALUE")]
    pub credential: Vec<String>,
}

/// Fails for the general options that cannot be part of a change.
pub(crate) fn reject_arguments(arguments: &ConfigArguments) -> Result<(), EditError> {
    if arguments.has_credentials() {
        return Err(EditError::usage(
            "cannot use a secret from the command line",
            "every user on this machine can see it there",
            Some(
                "put it into an environment variable; `init`, `add` and `login` also have \
                 `--token-file`",
            ),
        ));
    }
    if has_records_argument(arguments) {
        return Err(EditError::in_argument(
            "--record",
            "this command takes the hostnames as arguments",
        ));
    }
    Ok(())
}

/// The provider that `--provider` names.
pub(crate) fn provider_argument(text: &str) -> Result<&'static ProviderInfo, EditError> {
    providers::find(text).map_err(|reason| EditError::in_argument("--provider", &reason))
}

/// Asks for the provider.
pub(crate) async fn ask_provider(
    terminal: &TerminalSession<'_>,
) -> Result<&'static ProviderInfo, EditError> {
    terminal.require_user("the DNS provider", "--provider")?;

    let mut suggested = None;
    loop {
        let answer = prompt_for_provider(suggested).await?;
        match (answer.trim(), suggested) {
            ("", Some(info)) => return Ok(info),
            ("?", _) => {
                let rows = registry::all()
                    .into_iter()
                    .map(|info| vec![info.id.to_owned(), info.name.to_owned()]);
                terminal
                    .say(&dynflare_cli_common::table::table(&["id", "provider"], rows.collect()));
            }
            (answer, _) => match providers::find(answer) {
                Ok(info) => return Ok(info),
                Err(reason) => {
                    terminal.say(&reason);
                    suggested = providers::similar(answer).first().copied();
                }
            },
        }
    }
}

/// Shows a list of the providers if the terminal supports that, and asks for a line otherwise.
async fn prompt_for_provider(
    suggested: Option<&'static ProviderInfo>,
) -> Result<String, EditError> {
    let answer = if dynflare_cli_common::terminal::supports_cursor() {
        let items = providers::all()
            .into_iter()
            .map(|info| prompt::ListItem { id: info.id, name: info.searchable_name() });
        let no_match = format!(
            "no match; for another provider or an update URL, see\n{}",
            dynflare_provider::exec::INFO.docs
        );
        let preferred = suggested.unwrap_or(&dynflare_provider::cloudflare::INFO).id;
        prompt::choice("DNS provider: ", items.collect(), preferred, no_match).await?.to_owned()
    } else {
        let default = suggested.map_or_default(|info| format!(" [{}]", info.id));
        prompt::line(&format!("DNS provider (for example cloudflare; ? for a list){default}: "))
            .await?
    };
    Ok(answer)
}

/// Asks for credentials that replace rejected ones. The secrets come first, because the user may
/// paste one without reading the question. `saved` are the other values in the configuration.
pub(crate) async fn ask_again(
    NewAccount { info, values }: &mut NewAccount,
    saved: &BTreeMap<&str, String>,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    let mut fields = in_usual_order(info);
    fields.sort_by_key(|field| field.visibility != FieldVisibility::Secret);

    // A server or a user name is probably right, so it becomes the default.
    let mut defaults = saved.clone();
    for field in &fields {
        if field.visibility == FieldVisibility::Secret || field.choice.is_some() {
            values.remove(field.key);
        } else if let Some(value) = values.get(field.key) {
            defaults.insert(field.key, value.clone());
        }
    }

    // The arguments and variables have not worked.
    let environment = &terminal.environment.without_accounts();
    let terminal = TerminalSession { environment, ..terminal.clone() };
    values.extend(CredentialArgs::default().read_fields(info, fields, &defaults, &terminal).await?);
    Ok(())
}

/// The usual credential comes first, because its alternatives are not needed then.
fn in_usual_order(info: &ProviderInfo) -> Vec<&'static AccountField> {
    let mut fields: Vec<&AccountField> = info.setup_fields().iter().collect();
    fields.sort_by_key(|field| field.choice != Some(FieldChoice::Usual));
    fields
}

impl CredentialArgs {
    /// Whether one of the options is given.
    pub(crate) fn is_given(&self) -> bool {
        *self != Self::default()
    }

    /// A sentence for each credential that is given twice.
    pub fn ignored_words(&self) -> Vec<String> {
        let pairs = self.credential.iter().unique().filter_map(|text| text.split_once('='));
        let repeated = pairs.map(|(key, _)| key.trim()).duplicates();
        repeated.map(|key| format!("only the first `--credential {key}=…` counts")).collect()
    }

    /// The texts that can refer to a secret.
    pub fn references(&self) -> Vec<String> {
        let file = self.token_file.iter().map(|path| format!("file:{}", path.display()));
        file.chain(self.fields().into_values()).collect()
    }

    /// The credentials of an account. Those that are neither in these options nor in variables are
    /// asked for.
    pub(crate) async fn read(
        &self,
        info: &'static ProviderInfo,
        terminal: &TerminalSession<'_>,
    ) -> Result<NewAccount, EditError> {
        let values = self.read_changes(info, &BTreeMap::new(), terminal).await?;
        Ok(NewAccount { info, values })
    }

    /// The values of `--credential` as they were written, by key.
    pub(crate) fn fields(&self) -> BTreeMap<String, String> {
        // Of several values for a key, the first one counts.
        let pairs = self.credential.iter().rev().filter_map(|text| text.split_once('='));
        pairs.map(|(key, value)| (key.trim().to_owned(), value.trim().to_owned())).collect()
    }

    /// Like [`Self::read`], for an account that has these values already. They stay unless the user
    /// gives other ones.
    pub(crate) async fn read_changes(
        &self,
        info: &ProviderInfo,
        saved: &BTreeMap<&str, String>,
        terminal: &TerminalSession<'_>,
    ) -> Result<BTreeMap<String, String>, EditError> {
        self.read_fields(info, in_usual_order(info), saved, terminal).await
    }

    async fn read_fields(
        &self,
        info: &ProviderInfo,
        fields: Vec<&'static AccountField>,
        saved: &BTreeMap<&str, String>,
        terminal: &TerminalSession<'_>,
    ) -> Result<BTreeMap<String, String>, EditError> {
        self.check(info)?;
        let mut link = Some(match info.credential_page {
            Some(page) => format!("  create it at {page}"),
            None => format!("  see {}", info.docs),
        });

        let arguments = self.fields();
        if self.token_file.is_some()
            && let Some(key) = token_file_key(info).filter(|key| arguments.contains_key(*key))
        {
            let note = format!("`--token-file` has no effect beside `--credential {key}=…`");
            terminal.invocation.note_ignored_word(&Problem::note(note));
        }

        let mut values = BTreeMap::new();
        for field in fields {
            let argument = if field.key == "token" {
                "--token-file".to_owned()
            } else {
                format!("--credential {}=…", field.key)
            };
            let is_required =
                field.requirement == FieldRequirement::Required && !saved.contains_key(field.key);

            let given = self.given(field, info, terminal).await;
            let mut value = given.map_err(|reason| EditError::in_argument(&argument, &reason))?;
            if value.is_none() && is_required {
                terminal
                    .require_user(&format!("`{}` ({})", field.key, field.description), &argument)?;
            }

            let has_value = |key: &str| {
                values.contains_key(key) || saved.contains_key(key) || arguments.contains_key(key)
            };
            let is_asked = terminal.is_interactive && needs_question(field, info, has_value);
            while value.is_none() && is_asked {
                // The link is only shown with the first question.
                introduce_field(info, field, link.take(), terminal);
                match ask(field, saved.get(field.key), terminal).await? {
                    Some(answer) if answer.is_empty() && is_required => {
                        terminal.say(&format!("`{}` is required", field.key));
                    }
                    answer => value = answer,
                }
            }

            if let Some(value) = value
                && !value.is_empty()
            {
                values.insert(field.key.to_owned(), value);
            }
        }
        Ok(values)
    }

    /// The value of a field in these options or in a variable.
    async fn given(
        &self,
        field: &AccountField,
        info: &ProviderInfo,
        terminal: &TerminalSession<'_>,
    ) -> Result<Option<String>, String> {
        let value = match (self.fields().remove(field.key), &self.token_file, field.visibility) {
            (Some(value), _, FieldVisibility::Plain) => value,
            (Some(value), _, FieldVisibility::Secret) => {
                read_reference(field, &value, terminal).await?
            }
            (None, Some(path), FieldVisibility::Secret)
                if Some(field.key) == token_file_key(info) =>
            {
                read_file(field, path, terminal).await?
            }
            (None, _, _) => {
                let names = field.variables(info.id);
                let found =
                    secret_from_variables(&names, field.key, field.lines, terminal.environment);
                let Some(found) = found else { return Ok(None) };

                let (secret, origin) = found.map_err(|error| error.problem.title)?;
                terminal.say(&format!("{}: from {origin}", field.key));
                secret.expose().to_owned()
            }
        };
        Ok(Some(value))
    }

    /// Fails if the provider does not have one of the given credentials.
    fn check(&self, info: &ProviderInfo) -> Result<(), EditError> {
        for text in &self.credential {
            check_credential_key(text, info)?;
        }

        let mut from_input =
            self.fields().values().filter(|value| matches!(value.as_str(), "-" | "stdin")).count();
        if self.token_file.as_ref().is_some_and(|path| path.to_str() == Some("-")) {
            from_input += 1;
        }
        if from_input > 1 {
            return Err(EditError::in_argument(
                "--credential",
                "only one secret can come from standard input",
            ));
        }

        if self.token_file.is_some() && token_file_key(info).is_none() {
            let cause = format!("{} needs no token or other secret", info.name);
            return Err(EditError::in_argument("--token-file", &cause));
        }
        Ok(())
    }
}

/// Whether to ask for a field. Of a choice of credentials, only one is needed.
fn needs_question(
    field: &AccountField,
    info: &ProviderInfo,
    has_value: impl Fn(&str) -> bool,
) -> bool {
    let replaces_field = |other: &&AccountField| match (field.choice, other.choice) {
        _ if other.key == field.key => false,
        (None, _) | (_, None) => false,
        // A user name and a password belong together.
        (Some(FieldChoice::Alternative), Some(FieldChoice::Alternative)) => {
            other.visibility == field.visibility
        }
        (Some(FieldChoice::Alternative), Some(FieldChoice::Usual)) => true,
        // An account can always change to the usual secret.
        (Some(FieldChoice::Usual), Some(_)) => field.visibility == FieldVisibility::Plain,
    };

    let mut others = info.setup_fields().iter().filter(replaces_field);
    !others.any(|other| has_value(other.key))
        && asked_fields(info).any(|asked| asked.key == field.key)
}

/// Fails unless the text of `--credential` is `KEY=VALUE` with a key that the provider has.
fn check_credential_key(text: &str, info: &ProviderInfo) -> Result<(), EditError> {
    let keys: Vec<&str> = info.setup_fields().iter().map(|field| field.key).collect();
    let key = text.split_once('=').map(|(key, _)| key.trim());

    let cause = match key {
        Some(key) if keys.contains(&key) => return Ok(()),
        Some(key) => format!("{} has no credential `{key}`", info.name),
        // Text without `=` may be the secret itself, so it is not repeated.
        None => "expected KEY=VALUE".to_owned(),
    };
    let hint = match key.and_then(|key| nearest(key, keys.iter().copied())) {
        Some(suggestion) => format!("did you mean `{suggestion}`?"),
        None => format!("its credentials are {}", keys.join(", ")),
    };
    Err(EditError::usage("cannot use `--credential`", &cause, Some(&hint)))
}

/// Prints the lines before the question for a field.
fn introduce_field(
    info: &ProviderInfo,
    field: &AccountField,
    link: Option<String>,
    terminal: &TerminalSession<'_>,
) {
    terminal.say(&format!("\n{}: {}", info.name, field.description));
    if let Some(link) = link {
        terminal.say(&link);
    }
}

/// Asks for a value. If the answer is invalid, prints the reason and returns `None`.
async fn ask(
    field: &AccountField,
    saved: Option<&String>,
    terminal: &TerminalSession<'_>,
) -> Result<Option<String>, EditError> {
    let default = match saved {
        Some(saved) => format!(" [{saved}]"),
        None if field.requirement == FieldRequirement::Optional => " [none]".to_owned(),
        None => String::new(),
    };
    if field.visibility == FieldVisibility::Plain {
        return Ok(Some(prompt::line(&format!("{}{default}: ", field.key)).await?));
    }

    let is_for_service = terminal.environment.is_for_service();
    let alternative = if is_for_service { "" } else { ", or file:PATH to read it from a file" };
    let question = format!("{}{alternative} (not shown){default}: ", field.key);
    let answer = prompt::secret(&question, field.lines).await?;
    if answer.expose().trim().is_empty() {
        return Ok(Some(String::new()));
    }

    match resolve(field, &answer, terminal) {
        Ok(value) => Ok(Some(value)),
        Err(reason) => {
            terminal.say(&reason);
            Ok(None)
        }
    }
}

/// The field for the secret in `--token-file`: the token, otherwise the first required secret,
/// otherwise the first secret.
fn token_file_key(info: &ProviderInfo) -> Option<&'static str> {
    let secrets =
        info.setup_fields().iter().filter(|field| field.visibility == FieldVisibility::Secret);
    let rank = |field: &&AccountField| {
        (field.key != "token", field.requirement != FieldRequirement::Required)
    };
    secrets.min_by_key(rank).map(|field| field.key)
}

/// Reads the secret in a file, or from standard input for `-`.
pub(crate) async fn read_file(
    field: &AccountField,
    path: &std::path::Path,
    terminal: &TerminalSession<'_>,
) -> Result<String, String> {
    let reference = if path.to_str() == Some("-") {
        "-".to_owned()
    } else {
        format!("file:{}", path.display())
    };
    read_reference(field, &reference, terminal).await
}

/// Reads the secret that an argument refers to.
async fn read_reference(
    field: &AccountField,
    text: &str,
    terminal: &TerminalSession<'_>,
) -> Result<String, String> {
    let key = field.key;
    let text = text.trim();
    if matches!(text, "-" | "stdin") {
        // A blocking read would ignore signals.
        let read = async || {
            tokio::task::spawn_blocking(move || read_standard_input(key))
                .await
                .map_err(|error| error.to_string())?
        };
        let text = terminal.standard_input.get_or_init(read).await.clone()?;
        return resolve(field, &text, terminal);
    }

    if !is_reference(text) {
        return Err(format!(
            "`{key}` is a secret, and every user on this machine can see arguments; say where to \
             read it instead: file:PATH, env:NAME, credential:NAME, or - for standard input"
        ));
    }
    resolve(field, &Secret::new(text), terminal)
}

fn read_standard_input(key: &str) -> Result<Secret, String> {
    let mut bytes = Vec::new();
    let result = std::io::stdin().lock().take(MAX_STDIN + 1).read_to_end(&mut bytes);
    result.map_err(|error| format!("cannot read `{key}` from standard input: {error}"))?;
    if bytes.len() as u64 > MAX_STDIN {
        return Err(format!("the text on standard input is too long for `{key}`"));
    }

    let text =
        String::from_utf8(bytes).map_err(|_| "standard input is not UTF-8 text".to_owned())?;
    Ok(Secret::new(text.trim_end_matches(['\n', '\r'])))
}

/// Reads a secret as the user types it: its value or a reference.
fn resolve(
    field: &AccountField,
    text: &Secret,
    terminal: &TerminalSession<'_>,
) -> Result<String, String> {
    let result = secret_from_prompt_answer(
        text,
        (field.key, "standard input"),
        field.lines,
        terminal.environment,
    );
    let (secret, notes) = result.map_err(|error| match error.hint() {
        Some(hint) => format!("{}; {hint}", error.message()),
        None => error.message().to_owned(),
    })?;
    let expected = format!("the `{}` in it", field.key);
    if let Some(advice) = providers::update_url_advice(secret.expose(), &expected) {
        return Err(advice);
    }

    for note in notes {
        terminal.say(&format!("note: {}", note.message()));
    }
    Ok(secret.expose().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn asks_for_only_one_of_a_choice_of_credentials() {
        for (id, given, expected) in [
            ("cloudns", "auth_id", &["auth_id", "auth_password"][..]),
            ("cloudns", "sub_auth_id", &["sub_auth_id", "auth_password"]),
            ("spdyn", "token", &["token"]),
            ("spdyn", "username", &["password", "token", "username"]),
        ] {
            let info = registry::find(id).expect("a provider");
            let fields = info.setup_fields().iter();
            let asked = fields.filter(|field| needs_question(field, info, |key| key == given));
            assert_eq!(asked.map(|field| field.key).collect::<Vec<_>>(), expected);
        }
    }
}
