//! The trigger for configuration files: all the ways in which a file can change.

use dynflare_daemon::trigger::{
    ReloadCause, RouterEventMode, Trigger, TriggerKind, TriggerWatchers, WatchTargets,
};
use dynflare_net::{Network, NetworkSettings};
use dynflare_testkit::folder::Folder;
use std::fs;
use std::os::unix::fs::{PermissionsExt as _, symlink};
use std::path::PathBuf;
use std::time::Duration;
use tokio::sync::mpsc;
use tokio::time::timeout;

/// A generous time limit for busy machines.
const PATIENCE: Duration = Duration::from_secs(20);

/// How long the tests wait to make sure that no event follows.
const QUIET: Duration = Duration::from_millis(200);

struct Watched {
    triggers: TriggerWatchers,
    noticed: mpsc::Receiver<Trigger>,
}

fn subjects(files: &[PathBuf]) -> WatchTargets {
    let network = Network::new(NetworkSettings::default());
    WatchTargets { network, files: files.to_vec(), router: RouterEventMode::Off }
}

impl Watched {
    async fn start(files: &[PathBuf]) -> Self {
        let (sender, noticed) = mpsc::channel(64);
        let watched = Self { triggers: TriggerWatchers::start(subjects(files), sender), noticed };
        let mut states = watched.triggers.states();
        let watching = states.wait_for(|states| states.get(&TriggerKind::Config) == Some(&Ok(())));
        timeout(PATIENCE, watching)
            .await
            .expect("the trigger becomes active")
            .expect("the triggers run");
        watched
    }

    /// The next event. Network changes of the test machine are ignored.
    async fn next(&mut self) -> Option<Trigger> {
        loop {
            match timeout(PATIENCE, self.noticed.recv()).await.expect("a trigger arrives in time") {
                Some(Trigger::Interfaces | Trigger::ClockSet) => {}
                other => return other,
            }
        }
    }

    async fn changed(&mut self, what: &str) {
        assert_eq!(self.next().await, Some(Trigger::Reload(ReloadCause::File)), "{what}");
        // One change may cause several events.
        while timeout(QUIET, self.noticed.recv()).await.is_ok() {}
    }

    async fn quiet(&mut self, what: &str) {
        let noticed = timeout(QUIET, self.noticed.recv()).await;
        assert!(!matches!(noticed, Ok(Some(Trigger::Reload(_)))), "{what}");
    }
}

#[dynflare_testkit::test]
async fn reports_a_file_that_is_written_replaced_deleted_or_gets_other_permissions() {
    let folder = Folder::new();
    let file = folder.file("dynflare.toml", "a");
    let secret = folder.file("token", "b");
    let mut watched = Watched::start(&[file.clone(), secret.clone()]).await;
    folder.file("dynflare.toml", "another");
    watched.changed("written in place").await;
    let new = folder.file(".dynflare.toml.swp", "a");
    watched.quiet("another file in the folder").await;
    fs::rename(&new, &file).expect("the file can be replaced");
    watched.changed("replaced by an editor").await;
    fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).expect("the test owns the file");
    watched.changed("other permissions").await;
    fs::remove_file(&file).expect("the file can be deleted");
    watched.changed("deleted").await;
    folder.file("dynflare.toml", "a");
    watched.changed("created again").await;
    folder.file("token", "other");
    watched.changed("a file with a secret").await;
}

#[dynflare_testkit::test]
async fn reports_an_updated_kubernetes_config_map() {
    let folder = Folder::new();
    for version in ["..1", "..2"] {
        fs::create_dir(folder.path().join(version)).expect("the directory can be created");
        folder.file(&format!("{version}/dynflare.toml"), version);
    }
    symlink("..1", folder.path().join("..data")).expect("a link");
    symlink("..data/dynflare.toml", folder.path().join("dynflare.toml")).expect("a link");
    let mut watched = Watched::start(&[folder.path().join("dynflare.toml")]).await;
    symlink("..2", folder.path().join("..data_tmp")).expect("a link");
    fs::rename(folder.path().join("..data_tmp"), folder.path().join("..data"))
        .expect("the file can be replaced");
    watched.changed("the link to another version").await;
    fs::remove_dir_all(folder.path().join("..1")).expect("the directory can be deleted");
    watched.quiet("the old version is not in use").await;
    // The directory of the new version is watched as well.
    folder.file("..2/dynflare.toml", "written in place");
    watched.changed("in the new folder").await;
}

#[dynflare_testkit::test]
async fn watches_a_directory_that_does_not_exist_yet() {
    let folder = Folder::new();
    let mut watched = Watched::start(&[folder.path().join("one/two/dynflare.toml")]).await;
    fs::create_dir_all(folder.path().join("one/two")).expect("the directory can be created");
    folder.file("one/two/dynflare.toml", "a");
    watched.changed("a file in new folders").await;
}

#[dynflare_testkit::test]
async fn watches_the_new_files_after_a_reload() {
    let folder = Folder::new();
    let (one, other) = (folder.file("one.toml", "a"), folder.file("other.toml", "a"));
    let mut watched = Watched::start(std::slice::from_ref(&one)).await;
    folder.file("other.toml", "b");
    watched.quiet("a file that is not watched").await;
    let mut states = watched.triggers.states();
    states.mark_unchanged();
    watched.triggers.reconfigure(subjects(&[one, other]));
    // The new watcher starts asynchronously, so the file is changed until an event arrives.
    let mut turn = 0;
    while timeout(QUIET, watched.noticed.recv()).await.is_err() {
        turn += 1;
        assert!(turn < 100, "no change of the other file was noticed");
        folder.file("other.toml", &"c".repeat(turn + 1));
    }
}

#[dynflare_testkit::test]
async fn reports_that_there_are_no_files_to_watch() {
    let (sender, _noticed) = mpsc::channel(1);
    let triggers = TriggerWatchers::start(subjects(&[]), sender);
    let mut states = triggers.states();
    let state = states.wait_for(|states| states.contains_key(&TriggerKind::Config));
    let state = timeout(PATIENCE, state)
        .await
        .expect("the state is reported in time")
        .expect("the triggers run");
    assert_eq!(
        state.get(&TriggerKind::Config),
        Some(&Err("there is no configuration file".to_owned()))
    );
}
