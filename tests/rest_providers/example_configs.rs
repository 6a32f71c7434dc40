//! Takes every provider from the example in the reference to its server.
//!
//! Only the gaps of the example are filled. A provider with a fake creates a record there, in this
//! process, because the fakes check signatures for a fixed time. For the others, the program sends
//! its first request to a server that refuses it.
//!
//! Tests start in alphabetical order. This is the longest one, so its name must come early.

mod debug_output;

use crate::fake::Fake;
use crate::fake_request::Asked;
use crate::fakes;
use crate::program::dynflare;
use crate::running_fake::{NAME, RunningFake, key, open_adapter};
use dynflare_config::{AccountSettings, ConfigArguments, Diagnostic, Environment, SecretsToRead};
use dynflare_core::record::RecordType;
use dynflare_edit::providers::asked_fields;
use dynflare_provider::registry::{self, AccountField, FieldLines, FieldVisibility, ProviderInfo};
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use tokio::task::JoinSet;

const ADDRESS: &str = "203.0.113.7";

/// A password with the characters that URLs, forms, JSON, XML, TOML and shells treat specially.
const PASSWORD: &str = "p&ss=w%41rd+#/?\\\"<'>$x";

/// Any other secret.
const TOKEN: &str = "0a1b2c3d4e5f-6A7B_8C9D";

/// The output of `tsig-keygen`.
const TSIG_KEY: &str =
    "key \"home\" {\n\talgorithm hmac-sha256;\n\tsecret \"c2VjcmV0c2VjcmV0c2VjcmV0\";\n};\n";

/// Settings that only some accounts need, such as those of the fakes. No example shows them.
const ACCOUNT_DETAILS: &[(&str, &str)] = &[
    ("dnspod", "contact_email"),
    ("externaldns", "namespace"),
    ("route53", "session_token"),
    ("vercel", "team_id"),
    ("webhook", "token"),
];

/// How many providers are tested at the same time.
const PARALLEL: usize = 6;

/// The values for the gaps of an example, by key.
type Values = BTreeMap<&'static str, String>;

/// Where the values are.
#[derive(Clone, Copy, Debug)]
enum Place {
    /// In the configuration, and in the files that it names.
    Files,
    /// In the variable of each field that has this position in the reference.
    Variables(usize),
    /// In files that these variables name with `_FILE`.
    FileVariables(usize),
}

/// A configuration with its files and variables.
struct ExampleConfig {
    folder: Folder,
    text: String,
    variables: Vec<(String, String)>,
}

impl ExampleConfig {
    fn new(info: &ProviderInfo, values: &Values, place: Place) -> Self {
        let folder = Folder::new();
        let directory = format!("{}/", folder.path().display()).replace('\\', "/");
        let mut text = info.example_configuration().replace("/etc/dynflare/", &directory);
        // Not every machine has IPv6.
        text = text.replace(":A+AAAA:", ":A:");
        if !text.contains("[providers.") {
            text = format!("{text}\n[providers.{}]\n", info.id);
        }
        for (_, key) in ACCOUNT_DETAILS.iter().filter(|(id, _)| *id == info.id) {
            text = format!("{text}{key} = \"{}\"\n", values[key]);
        }

        let mut setup = Self { folder, text, variables: Vec::new() };

        for field in gaps(info) {
            let value = &values[field.key];
            setup.move_to_variable(info, field, value, place);
            setup.fill(field, value);
        }
        setup
    }

    /// Replaces the field's line in the first account with a variable, if the place is one.
    fn move_to_variable(
        &mut self,
        info: &ProviderInfo,
        field: &AccountField,
        value: &str,
        place: Place,
    ) {
        let names = field.variables(info.id);
        let name = |index: usize| &names[index.min(names.len() - 1)];
        self.variables.push(match place {
            Place::Files => return,
            Place::Variables(index) => (name(index).clone(), value.to_owned()),
            Place::FileVariables(index) => {
                let file = self.folder.file(name(index), &format!("{value}\n"));
                (format!("{}_FILE", name(index)), file.display().to_string())
            }
        });

        let line = lines_of(field, &self.text).next().expect("the example has the field");
        self.text = self.text.replacen(&format!("\n{line}\n"), "\n", 1);
    }

