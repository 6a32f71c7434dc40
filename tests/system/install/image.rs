//! Runs the small static program for routers, and the container image with it, as a user would.

use crate::install::root;
use dynflare_testkit::cargo::{build_command, cargo};
use dynflare_testkit::cloudflare::{FakeCloudflare, FakePermissions, FakeZone};
use dynflare_testkit::container::Image;
use dynflare_testkit::echo::{EchoAnswer, FakeEcho};
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::{TestCommand, TestOutput};
use dynflare_testkit::http_server::TestHttpServer;
use dynflare_testkit::requirements::{installed, privileged};
use std::fs;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// A token with all permissions.
const TOKEN: &str = "cfut_loopbackTokenOfTheTests0123456789abcdefghijklmno";

/// A user ID that exists neither on the machine nor in the image.
const USER: u32 = 48_123;

/// The program without optional features and without shared libraries. It is built once for all
/// tests, and not optimized, because they only check that it works.
pub(super) fn program() -> &'static Path {
    static BUILT: OnceLock<PathBuf> = OnceLock::new();
    BUILT.get_or_init(build)
}

fn build() -> PathBuf {
    let target =
        Path::new(env!("CARGO_TARGET_TMPDIR")).parent().expect("it is in the target folder");
    let script = root().join("tests/system/install/small-program.sh");
    TestOutput::of(build_command(&script, root()).arg(target)).exits(0);
    target.join("tmp/small/debug/dynflare")
}

/// The image in a separate store. It is built once for all tests.
fn image() -> Option<Image> {
    static PACKED: OnceLock<PathBuf> = OnceLock::new();
    if !privileged() || !installed(&["buildah", "podman", "readelf", "strip"]) {
        return None;
    }

    let archive = PACKED.get_or_init(packed);
    Image::load(archive, concat!("dynflare:", env!("CARGO_PKG_VERSION")))
}

#[expect(clippy::print_stderr, reason = "the size of the image is useful in the test's output")]
fn packed() -> PathBuf {
    // The archive is used until the process ends, so it cannot be in a `Folder`.
    let place = Path::new(env!("CARGO_TARGET_TMPDIR")).join("image");
    let _gone = fs::remove_dir_all(&place);
    fs::create_dir_all(&place).expect("the target folder can be written");

    let ran = TestOutput::of(
        cargo(root())
            .args(["run", "--quiet", "--package", "xtask", "--", "package", "image"])
            .args([program(), &place]),
    )
    .exits(0);
    let size = ran.stderr;
    assert!(size.contains(" octets, ") && size.contains(" compressed"), "{size}");
    eprintln!("of a program that is not optimized: {}", size.trim());
    PathBuf::from(ran.stdout.trim())
}

#[test]
fn the_small_program_names_the_feature_that_a_command_or_setting_needs() {
    let Some(_image) = image() else { return };
    let folder = Folder::new();
    let config = folder.path().join("dynflare.toml");
    fs::write(&config, "version = 1\n[serve]\nlisten = \"127.0.0.1:8080\"\n")
        .expect("the file can be written");
    let run = |words: &[&str]| {
        let ran = TestCommand::new(program()).args(words).run_blocking();
        (ran.code, ran.stderr)
    };
    for (command, feature) in
        [("serve", "serve"), ("demo", "serve"), ("init", "setup"), ("doctor", "setup")]
    {
        let (code, error) = run(&[command]);
        assert_eq!(code, 2, "{command}: {error}");
        assert!(error.contains(&format!("built without `{command}`")), "{error}");
        assert!(error.contains(&format!("the feature `{feature}`")), "{error}");
    }
    let (code, error) = run(&["check", "--config", &config.to_string_lossy()]);
    assert_eq!(code, 2, "{error}");
    assert!(
        error.contains("`serve`") && error.contains("use a build with the feature `serve`"),
        "{error}"
    );
}

/// The servers that the program uses: a Cloudflare with one zone, and three sources with the same
/// address.
struct ImageServers {
    cloudflare: FakeCloudflare,
    /// Options that mount the configuration and the token at the paths that the program reads.
    mounts: [String; 2],
    _servers: (TestHttpServer, Vec<FakeEcho>),
    _folder: Folder,
}

impl ImageServers {
    async fn new() -> Self {
        let cloudflare = FakeCloudflare::new();
        cloudflare.add_token(TOKEN, FakePermissions::all());
        cloudflare.add_zone(FakeZone::new("example.org"));
        let api = TestHttpServer::http(cloudflare.handler()).await;
        let mut sources = Vec::new();
        for _ in 0..3 {
            sources.push(FakeEcho::http(EchoAnswer::Text("203.0.113.7\n".to_owned())).await);
        }
        let folder = Folder::new();
        let config = folder.file("dynflare.toml", &configuration(&api, &sources));
        let token = folder.file("token", TOKEN);
        fs::set_permissions(&token, fs::Permissions::from_mode(0o400))
            .expect("the test owns the file");
        chown(&token, Some(USER), Some(USER)).expect("tests with containers run as root");
        let mounts = [
            format!("--volume={}:/etc/dynflare/dynflare.toml:ro", config.display()),
            format!("--volume={}:/run/secrets/token:ro", token.display()),
        ];
        Self { cloudflare, mounts, _servers: (api, sources), _folder: folder }
    }
}

