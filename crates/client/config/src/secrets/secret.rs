//! Reads secrets, and removes what was copied by mistake.
//!
//! A secret is written literally or as a reference: `file:PATH`, `env:NAME`,
//! `cmd:PROGRAM ARGUMENT …` (no shell) or `credential:NAME` (a systemd credential). It is only read
//! if an account needs it. Apart from characters that no header can contain, its format is not
//! checked: formats change, and a check would reject valid secrets.

use crate::installed::default_paths::{SERVICE_CONFIG_DIR, SERVICE_CREDENTIALS_DIR};
use crate::installed::installation::{Installation, is_root};
use crate::values::diagnostic::{ConfigNotice, Diagnostic};
use crate::values::environment::{Environment, MissingFile};
use crate::values::origin::{ConfigInput, ConfigLocation, ConfigText};
use crate::values::pasted;
use crate::values::relative_path::{beside_config, expand_home, relative_path_notice};
use crate::values::secret_detection::is_secret_instead_of_path;
use crate::values::value::{ConfigValue, LocatedValue};
use dynflare_messages::container;
use dynflare_messages::shell::{ADMINISTRATOR, chmod_command, quote_path};
use dynflare_net::debug_log::DebugEntry;
use dynflare_net::error::os_error_text;
use dynflare_net::files::atomic_file::read_at_most;
use dynflare_net::secret::Secret;
use dynflare_net::system::process_limits::{UNIT_INPUT_VARIABLE, check_may_start_program};
use dynflare_net::text::encoding::{UNREADABLE, decode_text};
use dynflare_provider::registry::FieldLines;
use itertools::Itertools;
use std::borrow::Cow;
use std::fs::File;
use std::io::{ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::time::{Duration, Instant};

/// The maximum size of a secret's file or of a command's output, in bytes.
const MAX_SIZE: u64 = 64 * 1024;

/// The timeout of a command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(10);

/// A secret or a reference to it, as written in the configuration.
#[derive(Clone, Debug)]
pub(crate) struct SecretReference {
    /// The secret or the reference.
    pub(crate) text: Secret,
    /// The format of the text.
    pub(crate) kind: SecretReferenceFormat,
    /// How many lines the secret can have.
    pub(crate) lines: FieldLines,
    /// Its location.
    pub(crate) location: ConfigLocation,
    /// Its name in messages, such as "the token".
    pub(crate) noun: Cow<'static, str>,
}

/// The format of a [`SecretReference`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SecretReferenceFormat {
    /// The secret itself, or a reference with `file:`, `env:`, `cmd:` or `credential:`.
    Value,
    /// Like [`SecretReferenceFormat::Value`], for a complete header, which may begin with `Bearer`.
    Header,
    /// The path of a file with the secret.
    Path,
}

/// The kind of a reference, such as `file`, and its target. `None` if the text is the secret
/// itself.
pub(crate) fn split_reference(text: &str) -> Option<(&str, &str)> {
    let (kind, target) = text.trim().split_once(':')?;
    let mut target = target.trim();
    // "Copy as path" in Explorer adds these quotes, which no path on Windows can contain.
    if cfg!(windows) && kind == "file" {
        target = target.trim_matches('"');
    }
    matches!(kind, "cmd" | "credential" | "env" | "file").then_some((kind, target))
}

/// Reads the secret that an argument refers to. A literal secret is an error, because every user of
/// the machine could see it.
pub fn secret_from_argument(
    argument: &'static str,
    text: &str,
    environment: &Environment,
) -> Result<(Secret, Vec<ConfigNotice>), Diagnostic> {
    let input = ConfigInput::Argument(argument.into());
    if split_reference(text).is_none() {
        let message = format!(
            "`{argument}` does not accept the secret itself, because every user on this machine \
             can see arguments"
        );
        let error = Diagnostic::error(message, &ConfigText::secret_location(input));
        return Err(
            error.with_hint(format!("use `{argument} file:PATH`, `env:NAME` or `credential:NAME`"))
        );
    }
    let location = ConfigLocation::of_text(input, text);
    SecretReference::new(text, location, "the key").read_with_notes(environment)
}

