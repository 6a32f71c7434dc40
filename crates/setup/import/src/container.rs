//! Finds the containers of dynamic DNS clients, with their variables: in Compose files, in scripts
//! with `docker run`, and in the units of systemd and Podman. A service that systemd starts
//! directly counts as a container, too.

mod compose;
mod image;
mod run;
mod settings;
mod unit;

use crate::draft::{ClientNetwork, DraftValue, ImportDraft, ImportPurpose};
use crate::env::{self, EnvFileSyntax, is_usual_name};
use crate::error::ImportError;
use crate::files::unreadable_reason;
use crate::finding::{ImportFinding, ImportRemark};
use crate::ledger::simplified;
use crate::place::ImportPlace;
use crate::substitution::{KnownVariables, escaped, value_of_expanded};
use crate::tool::{Tool, mentions_dynamic_dns};
use crate::tree::{NamedScalar, Node, NodeEntry};
use crate::value::leading_name;
use crate::{selection, zone};
use image::is_own_image;
pub(crate) use image::tool_of_image;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::rc::Rc;

/// The kinds of files that start containers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ContainerFileKind {
    Compose,
    Script,
    Unit,
}

impl ContainerFileKind {
    /// The kind of a file. `None` if it starts no containers.
    pub(crate) fn of(text: &str) -> Option<Self> {
        if text.lines().any(|line| matches!(line.trim(), "[Container]" | "[Service]")) {
            Some(Self::Unit)
        } else if run::is_script(text) && !text.lines().any(|line| line.starts_with("services:")) {
            Some(Self::Script)
        } else {
            compose::is_file(text).then_some(Self::Compose)
        }
    }
}

/// A container of a dynamic DNS client.
pub(crate) struct ClientContainer {
    pub(crate) tool: Tool,
    /// The name and place of its image.
    pub(crate) label: NamedScalar,
    /// Its variables. `None` if they must not be imported, which has been reported.
    pub(crate) variables: Option<Vec<NodeEntry>>,
    /// Whether further variables are in a file that cannot be read.
    pub(crate) is_incomplete: bool,
    pub(crate) network: ClientNetwork,
}

/// A container as a file defines it. All texts are expanded.
#[derive(Default)]
struct Container {
    /// The name of a service in a Compose file.
    name: Option<String>,
    image: NamedScalar,
    /// Whether systemd runs the program itself, so that its paths are those of this machine.
    is_native: bool,
    env_files: Vec<EnvFileSetting>,
    environment: Vec<NamedScalar>,
    /// The path in the container of each mounted file or folder, with its path on this machine.
    mounts: BTreeMap<PathBuf, NamedScalar>,
    network: Option<NamedScalar>,
    /// Whether it is in a network for which its file turns on IPv6.
    has_ipv6_network: bool,
    /// The settings that the import does not use.
    others: Vec<NodeEntry>,
    /// Remarks that only matter if the container belongs to a client.
    remarks: Vec<ImportFinding>,
    /// The variables that its files with variables can use.
    known: Rc<KnownVariables>,
    /// Whether one of these files could not be read.
    is_incomplete: bool,
}

/// A setting that names a file with variables.
struct EnvFileSetting {
    path: NamedScalar,
    syntax: EnvFileSyntax,
    is_required: bool,
}

impl Container {
    /// Adds a setting, by its name in a Compose file, in a unit or on the command line.
    fn set(&mut self, setting: NamedScalar) {
        let is_short_option = setting.key.len() == 2;
        let key = if is_short_option { setting.key.clone() } else { simplified(&setting.key) };

        match key.as_str() {
            "image" => self.image = setting,
            "-e" | "env" | "environment" => self.add_variable(&setting),
            "envfile" | "environmentfile" => {
                self.add_required_env_file(setting, EnvFileSyntax::Raw);
            }
            "net" | "network" | "networkmode" => self.network = Some(setting),
            "-v" | "volume" | "volumes" => self.add_volume(&setting),
            "secret" if setting.text.contains("type=env") => self.add_secret_variable(&setting),
            _ => self.others.push(setting.into()),
        }
    }

    fn add_required_env_file(&mut self, path: NamedScalar, syntax: EnvFileSyntax) {
        self.env_files.push(EnvFileSetting { path, syntax, is_required: true });
    }

