//! Tests of values as people type and paste them: they work, or the message names the cause.

use super::*;
use dynflare_messages::problem::ProblemLevel;

fn with_arguments(arguments: &[(&'static str, &'static str, &str)]) -> Loaded {
    Case { file: "", world: [("HOME", "/home/me")], arguments, secrets: SecretsToRead::None }.load()
}

fn with_token(token: &str) -> Loaded {
    from_world([("RECORDS", "home.example.com"), ("CLOUDFLARE_API_TOKEN", token)])
}

fn first_error(loaded: Loaded) -> String {
    loaded.expect_err("an error")[0].to_string()
}

#[test]
fn a_duration_can_have_several_units() {
    for (text, seconds) in
        [("1h30m", 5400), ("5m0s", 300), ("1h 30min", 5400), ("1.5h", 5400), ("2 days", 172_800)]
    {
        let (settings, _) = good(from_world([("DYNFLARE_AUDIT_INTERVAL", text)]));
        assert_eq!(settings.general.audit_interval.value, Duration::from_secs(seconds), "{text}");
    }
    let (settings, _) = good(with_arguments(&[("deadline", "--deadline", "1m30s\u{200b}")]));
    assert_eq!(settings.general.deadline.value, Duration::from_secs(90));
    for text in ["1h30", "h", "1h-30m", "1M", "1..5h"] {
        let error = first_error(from_world([("DYNFLARE_AUDIT_INTERVAL", text)]));
        assert!(error.contains("expected a duration such as"), "{text}: {error}");
    }
}

#[test]
fn quotes_and_invisible_characters_are_removed_from_a_token() {
    for (token, removed) in [
        ("“test-token”", "quotes"),
        ("„test-token“", "quotes"),
        ("«test-token»", "quotes"),
        ("`test-token`", "quotes"),
        ("```\ntest-token\n```", "quotes and line breaks"),
        ("test-token\u{200b}", "invisible characters"),
        ("\u{200e}‘test\u{ad}-to\u{200d}ken’", "invisible characters and quotes"),
    ] {
        let (settings, notes) = good(with_token(token));
        assert_eq!(settings.secrets()[0].expose(), "test-token", "{token}");
        assert_eq!(notes[0].message(), format!("removed {removed} from the token"));
    }
}

#[test]
fn a_typographic_character_inside_a_value_is_named() {
    let dash = "a typographic dash (U+2013)";
    let error = first_error(with_token("s3cret–token"));
    assert!(error.contains(dash) && !error.contains("s3cret"), "{error}");
    let (settings, notes) =
        good(from_world([("RECORDS", "a.duckdns.org"), ("DUCKDNS_TOKEN", "s3cret–token")]));
    assert_eq!(settings.secrets()[0].expose(), "s3cret–token");
    assert!(
        notes.iter().any(|note| note.message() == format!("`token` contains {dash}")),
        "{notes:?}"
    );
    assert!(
        first_error(with_arguments(&[("records", "--record", "my–home.example.org")]))
            .contains(dash)
    );
    for (key, value) in
        [("records", "“home.example.org”"), ("rule", "“majority”"), ("panel", "“3”")]
    {
        let error = first_error(with_arguments(&[(key, "--argument", value)]));
        assert!(
            error.contains("a typographic quote (U+201C)") || error.contains("did you mean"),
            "{error}"
        );
    }
}

#[test]
fn invisible_characters_in_the_file_are_removed_or_named() {
    let (settings, _) = good(from_file("version = 1\nstate_dir = \"/state\u{200b}\"\n"));
    assert_eq!(settings.state_dir.value, Some(PathBuf::from("/state")));
    for line in ["\u{200b}panel = 3", "panel = 3\u{2060}", "owner = \"a\"\u{200e}"] {
        let error = rendered(&format!("version = 1\n{line}\n"));
        assert!(error.contains("contains an invisible character (U+20"), "{error}");
    }
}

#[test]
fn a_code_fence_is_named() {
    let settings =
        "version = 1\nrecords = [\"home.example.com\"]\n\n[providers.cloudflare]\ntoken = \"a\"\n";
    for text in [
        format!("```toml\n{settings}```\n"),
        format!("{settings}```"),
        format!("~~~\n{settings}~~~\n"),
    ] {
        let error = first_error(from_file(&text));
        assert!(
            error.starts_with("error: invalid syntax: this line is a Markdown code fence"),
            "{error}"
        );
    }
}

