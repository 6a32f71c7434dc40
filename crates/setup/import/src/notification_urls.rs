//! Converts notification URLs that are not part of a file, such as the value of an environment
//! variable.

use crate::draft::{DraftValue, ImportDraft};
use crate::finding::ImportFindingKind;
use crate::render::is_reference;
use crate::shoutrrr;
use crate::target::DraftTarget;
use crate::toml_text::assignment;
use crate::tree::NamedScalar;

/// A notification target for the configuration.
#[derive(derive_more::Debug)]
pub struct NotificationTable {
    /// Its type.
    pub kind: &'static str,
    /// The keys and values of its table, as TOML. They contain secrets.
    #[debug(skip)]
    pub toml: String,
    /// How the target differs from the meaning of its URL, without secrets. Only the first target
    /// of a URL has them.
    pub remarks: Vec<String>,
    has_example_topic: bool,
}

impl NotificationTable {
    /// The remark that its topic is an example from the manual, if it has one.
    pub fn example_remark(&self) -> Option<&str> {
        self.has_example_topic.then_some(shoutrrr::EXAMPLE_TOPIC_REMARK)
    }
}

/// Converts URLs that are separated by spaces, line breaks or commas, and skips comments. The error
/// contains no secrets.
pub fn notification_tables(urls: &str) -> Result<Vec<NotificationTable>, String> {
    let mut tables = Vec::new();
    for text in separate(urls) {
        let mut draft = ImportDraft::default();
        let url = NamedScalar { text, ..NamedScalar::default() };
        shoutrrr::add(&mut draft, &url);
        if let Some(finding) =
            draft.findings.iter().find(|finding| finding.kind != ImportFindingKind::Changed)
        {
            return Err(finding.reason.clone());
        }

        let mut remarks = draft.findings.into_iter().map(|finding| finding.reason).collect();
        for target in draft.targets {
            let remarks = std::mem::take(&mut remarks);
            tables.push(NotificationTable {
                kind: target.kind,
                toml: table_text(&target)?,
                remarks,
                has_example_topic: target.has_example_topic,
            });
        }
    }
    Ok(tables)
}

fn table_text(target: &DraftTarget) -> Result<String, &'static str> {
    let mut lines = vec![assignment("type", &target.kind.into())];
    lines.extend(target.values.iter().map(|(key, value)| assignment(key, value)));
    for entry in &target.entries {
        match &entry.value {
            DraftValue::Literal(text) if !is_reference(text) => {
                lines.push(assignment(&entry.key, &text.into()));
            }
            // The configuration would read a file or run a program instead.
            _ => {
                return Err(
                    "no part of the URL may begin with `file:`, `env:`, `cmd:` or `credential:`",
                );
            }
        }
    }
    Ok(lines.join("\n") + "\n")
}

/// Separates URLs. A URL can contain commas, so they only count before the scheme of another one.
pub(crate) fn separate(text: &str) -> Vec<String> {
    let mut urls: Vec<String> = Vec::new();
    for word in text.lines().flat_map(words_before_comment) {
        for (index, part) in word.split(',').enumerate() {
            match urls.last_mut() {
                _ if has_scheme(part) => urls.push(part.to_owned()),
                Some(url) if index > 0 => url.extend([",", part]),
                // Google shows its app passwords with spaces.
                Some(url) if is_mail(url) && !part.is_empty() => url.extend(["%20", part]),
                _ => urls.push(part.to_owned()),
            }
        }
    }

    let urls = urls.iter().map(|url| url.trim_matches(',').to_owned());
    urls.filter(|url| !url.is_empty()).collect()
}

/// The words of a line, up to one that begins with `#`. A mail URL may contain spaces, so after
/// one, only a `#` that stands alone begins a comment.
fn words_before_comment(line: &str) -> impl Iterator<Item = &str> {
    let mut follows_mail = false;
    line.split_whitespace().take_while(move |word| {
        let is_comment = if follows_mail { *word == "#" } else { word.starts_with('#') };
        follows_mail |= word.split(',').any(is_mail);
        !is_comment
    })
}

fn is_mail(url: &str) -> bool {
    ["mailto://", "mailtos://", "smtp://"].iter().any(|scheme| url.starts_with(scheme))
}

