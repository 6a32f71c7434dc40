//! Recognizes the kind of a file, and the program to which it belongs.

use crate::container::{ContainerFileKind, tool_of_image, used_variables};
use crate::draft::ImportDraft;
use crate::env::{self, EnvFileSyntax};
use crate::error::ImportError;
use crate::files::InputFile;
use crate::place::ImportPlace;
use crate::readers::{curl, dynflare, inadyn, openwrt};
use crate::substitution::KnownVariables;
use crate::text::text_before;
use crate::tool::Tool;
use crate::tree::{Node, NodeValue, Syntax};
use dynflare_net::text::encoding::UNREADABLE;
use itertools::Itertools as _;
use std::collections::BTreeSet;

/// What a file contains.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ImportFileKind {
    /// Settings in the format of a program.
    Settings(Tool),
    /// The variables of a program.
    Variables(Tool),
    /// Containers, which can belong to several programs.
    Containers(ContainerFileKind),
    /// Variables that the containers in another file get, if they name this file.
    ContainerVariables,
    /// Variables that are replaced in other files.
    SharedVariables,
    /// A part of the settings of inadyn, which another file includes.
    Included,
}

const NIX_FILES: &str = "Nix files";

/// Files that describe how a client is installed, and that Dynflare cannot read: what they are, and
/// how one of their lines begins.
const UNSUPPORTED: &[(&str, &[&str])] = &[
    ("Kubernetes manifests or Helm charts", &["apiVersion:", "\"apiVersion\"", "{{-"]),
    ("the values of Helm charts", &["controllers:", "replicaCount:", "repository:", "pullPolicy:"]),
    (
        NIX_FILES,
        &[
            "services.",
            "systemd.services",
            "virtualisation.",
            "{ config",
            "{ lib",
            "{ pkgs",
            "{ ...",
        ],
    ),
    (
        "Ansible playbooks",
        &["hosts: ", "docker_container:", "community.docker.", "ansible.builtin."],
    ),
    ("files of Terraform or Nomad", &["resource \"", "job \""]),
    ("Dockerfiles", &["FROM "]),
    ("XML files", &["<?xml", "<Container"]),
];

/// Recognizes all files of the user. If this fails, the draft names the file.
pub(super) fn kinds(
    draft: &mut ImportDraft,
    from: Option<Tool>,
) -> Result<Vec<ImportFileKind>, ImportError> {
    let files = &draft.files.list;
    let found = files
        .iter()
        .enumerate()
        .map(|(index, file)| recognise(file, ImportPlace::start_of(index)))
        .collect_vec();

    // The texts of all files that define containers.
    let mut definitions = String::new();
    for (file, kind) in files.iter().zip(&found) {
        if matches!(kind, Ok(ImportFileKind::Containers(_))) {
            definitions.push_str(&file.text);
        }
    }
    let used: BTreeSet<&str> = used_variables(&definitions).collect();
    let included = included_files(files);

    let mut kinds = Vec::new();
    for (index, (file, found)) in files.iter().zip(found).enumerate() {
        draft.file = index;
        let kind = if included.contains(&index) {
            ImportFileKind::Included
        } else if let Ok(kind) = found
            && let Some(kind) = kind_for_containers(file, kind, &definitions, &used)
        {
            kind
        } else {
            independent_kind(file, found, from)?
        };
        kinds.push(kind);
    }
    Ok(kinds)
}

/// The kind of a file with variables, if these belong to the containers in `definitions`. `used`
/// are the variables that the definitions refer to.
fn kind_for_containers(
    file: &InputFile,
    found: ImportFileKind,
    definitions: &str,
    used: &BTreeSet<&str>,
) -> Option<ImportFileKind> {
    if !matches!(found, ImportFileKind::Variables(_) | ImportFileKind::SharedVariables) {
        return None;
    }

    let file_name = file.path.file_name();
    if file_name.is_some_and(|name| definitions.contains(&*name.to_string_lossy())) {
        return Some(ImportFileKind::ContainerVariables);
    }
    if definitions.is_empty() {
        return None;
    }

    let mut names = file.text.lines().filter_map(|line| line.split('=').next());
    let is_shared = found == ImportFileKind::SharedVariables
        || names.any(|name| !name.is_empty() && used.contains(name));
    is_shared.then_some(ImportFileKind::SharedVariables)
}

