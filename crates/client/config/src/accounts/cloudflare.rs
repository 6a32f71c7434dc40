//! A Cloudflare account from the file, the environment variables and the arguments.
//!
//! Token, e-mail address and key each come from the highest layer that contains them. Variables may
//! also use the names of the original program: `CLOUDFLARE_API_KEY` for the e-mail address and
//! `CLOUDFLARE_API_SECRET` for the key. The `@` shows which variable contains the address:
//!
//! | `…_EMAIL` | `…_API_KEY` | `…_API_SECRET` | meaning |
//! |---|---|---|---|
//! | address | key | | e-mail address and global API key |
//! | | address | key | the same, as in the original program |
//! | | key | address | the same, swapped |
//! | address | | key | the same |
//! | | token | | the token |
//! | any | other combinations | any | an error |
//!
//! If there are both a token and a key, the one from the higher layer is used. In the same layer,
//! the token is used.

use crate::accounts::{AccountFormat, AccountReader, FIELDS, PROXY, TYPE, parse_credential};
use crate::keys::key::{ConfigKey, declare_keys};
use crate::secrets::secret::SecretReference;
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::origin::ConfigInput;
use crate::values::pasted;
use crate::values::value::LocatedValue;
use dynflare_net::BaseUrl;
use dynflare_net::secret::Secret;
use dynflare_provider::AccountSettings;
use dynflare_provider::cloudflare::{
    CloudflareCredential, CloudflareSettings, INFO, is_global_key,
};
use std::fmt::Display;

declare_keys! {
    pub(super) const KEYS;
    struct CloudflareTable;
    fn read(table, reader);

    base_url: BaseUrl {
        parse: LocatedValue::parse,
        description: "URL of the API (default: https://api.cloudflare.com/client/v4)",
    }
    email: SecretReference {
        parse: |value| value.text().and(parse_credential(value, EMAIL_NOUN)),
        argument: "--cloudflare-email",
        variables: ["CLOUDFLARE_EMAIL", "CF_API_EMAIL"],
        noun: EMAIL_NOUN,
        description: "e-mail address of the user that `key` belongs to",
    }
    key: SecretReference {
        parse: |value| parse_credential(value, KEY_NOUN),
        visibility: Secret,
        argument: "--cloudflare-api-key",
        variables: ["CLOUDFLARE_API_KEY", "CF_API_KEY"],
        noun: "the key",
        description: "global API key (a secret); an API token is safer",
    }
    token: SecretReference {
        parse: |value| parse_credential(value, TOKEN_NOUN),
        visibility: Secret,
        argument: "--cloudflare-api-token",
        variables: [
            "CLOUDFLARE_API_TOKEN", "CF_API_TOKEN", "CF_DNS_API_TOKEN",
            "CLOUDFLARE_DNS_API_TOKEN", "CLOUDFLARE_TOKEN",
        ],
        noun: TOKEN_NOUN,
        description: "API token (a secret) with Zone.DNS:Edit, and Zone.Zone:Read unless `zone_id` \
                      is set",
    }
}

/// The credential that only exists as a variable.
const SECRET: ConfigKey = ConfigKey {
    variables: &["CLOUDFLARE_API_SECRET"],
    noun: "the secret",
    ..ConfigKey::plain(
        "secret",
        "global API key, if `CLOUDFLARE_API_KEY` contains the e-mail address",
    )
};

const TOKEN_NOUN: &str = "the token";
const KEY_NOUN: &str = "the global API key";
const EMAIL_NOUN: &str = "the e-mail address";

/// The hint if there are no credentials.
const SETUP_HINT: &str = "create a token with Zone.DNS:Edit \
                          (https://dash.cloudflare.com/profile/api-tokens) and set \
                          CLOUDFLARE_API_TOKEN, or `token = \"file:…\"` in \
                          `[providers.cloudflare]`";

/// A credential that was read.
struct Part {
    secret: Secret,
    reference: SecretReference,
}

impl Part {
    fn error(&self, message: impl Display) -> Diagnostic {
        Diagnostic::error(message, &self.reference.location)
    }

    fn note(&self, message: &str) -> ConfigNotice {
        Diagnostic::note(message, &self.reference.location)
    }

    /// The number of its layer. A higher one has priority.
    fn layer(&self) -> u8 {
        match self.reference.location.config_text().input {
            ConfigInput::File(_) => 0,
            ConfigInput::Variable(_) => 1,
            ConfigInput::Argument(_) => 2,
        }
    }
}

/// The credentials of an account. Any of them can be missing.
struct Parts {
    token: Option<Part>,
    email: Option<Part>,
    key: Option<Part>,
}

impl Parts {
    /// Takes the missing credentials from a lower layer.
    fn or(self, lower: Self) -> Self {
        Self {
            token: self.token.or(lower.token),
            email: self.email.or(lower.email),
            key: self.key.or(lower.key),
        }
    }
}

