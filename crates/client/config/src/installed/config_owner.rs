//! Whether a configuration belongs to the service's user, and how root takes it back.
//!
//! A configuration can name programs, files and servers, so root must not load one that the service
//! may have written. Only the page lets the service write, and it leaves [`MANAGED_DIR`] behind.
//! Rights that root has granted by hand are root's decision.

use crate::installed::default_paths::{
    MANAGED_DIR, SERVICE_CONFIG, SERVICE_CONFIG_DIR, SERVICE_STATE_DIR,
};
use crate::installed::installation::{Installation, is_root};
use crate::installed::service_control::{ServiceControl, has_managed_dir, leads_through};
use crate::installed::service_user::ServiceUser;
use dynflare_net::files::atomic_file::read_at_most;
use dynflare_net::text::encoding::decode_text;
use std::fs::{self, File, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// How much of the service's configuration is read for a hint, in bytes.
const MAX_TEXT: u64 = 1024 * 1024;

/// Whether the service has got its configuration, here or on the machine that the files come from,
/// and root has not taken it back.
pub fn is_handed_over() -> bool {
    if !has_service_user() {
        return false;
    }

    // Root takes the files back with `chown -R root`, which keeps their group. A copy without
    // owners loses that, too.
    let is_taken_back = |managed: Metadata| managed.uid() == 0 && managed.gid() != 0;
    let can_change = |path: &str| ServiceControl::of(Path::new(path)) != ServiceControl::None;
    match fs::metadata(MANAGED_DIR) {
        Ok(managed) => {
            !is_taken_back(managed) || can_change(SERVICE_CONFIG) || can_change(MANAGED_DIR)
        }
        Err(_) => belongs_to_service(Path::new(SERVICE_CONFIG)),
    }
}

/// Whether this process is root, and the service may have written this configuration. The process
/// must then become the service's user before it loads the file.
pub fn is_forbidden_for_root(config: &Path) -> bool {
    if !is_root() || !has_service_user() {
        return false;
    }

    let is_in_config_dir = leads_through(config, SERVICE_CONFIG_DIR);
    let is_on_own_path = is_in_config_dir || leads_through(config, SERVICE_STATE_DIR);
    let can_be_changed = || ServiceControl::of(config) != ServiceControl::None;

    (is_service_file(config) && is_handed_over())
        || (is_in_config_dir && belongs_to_service(config))
        || (is_on_own_path && has_managed_dir() && can_be_changed())
        || is_copy_of_service_files(config)
}

/// How root takes the files back, if the service has them although its page is off.
pub fn needless_handover_steps() -> Option<String> {
    if !is_handed_over() {
        return None;
    }

    let text = service_config_text()?;
    let document = toml::de::DeTable::parse(&text).ok()?;
    let has_page = document.get_ref().contains_key("page_password");
    (!has_page).then(take_back_steps)
}

/// How root takes the files back from the service, as a hint.
pub fn take_back_steps() -> String {
    let config = Path::new(SERVICE_CONFIG);
    // The owner changes last, because a repair gives the files to the service again as long as it
    // can write them. With the slash, the commands also work if the directory is a link.
    let mut commands = vec![format!("`sudo chmod -R go-w {SERVICE_CONFIG_DIR}/`")];
    // With `-R`, they follow no link inside it.
    if config.is_symlink() {
        commands.push(format!("`sudo chmod go-w {SERVICE_CONFIG}`"));
        commands.push(format!("`sudo chown root {SERVICE_CONFIG}`"));
    }
    commands.push(format!("`sudo chown -R root {SERVICE_CONFIG_DIR}/`"));

    let mut checks = format!("read {SERVICE_CONFIG}");
    if is_managed_dir_used() {
        checks = format!("{checks}, check that {MANAGED_DIR} contains no links");
    } else if has_managed_dir() {
        commands.push(format!("`sudo rm -r {MANAGED_DIR}`"));
    }

    let commands = commands.join(", then ");
    format!(
        "to take the files back, stop the service if it runs, {checks}, run {commands}, and start \
         the service again"
    )
}

/// Whether the configuration names a file in [`MANAGED_DIR`], or a link next to it leads there.
fn is_managed_dir_used() -> bool {
    let entries = fs::read_dir(SERVICE_CONFIG_DIR).into_iter().flatten().flatten();
    let mut links = entries.map(|entry| entry.path()).filter(|path| path.is_symlink());
    service_config_text().is_none_or(|text| text.contains("managed/"))
        || links.any(|link| leads_through(&link, MANAGED_DIR))
}

fn service_config_text() -> Option<String> {
    let bytes = read_at_most(File::open(SERVICE_CONFIG).ok()?, MAX_TEXT).ok()?;
    Some(decode_text(&bytes))
}

/// Whether the service has a user of its own on this system.
fn has_service_user() -> bool {
    cfg!(target_os = "linux") && Installation::current().container().is_none()
}

/// The user is looked up now, because a daemon of root may have run since before it existed.
fn belongs_to_service(path: &Path) -> bool {
    ServiceUser::find(ServiceUser::NAME).is_some_and(|user| user.id != 0 && user.owns(path))
}

/// Whether a path leads to the configuration of the service under any name, or through the
/// directory for its files.
fn is_service_file(path: &Path) -> bool {
    let identity = |path: &Path| path.metadata().ok().map(|file| (file.dev(), file.ino()));
    let is_same_file =
        identity(path).is_some_and(|file| identity(Path::new(SERVICE_CONFIG)) == Some(file));
    is_same_file || leads_through(path, SERVICE_CONFIG) || leads_through(path, MANAGED_DIR)
}

/// Whether a configuration is in a backup that has kept the owners from a service with the page.
fn is_copy_of_service_files(config: &Path) -> bool {
    let managed = Path::new(MANAGED_DIR).file_name().unwrap_or_default();
    let has_managed = |path: &Path| {
        let directory = path.with_file_name(managed);
        directory.is_dir() && belongs_to_service(&directory)
    };
    belongs_to_service(config)
        && (has_managed(config) || config.canonicalize().is_ok_and(|real| has_managed(&real)))
}