    /// Writes the value into the field's lines, or into the files that they name.
    fn fill(&mut self, field: &AccountField, value: &str) {
        for line in lines_of(field, &self.text.clone()) {
            match line.split_once("\"file:") {
                Some((_, path)) => {
                    let name = path.trim_end_matches('"').rsplit('/').next().expect("a name");
                    self.folder.file(name, &format!("{}\n", value.trim_end()));
                }
                None => self.text = self.text.replace(line, &line.replace('…', value)),
            }
        }
    }

    /// Sends the requests of all accounts to this server.
    fn with_server(mut self, base: &str) -> Self {
        if self.text.contains("https://dns.example.org") {
            self.text = self.text.replace("https://dns.example.org", base);
            if self.text.contains("[providers.get]") {
                self.text.push_str("insecure = \"the server is on this machine\"\n");
            }
            return self;
        }

        let line = |line: &str| match line.strip_prefix("[providers.") {
            Some(_) => format!("{line}\nbase_url = \"{base}\"\n"),
            None => format!("{line}\n"),
        };
        self.text = self.text.lines().map(line).collect();
        self
    }

    /// The account of the provider, as the configuration returns it.
    fn load(&self, info: &ProviderInfo) -> Result<AccountSettings, String> {
        let mut arguments = ConfigArguments::default();
        arguments.set_config(Some(self.folder.file("dynflare.toml", &self.text)));
        let variables = self.variables.iter().map(|(name, value)| (name.into(), value.into()));

        let loaded =
            dynflare_config::load(&Environment::from_os(variables), &arguments, SecretsToRead::Run);
        let (mut settings, _) = loaded.map_err(|errors| {
            errors.iter().map(Diagnostic::message).collect::<Vec<_>>().join("; ")
        })?;
        Ok(settings.accounts.remove(info.id).expect("the example uses its account"))
    }

    /// Runs the program with these words, which are separated by spaces.
    async fn run(&self, words: &str) -> TestOutput {
        let echo = FakeEcho::http(EchoAnswer::address(ADDRESS)).await;
        let text = format!(
            "pool = [\"ipify\"]\nquorum = 1\nallow = [\"{ADDRESS}/32\"]\nconfirm = false\n{}\n\
             [sources.ipify]\nurl = \"{}\"\n",
            self.text,
            echo.base()
        );

        dynflare(words.split(' '))
            .arg("--config")
            .arg(self.folder.file("dynflare.toml", &text))
            .envs(&self.variables)
            .env("STATE_DIRECTORY", self.folder.path().join("state"))
            .run()
            .await
    }
}

/// The lines of a configuration's accounts that set this field.
fn lines_of<'t>(field: &AccountField, text: &'t str) -> impl Iterator<Item = &'t str> {
    let start = format!("{} = ", field.key);
    let accounts = text.lines().skip_while(|line| !line.starts_with("[providers."));
    accounts.filter(move |line| line.starts_with(&start))
}

/// The fields that the example sets.
fn gaps(info: &ProviderInfo) -> Vec<&'static AccountField> {
    let example = info.example_configuration();
    info.setup_fields().iter().filter(|field| lines_of(field, &example).count() > 0).collect()
}

fn places(info: &ProviderInfo) -> Vec<Place> {
    let count = gaps(info).iter().map(|field| field.variables(info.id).len()).max().unwrap_or(0);
    let in_variables = (0..count).flat_map(|i| [Place::Variables(i), Place::FileVariables(i)]);
    [Place::Files].into_iter().chain(in_variables).collect()
}

/// What the fake accepts, with JSON keys indented as providers hand them out.
fn values_of_fake(fake: &dyn Fake) -> Values {
    let indented = |value: &str| match serde_json::from_str::<serde_json::Value>(value) {
        Ok(key) if key.is_object() => format!("{key:#}"),
        _ => value.to_owned(),
    };
    fake.fields().iter().map(|(key, value)| (*key, indented(value))).collect()
}