#[test]
fn an_argument_can_contain_several_names() {
    for (text, expected) in [
        ("a.example.org,b.example.org", ["a.example.org", "b.example.org"].as_slice()),
        ("a.example.org, b.example.org?tags=x,y", &["a.example.org", "b.example.org?tags=x,y"]),
        ("a.example.org,", &["a.example.org"]),
        ("a.example.org?tags=x.y,b.example.org", &["a.example.org?tags=x.y,b.example.org"]),
    ] {
        let (settings, _) = good(with_arguments(&[("records", "command line", text)]));
        let mut texts: Vec<&str> =
            settings.records.iter().map(|record| record.text.as_str()).collect();
        texts.dedup();
        assert_eq!(texts, expected);
    }
    let error = first_error(with_arguments(&[(
        "records",
        "--record",
        "cloudflare:example.org:A,AAAA:home",
    )]));
    assert!(error.contains("combine types with a plus"), "{error}");
}

#[test]
fn a_name_with_a_port_is_explained() {
    for text in [
        "home.example.org:8123",
        "home.example.org:8123/lovelace",
        "cloudflare:home.example.org:443",
    ] {
        let error = first_error(with_arguments(&[("records", "--record", text)]));
        assert!(error.starts_with("error: a DNS record has no port"), "{error}");
    }
}

#[cfg(unix)]
#[test]
fn every_path_can_begin_with_the_home_directory() {
    let file = "version = 1\n\
                records = [\"exec:example.org:A:home\"]\n\
                state_dir = \"~/state\"\n\
                ca_file = [\"$HOME/ca.pem\"]\n\
                pool = [\"file:~/address\"]\n\
                quorum = 1\n\
                [providers.exec]\n\
                command = [\"~/bin/update\", \"~/remote\"]\n";
    let world = [("HOME", "/home/me")];
    let (settings, notes) =
        good(Case { file, world, arguments: &[], secrets: SecretsToRead::All }.load());
    assert_eq!(notes, []);
    assert_eq!(settings.state_dir.value, Some(PathBuf::from("/home/me/state")));
    assert_eq!(settings.ca_files[0].value, Path::new("/home/me/ca.pem"));
    assert_eq!(settings.pool.value[0].id, "file:/home/me/address");
    let AccountSettings::Exec(exec) = &settings.accounts["exec"] else { panic!("{settings:?}") };
    assert_eq!(exec.command, ["/home/me/bin/update", "~/remote"]);

    let home = tempfile::tempdir().expect("a temporary folder");
    write_private(&home, "own.toml", "version = 1\nstate_dir = \"~\"\n");
    let environment = Environment::from([
        ("HOME", &*home.path().to_string_lossy()),
        ("DYNFLARE_CONFIG", "~/own.toml"),
    ]);
    assert_eq!(
        state_dir(&environment, &ConfigArguments::default()).0.value.as_deref(),
        Some(home.path())
    );
}

#[test]
fn a_path_that_would_create_a_strange_directory_is_refused() {
    let unknown = "error: `state_dir`: this home directory is unknown";
    assert!(first_error(from_world([("DYNFLARE_STATE_DIR", "~/state")])).starts_with(unknown));
    assert!(
        first_error(with_arguments(&[("state_dir", "--state-dir", "~you/state")]))
            .starts_with(unknown)
    );
    for path in ["\"/state\"", "“/state”"] {
        let error = first_error(with_arguments(&[("state_dir", "--state-dir", path)]));
        assert!(error.starts_with("error: `state_dir`: the path is in quotes"), "{error}");
    }
}

