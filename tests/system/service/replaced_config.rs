//! While the page is on, root replaces the configuration, and then adds the token that it names. A
//! repair can run at any moment of that.

use crate::service::servers::ServiceNetwork;
use crate::service::shell::{stop_service, succeed};
use dynflare_testkit::machine::{MachineBuilder, PROGRAM};
use dynflare_testkit::requirements::installed;

/// The repair finds the new file before its text is written.
const REPAIR_WHILE_EMPTY: &str = "
    install -m 600 /dev/null dynflare.toml
    dynflare service repair
    cat /root/new > dynflare.toml";

/// The file is replaced after the repair has looked at it, while strace delays the next step.
const REPLACE_DURING_REPAIR: &str = "
    strace -o /root/trace -P /etc/dynflare -e inject=getdents64:delay_enter=2s:when=1 \
        dynflare service repair &
    timeout 30 sh -c 'until grep -qs getdents64 /root/trace; do sleep 0.05; done'
    install -m 600 /root/new dynflare.toml
    wait $!";

#[dynflare_testkit::test(multi_thread)]
async fn the_service_gets_the_new_token_although_a_repair_runs_during_the_replacement() {
    if !installed(&["strace"]) {
        return;
    }
    let Some(world) = ServiceNetwork::new() else { return };
    let Some(machine) = MachineBuilder::new() else { return };
    let config = ServiceNetwork::config(&["home"], "").replace("\"credential:", "\"file:");
    machine.write("root/home.toml", &config);
    machine.write("root/cloudflare-token", ServiceNetwork::TOKEN);
    let Some(machine) = world.start(machine) else { return };
    succeed(&machine, &format!("{PROGRAM} --config /root/home.toml service install"));
    succeed(&machine, "echo correct-horse | dynflare page --password-file -");
    // From now on, only the test starts repairs.
    stop_service(&machine);

    for (token, replacement) in [("one", REPAIR_WHILE_EMPTY), ("two", REPLACE_DURING_REPAIR)] {
        let script = format!(
            "set -e; cd /etc/dynflare
             sed 's/^token = .*/token = \"file:{token}\"/' dynflare.toml > /root/new
             {replacement}
             dynflare service repair
             install -m 600 cloudflare-token {token}
             dynflare service repair
             stat -c '%U:%G %a' {token}; stat -c %U dynflare.toml"
        );
        assert_eq!(succeed(&machine, &script), "root:dynflare 640\ndynflare\n", "{replacement}");
    }

    succeed(&machine, "systemctl start dynflare");
    world.follow_new_address(&machine, &["home.example.org"]);
}
