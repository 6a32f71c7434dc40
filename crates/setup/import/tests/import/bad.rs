//! Malformed input must never cause a panic: truncated, mistyped, empty, binary, huge and hostile
//! files, and random text.

use dynflare_import::{
    ImportFile, ImportOptions, ImportedConfig, LIMIT, SecretPlacement, Tool, import,
};
use proptest::prelude::*;

fn read(
    text: impl Into<Vec<u8>>,
    from: Option<Tool>,
) -> Result<ImportedConfig, (Option<usize>, String)> {
    let file = ImportFile { path: "file".into(), bytes: text.into() };
    import(&[file], &ImportOptions { from, ..ImportOptions::default() })
        .map_err(|(_, error)| (error.line(), error.message))
}

/// The error for a text.
fn mistake(text: impl Into<Vec<u8>>) -> (Option<usize>, String) {
    read(text, None)
        .map(|imported| imported.configuration(&SecretPlacement::Inline))
        .expect_err("the file is refused")
}

fn forced(tool: Tool, text: &str) -> (Option<usize>, String) {
    read(text, Some(tool))
        .map(|imported| imported.configuration(&SecretPlacement::Inline))
        .expect_err("the file is refused")
}

#[test]
fn unreadable_files_are_refused_with_the_line() {
    let at = |line: usize, message: &str| (Some(line), message.to_owned());
    let without_line = |message: &str| (None, message.to_owned());
    assert_eq!(mistake(""), without_line("it is empty"));
    assert_eq!(mistake(" \n\t\n"), without_line("it is empty"));
    assert_eq!(
        mistake(b"protocol=noip\n\x00\x01".to_vec()),
        at(2, "it is not a text file: it contains a zero byte")
    );
    let latin1 = b"protocol=noip\nlogin=\xff\xfe".to_vec();
    assert_eq!(mistake(latin1), at(2, "this line contains characters that are not UTF-8"));
    assert_eq!(mistake(vec![b'a'; LIMIT + 1]), without_line("it is larger than 4 MiB"));
    assert_eq!(
        mistake("lorem ipsum"),
        without_line("it is unclear which client this file belongs to")
    );
    assert_eq!(
        mistake("{\"a\": 1}"),
        without_line("it is unclear which client this JSON belongs to")
    );
    assert_eq!(mistake("{\"settings\": [\n{\"provider\":"), at(2, "the JSON is incomplete"));
    assert_eq!(mistake("{\n\"settings\": [}]"), at(2, "invalid JSON: expected value"));
}

#[test]
fn syntax_and_type_errors_name_the_line() {
    let at = |line: usize, message: &str| (Some(line), message.to_owned());
    assert_eq!(
        mistake("{\n\"settings\": [\n{\"provider\": [1]}]}"),
        at(3, "`settings[0].provider` must be a single value, not a list")
    );
    assert_eq!(
        mistake("{\"settings\": [3]}"),
        at(1, "`settings[0]` must be a table, not a number")
    );
    assert_eq!(mistake("{\"settings\": [\n{}]}"), at(2, "`settings[0].provider` is missing"));
    assert_eq!(
        mistake("protocol=noip\npassword='never closed\nhost.example.org"),
        at(2, "the quote after `password=` is not closed")
    );
    assert_eq!(
        mistake("protocol=noip\nlogin=a"),
        (None, "the file contains no hostnames".to_owned())
    );
    assert_eq!(
        mistake("provider noip.com {\n username = \"a\n}"),
        at(2, "a closing quote is missing")
    );
    assert_eq!(
        mistake("provider noip.com {\n username = a\n"),
        at(1, "the section `provider` is not closed")
    );
    assert_eq!(
        mistake("provider noip.com {\n username\n}"),
        at(2, "expected NAME = VALUE or a section")
    );
    assert_eq!(
        mistake("provider noip.com {\n hostname = { \"a\",\n"),
        at(2, "the list of `hostname` is not closed")
    );
    assert_eq!(forced(Tool::Inadyn, "/* provider x {"), at(1, "a comment is not closed"));
    assert_eq!(
        mistake("dnsconf:\n  - name: [\n"),
        at(3, "invalid YAML: while parsing a node, did not find expected node content")
    );
    assert_eq!(
        mistake("dnsconf:\n  - name: a\n    dns: 3\n"),
        at(3, "`dnsconf[0].dns` must be a table, not a number")
    );
    assert_eq!(
        mistake("[[domains]]\ntype = \"cloudflare\nzone = 1"),
        at(2, "invalid TOML: invalid basic string, expected `\"`")
    );
    assert_eq!(mistake("[[domains]]\nzone = \"a\""), at(1, "`domains[0].type` is missing"));
    assert_eq!(
        mistake("RECORDS=a\nnonsense"),
        (None, "it is unclear which client this file belongs to".to_owned())
    );
    assert_eq!(
        forced(Tool::Oznu, "[Container]\nnonsense"),
        at(2, "expected NAME=value or a section")
    );
    assert_eq!(
        mistake("services: {}\n---\nservices: {}\n"),
        at(3, "a second YAML document begins here")
    );
    assert_eq!(forced(Tool::Favonia, "DOMAINS=\"a"), at(1, "a closing quote is missing"));
    assert_eq!(
        mistake("services:\n  a:\n    image: favonia/cloudflare-ddns\n    environment: 3\n"),
        at(4, "`environment` must be a list or a table, not a number")
    );
}

