//! The dyndns2 protocol: the meaning of its replies, and the defaults for definitions with `like =
//! "dyndns2"`.
//!
//! The return codes are documented in "Return Codes" of the Dyn Remote Access API
//! (<https://help.dyn.com/remote-access-api/return-codes/>) and in No-IP's page "Integrate with
//! No-IP DDNS" (<https://www.noip.com/integrate/response>). A reply has one line per name, in the
//! order of the request. A reply about the whole account has only one line.

use crate::push::ReplyScope;
use crate::update_url::parsed_reply::ParsedReply;
use crate::update_url::reply_rule::{ReplyExample, ReplyMeaning};
use crate::update_url::request_variant::{PerFamily, QueryParameter, QueryParameterValue};
use crate::update_url::stored_definition::UpdateUrlField;
use crate::update_url::stored_values::duration;
use dynflare_core::address::Family;
use dynflare_net::text::encoding::is_decimal;
use dynflare_net::text::quantity::pluralize;
use std::net::IpAddr;
use std::time::Duration;

/// User name and password for HTTP basic authentication.
pub(super) const BASIC: &str = "{username}:{password}";

/// Time to wait after a server error. The protocol says "wait at least 30 minutes".
const SERVER_ERROR_WAIT: Duration = Duration::from_mins(30);

/// The maximum time that a server can ask to wait.
const MAX_WAIT: Duration = Duration::from_hours(24);

/// The known return codes, sorted. A line that begins with another word is not a valid reply.
const CODES: &[Code] = &[
    Code(
        "!donator",
        ReplyMeaning::Rejected,
        ReplyScope::Account,
        "this feature requires a paid account",
    ),
    Code(
        "!yours",
        ReplyMeaning::NoSuchName,
        ReplyScope::Name,
        "the hostname belongs to another account",
    ),
    Code(
        "911",
        ReplyMeaning::RetryLater,
        ReplyScope::Account,
        "{provider} is temporarily unavailable",
    ),
    Code(
        "abuse",
        ReplyMeaning::Abuse,
        ReplyScope::Name,
        "{provider} has blocked the hostname for abuse",
    ),
    Code(
        "badagent",
        ReplyMeaning::Rejected,
        ReplyScope::Account,
        "{provider} does not accept this client or its request",
    ),
    Code(
        "badauth",
        ReplyMeaning::Denied,
        ReplyScope::Account,
        "{provider} rejected the credentials",
    ),
    Code("dnserr", ReplyMeaning::RetryLater, ReplyScope::Account, "{provider} has a DNS problem"),
    Code("good", ReplyMeaning::Updated, ReplyScope::Name, ""),
    Code("nochg", ReplyMeaning::Unchanged, ReplyScope::Name, ""),
    Code(
        "nohost",
        ReplyMeaning::NoSuchName,
        ReplyScope::Name,
        "{provider} does not have this hostname in your account",
    ),
    Code(
        "notfqdn",
        ReplyMeaning::Rejected,
        ReplyScope::Name,
        "the hostname is not a complete domain name",
    ),
    Code(
        "numhost",
        ReplyMeaning::Rejected,
        ReplyScope::Account,
        "the request contains more hostnames than the server accepts",
    ),
];

/// A return code, its meaning, whether it is about the account or one name, and the message for it.
struct Code(&'static str, ReplyMeaning, ReplyScope, &'static str);

/// `hostname={fqdn}&myip={ip}`. The address is always sent, so that the server does not use the
/// sender's address.
pub(super) fn query() -> Vec<QueryParameter> {
    let parameter = |key: &str, template: &str| QueryParameter {
        key: key.to_owned(),
        value: QueryParameterValue::PerFamily(PerFamily::Same(template.to_owned().into())),
    };
    vec![parameter("hostname", "{fqdn}"), parameter("myip", "{ip}")]
}

/// The account fields of the protocol.
pub(super) fn fields() -> Vec<UpdateUrlField> {
    let username = UpdateUrlField::required_secret("username", "the user name for updates");
    vec![
        UpdateUrlField::required_secret("password", "the password for updates"),
        UpdateUrlField { secret: false, ..username },
    ]
}

/// The replies that every definition must understand.
pub(super) fn examples() -> [ReplyExample; 4] {
    let examples = [
        ("good {ip}", 200, ReplyMeaning::Updated),
        ("nochg {ip}", 200, ReplyMeaning::Unchanged),
        ("badauth", 401, ReplyMeaning::Denied),
        ("nohost", 200, ReplyMeaning::NoSuchName),
    ];
    examples.map(|(body, status, means)| ReplyExample {
        body: body.to_owned(),
        status: Some(status),
        means,
        wait: None,
    })
}

