//! The exact error messages for files that cannot be imported.

use crate::support::import::run;
use dynflare_testkit::folder::Folder;
use std::fs;

#[test]
fn names_the_file_and_line_of_an_import_error() {
    let folder = Folder::new();
    let binary: &[u8] = b"\x7fELF\x02\x01\x01\x00";
    let cases: [(&str, &[u8], &str); 6] = [
        (
            "torn.json",
            b"{\"settings\": [\n  {\"provider\": \"duckdns\",\n",
            "error: cannot import `torn.json`, line 2: the JSON is incomplete\n",
        ),
        (
            "mistyped.json",
            b"{\"settings\": [\n  {\"provider\": [\"duckdns\"]}]}",
            "error: cannot import `mistyped.json`, line 2: `settings[0].provider` must be a single \
             value, not a list\n",
        ),
        ("empty.conf", b"", "error: cannot import `empty.conf`: it is empty\n"),
        (
            "program",
            binary,
            "error: cannot import `program`, line 1: it is not a text file: it contains a zero \
             byte\n  hint: if it is a text file, save it as UTF-8\n",
        ),
        (
            "open.conf",
            b"provider noip.com {\n  username = me\n",
            "error: cannot import `open.conf`, line 1: the section `provider` is not closed\n",
        ),
        (
            "novel.txt",
            b"It was a dark and stormy night.\n",
            "error: cannot import `novel.txt`: it is unclear which client this file belongs to\n  \
             hint: enter the hostnames with `dynflare init`, or name the client with --from: curl, \
             ddclient, newfuture, ddns-go, ddns-updater, dness, duckdns, dynflare, favonia, godns, \
             inadyn, openwrt, oznu, timothymiller\n",
        ),
    ];
    for (name, octets, expected) in cases {
        fs::write(folder.path().join(name), octets).expect("a file");
        let output = run(folder.path(), &["import", name]);
        assert_eq!((output.stderr.as_str(), output.code), (expected, 2), "{name}");
        assert!(output.stdout.is_empty(), "{name}");
    }
    let huge = fs::File::create(folder.path().join("huge.conf")).expect("a file");
    huge.set_len(1 << 30).expect("a sparse file");
    let output = run(folder.path(), &["import", "huge.conf"]);
    assert_eq!(output.stderr, "error: cannot import `huge.conf`: it is larger than 4 MiB\n");
    let output = run(folder.path(), &["import", "nowhere.conf"]);
    assert_eq!(output.stderr, "error: cannot read `nowhere.conf`: no such file or directory\n");
    let output = run(folder.path(), &["import", "."]);
    assert_eq!(output.stderr, "error: cannot read `.`: it is a directory\n");
}

#[test]
fn a_name_needs_its_provider_if_there_are_credentials_of_several() {
    let folder = Folder::new();
    let import = |records: &str| {
        let variables =
            format!("RECORDS={records}\nCLOUDFLARE_API_TOKEN=made\nDUCKDNS_TOKEN=made\n");
        fs::write(folder.path().join("own.env"), variables).expect("a file");
        let output = run(folder.path(), &["import", "own.env"]);
        (output.code, output.stdout, output.stderr)
    };
    let (code, _, report) = import("home.example.org");
    assert_eq!(code, 1, "{report}");
    assert!(report.contains("write the one of this record in front of its hostname"), "{report}");
    let (code, written, report) = import("duckdns:home.duckdns.org");
    assert_eq!(code, 0, "{report}");
    assert!(written.contains("\n    \"home.duckdns.org\", # line 1\n"), "{written}");
    assert!(written.contains("[providers.duckdns] # line 1\ntoken = "), "{written}");
}

#[test]
fn prints_errors_as_json_if_requested() {
    let folder = Folder::new();
    fs::write(folder.path().join("empty.conf"), "").expect("a file");
    let output = run(folder.path(), &["import", "empty.conf", "--json"]);
    let result: serde_json::Value = serde_json::from_str(&output.stdout).expect("JSON");
    assert_eq!(result["mistakes"][0]["message"], "cannot import `empty.conf`: it is empty");
    assert_eq!((result["exit"].as_i64(), output.code), (Some(2), 2));
}

