//! Tests of secrets: where they are read from, what is removed from them, and that no output
//! contains them.

use super::*;

const PLANTED: &str = "s3cret-s3cret";

/// The only secret of the Cloudflare account, and the notes.
fn token(result: Loaded) -> (String, Vec<String>) {
    let (settings, notes) = good(result);
    let secrets = settings.secrets();
    assert_eq!(secrets.len(), 1);
    (secrets[0].expose().to_owned(), notes.into_iter().map(|note| note.problem.title).collect())
}

#[test]
fn removes_what_was_copied_by_mistake_with_a_note() {
    for (text, note) in [
        ("tok-en_1", ""),
        ("tok-en_1\n", "removed line breaks from the token"),
        ("tok-en_1\r\n", "removed line breaks from the token"),
        (" tok-en_1 ", "removed spaces from the token"),
        ("\u{feff}tok-en_1", "removed a byte order mark from the token"),
        ("\"tok-en_1\"", "removed quotes from the token"),
        ("'tok-en_1'", "removed quotes from the token"),
        ("Bearer tok-en_1", "removed `Bearer` from the token"),
        (
            "\u{feff}\"bearer  tok-en_1\"\r\n",
            "removed line breaks and a byte order mark and quotes and `Bearer` and spaces from the \
             token",
        ),
    ] {
        let (secret, notes) =
            token(from_world([("CLOUDFLARE_API_TOKEN", text), ("RECORDS", RECORD)]));
        assert_eq!(secret, "tok-en_1", "{text:?}");
        let notes = notes.join("; ");
        if text.starts_with('\u{feff}') && !note.starts_with("removed a byte") {
            assert!(
                ["line breaks", "byte order mark", "quotes", "`Bearer`"]
                    .iter()
                    .all(|description| notes.contains(description))
            );
        } else {
            assert_eq!(notes, note, "{text:?}");
        }
    }
}

#[test]
fn accepts_tokens_of_every_format() {
    for text in [
        "Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQ-_TOFYY1",
        "cfut_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678",
        "cfat_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678",
        "x",
    ] {
        assert_eq!(
            token(from_world([("CLOUDFLARE_API_TOKEN", text), ("RECORDS", RECORD)])).0,
            text
        );
    }
}

#[test]
fn reports_a_variable_or_a_line_in_the_place_of_a_secret() {
    const VARIABLE: &str = "this is a variable, not the token";
    const LINE: &str = "this is a line `NAME = VALUE`, not the token";
    for (text, message) in [
        ("${CLOUDFLARE_API_TOKEN}", VARIABLE),
        ("$CLOUDFLARE_API_TOKEN", VARIABLE),
        ("dns_cloudflare_api_token = s3cret-s3cret", LINE),
        ("dns_cloudflare_api_token=s3cret-s3cret", LINE),
        ("CF_KEY=s3cret-s3cret", LINE),
    ] {
        let directory = tempfile::tempdir().expect("a temporary folder");
        let path = write_private(&directory, "token", text);
        let path = path.to_str().expect("UTF-8");
        for environment in [("CLOUDFLARE_API_TOKEN", text), ("CLOUDFLARE_API_TOKEN_FILE", path)] {
            let errors = from_world([environment, ("RECORDS", RECORD)]).expect_err("not a token");
            assert_eq!(errors[0].message(), message, "{text}");
            assert!(!errors[0].to_string().contains(PLANTED), "{}", errors[0]);
        }
    }
}

#[test]
fn accepts_passwords_that_resemble_a_variable_or_a_line() {
    for password in [
        "$ecret",
        "pa$$=word",
        "a=b",
        "dGVzdA==",
        "a_b==",
        "${",
        "$A",
        "x y = z",
        "Monkey=123",
        "monkey = 123",
        "Turkey=1=2",
        "R2_D2=robot",
        "Lucky_Key=7",
        "$R2_D2",
        "${Monkey}",
        "api_key==",
        "api_token=",
    ] {
        let world = [("DUCKDNS_TOKEN", password), ("RECORDS", "a.duckdns.org")];
        assert_eq!(good(from_world(world)).0.secrets()[0].expose(), password);
    }
}

