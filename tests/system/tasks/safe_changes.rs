//! A task is complete or undone. These cases need root, a terminal, a real name server or the
//! system's resolver.

use crate::support::configured_user::{
    ADDRESS, ConfiguredUser, HOME, NET_TOKEN, NEW_TOKEN, assert_says,
};
use crate::support::pi_hole::PiHole;
use crate::tasks::init::talk;
use dynflare_testkit::cloudflare::FakePermissions;
use dynflare_testkit::nameserver::{HOME_ONLY, KEYS, NameServerKind, TestNameServer, TestTsigKey};
use dynflare_testkit::requirements::privileged;
use std::fs;

pub(super) fn key_text(TestTsigKey { name, algorithm, secret }: TestTsigKey) -> String {
    format!("{algorithm}:{name}:{secret}")
}

#[dynflare_testkit::test]
async fn a_task_for_one_account_leaves_the_same_name_in_another_alone() {
    let (home, pihole) = (ConfiguredUser::new().await, PiHole::new().await);
    let (public, writes) = (home.record(HOME), home.lab.cloudflare.writes().len());
    home.type_in("remove duckdns:home.example.org --delete-records").await.exits(2);

    let server = pihole.account().split('"').nth(1).expect("a URL").to_owned();
    home.type_in(&format!("add {HOME} source=192.168.7.2 --credential server={server}"))
        .await
        .exits(2);
    let add = format!(
        "add pihole:{HOME} source=192.168.7.2 --credential server={server} {}",
        home.token_option("secret")
    );
    assert_says(&home.type_in(&add).await.exits(0), "home.example.org A: created 192.168.7.2");
    assert_eq!(pihole.take_sessions(), (1, 0), "one login for the whole command");

    assert_says(
        &home.type_in("set home.example.org source=192.168.7.3").await.exits(2),
        "the hostname is in several accounts",
    );
    assert_says(
        &home.type_in("set pihole:home.example.org proxied=true").await.exits(2),
        "Pi-hole does not support Cloudflare's proxy",
    );
    assert_says(
        &home.type_in("remove pihole:home.example.org --keep-records").await.exits(0),
        "removed pihole:home.example.org",
    );

    assert_eq!((home.record(HOME), home.lab.cloudflare.writes().len()), (public, writes));
    assert!(home.read("dynflare.toml").contains("\"cloudflare:home.example.org\", # my router\n]"));
}

#[dynflare_testkit::test]
async fn an_option_that_only_the_full_api_has_names_that_provider() {
    let home = ConfiguredUser::new().await;
    let config = |options: &str| {
        format!(
            "version = 1\nrecords = [\"home.dedyn.io{options}\"]\n\
             [providers.desec-dyndns]\ntoken = \"file:token\"\n"
        )
    };

    home.lab.folder.file("dynflare.toml", &config(""));
    assert_says(
        &home.type_in("set home.dedyn.io ttl=3600").await.exits(2),
        "`dynflare add home.dedyn.io --move --provider desec ",
    );

    home.lab.folder.file("dynflare.toml", &config("?ttl=3600"));
    assert_says(&home.type_in("check").await.exits(2), "use the provider `desec`");
}

#[dynflare_testkit::test]
async fn a_task_without_an_effect_says_why() {
    let home = ConfiguredUser::new().await;
    home.type_in("set home.example.org paused=true").await.exits(0);
    assert_says(
        &home.type_in("add home.example.org").await.exits(0),
        "`dynflare set home.example.org paused=false --config ",
    );
    for words in [&["add", ""][..], &["remove", "", "--keep-records"], &["set", "", "ttl=60"]] {
        assert_says(&home.run(words).await.exits(2), "it is empty");
    }
    assert_says(
        &home.type_in("set home.example.org proxy=true").await.exits(2),
        "did you mean `proxied`?",
    );
    assert_says(
        &home.type_in("add git.exmaple.org").await.exits(2),
        "did you mean `git.example.org`?",
    );
}

#[dynflare_testkit::test]
async fn a_failure_halfway_restores_the_file_and_the_records() {
    let home = ConfiguredUser::new().await;
    home.type_in(&format!(
        "add vpn.example.net --provider cloudflare {}",
        home.token_option(NET_TOKEN)
    ))
    .await
    .exits(0);
    home.lab.cloudflare.add_token(NET_TOKEN, FakePermissions::on(["example.net"]).read_only());
    let (files, _) = home.everything();

    let ran =
        home.type_in("add nas.example.org www.example.org nas.example.net --yes").await.exits(1);
    assert!(
        ran.stderr.ends_with("the configuration was not changed\n")
            && !ran.stderr.contains("created"),
        "{ran:?}"
    );
    assert!(home.record("nas.example.org").is_none());
    let www = home.record("www.example.org").expect("a record");
    assert_eq!(
        (www.content.as_str(), www.comment.unwrap_or_default().as_str()),
        ("198.51.100.4", "")
    );

    home.type_in("remove home.example.org vpn.example.net --delete-records").await.exits(1);
    assert_eq!([home.addresses(HOME), home.addresses("vpn.example.net")], [[ADDRESS]; 2]);
    assert_eq!(home.everything().0, files);
    assert!(!home.type_in("status").await.stdout.contains("nas."));
}

