//! Reads the services of a Compose file (<https://docs.docker.com/reference/compose-file/>), with
//! the variables in `.env`, the override file, and the files that `include` and `extends` name.

use crate::container::{Container, EnvFileSetting, add_variables};
use crate::draft::{DraftValue, ImportDraft};
use crate::env::EnvFileSyntax;
use crate::error::ImportError;
use crate::files::unreadable_reason;
use crate::finding::ImportRemark;
use crate::place::ImportPlace;
use crate::substitution::KnownVariables;
use crate::tree::{NamedScalar, Node, NodeEntry, NodeValue, RESET, Syntax};
use itertools::Itertools as _;
use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;
use std::rc::Rc;

/// The names of the files that Compose uses by default, without the extension.
const DEFAULT_NAMES: [&str; 2] = ["compose", "docker-compose"];

/// The longest chain of `include` or `extends`.
const MAX_DEPTH: usize = 16;

const CONFIG_ADVICE: &str = "import the output of `docker compose config` instead";

/// Services by their names.
type Services = BTreeMap<String, Service>;

/// The definitions of the secrets at the top level, by their names.
type Secrets<'d> = BTreeMap<&'d str, &'d Node>;

struct Service {
    /// Where it is first defined.
    place: ImportPlace,
    /// The entries of all its definitions.
    entries: Vec<NodeEntry>,
}

/// Whether a text looks like a Compose file.
pub(super) fn is_file(text: &str) -> bool {
    text.lines().any(|line| {
        line.starts_with("services:")
            || line.starts_with("include:")
            || line.trim_start().starts_with("image:")
    })
}

/// Reads a file that begins at `start`. `outer` has priority over the variables in its `.env`.
pub(super) fn read(
    draft: &mut ImportDraft,
    text: &str,
    start: ImportPlace,
    outer: KnownVariables,
    depth: usize,
) -> Result<Vec<Container>, ImportError> {
    let mut known = KnownVariables::within(&Rc::new(outer));
    if let Some((text, start)) = open(draft, &NamedScalar::new(".env", start, ".env"), false) {
        add_variables(draft, &text, start, &mut known)?;
    }
    let known = Rc::new(known);

    let is_included = depth > 0;
    if !is_included && !known.expand("${COMPOSE_FILE:+set}").is_empty() {
        let reason = format!("the files in this variable are not read; {CONFIG_ADVICE}");
        draft.report_lost(&NamedScalar::new("COMPOSE_FILE", start, ""), reason);
    }

    let mut documents = vec![parse(text, start, &known)?];
    if !is_included && let Some((text, start)) = open_override_file(draft, start) {
        documents.push(parse(&text, start, &known)?);
    }

    let mut containers = Vec::new();
    let mut secrets = Secrets::new();
    let mut ipv6_networks = BTreeSet::new();
    for entry in documents.iter().filter(|document| has_sections(document)).flat_map(Node::entries)
    {
        match entry.key.as_str() {
            "include" => {
                for item in entry.node.items() {
                    containers.extend(read_include(draft, item, &known, depth)?);
                }
            }
            "secrets" => {
                for secret in entry.node.entries() {
                    secrets.insert(&secret.key, &secret.node);
                }
            }
            "networks" => {
                let networks =
                    entry.node.entries().iter().filter(|network| has_ipv6(&network.node));
                ipv6_networks.extend(networks.map(|network| network.key.clone()));
                draft.ledger.note_unread(entry.clone());
            }
            key if key == "services" || key.starts_with("x-") => {}
            _ => draft.ledger.note_unread(entry.clone()),
        }
    }

    for mut container in read_services(draft, &services(&documents), &secrets, &known)? {
        container.has_ipv6_network = !network_names(&container).is_disjoint(&ipv6_networks);
        containers.push(container);
    }
    Ok(containers)
}

/// Whether the definition of a network turns on IPv6.
fn has_ipv6(network: &Node) -> bool {
    field(network, "enable_ipv6").is_some_and(|value| value == "true")
}

