//! Tests of the changes to the text, and of what the browser may not do.

use super::*;
use dynflare_config::{ConfigArguments, Environment};
use dynflare_core::name::DomainName;
use dynflare_provider::registry;
use std::path::Path;

pub(crate) fn draft(text: &str) -> ConfigDraft {
    draft_in(Path::new("/nonexistent"), text)
}

pub(crate) fn draft_in(directory: &Path, text: &str) -> ConfigDraft {
    let path = directory.join("dynflare.toml");
    let mut draft = ConfigDraft::new(path, &Environment::default(), &ConfigArguments::default());
    draft.file = ConfigEditor::parse(text).expect("valid TOML");
    draft
}

fn edited(text: &str, edit: &FileEdit) -> String {
    let mut draft = draft(text);
    edit.apply(&mut draft).expect("a valid change");
    draft.file.to_string()
}

fn account(name: &str, provider: &str, values: &[(&str, &str)]) -> FileEdit {
    let values =
        values.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    FileEdit::SetAccount {
        name: name.to_owned(),
        info: registry::find(provider).expect("a provider"),
        values,
        references: BTreeMap::new(),
    }
}

fn notification(kind: &str, table: &str) -> FileEdit {
    FileEdit::AddNotification {
        name: kind.to_owned(),
        kind: kind.to_owned(),
        table: table.to_owned(),
    }
}

fn options(entry: &str, options: &str) -> FileEdit {
    FileEdit::ChangeEntries(
        [(entry.to_owned(), EntryEdit::of_options(EntryOptions::parse(options)))].into(),
    )
}