/// Reads a secret from the user's input, which may also be a reference. Returns notes about what
/// was removed from it. `from` is the name of the input in messages.
pub fn secret_from_prompt_answer(
    text: &Secret,
    (noun, from): (&'static str, &str),
    lines: FieldLines,
    environment: &Environment,
) -> Result<(Secret, Vec<ConfigNotice>), Diagnostic> {
    let location = ConfigText::secret_location(ConfigInput::Argument(from.into()));
    SecretReference::new(text.expose(), location, noun)
        .with_lines(lines)
        .read_with_notes(environment)
}

/// Reads a secret from the first of these variables that is set. With the suffix `_FILE`, a
/// variable contains the path of a file. Also returns the name of the variable.
pub fn secret_from_variables(
    names: &[impl AsRef<str>],
    noun: &'static str,
    lines: FieldLines,
    environment: &Environment,
) -> Option<Result<(Secret, String), Diagnostic>> {
    let mut diagnostics = Vec::new();
    let reference = SecretReference::from_variables(names, noun, environment, &mut diagnostics)?;
    if let Some(error) = diagnostics.into_iter().find(Diagnostic::is_error) {
        return Some(Err(error));
    }

    let variable = reference.location.origin().to_string();
    let result = reference.with_lines(lines).read_with_notes(environment);
    Some(result.map(|(secret, _)| (secret, variable)))
}

/// Replaces a secret that is not read. It is never sent.
pub(crate) const PLACEHOLDER: &str = "00000000000000000000000000000000";

impl SecretReference {
    /// A secret or a reference in the usual format.
    pub(crate) fn new(
        text: &str,
        location: ConfigLocation,
        noun: impl Into<Cow<'static, str>>,
    ) -> Self {
        Self {
            text: Secret::new(text),
            kind: SecretReferenceFormat::Value,
            lines: FieldLines::One,
            location,
            noun: noun.into(),
        }
    }

    /// The same reference for a secret that can have this many lines.
    pub(crate) fn with_lines(self, lines: FieldLines) -> Self {
        Self { lines, ..self }
    }

    /// Interprets the value of a key as a secret, without reading it.
    pub(crate) fn parse(value: &LocatedValue, noun: &'static str) -> Result<Self, Diagnostic> {
        let text = match &value.value {
            ConfigValue::Secret(text) => text.expose(),
            ConfigValue::Text(text) | ConfigValue::Untyped(text) => text,
            _ => return Err(value.error(format!("{noun} must be a string"))),
        };
        Ok(Self::new(text, value.location.clone(), noun))
    }

    /// Returns a credential from the first of its variables that is set. With the suffix `_FILE`, a
    /// variable contains the path of a file with the value.
    pub(crate) fn from_variables(
        names: &[impl AsRef<str>],
        noun: &str,
        environment: &Environment,
        diagnostics: &mut Vec<Diagnostic>,
    ) -> Option<Self> {
        let mut references = Self::all_from_variables(names, noun, environment).into_iter();
        let first = references.next()?;

        for other in references {
            let first_name = first.location.origin();
            let name = other.location.origin();
            if [first.kind, other.kind].contains(&SecretReferenceFormat::Path) {
                let error = Diagnostic::error(
                    format!("{first_name} and {name} both set {noun}"),
                    &other.location,
                );
                diagnostics.push(error.with_hint("set only one of them"));
            } else if first.text.expose() != other.text.expose() {
                diagnostics.push(ConfigNotice::new_note(
                    format!("{name} is ignored because {first_name} is set"),
                    None,
                ));
            }
        }
        Some(first)
    }

    /// The values of those variables that are set, each followed by its variant with `_FILE`.
    pub(crate) fn all_from_variables(
        names: &[impl AsRef<str>],
        noun: &str,
        environment: &Environment,
    ) -> Vec<Self> {
        let reference = |name: &str, text: &str, kind| {
            let location = ConfigLocation::of_secret_variable(name);
            Self { kind, ..Self::new(text, location, noun.to_owned()) }
        };

        let mut references = Vec::new();
        for name in names.iter().map(AsRef::as_ref) {
            if let Some(text) = environment.get(name) {
                references.push(reference(name, text, SecretReferenceFormat::Value));
            }
            let with_path = format!("{name}_FILE");
            if let Some(path) = environment.setting(&with_path) {
                references.push(reference(&with_path, path, SecretReferenceFormat::Path));
            }
        }
        references
    }

    /// Like [`split_reference`], for all formats.
    pub(crate) fn target(&self) -> Option<(&str, &str)> {
        let text = self.text.expose();
        if self.kind == SecretReferenceFormat::Path {
            return Some(("file", text.trim()));
        }

        // `docker run --env-file` keeps the quotes around a value.
        let unquoted = pasted::unquoted(text.trim()).filter(|_| self.location.is_variable());
        split_reference(unquoted.unwrap_or(text))
    }

    /// Reads what a text in an argument or a variable refers to. Also returns the reference without
    /// spaces.
    pub(crate) fn read_in_advance(
        text: &str,
        environment: &Environment,
    ) -> Option<(String, Result<Secret, Diagnostic>)> {
        let (kind, target) = split_reference(text)?;
        let location = ConfigText::secret_location(ConfigInput::Argument("the command".into()));
        let secret =
            Self::new(text, location, "the secret").read_text(environment, &mut Vec::new());
        Some((format!("{kind}:{target}"), secret))
    }

    fn read_with_notes(
        &self,
        environment: &Environment,
    ) -> Result<(Secret, Vec<ConfigNotice>), Diagnostic> {
        let mut notes = Vec::new();
        self.read(environment, &mut notes).map(|secret| (secret, notes))
    }

    /// Reads the secret, and removes what does not belong to it.
    pub(crate) fn read(
        &self,
        environment: &Environment,
        notes: &mut Vec<ConfigNotice>,
    ) -> Result<Secret, Diagnostic> {
        let text = self.read_text(environment, notes)?;
        self.clean(text.expose(), notes)
    }

    /// Reads the text to which this refers, without changes. It can have several lines.
    pub(crate) fn read_text(
        &self,
        environment: &Environment,
        notes: &mut Vec<ConfigNotice>,
    ) -> Result<Secret, Diagnostic> {
        let Some((kind, target)) = self.target() else { return Ok(self.text.clone()) };
        if target.is_empty() {
            return Err(self.error(&format!("nothing follows `{kind}:`")));
        }

        if let Some(errors) = &environment.missing_secret_files {
            errors.lock().extend(self.missing_file(environment));
            return Ok(Secret::new(PLACEHOLDER));
        }

        if self.location.file().is_none()
            && let Some(secrets) = &environment.secrets_of_root
            && let Some(secret) = secrets.get(&format!("{kind}:{target}"))
        {
            return secret.clone();
        }

        let path = match kind {
            "env" => return self.read_variable(target, environment),
            "cmd" => return self.read_command_output(target, environment, notes),
            "credential" => self.newest_credential(target, environment)?,
            _ => self.resolve(target, environment),
        };
        let path = passed_credential(&path, environment).unwrap_or(path);
        self.read_file(&path, environment, notes)
    }

    /// The file to which the configuration file refers, if it certainly does not exist.
    fn missing_file(&self, environment: &Environment) -> Option<MissingFile> {
        let Some(("file", target)) = self.target() else { return None };
        // With `sudo`, the home directory is not that of the user's cron job.
        let has_other_home = target.starts_with('~') && environment.get("SUDO_USER").is_some();
        if self.location.file().is_none() || has_other_home {
            return None;
        }

        let path = self.resolve(target, environment);
        if path.try_exists().unwrap_or(true) {
            return None;
        }
        let error = self.read_file(&path, environment, &mut Vec::new()).err()?;
        Some(MissingFile { path, error })
    }

    fn read_variable(&self, target: &str, environment: &Environment) -> Result<Secret, Diagnostic> {
        if let Some(text) = environment.get(target) {
            return Ok(Secret::new(text));
        }

        let hint = if environment.is_for_service() {
            "your own environment variables do not apply to the service's configuration; set it \
             for the service, or use `file:PATH`"
        } else {
            "set it wherever Dynflare is started (commands do not get the variables of a service), \
             or save the secret in a file and use `file:PATH`"
        };
        Err(self.error(&format!("the environment variable `{target}` is not set")).with_hint(hint))
    }

    fn read_command_output(
        &self,
        target: &str,
        environment: &Environment,
        notes: &mut Vec<ConfigNotice>,
    ) -> Result<Secret, Diagnostic> {
        let command_line = expand_home(target, environment).unwrap_or_else(|| target.to_owned());
        let program = Path::new(command_line.split_whitespace().next().unwrap_or_default());
        // A name without a slash is searched in `PATH`.
        if program.components().count() > 1 {
            notes.extend(relative_path_notice("cmd:", program, &self.location));
        }

        environment.started_programs.lock().insert(program.display().to_string());
        Ok(without_final_line_break(&self.run(&command_line, COMMAND_TIMEOUT)?))
    }

    fn error(&self, message: &str) -> Diagnostic {
        Diagnostic::error(format!("cannot read {}: {message}", self.noun), &self.location)
    }

    /// The file with a systemd credential: the one that systemd has passed, or the one next to the
    /// configuration. systemd only reads a file when the service starts, so the second one applies
    /// if it is newer.
    fn newest_credential(
        &self,
        name: &str,
        environment: &Environment,
    ) -> Result<PathBuf, Diagnostic> {
        if name.contains('/') || name == ".." {
            let message = format!("`{name}` is not a valid name of a systemd credential");
            return Err(self.error(&message));
        }

        let of_service = self.is_in_service_config().then_some(SERVICE_CREDENTIALS_DIR);
        let directory = environment.get("CREDENTIALS_DIRECTORY").or(of_service);
        let passed = directory.map(|directory| Path::new(directory).join(name));
        let beside = self.location.file().map(|config| config.with_file_name(name));

        // The daemon watches both.
        let existing = beside
            .iter()
            .chain(&passed)
            .filter(|path| path.try_exists().unwrap_or(true))
            .cloned()
            .collect_vec();
        for path in &existing {
            environment.opened_files.lock().note(path);
        }

        let modified =
            |path: &&PathBuf| File::open(path).and_then(|file| file.metadata()?.modified()).ok();
        let newest = existing.iter().rev().max_by_key(modified).cloned();
        newest.ok_or_else(|| {
            let other_way = beside.map_or("use `file:PATH`".to_owned(), |path| {
                format!("save it as `{}`", path.display())
            });
            let hint =
                format!("{other_way}, or add `LoadCredential={name}:PATH` to the systemd unit");
            self.error(&format!("systemd has not passed the credential `{name}`")).with_hint(hint)
        })
    }

    /// Resolves a path: `~/` is the home directory, and a relative path in the file is relative to
    /// the file's directory.
    pub(crate) fn resolve(&self, path: &str, environment: &Environment) -> PathBuf {
        beside_config(expand_home(path, environment).as_deref().unwrap_or(path), &self.location)
    }

    fn read_file(
        &self,
        path: &Path,
        environment: &Environment,
        notes: &mut Vec<ConfigNotice>,
    ) -> Result<Secret, Diagnostic> {
        environment.opened_files.lock().note(path);
        let path_text = path.display();

        let to_error = |error: std::io::Error| {
            let message = self.error(&format!("`{path_text}`: {}", os_error_text(&error)));
            match error.kind() {
                ErrorKind::NotFound => message
                    .with_hint(format!("save {} in this file, or correct the path", self.noun)),
                ErrorKind::PermissionDenied => {
                    message.with_hint(self.permission_hint(path, environment))
                }
                ErrorKind::IsADirectory if Installation::current().container().is_some() => {
                    message.with_hint(container::MISSING_FILE)
                }
                _ => message,
            }
        };

        let file = File::open(path)
            .map_err(|error| self.hidden_path_error(path).unwrap_or_else(|| to_error(error)))?;
        if is_readable_by_all(&file) {
            let message =
                format!("every user on this machine can read {} in `{path_text}`", self.noun);
            let notice = Diagnostic::note(message, &self.location).with_exposed_secret();
            notes.push(notice.with_hint(protect_hint(path)));
        }

        let bytes = read_at_most(file, MAX_SIZE + 1).map_err(to_error)?;
        if bytes.len() as u64 > MAX_SIZE {
            return Err(self.error(&format!("`{path_text}` is larger than 64 KiB")));
        }

        // Windows PowerShell writes UTF-16.
        let text = String::from_utf8(bytes).unwrap_or_else(|error| decode_text(error.as_bytes()));
        if text.contains(UNREADABLE) {
            let error = self.error(&format!("`{path_text}` is not valid UTF-8"));
            return Err(error.with_hint("save the file as UTF-8"));
        }
        if text.trim().is_empty() {
            let error = self.error(&format!("`{path_text}` is empty"));
            return Err(error.with_hint(format!("save {} in this file", self.noun)));
        }
        Ok(without_final_line_break(&text))
    }

    /// The error for a missing file whose name may be the secret itself, and is therefore not shown.
    fn hidden_path_error(&self, path: &Path) -> Option<Diagnostic> {
        let is_of_variable = self.kind == SecretReferenceFormat::Path;
        let is_bare_name = is_of_variable && path.components().nth(1).is_none();
        if path.exists() || !(is_bare_name || is_secret_instead_of_path(self.target()?.1)) {
            return None;
        }

        let hint = if is_of_variable {
            "write the path of the file, or set the variable without `_FILE` to the value itself"
        } else {
            "write the path of a file after `file:`, or the value itself without `file:`"
        };
        Some(self.error("there is no file with this name").with_hint(hint))
    }

    fn is_in_service_config(&self) -> bool {
        self.location.file().is_some_and(|path| Installation::current().is_service_config(path))
    }

    /// The hint if this process may not read the file with a secret.
    fn permission_hint(&self, path: &Path, environment: &Environment) -> String {
        #[cfg(windows)]
        if dynflare_net::system::windows::access::is_service_account() {
            return windows_service_hint(path);
        }

        let is_service = environment.is_for_service()
            || environment.get("USER") == Some("dynflare")
            || (environment.get("NOTIFY_SOCKET").is_some() && self.is_in_service_config());

        #[cfg(unix)]
        if is_service
            && self.is_in_service_config()
            && let Some(steps) = crate::needless_handover_steps()
        {
            return format!(
                "the user `dynflare` has been given the configuration although the web UI is off, \
                 so root shares no further file with it; {steps}"
            );
        }

        if let Some(container) = Installation::current().container() {
            container.file_hint(path)
        } else if is_root() {
            format!("let {ADMINISTRATOR} read the file")
        } else if !is_service {
            "run this command as the owner of the file, or with `sudo`".to_owned()
        } else if self.location.file().is_none() && environment.is_for_service() {
            "paste the secret, or name its file with `--token-file`".to_owned()
        } else if path.starts_with(SERVICE_CONFIG_DIR) {
            format!("let the service read it: {}", share_command(path))
        } else {
            format!("move it to {SERVICE_CONFIG_DIR}, where the service can read it")
        }
    }

    /// Runs a program without a shell, and returns its output.
    pub(crate) fn run(&self, command_line: &str, timeout: Duration) -> Result<String, Diagnostic> {
        let mut words = command_line.split_whitespace();
        let program = words.next().unwrap_or_default();
        let to_error = |reason: String| self.error(&format!("the command `{program}` {reason}"));
        check_may_start_program().map_err(|error| {
            let hint = if cfg!(windows) {
                "save the secret in a file, and use `file:PATH`"
            } else {
                "with systemd and D-Bus, `add`, `update` and `doctor` of the installed binary can \
                 start it; so can the web UI"
            };
            to_error(format!("cannot be started: {error}")).with_hint(hint)
        })?;

        let entry = DebugEntry::for_path("RUN", program);
        let started = Command::new(program)
            .args(words)
            .env_remove(UNIT_INPUT_VARIABLE)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::inherit())
            .spawn();
        let mut child = match started {
            Ok(child) => child,
            Err(error) => {
                let reason = format!("cannot be started: {}", os_error_text(&error));
                entry.finish(|| reason.clone());
                return Err(to_error(reason));
            }
        };

        let output = child.stdout.take().expect("invariant: standard output is a pipe");
        let (sender, receiver) = mpsc::channel();
        let reader = std::thread::spawn(move || {
            let mut text = String::new();
            let result = output.take(MAX_SIZE).read_to_string(&mut text);
            // After the timeout, the receiver no longer exists.
            let _ = sender.send(result.map(|_| text));
        });

        let start = Instant::now();
        let output = receiver.recv_timeout(timeout);
        if output.is_ok() {
            // Older kernels do not apply the sandbox to threads that exist when it starts.
            reader.join().ok();
        }
        let status = loop {
            // A program can close its output and continue to run.
            match child.try_wait() {
                Ok(None) if output.is_ok() && start.elapsed() < timeout => {
                    std::thread::sleep(Duration::from_millis(1));
                }
                status => break status,
            }
        };
        if !matches!(status, Ok(Some(_))) {
            // This only fails if the program has just ended by itself.
            let _ = child.kill().and_then(|()| child.wait());
        }

        let status = status.map_err(|error| {
            to_error(format!("has an unknown exit status: {}", os_error_text(&error)))
        })?;
        let (Ok(output), Some(status)) = (output, status) else {
            let hint = "use a program that prints the secret and ends";
            let message = format!("did not end within {} s and was stopped", timeout.as_secs_f32());
            return Err(to_error(message).with_hint(hint));
        };
        entry.finish(|| status.to_string());

        let text = output.map_err(|_| to_error("did not print valid UTF-8".to_owned()))?;
        if status.success() { Ok(text) } else { Err(to_error(format!("failed ({status})"))) }
    }

    /// Removes what was copied by mistake: spaces, line breaks, invisible characters, quotes,
    /// `Bearer `.
    fn clean(&self, text: &str, notes: &mut Vec<ConfigNotice>) -> Result<Secret, Diagnostic> {
        let visible = pasted::without_invisible(text);
        let (clean, mut removed) = strip_decoration(&visible, self.kind);
        if visible != text {
            let is_mark = text.strip_prefix('\u{feff}') == Some(&visible);
            removed.insert(0, if is_mark { "a byte order mark" } else { "invisible characters" });
        }

        if clean.is_empty() {
            return Err(Diagnostic::error(format!("{} is empty", self.noun), &self.location));
        }
        if let Some(description) = describe_control_character(clean, self.lines) {
            let message = format!("{} contains {description}", self.noun);
            return Err(Diagnostic::error(message, &self.location));
        }
        if self.target().is_none() && split_reference(clean).is_some() {
            let message = format!("cannot read {}, because its location is in quotes", self.noun);
            let hint =
                "write only `file:PATH`, `env:NAME` or the like, with nothing before or after it";
            return Err(Diagnostic::error(message, &self.location).with_hint(hint));
        }
        if let Some((description, hint)) = describe_wrong_text(clean) {
            let message = format!("this is {description}, not {}", self.noun);
            let hint = match self.target() {
                Some(("file" | "credential", file)) => {
                    format!("edit the file `{file}`, so that it only contains {} itself", self.noun)
                }
                Some(("env", variable)) => format!("set `{variable}` to {} itself", self.noun),
                _ => hint.to_owned(),
            };
            return Err(Diagnostic::error(message, &self.location).with_hint(hint));
        }

        if !removed.is_empty() {
            let message = format!("removed {} from {}", removed.join(" and "), self.noun);
            notes.push(Diagnostic::note(message, &self.location));
        }
        // A password may really contain it.
        if let Some(character) = pasted::describe_lookalike(clean) {
            let notice =
                Diagnostic::note(format!("{} contains {character}", self.noun), &self.location);
            notes.push(
                notice.with_hint("if it is rejected, copy it again from where it was created"),
            );
        }
        Ok(Secret::new(clean))
    }
}

