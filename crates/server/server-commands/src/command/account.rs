//! `dynflare serve account`: creates accounts for the update endpoint, and lists them.

use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::OutputFormat;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::table::table;
use dynflare_config::{ConfigEditor, ServeSettings, Settings};
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_ddns_server::database::Database;
use dynflare_login::password::{self, HashedPassword, HashedToken, SecretKind};
use dynflare_messages::problem::Problem;
use dynflare_messages::shell::{adapt_commands, quote};
use dynflare_net::secret::Secret;
use dynflare_net::text::suggest::quoted_list;
use dynflare_round_setup as round_setup;
use dynflare_server_settings::UpdateAccountOptions;
use itertools::Itertools;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::slice;
use std::sync::Arc;

/// The commands of `dynflare serve account`.
#[derive(clap::Subcommand, Clone, Debug, PartialEq, Eq)]
pub enum ServerAccountCommand {
    /// Create an account in the server's database. Without a database, print the lines to add to
    /// the configuration file
    Add(AddAccountArgs),
    /// List the accounts in the configuration and in the database
    List,
    /// Remove an account from the database
    Remove {
        /// Name of the account
        name: String,
    },
}

/// The arguments of `dynflare serve account add`.
#[derive(clap::Args, Clone, Debug, PartialEq, Eq)]
pub struct AddAccountArgs {
    /// Name of the account, which is the user name for the client
    #[arg(value_parser = parse_account_name)]
    pub name: String,
    /// Hostname that the account may update, such as home, home.dyn.example.org or
    /// *.lab.dyn.example.org; may be repeated [default: ACCOUNT.ZONE]
    #[arg(long = "host", value_name = "NAME")]
    pub hosts: Vec<String>,
    /// Create a token for a Dynflare client instead of a password
    #[arg(long)]
    pub token: bool,
    /// Hostname of this server, to show in the client's settings [default: from the configuration,
    /// or the placeholder SERVER]
    #[arg(long, value_name = "NAME")]
    pub server: Option<String>,
}

/// A new account.
pub(super) struct GeneratedAccount {
    /// A configuration that only contains its table.
    pub(super) file: ConfigEditor,
    /// The secret for the client. The configuration only contains its hash.
    pub(super) secret: Secret,
    /// The same as in `file`, for a database.
    options: UpdateAccountOptions,
}

/// Parses the name of an account on the command line.
pub(super) fn parse_account_name(text: &str) -> Result<String, String> {
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '@');
    if text.is_empty() || text.len() > 64 || !text.chars().all(is_allowed) {
        return Err("use letters, digits, `-`, `_`, `.` and `@`, at most 64 characters".to_owned());
    }
    Ok(text.to_owned())
}

/// Creates an account that may update these names.
pub(super) fn generate(
    name: &str,
    hosts: &[String],
    kind: SecretKind,
) -> Result<GeneratedAccount, String> {
    let parse = |host: &String| {
        host.parse().map_err(|error| format!("`{host}` is not a valid hostname: {error}"))
    };
    let names = hosts.iter().map(parse).try_collect()?;
    let no_randomness = |error| format!("the system provides no random numbers: {error}");
    let secret = password::generate_secret(kind).map_err(no_randomness)?;
    let (key, hash) = match kind {
        SecretKind::Password => (
            "password",
            HashedPassword::from_password(&secret).map_err(no_randomness)?.as_str().to_owned(),
        ),
        SecretKind::Token => ("token", HashedToken::from_token(&secret).to_string()),
    };
    let mut file = ConfigEditor::default();
    file.set(&["serve", "accounts", name, key], &hash);
    file.set(&["serve", "accounts", name, "names"], hosts.iter().collect::<toml_edit::Value>());
    let password = (kind == SecretKind::Password).then(|| Secret::new(&hash));
    let token = (kind == SecretKind::Token).then(|| Secret::new(&hash));
    let options = UpdateAccountOptions {
        password,
        token,
        names,
        types: vec![RecordType::A, RecordType::Aaaa],
    };
    Ok(GeneratedAccount { file, secret, options })
}

/// The zone for names without a dot: the served zone that contains the server's name, or the only
/// served zone. If the zones are unknown, it is the server's name, as in the files of `serve init`.
fn find_zone(zones: &[DomainName], server: Option<&str>) -> Option<DomainName> {
    let server_name = server.and_then(|text| {
        let host = text.split(':').next()?;
        let name = DomainName::parse(host).ok().filter(|name| name.parent().is_some())?;
        host.parse::<Ipv4Addr>().is_err().then_some(name)
    });
    let matching = server_name.as_ref().and_then(|name| name.longest_zone(zones));
    match (zones, matching) {
        ([], _) => server_name,
        ([zone], None) => Some(zone.clone()),
        (_, matching) => matching.cloned(),
    }
}

/// The hint if the zone of a name is unknown.
const HOST_HINT: &str = "set a full hostname such as `--host nas.dyn.example.org`, or the \
                         server's configuration with `--config FILE`";

