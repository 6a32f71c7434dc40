//! Tests of invalid files, variables and arguments, with the exact error messages.

use super::*;

#[test]
fn shows_all_errors_of_a_file_with_their_locations() {
    let text = "\
version = 1
records = [\"cloudflare:example.org:A:home\", \"cloudfare:example.org:A:x\", 5]
pannel = 5
quorum = \"3\"
deadline = 10
allow = [\"198.51.100.1/24\"]

[providers.cloudflare]
tokn = \"s3cret\"
base_url = \"ftp://example.org\"

[providers.work]
type = \"cloudfare\"

[sources.mine]
trust = \"voter\"
";
    let expected = "\
error: unknown provider or account `cloudfare`
 --> dynflare.toml:2:46
  |
2 | records = [\"cloudflare:example.org:A:home\", \"cloudfare:example.org:A:x\", 5]
  |                                              ^^^^^^^^^
  hint: did you mean `cloudflare`?
error: `records`: expected a string, found a number
 --> dynflare.toml:2:74
  |
2 | records = [\"cloudflare:example.org:A:home\", \"cloudfare:example.org:A:x\", 5]
  |                                                                          ^
error: unknown setting `pannel`
 --> dynflare.toml:3:1
  |
3 | pannel = ***
  | ^^^^^^
  hint: did you mean `panel`?
error: `quorum`: expected a whole number, found a string
 --> dynflare.toml:4:11
  |
4 | quorum = \"3\"
  |           ^
error: `deadline`: expected a duration such as \"10s\", found the number 10
 --> dynflare.toml:5:12
  |
5 | deadline = 10
  |            ^^
  hint: write the unit: \"10s\"
error: `allow`: bits are set beyond the prefix length
 --> dynflare.toml:6:11
  |
6 | allow = [\"198.51.100.1/24\"]
  |           ^^^^^^^^^^^^^^^
error: unknown key in `[providers.cloudflare]`: `tokn`
 --> dynflare.toml:9:1
  |
9 | tokn = \"***\"
  | ^^^^
  hint: did you mean `token`?
error: `base_url`: expected a URL that starts with https:// or http://
  --> dynflare.toml:10:13
   |
10 | base_url = \"ftp://example.org\"
   |             ^^^^^^^^^^^^^^^^^
error: `type`: unknown provider `cloudfare`
  --> dynflare.toml:13:9
   |
13 | type = \"cloudfare\"
   |         ^^^^^^^^^
  hint: did you mean `cloudflare`?
error: the source `mine` has no `spec`
  --> dynflare.toml:15:10
   |
15 | [sources.mine]
   |          ^^^^
  hint: add `spec = \"url:https://…\"`
";
    assert_eq!(rendered(text), expected);
}

/// File (after `version = 1`), message, marked text, hint.
const FILES: &[(&str, &str, &str, &str)] = &[
    ("panel = 100", "`panel`: expected a number from 1 to 99, found 100", "100", ""),
    ("panel = 1.5", "`panel`: expected a whole number, found a number with a fraction", "1.5", ""),
    ("panel = true", "`panel`: expected a whole number, found `true` or `false`", "true", ""),
    (
        "panel = 99999999999999999999",
        "`panel`: expected a whole number, found a number that is too large",
        "99999999999999999999",
        "",
    ),
    ("panel = [1]", "`panel`: expected a whole number, found an array", "[1]", ""),
    ("panel = 2026-01-01", "`panel`: expected a whole number, found a date", "2026-01-01", ""),
    ("owner = 5", "`owner`: expected a string, found a number", "5", ""),
    (
        "owner = \"a b\"",
        "`owner`: an owner must consist of 1 to 32 letters, digits, `_` or `-`",
        "a b",
        "",
    ),
    (
        "rule = \"majorty\"",
        "`rule`: expected `majority` or `plurality`, found `majorty`",
        "majorty",
        "did you mean `majority`?",
    ),
    (
        "deadline = \"10\"",
        "`deadline`: expected a duration such as `10s`, `500ms` or `2m`, found `10`",
        "10",
        "write the unit: `10s`",
    ),
    ("deadline = \"1h\"", "`deadline`: expected a duration from 1s to 5m, found 1h", "1h", ""),
    (
        "deny = [\"192.0.2.1\"]",
        "`deny`: expected ADDRESS/LENGTH, such as 198.51.100.0/24 or 2001:db8::/32",
        "192.0.2.1",
        "",
    ),
    ("deny = 5", "`deny`: expected an array of strings, found a number", "5", ""),
    (
        "quorum = 2\npanel = 4",
        "a quorum of 2 is not a majority of a panel of 4; it must be at least 3",
        "2",
        "",
    ),
    ("quorum = 4\npanel = 3", "a quorum of 4 cannot be reached by a panel of 3", "4", ""),
    (
        "pool = [\"static:192.0.2.1\"]\npanel = 5",
        "`quorum` is 3, but `pool` has only 1 independent trusted source",
        "[\"static:192.0.2.1\"]",
        "add sources that someone else runs, or set `quorum = 1` to trust a single one",
    ),
    (
        "records = [\"cloudflare:example.org:AAAA:a\"]\n\
         pool = [\"url:http://192.0.2.1/\"]\n\
         quorum = 1",
        "`pool` has no trusted source for IPv6, which a.example.org AAAA requires",
        "[\"url:http://192.0.2.1/\"]",
        "add a source that supports IPv6; `dynflare sources` lists them",
    ),
    ("pool = []", "`pool`: the list is empty", "[]", ""),
    (
        "pool = [\"ipfy\"]\nquorum = 1",
        "`pool`: unknown source `ipfy`",
        "ipfy",
        "did you mean `ipify`?",
    ),
    ("pool = [\"ipify\", \"ipify\"]\nquorum = 1", "`pool`: `ipify` is listed twice", "ipify", ""),
    ("providers = 5", "`providers`: expected tables, such as `[providers.NAME]`", "***", ""),
    ("providers.x = 5", "`providers`: expected a table, such as `[providers.x]`", "x", ""),
    (
        "[providers.work]",
        "the account `work` has no `type`",
        "work",
        "set `type` to one of the providers that `dynflare providers` lists",
    ),
    (
        "[providers.\"a b\"]",
        "`providers`: a name can only contain letters, digits, `-` and `_`",
        "\"a b\"",
        "",
    ),
    (
        "[providers.cloudflare]\nserver = \"ns1.example.org\"",
        "unknown key in `[providers.cloudflare]`: `server`",
        "server",
        "move `server` to the table `[providers.NAME]` that it belongs to",
    ),
    (
        "proxied = true",
        "unknown setting `proxied`",
        "proxied",
        "this is an option of a record: write `\"home.example.org?proxied=true\"` in `records`",
    ),
    (
        "[providers.cloudflare]\nenforce = true",
        "unknown key in `[providers.cloudflare]`: `enforce`",
        "enforce",
        "this is an option of a record: write `\"home.example.org?enforce=true\"` in `records`",
    ),
    (
        "[providers.cloudflare]\nrecords = [\"cloudflare:example.org:A:home\"]",
        "unknown key in `[providers.cloudflare]`: `records`",
        "records",
        "move `records` to the top of the file, below `version`",
    ),
    (
        "records = [\"cloudflare:example.org:A,AAAA:home\"]",
        "unsupported record type `A,AAAA`",
        "A,AAAA",
        "combine types with a plus: `A+AAAA`",
    ),
    (
        "token = \"s3cret\"",
        "unknown setting `token`",
        "token",
        "move `token` to the table `[providers.NAME]` that it belongs to",
    ),
    ("[providers.cloudflare]\ntoken = 5", "`token`: the value must be a string", "***", ""),
    (
        "[providers.rfc2136]\nserver = \"ns1.example.org:x\"",
        "`server`: \"ns1.example.org:x\" is not a server: expected NAME, ADDRESS, NAME:PORT, \
         IPV4:PORT or [IPV6]:PORT",
        "ns1.example.org:x",
        "",
    ),
    (
        "[providers.rfc2136]\ntransport = \"tpc\"",
        "`transport`: expected `auto`, `tcp`, `tls` or `udp`, found `tpc`",
        "tpc",
        "did you mean `tcp`?",
    ),
    (
        "[providers.rfc2136]\nkey_algorithm = \"hmac-md5\"\nkey_name = \"a\"\nkey_secret = \"x\"",
        "`key_algorithm`: expected `hmac-sha256`, `hmac-sha384` or `hmac-sha512`, found `hmac-md5`",
        "hmac-md5",
        "",
    ),
    ("[providers.rfc2136]\nkey_name = \"a\"", "`key_name` requires `key_secret`", "a", ""),
    (
        "[providers.rfc2136]\nkey_secret = \"s3cret\"",
        "`key_secret` requires `key_name`",
        "\"***\"",
        "",
    ),
    (
        "[providers.rfc2136]\nkey_name = \"a\"\nkey = \"s3cret\"",
        "`key` and `key_name` cannot be used together",
        "\"***\"",
        "",
    ),
    (
        "[sources.ident.me]\nurl = \"https://example.org\"",
        "`sources`: `ident.me` needs quotes",
        "ident",
        "write `[sources.\"ident.me\"]`",
    ),
    (
        "[sources.ipify]\nspec = \"url:https://example.org\"",
        "`spec` cannot be changed for the built-in source `ipify`",
        "url:https://example.org",
        "use another name for your own source",
    ),
    (
        "pool = [\"mine\"]\n\
         quorum = 1\n\
         [sources.mine]\n\
         url = \"https://example.org\"\n\
         spec = \"ipify\"",
        "`url` is only supported for built-in sources, and `mine` is not one",
        "https://example.org",
        "set `spec = \"url:https://…\"` for your own source",
    ),
    (
        "[[records]]\nttl = 5",
        "`record` is missing",
        "[[records]]",
        "add `record = \"PROVIDER:ZONE:TYPE:NAME\"`",
    ),
    (
        "records = [{ record = \"cloudflare:example.org:A:a\", ttl = \"5\" }]",
        "`ttl`: expected a whole number, found a string",
        "5",
        "",
    ),
    (
        "records = [{ record = \"cloudflare:example.org:A:a\", tll = 5 }]",
        "unknown option `tll`",
        "tll",
        "did you mean `ttl`?",
    ),
    (
        "records = [\"cloudflare:example.org:A:a?ttl=5\"]",
        "`ttl`: Cloudflare accepts 1 (automatic) or 30 to 86400 seconds, not 5",
        "ttl",
        "",
    ),
    (
        "records = [\"gandi:example.org:A:a?ttl=60\", \"desec:example.dedyn.io:A:@?ttl=60\"]",
        "`ttl`: Gandi LiveDNS accepts 300 seconds or more, not 60",
        "ttl",
        "",
    ),
    (
        "records = [\"rfc2136:example.org:A:a?proxied=true\"]",
        "RFC 2136 (DNS UPDATE) does not support Cloudflare's proxy",
        "proxied",
        "",
    ),
    (
        "records = [\"rfc2136:example.org:A:a?zone_id=0\"]",
        "RFC 2136 (DNS UPDATE) does not support `zone_id`",
        "zone_id",
        "",
    ),
    (
        "records = [\"duckdns:example.org:A:a\"]",
        "Duck DNS does not support hostnames outside duckdns.org",
        "duckdns:example.org:A:a",
        "if a.example.org is an alias (CNAME) of your hostname at Duck DNS, remove it from your \
         configuration, because it already gets the same IP address; otherwise, use the provider \
         of its domain",
    ),
    (
        "records = [\"duckdns:auto:A:a.example.org\"]",
        "Duck DNS does not support hostnames outside duckdns.org",
        "duckdns:auto:A:a.example.org",
        "if a.example.org is an alias (CNAME) of your hostname at Duck DNS, remove it from your \
         configuration, because it already gets the same IP address; otherwise, use the provider \
         of its domain",
    ),
    (
        "records = [\"duckdns:duckdns.org:A:@\"]",
        "Duck DNS does not support records for the zone itself (`@`)",
        "duckdns:duckdns.org:A:@",
        "",
    ),
    (
        "records = [\"cloudflare:example.org:A:a\", \"cloudflare:example.org:A:a?ttl=60\"]",
        "a.example.org A at cloudflare is listed twice with different settings",
        "cloudflare:example.org:A:a?ttl=60",
        "remove one of them; the first is `cloudflare:example.org:A:a` (dynflare.toml:2)",
    ),
    (
        "records = [\"nowhere:example.org:A:a\"]",
        "unknown provider or account `nowhere`",
        "nowhere",
        "run `dynflare providers` to list all providers, or define your own in a table \
         `[providers.NAME]`",
    ),
    (
        "records = [\"cloudflare:example.org:A:\\u0061?tll=5\"]",
        "unknown option `tll`",
        "\"cloudflare:example.org:A:\\u0061?tll=5\"",
        "did you mean `ttl`?",
    ),
];

#[test]
fn every_invalid_file_has_a_message_a_location_and_a_hint() {
    for (text, message, underlined, hint) in FILES {
        let text = format!("version = 1\n{text}\n");
        let errors = from_text(&text).expect_err(&text);
        let [error] = errors.as_slice() else { panic!("{text}: {errors:#?}") };
        let location = error.location.as_ref().expect("a file has places");
        assert_eq!(error.message(), *message, "{text}");
        assert_eq!(&location.config_text().shown()[location.shown_range()], *underlined, "{text}");
        assert_eq!(error.hint().unwrap_or_default(), *hint, "{text}");
    }
}

#[test]
fn a_file_needs_a_supported_version() {
    assert_eq!(
        rendered("panel = 5\n"),
        "error: `version` is missing
 --> dynflare.toml:1:1
  |
1 | panel = 5
  | ^
  hint: add `version = 1` at the top of the file
"
    );
    assert_eq!(
        rendered("version = 2\n"),
        "error: `version`: only version 1 is supported
 --> dynflare.toml:1:11
  |
1 | version = 2
  |           ^
  hint: set `version = 1`
"
    );
    good(from_file("\n# nothing yet\n"));
}

#[test]
fn misplaced_credentials_are_not_also_reported_as_missing() {
    for (table, message) in [
        ("[providers.cloudflare]\ntokn = \"t\"", "unknown key in `[providers.cloudflare]`: `tokn`"),
        ("[provider.cloudflare]\ntoken = \"t\"", "unknown setting `provider`"),
        ("token = \"t\"", "unknown setting `token`"),
    ] {
        let file = format!("version = 1\nrecords = [\"{RECORD}\"]\n{table}\n");
        let case =
            Case { file: &file, world: [], arguments: &[], secrets: SecretsToRead::ReadRecords };
        let errors = case.load().expect_err(table);
        let messages: Vec<&str> = errors.iter().map(Diagnostic::message).collect();
        assert_eq!(messages, [message]);
    }
}

#[test]
fn reports_invalid_variables_by_name() {
    for (name, value, message, hint) in [
        ("DYNFLARE_PANEL", "many", "`panel`: expected a whole number, found `many`", None),
        (
            "DYNFLARE_PANNEL",
            "5",
            "unknown environment variable $DYNFLARE_PANNEL",
            Some("did you mean $DYNFLARE_PANEL?"),
        ),
        (
            "DYNFLARE_FREQUENCY",
            "5",
            "unknown environment variable $DYNFLARE_FREQUENCY",
            Some("run `dynflare config` to list all settings"),
        ),
        (
            "DYNFLARE_DEADLINE",
            "10",
            "`deadline`: expected a duration such as `10s`, `500ms` or `2m`, found `10`",
            Some("write the unit: `10s`"),
        ),
        (
            "RECORDS",
            "cloudflare:example.org:TXT:@?content=a,b",
            "this is not a full hostname",
            Some("records are separated by commas; write a comma in an option as `%2C`"),
        ),
        (
            "RECORDS",
            "cloudflare:example.org:A",
            "expected four fields separated by colons, found 3",
            Some("records are separated by commas; combine types with a plus: `A+AAAA`"),
        ),
        (
            "RECORDS",
            "AAAA:home.example.org",
            "expected four fields separated by colons, found 2",
            Some("records are separated by commas; combine types with a plus: `A+AAAA`"),
        ),
    ] {
        let case =
            Case { file: "", world: [(name, value)], arguments: &[], secrets: SecretsToRead::None };
        let errors = case.load().expect_err(name);
        let [error] = errors.as_slice() else { panic!("{errors:#?}") };
        assert_eq!(error.message(), message);
        assert_eq!(error.hint(), hint);
        let origin = error.location.as_ref().map(|location| location.origin().to_string());
        assert_eq!(origin, Some(format!("${name}")));
    }
}

#[test]
fn rejects_a_comment_without_the_owner_mark() {
    let comment = "cloudflare:example.org:A:a?comment=dynflare";
    let environment = [("DYNFLARE_OWNER", "attic"), ("RECORDS", comment)];
    let errors =
        Case { file: "", world: environment, arguments: &[], secrets: SecretsToRead::None }
            .load()
            .expect_err("no mark");
    assert_eq!(
        errors[0].message(),
        "the comment must contain `dynflare:attic` to mark the record as managed"
    );
}

#[test]
fn shortens_a_long_line_around_the_error() {
    let names: Vec<String> =
        (0..40).map(|index| format!("cloudflare:example.org:A:n{index:02}")).collect();
    let records = names.join(",").replace("n20", "n..x");
    let environment = [("RECORDS", records.as_str())];
    let errors =
        Case { file: "", world: environment, arguments: &[], secrets: SecretsToRead::None }
            .load()
            .expect_err("a bad name");
    assert_eq!(
        errors[0].to_string(),
        "error: invalid hostname: a label between two dots is empty
  --> $RECORDS
   | \
       …A:n18,cloudflare:example.org:A:n19,cloudflare:example.org:A:n..x,cloudflare:example.org:A:n21,cloudflare:example.org:A:n22,c…
   |                                                              ^^^^"
    );
}

#[cfg(unix)]
#[test]
fn reports_a_variable_that_is_not_utf8_only_if_dynflare_uses_it() {
    use std::ffi::OsString;
    use std::os::unix::ffi::OsStringExt;
    let bytes = || OsString::from_vec(vec![0xff, 0xfe]);
    let environment = ["LS_COLORS", "CLOUDFLARE_API_TOKEN", "DYNFLARE_OWNER"]
        .map(|name| (OsString::from(name), bytes()));
    let errors =
        load(&Environment::from_os(environment), &ConfigArguments::default(), SecretsToRead::None)
            .expect_err("two known variables");
    let messages: Vec<_> = errors.iter().map(Diagnostic::message).collect();
    assert_eq!(
        messages,
        [
            "the value of $CLOUDFLARE_API_TOKEN is not valid UTF-8",
            "the value of $DYNFLARE_OWNER is not valid UTF-8"
        ]
    );
}

#[test]
fn reports_an_unreadable_file_with_the_origin_of_its_path() {
    let environment = Environment::from([("DYNFLARE_CONFIG", "/nowhere/dynflare.toml")]);
    let errors = load(&environment, &ConfigArguments::default(), SecretsToRead::None)
        .expect_err("there is no such file");
    assert_eq!(
        errors[0].to_string(),
        "error: cannot read the configuration file `/nowhere/dynflare.toml`: no such file or \
directory
  --> $DYNFLARE_CONFIG
   | /nowhere/dynflare.toml
   | ^^^^^^^^^^^^^^^^^^^^^^
  hint: correct the path, or create the file with `dynflare init`"
    );
    let directory = tempfile::tempdir().expect("a temporary folder");
    let mut arguments = ConfigArguments::default();
    arguments.set_config(Some(write_private(&directory, "x.toml", [0x7f, 0])));
    let errors =
        load(&Environment::default(), &arguments, SecretsToRead::None).expect_err("no text");
    let expected = "x.toml`: it is not a text file; if it is one, save it as UTF-8";
    assert!(errors[0].message().ends_with(expected), "{}", errors[0].message());
    assert!(errors[0].to_string().contains("--> --config"), "{}", errors[0]);
}

#[cfg(not(feature = "serve"))]
#[test]
fn a_table_for_a_missing_feature_is_an_error_with_a_hint() {
    let text = rendered("version = 1\n\n[serve]\nname = \"ns.example.org\"\n");
    assert!(text.starts_with("error: this binary was built without `serve`\n"), "{text}");
    assert!(text.contains("--> dynflare.toml:3"), "{text}");
    assert!(text.contains("hint: use a build with the feature `serve`"), "{text}");
}
