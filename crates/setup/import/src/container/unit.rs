//! Reads units of systemd: services (systemd.exec(5)), and the containers of Podman's Quadlet
//! (podman-systemd.unit(5)).

use crate::container::{Container, known_variables, run};
use crate::draft::ImportDraft;
use crate::env::EnvFileSyntax;
use crate::error::{ImportError, check_readable};
use crate::place::ImportPlace;
use crate::shell::{ShellWord, quoted_words};
use crate::substitution::{KnownVariables, escaped};
use crate::text::split_pair;
use crate::tree::NamedScalar;
use itertools::Itertools as _;
use std::path::Path;
use std::rc::Rc;

/// The settings of systemd that can change the variables or the network of a service.
const UNSUPPORTED: &[&str] = &[
    "BindNetworkInterface",
    "JoinsNamespaceOf",
    "NetworkNamespacePath",
    "PassEnvironment",
    "RestrictNetworkInterfaces",
    "UnsetEnvironment",
];

/// Reads the current file, which begins at `start`.
pub(super) fn read(
    draft: &mut ImportDraft,
    text: &str,
    start: ImportPlace,
) -> Result<Vec<Container>, ImportError> {
    let path = draft.files.list[draft.file].path.clone();
    if draft.files.exists(Path::new(&format!("{}.d", path.display()))) {
        let reason = "the files in this unit's `.d` folder are not read; import the output of \
                      `systemctl cat` instead";
        draft.report_lost(&NamedScalar::new("drop-in", start, ""), reason);
    }

    let mut service = Container { is_native: true, ..Container::default() };
    let mut commands = Vec::new();
    let mut quadlet_settings = Vec::new();
    for (section, mut setting) in settings(text, start)? {
        setting.text = with_specifiers(&setting.text, &path);
        match (section, setting.key.as_str()) {
            ("Container", _) => quadlet_settings.push(setting),
            ("Service", "ExecStart") if setting.text.is_empty() => commands.clear(),
            ("Service", "ExecStart") => commands.push(setting),
            ("Service", "Environment" | "EnvironmentFile") => {
                add_setting(&mut service, &setting.with_text(&escaped(&setting.text)))?;
            }
            (_, key) if UNSUPPORTED.contains(&key) => {
                draft.report_lost(&setting, "this setting is not supported");
            }
            ("Unit" | "Install" | "Quadlet" | "Service", _) => {
                let label = NamedScalar::new("unit", setting.place, "");
                let reason = "this line only affects how systemd runs the program";
                draft.report_needless(&label, reason);
            }
            _ => draft.report_lost(&setting, "it is not in a section of a service or a container"),
        }
    }

    let has_run_command = commands.iter().any(|command| run::is_script(&command.text));
    if quadlet_settings.is_empty() && !has_run_command {
        set_program(&mut service, &commands, start);
        return Ok(vec![service]);
    }

    // systemd replaces the variables of the service in the command that starts the container.
    let environment = service.read_environment(draft)?;
    let known = Rc::new(known_variables(&environment));
    draft.report_all(service.remarks);

    let mut containers = Vec::new();
    for command in &commands {
        let variables = KnownVariables::within(&known);
        containers.extend(run::read(draft, &command.text, command.place, variables));
    }
    if !quadlet_settings.is_empty() {
        containers.push(quadlet_container(&quadlet_settings, start, known)?);
    }
    Ok(containers)
}

/// Uses the program that systemd runs itself as the image of the service.
fn set_program(service: &mut Container, commands: &[NamedScalar], start: ImportPlace) {
    service.image = NamedScalar::new("ExecStart", start, "");
    for command in commands {
        let (program, arguments) = split_pair(&command.text, ' ');
        service.image = command.with_text(program);
        service.set(NamedScalar::new("command", command.place, arguments));
    }
}

/// The container that the settings in `[Container]` define.
fn quadlet_container(
    settings: &[NamedScalar],
    start: ImportPlace,
    known: Rc<KnownVariables>,
) -> Result<Container, ImportError> {
    let image = NamedScalar::new("Image", start, "");
    let mut container = Container { image, known, ..Container::default() };
    for setting in settings {
        add_setting(&mut container, &setting.with_text(&escape_bare_dollars(&setting.text)))?;
    }
    Ok(container)
}

/// Escapes each `$` that is not part of `${` or `$$`. Inside a word, only `${NAME}` is a variable.
fn escape_bare_dollars(text: &str) -> String {
    text.split("$$").map(|part| escaped(part).replace("$${", "${")).join("$$")
}

/// Adds a setting of a service or a container. An empty value resets a list.
fn add_setting(container: &mut Container, setting: &NamedScalar) -> Result<(), ImportError> {
    let known = Rc::clone(&container.known);
    match (setting.key.as_str(), setting.text.is_empty()) {
        ("Environment", true) => container.environment.clear(),
        ("EnvironmentFile", true) => container.env_files.clear(),
        ("Environment", false) => {
            for word in expanded_words(setting, &known)? {
                container.add_variable(&setting.with_text(&word.text));
            }
        }
        ("EnvironmentFile", false) if container.is_native => {
            let path = setting.with_text(setting.text.trim_start_matches('-'));
            container.add_required_env_file(path, EnvFileSyntax::Systemd);
        }
        ("PodmanArgs", _) => run::add_arguments(container, &expanded_words(setting, &known)?),
        _ => container.set(setting.with_text(&known.expand(setting.text.trim_matches('"')))),
    }
    Ok(())
}

fn expanded_words(
    setting: &NamedScalar,
    known: &KnownVariables,
) -> Result<Vec<ShellWord>, ImportError> {
    let Some(words) = quoted_words(&setting.text, true) else {
        return Err(ImportError::at(setting.place, "a closing quote is missing"));
    };
    let expand = |word: &String| ShellWord { text: known.expand(word), place: setting.place };
    Ok(words.iter().map(expand).collect())
}

/// The settings of a unit with their sections. A backslash continues a line, even across comments
/// (systemd.syntax(7)).
fn settings(text: &str, start: ImportPlace) -> Result<Vec<(&str, NamedScalar)>, ImportError> {
    let mut lines = text
        .lines()
        .map(str::trim)
        .zip(start.onwards())
        .filter(|(text, _)| !text.starts_with(['#', ';']));

    let mut section = "";
    let mut settings = Vec::new();
    while let Some((text, place)) = lines.next() {
        if let Some(name) = text.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            section = name;
        } else if let Some((key, value)) = text.split_once('=') {
            let mut value = value.to_owned();
            while value.ends_with('\\') {
                value.pop();
                value.extend([" ", lines.next().map_or("", |(text, _)| text)]);
            }
            check_readable(&value, place)?;
            settings.push((section, NamedScalar::new(key.trim(), place, value.trim())));
        } else if !text.is_empty() {
            return Err(ImportError::at(place, "expected NAME=value or a section"));
        }
    }
    Ok(settings)
}

/// Replaces the specifiers that follow from the path of the unit (systemd.unit(5)).
fn with_specifiers(text: &str, path: &Path) -> String {
    let name = path.file_stem().unwrap_or_default().to_string_lossy();
    let path = path.to_string_lossy();
    let home = path.split_once("/.config/").map_or("%h", |(home, _)| home);
    text.split("%%").map(|part| part.replace("%N", &name).replace("%h", home)).join("%")
}
