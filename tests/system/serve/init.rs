//! The units of `dynflare serve init`, checked by systemd.

use crate::support::program::BINARY;
use crate::support::serving::dynflare_in;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestCommand;
use dynflare_testkit::machine::analyze;
use std::fs;

fn init(folder: &Folder, more: &[&str]) -> (i32, String, String) {
    let into = folder.path().join("new");
    let into = into.to_str().expect("UTF-8");
    let mut arguments = vec!["serve", "init", "dyn.example.org", "--into", into];
    arguments.extend(more);
    let ran = dynflare_in(folder, &arguments).run_blocking();

    (ran.code, ran.stdout, ran.stderr)
}

const ADDRESSES: [&str; 4] = ["--address", "192.0.2.53", "--address", "2001:db8::53"];

#[test]
fn the_generated_systemd_units_are_valid_and_sandboxed() {
    let folder = Folder::new();
    assert_eq!(init(&folder, &ADDRESSES).0, 0);
    let path = |name: &str| folder.path().join("new").join(name);
    let service = fs::read_to_string(path("dynflare-serve.service")).expect("the file was written");
    let service: Vec<&str> =
        service.lines().filter(|line| !line.starts_with("Documentation=man:")).collect();
    let service = service.join("\n").replace("/usr/bin/dynflare serve", "/bin/true serve");
    fs::write(path("dynflare-serve.service"), service).expect("the file can be written");
    let socket = fs::read_to_string(path("dynflare-serve.socket")).expect("the file was written");
    for line in ["ListenStream=[::]:443", "ListenStream=[::]:80", "ListenStream=127.0.0.1:9354"] {
        assert!(socket.contains(line), "{socket}");
    }
    assert!(!socket.contains('@'), "{socket}");
    let socket: Vec<&str> =
        socket.lines().filter(|line| !line.starts_with("Documentation=man:")).collect();
    fs::write(path("dynflare-serve.socket"), socket.join("\n")).expect("the file can be written");
    let shown = |name| path(name).display().to_string();
    let (service, socket) = (shown("dynflare-serve.service"), shown("dynflare-serve.socket"));
    let Some(output) = analyze(&["verify", &service, &socket]) else { return };

    assert!(output.code == 0 && output.stderr.is_empty(), "{}", output.stderr);
    let output = analyze(&["security", "--offline=true", "--threshold=15", &service])
        .expect("systemd-analyze is installed");
    assert_eq!(output.code, 0, "{}{}", output.stdout, output.stderr);
}

#[cfg(unix)]
#[test]
fn the_service_for_several_servers_is_sandboxed_and_needs_no_socket() {
    let folder = Folder::new();
    let guide = include_str!("../../../docs/reference/several-servers.md");
    let commands = guide.split("```sh\n").find(|block| block.starts_with("dynflare serve init"));
    let commands = commands
        .and_then(|block| block.split("useradd").next())
        .expect("the guide creates a service");
    let script = format!(
        "dynflare() {{ \"$0\" \"$@\"; }}\n{}",
        commands.replace("/etc/systemd/system/", "")
    );
    let shell = TestCommand::new("sh").args(["-e", "-c", &script, BINARY]);
    shell.current_dir(folder.path()).run_blocking().exits(0);
    let path = folder.path().join("dynflare-serve.service");
    let service = fs::read_to_string(&path).expect("the file was written");
    let service = service.replace("man:dynflare(1) ", "").replace("/usr/bin/dynflare", "/bin/true");
    fs::write(&path, service).expect("the file can be written");
    let path = path.display().to_string();
    for arguments in
        [&["verify", &path][..], &["security", "--offline=true", "--threshold=15", &path]]
    {
        let Some(output) = analyze(arguments) else { return };
        assert!(output.code == 0 && output.stderr.is_empty(), "{output:?}");
    }
}
