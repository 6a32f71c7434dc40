//! Readers for the files of each program, with the names and meanings of its settings. Each has a
//! list `KNOWN` with the remarks for the settings that it does not use.

mod cloudflare;
mod curl;
mod custom;
mod ddclient;
mod ddns;
mod ddns_go;
mod ddns_updater;
mod dness;
mod duckdns;
mod dynflare;
mod expression;
mod godns;
mod inadyn;
mod openwrt;
mod own_variables;
mod oznu;
mod reasons;
mod recognition;
mod switched;
mod timothymiller;
mod update_url;

use crate::container::{self, ClientContainer};
use crate::draft::{ClientNetwork, DraftSetting, ImportDraft, ImportPurpose};
use crate::env::{self, EnvFileSyntax};
use crate::error::ImportError;
use crate::finding::ImportRemark;
use crate::ledger::{KnownSettings, SettingTable};
use crate::place::ImportPlace;
use crate::substitution::KnownVariables;
use crate::toml_text::assignment;
use crate::tool::Tool;
use crate::tree::NamedScalar;
pub(crate) use cloudflare::is_single_run;
use itertools::Itertools as _;
use recognition::ImportFileKind;
use std::rc::Rc;

/// The variables of containers and shells that affect no client.
const COMMON_VARIABLES: KnownSettings = &[
    ("TZ", ImportRemark::Needless, "times are shown in the system's time zone"),
    ("PUID PGID UID GID", ImportRemark::Needless, "Dynflare runs as the container's user"),
    ("UMASK UMASK_SET", ImportRemark::Needless, "only their owner can read Dynflare's files"),
    // Unraid adds the first three to every container. Synology and Portainer copy those of the
    // image.
    (
        "HOST_CONTAINERNAME HOST_HOSTNAME HOST_OS GPG_KEY GROUP_ID LSIO_* NVIDIA_* PS1 PYTHON* \
         QEMU_* S6_* TIMEZONE USER_ID VIRTUAL_ENV",
        ImportRemark::Needless,
        "it describes the host or the image",
    ),
    (
        "DIUN_* LETSENCRYPT_* VIRTUAL_HOST VIRTUAL_PORT WATCHTOWER_*",
        ImportRemark::Needless,
        "it is meant for another container",
    ),
    ("COMPOSE_* HOME LANG LANGUAGE LC_ALL MAILTO NO_COLOR PATH SHELL TERM", ImportRemark::None, ""),
];

/// Reads all files of the user. If this fails, the draft names the current file.
pub(crate) fn read_files(draft: &mut ImportDraft, from: Option<Tool>) -> Result<(), ImportError> {
    let kinds = recognition::kinds(draft, from)?;
    let shared_variables = read_shared_variables(draft, &kinds)?;

    // All programs must be known before a container can report that its file with settings is
    // missing.
    let mut clients_by_file = Vec::new();
    for (file, &kind) in kinds.iter().enumerate() {
        draft.file = file;
        let clients = match kind {
            ImportFileKind::Containers(kind) if !draft.files.list[file].is_used => {
                container::clients(draft, kind, from, &shared_variables)?
            }
            _ => Vec::new(),
        };
        for client in &clients {
            note_variables(draft, client);
            let network = draft.networks.entry(client.tool).or_insert(client.network);
            *network = client.network.max(*network);
        }
        draft.tools.push(tools_of_file(kind, &clients));
        clients_by_file.push(clients);
    }

    for (file, clients) in clients_by_file.into_iter().enumerate() {
        draft.file = file;
        read_current_file(draft, kinds[file], clients)?;
    }

    report_unread_includes(draft, &kinds);
    Ok(())
}

/// Reads the variables that are replaced in other files.
fn read_shared_variables(
    draft: &mut ImportDraft,
    kinds: &[ImportFileKind],
) -> Result<KnownVariables, ImportError> {
    let mut known = KnownVariables::default();
    for (file, kind) in kinds.iter().enumerate() {
        if *kind == ImportFileKind::SharedVariables {
            let text = Rc::clone(&draft.files.list[file].text);
            container::add_variables(draft, &text, ImportPlace::start_of(file), &mut known)?;
        }
    }
    Ok(known)
}