#[test]
fn reads_a_secret_in_a_file_that_powershell_has_written() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let bytes: Vec<u8> = "\u{feff}tok-en_1\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let path = write_private(&directory, "token", bytes);
    let path = path.to_str().expect("UTF-8");
    assert_eq!(
        token(from_world([("CLOUDFLARE_API_TOKEN_FILE", path), ("RECORDS", RECORD)])).0,
        "tok-en_1"
    );
}

#[test]
fn reports_a_global_key_in_the_place_of_a_token() {
    for text in ["0123456789abcdef0123456789abcdef01234", "cfk_0123456789"] {
        for name in ["CLOUDFLARE_API_TOKEN", "CF_API_TOKEN", "CLOUDFLARE_API_KEY", "CF_API_KEY"] {
            let errors = from_world([(name, text), ("RECORDS", RECORD)]).expect_err(name);
            assert_eq!(
                errors[0].to_string(),
                format!(
                    "error: this is the global API key, not an API token
  --> ${name}
   | ***
   | ^^^
  hint: create a token with Zone.DNS:Edit (https://dash.cloudflare.com/profile/api-tokens), or set \
      CLOUDFLARE_EMAIL and CLOUDFLARE_API_KEY"
                )
            );
        }
    }
}

#[test]
fn a_secret_can_be_a_reference() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let path = write_private(&directory, "token", "from-a-file\n").display().to_string();
    write_private(&directory, "credentials/token", "from-systemd");
    let credentials = directory.path().join("credentials").display().to_string();
    for (text, expected) in [
        (format!("file:{path}"), "from-a-file"),
        ("file:~/token".to_owned(), "from-a-file"),
        ("env:OTHER".to_owned(), "from-a-variable"),
        ("cmd:printf from-a-command\\n".to_owned(), "from-a-command"),
        ("credential:token".to_owned(), "from-systemd"),
    ] {
        let directory_path = directory.path().display().to_string();
        let (secret, notes) = token(from_world([
            ("CLOUDFLARE_API_TOKEN", text.as_str()),
            ("RECORDS", RECORD),
            ("OTHER", "from-a-variable"),
            ("HOME", directory_path.as_str()),
            ("CREDENTIALS_DIRECTORY", credentials.as_str()),
        ]));
        assert_eq!((secret.as_str(), notes.len()), (expected, 0), "{text}");
    }
    for name in ["CLOUDFLARE_API_TOKEN_FILE", "CF_API_TOKEN_FILE", "CLOUDFLARE_API_KEY_FILE"] {
        assert_eq!(
            token(from_world([(name, path.as_str()), ("RECORDS", RECORD)])).0,
            "from-a-file",
            "{name}"
        );
    }
}

#[test]
fn commands_outside_the_service_read_a_credential_next_to_the_configuration() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let text = "version = 1\n\
                records = [\"cloudflare:example.org:A:home\"]\n\
                [providers.cloudflare]\n\
                token = \"credential:cloudflare-token\"\n";
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(write_private(&directory, "dynflare.toml", text)));
    let load = || super::super::load(&Environment::default(), &arguments, SecretsToRead::All);
    let errors = load().expect_err("no such file");
    assert_eq!(
        errors[0].message(),
        "cannot read the token: systemd has not passed the credential `cloudflare-token`"
    );
    write_private(&directory, "cloudflare-token", "from-the-installation\n");
    assert_eq!(token(load()).0, "from-the-installation");
}

#[cfg(unix)]
#[test]
fn a_program_that_closes_its_output_must_still_end_in_time() {
    use crate::secrets::secret::{SecretReference, SecretReferenceFormat};
    use crate::values::origin::{ConfigInput, ConfigText};
    let directory = tempfile::tempdir().expect("a temporary folder");
    let reference = SecretReference {
        text: dynflare_net::secret::Secret::new(""),
        kind: SecretReferenceFormat::Value,
        lines: dynflare_provider::registry::FieldLines::One,
        location: ConfigText::secret_location(ConfigInput::Variable("TOKEN".into())),
        noun: "the token".into(),
    };
    let run = |script: &str, timeout| {
        let script =
            write_private(&directory, "script", format!("printf tok-en_1; exec >&-; {script}"));
        reference
            .run(&format!("sh {}", script.display()), timeout)
            .map_err(|error| error.problem.title)
    };
    assert_eq!(run("exit 0", Duration::from_secs(60)).as_deref(), Ok("tok-en_1"));
    let expected =
        "cannot read the token: the command `sh` did not end within 0.1 s and was stopped";
    assert_eq!(
        run("exec sleep 20", Duration::from_millis(100)).expect_err("it still runs"),
        expected
    );
}