#[test]
fn options_replace_those_with_the_same_key() {
    for (before, changed, after) in [
        (r#"["b.example.org"] # mine"#, "proxied=true", r#"["b.example.org?proxied=true"] # mine"#),
        (
            r#"["b.example.org?proxied=false&ttl=60"]"#,
            "proxied=true",
            r#"["b.example.org?proxied=true&ttl=60"]"#,
        ),
        (
            r#"["a.org?ttl=1", "b.example.org?ttl=60"]"#,
            "ttl=",
            r#"["a.org?ttl=1", "b.example.org"]"#,
        ),
        (r#"["b.example.org?paused=true"]"#, "paused=false", r#"["b.example.org"]"#),
        (
            r#"[{ ttl = 9, record = "b.example.org" }]"#,
            "ttl=60",
            r#"[{ ttl = 60, record = "b.example.org" }]"#,
        ),
    ] {
        let before = format!("records = {before}\n");
        let entry = draft(&before).file.records().pop().expect("an entry");
        assert_eq!(edited(&before, &options(&entry, changed)), format!("records = {after}\n"));
    }
}

#[test]
fn names_and_domains_without_an_account_get_it() {
    let before = "records = [\"a.org?comment=a:b\", \"x:b.org\"]\n\
                  [discovery]\n\
                  domains = [\"c.org\", \"x:d.org\"]\n";
    let after = "records = [\"cf:a.org?comment=a:b\", \"x:b.org\"]\n\
                 [discovery]\n\
                 domains = [\"cf:c.org\", \"x:d.org\"]\n";
    assert_eq!(edited(before, &FileEdit::NameAccount("cf".to_owned())), after);
}

#[test]
fn no_saved_secret_stays_in_an_account_with_another_server() {
    let before =
        "[providers.own]\ntype = \"rfc2136\"\nserver = \"ns.example.org\"\nkey = \"file:tsig\"\n";
    let after = edited(
        before,
        &account("own", "rfc2136", &[("server", "evil.example"), ("base_url", "x")]),
    );
    assert_eq!(after, "[providers.own]\ntype = \"rfc2136\"\nserver = \"evil.example\"\n");
    assert!(account("own", "cloudflare", &[("token", "x")]).apply(&mut draft(before)).is_err());
    assert!(account("new", "exec", &[("command", "sh")]).apply(&mut draft(before)).is_err());
}

#[test]
fn a_file_that_two_accounts_share_is_not_replaced() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let table =
        |name: &str| format!("[providers.{name}]\ntype = \"duckdns\"\ntoken = \"file:token\"\n");
    for (text, file) in [(table("a"), "token"), (table("a") + &table("b"), "a-token")] {
        // Nothing is written, but a file is only replaced if this user may write it.
        let mut draft = draft_in(folder.path(), &text);
        account("a", "duckdns", &[("token", "new")]).apply(&mut draft).expect("a valid change");
        assert_eq!(draft.secrets.iter().map(|(name, _)| name).collect::<Vec<_>>(), [file]);
    }
}

#[test]
fn the_name_of_an_account_cannot_choose_the_directory_of_its_secret() {
    let mut draft = draft("");
    account("../cron.d/x", "duckdns", &[("token", "new")])
        .apply(&mut draft)
        .expect("a valid change");
    assert_eq!(draft.files()[0].path.to_str(), Some("/nonexistent/---cron-d-x-token"));
}

#[test]
fn the_browser_cannot_name_files_or_programs() {
    let name = DomainName::parse("a.org").expect("a name");
    let head =
        |account: &str| EntryHead::Name { account: Some(account.to_owned()), name: name.clone() };
    let record = |options: &str| FileEdit::AddEntry(head("cf"), EntryOptions::parse(options));
    let refused = [
        record("source=command:id"),
        options("a.org", "prefix_len=56"),
        record("source=file%3A/etc/shadow"),
        record("sourc%65=command:id"),
        options("a.org", "ttl=60&source=url:http://example.org"),
        FileEdit::ChangeEntries(
            [("a.org".to_owned(), EntryEdit::of_head(head("a.org?source=command")))].into(),
        ),
        FileEdit::AddEntry(head("cf"), EntryOptions::from_iter([("ttl", "60&source=command:id")])),
        FileEdit::NameAccount("a.org?source=command:id&comment=".to_owned()),
        account("a", "rfc2136", &[("server", " cmd:id")]),
        account("a", "externaldns", &[("ca_file", "/etc/shadow")]),
        notification("program", "command = [\"id\"]"),
        notification("ntfy", "username = \"file:/etc/shadow\""),
        notification("mail", "to = [\"env:HOME\"]"),
    ];
    for (index, edit) in refused.iter().enumerate() {
        assert!(edit.check_for_browser().is_err(), "{index}");
    }
    let accepted = [
        record("proxied=true&source=interface:eth0"),
        options("a.org", "prefix_len="),
        account("a", "cloudflare", &[("token", "abc")]),
        notification("ntfy", "topic = \"abc\""),
    ];
    assert!(accepted.iter().all(|edit| edit.check_for_browser().is_ok()));
}

#[test]
fn an_account_for_the_other_adapter_only_gets_a_token_of_the_same_server() {
    let table = "[providers.desec-dyndns]\ntoken = \"file:token\"\n";
    let edit =
        FileEdit::AddSiblingAccount { name: "desec".to_owned(), model: "desec-dyndns".to_owned() };
    assert!(
        edited(table, &edit)
            .ends_with("[providers.desec]\ntoken = \"file:token\"\ntype = \"desec\"\n")
    );
    assert!(
        edit.apply(&mut draft(&format!("{table}base_url = \"https://dyn.example.org\"\n")))
            .is_err()
    );
}

#[cfg(unix)]
#[test]
fn no_new_account_puts_a_secret_into_the_public_file() {
    use dynflare_config::SecretsToRead;
    use std::os::unix::fs::PermissionsExt;

    let directory = tempfile::tempdir().expect("a temporary folder");
    for info in registry::all().into_iter().filter(|info| !info.setup_fields().is_empty()) {
        let values: Vec<_> =
            info.setup_fields().iter().map(|field| (field.key, "example.org")).collect();
        let mut draft = draft_in(directory.path(), "version = 1\n");
        account(info.id, info.id, &values).apply(&mut draft).expect("a valid change");

        std::fs::write(&draft.path, draft.file.to_string()).expect("the file can be written");
        std::fs::set_permissions(&draft.path, std::fs::Permissions::from_mode(0o644))
            .expect("a file");
        let mut arguments = ConfigArguments::default();
        arguments.set_config(Some(draft.path.clone()));

        let loaded =
            dynflare_config::load(&Environment::default(), &arguments, SecretsToRead::None);
        let (_, notices) = loaded.unwrap_or_else(|errors| panic!("{}: {errors:?}", info.id));
        assert!(notices.is_empty(), "{}: {notices:?}", info.id);
    }
}