#[dynflare_testkit::test]
async fn a_file_keeps_its_access_list_and_can_be_mounted_alone() {
    use rustix::fs::{XattrFlags, getxattr, setxattr};
    if !privileged() {
        return;
    }
    let home = ConfiguredUser::new().await;
    let config = home.path("dynflare.toml");

    // The entries of `u::rw,u:1234:r,g::-,m::r,o::-`: tag, permissions and ID (acl(5),
    // linux/posix_acl_xattr.h).
    let entries: [(u16, u16, u32); 5] =
        [(1, 6, u32::MAX), (2, 4, 1234), (4, 0, u32::MAX), (16, 4, u32::MAX), (32, 0, u32::MAX)];
    let entries = entries.map(|(tag, permissions, id)| {
        [&tag.to_le_bytes()[..], &permissions.to_le_bytes(), &id.to_le_bytes()].concat()
    });
    let acl = [2_u32.to_le_bytes().to_vec(), entries.concat()].concat();
    setxattr(&config, "system.posix_acl_access", &acl, XattrFlags::empty())
        .expect("the file system has ACLs");
    home.type_in("add nas.example.org").await.exits(0);
    let mut kept = vec![0; acl.len()];
    getxattr(&config, "system.posix_acl_access", &mut kept).expect("the ACL exists");
    assert_eq!(kept, acl);

    let mount = [
        "unshare",
        "--mount",
        "sh",
        "-c",
        "mount --bind \"$0\" \"$0\" && exec \"$@\"",
        config.to_str().expect("UTF-8"),
    ];

    home.spawn(&mount, "remove nas.example.org --delete-records", &[]).finish().await.exits(0);
    assert!(
        !home.read("dynflare.toml").contains("nas") && home.record("nas.example.org").is_none()
    );
}

#[dynflare_testkit::test]
async fn login_tests_a_key_at_a_name_server_and_keeps_the_server() {
    let (home, Some(knot)) =
        (ConfiguredUser::new().await, TestNameServer::start(NameServerKind::Knot))
    else {
        return;
    };
    let add = format!(
        "add rfc2136:example.org:A:nas --credential server={} {}",
        knot.v4(),
        home.token_option(&key_text(KEYS[0]))
    );
    home.type_in(&add).await.exits(0);

    home.type_in(&format!("login nas.example.org {}", home.token_option(&key_text(HOME_ONLY))))
        .await
        .exits(1);
    let ran = home
        .type_in(&format!("login rfc2136 {}", home.token_option(&key_text(KEYS[1]))))
        .await
        .exits(0);
    assert!(!ran.stderr.contains("not tested"), "{ran:?}");
    assert_eq!(
        (home.read("rfc2136-key").trim(), knot.read("nas.example.org", "A")),
        (&*key_text(KEYS[1]), vec![ADDRESS.to_owned()])
    );

    let TestTsigKey { name, algorithm, secret } = KEYS[2];
    let pasted =
        format!("key \"{name}\" {{\n\talgorithm {algorithm};\n\tsecret \"{secret}\";\n}};");
    let steps = [
        ("Which account", "rfc2136"),
        ("server [", ""),
        ("(not shown) [none]: ", &key_text(HOME_ONLY)),
        // After a rejected key, the next one must not appear on the screen.
        ("(not shown) [none]: ", &pasted),
        ("server [", ""),
    ];
    let Some((shown, code, _)) = talk("dumb", &home.words(&["login"]), &steps).await else {
        return;
    };
    assert!(code == 0 && home.read("rfc2136-key").contains(secret), "{shown}");
}