/// The kind of a file that no other one uses. `from` has priority over the program that was found.
fn independent_kind(
    file: &InputFile,
    found: Result<ImportFileKind, ImportError>,
    from: Option<Tool>,
) -> Result<ImportFileKind, ImportError> {
    match (found, from) {
        (Ok(kind @ ImportFileKind::Containers(_)), _) => Ok(kind),
        (Err(error), _) if !error.is_unknown_client && error.place.is_none() => Err(error),
        (_, Some(tool)) => {
            let is_settings =
                Syntax::of(&file.text) == Syntax::Json || dynflare::is_crontab(&file.text);
            if tool.reads_variables() && !is_settings {
                Ok(ImportFileKind::Variables(tool))
            } else {
                Ok(ImportFileKind::Settings(tool))
            }
        }
        (Ok(ImportFileKind::SharedVariables) | Err(_), None) if is_script(&file.text) => {
            Err(unreadable_script())
        }
        (Ok(ImportFileKind::SharedVariables), None) => Err(unrecognized("this file")),
        (found, None) => found,
    }
}

/// The indexes of the files whose names are in an `include` of another one.
fn included_files(files: &[InputFile]) -> BTreeSet<usize> {
    let mut included = BTreeSet::new();
    for (index, file) in files.iter().enumerate() {
        for name in inadyn::included_names(&file.text) {
            let has_name = |other: &usize| *other != index && files[*other].path.ends_with(&name);
            included.extend((0..files.len()).filter(has_name));
        }
    }
    included
}

/// Recognizes a file by its contents. Variables of no known program count as shared ones.
fn recognise(file: &InputFile, start: ImportPlace) -> Result<ImportFileKind, ImportError> {
    let text = &*file.text;
    let is_env_file = file.name.contains(".env");
    if text.trim().is_empty() {
        return if is_env_file {
            Ok(ImportFileKind::SharedVariables)
        } else {
            Err(ImportError::about_file("it is empty"))
        };
    }

    if file.path.extension().is_some_and(|extension| extension == "nix") {
        return Err(unsupported(NIX_FILES));
    }
    let is_compose = text.lines().any(|line| line.starts_with("services:"));
    if !is_compose && !is_env_file {
        check_supported(text)?;
    }

    // Checked first, since this line also looks like the start of JSON.
    if has_line_start(text, "[[domains]]") {
        return Ok(ImportFileKind::Settings(Tool::Dness));
    }
    if Syntax::of(text) == Syntax::Json {
        let tool = match Syntax::Json.read(text, start) {
            Ok(document) => tool_by_keys(&document),
            // A script can start with a test such as `[[ … ]]`, or with a group in braces.
            Err(_) if curl::is_script(text) => Some(Tool::Curl),
            Err(_) if text.lines().any(is_nix_attribute) => return Err(unsupported(NIX_FILES)),
            Err(error) => return Err(error),
        };
        return tool.map(ImportFileKind::Settings).ok_or_else(|| unrecognized("this JSON"));
    }
    if !is_compose && dynflare::is_crontab(text) {
        return Ok(ImportFileKind::Settings(Tool::Dynflare));
    }
    if !is_compose && curl::is_script(text) && !has_client_image(text) {
        return Ok(ImportFileKind::Settings(Tool::Curl));
    }
    if let Some(kind) = ContainerFileKind::of(text) {
        return Ok(ImportFileKind::Containers(kind));
    }
    if openwrt::is_config(text) {
        return Ok(ImportFileKind::Settings(Tool::Openwrt));
    }
    recognise_assignments(text, start, is_env_file)
}

/// Fails if the file describes an installation in a format that Dynflare cannot read.
fn check_supported(text: &str) -> Result<(), ImportError> {
    for (kind, starts) in UNSUPPORTED {
        if starts.iter().any(|start| has_line_start(text, start)) {
            return Err(unsupported(kind));
        }
    }
    Ok(())
}

fn unsupported(kind: &str) -> ImportError {
    let hint = "import the client's own configuration file, or a file with its variables as lines \
                of NAME=value; or enter the hostnames with `dynflare init`";
    ImportError::about_file(format!("Dynflare cannot read {kind}")).with_hint(hint)
}