#[cfg(unix)]
#[test]
fn the_check_opens_every_named_file() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (page, token) = (
        write_private(&directory, "own-ca.pem", "<html>404 Not Found</html>"),
        write_private(&directory, "token", "a"),
    );
    let file = format!(
        "version = 1\n\
         panel = 2\n\
         ca_file = [\"{}\", \"/nonexistent/ca.pem\"]\n\
         pool = [\"file:/nonexistent/ip\", \"command:/bin/sh x\"]\n\
         [notify.program]\n\
         command = [\"/nonexistent/notify\"]\n\
         [providers.cloudflare]\n\
         token = \"file:/nonexistent/token\"\n\
         [providers.duckdns]\n\
         token = \"file:{}\"\n",
        page.display(),
        token.display()
    );
    let problems = good(from_file(&file)).0.check_files();
    let expected = [
        (ProblemLevel::Error, "no certificate in PEM format"),
        (ProblemLevel::Error, "/nonexistent/ca.pem"),
        (ProblemLevel::Note, "`pool`: cannot open `/nonexistent/ip`"),
        (ProblemLevel::Note, "`command`: cannot open `/nonexistent/notify`"),
        (ProblemLevel::Note, "`token`: cannot open `/nonexistent/token`"),
    ];
    assert_eq!(problems.len(), expected.len(), "{problems:?}");
    for (problem, (severity, text)) in problems.iter().zip(expected) {
        assert!(problem.problem.level == severity && problem.message().contains(text), "{problem}");
    }
}

#[test]
fn variables_may_keep_the_quotes_of_their_file() {
    let environment = crate::Environment::from([
        ("CLOUDFLARE_API_TOKEN", "\"test-token\""),
        ("RECORDS", "\"home.example.com,nas.example.com\""),
        ("DYNFLARE_SCHEDULE", "'*/5 * * * *'"),
        ("DYNFLARE_SANDBOX", "\"false\""),
        ("DYNFLARE_OWNER", "\"\""),
        ("DYNFLARE_STATE_DIR", "\"/state\""),
        ("TZ", "\"UTC\""),
    ]);
    let loaded =
        crate::load(&environment, &crate::ConfigArguments::default(), crate::SecretsToRead::Run);
    let (settings, _) = loaded.expect("the values are valid");

    assert_eq!(settings.records[0].key().name.as_str(), "home.example.com");
    assert!(!settings.general.sandbox.value);
    assert_eq!(settings.state_dir.value, Some(PathBuf::from("/state")));
}

#[test]
fn a_name_with_http_is_called_a_web_address() {
    let environment = crate::Environment::from([("RECORDS", "http://myhome.duckdns.org")]);
    let loaded =
        crate::load(&environment, &crate::ConfigArguments::default(), crate::SecretsToRead::None);
    assert_eq!(loaded.expect_err("it is no name")[0].message(), "this is a URL, not a hostname");
}

#[test]
fn a_reference_in_quotes_is_never_the_secret() {
    let (settings, _) = good(from_world([
        ("RECORDS", "a.duckdns.org"),
        ("DUCKDNS_TOKEN", "\"env:OTHER\""),
        ("OTHER", "s3cret-token"),
    ]));
    assert_eq!(settings.secrets()[0].expose(), "s3cret-token");

    let error = first_error(with_token("\"'file:/etc/token'\""));
    assert!(error.contains("cannot read the token, because its location is in quotes"), "{error}");
}

#[test]
fn a_cloudflare_token_with_a_space_gets_a_note_and_stops_no_other_account() {
    for token in ["s3cret-token # home", "Authorization: Bearer s3cret-token"] {
        let (_, notes) = with_token(token).expect("the configuration is valid");
        let notes = format!("{notes:?}");
        assert!(notes.contains("contains a space"), "{notes}");
    }
}

#[test]
fn backquotes_are_removed_from_variables_but_a_command_does_not_become_the_owner() {
    let with = |variable| {
        from_world([("RECORDS", "a.duckdns.org"), ("DUCKDNS_TOKEN", "s3cret-token"), variable])
    };

    let (settings, _) = good(with(("DYNFLARE_STATE_DIR", "`/state`")));
    assert_eq!(settings.state_dir.value, Some(PathBuf::from("/state")));
    good(with(("DYNFLARE_INTERVAL", "`5m`")));
    good(with(("DYNFLARE_OWNER", "'nas'")));

    let error = first_error(with(("DYNFLARE_OWNER", "`hostname`")));
    assert!(error.contains("a command in backquotes is not run"), "{error}");
}
