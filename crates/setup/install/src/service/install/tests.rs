//! Compares the installed files with those of version 0.8.0.
//!
//! An upgrade replaces and reports each file that differs in any byte. So the comments in these
//! files should only change together with a setting.

use super::{NOTE, definition};
use crate::generate::DeploymentKind;
use crate::service::systemd::{WANTS_ACCESS, access_units, drop_in};
use dynflare_cli_common::output_file::FileToWrite;

const PROGRAM: &str = "/usr/local/bin/dynflare";

const RELEASED_UNIT: &str = include_str!("tests/0.8.0/dynflare.service");

fn text(file: FileToWrite) -> String {
    String::from_utf8(file.content).expect("a unit is text")
}

#[test]
fn a_released_definition_is_not_taken_for_one_that_the_user_wrote() {
    assert!(RELEASED_UNIT.contains(NOTE));
    assert!(include_str!("tests/0.8.0/openrc").contains(NOTE));
}

#[test]
fn the_released_definitions_are_up_to_date() {
    for (kind, program, released) in [
        (DeploymentKind::Procd, "/usr/bin/dynflare", include_str!("tests/0.8.0/procd")),
        (DeploymentKind::Launchd, PROGRAM, include_str!("tests/0.8.0/launchd.plist")),
    ] {
        assert_eq!(definition(kind, program), released, "{kind}");
    }
}

#[test]
fn the_released_unit_only_lacks_the_limit_on_memory_arenas() {
    let added = "# Without this variable, glibc keeps freed memory separately for each thread \
                 (mallopt(3)).\nEnvironment=MALLOC_ARENA_MAX=1\n";
    let expected = RELEASED_UNIT.replace("MemoryMax=", &format!("{added}MemoryMax="));

    assert_eq!(definition(DeploymentKind::Systemd, PROGRAM), expected);
}

#[test]
fn the_released_access_units_are_up_to_date() {
    let [path_unit, service_unit] = access_units(PROGRAM).map(text);

    assert_eq!(path_unit, include_str!("tests/0.8.0/dynflare-access.path"));
    assert_eq!(service_unit, include_str!("tests/0.8.0/dynflare-access.service"));
}

/// With another heading, `dynflare page` would also report a linked configuration as a new link.
#[test]
fn a_released_drop_in_is_up_to_date() {
    let file = drop_in("service-install.conf", &[WANTS_ACCESS.to_owned()]);

    assert_eq!(text(file), include_str!("tests/0.8.0/service-install.conf"));
}

/// The user edits this file, so a new version in the package would have to be merged with it.
#[test]
fn the_configuration_in_the_openwrt_package_is_the_released_one() {
    let packaged = include_str!("../../../../../../etc/openwrt/config");

    assert_eq!(packaged, include_str!("tests/0.8.0/openwrt-config"));
}
