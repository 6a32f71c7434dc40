//! `dynflare page`: sets or removes the password of the web UI.

use crate::manage::credentials::read_file;
use crate::terminal::TerminalSession;
use dynflare_config::PageAddress;
use dynflare_edit::EditError;
use dynflare_edit::draft::{BackupPolicy, ConfigDraft};
use dynflare_edit::prepared::{PreparedEdit, TaskKind};
use dynflare_install::service;
use dynflare_messages::problem::ProblemLevel;
use dynflare_net::error::os_error_text;
use dynflare_net::interfaces::own_machine::link_address;
use dynflare_provider::registry::AccountField;
use dynflare_web_forms::password;
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use toml_edit::Value;

/// The options of `dynflare page`.
#[derive(clap::Args, Clone, Debug, Default, PartialEq, Eq)]
pub struct Args {
    /// File with the password; - for standard input [default: asks for it]
    #[arg(long, value_name = "FILE")]
    pub password_file: Option<PathBuf>,
    /// Port of the web UI, such as :8001, or an IP address and port [default: :9153, reachable from
    /// your local network]
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub listen: Option<PageAddress>,
    /// Remove the password, so that nobody can log in to the web UI
    #[arg(long, conflicts_with_all = ["password_file", "listen"])]
    pub off: bool,
}

pub(super) async fn prepare(
    draft: ConfigDraft,
    arguments: &Args,
    terminal: &TerminalSession<'_>,
) -> Result<PreparedEdit, EditError> {
    let mut edit = PreparedEdit::new(draft);
    let earlier_addresses = edit.draft.settings_without_secrets()?.page_addresses();
    if let Some(address) = arguments.listen {
        edit.draft.file.set(&["listen"], Value::from_iter([address.to_string()]));
    }
    if !arguments.off {
        service::check_page_is_possible(&edit.draft)?;
    }

    change_password(&mut edit, arguments, terminal).await?;
    let settings = edit.draft.settings_without_secrets()?;
    if arguments.off {
        if settings.has_full_page_address() {
            edit.note(format!("the web UI stays reachable, and {}", password::NO_LOGIN));
        }
        return Ok(edit);
    }

    if arguments.listen.is_some()
        && let Some(variable) = settings.listen_override()
    {
        edit.note(format!("the saved value of `--listen` only applies without {variable}"));
    }
    note_addresses(&mut edit)?;
    note_unusable_addresses(&mut edit, &settings.page_addresses(), &earlier_addresses);
    if let Some(note) = settings.open_routes_note() {
        edit.note(note);
    }
    Ok(edit)
}

/// Sets or removes the password. This works with a draft that cannot be loaded.
pub(super) async fn change_password(
    edit: &mut PreparedEdit,
    arguments: &Args,
    terminal: &TerminalSession<'_>,
) -> Result<(), EditError> {
    edit.kind = TaskKind::PagePassword;
    edit.draft.backups = BackupPolicy::Nothing;

    if let Some(name) = dynflare_config::PAGE_PASSWORD_VARIABLES
        .iter()
        .find(|name| terminal.environment.get(name).is_some())
    {
        let cause = &format!("the environment variable {name} sets it");
        let hint = Some("change or remove this variable");
        return Err(EditError::failed("cannot change the password", cause, hint));
    }
    if arguments.off {
        edit.draft.file.remove(&[password::KEY]);
        edit.summary = "removed the password for the web UI".into();
        return Ok(());
    }

    let text = if let Some(path) = &arguments.password_file {
        let field = AccountField::secret("the password", "the password of the web UI");
        let text = read_file(&field, path, terminal).await;
        text.map_err(|reason| EditError::in_argument("--password-file", &reason))?
    } else {
        // An existing password can have a file of its own.
        if edit.draft.file.get(&[password::KEY]).is_none() {
            edit.draft.check_can_save_secret()?;
        }
        ask_password("New password for the web UI (not shown): ", terminal).await?
    };

    edit.summary = "saved the password for the web UI".into();
    set_password(edit, &text)
}

/// Tries to listen on the new addresses of the page. The daemon may have the `earlier` ones.
fn note_unusable_addresses(
    edit: &mut PreparedEdit,
    addresses: &[SocketAddr],
    earlier: &[SocketAddr],
) {
    for address in addresses {
        let is_new_port = earlier.iter().all(|other| other.port() != address.port());
        if is_new_port && let Err(error) = TcpListener::bind(address) {
            let remedy =
                "if another program uses this port, choose a free one with `--listen :PORT`";
            edit.note(format!(
                "the web UI may not start, because {address} cannot be used ({}); {remedy}",
                os_error_text(&error)
            ));
        }
    }
}

/// Asks for a password twice. The answer can be empty.
pub(crate) async fn ask_password(
    question: &str,
    terminal: &TerminalSession<'_>,
) -> Result<String, EditError> {
    loop {
        let text = terminal.secret(question, "--password-file").await?;
        if text.is_empty() {
            return Ok(text);
        }
        match password::check_length(&text) {
            Err(error) => terminal.say(&error.text(ProblemLevel::Error)),
            Ok(())
                if terminal.secret("Repeat the password: ", "--password-file").await? == text =>
            {
                return Ok(text);
            }
            Ok(()) => terminal.say("the passwords do not match"),
        }
    }
}

/// Sets the password, and notes where the page is.
pub(crate) fn turn_on(edit: &mut PreparedEdit, text: &str) -> Result<(), EditError> {
    set_password(edit, text)?;
    note_addresses(edit)
}

fn set_password(edit: &mut PreparedEdit, text: &str) -> Result<(), EditError> {
    edit.draft.set_secret(&[password::KEY], "page-password", &password::hash(text)?);
    Ok(())
}

fn note_addresses(edit: &mut PreparedEdit) -> Result<(), EditError> {
    for address in edit.draft.settings_without_secrets()?.page_addresses() {
        edit.note(format!(
            "while Dynflare runs, the web UI is at http://{}/",
            link_address(address)
        ));
        if !address.ip().is_loopback() {
            edit.note(password::NO_ENCRYPTION);
        }
    }
    Ok(())
}
