//! How `cargo xtask test` installs Debian packages: their services neither run nor start with the
//! system.

use crate::service::servers::ServiceNetwork;
use dynflare_testkit::machine::MachineBuilder;
use dynflare_testkit::requirements::installed;

/// What Debian's packages run after their installation, for the service `$1`.
const POSTINST: &str = "set -e; export DPKG_MAINTSCRIPT_PACKAGE=$1
                        deb-systemd-helper enable $1.service; deb-systemd-invoke start $1.service";

const UNIT: &str = "[Service]\nExecStart=sleep 600\n[Install]\nWantedBy=multi-user.target\n";

#[dynflare_testkit::test(multi_thread)]
async fn services_of_new_packages_stay_stopped_and_disabled_and_others_stay_unchanged() {
    if !installed(&["deb-systemd-helper"]) {
        return;
    }
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    machine.write(
        "root/polite.sh",
        include_str!("../../../crates/tools/xtask/src/test/without-services.sh"),
    );
    machine.write("root/postinst", POSTINST);
    for name in ["before", "new", "failing", "after"] {
        machine.write(&format!("etc/systemd/system/{name}.service"), UNIT);
    }
    let Some(machine) = world.start(machine) else { return };
    let policy = "/usr/sbin/policy-rc.d";
    let shell = |script: &str| machine.run_checked(&["sh", "-ec", script]);
    let state =
        |unit: &str| ["ActiveState", "UnitFileState"].map(|name| machine.property(unit, name));

    shell(&format!(
        "rm -f {policy}; sh /root/postinst before; sh /root/polite.sh sh /root/postinst new"
    ));
    assert_eq!(state("new"), ["inactive", "disabled"]);
    assert_ne!(machine.run(&["ls", policy]).code, 0);

    shell(&format!("printf '#!/bin/sh\\nexit 0\\n' > {policy}; chmod 755 {policy}"));
    let failed =
        machine.run(&["sh", "/root/polite.sh", "sh", "-c", "sh /root/postinst failing; exit 7"]);
    assert_eq!(failed.code, 7);
    assert_eq!(state("failing"), ["inactive", "disabled"]);
    assert_eq!(
        shell(&format!("cat {policy}")),
        "#!/bin/sh\nexit 0",
        "the administrator's policy is restored"
    );

    shell("sh /root/postinst after");
    assert_eq!([state("before"), state("after")], [["active", "enabled"]; 2]);
}