    /// Adds `SOURCE:TARGET` if the source is a path. Other sources are volumes that Docker manages.
    fn add_volume(&mut self, setting: &NamedScalar) {
        let mut parts = setting.text.split(':');
        if let (Some(source), Some(target)) = (parts.next(), parts.next())
            && source.starts_with(['/', '.'])
        {
            self.mounts.insert(target.into(), setting.with_text(source));
        }
    }

    /// Adds a secret of Podman, `NAME,type=env,target=VARIABLE`. Its value is not known.
    fn add_secret_variable(&mut self, setting: &NamedScalar) {
        let mut parts = setting.text.split(',');
        let source = parts.next().unwrap_or_default().trim_start_matches("source=");
        let name = parts.find_map(|part| part.strip_prefix("target=")).unwrap_or(source);
        self.environment.push(NamedScalar::new(name, setting.place, &format!("${{{name}}}")));
    }

    /// Adds `NAME=value`. Without a value, it is that of the variable with the same name outside
    /// the container.
    fn add_variable(&mut self, setting: &NamedScalar) {
        let text = setting.text.trim();
        let (name, value) = match text.split_once('=') {
            Some((name, value)) => (name.trim(), value.to_owned()),
            None if is_usual_name(text) => (text, self.known.expand(&format!("${text}"))),
            None => return self.add_stray_word(setting),
        };
        self.environment.push(NamedScalar::new(name, setting.place, &value));
    }

    /// Reports a word that belongs to no setting. Only a name is shown, since other words can be
    /// parts of secrets.
    fn add_stray_word(&mut self, word: &NamedScalar) {
        let name = word.text.trim_matches(',');
        let subject = if zone::check_absolute(name).is_ok() {
            format!("`{name}`")
        } else {
            "a word".to_owned()
        };
        let reason = format!(
            "{subject} belongs to no variable; remove the space in front of it, or use quotes"
        );
        self.remarks.extend(ImportRemark::Lost.finding(&word.key, word.place, &reason));
    }

    /// Its own variables and those in its files, in the order in which they override each other.
    fn read_environment(&mut self, draft: &mut ImportDraft) -> Result<Vec<NodeEntry>, ImportError> {
        let mut known = KnownVariables::within(&self.known);
        let mut own = Vec::new();
        for NamedScalar { key, place, text } in &self.environment {
            known.insert(key, text.clone());
            own.push(NodeEntry::new(key, *place, value_of_expanded(text)));
        }

        let mut of_files = Vec::new();
        for EnvFileSetting { path, syntax, is_required } in &self.env_files {
            match draft.files.open(path.place, &path.text) {
                Ok((text, start)) => {
                    let file = env::parse(&text, start, *syntax, &mut known)?;
                    self.remarks.extend(file.remarks());
                    self.note_substituted(draft, &file.variables);
                    of_files.extend(file.variables);
                }
                Err(error) if error.kind() == ErrorKind::NotFound && !is_required => {}
                Err(error) => {
                    self.is_incomplete = true;
                    let reason = unreadable_reason(&path.text, &error);
                    self.remarks.extend(ImportRemark::Lost.finding(&path.key, path.place, &reason));
                }
            }
        }

        // For systemd, the files have priority (systemd.exec(5)).
        let layers = if self.is_native { [own, of_files] } else { [of_files, own] };
        Ok(layers.concat())
    }

    /// Notes the variables of a file that are also replaced in the definitions of containers, as
    /// with `env_file: .env` and `${NAME}`. The client need not know these.
    fn note_substituted(&self, draft: &ImportDraft, variables: &[NodeEntry]) {
        for variable in variables.iter().filter(|variable| self.known.is_used(&variable.key)) {
            draft.ledger.note_substituted(variable.place);
        }
    }

    /// Replaces the path in a variable such as `TOKEN_FILE` or `FILE__TOKEN` by that on this
    /// machine.
    fn resolve_path(&self, draft: &mut ImportDraft, variable: &mut NodeEntry) {
        let names_file = variable.key.ends_with("_FILE") || variable.key.starts_with("FILE__");
        if !names_file || variable.key.contains("LOG") || self.is_native {
            return;
        }
        let Some(path) = variable.node.scalar().filter(|path| !path.is_empty()) else { return };

        match self.path_outside(draft, &path).filter(|outside| draft.files.exists(outside)) {
            Some(outside) => {
                variable.node.value = DraftValue::Literal(outside.display().to_string()).into();
            }
            None => draft.report_changed(
                &NamedScalar::new(&variable.key, variable.place, ""),
                "this path is inside the container; unless Dynflare runs in one with the same \
                 file, change the path",
            ),
        }
    }

