//! Secrets in the form in which other programs pass or print them.

use crate::support::tsig_key_file::read_key;
use dynflare_config::{
    ConfigArguments, Environment, PAGE_PASSWORD_VARIABLES, SecretsToRead, account_keys,
};
use dynflare_provider::registry;
use dynflare_testkit::folder::Folder;
use std::collections::BTreeSet;
use std::path::Path;

/// Base64 that looks like comments.
const SECRET: &str = "//AA//AA";

/// The names of all variables that can contain a secret or the path of one.
fn secret_variables() -> BTreeSet<String> {
    let mut names = BTreeSet::from(["DYNFLARE_NOTIFY", PAGE_PASSWORD_VARIABLES[0]].map(Into::into));
    for info in registry::all() {
        names.extend(info.fields.iter().flat_map(|field| field.variables(info.id)));
        let of_keys = account_keys(info).into_iter().flat_map(|key| key.variables);
        names.extend(of_keys.map(|name| (*name).to_owned()));
    }
    names.into_iter().flat_map(|name: String| [format!("{name}_FILE"), name]).collect()
}

/// The effective settings and all messages.
fn outcome(environment: &Environment) -> String {
    let file = (Path::new("dynflare.toml"), "version = 1\n");
    let arguments = ConfigArguments::default();
    match dynflare_config::load_text(environment, &arguments, file, SecretsToRead::All) {
        Ok((settings, notes)) => format!("valid {:?} {notes:?}", settings.effective()),
        Err(errors) => errors.iter().map(ToString::to_string).collect(),
    }
}

#[test]
fn a_secret_variable_with_only_quotes_is_not_set() {
    let folder = Folder::new();
    let token = folder.file("token", "test-token").display().to_string();
    let usual =
        Environment::from([("RECORDS", "home.example.com"), ("CLOUDFLARE_API_TOKEN_FILE", &token)]);
    let expected = outcome(&usual);
    assert!(expected.starts_with("valid"), "{expected}");

    let mut names = secret_variables();
    names.remove("CLOUDFLARE_API_TOKEN_FILE");
    for name in ["CLOUDFLARE_API_TOKEN", "CLOUDFLARE_API_KEY", "DUCKDNS_TOKEN", "RFC2136_KEY"] {
        assert!(names.contains(name), "{name}");
    }
    for quotes in ["\"\"", "''"] {
        let all = names.iter().fold(usual.clone(), |all, name| all.with(name, quotes));
        assert_eq!(outcome(&all), expected, "{quotes}");
    }
}

#[test]
fn a_tsig_key_can_have_comments() {
    for text in [
        "# \"home\"'s key {\nkey \"home\" {\n algorithm hmac-sha512;\n secret \"@\";\n};",
        "// old\r\nkey home { // new\r\n algorithm hmac-sha512;# a\r\n secret @; // b\r\n};",
        "/* key old {\n secret \"AAAA\"; }; */ key home { /**/ algorithm hmac-sha512; secret @; };",
        "key home {\n algorithm hmac-sha512;\n # secret \"AAAA\";\n secret \"@\";\n};",
        "# hmac-sha256:old:AAAA\nkey:\n  - id: home\n    algorithm: hmac-sha512\n    secret: @\n",
        "key:\n  - id: \"home\" # new\n    secret: \"@\"\n    algorithm: hmac-sha512\n",
        "# Ansible managed\nhmac-sha512:home:@\n",
        "# hmac-sha512:home:@",
        "hmac-sha512: home: @",
    ] {
        let key = read_key(&text.replace('@', SECRET));
        assert_eq!(key, Ok(format!("hmac-sha512:home:{SECRET}")), "{text}");
    }
}

#[test]
fn a_file_without_exactly_one_complete_tsig_key_is_refused() {
    let bind = "key home {\n algorithm hmac-sha256;\n secret \"AAAA\";\n};\n";
    let knot = "  - id: home\n    algorithm: hmac-sha256\n    secret: AAAA\n";
    for text in [
        bind.repeat(2),
        bind.replace("};", ""),
        bind.replace("\"AAAA\"", "AAAA AAAA"),
        bind.replace("secret", "# secret"),
        format!("/* {bind} */"),
        format!("/* {bind}"),
        format!("key:\n{knot}{knot}"),
    ] {
        let expected = "the TSIG key must be one complete `key` statement";
        assert_eq!(read_key(&text), Err(expected.to_owned()), "{text}");
    }
}