#[dynflare_testkit::test]
async fn a_name_moves_to_another_account_and_the_emptied_one_can_be_removed() {
    let (home, Some(knot)) =
        (ConfiguredUser::new().await, TestNameServer::start(NameServerKind::Knot))
    else {
        return;
    };
    home.type_in("set home.example.org proxied=false ttl=auto on_stop=keep type=A --keep-records")
        .await
        .exits(0);
    let credentials =
        format!("--credential server={} {}", knot.v4(), home.token_option(&key_text(KEYS[0])));
    let ran = home
        .type_in(&format!("add home.example.org --move --provider rfc2136 --yes {credentials}"))
        .await
        .exits(0);
    assert_says(&ran, "moved home.example.org to the account `rfc2136`");
    assert!(
        home.read("dynflare.toml")
            .contains("\"rfc2136:example.org:A:home?on_stop=keep\", # my router"),
        "{}",
        home.read("dynflare.toml")
    );
    assert_eq!((knot.read(HOME, "A"), knot.ttl(HOME, "A")), (vec![ADDRESS.to_owned()], Some(60)));

    assert_eq!(home.addresses(HOME), [ADDRESS]);
    let ran = home.type_in("remove cloudflare:home.example.org --delete-records").await.exits(0);
    assert_says(&ran, "run `dynflare remove cloudflare --config ");
    assert_eq!((home.record(HOME), knot.read(HOME, "A").len()), (None, 1));

    assert_says(&home.type_in("remove rfc2136").await.exits(2), "it is used for home.example.org");
    assert_says(&home.type_in("remove cloudflare").await.exits(0), "token is no longer used");
    assert!(!home.read("dynflare.toml").contains("[providers.cloudflare]"));
}

#[dynflare_testkit::test]
async fn remove_offers_to_forget_an_account_without_names() {
    let home = ConfiguredUser::new().await;
    home.type_in(&format!(
        "add vpn.example.net --provider cloudflare {}",
        home.token_option(NET_TOKEN)
    ))
    .await
    .exits(0);

    let steps = [("records too? [y/N]: ", "n"), ("Remove the account too? [y/N]: ", "y")];
    let Some((shown, code, _)) =
        talk("dumb", &home.words(&["remove", "vpn.example.net"]), &steps).await
    else {
        return;
    };
    assert!(code == 0 && shown.contains("cloudflare-2-token is no longer used"), "{shown}");
    assert!(!home.read("dynflare.toml").contains("cloudflare-2"));
}

#[dynflare_testkit::test]
async fn given_credentials_become_an_account_if_the_saved_one_cannot_write_the_name() {
    let servers = [(); 2].map(|()| TestNameServer::start(NameServerKind::Bind));
    let (home, [Some(first), Some(second)]) = (ConfiguredUser::new().await, servers) else {
        return;
    };
    let add = async |name: &str, server: &TestNameServer, key| {
        let credentials =
            format!("--credential server={} {}", server.v4(), home.token_option(&key_text(key)));
        home.type_in(&format!("add rfc2136:example.org:A:{name} --yes {credentials}"))
            .await
            .exits(0)
    };

    add("home", &first, HOME_ONLY).await;
    assert_says(&add("nas", &first, KEYS[0]).await, "and the account `rfc2136-2`");
    assert_says(&add("git", &second, KEYS[0]).await, "and the account `rfc2136-3`");

    let counts = |server: &TestNameServer| {
        ["nas", "git"].map(|name| server.read(&format!("{name}.example.org"), "A").len())
    };
    assert_eq!([counts(&first), counts(&second)], [[1, 0], [0, 1]]);
}

#[dynflare_testkit::test]
async fn a_lost_secret_of_another_account_does_not_prevent_a_task() {
    let home = ConfiguredUser::new().await;
    home.type_in(&format!(
        "add vpn.example.net --provider cloudflare {}",
        home.token_option(NET_TOKEN)
    ))
    .await
    .exits(0);
    fs::remove_file(home.path("cloudflare-2-token")).expect("a file");
    for task in [
        "set home.example.org ttl=120",
        "add nas.example.org",
        "remove nas.example.org --delete-records",
    ] {
        home.type_in(task).await.exits(0);
    }

    fs::remove_file(home.path("token")).expect("a file");
    home.type_in(&format!("login cloudflare {}", home.token_option(NEW_TOKEN))).await.exits(0);
    home.type_in(&format!("login cloudflare-2 {}", home.token_option(NET_TOKEN))).await.exits(0);
    home.type_in("check").await.exits(0);
}

#[dynflare_testkit::test]
async fn a_script_that_adds_a_name_with_a_revoked_token_is_not_asked_for_a_provider() {
    let home = ConfiguredUser::new().await;
    std::fs::write(home.path("revoked"), "cfut_revoked").expect("the test owns the folder");
    home.edit("file:token", "file:revoked");
    let ran = home.run(&["add", "nas.example.org"]).await.exits(1);
    assert!(!ran.stderr.contains("--provider"), "{ran:?}");
}