#[test]
fn reports_invalid_references() {
    for (text, message) in [
        (
            "file:/nowhere/token",
            "cannot read the token: `/nowhere/token`: no such file or directory",
        ),
        ("file:", "cannot read the token: nothing follows `file:`"),
        ("env:NOWHERE", "cannot read the token: the environment variable `NOWHERE` is not set"),
        (
            "credential:token",
            "cannot read the token: systemd has not passed the credential `token`",
        ),
        (
            "cmd:/nowhere/pass x",
            "cannot read the token: the command `/nowhere/pass` cannot be started: no such file or \
             directory",
        ),
        ("cmd:false", "cannot read the token: the command `false` failed (exit status: 1)"),
        ("\" \"", "the token is empty"),
        ("a\nb", "the token contains a line break or another control character"),
        ("/etc/token", "this is a path, not a token"),
    ] {
        let errors =
            from_world([("CLOUDFLARE_API_TOKEN", text), ("RECORDS", RECORD)]).expect_err(text);
        assert_eq!(errors[0].message(), message);
    }
    let both =
        [("CLOUDFLARE_API_TOKEN", "a"), ("CLOUDFLARE_API_TOKEN_FILE", "/b"), ("RECORDS", RECORD)];
    let errors = from_world(both).expect_err("both");
    assert_eq!(
        errors[0].message(),
        "$CLOUDFLARE_API_TOKEN and $CLOUDFLARE_API_TOKEN_FILE both set the token"
    );
}

#[test]
fn a_missing_or_empty_file_has_a_hint() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let (empty, missing) =
        (write_private(&directory, "empty", "\n"), directory.path().join("missing"));
    for (path, reason, hint) in [
        (&empty, " is empty", "save the token in this file"),
        (
            &missing,
            ": no such file or directory",
            "save the token in this file, or correct the path",
        ),
    ] {
        let path = path.display().to_string();
        let errors =
            from_world([("CLOUDFLARE_API_TOKEN_FILE", path.as_str()), ("RECORDS", RECORD)]);
        let error = &errors.expect_err("no token")[0];
        assert_eq!(error.message(), format!("cannot read the token: `{path}`{reason}"));
        assert_eq!(error.hint(), Some(hint));
    }
}

#[test]
fn reads_secrets_only_for_accounts_that_a_record_uses() {
    let file = "version = 1\n[providers.cloudflare]\ntoken = \"file:/nowhere\"\n[providers.work]\n\
                type = \"cloudflare\"\ntoken = \"w\"\n";
    let environment = [("RECORDS", "work:example.org:A:a"), ("RFC2136_KEY_FILE", "/nowhere")];
    let case =
        Case { file, world: environment, arguments: &[], secrets: SecretsToRead::ReadRecords };
    assert_eq!(token(case.load()).0, "w");
}