/// The meaning of a reply for each name of a call; `None` if it is not a dyndns2 reply.
pub(super) fn read(body: &str, names: usize, sent: &[IpAddr]) -> Option<Vec<ParsedReply>> {
    let lines: Vec<&str> = body.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let mut replies: Vec<ParsedReply> = lines.iter().filter_map(|line| parse_line(line)).collect();

    // The lines about one name belong together, because some servers send one for each address.
    let lines_per_name = if names == 1 { replies.len().max(1) } else { 1 };
    for of_name in replies.chunks_mut(lines_per_name) {
        check_echoes(of_name, sent);
    }
    let first = replies.first()?;

    if let Some(about_account) =
        replies.iter().find(|response| response.scope == ReplyScope::Account)
    {
        return Some(vec![about_account.clone(); names]);
    }

    if names == 1 {
        // A failure takes precedence, then a change.
        let precedence = |response: &&ParsedReply| match response.meaning {
            Some(ReplyMeaning::Unchanged) => 2,
            Some(ReplyMeaning::Updated) => 1,
            _ => 0,
        };
        return Some(vec![replies.iter().min_by_key(precedence).unwrap_or(first).clone()]);
    }

    if lines.len() == names && replies.len() == names {
        return Some(replies);
    }

    // It is unclear which names the lines are about, so the result of every name is unknown.
    let count = pluralize(lines.len(), "line");
    let description = format!("{{provider}} answered with {count} for {names} hostnames");
    Some(vec![ParsedReply::new(None, ReplyScope::Name, &description, body); names])
}

fn parse_line(line: &str) -> Option<ParsedReply> {
    // Some servers add punctuation: `good:` or `good;`.
    let code =
        line.split_whitespace().next()?.trim_end_matches([':', ';', ',']).to_ascii_lowercase();
    if let Some(wait) = parse_wait(&code) {
        let meaning = Some(ReplyMeaning::RetryLater);
        let scope = ReplyScope::Account;
        return Some(ParsedReply {
            wait: Some(wait),
            ..ParsedReply::new(meaning, scope, "{provider} asks Dynflare to wait", line)
        });
    }

    let Code(_, meaning, scope, description) = CODES.iter().find(|Code(word, ..)| *word == code)?;
    let parsed = ParsedReply::new(Some(*meaning), *scope, description, line);
    Some(match meaning {
        ReplyMeaning::RetryLater => ParsedReply { wait: Some(SERVER_ERROR_WAIT), ..parsed },
        _ => parsed,
    })
}

/// Checks that the successful lines about a name contain an address that was sent. Otherwise, the
/// line with the wrong address is no longer a success.
fn check_echoes(replies: &mut [ParsedReply], sent: &[IpAddr]) {
    let named: Vec<IpAddr> = replies.iter().flat_map(echoed_addresses).collect();
    let Some(wrong) = wrong_address(&named, sent) else { return };

    for reply in replies.iter_mut().filter(|reply| echoed_addresses(reply).contains(&wrong)) {
        *reply = with_wrong_address(reply.clone(), wrong);
    }
}

/// The addresses in a line that reports a success.
fn echoed_addresses(reply: &ParsedReply) -> Vec<IpAddr> {
    if !matches!(reply.meaning, Some(ReplyMeaning::Updated | ReplyMeaning::Unchanged)) {
        return Vec::new();
    }
    let words = reply.message.split(|c: char| c.is_whitespace() || c == ',');
    words.filter_map(|word| word.parse().ok()).collect()
}

/// The meaning of a success with this address. `good 127.0.0.1` means that the server ignored the
/// request.
fn with_wrong_address(parsed: ParsedReply, address: IpAddr) -> ParsedReply {
    if !address.is_loopback() {
        return parsed.doubted(format!("{{provider}} reports that it published {address}"));
    }

    ParsedReply {
        meaning: Some(ReplyMeaning::RetryLater),
        wait: Some(SERVER_ERROR_WAIT),
        description: "{provider} ignored the request".to_owned(),
        ..parsed
    }
}

/// The address in a reply which shows that the server has not published what was sent.
fn wrong_address(named: &[IpAddr], sent: &[IpAddr]) -> Option<IpAddr> {
    for &address in named {
        let is_family_sent = sent.iter().any(|sent| Family::of(*sent) == Family::of(address));
        if is_family_sent && !sent.contains(&address) {
            return Some(address);
        }
    }

    // An additional address of the other family is accepted.
    if named.iter().any(|address| sent.contains(address)) {
        return None;
    }

    // A server that only names an address of the other family may have published the sender's
    // address instead.
    named.first().copied()
}