/// The name in `NAME?host_id=ID`.
fn without_host_id(host: &str) -> &str {
    host.split('?').next().unwrap_or_default()
}

/// The complete names that the account may update.
fn host_names(
    arguments: &AddAccountArgs,
    zone: Option<&DomainName>,
) -> Result<Vec<String>, String> {
    let hosts = match arguments.hosts.as_slice() {
        [] if arguments.name.contains('.') => {
            return Err("the hostname that the account may update is missing".to_owned());
        }
        [] => slice::from_ref(&arguments.name),
        hosts => hosts,
    };
    let complete = |host: &String| {
        let name = without_host_id(host);
        match zone {
            _ if name.contains('.') => Ok(host.clone()),
            Some(zone) => DomainName::parse_in(name, zone)
                .map(|complete| format!("{complete}{}", &host[name.len()..]))
                .map_err(|error| format!("`{name}` is not a valid hostname: {error}")),
            None => Err(format!("the zone of `{name}` is unknown")),
        }
    };
    hosts.iter().map(complete).collect()
}

/// Creates an account and prints the lines to paste, or adds it to the database. Its secret is not
/// shown again. `serve` is the current configuration of the server, if it is known.
pub(super) async fn create(
    arguments: &AddAccountArgs,
    serve: Option<&ServeSettings>,
    database: Option<Database>,
    output: &Output,
) -> Result<(), Exit> {
    let kind = if arguments.token { SecretKind::Token } else { SecretKind::Password };
    let zones: Vec<DomainName> =
        serve.into_iter().flat_map(|serve| serve.zones.keys().cloned()).collect();
    let server_name = serve.and_then(|serve| serve.name.as_ref()).map(DomainName::as_str);
    let server = arguments.server.as_deref().or(server_name);
    let fail = |reason: &str, hint: Option<&str>| {
        output.fail(
            &Problem::error("cannot create the account")
                .with_cause(reason)
                .with_optional_hint(hint),
            Exit::Usage,
        )
    };
    let zone = find_zone(&zones, server);
    let hosts =
        host_names(arguments, zone.as_ref()).map_err(|reason| fail(&reason, Some(HOST_HINT)))?;
    let account = generate(&arguments.name, &hosts, kind).map_err(|reason| fail(&reason, None))?;
    if let (Some(serve), Some(database)) = (serve, &database) {
        let name = &arguments.name;
        if serve.accounts.contains_key(name) {
            return Err(fail(&format!("the account `{name}` is in the configuration"), None));
        }
        let mut patterns = hosts.iter().zip(&account.options.names);
        if let Some((host, _)) =
            patterns.find(|(_, pattern)| serve.zone_of(pattern.base()).is_none())
        {
            let hint =
                format!("the zones are {}", quoted_list(zones.iter().map(DomainName::as_str)));
            return Err(fail(&format!("`{host}` is not in a served zone"), Some(&hint)));
        }
        let added = database.add_account(name, &account.options).await;
        if !added.map_err(|error| fail(&error.to_string(), None))? {
            let hint =
                format!("to replace it, run `dynflare serve account remove {}` first", quote(name));
            return Err(fail(&format!("there is already an account `{name}`"), Some(&hint)));
        }
    }
    let secret = account.secret.expose();
    let kind_name = if arguments.token { "token" } else { "password" };
    let server = server.unwrap_or("SERVER");
    let instructions = if arguments.token {
        dynflare_client_example(server, &hosts)
    } else {
        router_examples(server, &arguments.name, &hosts, secret)
    };
    match output.format {
        OutputFormat::Json => {
            output.json(&json!({
                "account": arguments.name, kind_name: secret, "lines": account.file.to_string(),
                "exit": 0
            }));
        }
        OutputFormat::Text if database.is_some() => output.line(&format!(
            "the account `{}` was added to the database and works immediately\n\n\
             # the {kind_name}, which is not shown again\n{secret}\n\n{instructions}",
            arguments.name
        )),
        OutputFormat::Text => output.line(&format!(
            "# for the configuration of `dynflare serve`; the account may update these \
             hostnames\n{}\n# the {kind_name}, which is not shown \
             again\n{secret}\n\n{instructions}",
            account.file
        )),
    }
    Ok(())
}

/// Removes an account from the database.
pub(super) async fn remove(name: &str, settings: &Settings, output: &Output) -> Result<(), Exit> {
    let fail = |reason: &str, hint, exit| {
        output.fail(
            &Problem::error(format!("cannot remove the account `{name}`"))
                .with_cause(reason)
                .with_optional_hint(hint),
            exit,
        )
    };
    let serve = settings.serve.as_ref();
    if serve.is_some_and(|serve| serve.accounts.contains_key(name)) {
        let hint = "remove its table `[serve.accounts]` from the file";
        return Err(fail("it is in the configuration", Some(hint), Exit::Usage));
    }
    let removed = match open_database(settings) {
        Some(database) => database.remove_account(name).await,
        None => Ok(false),
    };
    if !removed.map_err(|error| fail(&error.to_string(), None, Exit::TemporaryFailure))? {
        let hint = "list them with `dynflare serve account list`";
        return Err(fail("there is no such account", Some(hint), Exit::Usage));
    }
    match output.format {
        OutputFormat::Json => output.json(&json!({ "removed": name, "exit": 0 })),
        OutputFormat::Text => output.line(&format!("the account `{name}` was removed")),
    }
    Ok(())
}

