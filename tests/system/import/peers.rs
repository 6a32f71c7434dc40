//! Checks that the other clients accept their sample files. They run without a network, so nothing
//! is sent.

use crate::support::import::samples;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use dynflare_testkit::skipped::{MachineLimit, skip};
use std::fs;
use std::path::Path;
use std::process::Command;

/// Runs a program without a network. Returns `None` if it is not installed or a network namespace
/// cannot be created.
fn without_network(program: &str, arguments: &[&str]) -> Option<TestOutput> {
    if !installed(&[program]) {
        return None;
    }
    let try_with = |flags: &str| {
        TestOutput::of(Command::new("unshare").args([flags, program]).args(arguments))
    };
    let worked = |output: &TestOutput| !output.stderr.contains("unshare:");
    let output = ["-n", "-rn"].into_iter().map(try_with).find(worked);
    if output.is_none() {
        skip(MachineLimit::NoNamespaces);
    }
    output
}

#[test]
fn inadyn_accepts_its_sample() {
    let file = samples().join("inadyn.conf");
    let file = file.to_str().expect("UTF-8");
    let Some(output) = without_network("/usr/sbin/inadyn", &["--check-config", "-f", file]) else {
        return;
    };
    assert_eq!(output.code, 0, "{}", output.stderr);
}

#[test]
fn ddclient_accepts_its_sample_except_for_the_intentional_mistake() {
    let folder = Folder::new();
    let file = folder.path().join("ddclient.conf");
    fs::copy(samples().join("ddclient.conf"), &file).expect("a copy");
    #[cfg(unix)]
    crate::support::import::private(&file);
    let (file, cache) = (file.to_str().expect("UTF-8"), folder.path().join("cache"));
    let arguments = [
        "-daemon=0",
        "-noexec",
        "-verbose",
        "-file",
        file,
        "-cache",
        cache.to_str().expect("UTF-8"),
    ];
    let Some(output) = without_network("/usr/bin/ddclient", &arguments) else {
        return;
    };
    let output_text = output.text();
    let about_file: Vec<&str> =
        output_text.lines().filter(|line| line.contains(", line ")).collect();
    assert!(!about_file.is_empty(), "{output_text}");
    assert!(
        about_file.iter().all(|line| line.contains("unrecognized keyword 'colour'")),
        "{about_file:?}"
    );
}

/// The names in the requests that ddclient would send. A request with `wildcard=ON` also updates
/// the names below.
fn names_in_requests(debug_output: &str) -> Vec<String> {
    let requests =
        debug_output.lines().filter(|line| line.contains("SENDING:") && line.contains("hostname="));
    let mut names = Vec::new();
    for request in requests {
        let list = request.split("hostname=").nth(1).and_then(|rest| rest.split(['&', ' ']).next());
        for name in list.unwrap_or_default().split(',') {
            names.extend(request.contains("wildcard=ON").then(|| format!("*.{name}")));
            names.push(name.to_owned());
        }
    }
    names.sort();
    names
}

#[test]
fn the_imported_names_are_those_that_ddclient_updates() {
    let folder = Folder::new();
    let file = folder.path().join("ddclient.conf");
    let settings = "use=ip, ip=192.0.2.1\nzone=example.com, wildcard=yes, login=me, password=made\n\
                protocol=easydns\na.example.org\nprotocol=noip, host=b.example.org c.example.org\n\
                protocol=dyndns2, server=dyn.dns.he.net d.example.org\n";
    fs::write(&file, settings).expect("a file");
    #[cfg(unix)]
    crate::support::import::private(&file);
    let (path, cache) = (file.to_str().expect("UTF-8"), folder.path().join("cache"));
    let arguments = [
        "-daemon=0",
        "-noexec",
        "-debug",
        "-verbose",
        "-file",
        path,
        "-cache",
        cache.to_str().expect("UTF-8"),
    ];
    let Some(output) = without_network("/usr/bin/ddclient", &arguments) else {
        return;
    };
    let imported = text_of_import(folder.path());
    let record = |line: &str| {
        let text = line.trim().strip_prefix('"')?.split('"').next()?;
        text.rsplit(':').next().map(str::to_owned)
    };
    let mut names: Vec<String> = imported.lines().filter_map(record).collect();
    names.sort();
    let output_text = output.text();
    assert_eq!(names, names_in_requests(&output_text), "{imported}\n{output_text}");
}

/// The configuration that Dynflare makes of `ddclient.conf`.
fn text_of_import(folder: &Path) -> String {
    let output = crate::support::import::run(folder, &["import", "ddclient.conf"]).exits(0);
    output.stdout
}
