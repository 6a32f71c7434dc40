//! Tests of records that are only a name, such as `home.example.org`.

use super::*;
use dynflare_core::desired::record_policy::FamilyRequirement;
use dynflare_core::record::RecordType;
use dynflare_provider::registry;

const TOKEN: (&str, &str) =
    ("CLOUDFLARE_API_TOKEN", "cfut_0123456789012345678901234567890123456789");
const DUCKDNS: (&str, &str) = ("DUCKDNS_TOKEN", "a-b-c");

/// The accounts and types of the records, or the message and hint of the only error.
fn outcome(result: Loaded) -> Result<Vec<String>, (String, String)> {
    match result {
        Ok((settings, _)) => Ok(settings
            .records
            .iter()
            .map(|record| {
                format!("{}:{}:{}", record.account, record.key().rtype, record.key().name)
            })
            .collect()),
        Err(errors) => {
            let [error] = errors.as_slice() else { panic!("{errors:#?}") };
            Err((error.message().to_owned(), error.hint().map_or_default(str::to_owned)))
        }
    }
}

fn records<const N: usize>(
    environment: [(&str, &str); N],
) -> Result<Vec<String>, (String, String)> {
    outcome(from_world(environment))
}

fn both(account: &str, name: &str) -> Vec<String> {
    vec![format!("{account}:A:{name}"), format!("{account}:AAAA:{name}")]
}

#[test]
fn a_name_uses_the_only_account_with_credentials() {
    let home = ("RECORDS", "home.example.org");
    assert_eq!(records([home, TOKEN]), Ok(both("cloudflare", "home.example.org")));
    assert_eq!(
        records([home, ("CF_API_TOKEN", TOKEN.1)]),
        Ok(both("cloudflare", "home.example.org"))
    );
    let duckdns = ("RECORDS", "home.duckdns.org");
    assert_eq!(records([duckdns, DUCKDNS]), Ok(both("duckdns", "home.duckdns.org")));
    let scratch = tempfile::tempdir().expect("a temporary folder");
    let path = write_private(&scratch, "token", "a-b-c").display().to_string();
    assert_eq!(
        records([duckdns, ("DUCKDNS_TOKEN_FILE", &path)]),
        Ok(both("duckdns", "home.duckdns.org"))
    );
    // The account ID is also a variable of Cloudflare's lists and pools.
    let account_id = ("CLOUDFLARE_ACCOUNT_ID", "0123456789abcdef0123456789abcdef");
    assert_eq!(records([home, TOKEN, account_id]), Ok(both("cloudflare", "home.example.org")));
}

#[test]
fn a_name_without_credentials_results_in_one_error_with_the_next_step() {
    let (message, hint) =
        records([("RECORDS", "home.example.org,www.example.org")]).expect_err("no token");
    assert_eq!(
        message,
        "cannot update home.example.org without the credentials of its DNS provider"
    );
    assert_eq!(
        hint,
        "for Cloudflare, set CLOUDFLARE_API_TOKEN; `dynflare providers` lists all others"
    );
    // The variable may be set, but not for a command that runs with `sudo`.
    let with_sudo = [("RECORDS", "home.example.org"), ("SUDO_USER", "ada")];
    let (_, hint) = records(with_sudo).expect_err("no token");
    let expected = "; `sudo` removes environment variables, and logs those that you write after \
                    it, so save a secret in a file, and name that: `sudo NAME_FILE=PATH dynflare …`";
    assert!(hint.ends_with(expected), "{hint}");
    let errors = from_world([("RECORDS", "home.example.org")]).expect_err("no token");
    assert_eq!(errors[0].to_string().lines().count(), 2);
}

#[test]
fn a_name_needs_its_account_if_there_are_several() {
    let home = ("RECORDS", "home.example.org?ttl=300");
    let (message, hint) = records([home, TOKEN, DUCKDNS]).expect_err("two accounts");
    assert_eq!(
        message,
        "you must choose the account for home.example.org, because there are several: `cloudflare` \
         and `duckdns`"
    );
    assert_eq!(hint, "write the account in front of the hostname: `cloudflare:home.example.org`");
    let named = ("RECORDS", "cloudflare:home.example.org");
    assert_eq!(records([named, TOKEN, DUCKDNS]), Ok(both("cloudflare", "home.example.org")));
}