pub(super) const FORMAT: AccountFormat = AccountFormat {
    provider: INFO.id,
    keys: KEYS,
    common_keys: &[PROXY, TYPE],
    variable_keys: &[SECRET],
    read,
    ..FIELDS
};

fn read(account: &mut AccountReader<'_, '_>) -> Option<AccountSettings> {
    let values = CloudflareTable::read(account.table, account.reader);
    if !account.is_used {
        return None;
    }

    let start = account.reader.diagnostics.len();
    let from_table = read_from_table(&values, account);
    let from_variables = read_from_variables(account);
    let from_arguments = read_from_arguments(account);
    let from_variables = account.reader.report(from_variables)?;
    if has_invalid_credential(&values, account) || account.reader.has_errors_since(start) {
        return None;
    }

    let parts = from_arguments.or(from_variables).or(from_table);
    let credential = choose_credential(parts, account);
    let mut settings = CloudflareSettings::new(account.reader.report(credential)?);
    settings.base = values.base_url.unwrap_or(settings.base);
    Some(AccountSettings::Cloudflare(settings))
}

/// Whether the table has a credential that could not be parsed.
fn has_invalid_credential(values: &CloudflareTable, account: &AccountReader<'_, '_>) -> bool {
    let parsed = [("token", &values.token), ("email", &values.email), ("key", &values.key)];
    parsed.iter().any(|(key, value)| value.is_none() && account.table.has(key))
}

fn read_from_table(values: &CloudflareTable, account: &mut AccountReader<'_, '_>) -> Parts {
    // A token from a higher layer is always used, and this user may not be able to read the secrets
    // of the file.
    let is_overridden = account.credentials().is_some_and(|given| {
        given.environment.contains_key("token") || given.arguments.contains_key("token")
    });
    if is_overridden {
        return Parts { token: None, email: read_part(values.email.as_ref(), account), key: None };
    }

    Parts {
        token: read_part(values.token.as_ref(), account),
        email: read_part(values.email.as_ref(), account),
        key: read_part(values.key.as_ref(), account),
    }
}

fn read_from_variables(account: &mut AccountReader<'_, '_>) -> Result<Parts, Diagnostic> {
    let [token, email, key, secret] =
        ["token", "email", "key", "secret"].map(|key| read_part(account.variable(key), account));

    let (email, key) = pair_email_and_key(email, key, secret)?;
    Ok(Parts { token, email, key })
}

fn read_from_arguments(account: &mut AccountReader<'_, '_>) -> Parts {
    let credentials = account.credentials();
    let [token, email, key] =
        ["token", "email", "key"].map(|key| read_part(credentials?.arguments.get(key), account));
    Parts { token, email, key }
}

/// `None` if the credential is not set, or cannot be read.
fn read_part(
    reference: Option<&SecretReference>,
    account: &mut AccountReader<'_, '_>,
) -> Option<Part> {
    let reference = reference?;
    Some(Part { secret: account.read_value(reference)?, reference: reference.clone() })
}

/// Finds the e-mail address and the key in the three variables, in any order.
fn pair_email_and_key(
    email: Option<Part>,
    key: Option<Part>,
    secret: Option<Part>,
) -> Result<(Option<Part>, Option<Part>), Diagnostic> {
    let is_address = |part: &Part| part.secret.expose().contains('@');
    let key_is_address = key.as_ref().is_some_and(is_address);
    let secret_is_address = secret.as_ref().is_some_and(is_address);

    match (email, key, secret) {
        (_, Some(address), None) if key_is_address => {
            let message = format!(
                "{} contains an e-mail address, but the key is missing",
                address.reference.location.origin()
            );
            Err(address.error(message).with_hint("set CLOUDFLARE_API_SECRET to the global API key"))
        }
        (email, key, None) => Ok((email, key)),
        (None, Some(address), Some(key)) if key_is_address && !secret_is_address => {
            Ok((Some(address), Some(key)))
        }
        (None, Some(key), Some(address)) if !key_is_address && secret_is_address => {
            Ok((Some(address), Some(key)))
        }
        (Some(email), None, Some(key)) if !secret_is_address => Ok((Some(email), Some(key))),
        (Some(email), Some(address), Some(key))
            if key_is_address
                && !secret_is_address
                && address.secret.expose() == email.secret.expose() =>
        {
            Ok((Some(email), Some(key)))
        }
        (None, None, Some(secret)) => {
            let message =
                format!("{} is set without CLOUDFLARE_API_KEY", secret.reference.location.origin());
            let hint = "set CLOUDFLARE_API_KEY to the e-mail address, or set only \
                        CLOUDFLARE_API_TOKEN, to an API token";
            Err(secret.error(message).with_hint(hint))
        }
        (None, Some(key), Some(_)) => {
            let message = if key_is_address {
                "both CLOUDFLARE_API_KEY and CLOUDFLARE_API_SECRET contain an e-mail address"
            } else {
                "neither CLOUDFLARE_API_KEY nor CLOUDFLARE_API_SECRET contains an e-mail address"
            };
            let hint = "set CLOUDFLARE_API_KEY to the e-mail address and CLOUDFLARE_API_SECRET to \
                        the global API key, or set only CLOUDFLARE_API_TOKEN, to an API token";
            Err(key.error(message).with_hint(hint))
        }
        (Some(_), _, Some(secret)) => {
            let message = "CLOUDFLARE_API_SECRET conflicts with the other Cloudflare variables";
            let hint = "set only CLOUDFLARE_EMAIL and CLOUDFLARE_API_KEY";
            Err(secret.error(message).with_hint(hint))
        }
    }
}