/// The database in the settings, if there is one.
pub(super) fn open_database(settings: &Settings) -> Option<Database> {
    let url = settings.serve.as_ref()?.database.as_ref()?;
    // The names of the server only matter when it checks permissions, and the caller reports
    // errors.
    Database::new(url, round_setup::network(settings), Vec::new(), Arc::new(|_| {})).ok()
}

/// The configuration of a Dynflare client, which reads the token from a file.
fn dynflare_client_example(server: &str, hosts: &[String]) -> String {
    let record = |host: &String| {
        let (first, zone) = without_host_id(host).split_once('.').unwrap_or((host, ""));
        format!("\"dynflare:{zone}:A+AAAA:{first}\"")
    };
    let records = hosts.iter().map(record).join(", ");
    format!(
        "# dynflare.toml of a Dynflare client; save the token to the file below, readable only by \
         Dynflare\n\
         version = 1\n\
         records = [{records}]\n\
         \n\
         [providers.dynflare]\n\
         server = \"{server}\"\n\
         token = \"file:/etc/dynflare/token\""
    )
}

/// The settings of routers and other clients that support dyndns2.
fn router_examples(server: &str, name: &str, hosts: &[String], secret: &str) -> String {
    let host = without_host_id(&hosts[0]);
    let has_devices = hosts.iter().any(|host| host.contains("?host_id="));
    let prefix = if has_devices { "&ip6lanprefix=<ip6lanprefix>" } else { "" };
    // UniFi passes its fields to inadyn, which takes the text after the server's name as the path.
    // The Security Gateway uses ddclient, which appends the path itself.
    let path = "/nic/update?hostname=%h&myip=%i";
    // With `use=web`, ddclient may reach the server over IPv6, and then never updates the A record.
    format!(
        "# FRITZ!Box: provider \"user-defined\", domain name {host}, user name {name}, the \
         password, and the update URL\n\
         https://{server}/nic/update?hostname=<domain>&myip=<ipaddr>,<ip6addr>{prefix}\n\
         # If Cloudflare's proxy is on, the FRITZ!Box shows an error although the update works, \
         because DNS returns Cloudflare's address.\n\
         \n\
         # UniFi: service \"custom\", hostname {host}, username {name}, the password, and the \
         server\n\
         {server}{path}\n\
         \n\
         # UniFi Security Gateway (USG): service \"dyndns\", the same hostname, username and \
         password, and the server\n\
         {server}\n\
         \n\
         # ddclient\n\
         ssl=yes\n\
         use=cmd, cmd='curl -4 -fsS https://{server}/ip'\n\
         protocol=dyndns2\n\
         server={server}\n\
         login={name}\n\
         password='{secret}'\n\
         {host}\n\
         \n\
         # inadyn\n\
         custom own {{\n    username = {name}\n    password = {secret}\n    hostname = {host}\n    \
         ddns-server = {server}\n    ddns-path = \"{path}\"\n\
         }}"
    )
}

/// Prints the accounts in the configuration and in the database.
pub(super) async fn list(settings: &Settings, output: &Output) -> Result<(), Exit> {
    let mut accounts = match open_database(settings) {
        Some(database) => database.list_accounts().await.map_err(|error| {
            let problem = Problem::error("cannot list the accounts").with_cause(error);
            output.fail(&problem, Exit::TemporaryFailure)
        })?,
        None => BTreeMap::new(),
    };
    for (name, account) in settings.serve.iter().flat_map(|serve| &serve.accounts) {
        accounts.insert(name.clone(), account.options.clone());
    }
    match output.format {
        OutputFormat::Json => {
            output.json(
                &json!({ "accounts": accounts.iter().map(account_json).collect_vec(), "exit": 0 }),
            );
        }
        OutputFormat::Text if accounts.is_empty() => {
            let text = "there are no accounts; create one with `dynflare serve account add NAME`";
            output.line(&adapt_commands(text));
        }
        OutputFormat::Text => {
            let rows = accounts.iter().map(account_row).collect_vec();
            output.line(&table(&["account", "names", "types", "login"], rows));
        }
    }
    Ok(())
}

fn account_json((name, account): (&String, &UpdateAccountOptions)) -> Value {
    let names = account.names.iter().map(ToString::to_string).collect_vec();
    json!({
        "name": name, "names": names, "types": account.types,
        "password": account.password.is_some(), "token": account.token.is_some(),
    })
}

fn account_row((name, account): (&String, &UpdateAccountOptions)) -> Vec<String> {
    let methods = [("password", &account.password), ("token", &account.token)];
    let methods =
        methods.iter().filter_map(|(method, hash)| hash.as_ref().and(Some(method))).join(", ");
    vec![name.clone(), account.names.iter().join(", "), account.types.iter().join(", "), methods]
}
