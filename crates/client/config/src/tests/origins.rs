//! Reports and hints name the variable or the file that the user must change.

use super::*;

const ACCOUNTS: &str = "version = 1\n\
    records = ['route53:example.org:A:home', 'duckdns:a.duckdns.org']\n\
    [providers.route53]\naccess_key_id = 'AKIAOFTHEFILE'\nsecret_access_key = 'of-the-file'\n";

fn load_with_variables(secrets: SecretsToRead) -> Settings {
    let world = [("AWS_ACCESS_KEY_ID", "AKIAOFTHESHELL"), ("DUCKDNS_TOKEN", "s3cret-of-the-shell")];
    Case { file: ACCOUNTS, world, arguments: &[], secrets }.load().expect("valid").0
}

#[test]
fn the_effective_settings_name_the_variables_of_credentials() {
    let settings = load_with_variables(SecretsToRead::None);
    let origins = |name: &str| -> Vec<String> {
        let rows = settings.effective().iter().filter(|row| row.name == name);
        rows.map(|row| row.origin.to_string()).collect()
    };

    assert_eq!(origins("providers.route53.access_key_id"), ["$AWS_ACCESS_KEY_ID"]);
    assert_eq!(origins("providers.duckdns.token"), ["$DUCKDNS_TOKEN"]);
    assert!(origins("providers.route53.secret_access_key")[0].contains("dynflare.toml"));
    assert_eq!(origins("providers.lightsail.access_key_id"), [""; 0]);
    assert!(settings.effective().iter().all(|row| !row.value.contains("s3cret")));
}

#[test]
fn a_refusal_names_the_variable_with_the_key_id() {
    let settings = load_with_variables(SecretsToRead::ReadRecords);
    let source = &settings.credential_sources["route53"].description;
    assert!(source.contains("`access_key_id` from the variable `AWS_ACCESS_KEY_ID`"), "{source}");
}

#[test]
fn the_hint_for_an_assignment_in_a_token_file_names_that_file() {
    let directory = tempfile::tempdir().expect("a temporary folder");
    let path = write_private(&directory, "token", "DUCKDNS_TOKEN=s3cret").display().to_string();
    let world = [("RECORDS", "a.duckdns.org"), ("DUCKDNS_TOKEN_FILE", &path)];

    let case = Case { file: "", world, arguments: &[], secrets: SecretsToRead::ReadRecords };
    let expected = format!("edit the file `{path}`, so that it only contains `token` itself");
    assert_eq!(case.load().expect_err("no token")[0].hint(), Some(expected.as_str()));
}

#[test]
fn other_separators_in_a_variable_get_a_hint_about_commas() {
    for records in ["a.example.org b.example.org", "a.example.org;b.example.org"] {
        let world = [("RECORDS", records)];
        let case = Case { file: "", world, arguments: &[], secrets: SecretsToRead::None };
        let errors = case.load().expect_err("no list");
        assert!(errors[0].hint().is_some_and(|hint| hint.contains("with commas")), "{errors:?}");
    }
}