/// Parses a wait time such as `w30m`.
fn parse_wait(code: &str) -> Option<Duration> {
    let rest = code.strip_prefix('w')?;
    let digits = rest.strip_suffix(['h', 'm', 's'])?;
    if !is_decimal(digits) {
        return None;
    }
    let wait = duration(rest).ok()?;
    Some(wait.min(MAX_WAIT))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn meanings(body: &str, names: usize) -> Option<Vec<Option<ReplyMeaning>>> {
        let sent = ["192.0.2.1".parse().expect("an address")];
        read(body, names, &sent)
            .map(|response| response.into_iter().map(|response| response.meaning).collect())
    }

    #[test]
    fn interprets_every_return_code() {
        for (body, meaning, wait) in [
            ("good 192.0.2.1", ReplyMeaning::Updated, None),
            ("good", ReplyMeaning::Updated, None),
            ("GOOD 192.0.2.1\r\n", ReplyMeaning::Updated, None),
            ("nochg 192.0.2.1", ReplyMeaning::Unchanged, None),
            ("badauth", ReplyMeaning::Denied, None),
            ("!donator", ReplyMeaning::Rejected, None),
            ("!yours", ReplyMeaning::NoSuchName, None),
            ("nohost", ReplyMeaning::NoSuchName, None),
            ("notfqdn", ReplyMeaning::Rejected, None),
            ("numhost", ReplyMeaning::Rejected, None),
            ("abuse", ReplyMeaning::Abuse, None),
            ("badagent", ReplyMeaning::Rejected, None),
            ("dnserr", ReplyMeaning::RetryLater, Some(1800)),
            ("911", ReplyMeaning::RetryLater, Some(1800)),
            ("w2h", ReplyMeaning::RetryLater, Some(7200)),
            ("w30m", ReplyMeaning::RetryLater, Some(1800)),
            ("w90s", ReplyMeaning::RetryLater, Some(90)),
            ("w99999h", ReplyMeaning::RetryLater, Some(86_400)),
        ] {
            let parsed =
                read(body, 1, &["192.0.2.1".parse().expect("an address")]).expect("an answer");
            assert_eq!(parsed[0].meaning, Some(meaning), "{body}");
            assert_eq!(parsed[0].wait.map(|wait| wait.as_secs()), wait, "{body}");
        }
    }

    #[test]
    fn rejects_empty_html_and_unknown_replies() {
        for body in
            ["", "\n\n", "<html><body>good</body></html>", "wonderful", "w", "wh", "goodbye"]
        {
            assert_eq!(meanings(body, 1), None, "{body}");
        }
    }

    #[test]
    fn assigns_lines_to_names_in_order() {
        assert_eq!(
            meanings("good 192.0.2.1\nnohost\nnochg 192.0.2.1\n", 3),
            Some(vec![
                Some(ReplyMeaning::Updated),
                Some(ReplyMeaning::NoSuchName),
                Some(ReplyMeaning::Unchanged)
            ])
        );
        assert_eq!(
            meanings("badauth", 2),
            Some(vec![Some(ReplyMeaning::Denied); 2]),
            "the account is refused"
        );
        assert_eq!(
            meanings("good 192.0.2.1", 2),
            Some(vec![None; 2]),
            "it is unclear which name it is about"
        );
        assert_eq!(meanings("good\nnochg\ngood", 2), Some(vec![None; 2]));
        assert_eq!(
            meanings("nochg\ngood", 1),
            Some(vec![Some(ReplyMeaning::Updated)]),
            "a line per address"
        );
        assert_eq!(meanings("good\nnohost", 1), Some(vec![Some(ReplyMeaning::NoSuchName)]));
    }

    #[test]
    fn a_success_with_another_address_does_not_count() {
        assert_eq!(meanings("good 127.0.0.1", 1), Some(vec![Some(ReplyMeaning::RetryLater)]));
        assert_eq!(meanings("nochg 198.51.100.7", 1), Some(vec![None]));
        assert_eq!(
            meanings("good 192.0.2.1,2001:db8::1", 1),
            Some(vec![Some(ReplyMeaning::Updated)])
        );
        assert_eq!(meanings("good 2001:db8::1", 1), Some(vec![None]), "only the other family");
    }

    /// RU-CENTER replies in this way, according to its undated page
    /// <https://www.nic.ru/help/dynamic-dns-for-developers_5810.html>.
    #[test]
    fn the_lines_about_one_name_are_judged_together() {
        let updated = Some(ReplyMeaning::Updated);
        assert_eq!(meanings("good 192.0.2.1\ngood 2001:db8::1", 1), Some(vec![updated]));
        assert_eq!(meanings("good 2001:db8::1\ngood 192.0.2.1", 1), Some(vec![updated]));
        assert_eq!(meanings("good 198.51.100.7\ngood 2001:db8::1", 1), Some(vec![None]));
        assert_eq!(meanings("good 192.0.2.1\ngood 2001:db8::1", 2), Some(vec![updated, None]));
    }

    #[test]
    fn the_codes_are_sorted() {
        assert!(CODES.is_sorted_by_key(|code| code.0));
    }
}