/// Values for the gaps that no fake checks.
fn invented_values(info: &ProviderInfo) -> Values {
    let value = |field: &AccountField| match (field.key, field.visibility) {
        _ if field.lines == FieldLines::Several => TSIG_KEY,
        ("password", _) => PASSWORD,
        ("server", _) => "https://dns.example.net",
        (_, FieldVisibility::Secret) => TOKEN,
        (_, FieldVisibility::Plain) => "4711",
    };
    gaps(info).into_iter().map(|field| (field.key, value(field).to_owned())).collect()
}

/// Whether a request contains this text, in any of the encodings of HTTP and of its body.
fn contains(request: &Asked, text: &str) -> bool {
    let basic = request.header("authorization").and_then(|value| value.strip_prefix("Basic "));
    let basic = basic.and_then(|pair| domain::utils::base64::decode::<Vec<u8>>(pair).ok());
    let in_json = serde_json::Value::from(text).to_string();

    let pairs = request.query.iter().chain(&request.form).chain(&request.headers);
    let mut parts = pairs.flat_map(|(name, value)| [name, value]).chain(&request.segments);
    parts.any(|part| part.contains(text))
        || basic.is_some_and(|pair| String::from_utf8_lossy(&pair).contains(text))
        || request.body.contains(in_json.trim_matches('"'))
}

fn describe(output: &TestOutput) -> String {
    format!("exit code {}: {}", output.code, output.stderr)
}

async fn create_record(fake: &'static dyn Fake, place: Place) -> Result<(), String> {
    let mut world = RunningFake::new(fake).await;
    let mut values = invented_values(world.info);
    values.extend(values_of_fake(fake));

    let setup = ExampleConfig::new(world.info, &values, place).with_server(world.base());
    let AccountSettings::Fields(account) = setup.load(world.info)? else {
        return Err("the account has no fields".to_owned());
    };
    world.adapter = open_adapter(&account);

    let result = world.put(&key(NAME, RecordType::A), &[ADDRESS], 3600).await;
    result.map_err(|fault| fault.to_string())?;
    let found = world.values(NAME, "A");
    if found == [ADDRESS] { Ok(()) } else { Err(format!("the record has {found:?}")) }
}

/// The fakes have simple passwords, so another one only goes through the configuration.
fn load_special_password(fake: &dyn Fake, info: &ProviderInfo, place: Place) -> Result<(), String> {
    let Some(field) = gaps(info).into_iter().find(|field| field.key.ends_with("password")) else {
        return Ok(());
    };
    let mut values = invented_values(info);
    values.extend(values_of_fake(fake));
    values.insert(field.key, PASSWORD.to_owned());

    match ExampleConfig::new(info, &values, place).load(info)? {
        AccountSettings::Fields(account) if account.fields[field.key].expose() == PASSWORD => {
            Ok(())
        }
        _ => Err(format!("`{}` was changed", field.key)),
    }
}

async fn send_first_request(info: &ProviderInfo, place: Place) -> Result<(), String> {
    let requests = Arc::new(Mutex::new(Vec::new()));
    let log = Arc::clone(&requests);
    let server = TestHttpServer::http(handler(move |request| {
        log.lock().expect("the mutex is not poisoned").push(Asked::new(&request));
        let refusal = debug_output::refusal_that_repeats(&request);
        async { reply(401, refusal) }
    }))
    .await;

    let values = invented_values(info);
    let setup = ExampleConfig::new(info, &values, place).with_server(server.base());
    // These files belong to tables, not to fields.
    setup.folder.file("get-key", TOKEN);
    setup.folder.file("http-token", TOKEN);
    let output = setup.run("update --debug").await;
    debug_output::check_entries(&output, ": 401, ", &[PASSWORD, TOKEN].map(str::to_owned))?;

    let requests = requests.lock().expect("the mutex is not poisoned");
    let first = requests.first().ok_or_else(|| describe(&output))?;
    let mut secrets = values.values().filter(|value| [PASSWORD, TOKEN].contains(&value.as_str()));
    match secrets.find(|secret| !contains(first, secret)) {
        Some(secret) => Err(format!("`{secret}` is not in {first:?}")),
        None => Ok(()),
    }
}