/// Whether a line has the form `name = value;`, which JSON does not have.
fn is_nix_attribute(line: &str) -> bool {
    line.contains(" = ") && line.trim_end().ends_with(';')
}

/// Whether a line begins with this prefix, after its indentation and the dash of a list item.
fn has_line_start(text: &str, prefix: &str) -> bool {
    text.lines().any(|line| line.trim_start_matches([' ', '-']).starts_with(prefix))
}

fn has_client_image(text: &str) -> bool {
    text.split_whitespace().any(|word| tool_of_image(word.trim_matches(['"', '\''])).is_some())
}

/// Recognizes the formats that all consist of keys and values: variables, YAML, and the files of
/// inadyn and ddclient.
fn recognise_assignments(
    text: &str,
    start: ImportPlace,
    is_env_file: bool,
) -> Result<ImportFileKind, ImportError> {
    let variables = env::parse(text, start, EnvFileSyntax::Unknown, &mut KnownVariables::default());
    let is_mostly_valid =
        |file: &&env::EnvFile| is_env_file || file.variables.len() > file.invalid_lines.len();
    let valid_variables = variables.as_ref().ok().filter(is_mostly_valid);
    if let Some(file) = valid_variables
        && let Some(tool) = Tool::of_variables(&file.variables)
        && !uses_own_settings(text, file)
    {
        return Ok(ImportFileKind::Variables(tool));
    }

    if is_inadyn(text) {
        return Ok(ImportFileKind::Settings(Tool::Inadyn));
    }
    let yaml = Syntax::Yaml.read(text, start);
    if let Ok(document) = &yaml
        && let Some(tool) = tool_by_keys(document)
    {
        return Ok(ImportFileKind::Settings(tool));
    }
    if !is_env_file && is_ddclient(text) && !is_script(text) {
        return Ok(ImportFileKind::Settings(Tool::Ddclient));
    }
    if valid_variables.is_some() {
        return Ok(ImportFileKind::SharedVariables);
    }

    // If the file looks like one of these formats but is malformed, its syntax error is more
    // helpful.
    match (yaml, variables) {
        _ if is_script(text) => Err(unrecognized("this file")),
        (Err(error), _) if has_line_start(text, "dnsconf:") || has_line_start(text, "domains:") => {
            Err(error)
        }
        (_, Err(error)) if is_env_file || text.contains(UNREADABLE) => Err(error),
        _ if is_inadyn_1(text) => {
            let hint = "write each account as `provider SYSTEM { username = …  password = …  \
                        hostname = ALIAS }` and import again, or enter the hostnames with \
                        `dynflare init`";
            Err(ImportError::about_file(
                "it has the format of Inadyn 1, but only that of Inadyn 2 is supported",
            )
            .with_hint(hint))
        }
        _ => Err(unrecognized("this file")),
    }
}

fn unrecognized(description: &str) -> ImportError {
    let words = Tool::ALL.iter().map(|tool| tool.word()).join(", ");
    let error =
        ImportError::about_file(format!("it is unclear which client {description} belongs to"))
            .with_hint(format!(
                "enter the hostnames with `dynflare init`, or name the client with --from: {words}"
            ));
    ImportError { is_unknown_client: true, ..error }
}

/// Whether the text names its interpreter, or defines a function of the shell.
pub(super) fn is_script(text: &str) -> bool {
    let defines_function = |line: &str| {
        let line = text_before(line, '#').trim_end();
        line.strip_suffix('{').is_some_and(|head| head.trim_end().ends_with("()"))
    };
    if text.lines().any(defines_function) {
        return true;
    }

    // ddclient takes `#!/bin/sh` for a comment, and the line makes an editor highlight its file.
    let has_protocol = text.lines().any(|line| line.trim_start().starts_with("protocol="));
    names_interpreter(text) && (sends_requests(text) || !has_protocol)
}

/// Whether the first line is a shebang. A comment can also start with `#!`, and a configuration
/// file can name its client there, so that it can be executed.
fn names_interpreter(text: &str) -> bool {
    let Some(command) = text_before(text, '\n').strip_prefix("#!") else { return false };

    let is_client = ["ddclient", "inadyn"].iter().any(|client| command.contains(client));
    command.trim_start().starts_with('/') && !is_client
}