fn tools_of_file(kind: ImportFileKind, clients: &[ClientContainer]) -> Vec<Tool> {
    match kind {
        ImportFileKind::Settings(tool) | ImportFileKind::Variables(tool) => vec![tool],
        _ => clients.iter().map(|client| client.tool).unique().collect(),
    }
}

/// Reads the current file. `clients` are the containers that have been found in it.
fn read_current_file(
    draft: &mut ImportDraft,
    kind: ImportFileKind,
    clients: Vec<ClientContainer>,
) -> Result<(), ImportError> {
    let text = Rc::clone(&draft.files.list[draft.file].text);
    let start = draft.start();

    match kind {
        ImportFileKind::Containers(_) => read_containers(draft, clients)?,
        ImportFileKind::Settings(tool) => read_settings(draft, tool, &text)?,
        ImportFileKind::Variables(tool) => {
            let mut known = KnownVariables::of_shell();
            let mut contents = env::parse(&text, start, EnvFileSyntax::Unknown, &mut known)?;
            if recognition::is_script(&text) {
                draft.scripts.vary(&text, start, &mut contents.variables);
            }
            draft.report_all(contents.remarks());
            let variables = draft.ledger.variables(start, contents.variables);
            read_variables(draft, tool, &variables, ClientNetwork::Unknown)?;
        }
        ImportFileKind::ContainerVariables if !draft.files.list[draft.file].is_used => {
            let label = NamedScalar::new("file", start, "");
            draft.report_ignored(&label, "no imported container uses this file");
        }
        ImportFileKind::SharedVariables
        | ImportFileKind::ContainerVariables
        | ImportFileKind::Included => {}
    }
    Ok(())
}

fn report_unread_includes(draft: &mut ImportDraft, kinds: &[ImportFileKind]) {
    for (file, kind) in kinds.iter().enumerate() {
        if *kind == ImportFileKind::Included && !draft.files.list[file].is_used {
            let label = NamedScalar::new("file", ImportPlace::start_of(file), "");
            let reason = "it is not read, because `include` names a file in another folder";
            draft.report_lost(&label, reason);
        }
    }
}

fn note_variables(draft: &mut ImportDraft, client: &ClientContainer) {
    // Within a container, the last value applies.
    for variable in client.variables.iter().flatten().rev().unique_by(|variable| &variable.key) {
        let value = variable.node.scalar();
        let known =
            draft.container_variables.entry(variable.key.clone()).or_insert_with(|| value.clone());
        if *known != value {
            *known = None;
        }
    }
}

/// Reads the containers of a file. A global setting is only kept if all of them have it.
fn read_containers(
    draft: &mut ImportDraft,
    clients: Vec<ClientContainer>,
) -> Result<(), ImportError> {
    let earlier = std::mem::take(&mut draft.settings);
    let mut of_containers: Vec<Vec<DraftSetting>> = Vec::new();
    for ClientContainer { tool, label, variables, is_incomplete, network } in clients {
        let Some(variables) = variables else { continue };
        let mut variables = draft.ledger.variables(label.place, variables);
        variables.is_incomplete = is_incomplete;
        variables.is_of_container = true;
        read_variables(draft, tool, &variables, network)?;
        if tool.reads_variables() {
            of_containers.push(std::mem::take(&mut draft.settings));
        }
    }

    draft.settings = earlier;
    set_common_settings(draft, &of_containers);
    Ok(())
}

/// Sets the global settings that all containers have, and reports the others.
fn set_common_settings(draft: &mut ImportDraft, of_containers: &[Vec<DraftSetting>]) {
    let text = |setting: &DraftSetting| assignment(setting.key, &setting.value);
    let counts = of_containers.iter().flatten().counts_by(text);

    for setting @ DraftSetting { key, value, label } in of_containers.iter().flatten() {
        if counts[&text(setting)] < of_containers.len() {
            let remark = if matches!(*key, "allow" | "deny" | "owner" | "pool" | "proxy") {
                ImportRemark::Lost
            } else {
                ImportRemark::Ignored
            };
            let reason = format!(
                "`{key}` would apply to the records of the other containers too, so it is not set"
            );
            draft.report(remark, label, reason);
        } else {
            draft.set(key, value.clone(), label);
        }
    }
}