#[test]
fn limits_nesting_and_yaml_aliases() {
    let deep = format!("{{\"settings\": {}{}}}", "[".repeat(100), "]".repeat(100));
    assert_eq!(mistake(deep), (Some(1), "the JSON is nested more than 64 levels deep".to_owned()));
    let deeper = "[".repeat(100_000);
    assert_eq!(mistake(deeper).1, "the JSON is incomplete");
    let closed = format!("{{\"settings\": {}{}}}", "[".repeat(50_000), "]".repeat(50_000));
    assert_eq!(mistake(closed).1, "the JSON is nested more than 64 levels deep");
    let mut laughs = String::from("a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n");
    for level in 1..12 {
        let before = level - 1;
        let list = vec![format!("*a{before}"); 10].join(", ");
        laughs.extend([format!("a{level}: &a{level} ["), list, "]\n".to_owned()]);
    }
    laughs.push_str("dnsconf: []\n");
    let error = read(laughs, Some(Tool::DdnsGo)).map(|_| ()).expect_err("the file is refused");
    assert_eq!(error.1, "the aliases of the YAML expand to more than 16 MiB");
    let brackets =
        format!("DOMAINS=a.example.org\nCLOUDFLARE_API_TOKEN=x\nPROXIED={}", "(".repeat(50_000));
    assert!(read(brackets, None).is_ok());
}

#[test]
fn treats_credentials_that_look_like_references_as_text() {
    let text = "protocol=noip, login=cmd:reboot, password=env:HOME home.example.org";
    let imported = read(text, None).expect("the file is valid");
    for placement in [SecretPlacement::Inline, SecretPlacement::Files("x/".to_owned())] {
        let configuration = imported.configuration(&placement);
        assert!(
            !configuration.contains("cmd:") && !configuration.contains("env:"),
            "{configuration}"
        );
    }
    let secrets: Vec<Option<&str>> =
        imported.secrets.iter().map(|secret| secret.expose()).collect();
    assert_eq!(secrets, [Some("env:HOME"), Some("cmd:reboot")]);
}

#[test]
fn each_tool_is_found_by_its_identifier() {
    for &tool in Tool::ALL {
        assert_eq!(tool.word().parse(), Ok(tool));
    }
    assert!("nothing".parse::<Tool>().is_err());
}

/// Checks the properties of every successful import.
fn holds(text: &str, imported: &ImportedConfig) {
    // A carriage return alone also ends a line.
    let lines = text.replace("\r\n", "\n").matches(['\n', '\r']).count() + 1;
    for placement in
        [SecretPlacement::Inline, SecretPlacement::Files("dynflare.secrets/".to_owned())]
    {
        let configuration = imported.configuration(&placement);
        let table = configuration.parse::<toml::Table>();
        let table = table.unwrap_or_else(|error| panic!("{error}\n{configuration}\nfrom\n{text}"));
        assert_eq!(table.get("version").and_then(toml::Value::as_integer), Some(1));
        assert_eq!(
            table.get("records").and_then(toml::Value::as_array).map(Vec::len),
            Some(imported.records)
        );
    }
    for finding in &imported.findings {
        assert!(
            finding.place.line >= 1 && finding.place.line <= lines,
            "{finding:?} of {lines} lines"
        );
        assert!(!finding.reason.is_empty() && !finding.setting.contains('\n'), "{finding:?}");
    }
    assert!(imported.secrets.iter().all(|secret| !secret.file.contains(['/', '\\'])));
}