/// Whether a script uses the variables that look like a client's, such as `ZONE`, for its own
/// requests. A script that starts a client and then pings a monitor only passes them on.
fn uses_own_settings(text: &str, file: &env::EnvFile) -> bool {
    if !is_script(text) || !sends_requests(text) || has_line_start(text, "export ") {
        return false;
    }

    let used: BTreeSet<&str> = used_variables(text).collect();
    let mut passed_on = file.variables.clone();
    passed_on.retain(|variable| !used.contains(&*variable.key));

    let is_token = |key: &str| matches!(key, "CF_API_TOKEN" | "CLOUDFLARE_API_TOKEN");
    Tool::of_variables(&passed_on).is_none() && !passed_on.iter().any(|one| is_token(&one.key))
}

fn sends_requests(script: &str) -> bool {
    script.contains("curl ") || script.contains("wget ")
}

fn unreadable_script() -> ImportError {
    ImportError::about_file("it is a script without a known update request").with_hint(
        "enter the hostnames with `dynflare init`; if the script starts a client, import that \
         client's configuration file, or import the script with --from",
    )
}

/// Recognizes a program by the top-level keys of a document.
fn tool_by_keys(node: &Node) -> Option<Tool> {
    if let NodeValue::List(items) = &node.value {
        // A file of NewFuture's ddns can contain a list of configurations.
        return items.first().and_then(tool_by_keys).filter(|tool| *tool == Tool::Ddns);
    }
    if node.has("settings") {
        return Some(Tool::DdnsUpdater);
    }
    // Older versions of ddns-go have a single configuration with a table `dns`. For NewFuture's
    // ddns, `dns` is a text.
    if node.has("dnsconf")
        || node.find("dns").is_some_and(|dns| matches!(dns.value, NodeValue::Map(_)))
    {
        return Some(Tool::DdnsGo);
    }
    if let Some(zones) = node.find("cloudflare")
        && matches!(zones.value, NodeValue::List(_))
    {
        return Some(Tool::Timothymiller);
    }

    let domains = node.find("domains");
    let first_domain = domains.and_then(|domains| domains.items().first());
    if first_domain.is_some_and(|domain| domain.has("domain_name")) {
        return Some(Tool::Godns);
    }
    let has_own_key = ["dns", "index4", "index6"].iter().any(|key| node.has(key));
    if has_own_key || node.has("providers") && node.has("$schema") {
        return Some(Tool::Ddns);
    }
    if domains.is_some() && (node.has("provider") || node.has("providers")) {
        return Some(Tool::Godns);
    }
    node.has("providers").then_some(Tool::Ddns)
}

/// Whether the text has a section `provider NAME {`. The brace can be on the next line.
fn is_inadyn(text: &str) -> bool {
    let bare = text.lines().map(|line| text_before(line, '#')).join("\n");
    let spaced = bare.replace('{', " { ");
    let words = spaced.split_whitespace().collect_vec();

    let begins = |words: &[&str]| {
        matches!(words, ["provider" | "custom", "{", _] | ["provider" | "custom", _, "{"])
    };
    words.windows(3).any(begins)
}

/// Whether the text names a provider or a host as Inadyn 1 does: like an option, with or without
/// the dashes.
fn is_inadyn_1(text: &str) -> bool {
    text.lines().any(|line| {
        let words = text_before(line, '#').split_whitespace().collect_vec();
        words.windows(2).any(|pair| match pair[0].trim_start_matches("--") {
            "system" | "dyndns_system" => pair[1].contains('@'),
            "alias" => pair[1].contains('.') && !pair[1].contains('='),
            _ => false,
        })
    })
}

fn is_ddclient(text: &str) -> bool {
    const KEYS: &[&str] =
        &["protocol", "use", "usev4", "usev6", "login", "daemon", "server", "password", "zone"];
    text.lines().filter(|line| !line.trim_start().starts_with('#')).any(|line| {
        let key = line.trim().split(['=', ' ']).next().unwrap_or_default();
        KEYS.contains(&key) && line.contains('=')
    })
}