/// The networks of the Compose file that a service joins.
fn network_names(service: &Container) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for NodeEntry { node, .. } in service.others.iter().filter(|entry| entry.key == "networks") {
        names.extend(node.entries().iter().map(|network| network.key.clone()));
        names.extend(node.items().iter().filter_map(Node::scalar));
    }

    if names.is_empty() && service.network.is_none() {
        names.insert("default".to_owned());
    }
    names
}

/// Opens the override file of the file that begins at `start`. Only default names have one.
fn open_override_file(
    draft: &mut ImportDraft,
    start: ImportPlace,
) -> Option<(Rc<str>, ImportPlace)> {
    let own_name = draft.files.list[start.file].path.file_stem().unwrap_or_default();
    if !DEFAULT_NAMES.iter().any(|default| own_name == *default) {
        return None;
    }

    for name in DEFAULT_NAMES {
        for end in ["yml", "yaml"] {
            let path = format!("{name}.override.{end}");
            if let Some(file) = open(draft, &NamedScalar::new(&path, start, &path), false) {
                return Some(file);
            }
        }
    }
    None
}

/// Whether the top level has sections. In the first version of the format, it has the services.
fn has_sections(document: &Node) -> bool {
    document.has("services") || document.has("include")
}

/// The container of each service, in the order of their lines.
fn read_services(
    draft: &mut ImportDraft,
    services: &Services,
    secrets: &Secrets,
    known: &Rc<KnownVariables>,
) -> Result<Vec<Container>, ImportError> {
    let ordered = services.iter().sorted_by_key(|(_, service)| service.place);

    let mut containers = Vec::new();
    for (name, service) in ordered {
        let mut container = Container {
            name: Some(name.clone()),
            image: NamedScalar::new("image", service.place, name),
            known: Rc::clone(known),
            ..Container::default()
        };
        let entries = extended_entries(draft, &mut container, services, name, 0)?;
        for entry in &without_reset(entries) {
            add_entry(&mut container, entry, secrets)?;
        }
        containers.push(container);
    }
    Ok(containers)
}

/// Opens the file that a setting names. If it cannot be read, this is reported.
fn open(
    draft: &mut ImportDraft,
    path: &NamedScalar,
    is_required: bool,
) -> Option<(Rc<str>, ImportPlace)> {
    match draft.files.open(path.place, &path.text) {
        Ok(file) => Some(file),
        Err(error) if error.kind() == ErrorKind::NotFound && !is_required => None,
        Err(error) => {
            draft.report_lost(path, unreadable_reason(&path.text, &error));
            None
        }
    }
}

/// Parses a file, and expands its texts.
fn parse(text: &str, start: ImportPlace, known: &KnownVariables) -> Result<Node, ImportError> {
    let mut document = Syntax::Yaml.read(text, start)?;
    document.convert(&|text| DraftValue::Literal(known.expand(text)));
    Ok(document)
}

/// The text of a key in a table, or of the node itself in the short syntax.
fn text_of(node: &Node, key: &str, label: &str) -> Option<NamedScalar> {
    node.find(key).unwrap_or(node).scalar().map(|text| NamedScalar::new(label, node.place, &text))
}

/// The containers of an item of `include`.
fn read_include(
    draft: &mut ImportDraft,
    item: &Node,
    known: &Rc<KnownVariables>,
    depth: usize,
) -> Result<Vec<Container>, ImportError> {
    let is_supported = item.entries().len() < 2 && depth < MAX_DEPTH;
    let path = match text_of(item, "path", "include") {
        Some(path) if is_supported => path,
        _ => {
            let reason = format!("this form is not supported; {CONFIG_ADVICE}");
            draft.report_lost(&NamedScalar::new("include", item.place, ""), reason);
            return Ok(Vec::new());
        }
    };

    let Some((text, start)) = open(draft, &path, true) else { return Ok(Vec::new()) };
    read(draft, &text, start, KnownVariables::within(known), depth + 1)
}

