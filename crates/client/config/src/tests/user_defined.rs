//! Tests of accounts at providers that the user defines: their settings and their error messages.

use super::*;

const RECORD: &str = "records = [\"mine:example.org:A:home\"]\n";

/// Loads a file as before a round.
fn read(file: &str) -> Loaded {
    Case { file, world: [], arguments: &[], secrets: SecretsToRead::ReadRecords }.load()
}

/// The complete error message for the table `[providers.mine]`.
fn mistake(table: &str) -> String {
    let file = format!("version = 1\n{RECORD}[providers.mine]\n{table}\n");
    let Err(errors) = read(&file) else { panic!("there is a mistake in {table}") };
    let with_hint = |error: &Diagnostic| match &error.hint() {
        Some(hint) => format!("{}; {hint}", error.message()),
        None => error.message().to_owned(),
    };
    errors.iter().map(with_hint).collect::<Vec<_>>().join("\n")
}

#[test]
fn reports_errors_in_the_settings_of_a_program() {
    const HOW: &str = "`command = [\"/usr/local/bin/my-dns\", \"--zone-file\", \"/etc/zone\"]`";
    for (table, expected) in [
        (
            "",
            format!(
                "the account `mine` has no `command`; add `command` to `[providers.mine]`, for \
                 example {HOW}"
            ),
        ),
        ("command = []", format!("`command`: the command is empty; write it like {HOW}")),
        ("command = 5", "`command`: expected an array of strings, found a number".to_owned()),
        ("command = [\"a\", 5]", "`command`: expected a string, found a number".to_owned()),
        (
            "command = \"a b\"",
            format!(
                "`command`: a command with arguments must be a list of strings; write it like {HOW}"
            ),
        ),
        (
            "command = [\"a\"]\ntimeout = \"10m\"",
            "`timeout`: expected a duration from 1s to 5m, found 10m".to_owned(),
        ),
        (
            "comand = [\"a\"]\ncommand = [\"a\"]",
            "unknown key in `[providers.mine]`: `comand`; did you mean `command`?".to_owned(),
        ),
    ] {
        assert_eq!(mistake(&format!("type = \"exec\"\n{table}")), expected, "{table}");
    }
}

#[test]
fn reads_a_program_from_its_variable_as_words_or_json() {
    for value in ["/bin/dns --zone example.org", "[\"/bin/dns\", \"--zone\", \"example.org\"]"] {
        let records = "exec:example.org:A:home";
        let (settings, _) =
            good(from_world([("DYNFLARE_RECORDS", records), ("EXEC_COMMAND", value)]));
        let Some(AccountSettings::Exec(account)) = settings.accounts.get("exec") else {
            panic!("no program")
        };
        assert_eq!(account.command, ["/bin/dns", "--zone", "example.org"]);
        assert!(account.excluded_variables.contains(&"CLOUDFLARE_API_TOKEN".to_owned()));
        assert!(account.excluded_variables.contains(&"GANDI_TOKEN".to_owned()));
    }
}

#[test]
fn programs_get_all_variables_except_credentials_of_others() {
    let file = "version = 1\n\
                records = [\"mine:example.org:A:home\", \"web:example.org:A:www\"]\n\
                [providers.mine]\n\
                type = \"exec\"\n\
                command = [\"/bin/dns\", \"env:OWN_ARGUMENT\"]\n\
                [providers.web]\n\
                type = \"http\"\n\
                url = \"https://dns.example.org/{secret:token}/{ip}\"\n\
                [providers.web.secrets]\n\
                token = \"env:WEB_TOKEN\"\n\
                [sources.home]\n\
                spec = \"url:https://ip.example.org\"\n\
                headers = { Authorization = \"env:SOURCE_TOKEN\" }\n\
                [notify.chat]\n\
                type = \"ntfy\"\n\
                topic = \"home\"\n\
                token = \"env:CHAT_TOKEN\"\n";
    let world = [("WEB_TOKEN", "a"), ("SOURCE_TOKEN", "b"), ("CHAT_TOKEN", "c")];
    let case = Case { file, world, arguments: &[], secrets: SecretsToRead::ReadRecords };
    let (settings, _) = good(case.load());
    let Some(AccountSettings::Exec(account)) = settings.accounts.get("mine") else {
        panic!("no program")
    };
    let is_excluded =
        |name: &str| account.excluded_variables.iter().any(|excluded| excluded == name);
    for name in
        ["WEB_TOKEN", "SOURCE_TOKEN", "CHAT_TOKEN", "CLOUDFLARE_API_TOKEN", "GANDI_TOKEN_FILE"]
    {
        assert!(is_excluded(name), "{name}");
    }
    for name in ["RECORDS", "DYNFLARE_STATE_DIR", "OWN_ARGUMENT", "MINE_TOKEN", "PATH"] {
        assert!(!is_excluded(name), "{name}");
    }
}

