//! The setup in the browser before the first start of a daemon, for new containers.
//!
//! It must be requested with a variable. A daemon that has run before never starts it: if its configuration is
//! missing, the user has to restore it.

use super::{Args, NOTHING_WRITTEN};
use dynflare_command::exit::Exit;
use dynflare_command::options::Invocation;
use dynflare_command::output::Output;
use dynflare_command::runtime::block_on;
use dynflare_config::{self as config, Environment, SETUP_LISTEN, default_config_paths};
use dynflare_engine::state_file;
use dynflare_report::human::error_text;
use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};

/// Runs the setup if it is requested and there is no configuration. Returns the exit code if the daemon cannot start.
pub fn set_up_if_requested(
    invocation: &Invocation,
    environment: &Environment,
    output: &Output,
) -> Option<Exit> {
    let (listen, path) = match find_request(invocation, environment) {
        Ok(request) => request?,
        Err(text) => return Some(output.fail(&text, Exit::Usage)),
    };
    let arguments = Args {
        browser: true,
        listen: Some(listen),
        generate: Some("none".to_owned()),
        starts_daemon: true,
        ..Args::default()
    };
    let mut invocation = invocation.clone();
    invocation.arguments.set_config(Some(path));
    let exit = block_on(output.format, super::run(&arguments, &invocation, environment, output));
    (exit != Exit::Success).then_some(exit)
}

/// The address for the form and the path of the new configuration, if the setup is requested and necessary.
fn find_request(
    invocation: &Invocation,
    environment: &Environment,
) -> Result<Option<(SocketAddr, PathBuf)>, String> {
    let Some(address) = environment.get(SETUP_LISTEN) else { return Ok(None) };
    let has_records = ["RECORDS", "DYNFLARE_RECORDS"].iter().any(|name| environment.get(name).is_some())
        || invocation.arguments.values().any(|(key, _)| key == "records");
    let given = invocation.arguments.file().or_else(|| environment.get("DYNFLARE_CONFIG").map(Path::new));
    let paths = given.map_or_else(|| default_config_paths(environment), |path| vec![path.to_owned()]);
    // A file that cannot be accessed exists.
    let is_missing =
        |path: &PathBuf| path.symlink_metadata().is_err_and(|error| error.kind() == ErrorKind::NotFound);
    if has_records || !paths.iter().all(is_missing) {
        return Ok(None);
    }
    let fail = |cause: &str, hint: &str| {
        Err(error_text("cannot start the setup in the browser", cause, Some(hint), NOTHING_WRITTEN))
    };
    let Some(path) = paths.into_iter().next() else {
        return fail(
            "there is no directory for the configuration",
            "set DYNFLARE_CONFIG to the path of the new file",
        );
    };
    let (state_dir, _) = config::state_dir(environment, &invocation.arguments);
    if let Some(directory) = state_dir.value.filter(|directory| state_file::exists(directory)) {
        let cause = format!(
            "{} is missing, but Dynflare has already run with the state in {}",
            path.display(),
            directory.display()
        );
        return fail(&cause, "restore the configuration, or create a new one with `dynflare init`");
    }
    match address.parse::<SocketAddr>() {
        Ok(address) => Ok(Some((address, path))),
        Err(_) => fail(
            &format!("${SETUP_LISTEN} is not an address with a port"),
            "write it like 127.0.0.1:9154, or 0.0.0.0:9154 for all networks",
        ),
    }
}