#[test]
fn an_account_without_credentials_gets_a_hint() {
    let errors = from_world([("RECORDS", RECORD)]).expect_err("no credentials");
    assert_eq!(
        errors[0].to_string(),
        "error: no credentials are set for the account `cloudflare`
  --> $RECORDS
   | cloudflare:example.org:A:home
   | ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  hint: create a token with Zone.DNS:Edit (https://dash.cloudflare.com/profile/api-tokens) and set \
      CLOUDFLARE_API_TOKEN, or `token = \"file:…\"` in `[providers.cloudflare]`"
    );
    let errors = from_world([("RECORDS", "rfc2136:example.org:A:a")]).expect_err("no server");
    assert_eq!(errors[0].message(), "the account `rfc2136` has no `server`");
}

#[test]
fn warns_about_a_tsig_key_with_an_algorithm_that_is_not_recommended() {
    let notices = |key: &str| {
        let record = ("RECORDS", "rfc2136:example.org:A:a");
        good(from_world([("RFC2136_SERVER", "192.0.2.1"), ("RFC2136_KEY", key), record])).1
    };
    let notices_for_sha1 = notices("hmac-sha1:dynflare:c2VjcmV0");
    let message = "the TSIG key uses hmac-sha1, which is no longer recommended";
    assert!(
        notices_for_sha1.iter().any(|notice| notice.message() == message),
        "{notices_for_sha1:?}"
    );
    let others = notices("hmac-sha256:dynflare:c2VjcmV0");
    assert!(others.iter().all(|notice| !notice.message().contains("recommended")), "{others:?}");
}

#[test]
fn reads_an_rfc_2136_account_from_variables_or_its_table() {
    let account = |result: Loaded| {
        let (settings, _) = good(result);
        let Some(AccountSettings::Rfc2136(account)) = settings.accounts.values().next().cloned()
        else {
            panic!("no account");
        };
        account
    };
    let record = ("RECORDS", "rfc2136:example.org:A:a");
    for (key, algorithm) in [
        ("hmac-sha512:Dynflare.:c2VjcmV0", "hmac-sha512"),
        ("dynflare:c2VjcmV0", "hmac-sha256"),
        (" sha384:dynflare:c2VjcmV0", "hmac-sha384"),
        ("hmac-sha1:dynflare:c2VjcmV0", "hmac-sha1"),
        (
            "key \"dynflare\" {\n\talgorithm hmac-sha512;\n\tsecret \"c2VjcmV0\";\n};\n",
            "hmac-sha512",
        ),
        (
            "\u{feff}key dynflare {\r\n  secret c2VjcmV0;\r\n  algorithm hmac-sha256;\r\n}\r\n",
            "hmac-sha256",
        ),
    ] {
        let found = account(from_world([
            ("RFC2136_SERVER", "192.0.2.1:5353"),
            ("RFC2136_KEY", key),
            record,
        ]));
        assert_eq!(found.server, "192.0.2.1:5353");
        let key = found.key.expect("a key");
        assert_eq!((key.name.as_str(), key.secret.expose()), ("dynflare", "c2VjcmV0"));
        assert_eq!(key.algorithm.to_string(), algorithm);
    }
    let file = "version = 1\n\
                records = [\"own:example.org:A:a\"]\n\
                [providers.own]\n\
                type = \"rfc2136\"\n\
                server = \"[2001:db8::1]:53\"\n\
                key_name = \"k\"\n\
                key_secret = \"c2VjcmV0\"\n\
                transport = \"tcp\"\n";
    let found = account(
        Case { file, world: [], arguments: &[], secrets: SecretsToRead::ReadRecords }.load(),
    );
    assert_eq!((found.server.as_str(), found.key.is_some()), ("[2001:db8::1]:53", true));
    for (key, message) in [
        (PLANTED, "the TSIG key must have two or three parts separated by colons, found 1"),
        (
            "s3cret-s3cret:k:hmac-sha256",
            "the TSIG key has an unsupported algorithm: use hmac-sha256, hmac-sha384 or \
             hmac-sha512",
        ),
        (
            "k:s3cret-s3cret",
            "the key's secret is not base64: copy the value between the quotes of `secret` in the \
             server's key",
        ),
        ("s3cret s3cret:x", "the TSIG key has an invalid name"),
        (
            "key a {\nalgorithm hmac-md5;\nsecret \"s3cret\";\n};",
            "the TSIG key has an unsupported algorithm: use hmac-sha256, hmac-sha384 or \
             hmac-sha512",
        ),
        (
            "key a {\nsecret \"s3cret\";\n};\nkey b {\nsecret \"s3cret\";\n};",
            "the TSIG key must be one complete `key` statement",
        ),
    ] {
        let environment = [("RFC2136_SERVER", "ns1.example.org"), ("RFC2136_KEY", key), record];
        let errors = from_world(environment).expect_err(key);
        assert_eq!(errors[0].message(), message);
    }
}

#[test]
fn ignores_the_variables_of_another_provider() {
    let file = "version = 1\n[providers.cloudflare]\ntype = \"rfc2136\"\nserver = \"192.0.2.1\"\n";
    let environment = [("RECORDS", RECORD), ("CLOUDFLARE_API_KEY", "k:c2VjcmV0")];
    let (settings, _) = good(
        Case { file, world: environment, arguments: &[], secrets: SecretsToRead::ReadRecords }
            .load(),
    );
    assert!(settings.secrets().is_empty());
}

#[cfg(unix)]
#[test]
fn notes_that_every_user_can_read_a_secret() {
    use std::os::unix::fs::PermissionsExt;
    let directory = tempfile::tempdir().expect("a temporary folder");
    let path = write_private(&directory, "token", "t");
    std::fs::set_permissions(&path, std::fs::Permissions::from_mode(0o644))
        .expect("the permissions can be changed");
    let output = path.display().to_string();
    let (_, notes) =
        token(from_world([("CLOUDFLARE_API_TOKEN_FILE", output.as_str()), ("RECORDS", RECORD)]));
    assert_eq!(notes, [format!("every user on this machine can read the token in `{output}`")]);
    for (text, is_secret) in [
        ("[providers.cloudflare]\ntoken = \"t\"", true),
        ("proxy = \"http://me:t@proxy.example.org:3128\"", true),
        ("proxy = \"http://proxy.example.org:3128\"", false),
        ("[providers.netcup]\ncustomer_number = \"1\"", false),
        ("[providers.netcup]\ncustomer_number = \"1\"\napi_key = \"k\"", true),
        ("[providers.dyndns2]\nserver = \"https://me:t@dyn.example.org\"", true),
    ] {
        let file = write_private(&directory, "dynflare.toml", format!("version = 1\n{text}\n"));
        std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o644))
            .expect("the permissions can be changed");
        let mut arguments = ConfigArguments::default();
        arguments.set_config(Some(file.clone()));
        let (_, notes) = good(load(&Environment::default(), &arguments, SecretsToRead::None));
        let expected =
            format!("every user on this machine can read the secret in `{}`", file.display());
        assert_eq!(notes.iter().any(|note| note.message() == expected), is_secret, "{text}");
    }
}