#[test]
fn a_webhook_without_tls_must_be_local_unless_the_user_allows_it() {
    let other_type = "type = \"webhook\"\nurl = \"http://192.0.2.1:8888\"";
    assert_eq!(
        mistake(other_type),
        "the account `mine` at external-dns webhook: `url` would send requests to 192.0.2.1 \
         without encryption; use https://, or set `plain_http = \"yes\"` \
         (WEBHOOK_PLAIN_HTTP=yes)"
    );
    for valid in [
        "",
        "url = \"http://127.0.0.1:8888\"",
        "url = \"http://[::1]:8888\"",
        "url = \"https://192.0.2.1\"",
        "url = \"http://192.0.2.1:8888\"\nplain_http = \"yes\"",
    ] {
        let file = format!("version = 1\n{RECORD}[providers.mine]\ntype = \"webhook\"\n{valid}\n");
        good(read(&file));
    }
}

#[test]
fn rejects_an_invalid_namespace() {
    assert_eq!(
        mistake("type = \"externaldns\"\ntoken = \"t\"\nnamespace = \"a/b\""),
        "the account `mine` at external-dns (DNSEndpoint resources): `namespace` is not a valid \
         namespace name: use lower-case letters, digits and `-`"
    );
}

#[test]
fn uses_the_service_account_only_inside_a_cluster() {
    assert!(mistake("type = \"externaldns\"").starts_with(
        "the account `mine` at external-dns (DNSEndpoint resources) requires `token`; set `token` \
         in"
    ));
    // Inside a cluster, the token is read from the documented path, which does not exist on this
    // machine.
    let records = ("DYNFLARE_RECORDS", "externaldns:example.org:A:home");
    let environment =
        [records, ("KUBERNETES_SERVICE_HOST", "2001:db8::1"), ("KUBERNETES_SERVICE_PORT", "6443")];
    let Err(errors) = from_world(environment) else { panic!("there is no such file") };
    assert!(errors.iter().any(|mistake| {
        mistake
            .message()
            .contains("`/var/run/secrets/kubernetes.io/serviceaccount/token`: no such file")
    }));
}

#[test]
fn reports_errors_in_the_settings_of_an_http_api() {
    const URL: &str = "url = \"https://dns.example.org/?ip={ip}\"";
    for (table, expected) in [
        (
            "",
            "`url` is missing; add it, for example `url = \
             \"https://dns.example.org/set?name={name}&ip={ip}\"`"
                .to_owned(),
        ),
        (
            "url = \"dns.example.org\"",
            "`url`: expected a URL that starts with https:// or http://".to_owned(),
        ),
        (
            "url = \"https://{host}/?ip={ip}\"",
            "`url`: placeholders are only allowed after the hostname".to_owned(),
        ),
        (
            "url = \"https://dns.example.org/?ip={pi}\"",
            "`url`: unknown placeholder `{pi}`; did you mean `{ip}`?".to_owned(),
        ),
        (
            "url = \"https://dns.example.org/?name={name}\"",
            "`url`: the request does not contain the IP address; add `{ip}` or `{value}` to `url`, \
             `headers` or `body`"
                .to_owned(),
        ),
        (
            &format!("{URL}\nmethod = \"PSOT\""),
            "`method`: expected `DELETE`, `GET`, `PATCH`, `POST` or `PUT`, found `PSOT`; did you \
             mean `POST`?"
                .to_owned(),
        ),
        (
            &format!("{URL}\nheaders = {{ Authorization = \"Bearer {{secret:token}}\" }}"),
            "`headers`: unknown secret `token`; add `token = \"file:…\"` to `secrets`".to_owned(),
        ),
        (
            &format!("{URL}\nheaders = {{ \"a b\" = \"c\" }}"),
            "`headers`: invalid header name".to_owned(),
        ),
        (
            &format!("{URL}\nstatus = 20"),
            "`status`: expected a number from 100 to 599, found 20".to_owned(),
        ),
        (
            &format!("{URL}\ncontains = \"\""),
            "`contains`: the text is empty; remove `contains` to accept every response".to_owned(),
        ),
        (
            &format!("{URL}\nread = {{ url = \"https://dns.example.org/{{ip}}\" }}"),
            "`read`: `{ip}`, `{value}` and `{ttl}` cannot be used to read the current value"
                .to_owned(),
        ),
        (
            &format!("{URL}\nread = {{ url = \"https://dns.example.org/\", pointer = \"ip\" }}"),
            "`read.pointer`: a JSON Pointer starts with `/`; write it like `/records/0/address`"
                .to_owned(),
        ),
        (
            &format!("{URL}\nread = {{ pointer = \"/ip\" }}"),
            "`read.url` is missing; add it, for example `url = \
             \"https://dns.example.org/set?name={name}&ip={ip}\"`"
                .to_owned(),
        ),
        (
            &format!(
                "{URL}\nread = {{ urll = \"https://dns.example.org/\", url = \
                 \"https://dns.example.org/\" }}"
            ),
            "unknown key in `read`: `urll`; did you mean `url`?".to_owned(),
        ),
        (
            &format!("{URL}\nsecrets = {{ token = 5 }}"),
            "`secrets`: the secret must be a string".to_owned(),
        ),
    ] {
        assert_eq!(mistake(&format!("type = \"http\"\n{table}")), expected, "{table}");
    }
}