/// Reads the variables of a program.
pub(crate) fn read_variables(
    draft: &mut ImportDraft,
    tool: Tool,
    variables: &SettingTable,
    network: ClientNetwork,
) -> Result<(), ImportError> {
    draft.tool = tool;
    draft.begin_input_section();
    let start = draft.client_start();
    if draft.time_zone.is_none() {
        draft.time_zone = variables.peek("TZ").and_then(|text| time_zone(&text));
    }

    // After a switch, Dynflare's own variables and those such as `TZ` still apply to the container.
    let is_switch = draft.purpose == ImportPurpose::Switch;
    let has_own_variables =
        !is_switch && matches!(tool, Tool::Duckdns | Tool::Dynflare | Tool::Favonia | Tool::Oznu);
    if has_own_variables {
        own_variables::read(draft, variables, network);
    }

    let known = match tool {
        Tool::Ddns => ddns::read_variables(draft, variables),
        Tool::DdnsUpdater => ddns_updater::read_variables(draft, variables)?,
        Tool::Duckdns => duckdns::read_variables(draft, variables),
        Tool::Dynflare => dynflare::read_variables(draft, variables),
        Tool::Favonia | Tool::Timothymiller => cloudflare::read_variables(draft, variables),
        Tool::Oznu => oznu::read_variables(draft, variables),
        _ => {
            draft.report_settings_file(&variables.label("image"));
            &[]
        }
    };

    draft.report_network(network, start);
    draft.own_variables.extend(own_variables::names(variables));

    let remarks: &[KnownSettings] = if is_switch {
        &[switched::of_client(tool), switched::IMAGE, known]
    } else if has_own_variables {
        &[known, own_variables::KNOWN, COMMON_VARIABLES]
    } else {
        &[known, COMMON_VARIABLES]
    };
    draft.close_ledger(remarks, tool.name())
}

/// The value of `TZ` without the quotes that a list in a Compose file keeps. `None` if it has
/// characters that neither the name of a time zone nor a rule of POSIX can have.
fn time_zone(text: &str) -> Option<String> {
    let text = text.trim().trim_matches(['"', '\'']);
    let is_valid = text.chars().all(|c| c.is_ascii_alphanumeric() || "/_+-:,.<>".contains(c));
    is_valid.then(|| text.to_owned())
}

/// Reads a file in the format of a program.
fn read_settings(draft: &mut ImportDraft, tool: Tool, text: &str) -> Result<(), ImportError> {
    draft.tool = tool;
    draft.begin_input_section();
    let start = draft.client_start();

    let known = match tool {
        Tool::Curl => curl::read(draft, text),
        Tool::Ddclient => ddclient::read(draft, text),
        Tool::Ddns => ddns::read(draft, text),
        Tool::DdnsGo => ddns_go::read(draft, text),
        Tool::DdnsUpdater => ddns_updater::read(draft, text),
        Tool::Dness => dness::read(draft, text),
        Tool::Dynflare => dynflare::read(draft, text),
        Tool::Godns => godns::read(draft, text),
        Tool::Inadyn => inadyn::read(draft, text),
        Tool::Openwrt => openwrt::read(draft, text),
        Tool::Timothymiller => timothymiller::read(draft, text),
        Tool::Duckdns | Tool::Favonia | Tool::Oznu => {
            Err(ImportError::about_file(format!("{} only has variables", tool.name())))
        }
    }?;

    let network = draft.networks.get(&tool).copied().unwrap_or(ClientNetwork::Unknown);
    draft.report_network(network, start);

    let common = if tool == Tool::Dynflare { COMMON_VARIABLES } else { &[] };
    draft.close_ledger(&[known, common], tool.name())
}