    /// The path on this machine for a path in the container. `None` if it is not mounted.
    fn path_outside(&self, draft: &ImportDraft, path: &str) -> Option<PathBuf> {
        for target in Path::new(path).ancestors() {
            if let Some(source) = self.mounts.get(target) {
                let below_target = &path[target.as_os_str().len()..];
                let outside = format!("{}/{}", source.text, below_target);
                return Some(draft.files.resolve(source.place, &outside));
            }
        }
        None
    }

    /// Reports the settings of a client's container, and prepares its variables.
    fn into_client(
        mut self,
        draft: &mut ImportDraft,
        tool: Tool,
        mut variables: Vec<NodeEntry>,
    ) -> ClientContainer {
        let network = self.client_network();
        draft.report_all(std::mem::take(&mut self.remarks));
        if self.has_own_image() && draft.purpose == ImportPurpose::NewFile {
            self.report_replacement(draft);
        }
        for variable in &mut variables {
            self.resolve_path(draft, variable);
        }
        for entry in self.others {
            draft.forbids_new_privileges |= settings::forbids_new_privileges(&entry);
            draft.ledger.note_unread(entry);
        }

        let mut variables = Some(variables);
        if let Some(network) = &self.network
            && may_be_shared(&network.text)
        {
            let reason = "this container may use the network of another one, such as a VPN, with \
                          another address, so its variables are not imported; to update its \
                          hostnames, run Dynflare in that network";
            draft.report_lost(network, reason);
            variables = None;
        }

        let label = self.image.with_text("");
        ClientContainer { tool, label, variables, is_incomplete: self.is_incomplete, network }
    }

    /// Reports what it means to replace a container that already runs Dynflare.
    fn report_replacement(&self, draft: &mut ImportDraft) {
        // A service that builds the image need not name it.
        let label = match self.others.iter().find(|entry| entry.key == "build") {
            Some(build) => NamedScalar::new(&build.key, build.place, ""),
            None => self.image.with_text(""),
        };
        let reason = "the new service has its own state directory, so its history starts anew";
        draft.report_changed(&label, reason);
    }

    fn client_network(&self) -> ClientNetwork {
        let uses_host = self.network.as_ref().is_some_and(|network| network.text == "host");
        if self.is_native || uses_host {
            ClientNetwork::Host
        } else if self.has_ipv6_network {
            ClientNetwork::WithIpv6
        } else {
            ClientNetwork::WithoutIpv6
        }
    }

    /// Its name, or else its image. After a stray space, a part of a secret can be in the place of
    /// the image.
    fn shown_name(&self) -> &str {
        match &self.name {
            Some(name) => name,
            None if self.image.text.contains('/') => &self.image.text,
            None => "…",
        }
    }

    /// Whether it has Dynflare's image, or builds that. Its variables can still be another client's.
    fn has_own_image(&self) -> bool {
        let builds_it = |entry: &NodeEntry| {
            let file = entry.node.find("dockerfile").and_then(Node::scalar).unwrap_or_default();
            entry.key == "build" && file.ends_with("etc/container/Containerfile")
        };
        is_own_image(&self.image.text) || self.others.iter().any(builds_it)
    }

    fn may_be_client(&self) -> bool {
        mentions_dynamic_dns(&self.image.text)
            || self.name.as_deref().is_some_and(mentions_dynamic_dns)
    }
}

/// Whether a network may be that of another container.
fn may_be_shared(network: &str) -> bool {
    let kind = network.split_once(':').map(|(kind, _)| kind);
    let is_quadlet_container = network.strip_suffix(".container").is_some();
    let is_unknown = network.starts_with('$');
    matches!(kind, Some("container" | "service" | "ns")) || is_quadlet_container || is_unknown
}