fn has_scheme(text: &str) -> bool {
    let is_part = |c: char| c.is_ascii_alphanumeric() || matches!(c, '+' | '-' | '.');
    text.split_once("://")
        .is_some_and(|(scheme, _)| !scheme.is_empty() && scheme.chars().all(is_part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separates_urls_at_spaces_line_breaks_and_commas() {
        for text in [
            "ntfy://a telegram://1:x@telegram?chats=1,2 discord://b@c",
            "ntfy://a,telegram://1:x@telegram?chats=1,2,discord://b@c",
            "\n  ntfy://a,\n  telegram://1:x@telegram?chats=1,2 ,\r\n  discord://b@c,\n",
        ] {
            assert_eq!(
                separate(text),
                ["ntfy://a", "telegram://1:x@telegram?chats=1,2", "discord://b@c"],
                "{text}"
            );
        }
        assert_eq!(separate(" , \n"), [""; 0]);
    }

    #[test]
    fn skips_comments_but_keeps_a_number_sign_in_a_url() {
        let text = "# phones\n  #ntfy://old\nntfy://a#b #mine\nmailtos://u:x #y@a.example # at \
                    work\n#end";

        assert_eq!(separate(text), ["ntfy://a#b", "mailtos://u:x%20#y@a.example"]);
    }

    #[test]
    fn converts_urls_to_tables_of_the_configuration() {
        let tables = notification_tables(
            "ntfy://al%22erts, smtp://mail.example.org/?from=a@b.example&to=c@d.example",
        )
        .expect("both are supported");
        let shown: Vec<(&str, &str)> =
            tables.iter().map(|table| (table.kind, table.toml.as_str())).collect();
        assert_eq!(
            shown,
            [
                (
                    "ntfy",
                    "type = \"ntfy\"\nbase_url = \"https://ntfy.sh\"\ntopic = \"al\\\"erts\"\n"
                ),
                (
                    "mail",
                    "type = \"mail\"\n\
                     to = [\"c@d.example\"]\n\
                     server = \"mail.example.org:25\"\n\
                     from = \"a@b.example\"\n\
                     security = \"starttls\"\n"
                ),
            ]
        );
        assert!(!format!("{tables:?}").contains("erts"));
    }

    #[test]
    fn an_app_password_may_keep_its_spaces() {
        let tables = notification_tables("mailtos://user:abcd efgh ijkl mnop@gmail.com ntfy://a")
            .expect("two URLs");
        assert_eq!(tables.len(), 2);
        assert!(
            tables[0].toml.contains("password = \"abcd efgh ijkl mnop\""),
            "{}",
            tables[0].toml
        );
    }

    #[test]
    fn the_other_hosts_of_discord_are_accepted() {
        for host in ["canary.discord.com", "ptb.discord.com"] {
            let tables =
                notification_tables(&format!("https://{host}/api/webhooks/1/t")).expect(host);
            assert_eq!(tables[0].kind, "discord");
        }
    }

    #[test]
    fn a_service_without_a_url_form_gets_the_way_that_works() {
        for (url, advice) in [
            ("matrixs://user:password@example.org/#room", "`[notify.matrix]`"),
            ("mqtt://example.org/topic", "`[notify.mqtt]`"),
            ("https://prod-1.westeurope.logic.azure.com:443/workflows/1/triggers", "card"),
            ("https://default1.environment.api.powerplatform.com/powerautomate/1", "card"),
            ("workflows://example.org/1/2", "card"),
        ] {
            let error = notification_tables(url).expect_err(url);
            assert!(error.contains(advice), "{error}");
        }
    }

    #[test]
    fn the_error_for_an_unsupported_url_contains_no_secret() {
        for urls in [
            "ntfy://alerts teams://s3cret",
            "s3cret",
            "generic://user:s3cret@example.org/",
            "ntfys://cmd%3As3cret@example.org/a",
        ] {
            let error = notification_tables(urls).expect_err(urls);
            assert!(!error.contains("s3cret"), "{error}");
        }
    }

    #[test]
    fn on_selects_the_events_unless_it_is_unknown_or_belongs_to_the_service() {
        let table = |url| notification_tables(url).expect(url).remove(0);

        let selected = table("ntfy://alerts?on=failing,Recovered&on=refused");
        assert!(selected.toml.contains("\non = [\"failing\", \"recovered\", \"refused\"]\n"));
        assert!(selected.remarks.is_empty(), "{selected:?}");

        let mistyped = table("ntfy://alerts?on=changed,failng");
        assert!(!mistyped.toml.contains("\non ="));
        assert!(mistyped.remarks[0].contains("unknown event, so all are sent"), "{mistyped:?}");

        for url in ["generic+https://example.org/a?on=failing", "https://hc-ping.com/a?on=failing"]
        {
            let passed = table(url).toml;
            assert!(passed.contains("/a?on=failing") && !passed.contains("\non ="), "{passed}");
        }
    }
}
