//! Creates the configuration of a daemon that has none, for new containers: an empty one if the
//! page has a password, or with the setup in the browser.
//!
//! Both must be requested with a variable. A daemon that has run before does neither, because its
//! names may have been lost by accident. In a container, it opens the page, and stays unhealthy
//! until the user adds a name there. Elsewhere, it does not start.

use crate::init::Args;
use crate::init::choices::NOTHING_WRITTEN;
use dynflare_cli_common::exit::Exit;
use dynflare_cli_common::options::Invocation;
use dynflare_cli_common::output::Output;
use dynflare_cli_common::runtime::block_on;
use dynflare_config::{self as config, Environment, SETUP_LISTEN, default_config_paths};
use dynflare_edit::EditError;
use dynflare_edit::draft::{ConfigDraft, has_records_argument, has_records_variable};
use dynflare_engine::config_lock::ConfigLock;
use dynflare_engine::state_file;
use dynflare_install::generate::SelectedConfig;
use dynflare_messages::container;
use dynflare_net::files::atomic_file;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::PathBuf;

/// A configuration that must be created.
struct Request {
    /// The address for the setup in the browser. Without one, the configuration is empty.
    listen: Option<SocketAddr>,
    path: PathBuf,
}

/// Creates the configuration if that is requested and there is none. Returns the exit code if the
/// daemon cannot start.
pub fn prepare_first_start(
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Option<Exit> {
    let Request { listen, path } = match find_request(invocation, environment) {
        Ok(request) => request?,
        Err(error) => return Some(error.report(NOTHING_WRITTEN, output)),
    };

    if listen.is_none() {
        // This process becomes the daemon, so none runs yet.
        let saved =
            ConfigDraft::new(path, environment, &invocation.arguments).save(&ConfigLock::default());
        return saved.err().map(|error| error.report(NOTHING_WRITTEN, output));
    }

    let arguments = Args {
        browser: true,
        listen,
        generate: Some("none".to_owned()),
        starts_daemon: true,
        ..Args::default()
    };
    let mut invocation = invocation.clone();
    invocation.arguments.set_config(Some(path));
    let exit =
        block_on(output.format, crate::init::run(&arguments, &invocation, environment, output));
    (exit != Exit::Success).then_some(exit)
}

/// The configuration to create, if one is requested and necessary.
fn find_request(
    invocation: &Invocation,
    environment: &Environment,
) -> Result<Option<Request>, EditError> {
    let address = environment.get(SETUP_LISTEN);
    let has_password =
        config::PAGE_PASSWORD_VARIABLES.iter().any(|name| environment.get(name).is_some());
    if address.is_none() && !has_password {
        return Ok(None);
    }

    let has_records = has_records_variable(environment)
        || has_records_argument(&invocation.arguments)
        || config::client_variables(environment, &invocation.arguments).is_some();
    let selected = SelectedConfig::find(invocation, environment).map(|selected| selected.path);
    let paths =
        selected.clone().map_or_else(|| default_config_paths(environment), |path| vec![path]);
    // A file that cannot be accessed counts as existing.
    let is_missing = |path: &PathBuf| {
        path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound)
    };
    if has_records || !paths.iter().all(is_missing) {
        return Ok(None);
    }

    let fail = |cause: &str, hint| {
        Err(EditError::usage("cannot create a configuration", cause, Some(hint)))
    };

    let waits_on_page = container::current().is_some() && has_password && selected.is_none();
    let Some(path) = selected.or_else(|| config::path_for_daemon(environment)) else {
        return fail(
            "there is no directory for the configuration",
            "set DYNFLARE_CONFIG to the path of the new file",
        );
    };

    let (state_dir, _) = config::state_dir(environment, &invocation.arguments);
    if let Some(directory) = state_dir.value.filter(|directory| state_file::exists(directory)) {
        if waits_on_page {
            // The sandbox will not allow new directories. If this fails, the page reports it.
            if let Some(folder) = path.parent() {
                atomic_file::make_directory(folder).ok();
            }
            return Ok(None);
        }

        let cause = format!(
            "{} is missing, but Dynflare has already run with the state directory {}",
            path.display(),
            directory.display()
        );
        return fail(&cause, "restore the configuration, or create a new one with `dynflare init`");
    }

    match address.map(str::parse::<SocketAddr>).transpose() {
        Ok(listen) => Ok(Some(Request { listen, path })),
        Err(_) => fail(
            &format!("${SETUP_LISTEN} is not an address with a port"),
            "write it like 127.0.0.1:9154, or 0.0.0.0:9154 for all networks",
        ),
    }
}