#[test]
fn reports_a_typo_in_an_update_url_once_with_a_suggestion() {
    let config = |extra: &str, ip: &str| {
        format!(
            "type = \"get\"\n\
             url = \"https://dns.example.org/update\"\n\
             query = [[\"name\", \"{{fqdn}}\"], [\"ip\", \"{ip}\"], [\"key\", \"{{key}}\"]]\n\
             reply = [{{ equals = \"ok\", means = \"updated\" }}]\n\
             {extra}\n\
             credentials = {{ key = \"k\" }}"
        )
    };
    good(read(&format!("version = 1\n{RECORD}[providers.mine]\n{}\n", config("", "{ip}"))));
    assert_eq!(
        mistake(&config("methd = \"POST\"", "{ip}")),
        "unknown key in `[providers.mine]`: `methd`; did you mean `method`?"
    );
    for (extra, ip, start, end) in [
        (
            "limits = { coldown = \"5m\" }",
            "{ip}",
            "`limits`: unknown field `coldown`",
            "did you mean `cooldown`?",
        ),
        (
            "per_call = \"both-familes\"",
            "{ip}",
            "`per_call`: unknown variant `both-familes`",
            "did you mean `both-families`?",
        ),
        ("", "{ipv}", "`credentials`: `{ipv}` is neither a credential", "did you mean `{ip}`?"),
    ] {
        let error = mistake(&config(extra, ip));
        assert!(
            error.lines().any(|line| line.starts_with(start) && line.ends_with(end)),
            "{error}"
        );
    }
}

#[test]
fn a_wrong_value_type_in_an_update_url_is_described_in_plain_words() {
    let pair = "a pair such as [\"key\", \"value\"]";
    let reply = "a table such as { equals = \"ok\", means = \"updated\" }";
    for (line, key, expected) in [
        (
            "alternatives = [5]",
            "alternatives",
            "a table with `url`, `query` or other keys of a request",
        ),
        ("expect = [5]", "expect", "a table such as { body = \"ok\", means = \"updated\" }"),
        ("families = 5", "families", "a list"),
        ("headers = [5]", "headers", pair),
        ("limits = \"5m\"", "limits", "a table such as { cooldown = \"5m\" }"),
        ("limits = { hosts = \"5\" }", "limits.hosts", "a positive number"),
        ("limits = { one_zone = 1 }", "limits.one_zone", "true or false"),
        ("method = 5", "method", "a string"),
        ("offline = \"yes\"", "offline", "a table with `query` and `families`"),
        ("query = [5]", "query", pair),
        ("reply = [5]", "reply", reply),
        ("reply = [{ means = 5 }]", "reply.means", "a string"),
    ] {
        let table = format!("type = \"get\"\nurl = \"https://dns.example.org/update\"\n{line}");
        assert_eq!(mistake(&table), format!("`{key}`: expected {expected}"), "{line}");
    }
}

#[test]
fn hides_the_secrets_of_an_http_api_under_any_name() {
    let file = format!(
        "version = 1\n\
         {RECORD}[providers.mine]\n\
         type = \"http\"\n\
         url = \"https://dns.example.org/?ip={{ip}}\"\n\
         [providers.mine.secrets]\n\
         server = \"s3cret\"\n"
    );
    let (settings, _) = good(read(&file));
    assert!(!format!("{settings:?}").contains("s3cret"));
    let invalid = file.replace("server =", "server = \"s3cret\"\nserver =");
    let Err(errors) = read(&invalid) else { panic!("the key is duplicated") };
    assert!(errors.iter().all(|mistake| !mistake.to_string().contains("s3cret")));
}