fn configuration(api: &TestHttpServer, sources: &[FakeEcho]) -> String {
    let tables: Vec<String> = ["one", "two", "three"]
        .iter()
        .zip(sources)
        // Uses a host name, because the image contains no library for name resolution.
        .map(|(name, echo)| {
            format!(
                "[sources.{name}]\noperator = \"{name}\"\nspec = \"url:{}\"\n",
                echo.base().replace("127.0.0.1", "localhost")
            )
        })
        .collect();
    format!(
        "version = 1\n\
         records = [\"cloudflare:example.org:A:home\"]\n\
         pool = [\"one\", \"two\", \"three\"]\n\
         panel = 3\n\
         allow = [\"203.0.113.0/24\"]\n\
         confirm = false\n\
         router_events = \"off\"\n\
         [providers.cloudflare]\n\
         base_url = \"{}/client/v4\"\n\
         token = \"file:/run/secrets/token\"\n\
         {}",
        api.base(),
        tables.concat()
    )
}

#[dynflare_testkit::test(multi_thread)]
async fn the_image_runs_a_round_read_only_and_as_any_user() {
    let Some(image) = image() else { return };
    let world = ImageServers::new().await;
    // The state directory is read-only in the first run and writable in the second.
    let mut messages = Vec::new();
    let image = Arc::new(image);
    for volume in ["--image-volume=ignore", "--image-volume=tmpfs"] {
        let (image, mounts) = (Arc::clone(&image), world.mounts.clone());
        let run = move || image.run(USER, &[&mounts[0], &mounts[1], volume], &["update"]);
        let ran = tokio::task::spawn_blocking(run).await.expect("podman runs");
        assert_eq!(ran.code, 0, "{volume}: {}\n{}", ran.stdout, ran.stderr);
        assert_eq!(
            world.cloudflare.contents("example.org", "home.example.org", "A"),
            ["203.0.113.7"]
        );
        messages.push((ran.stdout, ran.stderr));
    }
    assert!(messages[0].0.starts_with("home.example.org A: created 203.0.113.7\n"), "{messages:?}");
    let unwritten =
        "note: cannot save the state file /var/lib/dynflare/memory.json: read-only file system";
    assert!(messages[0].1.starts_with(unwritten), "{messages:?}");
    assert_eq!(messages[1], (String::new(), String::new()), "the record is up to date");
    assert!(!format!("{messages:?}").contains(TOKEN));
}

#[test]
fn the_container_needs_only_variables() {
    let Some(image) = image() else { return };
    let token = format!("--env=CLOUDFLARE_API_TOKEN={TOKEN}");
    let options =
        ["--network=none", "--image-volume=ignore", &token, "--env=RECORDS=home.example.org"];
    let daemon = image.start(USER, &options, &[]);
    assert_eq!(daemon.wait_until_healthy(Duration::from_secs(60)), Ok(()));
    let memory = daemon.private_memory();
    assert!(memory < 32 * 1024, "{memory} KiB; the guide promises 32 MiB");
}

#[test]
fn the_image_contains_time_zones_and_the_ca_certificates_of_the_system() {
    let Some(image) = image() else { return };
    let folder = Folder::new();
    let token = folder.file("token", TOKEN);
    fs::set_permissions(&token, fs::Permissions::from_mode(0o400)).expect("the test owns the file");
    chown(&token, Some(USER), Some(USER)).expect("tests with containers run as root");
    let volume = format!("--volume={}:/run/secrets/token:ro", token.display());
    let check = |time_zone: &str| {
        let options = [
            "--network=none",
            &volume,
            "--env=CLOUDFLARE_API_TOKEN_FILE=/run/secrets/token",
            "--env=RECORDS=home.example.org",
            "--env=DYNFLARE_SCHEDULE=0 8 * * *",
            &format!("--env=DYNFLARE_SCHEDULE_TIMEZONE={time_zone}"),
        ];
        let ran = image.run(USER, &options, &["check"]);
        (ran.code, ran.stderr)
    };
    assert_eq!(check("Europe/Berlin"), (0, String::new()));
    let (code, error) = check("Europe/Berln");
    assert!(code == 2 && error.contains("Europe/Berln"), "{error}");
    let container = image.start(USER, &["--network=none"], &["--version"]);
    let bundle = "/etc/ssl/certs/ca-certificates.crt";
    assert_eq!(container.read_file(bundle), fs::read(bundle).expect("xtask has copied the file"));
}
