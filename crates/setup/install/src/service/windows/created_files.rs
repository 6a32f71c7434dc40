//! The list of the files that Dynflare has created next to the service's configuration, so that
//! `service uninstall --purge` deletes none of the user's own.

use dynflare_cli_common::output::Output;
use dynflare_cli_common::output_file::{WrittenFiles, paths_in};
use dynflare_cli_common::state_dirs::SERVICE_FILE_LIST;
use dynflare_config::{self as config, SERVICE_CONFIG, SERVICE_CONFIG_DIR};
use dynflare_net::files::atomic_file;
use dynflare_net::system::windows::service::HANDOVER_MARK;
use itertools::Itertools as _;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Adds the files that a command has written to the list.
pub(in crate::service) fn adopt(written: &WrittenFiles, output: &Output) {
    let backups = written.backups.iter().map(|(_, backup)| backup);
    // The path of a backup has another notation, so only its name is used.
    let names = written.new_files.iter().chain(backups).filter_map(|path| {
        let in_folder = Path::new(SERVICE_CONFIG_DIR).join(path.file_name()?);
        (in_folder.canonicalize().ok()? == path.canonicalize().ok()?).then_some(in_folder)
    });

    let mut files = listed();
    files.extend(names);
    let text = files.iter().map(|path| path.display()).join("\n");
    if let Err(error) = atomic_file::replace(Path::new(SERVICE_FILE_LIST), text.as_bytes()) {
        output
            .error(&format!("note: `service uninstall --purge` will keep the new files: {error}"));
    }
}

/// The existing files that Dynflare has created, with the list itself last. The web UI cannot
/// extend the list, so the secrets of a listed configuration count, too.
pub(super) fn existing() -> Vec<PathBuf> {
    let mut created = listed();
    let path = Path::new(SERVICE_CONFIG);
    if created.contains(path) {
        let text = config::read_config_text(path).unwrap_or_default();
        created.extend(config::secret_files(path, &text));
    }

    // The service may have changed the list, which must not lead to the mark or out of the folder.
    created.remove(Path::new(HANDOVER_MARK));
    let mut files =
        paths_in(SERVICE_CONFIG_DIR).filter(|path| created.contains(path)).collect_vec();
    if Path::new(SERVICE_FILE_LIST).exists() {
        files.push(SERVICE_FILE_LIST.into());
    }
    files
}

fn listed() -> BTreeSet<PathBuf> {
    fs::read_to_string(SERVICE_FILE_LIST).unwrap_or_default().lines().map(PathBuf::from).collect()
}