/// The name under which `service install` lets systemd pass a file. It depends on the whole path
/// (FNV-1a), because other secrets can have the same file name.
pub fn credential_name(path: &Path) -> String {
    let normal: PathBuf = path.components().collect();
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
    format!(
        "file-{:016x}",
        normal.as_os_str().as_encoded_bytes().iter().fold(0xcbf2_9ce4_8422_2325, step)
    )
}

/// The systemd credential for this file, if the service itself cannot read the file. So a
/// configuration with `file:PATH` also works for a service with its own user. Users and earlier
/// versions name it like the file.
pub(crate) fn passed_credential(path: &Path, environment: &Environment) -> Option<PathBuf> {
    let directory = Path::new(environment.get("CREDENTIALS_DIRECTORY")?);
    let is_denied =
        File::open(path).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
    if !is_denied {
        return None;
    }

    [directory.join(credential_name(path)), directory.join(path.file_name()?)]
        .into_iter()
        .find(|copy| copy.exists())
}

/// How to hide a file from other users, but not from the service.
pub(crate) fn protect_hint(path: &Path) -> String {
    if let Some(container) = Installation::current().container() {
        return container.protect_hint(path);
    }
    #[cfg(unix)]
    if path.starts_with(SERVICE_CONFIG_DIR) && Installation::current().service_user.is_some() {
        return format!("run {}", share_command(path));
    }
    #[cfg(windows)]
    if path.starts_with(SERVICE_CONFIG_DIR)
        && dynflare_net::system::windows::service::is_installed()
    {
        return "run `sudo dynflare service install`".to_owned();
    }
    format!("run {}", chmod_command("600", path))
}