#[test]
fn variables_do_not_change_the_account_of_a_name_in_a_file_with_accounts() {
    let file = "version = 1\n\
                records = [\"home.example.org\"]\n\
                [providers.work]\n\
                type = \"cloudflare\"\n\
                token = \"env:WORK\"\n";
    let load = |file, arguments| {
        let world = [("WORK", TOKEN.1), TOKEN, DUCKDNS];
        outcome(Case { file, world, arguments, secrets: SecretsToRead::ReadRecords }.load())
    };
    assert_eq!(load(file, &[]), Ok(both("work", "home.example.org")));
    let (message, _) =
        load(file, &[("records", "command line", "www.example.org")]).expect_err("three accounts");
    assert_eq!(
        message,
        "several accounts can update www.example.org: `cloudflare` and `work` (Cloudflare)"
    );
    let lists = "\n[providers.cloudflare-list]\naccount_id = \"0\"\ntoken = \"env:WORK\"\n";
    assert_eq!(load(&format!("{file}{lists}"), &[]), Ok(both("work", "home.example.org")));
}

#[test]
fn commands_without_credentials_accept_a_name() {
    let file =
        "version = 1\nrecords = [\"home.example.org?ttl=300\", \"cloudflare:example.org:A:www\"]\n";
    let (settings, _) = good(from_file(file));
    assert_eq!(settings.records.len(), 3);
    let rows = settings.effective().iter().filter(|row| row.name.starts_with("records["));
    let rows: Vec<(&str, &str)> = rows.map(|row| (row.name.as_str(), row.value.as_str())).collect();
    assert_eq!(
        rows,
        [
            ("records[0]", "home.example.org?ttl=300"),
            ("records[1]", "cloudflare:example.org:A:www")
        ]
    );
}

#[test]
fn a_table_can_contain_a_name() {
    let file = "version = 1\n[[records]]\nrecord = \"home.example.org\"\nproxied = true\n\
                [providers.cloudflare]\ntoken = \"env:WORK\"\n";
    let (settings, _) = good(from_file(file));
    assert_eq!(settings.records.len(), 2);
    assert!(settings.records.iter().all(|record| record.attributes.proxied == Some(true)));
}

#[test]
fn a_name_has_only_the_types_that_its_provider_supports() {
    let world = [("RECORDS", "home.example.org"), ("CIVO_TOKEN", "a")];
    let (settings, _) = good(from_world(world));
    let found: Vec<_> = settings
        .records
        .iter()
        .map(|record| (record.key().rtype, record.family_requirement))
        .collect();
    assert_eq!(found, [(RecordType::A, FamilyRequirement::Required)]);
}

#[test]
fn explains_the_long_form_if_the_provider_needs_more_than_a_name() {
    for (name, example) in [
        ("home.example.org", "servercow:example.org:A+AAAA:home"),
        ("example.org", "servercow:example.org:A+AAAA:@"),
        ("*.lab.example.org", "servercow:lab.example.org:A+AAAA:*"),
    ] {
        let file = format!("version = 1\nrecords = [\"{name}\"]\n[providers.servercow]\n");
        let (message, hint) = outcome(from_file(&file)).expect_err("Servercow needs the zone");
        assert_eq!(message, format!("Servercow cannot look up the zone of {name}"));
        assert_eq!(hint, format!("write the zone and the type, such as `{example}`"));
    }
    let world = [("RECORDS", "home.example.org"), ("FREEDNS_TOKEN", "a")];
    let (message, hint) = records(world).expect_err("the token is for one record");
    assert_eq!(message, "the credentials of `freedns` are for one record, but 2 records use them");
    assert_eq!(hint, "write the type of the record: `freedns:auto:A:home.example.org`");
}

/// Only two pairs of services with zones of their own read the same variables.
#[test]
fn the_variables_of_other_providers_select_only_one_account() {
    let mut ambiguous = Vec::new();
    for info in registry::all() {
        let variables = info.fields.iter().flat_map(|field| {
            let variables = field.variables(info.id);
            // Those that the documentation names, and those that other programs use.
            [variables.first().cloned(), variables.last().cloned()].into_iter().enumerate()
        });
        let mut environments = [Environment::default(), Environment::default()];
        for (index, name) in variables {
            environments[index] =
                environments[index].clone().with(&name.expect("each field has one"), "a");
        }
        let mut arguments = ConfigArguments::default();
        arguments.set_values("records", "--record", vec!["home.example.org".to_owned()]);
        for environment in environments {
            let errors = load(&environment, &arguments, SecretsToRead::ReadRecords)
                .err()
                .unwrap_or_default();
            let messages = errors.into_iter().map(|error| error.problem.title);
            ambiguous.extend(messages.filter(|message| message.starts_with("several accounts")));
        }
    }
    ambiguous.sort_unstable();
    ambiguous.dedup();
    let several = "several accounts can update home.example.org";
    assert_eq!(
        ambiguous,
        [
            format!(
                "{several}: `edgeone-dns` (Tencent EdgeOne DNS) and `tencentcloud` (Tencent Cloud \
                 DNSPod)"
            ),
            format!("{several}: `lightsail` (Amazon Lightsail) and `route53` (Amazon Route 53)")
        ]
    );
}
