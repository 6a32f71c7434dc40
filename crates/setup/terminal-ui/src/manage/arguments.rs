//! The arguments of the commands that change the configuration.

use crate::manage::credentials::{self, CredentialArgs};
use crate::manage::page;
use crate::terminal::TerminalSession;
use dynflare_config::record::is_record_option;
use dynflare_core::record::notation::RecordNotation;
use dynflare_edit::add::AddOptions;
use dynflare_edit::config_keys::names_account;
use dynflare_edit::draft::ConfigDraft;
use dynflare_edit::entries::{append_options, parse_address_types, require_names, split_records};
use dynflare_edit::{EditError, options};
use dynflare_provider::registry;
use itertools::Itertools as _;

/// The options of `dynflare add`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct AddArgs {
    /// Hostnames to add, such as home.example.org. You can append settings, such as proxied=true
    #[arg(value_name = "NAME", required = true)]
    pub names: Vec<String>,
    /// DNS provider, or one of your accounts [default: an account that can update the hostname]
    #[arg(long, value_name = "PROVIDER")]
    pub provider: Option<String>,
    /// The credentials of a new account.
    #[command(flatten)]
    pub credentials: CredentialArgs,
    /// URL of the provider's API, if it is not the default
    #[arg(long, value_name = "URL")]
    pub base_url: Option<String>,
    /// A (IPv4), AAAA (IPv6) or A+AAAA [default: the IP versions that this machine has]
    #[arg(long = "type", value_name = "TYPE")]
    pub types: Option<String>,
    /// Move hostnames that are already configured to another account or provider
    #[arg(long = "move")]
    pub moves_names: bool,
    /// Do not ask before replacing the IP address of an existing record, and skip the offer of
    /// other hostnames
    #[arg(short, long)]
    pub yes: bool,
}

/// The options of `dynflare set`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct SetArgs {
    /// Hostname to change; ACCOUNT:NAME if it is in several accounts
    pub name: String,
    /// Options such as proxied=true, ttl=60, paused=true or type=A; an empty value removes the
    /// option
    #[arg(value_name = "OPTION=VALUE", required = true)]
    pub options: Vec<String>,
    /// With type=A or type=AAAA, do not delete the DNS record of the other type
    #[arg(long)]
    pub keep_records: bool,
    /// Do not ask before deleting a record or replacing its IP address
    #[arg(short, long)]
    pub yes: bool,
}

/// The options of `dynflare remove`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct RemoveArgs {
    /// Hostnames to remove, or an account that has no hostnames
    #[arg(value_name = "NAME", required = true)]
    pub names: Vec<String>,
    /// Also delete their DNS records
    #[arg(long, conflicts_with = "keep_records")]
    pub delete_records: bool,
    /// Keep their DNS records with the last IP address
    #[arg(long)]
    pub keep_records: bool,
    /// Do not ask; keeps the DNS records unless --delete-records is set
    #[arg(short, long)]
    pub yes: bool,
}

/// The options of `dynflare login`.
#[derive(clap::Args, Debug, PartialEq, Eq)]
pub struct LoginArgs {
    /// Account, such as cloudflare, or one of its hostnames; optional if you have only one account
    pub account: Option<String>,
    /// The new credentials.
    #[command(flatten)]
    pub credentials: CredentialArgs,
    /// Save the new credentials and update the records without asking for confirmation
    #[arg(short, long)]
    pub yes: bool,
}