/// The names of all variables in a text, and of those that a container takes over without a value
/// (`- NAME`).
pub(crate) fn used_variables(text: &str) -> impl Iterator<Item = &str> {
    let after_dollar_signs = text.split('$').skip(1);
    let referenced = after_dollar_signs.map(|rest| leading_name(rest.trim_start_matches('{')));
    let items = text.lines().map(|line| line.trim().trim_start_matches("- ").trim_end_matches(':'));
    referenced.chain(items)
}

/// Adds the variables of a file to those that are replaced in the definitions of containers.
pub(crate) fn add_variables(
    draft: &mut ImportDraft,
    text: &str,
    start: ImportPlace,
    known: &mut KnownVariables,
) -> Result<(), ImportError> {
    draft.report_all(env::parse(text, start, EnvFileSyntax::Compose, known)?.remarks());
    Ok(())
}

/// Finds the clients in the current file, and reports all other containers. `from` is the client in
/// images that are not known, and `known` are the variables in the user's other files.
pub(crate) fn clients(
    draft: &mut ImportDraft,
    kind: ContainerFileKind,
    from: Option<Tool>,
    known: &KnownVariables,
) -> Result<Vec<ClientContainer>, ImportError> {
    let text = Rc::clone(&draft.files.list[draft.file].text);
    let start = draft.start();
    let containers = match kind {
        ContainerFileKind::Compose => compose::read(draft, &text, start, known.clone(), 0)?,
        ContainerFileKind::Script => run::read(draft, &text, start, known.clone()),
        ContainerFileKind::Unit => unit::read(draft, &text, start)?,
    };
    draft.has_compose_file |= kind == ContainerFileKind::Compose;

    let is_only_container = containers.len() == 1;
    let has_likely_client = containers.iter().any(Container::may_be_client);
    let mut clients = Vec::new();
    let mut others = Vec::new();
    for mut container in containers {
        let of_image = tool_of_image(&container.image.text);
        let may_be_named = from.is_some() && (container.may_be_client() || !has_likely_client);
        let has_own_image = container.has_own_image();
        if of_image.is_none() && !container.is_native && !may_be_named && !has_own_image {
            others.push(container);
            continue;
        }

        let variables = container.read_environment(draft)?;
        let of_variables = if has_own_image {
            selection::replaced_tool(&variables)
        } else {
            Tool::of_variables(&variables)
        };
        let of_user = if is_only_container || of_variables.is_some() { from } else { None };
        match of_image.or(of_user).or(of_variables) {
            Some(tool) => clients.push(container.into_client(draft, tool, variables)),
            None => others.push(container),
        }
    }

    draft.close_ledger(&[settings::KNOWN], "containers")?;
    report_other_containers(draft, others, &clients)?;
    Ok(clients)
}

/// Reports the containers that are not imported. Fails if the file has no clients at all.
fn report_other_containers(
    draft: &mut ImportDraft,
    others: Vec<Container>,
    clients: &[ClientContainer],
) -> Result<(), ImportError> {
    let (unsupported, unrelated): (Vec<_>, Vec<_>) =
        others.into_iter().partition(Container::may_be_client);
    // `init` refuses the file to which other clients are imported.
    let command = if clients.is_empty() { "dynflare init" } else { "dynflare add NAME" };
    let advice = &format!(
        "if it is a copy of a client that Dynflare knows, name that with `import --from CLIENT`; \
         otherwise, enter its hostnames with `{command}`"
    );

    for container in &unsupported {
        let message = format!("Dynflare cannot read the settings of `{}`", container.image.text);
        if clients.is_empty() {
            return Err(ImportError::at(container.image.place, message).with_hint(advice));
        }
        draft.report_lost(&container.image, format!("{message}; {advice}"));
    }
    if clients.is_empty() {
        return Err(ImportError::about_file("it starts no dynamic DNS client that Dynflare knows")
            .with_hint(advice));
    }

    if let Some(first) = unrelated.first() {
        let names = unrelated.iter().map(Container::shown_name).join(", ");
        let reason =
            format!("these containers are skipped, because they are not known clients: {names}");
        draft.report_needless(&first.image, reason);
    }
    Ok(())
}

/// The variables with known values.
fn known_variables(variables: &[NodeEntry]) -> KnownVariables {
    let mut known = KnownVariables::default();
    for variable in variables {
        let expanded = match variable.node.scalar() {
            Some(text) => escaped(&text),
            None => format!("${{{}}}", variable.key),
        };
        known.insert(&variable.key, expanded);
    }
    known
}