fn words() -> impl Strategy<Value = String> {
    let word = prop_oneof![
        Just("protocol=noip"),
        Just("login=a"),
        Just("password='x y'"),
        Just("host.example.org"),
        Just("\\\n"),
        Just("\n"),
        Just(","),
        Just("provider"),
        Just("custom"),
        Just("{"),
        Just("}"),
        Just("="),
        Just("\""),
        Just("hostname"),
        Just("services:\n  x:\n    image: favonia/cloudflare-ddns\n    environment:\n"),
        Just("      - "),
        Just("DOMAINS=a.example.org{hostid6=::1}"),
        Just("PROXIED=is(a)||sub(b)"),
        Just("CLOUDFLARE_API_TOKEN=t"),
        Just("[[domains]]"),
        Just("type=\"cloudflare\""),
        Just("zone=\"example.org\""),
        Just("records=[\"a\"]"),
        Just(
            "{\"settings\":[{\"provider\":\"duckdns\",\"domain\":\"a.duckdns.org\",\
             \"token\":\"t\"}]}"
        ),
        Just("dnsconf:\n  - dns:\n      name: callback\n      id: https://u@h/\n"),
        Just("#"),
        Just("é"),
        Just("\u{7f}"),
        Just("* * * * * dynflare -r cloudflare:example.org:A:x"),
        Just("web=http://a@b/c?token=d"),
        Just("use=web"),
    ];
    prop::collection::vec(word, 0..24).prop_map(|words| words.join(" "))
}

proptest! {
    #[test]
    fn random_text_does_not_cause_a_panic(text in ".{0,300}", index in 0_usize..12) {
        let from = Tool::ALL.get(index).copied();
        if let Ok(imported) = read(text.clone(), from) {
            holds(&text, &imported);
        }
    }

    #[test]
    fn random_keywords_do_not_cause_a_panic(text in words(), index in 0_usize..12) {
        let from = Tool::ALL.get(index).copied();
        if let Ok(imported) = read(text.clone(), from) {
            holds(&text, &imported);
        }
    }

    #[test]
    fn the_configuration_never_contains_secrets(secret in "[A-Za-z0-9!$%^&*()+/=~-]{8,40}") {
        let text = format!("protocol=noip, login=me, password='{secret}' home.example.org\n");
        let imported = read(text, None).expect("the file is valid");
        let shown = format!(
            "{}{}", imported.configuration(&SecretPlacement::Files("x/".into())), imported.report()
        );
        prop_assert!(!shown.contains(&secret));
        prop_assert_eq!(imported.secrets[0].expose(), Some(secret.as_str()));
        let debug = format!("{imported:?}");
        prop_assert!(!debug.contains(&secret));
    }
}

#[test]
fn a_script_is_not_mistaken_for_the_settings_of_a_client() {
    let function = "api() {\n  curl -s -H \"Authorization: Bearer $token\" \"$base/$1\"\n}\n";
    let message = "it is a script without a known update request";

    for script in [
        format!("#!/bin/sh\nzone=example.org\n{function}api zones\n"),
        format!("zone=example.org\n{function}api zones\n"),
        "#!/usr/bin/env python3\nimport requests\npassword = 'x'\n".to_owned(),
        "#!/bin/sh\nAPI_KEY=x\nZONE=example.org\nNAME=home\ncurl -u $API_KEY $URL/${ZONE}\n"
            .to_owned(),
        "#!/bin/sh\nCF_API_TOKEN=t\nDOMAINS=a.example.org\ncurl -u $CF_API_TOKEN $URL/$DOMAINS\n"
            .to_owned(),
        "#!/bin/sh\nprotocol=https\ncurl \"$protocol://$host\"\n".to_owned(),
    ] {
        let file = ImportFile { path: "update.sh".into(), bytes: script.clone().into() };
        let (_, error) = import(&[file], &ImportOptions::default()).expect_err(&script);

        assert_eq!(error.message, message, "{script}");
        let hint = error.hint.expect(&script);
        assert!(hint.contains("`dynflare init`") && hint.contains("--from"), "{hint}");
    }
}