/// A command that changes the configuration.
#[derive(Clone, Copy, Debug)]
pub enum EditCommand<'a> {
    /// `dynflare add`
    Add(&'a AddArgs),
    /// `dynflare set`
    Set(&'a SetArgs),
    /// `dynflare remove`
    Remove(&'a RemoveArgs),
    /// `dynflare login`
    Login(&'a LoginArgs),
    /// `dynflare notify add`, with the URL if it is an argument.
    AddNotification(Option<&'a str>),
    /// `dynflare notify remove`, with the names of the targets.
    RemoveNotifications(&'a [String]),
    /// `dynflare page`
    Page(&'a page::Args),
}

impl EditCommand<'_> {
    /// Whether the command can get the credentials for a further account.
    pub(super) fn can_add_account(self, terminal: &TerminalSession<'_>) -> bool {
        matches!(self, Self::Add(add) if add.credentials.is_given() || terminal.is_interactive)
    }

    /// Whether the review skips its questions: because of `--yes`, or because the command asks its
    /// own or needs none.
    pub(super) fn is_confirmed(self) -> bool {
        match self {
            Self::Add(add) => add.yes,
            Self::Set(set) => set.yes,
            Self::Login(login) => login.yes,
            Self::Remove(_)
            | Self::AddNotification(_)
            | Self::RemoveNotifications(_)
            | Self::Page(_) => true,
        }
    }

    /// Whether new credentials come from the user's answers.
    pub(super) fn asks_for_credentials(self) -> bool {
        match self {
            Self::Add(add) => !add.credentials.is_given(),
            Self::Login(login) => !login.credentials.is_given(),
            Self::Set(_)
            | Self::Remove(_)
            | Self::AddNotification(_)
            | Self::RemoveNotifications(_)
            | Self::Page(_) => false,
        }
    }
}

impl SetArgs {
    /// A sentence for each word that has no effect.
    pub fn ignored_words(&self) -> Vec<String> {
        let types = given_types([&self.name].into_iter().chain(&self.options));
        let mut notes = Vec::new();
        if self.keep_records && types.is_empty() {
            notes.push("`--keep-records` has no effect without `type=…`".to_owned());
        }
        notes.extend(repeated_type(&types));
        notes
    }
}

/// The sentence if these values of `type` differ. The last one counts.
fn repeated_type(types: &[&str]) -> Option<String> {
    let winner = parse_address_types(types.last()?).ok()?;
    if types.iter().map(|text| parse_address_types(text)).all_equal() {
        return None;
    }
    Some(format!("`type` is set more than once, and only {} counts", winner.iter().join("+")))
}

/// The values of the option `type` in these names and options.
fn given_types<'w>(words: impl IntoIterator<Item = &'w String>) -> Vec<&'w str> {
    let options = words.into_iter().flat_map(|word| word.split(['?', '&']));
    options.filter_map(|option| option.strip_prefix("type=")).collect()
}

/// The types in a record with all four fields. They win over every option.
fn notation_types(word: &str) -> Option<&str> {
    let (_, types) = RecordNotation::parse(word)?.zone_and_types?;
    Some(types.text)
}

/// The sentence if `--type` loses against the type in one of these names or options.
pub(crate) fn ignored_type(types: Option<&str>, words: &[String]) -> Option<String> {
    let wanted = parse_address_types(types?);

    let mut own_types =
        words.iter().filter_map(|word| notation_types(word)).chain(given_types(words));
    own_types
        .any(|own| parse_address_types(own) != wanted)
        .then(|| "`--type` has no effect on a hostname that has a type of its own".to_owned())
}

impl AddArgs {
    /// A sentence for each word that has no effect.
    pub fn ignored_words(&self) -> Vec<String> {
        let (options, names): (Vec<_>, Vec<_>) =
            self.names.iter().partition(|word| is_record_option(word));
        let shared = given_types(options);
        let of_name = |name: &String| {
            let mut types = given_types([name]);
            types.extend(&shared);
            types.extend(notation_types(name));
            repeated_type(&types)
        };

        let mut notes = self.credentials.ignored_words();
        notes.extend(ignored_type(self.types.as_deref(), &self.names));
        notes.extend(names.into_iter().find_map(of_name));
        notes
    }

    pub(super) fn to_options(&self, draft: &ConfigDraft) -> Result<AddOptions, EditError> {
        let (words, names): (Vec<String>, Vec<String>) =
            self.names.iter().cloned().partition(|word| is_record_option(word));
        let shared = options::encode(&words)?;

        let mut records = split_records(names);
        require_names(&records, "add")?;
        if !shared.is_empty() {
            append_options(&mut records, &shared.to_string());
        }

        let is_account =
            |name: &&str| registry::find(name).is_none() && draft.has_account_table(name);
        let account = self.provider.as_deref().filter(is_account);
        if let Some(account) = account {
            for record in records.iter_mut().filter(|record| !names_account(record)) {
                *record = format!("{account}:{record}");
            }
        }
        let provider = if account.is_some() { None } else { self.provider.as_deref() };

        let types = self.types.as_deref().map(parse_address_types).transpose();
        Ok(AddOptions {
            records,
            provider: provider.map(credentials::provider_argument).transpose()?,
            given_fields: self.credentials.fields(),
            base_url: self.base_url.clone(),
            types: types.map_err(|reason| EditError::in_argument("--type", &reason))?,
            moves_names: self.moves_names,
            ..AddOptions::default()
        })
    }
}