#[test]
fn names_a_field_as_it_is_written() {
    let file = "version = 1\nrecords = [\"duckdns:auto:A:home.duckdns.org\"]\n\
                [providers.duckdns]\ntoken = \"file:/nowhere/token\"\n";
    let errors = Case { file, world: [], arguments: &[], secrets: SecretsToRead::ReadRecords }
        .load()
        .expect_err("no token");
    assert_eq!(
        errors[0].message(),
        "cannot read `token`: `/nowhere/token`: no such file or directory"
    );
}

/// All output about a loaded configuration.
fn everything(result: &Loaded) -> String {
    match result {
        Ok((settings, notes)) => {
            let rows: Vec<String> = settings
                .effective()
                .iter()
                .map(|row| format!("{row:?} {}", row.to_json()))
                .collect();
            format!("{settings:?} {:?} {rows:?} {}", settings.secrets(), all(notes))
        }
        Err(errors) => all(errors),
    }
}

fn all(findings: &[Diagnostic]) -> String {
    let show = |finding: &Diagnostic| {
        format!(
            "{finding:?}\n{}\n{}\n{}\n",
            finding.render(ColourMode::Never),
            finding.render(ColourMode::Ansi),
            finding.to_json()
        )
    };
    findings.iter().map(show).collect()
}