#[test]
fn a_first_line_like_a_shebang_does_not_turn_the_settings_of_a_client_into_a_script() {
    let ddclient = "server=dyn.example.net\nlogin=user\npassword=secret\nhome.example.org\n";
    let inadyn = "provider duckdns.org {\n  username = token\n  hostname = home.duckdns.org\n}\n";
    let ddns_go = "dnsconf:\n  - dns:\n      name: cloudflare\n      secret: token\n";

    for (start, settings, expected) in [
        ("#!!! do not edit !!!", ddclient, Tool::Ddclient),
        ("#!/usr/sbin/ddclient -file", ddclient, Tool::Ddclient),
        ("#!/bin/sh\nprotocol=dyndns2", ddclient, Tool::Ddclient),
        ("#!/usr/bin/env -S inadyn -f", inadyn, Tool::Inadyn),
        ("#!/bin/sh", inadyn, Tool::Inadyn),
        ("#!/bin/sh", ddns_go, Tool::DdnsGo),
    ] {
        let imported = read(format!("{start}\n{settings}"), None).expect(start);
        assert_eq!(imported.tools, [[expected]], "{start}");
    }
}

#[test]
fn a_script_whose_first_command_looks_like_json_is_imported() {
    let request = "curl -s 'https://www.duckdns.org/update?domains=home&token=secret'";

    for script in [
        format!("#!/bin/bash\n# Duck DNS\n[[ $EUID -eq 0 ]] || exit 1\n{request}\n"),
        format!("[ \"$IP\" = \"$OLD\" ] && exit 0\n{request}\n"),
        format!("#!/bin/sh\n{{\n  {request}\n}} >> duck.log\n"),
    ] {
        let imported = read(script.as_str(), None).expect(&script);

        assert_eq!(imported.tools, [[Tool::Curl]], "{script}");
        assert!(imported.configuration(&SecretPlacement::Inline).contains("home.duckdns.org"));
    }
}

#[test]
fn a_script_that_only_sets_the_variables_of_a_client_is_imported() {
    let plain = "CF_API_TOKEN=t\nDOMAINS=a.example.org\nUPDATE_CRON=@once\nPROXIED=true\n";
    let exported = "export CF_API_TOKEN=t\nexport DOMAINS=a.example.org\nexport TTL=1\n";
    let ping = "curl https://monitor.example.org/ping";

    for script in [
        format!("#!/bin/sh\n{exported}exec ddns\n"),
        format!("#!/bin/sh\n{exported}ddns\n{ping}\n"),
        format!("#!/bin/sh\n{exported}curl -u $CF_API_TOKEN $URL/$DOMAINS && ddns\n"),
        format!("#!/bin/bash -a\n{plain}ddns && {ping}\n"),
        format!("#!/bin/sh\nset -a\n{plain}ddns && {ping} -d \"$DOMAINS\"\n"),
        format!("#!/bin/sh\n# Compare with curl ifconfig.me\n{plain}"),
    ] {
        assert_eq!(read(script.as_str(), None).expect(&script).tools, [[Tool::Favonia]]);
    }
}

#[test]
fn no_direction_mark_of_the_input_is_shown() {
    let json = "{\"settings\": [], \"a\u{202e}b\u{2066}c\": 1}";
    let imported = read(json, None).expect("a file of ddns-updater");
    assert!(imported.report().contains("`abc`"), "{}", imported.report());
    assert!(!imported.configuration(&SecretPlacement::Inline).contains('\u{202e}'));

    let (_, message) = mistake("services:\n  a:\n    image: my/dd\u{202e}x-ddns\n");
    assert_eq!(message, "Dynflare cannot read the settings of `my/ddx-ddns`");
}