/// Chooses between the token, and the key with its e-mail address.
fn choose_credential(
    parts: Parts,
    account: &mut AccountReader<'_, '_>,
) -> Result<CloudflareCredential, Diagnostic> {
    let Parts { token, email, key } = parts;
    let key_has_priority =
        key.as_ref().map(Part::layer) > token.as_ref().map(Part::layer) && email.is_some();

    match (token, email, key) {
        (Some(token), email, key) if !key_has_priority => {
            if let (Some(_), Some(key)) = (&email, &key) {
                account.reader.add(key.note("both a token and a key are set; the token is used"));
            }
            account.note_source(TOKEN_NOUN, &token.reference);
            Ok(CloudflareCredential::Token(check_token(token, account)?))
        }
        (_, Some(email), Some(key)) => {
            if !email.secret.expose().contains('@') {
                let message = format!("{EMAIL_NOUN} has no `@`");
                return Err(email.error(message));
            }
            if is_token(&key.secret) {
                account
                    .reader
                    .add(key.note("this is an API token, so the e-mail address is not used"));
                account.note_source(TOKEN_NOUN, &key.reference);
                return Ok(CloudflareCredential::Token(key.secret));
            }

            account.note_source(EMAIL_NOUN, &email.reference);
            account.note_source(KEY_NOUN, &key.reference);
            Ok(CloudflareCredential::GlobalKey {
                email: email.secret.expose().to_owned(),
                key: key.secret,
            })
        }
        (_, None, Some(key)) if key.reference.location.file().is_some() => {
            let hint = "add `email`; if this is an API token, write `token` instead of `key`";
            Err(key
                .error("the global API key requires the e-mail address of its user")
                .with_hint(hint))
        }
        // A key without an e-mail address is a token: this variable usually contains one.
        (_, None, Some(key)) => {
            account.note_source(TOKEN_NOUN, &key.reference);
            Ok(CloudflareCredential::Token(check_token(key, account)?))
        }
        (_, Some(email), None) => {
            let message = "the e-mail address is set, but the key is missing";
            Err(email.error(message).with_hint(
                "set CLOUDFLARE_API_KEY to the global API key, or set only CLOUDFLARE_API_TOKEN, \
                 to an API token",
            ))
        }
        (_, None, None) => {
            let message = format!("no credentials are set for the account `{}`", account.name);
            let hint = if account.is_built_in() {
                SETUP_HINT.to_owned()
            } else {
                format!("add `token = \"file:…\"` to `[providers.{}]`", account.name)
            };
            Err(account.table.error(message, hint))
        }
    }
}

/// Returns the token, unless it is a global API key, which the API does not accept as a token.
fn check_token(token: Part, account: &mut AccountReader<'_, '_>) -> Result<Secret, Diagnostic> {
    let text = token.secret.expose();
    let is_switched = account.reader.layers.replaced_client.is_some();

    if is_global_key(text) {
        let mut hint = "create a token with Zone.DNS:Edit \
                        (https://dash.cloudflare.com/profile/api-tokens)"
            .to_owned();
        // These variables would not replace the one of the old client.
        if !is_switched {
            hint.push_str(", or set CLOUDFLARE_EMAIL and CLOUDFLARE_API_KEY");
        }
        return Err(token.error("this is the global API key, not an API token").with_hint(hint));
    }
    if !text.is_ascii() {
        let error = token.error("the token contains characters that are not ASCII");
        return Err(error.with_optional_hint(pasted::lookalike_hint(text)));
    }
    if text.starts_with('/') || text.starts_with("./") {
        // The variable of a replaced client is the token itself, even if it starts with `file:`.
        let hint = match token.reference.target() {
            Some(("env", variable)) if is_switched => {
                format!("rename {variable} to {variable}_FILE")
            }
            _ => "write `file:` before the path".to_owned(),
        };
        return Err(token.error("this is a path, not a token").with_hint(hint));
    }

    // An error would also stop the other accounts.
    if text.contains(' ') {
        let hint = "keep only the token, without a comment or the name of a header";
        let note = token.note("this token contains a space, so Cloudflare will reject it");
        account.reader.add(note.with_hint(hint).before_changes());
    }
    Ok(token.secret)
}

/// Whether the text is certainly an API token.
fn is_token(text: &Secret) -> bool {
    text.expose().starts_with("cfut_") || text.expose().starts_with("cfat_")
}