/// The hint if the service on Windows may not read a secret. A moved file keeps its access list
/// until `service install` resets it.
#[cfg(any(windows, test))]
fn windows_service_hint(path: &Path) -> String {
    let reset = "run `sudo dynflare service install`, which lets the service read it";
    if path.starts_with(SERVICE_CONFIG_DIR) {
        return reset.to_owned();
    }
    format!(
        "move the file to {SERVICE_CONFIG_DIR}, correct its path in the configuration, and {reset}"
    )
}

fn share_command(path: &Path) -> String {
    // With the page, the service owns its secrets.
    #[cfg(unix)]
    if crate::is_handed_over() {
        let path = quote_path(path);
        return format!("`sudo chown dynflare {path}` and `sudo chmod 600 {path}`");
    }
    format!("`sudo chgrp dynflare {}` and {}", quote_path(path), chmod_command("640", path))
}

/// Removes the line break at the end of a file, which needs no note.
fn without_final_line_break(text: &str) -> Secret {
    let without_crlf = text.strip_suffix("\r\n").filter(|_| cfg!(windows));
    Secret::new(without_crlf.or_else(|| text.strip_suffix('\n')).unwrap_or(text))
}

/// Returns the clean text, and what was removed.
fn strip_decoration(text: &str, kind: SecretReferenceFormat) -> (&str, Vec<&'static str>) {
    let mut removed = Vec::new();
    let mut clean = text;
    loop {
        let previous = clean;
        if clean.trim() != clean {
            removed.push(if clean.trim_matches(' ') == clean.trim() {
                "spaces"
            } else {
                "line breaks"
            });
            clean = clean.trim();
        }
        if let Some(unquoted) = pasted::unquoted(clean) {
            removed.push("quotes");
            clean = unquoted;
        }
        if let Some((word, remaining)) = clean.split_once(' ')
            && kind != SecretReferenceFormat::Header
            && word.eq_ignore_ascii_case("bearer")
        {
            removed.push("`Bearer`");
            clean = remaining;
        }
        if clean == previous {
            return (clean, removed.into_iter().unique().collect());
        }
    }
}

