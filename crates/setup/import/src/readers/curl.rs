//! Reads scripts and crontabs that update an address with `curl` or `wget`.

mod lookups;
mod parameters;
mod service_lists;
mod silent_commands;

use crate::draft::{AddressSource, Families, ImportDraft};
use crate::error::{ImportError, check_readable};
use crate::finding::ImportRemark::{self, Ignored};
use crate::ledger::{ImportedCredential, ImportedCredentials, KnownSettings};
use crate::place::ImportPlace;
use crate::readers::reasons::CERTIFICATES;
use crate::readers::update_url::{self, UpdateUrl};
use crate::record::{ImportedRecord, ImportedZone};
use crate::script::ScriptReading;
use crate::shell::{self, ShellWord, base_name};
use crate::substitution::{KnownVariables, value_of_expanded};
use crate::text::{has_word, split_pair};
use crate::tree::{NamedScalar, Node, Syntax};
use crate::{mapping, source};
use lookups::Lookups;

const OTHER_ROUTE: &str =
    "over this route, the address may differ from the one that Dynflare detects";

/// The options that affect neither the request nor its route, and the fields of Cloudflare's
/// records.
const KNOWN: KnownSettings = &[
    ("-k insecure no-check-certificate cacert", Ignored, CERTIFICATES),
    ("-x bind-address interface proxy", ImportRemark::Lost, OTHER_ROUTE),
    (
        "-4 -A -a -f -G -g -i -L -m -n -O -o -q -S -s -T -t -U -v -w -X compressed connect-timeout \
         fail* get globoff id include inet4-only ipv4 location max-time method no-cache \
         no-progress-meter no-verbose output* quiet read-timeout request retry* show-error silent \
         spider timeout tries user-agent verbose wait* write-out",
        ImportRemark::None,
        "",
    ),
];

/// The options of both programs that have a value.
const WITH_VALUE: &str = "-A -a -d -H -K -m -o -T -t -U -u -w -X -x --bind-address --body-data \
                          --cacert --connect-timeout --data --data-binary --data-raw \
                          --data-urlencode --header --http-password --http-user --interface --json \
                          --max-time --method --output --output-document --output-file --password \
                          --post-data --proxy --request --retry --retry-delay --retry-max-time \
                          --timeout --tries --user --user-agent --write-out";

/// The server of Cloudflare's API.
const CLOUDFLARE: &str = "api.cloudflare.com";
/// The servers of `FreeDNS`, whose URLs contain no names.
const FREEDNS: &[&str] = &["freedns.afraid.org", "sync.afraid.org", "v6.sync.afraid.org"];

/// The arguments of `curl` or `wget`. All texts are expanded.
#[derive(Default)]
struct Request {
    urls: Vec<UpdateUrl>,
    body: Vec<String>,
    user: Option<String>,
    password: Option<String>,
    /// The credentials in headers: `token`, `email` and `key`.
    headers: Vec<(&'static str, String)>,
    is_ipv6: bool,
    /// An option that sends the request over another route.
    route: Option<NamedScalar>,
    /// The arguments that the import does not use.
    others: Vec<NamedScalar>,
}

impl Request {
    /// Reads a command. `None` if it runs another program. With `-K -`, the URL is in the previous
    /// command: `echo url="https://…" | curl -K -`.
    fn of(words: &[ShellWord], previous: &[ShellWord]) -> Option<Self> {
        let is_program = |word: &ShellWord| {
            matches!(base_name(&word.text), "curl" | "curl.exe" | "wget" | "ExecStart=curl")
        };
        let (program, arguments) = words[words.iter().position(is_program)?..].split_first()?;
        let is_wget = program.text.ends_with("wget");
        let has_value = |option: &str| has_word(WITH_VALUE, option) || is_wget && option == "-O";

        let mut request = Self::default();
        let mut words = arguments.iter();
        while let Some(arguments) = shell::next_arguments(&mut words, has_value) {
            for argument in arguments {
                request.add_argument(argument, previous);
            }
        }

        for url in request.urls.iter_mut().filter(|url| url.host != CLOUDFLARE) {
            url.add_parameters(&request.body.join("&"));
        }
        Some(request)
    }

