//! Lists documented commands that cannot be run exactly as written, with the reasons.

/// How a command is run.
#[derive(Clone, Copy)]
pub(crate) enum How {
    /// The command ends by itself with one of these exit codes.
    Exits(&'static [i32]),
    /// The command is a daemon, or needs a running one.
    BesideDaemon,
}

/// Commands with other expected exit codes than 0, by their beginning.
pub(crate) const EXITS: &[(&str, &[i32])] = &[
    // 5 means warnings, and these depend on the network connection of the test machine.
    ("dynflare doctor", &[0, 5]),
    ("dynflare plan", &[0, 4]),
];

/// Commands that are a daemon or need one, by their beginning. They run beside a `dynflare run`
/// with the page's configuration.
pub(crate) const OF_DAEMON: &[&str] = &["dynflare kick", "dynflare run", "dynflare status"];

/// Placeholders that the reader replaces, with example values.
pub(crate) const FILLED: &[(&str, &str)] = &[
    ("CLOUDFLARE_API_TOKEN=…", "CLOUDFLARE_API_TOKEN=$TOKEN"),
    ("/usr/local/bin/dynflare", "dynflare"),
    // The sources of these tests have no IPv6.
    ("dynflare home.example.org", "dynflare cloudflare:example.org:A:home"),
    ("-r …", "-r cloudflare:example.org:A:home"),
    (" COMMAND", " update"),
    (" ID", " cloudflare"),
    ("[NAME …]", ""),
    ("account add NAME", "account add nas --host nas.dyn.example.org --server dyn.example.org"),
    ("DIRECTORY", "made"),
    ("NAME:PORT", "home.example.org:443"),
    ("'[::]:8053'", "[::]:8053"),
];

/// Commands that are not run here: beginning of the page's path, beginning of the command, reason,
/// and the test that runs it, with a part of its text. Their arguments are checked nevertheless.
pub(crate) const ELSEWHERE: &[(&str, &str, &str, &str, &str)] = &[
    (
        "docs/guide/original-wishes.md",
        "",
        "it needs other servers",
        "tests/system/cli/original_wishes.rs",
        "fn every_example_has_a_test",
    ),
    (
        "docs/guide/service.md",
        "CLOUDFLARE_API_KEY=… CLOUDFLARE_API_SECRET=… ",
        "it needs a global API key",
        "tests/integration/update/original_program.rs",
        "(\"CLOUDFLARE_API_SECRET\", KEY)",
    ),
    (
        "",
        "dynflare notify test",
        "it needs a notification target",
        "tests/integration/notify/command.rs",
        "\"notify\".to_owned(), \"test\"",
    ),
    (
        "",
        "dynflare add",
        "it changes the configuration",
        "tests/integration/tasks/everyday.rs",
        "\"add\"",
    ),
    (
        "",
        "dynflare set",
        "it changes the configuration",
        "tests/integration/tasks/everyday.rs",
        "\"set\"",
    ),
    (
        "",
        "dynflare remove",
        "it changes the configuration",
        "tests/integration/tasks/everyday.rs",
        "\"remove\"",
    ),
    (
        "",
        "dynflare login",
        "it changes the configuration",
        "tests/integration/tasks/everyday.rs",
        "\"login\"",
    ),
    (
        "",
        "dynflare notify add",
        "it changes the configuration",
        "tests/integration/tasks/everyday.rs",
        "\"notify\", \"add\"",
    ),
    (
        "",
        "dynflare notify remove",
        "it changes the configuration",
        "tests/integration/tasks/safe_changes.rs",
        "\"notify\", \"remove\"",
    ),
    (
        "",
        "dynflare page",
        "it changes the configuration",
        "tests/integration/tasks/everyday.rs",
        "\"page\"",
    ),
    (
        "",
        "dynflare doctor --write",
        "it is interactive",
        "tests/integration/doctor/write.rs",
        "--write",
    ),
    (
        "",
        "dynflare demo$",
        "it waits for keyboard input",
        "tests/integration/cli/demo.rs",
        "[\"demo\"]",
    ),
    (
        "",
        "dynflare doctor home.example.org:",
        "it asks the router",
        "tests/system/doctor/reach.rs",
        "home.example.org:8000",
    ),
    (
        "",
        "dynflare doctor NAME:PORT",
        "it asks the router",
        "tests/system/doctor/reach.rs",
        "home.example.org:8000",
    ),
    (
        "",
        "dynflare serve --echo --connect-back",
        "it is a daemon",
        REACH,
        "blocks(SOURCES_REFERENCE, \"Your own server\")",
    ),
    ("", "dynflare init$", "it is interactive", "tests/system/tasks/init.rs", "conversation.py"),
    (
        "",
        "dynflare init home.example.org",
        "it is interactive",
        "tests/system/tasks/init.rs",
        "[\"nas.example.org\", \"--provider\"",
    ),
    (
        "",
        "dynflare init --browser",
        "it waits for a browser",
        "tests/support/browser_setup.rs",
        "\"--browser\"",
    ),
    (
        "",
        "dynflare serve$",
        "it needs a server on the internet",
        "tests/system/service/own_server_guide.rs",
        "commands(\"Set up the server\")",
    ),
    (
        "",
        "dynflare serve --echo$",
        "it is a daemon",
        "tests/integration/serve/echo_command.rs",
        "\"serve\"",
    ),
    (
        "",
        "dynflare service install",
        "it changes the system",
        "tests/system/service/installation.rs",
        "\"install\"",
    ),
    (
        "",
        "dynflare service uninstall",
        "it changes the system",
        "tests/system/service/installation.rs",
        "\"uninstall\"",
    ),
    (
        "",
        "install -m 640 -g dynflare",
        "it needs the service",
        "tests/system/service/installation.rs",
        "install -m 640 -g dynflare",
    ),
    (
        "",
        "dynflare service status",
        "it needs the service",
        "tests/system/service/installation.rs",
        "\"status\"",
    ),
    (
        "",
        "dynflare service logs",
        "it needs the service",
        "tests/system/install/service.rs",
        "\"logs\"",
    ),
    (
        "",
        "CLOUDFLARE_API_TOKEN_FILE=token.txt dynflare service install",
        "it changes the system",
        "tests/system/service/quick_start.rs",
        "CLOUDFLARE_API_TOKEN_FILE=token.txt",
    ),
    (
        "",
        "dynflare serve account list",
        "it needs a server",
        "tests/system/service/own_server_guide.rs",
        "dynflare serve account list",
    ),
    (
        "docs/reference/several-servers.md",
        "dynflare serve account",
        "it needs the database",
        "tests/system/serve/cluster.rs",
        "fn add_account",
    ),
    (
        "",
        "dynflare serve init",
        "it needs a server on the internet",
        "tests/system/service/vps.rs",
        "dynflare serve init",
    ),
    (
        "",
        "dynflare plan --config ddclient.conf",
        "it needs the other client's file",
        "tests/integration/import/other_client.rs",
        "\"--config\", &config",
    ),
    (
        "",
        "dynflare import",
        "it needs the other client's file",
        "tests/integration/import/guides.rs",
        "commands(section)",
    ),
];

/// Commands of other programs that are not run here: beginning of the page's path, beginning of the
/// command, reason, and the test that does the same, if there is one, with a part of its text.
pub(crate) const FOREIGN: &[Foreign] = &[
    ("docs/development/systems.md", "printf '#!/bin/sh", CROSS, OTHER_SYSTEMS),
    ("docs/development/systems.md", "export CC_aarch64_apple_darwin=", CROSS, OTHER_SYSTEMS),
    ("", "git clone ", DOWNLOAD, None),
    ("", "install -m 755 target/quick/dynflare /usr/local/bin/$", "it writes to the system", None),
    (
        "docs/guide/installation.md",
        "apt install \"$(cargo xtask package deb target/quick/dynflare target)\"$",
        "it installs a package",
        Some(("tests/system/service/packages.rs", "dpkg")),
    ),
    (RASPBERRY_PI, "rustup component add rust-src$", DOWNLOAD, Some((CROSS_TOOLS, "rust-src"))),
    (RASPBERRY_PI, "python3 -m venv ", DOWNLOAD, Some((CROSS_TOOLS, "python3 -m venv"))),
    (
        RASPBERRY_PI,
        "pip install cargo-zigbuild==0.24.1 ziglang==0.17.1$",
        DOWNLOAD,
        Some((CROSS_TOOLS, "install cargo-zigbuild==0.24.1 ziglang==0.17.1")),
    ),
    (
        "docs/development/downloads.md",
        "curl -fsSL https://github.com/dynflare/dynflare/releases/latest/download/install.sh | \
         sudo sh$",
        DOWNLOAD,
        Some(("tests/system/service/install_script.rs", "install.sh | sh")),
    ),
    (
        "docs/guide/installation.md",
        "dnf install \"$(cargo xtask package rpm target/quick/dynflare target)\"$",
        "it installs a package",
        Some(("tests/system/service/packages.rs", "rpm")),
    ),
    (
        "docs/guide/",
        "docker build --tag dynflare --file etc/container/Containerfile .$",
        "it needs Docker",
        Some((
            ".github/workflows/nightly.yml",
            "docker build --tag dynflare --file etc/container/Containerfile .",
        )),
    ),
    (
        EXPERIMENTAL,
        "nix profile install",
        "nix is not installed here",
        Some(("tests/conventions/packages.rs", "flake")),
    ),
    (EXPERIMENTAL, "opkg install ./dynflare_*.ipk$", ROUTER, OPENWRT),
    (EXPERIMENTAL, "uci ", ROUTER, OPENWRT),
    (EXPERIMENTAL, "service dynflare ", ROUTER, OPENWRT),
    (
        EXPERIMENTAL,
        "tar -xzOf dynflare_*.ipk ./data.tar.gz | tar -xzC /$",
        ROUTER,
        Some(("tests/system/install/openwrt/test.sh", ".ipk ./data.tar.gz | tar -xzC /\n")),
    ),
    (
        "docs/reference/import.md",
        "printf '%s\\n' THE-TOKEN",
        "it needs the imported files",
        IMPORTED,
    ),
    (
        "docs/reference/import.md",
        "chmod 600 dynflare.secrets/",
        "it needs the imported files",
        IMPORTED,
    ),
    (
        "docs/guide/own-server.md",
        "dig @192.0.2.53 dyn.example.org SOA",
        "it needs the server",
        WALKED,
    ),
    ("docs/guide/own-server.md", "curl https://dyn.example.org/ip", "it needs the server", WALKED),
    (
        "docs/guide/own-server.md",
        "sed -i -E ",
        "it needs the server's files",
        Some(("tests/system/service/reverse_proxy.rs", "commands(\"Use a reverse proxy\")")),
    ),
    ("docs/reference/several-servers.md", "createuser --pwprompt ", CLUSTER_SERVERS, CLUSTER),
    ("docs/reference/several-servers.md", "createdb --owner ", CLUSTER_SERVERS, CLUSTER),
    ("docs/reference/several-servers.md", "psql --host db.example.org ", CLUSTER_SERVERS, CLUSTER),
    ("docs/reference/several-servers.md", "pdnsutil ", CLUSTER_SERVERS, CLUSTER),
    (
        "docs/reference/several-servers.md",
        "sed /^Requires=/d ",
        SEPARATE_SYSTEM,
        Some(("tests/system/serve/init.rs", "the_service_for_several_servers")),
    ),
    ("docs/reference/several-servers.md", "useradd --system ", SEPARATE_SYSTEM, WALKED),
    (
        "docs/reference/several-servers.md",
        "chown root:dynflare-serve /etc/dynflare/",
        SEPARATE_SYSTEM,
        None,
    ),
    ("docs/reference/several-servers.md", "chmod 640 /etc/dynflare/", SEPARATE_SYSTEM, None),
    (
        "docs/reference/several-servers.md",
        "systemctl enable --now dynflare-serve$",
        SEPARATE_SYSTEM,
        None,
    ),
    ("CONTRIBUTING.md", "tests/in-container.sh$", "it downloads an image and runs all tests", None),
    ("CONTRIBUTING.md", "diff -r /tmp/before /tmp/after$", "it needs two builds", None),
    (
        "docs/guide/kubernetes.md",
        "kubectl apply -f etc/kubernetes/cronjob/claim.yaml$",
        "it needs a cluster",
        Some(("tests/system/kubernetes/node/installation.rs", "block(\"kind=cronjob\")")),
    ),
    (
        "docs/guide/kubernetes.md",
        "helm install dynflare etc/helm/dynflare",
        "it needs a cluster",
        Some(("tests/system/kubernetes/node/installation.rs", "block(\"helm install\")")),
    ),
    (RASPBERRY_PI, "scp target/cross/", "it needs a second machine", None),
    (RASPBERRY_PI, "install -m 755 dynflare-aarch64-linux ", "it writes to the system", None),
    (
        "docs/guide/containers.md",
        "docker run --detach --name dynflare ",
        "it needs Docker",
        Some(("tests/system/install/docker.rs", "block(GUIDE, \"docker run\")")),
    ),
    (
        "",
        "docker compose up --detach$",
        "it needs Docker",
        Some(("tests/system/install/docker.rs", "block(GUIDE, \"docker compose up\")")),
    ),
    (
        "docs/guide/containers.md",
        "docker run --rm --volumes-from dynflare busybox tar -c",
        "it needs Docker",
        Some(("tests/system/install/docker.rs", "block(GUIDE, \"tar -c\")")),
    ),
    (
        "docs/guide/containers.md",
        "docker run --rm --interactive --volumes-from dynflare busybox tar -x",
        "it needs Docker",
        Some(("tests/system/install/docker.rs", "block(GUIDE, \"tar -x\")")),
    ),
    (
        "docs/guide/migrate.md",
        "docker run --rm -it --network host ",
        "it needs Docker",
        Some(("tests/system/install/docker/pasted_commands.rs", "import docker-compose.yml")),
    ),
    ("docs/", "systemctl stop dynflare$", SEPARATE_SYSTEM, SOCKET),
    ("docs/reference/files.md", "systemctl enable --now dynflare.socket$", SEPARATE_SYSTEM, SOCKET),
    ("docs/reference/files.md", "systemctl start dynflare$", SEPARATE_SYSTEM, SOCKET),
    (
        "docs/guide/migrate.md",
        "cat /etc/ddclient.conf | dynflare import - ",
        "it reads a file of the system",
        Some(("tests/integration/import/guides.rs", "sudo cat /etc/ddclient.conf")),
    ),
    (
        "docs/guide/reach.md",
        "ssh -N -R ",
        SEPARATE_SYSTEM,
        Some((REACH, "recipes(\"Carrier-grade NAT\")")),
    ),
    (
        "docs/guide/reach.md",
        "wg set ",
        SEPARATE_SYSTEM,
        Some((REACH, "recipes(\"Let WireGuard follow the name\")")),
    ),
    ("docs/guide/status-page.md", "ssh -L 9153:", "it needs a second machine", None),
];

/// A row of [`FOREIGN`].
type Foreign = (&'static str, &'static str, &'static str, Option<(&'static str, &'static str)>);

const CLUSTER_SERVERS: &str = "it needs the servers";
const CLUSTER: Option<(&str, &str)> =
    Some(("crates/tools/testkit/src/cluster.rs", "blocks(\"sh\")"));
const SEPARATE_SYSTEM: &str = "it needs a separate system";
const SOCKET: Option<(&str, &str)> =
    Some(("tests/system/service/daemon_service.rs", "\"dynflare.socket\""));
const REACH: &str = "tests/system/doctor/reach/guide.rs";
const EXPERIMENTAL: &str = "docs/reference/experimental.md";
const RASPBERRY_PI: &str = "docs/guide/raspberry-pi.md";
const ROUTER: &str = "it needs a router";
const OPENWRT: Option<(&str, &str)> =
    Some(("tests/system/install/openwrt/test.sh", "/etc/init.d/dynflare restart"));
const DOWNLOAD: &str = "it needs the Internet";
const CROSS_TOOLS: &str = ".github/install-cross-tools.sh";
const CROSS: &str = "it needs a cross compiler";
const OTHER_SYSTEMS: Option<(&str, &str)> = Some((".github/workflows/systems.yml", "macos"));
const IMPORTED: Option<(&str, &str)> =
    Some(("tests/integration/import/guides.rs", "commands(section)"));
const WALKED: Option<(&str, &str)> =
    Some(("tests/system/service/own_server_guide.rs", "commands(\"Set up the server\")"));
