//! Providers at which the other client sends the account's password, whereas Dynflare needs a key.

use crate::support::import::run;
use dynflare_testkit::folder::Folder;

fn openwrt(service: &str) -> String {
    format!(
        "config service 'home'\n\
         option enabled '1'\n\
         option service_name '{service}'\n\
         option domain 'home.example.org'\n\
         option username 'me'\n\
         option password 'hushhush'\n"
    )
}

#[test]
fn import_asks_for_the_key_and_direct_use_keeps_the_value() {
    let ddclient = "protocol=dyndns2, server=ddnss.de, login=me, password=hushhush a.ddnss.de\n";
    for file in [&openwrt("ddnss.de"), &openwrt("dnsexit.com"), ddclient] {
        let folder = Folder::new();
        folder.file("other", file);

        let output = run(folder.path(), &["import", "other", "--include-secrets"]).exits(1);
        assert!(output.stderr.contains("needs `key`"), "{output:?}");
        assert!(!output.stdout.contains("hushhush"), "{output:?}");

        let output = run(folder.path(), &["check", "--config", "other"]);
        let printed = &output.stderr;
        assert_eq!(output.code, 0, "{output:?}");
        assert!(printed.contains("`password`: Dynflare sends this value as the key"), "{printed}");
        assert!(!printed.contains("hushhush"), "{printed}");
    }
}

#[test]
fn a_key_without_a_user_name_is_imported() {
    let folder = Folder::new();
    folder.file("update.sh", "curl 'https://ddnss.de/upd.php?key=hushhush&host=a.ddnss.de'\n");

    let output = run(folder.path(), &["import", "update.sh", "--include-secrets"]).exits(0);
    assert!(output.stdout.contains("key = \"hushhush\""), "{output:?}");
}
