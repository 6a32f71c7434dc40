//! What Dynflare says about sites that get no record or lose it, and whether its advice works.

use super::{BOTH, PublicAndLocalDns};
use dynflare_testkit::cloudflare::FakeRecord;
use std::fs;

/// The entry that a message tells the user to add to a list.
fn advised_entry<'o>(output: &'o str, list: &str) -> &'o str {
    let (before, _) = output.split_once(&format!("` to `{list}`")).expect(output);
    before.rsplit('`').next().expect(output)
}

#[dynflare_testkit::test(multi_thread)]
async fn the_advice_for_removing_a_wildcard_leaves_the_other_sites_alone() {
    let home = PublicAndLocalDns::new().await;
    home.run("update", BOTH).await;
    home.add_site("wildcard.conf", "*.example.org");
    home.run("update", BOTH).await;

    let refusal = home.run("remove *.example.org", BOTH).await;
    assert!(!refusal.contains("`exclude`"), "{refusal}");
    home.set_records(&[advised_entry(&refusal, "records")]);

    home.change_addresses(2, 2).await;
    let update = home.run("update", BOTH).await;
    assert_eq!(home.addresses("*"), ["203.0.113.1", ""], "{update}");
    assert_eq!(home.addresses("cloud"), ["203.0.113.2", "192.168.1.2"], "{update}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_task_only_advises_excluding_what_the_user_wants_to_remove() {
    let home = PublicAndLocalDns::new().await;
    home.run("update", BOTH).await;

    let refusal = home.run("remove cloudflare:admin.example.org", BOTH).await;
    assert_eq!(advised_entry(&refusal, "exclude"), "cloudflare:admin.example.org");

    let refusal = home.run("set admin.example.org ttl=60", BOTH).await;
    assert!(refusal.contains("in `domains`") && !refusal.contains("`exclude`"), "{refusal}");
}

#[dynflare_testkit::test(multi_thread)]
async fn plan_names_the_local_entry_for_a_site_that_is_in_records() {
    const PUBLIC: &str = "cloudflare:cloud.example.org";
    const PRIVATE: &str = "pihole:example.org:A:admin?source=lan";
    let home = PublicAndLocalDns::new().await;
    home.set_records(&[PUBLIC, PRIVATE]);
    let update = home.run("update", BOTH).await;
    assert!(!update.contains("gets no record"), "{update}");

    let plan = home.run("plan", BOTH).await;
    home.set_records(&[PUBLIC, PRIVATE, advised_entry(&plan, "records")]);
    home.run("update", BOTH).await;
    assert_eq!(home.addresses("cloud"), ["203.0.113.1", "192.168.1.1"]);

    let plan = home.run("plan", BOTH).await;
    assert!(!plan.contains("gets no record"), "{plan}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_local_domain_can_have_one_label() {
    let home = PublicAndLocalDns::new().await;
    home.pihole.state.lock().expect("the mutex is not poisoned").store.add_zone("lan");
    home.add_site("nas.conf", "nas.lan");
    let update = home.run("update", "pihole:lan?source=192.168.1.2").await;
    assert_eq!(home.pihole.values("nas.lan", "A"), ["192.168.1.2"], "{update}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_wrong_domain_is_explained_except_to_cron() {
    const WRONG: &str = "cloudflare:example.net";
    const NOTE: &str = "have no hostname in example.net";
    let home = PublicAndLocalDns::new().await;

    for command in ["plan", "doctor"] {
        let output = home.run(command, WRONG).await;
        assert!(output.contains(NOTE), "{output}");
        assert!(output.contains("read proxy_host/admin.conf and proxy_host/cloud."), "{output}");
    }

    let update = home.run("update", WRONG).await;
    assert!(!update.contains(NOTE), "{update}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_command_in_a_file_name_does_not_look_like_advice() {
    let home = PublicAndLocalDns::new().await;
    home.folder.file("nginx/run `dynflare remove a`.conf", "server {");
    let plan = home.run("plan", BOTH).await;
    assert!(plan.contains("run 'dynflare remove a'.conf: a block lacks its `}`"), "{plan}");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_deletion_is_only_announced_for_records_that_dynflare_has_created() {
    const MIXED: &str = "unless the app comes back, Dynflare deletes A at pihole in 2 seconds, and \
                         stops updating A at cloudflare";
    for (domains, take_over, expected) in [
        ("cloudflare:example.org", "false", None),
        (
            "cloudflare:example.org",
            "true",
            Some("its record stays at the provider, but is no longer updated"),
        ),
        (BOTH, "true", Some(MIXED)),
    ] {
        let home = PublicAndLocalDns::new().await;
        let existing = FakeRecord::new("A", "shop.example.org", "198.51.100.1");
        home.cloudflare.add_record("example.org", existing);
        let update = || {
            home.command("update", domains, "").env("DYNFLARE_DISCOVERY_TAKE_OVER", take_over).run()
        };

        let site = home.add_site("shop.conf", "shop.example.org");
        update().await;
        fs::remove_file(site).expect("an own file");
        let errors = update().await.stderr;
        let start = "note: nginx no longer requests shop.example.org; ";
        let end = "; if the hostname or an alias of it is still in use, add `shop.example.org` to \
                   `records`";
        let note = errors.lines().find_map(|line| line.strip_prefix(start));
        assert_eq!(note, expected.map(|text| format!("{text}{end}")).as_deref(), "{errors}");
    }
}