#[test]
fn suggests_a_correction_for_a_misspelled_client() {
    let folder = Folder::new();
    let output = run(folder.path(), &["import", "--from", "ddclinet", "x"]);
    let warnings = output.stderr;
    assert!(
        warnings.starts_with("error: invalid value 'ddclinet' for '--from <CLIENT>'"),
        "{warnings}"
    );
    assert!(warnings.contains("tip: a similar value exists: 'ddclient'"), "{warnings}");
    assert_eq!(output.code, 2);
}

#[test]
fn a_file_without_any_usable_record_is_an_error() {
    let folder = Folder::new();
    fs::write(
        folder.path().join("a.conf"),
        "protocol=googledomains, login=me, password=x home.example.org\n",
    )
    .expect("a file");
    let output = run(folder.path(), &["import", "a.conf"]).exits(1);
    assert!(output.stdout.contains("records = [] # no record could be imported"));
    let warnings = output.stderr;
    assert!(
        warnings.contains("  a.conf:1 `protocol`: the service has been shut down\n"),
        "{warnings}"
    );
    assert!(
        warnings
            .contains("  a.conf:1 `host`: cannot import `home.example.org` without its account\n"),
        "{warnings}"
    );
}

#[test]
fn names_the_settings_file_of_a_container_unless_it_is_imported_as_well() {
    let folder = Folder::new();
    let images = [
        ("ddclient", "lscr.io/linuxserver/ddclient:latest", "ddclient.conf"),
        ("inadyn", "troglobit/inadyn", "inadyn.conf"),
        ("ddns-updater", "qmcgaw/ddns-updater", "config.json"),
        ("timothymiller's cloudflare-ddns", "timothyjmiller/cloudflare-ddns", "config.json"),
    ];
    let message = |client: &str, file: &str| {
        format!("the settings of {client} are in `{file}`: import that file as well")
    };
    for (client, image, file) in images {
        let compose =
            format!("services:\n  ddns:\n    image: {image}\n    volumes: [./config:/config]\n");
        fs::write(folder.path().join("compose.yml"), compose).expect("a file");
        let output = run(folder.path(), &["import", "compose.yml"]);
        assert_eq!(output.code, 1, "{client}");
        assert!(output.stderr.contains(&message(client, file)), "{}", output.stderr);
    }
    let compose = "services:\n  ddns:\n    image: linuxserver/ddclient\n";
    fs::write(folder.path().join("compose.yml"), compose).expect("a file");
    fs::write(
        folder.path().join("ddclient.conf"),
        "use=web\nprotocol=noip, login=me, password=x home.example.org\n",
    )
    .expect("a file");
    let output = run(folder.path(), &["import", "compose.yml", "ddclient.conf"]).exits(0);
    assert!(!output.stderr.contains("import that file"), "{}", output.stderr);
}

#[test]
fn a_device_with_an_invalid_host_id_does_not_get_the_address_of_this_machine() {
    let folder = Folder::new();
    let variables = "CLOUDFLARE_API_TOKEN=x\n\
                     DOMAINS=nas.example.org{hostid6=attic},tv.example.org{hostid6=::5}\n";
    for (prefix, expected) in [("", 2), ("IP6_DEFAULT_PREFIX_LEN=128\n", 1)] {
        fs::write(folder.path().join("ddns.env"), format!("{variables}{prefix}")).expect("a file");
        let output = run(folder.path(), &["import", "ddns.env"]);
        let configuration = output.stdout;
        assert!(configuration.contains("\"cloudflare:auto:A:nas.example.org\""), "{configuration}");
        assert!(!configuration.contains("AAAA:nas"), "{configuration}");
        assert_eq!(configuration.matches(":tv.example.org").count(), expected, "{configuration}");
        assert!(output.stderr.contains("the AAAA record of `nas.example.org` is not imported"));
    }
}