    fn add_argument(&mut self, argument: NamedScalar, previous: &[ShellWord]) {
        match argument.key.as_str() {
            "" | "--url" => match find_url(&argument.text) {
                Some(url) => self.urls.push(url),
                None => self.others.push(NamedScalar { key: "argument".to_owned(), ..argument }),
            },
            "-K" if argument.text == "-" => {
                self.urls.extend(previous.iter().filter_map(|word| UpdateUrl::find(&word.text)));
            }
            "-d" | "--data" | "--data-binary" | "--data-raw" | "--data-urlencode" | "--json"
            | "--body-data" | "--post-data" => self.body.push(argument.text),
            "-u" | "--user" | "--http-user" => self.user = Some(argument.text),
            "--password" | "--http-password" => self.password = Some(argument.text),
            "-H" | "--header" => self.add_header(argument),
            "-6" | "--ipv6" | "--inet6-only" => self.is_ipv6 = true,
            "-x" | "--proxy" | "--interface" | "--bind-address" => self.route = Some(argument),
            _ => self.others.push(argument),
        }
    }

    fn add_header(&mut self, header: NamedScalar) {
        let (name, value) = header.text.split_once(':').unwrap_or_default();
        let (kind, token) = value.trim().split_once(' ').unwrap_or_default();
        match (name.trim().to_lowercase().as_str(), kind.to_lowercase().as_str()) {
            ("authorization", "bearer" | "token") => {
                self.headers.push(("token", token.trim().to_owned()));
            }
            ("x-auth-email", _) => self.headers.push(("email", value.trim().to_owned())),
            ("x-auth-key", _) => self.headers.push(("key", value.trim().to_owned())),
            ("accept" | "cache-control" | "content-type" | "user-agent", _) => {}
            _ => self.others.push(header),
        }
    }

    /// Whether a URL of this request updates an address.
    fn is_update(&self, url: &UpdateUrl) -> bool {
        let is_cloudflare =
            url.host == CLOUDFLARE && url.path.contains("/dns_records") && !self.body.is_empty();
        is_cloudflare || is_freedns(url) || url.is_update()
    }

    fn has_update(&self) -> bool {
        self.urls.iter().any(|url| self.is_update(url))
    }

    /// The user name and the password in its options.
    fn login(&self) -> Option<(String, String)> {
        let login = self.user.as_deref()?;
        let (user, password) = split_pair(login, ':');
        let password = self.password.as_deref().unwrap_or(password);
        Some((user.to_owned(), password.to_owned()))
    }

    fn header_credentials(&self, label: &NamedScalar) -> ImportedCredentials {
        let credential =
            |text| ImportedCredential { value: value_of_expanded(text), scalar: label.clone() };
        self.headers.iter().map(|(key, text)| (*key, credential(text))).collect()
    }