/// For a provider that does not speak HTTP. `tests/system/rfc2136` sends its requests to real
/// servers.
async fn read_credentials(info: &ProviderInfo, place: Place) -> Result<(), String> {
    let mut values = invented_values(info);
    values.insert("server", "ns1.example.org".to_owned());
    let output = ExampleConfig::new(info, &values, place).run("check").await;
    if output.code == 0 { Ok(()) } else { Err(describe(&output)) }
}

/// Everything that goes wrong between the example of a provider and its server.
async fn find_problems(info: &'static ProviderInfo) -> Vec<String> {
    let mut problems = Vec::new();
    for field in gaps(info) {
        if asked_fields(info).all(|asked| asked.key != field.key) {
            problems
                .push(format!("{}: `init` and the page do not ask for `{}`", info.id, field.key));
        }
    }

    let fake = fakes::all().into_iter().find(|fake| fake.id() == info.id);
    for place in places(info) {
        let result = match fake {
            Some(fake) => {
                create_record(fake, place).await.and(load_special_password(fake, info, place))
            }
            None if info.id == "rfc2136" => read_credentials(info, place).await,
            None => send_first_request(info, place).await,
        };
        problems.extend(result.err().map(|error| format!("{}, {place:?}: {error}", info.id)));
    }

    if let Some(fake) = fake
        && let Err(error) = debug_output::check_success_and_refusal(fake).await
    {
        problems.push(format!("{}, with `--debug`: {error}", info.id));
    }
    problems
}

#[dynflare_testkit::test]
async fn every_provider_works_from_its_example() {
    let mut running = JoinSet::new();
    let mut problems = Vec::new();
    // The example of `exec` names a program of the user, and closed providers get no requests.
    for info in
        registry::all().into_iter().filter(|info| info.id != "exec" && info.closed().is_none())
    {
        if running.len() == PARALLEL {
            problems.extend(running.join_next().await.expect("a task").expect("no panic"));
        }
        running.spawn(find_problems(info));
    }

    problems.extend(running.join_all().await.into_iter().flatten());
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[dynflare_testkit::test]
async fn the_examples_that_send_no_request_are_valid() {
    for info in
        registry::all().into_iter().filter(|info| info.id == "exec" || info.closed().is_some())
    {
        let output =
            ExampleConfig::new(info, &invented_values(info), Place::Files).run("config").await;
        assert_eq!(output.code, 0, "{}: {}", info.id, describe(&output));
    }
}

#[dynflare_testkit::test]
async fn a_key_works_however_its_line_breaks_were_changed() {
    let fake = fakes::all().into_iter().find(|fake| fake.id() == "transip").expect("a fake");
    for line_break in ["\r\n", "\n\n", "\\n", " ", ""] {
        let mut values = values_of_fake(fake);
        values.entry("private_key").and_modify(|key| *key = key.replace('\n', line_break));

        let world = RunningFake::new(fake).await;
        let setup = ExampleConfig::new(world.info, &values, Place::Files).with_server(world.base());
        let output = setup.run("update").await;
        assert_eq!(world.values(NAME, "A"), [ADDRESS], "{line_break:?}: {}", describe(&output));
    }
}

#[dynflare_testkit::test]
async fn a_token_cannot_have_several_lines_even_if_it_looks_like_a_key() {
    let info = registry::find("digitalocean").expect("a provider");
    let values = Values::from([("token", TSIG_KEY.to_owned())]);
    let output = ExampleConfig::new(info, &values, Place::Files).run("check").await;
    assert!(describe(&output).contains("`token` contains a line break"), "{}", describe(&output));
}