#[test]
fn no_output_contains_a_secret() {
    let files = [
        "[providers.cloudflare]\ntoken = \"s3cret-s3cret\"",
        "[providers.cloudflare]\ntokn = \"s3cret-s3cret\"",
        "[providers.cloudflare]\ntoken = \"s3cret-s3cret",
        "[providers.cloudflare]\ntoken = s3cret-s3cret",
        "[providers.cloudflare]\ntoken \"s3cret-s3cret\"",
        "[providers.cloudflare]\ntoken = \"s3cret-s3cret\" x",
        "[providers.cloudflare]\ntoken = \"\"\"\ns3cret-s3cret",
        "[providers.cloudflare]\ntoken = [\"s3cret-s3cret\"]",
        "[providers.cloudflare]\ntoken = \"s3cret\\qs3cret-s3cret\"",
        "[providers.cloudflare]\ntoken = \"cmd:printf s3cret-s3cret x\"",
        "[providers.cloudflare]\ntoken = \"cmd:/nowhere s3cret-s3cret\"",
        "[providers.cloudflare]\nemail = \"x\"\nkey = \"s3cret-s3cret\"",
        "[providers.cloudflare]\nkey = \"s3cret-s3cret\"",
        "[providers.cloudflare]\ntoken = \"a\"\ntoken = \"s3cret-s3cret\"",
        "providers.cloudflare = { token = \"s3cret-s3cret\", x = 1 }",
        "providers.cloudflare = \"s3cret-s3cret\"",
        "providers = \"s3cret-s3cret\"",
        "token = \"s3cret-s3cret\"",
        "[providers.rfc2136]\nserver = \"ns1.example.org\"\nkey = \"s3cret-s3cret\"",
        "[providers.rfc2136]\nserver = \"ns1.example.org\"\nkey = \"k:s3cret-s3cret\"",
        "[providers.rfc2136]\n\
         server = \"ns1.example.org\"\n\
         key_name = \"k\"\n\
         key_secret = \"s3cret-s3cret\"",
        "[provider.cloudflare]\ntoken = \"s3cret-s3cret\"",
        "[[providers.cloudflare]]\ntoken = \"s3cret-s3cret\"",
        "s3cret-s3cret",
        "\"s3cret-s3cret\"",
        "# token = \"s3cret-s3cret\"\n= 5",
        "panel = 5 x # token = s3cret-s3cret",
        "[sources.mine]\nspec = \"url:https://ip.example.org/?key=s3cret-s3cret\"",
        "pool = [\"url:https://ip.example.org/?key=s3cret-s3cret\"]",
        "pool = [\"url:https://ip.example.org/?key=s3cret-s3cret\"]\npanel = 1",
        "pool = [\"command:curl https://ip.example.org/?key=s3cret-s3cret\"]\npanel = 1",
        "pool = [\"url:https://u:s3cret-s3cret@ip.example.org/\"]\nquorum = 1",
        "[sources.ipify]\nurl = \"https://u:s3cret-s3cret@ip.example.org/?s3cret\"",
        "[providers.cloudflare] token = \"s3cret-s3cret\"",
        "[providers.cloudflare]\ntoken = #s3cret-s3cret",
        "[providers.cloudflare]\ntoken = 5 # s3cret-s3cret",
        "[providers.rfc2136]\nserver = \"ns1.example.org\" key = \"s3cret-s3cret\"",
        "[providers.rfc2136]\nserver = \"https://u:s3cret-s3cret@ns1.example.org\"",
        "[providers.webhook]\nurl = \"https://u:s3cret-s3cret@dns.example.org\"",
        "[providers.exec]\ncommand = [\"/bin/dns\", \"--password\", \"s3cret-s3cret\", 5]",
        "[providers.exec]\ncommand = \"/bin/dns --password s3cret-s3cret\"",
        "[sources.mine]\nspec = \"command:/bin/ip --password s3cret-s3cret\"",
        "[sources.mine]\nspec = \"command:/bin/ip --password s3cret-s3cret\"\nport = 5",
        "pool = [\"ipify\"\n[providers.cloudflare]\ntoken = \"s3cret-s3cret\"",
        "pool = [\"ipify\",\ntoken = \"s3cret-s3cret\"",
        "rule = \"\"\"majority\ntoken = \"s3cret-s3cret\"",
    ];
    let record = "cloudflare:example.org:A:a,rfc2136:example.org:A:a";
    for file in files {
        let file = format!("version = 1\n{file}\n");
        let case = Case {
            file: &file,
            world: [("RECORDS", record)],
            arguments: &[],
            secrets: SecretsToRead::ReadRecords,
        };
        let output = everything(&case.load());
        assert!(!output.contains("s3cret"), "{file}\n{output}");
    }
    for name in accounts::key_variables() {
        if name == "RFC2136_SERVER" {
            continue;
        }
        for (name, value) in [
            (name.to_owned(), PLANTED),
            (format!("{name}_FILE"), PLANTED),
            (name.to_owned(), "s3cret@s3cret"),
            (name.to_owned(), "s3cret\ns3cret"),
        ] {
            let environment = [
                (name.as_str(), value),
                ("RFC2136_SERVER", "ns1.example.org"),
                ("RECORDS", record),
            ];
            let case = Case {
                file: "",
                world: environment,
                arguments: &[],
                secrets: SecretsToRead::ReadRecords,
            };
            let output = everything(&case.load());
            assert!(!output.contains("s3cret"), "{name}\n{output}");
            let output = format!("{:?}", Environment::from(environment));
            assert!(!output.contains("s3cret"), "{output}");
        }
    }
}

