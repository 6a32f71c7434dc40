//! Gives the service access to its configuration and secrets again.
//!
//! If root replaces a file in `/etc/dynflare`, for example with an editor or `cp`, the new file
//! belongs to root, and the service may be unable to read it. Root's commands repair that.
//!
//! Which files are repaired depends on who can change the configuration:
//!
//! - Without the web UI, only root can. The service may read the secrets that it names.
//! - With the web UI, the service can, and could name any file. Root therefore keeps a list of the
//!   files that it has shared ([`access_list`]), and only repairs those.
//!
//! [`trust`] decides which files root may touch at all. [`restore`] handles files that come from a
//! backup of another machine.

mod access_list;
mod restore;
mod trust;

pub use access_list::SECRET_LIST;
pub use trust::files_of_server;

use crate::privileges::service_access::share;
use access_list::Access;
use dynflare_config::{self as config, Installation, SERVICE_CONFIG, ServiceUser};
use dynflare_net::files::file_versions::file_version;
use restore::EarlierUser;
use std::path::Path;

/// Corrects owners and permissions. The service reports the files that it still cannot use.
pub fn repair() {
    let Some(user) = Installation::current().service_user else { return };

    if config::is_handed_over() {
        repair_listed_files(user);
        restore::recover_managed_dir(user);
    } else {
        share_named_files(user);
    }
}

/// Without the web UI: lets the service read the configuration and the secrets that it names.
fn share_named_files(user: ServiceUser) {
    let path = Path::new(SERVICE_CONFIG);
    let text = config::read_config_text(path).unwrap_or_default();

    // If the web UI was turned on in the meantime, the service may have written this text.
    if config::is_handed_over() {
        return;
    }

    let mut files = config::secret_files(path, &text);
    files.insert(path.to_owned());
    share(user, files.iter().filter(|file| trust::safe_file(file).is_some()));
}

/// With the web UI: gives the service the access that root's list has for each file.
fn repair_listed_files(user: ServiceUser) {
    let earlier = EarlierUser::find(user);
    let config = Path::new(SERVICE_CONFIG);
    let listed_version = file_version(config);

    for (path, access) in access_list::update(user, earlier) {
        let Some(metadata) = trust::safe_file(&path) else { continue };

        // Root may be replacing the configuration right now, so the list may lack its new secrets.
        // The next repair only adds them if the configuration still belongs to root.
        let is_being_replaced =
            path == config && (metadata.len() == 0 || file_version(config) != listed_version);

        if access == Access::Write && !is_being_replaced {
            restore::give(user, &path, &metadata);
        } else {
            earlier.replace_group(user, &path, &metadata);
        }
        share(user, [&path]);
    }
}
