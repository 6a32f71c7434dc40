//! Repeats the inputs in `fuzz/seeds`, and changed copies of them. They are samples, and inputs
//! that have caused a crash. `cargo xtask fuzz` searches for new crashes.

use dynflare::fuzzing;
use dynflare_core::pacing::random::Random;
use dynflare_import::{Tool, fuzzing as import};
use dynflare_testkit::length::length;
use std::fs;
use std::path::{Path, PathBuf};

/// Defines a test for each fuzz target, and the list of all targets.
macro_rules! targets {
    ($($name:ident => $target:expr,)*) => {
        const TARGETS: &[&str] = &[$(stringify!($name)),*];
        $(
            #[test]
            fn $name() {
                run(stringify!($name), $target);
            }
        )*
    };
}

targets! {
    config => fuzzing::config,
    dns => fuzzing::dns,
    import_ddclient => |octets| import::read(octets, &[Tool::Ddclient]),
    import_inadyn => |octets| import::read(octets, &[Tool::Inadyn, Tool::Openwrt]),
    import_json => |octets| {
        import::read(octets, &[Tool::Ddns, Tool::DdnsUpdater, Tool::Godns, Tool::Timothymiller]);
    },
    import_toml => |octets| import::read(octets, &[Tool::Dness]),
    import_variables => |octets| {
        let tools = [
            Tool::Dynflare, Tool::Favonia, Tool::Oznu, Tool::Timothymiller, Tool::DdnsUpdater
        ];
        import::read(octets, &tools);
        import::read(octets, &[Tool::Duckdns, Tool::Curl, Tool::Ddns]);
    },
    import_yaml => |octets| import::read(octets, &[Tool::DdnsGo, Tool::Godns, Tool::Favonia]),
    nameserver => dynflare_authoritative_dns::fuzzing::answer,
    nat_pmp => fuzzing::nat_pmp,
    netlink => fuzzing::netlink,
    nginx => fuzzing::nginx,
    pcp => fuzzing::pcp,
    proxy => fuzzing::proxy,
    record => fuzzing::record,
    ssdp => fuzzing::ssdp,
    stun => fuzzing::stun,
    stun_server => fuzzing::stun_server,
    update => fuzzing::update,
    upnp => fuzzing::upnp,
}

#[test]
fn every_fuzz_target_is_tested() {
    let files = files_in("fuzz/fuzz_targets");
    let names: Vec<_> = files.iter().map(|file| file.file_stem().expect("a name")).collect();
    assert_eq!(names, TARGETS);
}

/// The files in a folder of the project, sorted.
fn files_in(folder: &str) -> Vec<PathBuf> {
    let entries = fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join(folder)).expect(folder);
    let mut files: Vec<_> = entries.map(|entry| entry.expect("an entry").path()).collect();
    files.sort();
    files
}

/// Calls a target with its seeds and their copies. Prints the input if it panics.
fn run(name: &str, target: fn(&[u8])) {
    let files = files_in(&format!("fuzz/seeds/{name}"));
    let inputs: Vec<_> = files.iter().map(|file| fs::read(file).expect("a seed")).collect();
    assert_ne!(inputs.len(), 0);

    let mut random = Random::new(1);
    for input in &inputs {
        let changed = (0..length(50, 500)).map(|_| change(input, &inputs, &mut random));
        for octets in std::iter::once(input.clone()).chain(changed) {
            assert!(
                std::panic::catch_unwind(|| target(&octets)).is_ok(),
                "`{name}` fails with this input: {}",
                octets.escape_ascii()
            );
        }
    }
}

/// A copy of an input with another octet, without its end, or with the end of another input.
fn change(input: &[u8], others: &[Vec<u8>], random: &mut Random) -> Vec<u8> {
    let mut below = |bound: usize| usize::try_from(random.below(bound as u64)).expect("a usize");
    let (kind, at) = (below(3), below(input.len()));
    let mut changed = input.to_vec();
    match (kind, changed.get_mut(at)) {
        (0, Some(octet)) => *octet = u8::try_from(below(256)).expect("an octet"),
        (1, _) => changed.truncate(at),
        _ => {
            let other = &others[below(others.len())];
            changed.truncate(at);
            changed.extend_from_slice(&other[below(other.len())..]);
        }
    }
    changed
}