/// The errors and notices for a complete file.
fn messages_of(file: &str) -> Vec<String> {
    match read(&format!("version = 1\n{file}")) {
        Ok((_, notices)) => notices.iter().map(std::string::ToString::to_string).collect(),
        Err(errors) => errors.iter().map(|error| format!("error: {}", error.message())).collect(),
    }
}

#[test]
fn rejects_a_second_record_for_credentials_that_belong_to_one() {
    let token = "[providers.freedns]\ntoken = \"a\"\n";
    let expected = "error: the credentials of `freedns` are for one record, but 2 records use them";
    for records in [
        "records = [\"freedns:example.org:A+AAAA:home\"]\n",
        "records = [\"freedns:example.org:A:home\", \"freedns:example.org:A:office\"]\n",
    ] {
        assert_eq!(messages_of(&format!("{records}{token}")), [expected], "{records}");
    }
    let info = dynflare_provider::registry::find("freedns").expect("a provider");
    let example = info.example_configuration().replace("file:/etc/dynflare/", "");
    assert!(example.contains(":AAAA:") && read(&example).is_ok(), "{example}");
    let own = "scope = \"record\"\nurl = \"https://example.org/\"\nquery = [[\"ip\", \"{ip}\"]]\n\
               reply = [{ equals = \"ok\", means = \"updated\" }]\n";
    let own = format!(
        "records = [\"mine:example.org:A+AAAA:home\"]\n[providers.mine]\ntype = \"get\"\n{own}"
    );
    assert_eq!(
        messages_of(&own),
        ["error: the credentials of `mine` are for one record, but 2 records use them"]
    );
}

#[test]
fn reports_a_provider_that_was_shut_down() {
    let file = "records = [\"twodns:example.org:A:home\"]\n\
                [providers.twodns]\n\
                username = \"a\"\n\
                password = \"b\"\n";
    let messages = messages_of(file);
    assert!(
        messages.iter().any(|one| one.contains("TwoDNS was shut down on 20 December 2024")),
        "{messages:?}"
    );
}

#[test]
fn notes_once_for_each_account_what_its_updates_remove() {
    let account = |name: &str| format!("[providers.{name}]\nusername = \"a\"\npassword = \"b\"\n");
    let notes = |provider: &str| {
        let records = format!(
            "records = [\"{provider}:example.org:A:home\", \"{provider}:example.org:A:www\"]\n"
        );
        let mut messages = messages_of(&(records + &account(provider)));
        messages.retain(|message| message.contains("also removes"));
        messages
    };
    let pubyun = notes("pubyun");
    let [note] = pubyun.as_slice() else { panic!("{pubyun:?}") };
    let expected =
        "each update at PubYun (3322.org) also removes the mail server (MX) of the hostname";
    assert!(note.contains(expected), "{note}");
    assert_eq!(notes("noip"), [""; 0]);
}

#[test]
fn accepts_the_former_key_of_a_credential() {
    for key in ["api_key", "password"] {
        let file = format!(
            "version = 1\nrecords = [\"sitelutions:example.org:A:home\"]\n[providers.sitelutions]\n\
             record = \"1\"\nusername = \"a\"\n{key} = \"secret\"\n"
        );
        let Ok((settings, _)) = read(&file) else { panic!("`{key}` is accepted") };
        let AccountSettings::Fields(account) = &settings.accounts["sitelutions"] else {
            panic!("fields")
        };
        assert_eq!(account.value("api_key"), "secret", "{key}");
    }
}

#[test]
fn warns_that_the_api_of_namecheap_needs_a_fixed_address() {
    let account =
        "[providers.namecheap]\napi_user = \"a\"\napi_key = \"b\"\nclient_ip = \"192.0.2.1\"\n";
    let messages = messages_of(&format!("records = [\"namecheap:example.org:A:home\"]\n{account}"));
    assert!(
        messages.iter().any(|message| message.contains("use the provider `namecheap-dynamic`")),
        "{messages:?}"
    );
}

#[test]
fn a_header_can_have_all_letters() {
    let file = "version = 1\n\
                [notify.webhook]\n\
                webhook_url = \"https://chat.example.org\"\n\
                headers = { X-Title = \"Büro\" }\n";
    let case = Case { file, world: [], arguments: &[], secrets: SecretsToRead::Notifications };
    let (settings, _) = good(case.load());
    assert_eq!(settings.notify["webhook"].headers()[0].1, "Büro");
}