/// The services of a file and of its override file.
fn services(documents: &[Node]) -> Services {
    let mut services = Services::new();
    for document in documents {
        let definitions = match document.find("services") {
            Some(section) => section.entries(),
            None if has_sections(document) => continue,
            None => document.entries(),
        };

        for NodeEntry { key, place, node } in definitions {
            if key == RESET
                && let Some(name) = node.scalar()
            {
                services.remove(&name);
            } else if !key.starts_with("x-") {
                let empty = Service { place: *place, entries: Vec::new() };
                let service = services.entry(key.clone()).or_insert(empty);
                service.entries.extend_from_slice(node.entries());
            }
        }
    }
    services
}

/// The entries of a service, after those of the services that it extends.
fn extended_entries(
    draft: &mut ImportDraft,
    container: &mut Container,
    file_services: &Services,
    name: &str,
    depth: usize,
) -> Result<Vec<NodeEntry>, ImportError> {
    let own = file_services.get(name).map_or([].as_slice(), |service| &service.entries);
    let bytes = own.iter().map(|entry| entry.node.text_size() + size_of::<NodeEntry>()).sum();
    if !draft.ledger.count_copy(container.image.place, bytes) {
        return Ok(Vec::new());
    }

    let Some(extends) = own.iter().rfind(|entry| entry.key == "extends") else {
        return Ok(own.to_vec());
    };
    let base_name = text_of(&extends.node, "service", "extends").unwrap_or_default().text;
    let base_file = extends.node.find("file").and_then(|file| text_of(file, "", "extends"));
    let base_services = match base_file {
        Some(path) => &services_in_file(draft, &path, &container.known)?,
        None => file_services,
    };
    if depth == MAX_DEPTH || !base_services.contains_key(&base_name) {
        let reason = "cannot find the service that this one extends";
        container.remarks.extend(ImportRemark::Lost.finding("extends", extends.place, reason));
        return Ok(own.to_vec());
    }

    let mut entries = extended_entries(draft, container, base_services, &base_name, depth + 1)?;
    entries.extend_from_slice(own);
    Ok(entries)
}

/// The services in another file. There are none if it cannot be opened, which has been reported.
fn services_in_file(
    draft: &mut ImportDraft,
    path: &NamedScalar,
    known: &KnownVariables,
) -> Result<Services, ImportError> {
    let Some((text, start)) = open(draft, path, true) else { return Ok(Services::new()) };
    Ok(services(&[parse(&text, start, known)?]))
}

/// Removes the entries that the tags `!reset` and `!override` replace.
fn without_reset(entries: Vec<NodeEntry>) -> Vec<NodeEntry> {
    // From the end, a reset precedes all entries that it replaces.
    let mut reset_keys = BTreeSet::new();
    let mut kept = Vec::new();
    for entry in entries.into_iter().rev() {
        if entry.key == RESET {
            reset_keys.extend(entry.node.scalar());
        } else if !reset_keys.contains(&entry.key) {
            kept.push(entry);
        }
    }
    kept.reverse();
    kept
}

/// Adds an entry of a service.
fn add_entry(
    container: &mut Container,
    entry: &NodeEntry,
    secrets: &Secrets,
) -> Result<(), ImportError> {
    let NodeEntry { key, place, node } = entry;
    match key.as_str() {
        "environment" => add_environment(container, node)?,
        "env_file" => {
            for item in node.items() {
                container.env_files.push(env_file(item)?);
            }
        }
        "secrets" => {
            for item in node.items() {
                mount_secret(container, item, secrets);
            }
        }
        "volumes" => {
            for item in node.items() {
                let volume = short_volume(item).unwrap_or_default();
                container.set(NamedScalar::new(key, item.place, &volume));
            }
        }
        "profiles" if !node.is_empty() => {
            if !has_active_profile(node, &container.known) {
                let reason = "Compose only starts this service with `--profile`; if you use it, \
                              set COMPOSE_PROFILES in `.env`, otherwise remove its records";
                container.remarks.extend(ImportRemark::Uncertain.finding(key, *place, reason));
            }
        }
        "deploy" => {
            if let Some(count) = field(node, "replicas") {
                container.others.push(NamedScalar::new("replicas", *place, &count).into());
            }
        }
        "image" | "network_mode" => {
            container.set(NamedScalar::new(key, *place, &node.scalar().unwrap_or_default()));
        }
        key if key == "extends" || key.starts_with("x-") => {}
        _ => container.others.push(entry.clone()),
    }
    Ok(())
}