/// Describes the control characters of a text, if a secret with these lines cannot contain them.
fn describe_control_character(text: &str, lines: FieldLines) -> Option<&'static str> {
    let mut controls = text.chars().filter(|character| character.is_control());
    match lines {
        FieldLines::One => controls.next().map(|_| "a line break or another control character"),
        FieldLines::Several => {
            controls.find(|character| !character.is_whitespace()).map(|_| "a control character")
        }
    }
}

/// Describes a text that names a secret instead of being one, with a hint: a variable of a shell,
/// or a line of another program's file. A password can look similar, such as `Monkey=123`, so only
/// the usual names of credentials count.
fn describe_wrong_text(text: &str) -> Option<(&'static str, &'static str)> {
    let variable = text
        .strip_prefix('$')
        .map(|name| name.strip_prefix('{').and_then(|name| name.strip_suffix('}')).unwrap_or(name));
    if variable.is_some_and(is_credential_name) {
        return Some(("a variable", "write `env:NAME` to use the value of a variable"));
    }

    let (name, value) = text.split_once('=')?;
    (is_credential_name(name.trim_end()) && !value.is_empty() && !value.starts_with('='))
        .then_some(("a line `NAME = VALUE`", "keep only the value after the `=`"))
}

/// Whether a text is the name of a variable or setting with a credential, such as
/// `CLOUDFLARE_API_TOKEN` or `dns_cloudflare_api_token`.
fn is_credential_name(text: &str) -> bool {
    let has_case = |is_case: fn(&char) -> bool| {
        text.chars().all(|c| is_case(&c) || c.is_ascii_digit() || c == '_')
    };
    let last_word = text.rsplit_once('_').map(|(_, word)| word.to_ascii_lowercase());
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && (has_case(char::is_ascii_lowercase) || has_case(char::is_ascii_uppercase))
        && last_word
            .is_some_and(|word| ["key", "password", "secret", "token"].contains(&word.as_str()))
}

/// Whether every user of this machine can read a file.
#[cfg(unix)]
pub fn is_readable_by_all(file: &File) -> bool {
    use std::os::unix::fs::MetadataExt;
    file.metadata().is_ok_and(|metadata| metadata.is_file() && metadata.mode() & 0o004 != 0)
}

/// Whether the access list of a file lets every user of this machine read it.
#[cfg(windows)]
pub fn is_readable_by_all(file: &File) -> bool {
    use dynflare_net::system::windows::access::{FileAccess, FileAudience};
    file.metadata().is_ok_and(|metadata| metadata.is_file())
        && FileAccess::of(file).is_ok_and(|access| access.readers == FileAudience::Everyone)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_service_asks_to_move_a_secret_only_from_outside_of_its_folder() {
        let in_profile = windows_service_hint(Path::new(r"C:\Users\ada\token"));
        assert!(in_profile.starts_with(&format!("move the file to {SERVICE_CONFIG_DIR}, ")));

        let in_folder = windows_service_hint(&Path::new(SERVICE_CONFIG_DIR).join("token"));
        assert!(in_folder.starts_with("run `sudo dynflare service install`"), "{in_folder}");
    }
}