    /// Whether it only reads: the address from a public service, or zones and records from
    /// Cloudflare.
    fn is_lookup(&self) -> bool {
        let is_deletion = self.others.iter().any(|option| option.text == "DELETE");
        self.body.is_empty()
            && !is_deletion
            && !self.urls.is_empty()
            && self.urls.iter().all(|url| is_public(&url.host))
    }
}

/// The URL in an argument. Without a scheme, curl and wget use HTTP, but such a word only counts
/// if its server is known.
fn find_url(text: &str) -> Option<UpdateUrl> {
    let is_known = |url: &UpdateUrl| url.is_update() || is_public(&url.host);
    UpdateUrl::find(text).or_else(|| UpdateUrl::find(&format!("http://{text}")).filter(is_known))
}

fn is_freedns(url: &UpdateUrl) -> bool {
    FREEDNS.contains(&url.host.as_str())
        && (url.path.starts_with("/dynamic/update.php") || url.path.starts_with("/u/"))
}

fn is_public(url: &str) -> bool {
    matches!(source::classify_url(url), AddressSource::Public(_))
}

/// Whether a URL belongs to an IP lookup service. Cloudflare's API is none.
fn is_lookup_service(url: &UpdateUrl) -> bool {
    url.host != CLOUDFLARE && is_public(&url.host)
}

/// The commands of a line, each with its request if it has one.
fn requests(line: &[ShellWord]) -> impl Iterator<Item = (&[ShellWord], Option<Request>)> {
    let previous = std::iter::once([].as_slice()).chain(shell::commands(line));
    shell::commands(line)
        .zip(previous)
        .map(|(words, previous)| (words, Request::of(words, previous)))
}

/// Whether a text contains a command that updates an address.
pub(crate) fn is_script(text: &str) -> bool {
    if !text.contains("curl") && !text.contains("wget") {
        return false;
    }
    let script =
        ScriptReading::default().expand(text, ImportPlace::default(), KnownVariables::default());
    let mut commands = script.lines.iter().flat_map(|line| requests(line));
    commands.any(|(_, request)| request.is_some_and(|request| request.has_update()))
}

/// Reads the file.
pub(super) fn read(draft: &mut ImportDraft, text: &str) -> Result<KnownSettings, ImportError> {
    let script = draft.scripts.expand(text, draft.start(), KnownVariables::default());
    let lookups = Lookups::of(&script);

    for line in &script.lines {
        for word in line {
            check_readable(&word.text, word.place)?;
        }

        let record_count = draft.records.len();
        let reads_input = line.iter().any(|word| word.text.starts_with("-K"));
        for (words, request) in requests(line) {
            match request {
                Some(request) if request.has_update() => {
                    let label = NamedScalar::new("curl", words[0].place, "");
                    add_request(draft, &label, request, &lookups);
                }
                Some(request) if request.is_lookup() => {
                    note_unread(draft, request.others.into_iter().chain(request.route));
                }
                None if reads_input && words.iter().any(|word| word.text.starts_with("url=")) => {}
                _ => draft.report_command(words),
            }
        }
        if draft.records.len() > record_count {
            draft.set_crontab_times(line);
        }
    }
    Ok(KNOWN)
}

/// Adds the records of a request.
fn add_request(draft: &mut ImportDraft, label: &NamedScalar, request: Request, lookups: &Lookups) {
    for url in &request.urls {
        draft.begin_input_section();
        if let Some(option) = &request.route {
            draft.reject_source(Families::Both, option, OTHER_ROUTE);
        }

        let mut credentials = request.header_credentials(label);
        if !request.is_update(url) {
            draft.report_lost(label, "one of the URLs of this command is not imported");
        } else if is_freedns(url) {
            draft.report_lost(
                label,
                "the URLs of FreeDNS contain no hostname: add a record `freedns:auto:A:NAME`, and \
                 a table `[providers.freedns]` with the `token` of its update URL, \
                 https://sync.afraid.org/u/TOKEN/",
            );
        } else if url.host == CLOUDFLARE {
            add_cloudflare_record(draft, label, &request.body.concat(), &credentials, lookups);
        } else {
            let mut url = url.clone();
            url.login = request.login().or(url.login);
            mapping::rename_credential(&mut credentials, "token", "password");
            let families = if request.is_ipv6 { Families::V6 } else { url.families() };
            update_url::add(
                draft,
                label,
                &url,
                families,
                |text| lookups.is_public(text, label.place),
                credentials,
            );
        }
    }
    note_unread(draft, request.others);
}

fn note_unread(draft: &ImportDraft, options: impl IntoIterator<Item = NamedScalar>) {
    for option in options {
        draft.ledger.note_unread(option.into());
    }
}

/// Adds the record of a request to Cloudflare, whose body is JSON.
fn add_cloudflare_record(
    draft: &mut ImportDraft,
    label: &NamedScalar,
    body: &str,
    credentials: &ImportedCredentials,
    lookups: &Lookups,
) {
    let has_name = |node: &Node| node.find("name").is_some_and(|name| !name.is_empty());
    let Some(mut node) = Syntax::Json.read(body, label.place).ok().filter(has_name) else {
        let reason = "cannot read the name of the record in this request: add a record \
                      `cloudflare:auto:A:NAME`";
        return draft.report_lost(label, reason);
    };
    let address = node.find("content").and_then(Node::scalar).unwrap_or_default();
    node.convert(&value_of_expanded);
    let keys = draft.ledger.table_of(&node, "");

    if keys.credential("content").is_some() {
        let is_public = lookups.is_public(&address, label.place);
        update_url::add_address(draft, label, &address, Families::Both, is_public);
    }

    let options = keys.options(&["ttl", "proxied", "comment"]);
    let name = keys.scalar("name");
    let families = keys.choice("type", &[("A", Families::V4), ("AAAA", Families::V6)]);
    let account = mapping::account(draft, &label.with_text("cloudflare"), credentials);
    if let (Some(name), Some(families), Some(account)) = (name, families, account) {
        let name = label.with_text(&name.text);
        draft.add_record(
            account,
            ImportedRecord { name, zone: ImportedZone::Unknown, families, options },
        );
    }
}