#[test]
fn hides_a_token_in_the_place_of_a_harmless_value() {
    const TOKEN: &str = "cfut_Sn3lZJTBX6kkg7OdcBUAxOO963GEIyGQqnFTOFYY12345678";
    let file =
        format!("version = 1\npool = [\"url:https://ip.example.org/u/{TOKEN}\"]\nquorum = 1\n");
    assert_eq!(good(from_file(&file)).0.secrets()[0].expose(), TOKEN);
    for file in [
        "[providers.cloudflare]\nemail = \"TOKEN\"\nkey = \"me@example.org\"",
        "[providers.rfc2136]\nserver = \"TOKEN:x\"",
        "[TOKEN]\nserver = \"ns1.example.org\"",
        "TOKEN =",
        "rule = \"TOKEN\"",
        "pool = [\"TOKEN\"]",
        "pool = [\"url:https://ip.example.org/u/TOKEN/ip\"]\nquorum = 1\npanel = 1",
    ] {
        let file =
            format!("version = 1\nrecords = [\"{RECORD}\"]\n{}\n", file.replace("TOKEN", TOKEN));
        let output = everything(
            &Case { file: &file, world: [], arguments: &[], secrets: SecretsToRead::ReadRecords }
                .load(),
        );
        assert!(!output.contains("Sn3lZJ"), "{file}\n{output}");
    }
}

#[test]
fn says_where_each_kind_of_credential_is_set() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let folder = directory.path().display().to_string();
    write_private(&directory, "token", PLANTED);
    write_private(&directory, "passed/token", PLANTED);
    let passed = format!("{folder}/passed");
    let environment = || {
        Environment::from([
            ("OTHER", PLANTED),
            ("HOME", folder.as_str()),
            ("CREDENTIALS_DIRECTORY", passed.as_str()),
        ])
    };
    let config = directory.path().join("dynflare.toml").display().to_string();
    let source = |environment: Environment, token: &str| {
        let text = format!(
            "version = 1\n\
             records = [\"duckdns:duckdns.org:A:home\", \"cloudflare:example.org:A:home\"]\n\
             [providers.cloudflare]\n\
             {token}\n\
             [providers.duckdns]\n\
             token = \"file:token\"\n"
        );
        let mut arguments = ConfigArguments::default();
        arguments.set_config(Some(write_private(&directory, "dynflare.toml", &text)));
        let (settings, _) = good(super::super::load(&environment, &arguments, SecretsToRead::All));
        assert_eq!(
            settings.credential_sources["duckdns"].description,
            format!("`token` from `{folder}/token`")
        );
        let source = &settings.credential_sources["cloudflare"];
        assert_eq!(source.can_log_in, !settings.credential_overrides.contains_key("cloudflare"));
        source.description.clone()
    };
    for (token, expected) in [
        ("token = \"file:token\"", format!("`{folder}/token`")),
        ("token = \"file:~/token\"", format!("`{folder}/token`")),
        ("token = \"credential:token\"", format!("`{folder}/token`")),
        ("token = \"env:OTHER\"", "the variable `OTHER`".to_owned()),
        ("token = \"cmd:echo s3cret-s3cret\"", "the command `echo`".to_owned()),
        ("token = \"s3cret-s3cret\"", format!("line 4 of `{config}`")),
    ] {
        let expected = format!("the token from {expected}");
        assert_eq!(source(environment(), token), expected, "{token}");
    }
    let file = format!("{folder}/token");
    for (variable, value, expected) in [
        ("CLOUDFLARE_API_TOKEN", PLANTED, "the variable `CLOUDFLARE_API_TOKEN`".to_owned()),
        ("CF_API_TOKEN_FILE", file.as_str(), format!("`{file}`")),
        ("CLOUDFLARE_API_TOKEN", "credential:token", "the systemd credential `token`".to_owned()),
    ] {
        let expected = format!("the token from {expected}");
        let environment = environment().with(variable, value);
        assert_eq!(source(environment, "token = \"file:token\""), expected, "{variable}");
    }
}