/// The single value of a key in a table.
fn field(table: &Node, key: &str) -> Option<String> {
    table.find(key)?.scalar()
}

/// Reads an item of `env_file`.
fn env_file(item: &Node) -> Result<EnvFileSetting, ImportError> {
    let Some(path) = text_of(item, "path", "env_file") else {
        return Err(ImportError::at(item.place, "`path` is missing"));
    };
    let is_raw = field(item, "format").is_some_and(|format| format == "raw");
    let syntax = if is_raw { EnvFileSyntax::Raw } else { EnvFileSyntax::Compose };
    let is_required = field(item, "required").is_none_or(|required| required != "false");
    Ok(EnvFileSetting { path, syntax, is_required })
}

/// Mounts an item of a service's `secrets`, if the secret is a file.
fn mount_secret(container: &mut Container, item: &Node, secrets: &Secrets) {
    let name = text_of(item, "source", "secrets").unwrap_or_default().text;
    let file = secrets.get(name.as_str()).and_then(|secret| secret.find("file"));
    let Some(source) = file.and_then(|file| text_of(file, "", "secrets")) else { return };

    let target = field(item, "target").unwrap_or(name);
    let target = if target.starts_with('/') { target } else { format!("/run/secrets/{target}") };
    container.mounts.insert(target.into(), source);
}

/// An item of `volumes` in the short syntax, `SOURCE:TARGET`.
fn short_volume(item: &Node) -> Option<String> {
    if let Some(text) = item.scalar() {
        return Some(text);
    }
    Some(format!("{}:{}", field(item, "source")?, field(item, "target")?))
}

fn has_active_profile(profiles: &Node, known: &KnownVariables) -> bool {
    let active = known.expand("$COMPOSE_PROFILES");
    let is_active =
        |name: String| active.split(',').any(|other| other.trim() == name || other == "*");
    profiles.items().iter().filter_map(Node::scalar).any(is_active)
}

/// Reads `environment`: a table, or a list of `NAME=value`.
fn add_environment(container: &mut Container, node: &Node) -> Result<(), ImportError> {
    if !matches!(node.value, NodeValue::Null | NodeValue::List(_) | NodeValue::Map(_)) {
        let message = format!("`environment` must be a list or a table, not {}", node.noun());
        return Err(ImportError::at(node.place, message));
    }

    for NodeEntry { key, place, node } in node.entries() {
        if let NodeValue::Number(text) = &node.value
            && text.parse::<f64>().is_ok_and(|number| number.to_string() != *text)
        {
            let reason = "Compose writes this number differently, such as `01` as `1`; put the \
                          right value in quotes";
            container.remarks.extend(ImportRemark::Uncertain.finding(key, *place, reason));
        }

        let text = match node.scalar() {
            Some(name) if key == RESET => format!("{name}="),
            Some(text) => format!("{key}={text}"),
            None if node.is_empty() => key.clone(),
            None => {
                let message = format!("the variable `{key}` must be a single value");
                return Err(ImportError::at(*place, message));
            }
        };
        container.add_variable(&NamedScalar::new("environment", *place, &text));
    }

    let NodeValue::List(items) = &node.value else { return Ok(()) };
    for item in items {
        let message = "`environment` must contain entries such as NAME=value";
        let text = item.scalar().ok_or_else(|| ImportError::at(item.place, message))?;
        container.add_variable(&NamedScalar::new("environment", item.place, &text));
    }
    Ok(())
}
