//! Tests what the filter of `--debug` shows and hides.

use super::*;
use BodyKind::{ErrorReply, Reply, Request};
use dynflare_core::pacing::random::Random;
use serde_json::json;

const PASSWORD: &str = "p&ss=w%41rd+#/?\\\"<'>{$x";
const FORM: &str = "application/x-www-form-urlencoded";

fn filter_with(knowledge: SecretKnowledge) -> DebugFilter {
    let secrets = [PASSWORD, "correct horse", "ab"].map(Secret::new);
    let names = ["home.example.org", "nas20261123.example.org"];
    let names = names.map(|name| DomainName::parse(name).expect("a name"));
    DebugFilter::new(&secrets, &names, knowledge)
}

fn filter() -> DebugFilter {
    filter_with(SecretKnowledge::Complete)
}

/// Compares a filtered text. In `expected`, `«text»` stands for the hash of this text.
#[track_caller]
fn check(shown: &str, expected: &str) {
    let filter = filter();
    let part = |(index, part): (usize, &str)| {
        if index % 2 == 0 { part.to_owned() } else { filter.hash(part) }
    };
    assert_eq!(shown, expected.split(['«', '»']).enumerate().map(part).collect::<String>());
}

#[track_caller]
fn check_body(kind: BodyKind, body: &str, expected: &str) {
    check(&filter().body(body.as_bytes(), "", kind), expected);
}

#[test]
fn harmless_values_are_shown_under_any_key() {
    for value in [
        json!(null),
        json!(true),
        json!(-999),
        json!(""),
        json!("300"),
        json!("@"),
        json!("AAAA"),
        json!("192.0.2.1"),
        json!("2001:db8::"),
        json!("192.0.2.0/24"),
        json!("192.0.2.1,2001:db8::1"),
        json!("Home.example.org."),
        json!("*.example.org"),
        json!("nas20261123"),
    ] {
        let body = json!({ "x": value }).to_string();
        check_body(Reply, &body, &body);
    }
}

#[test]
fn other_values_become_hashes_that_keep_their_type() {
    for (body, expected) in [
        (r#"{"id":4711}"#, r#"{"id":«4711»}"#),
        (r#"{"id":"4711"}"#, r#"{"id":"«4711»"}"#),
        (r#"{"name":"other.example.org"}"#, r#"{"name":"«other.example.org»"}"#),
        (r#"{"token":"open sesame"}"#, r#"{"token":"«open sesame»"}"#),
        (r#"{"result":{"session":"word"}}"#, r#"{"result":{"session":"«word»"}}"#),
        (r#"{"auth_code":"word"}"#, r#"{"auth_code":"«word»"}"#),
        (r#"{"0a1b2c3d4e5f":true}"#, r#"{"«0a1b2c3d4e5f»":true}"#),
        (r#"{"key":"correct horse","pin":"ab"}"#, r#"{"key":"***","pin":"***"}"#),
    ] {
        check_body(Reply, body, expected);
        check_body(Request, body, expected);
    }
}

#[test]
fn descriptions_and_errors_show_their_plain_words() {
    for (kind, body, expected) in [
        (Reply, r#"{"ttl":86400,"Status":"Bad"}"#, r#"{"Status":"Bad","ttl":86400}"#),
        (Reply, r#"{"errors":["no \"zone\""]}"#, r#"{"errors":["no \"zone\""]}"#),
        (Reply, r#"{"msg":"key Zx9Qw7Lp is old"}"#, r#"{"msg":"key «Zx9Qw7Lp» is old"}"#),
        (ErrorReply, r#"{"title":"No such zone"}"#, r#"{"title":"No such zone"}"#),
        (ErrorReply, r#"{"a":"me@example.org"}"#, r#"{"a":"«me@example.org»"}"#),
        (Reply, "good 192.0.2.1\r\nnochg 2001:db8::1\n", "good 192.0.2.1\\nnochg 2001:db8::1"),
        (Reply, "[OK] nas20261123.example.org: done", "[OK] nas20261123.example.org: done"),
        (Reply, "about ab, not abc", "about ***, not abc"),
        (Reply, "you sent correct ho", "you sent ***"),
        (Reply, "a\u{1b}[31mb\u{202e}c", "a [31mb c"),
        (Request, "open sesame", "«open sesame»"),
    ] {
        check_body(kind, body, expected);
    }
}

#[test]
fn a_plain_word_looks_like_language_or_an_identifier() {
    for word in [
        "badauth",
        "InvalidClientTokenId",
        "ChangeResourceRecordSetsRequest",
        "AUTH_FAILED",
        "ipv4Address",
        "10000",
        "域名不存在",
    ] {
        assert!(words::is_plain(word), "{word}");
    }
    for word in ["123456", "me@example.org", "s3cr3t", "aBcDeFgHiJkLmNoP", &"a".repeat(41)] {
        assert!(!words::is_plain(word), "{word}");
    }
}

#[test]
fn urls_are_filtered_by_label_segment_and_parameter() {
    let filter = filter();
    for (target, expected) in [
        ("/v4/zones/0a1b2c3d/dns_records", "/v4/zones/«0a1b2c3d»/dns_records"),
        ("/u?hostname=home&key=word&action=set", "/u?hostname=home&key=«word»&action=set"),
        ("/u?myip=2001%3Adb8%3A%3A1&myipv6=", "/u?myip=2001:db8::1&myipv6="),
        ("/update.php?word", "/update.php?«word»"),
        ("/correct%20horse/?p=correct+horse", "/***/?p=***"),
    ] {
        check(&filter.path_and_query(target), expected);
    }

    check(&filter.host("eo1x9kq2.m.example.net:8443"), "«eo1x9kq2».m.example.net:8443");
    check(&filter.host("[2001:db8::1]:8443"), "[2001:db8::1]:8443");
    let location = filter.header("location", "https://me:word@example.net/login?next=word#word");
    check(&location.expect("it is shown"), "https://«me:word»@example.net/login?next=«word»");
    let date = "Fri, 01 Jan 2027 12:30:05 GMT";
    assert_eq!(filter.header("retry-after", date).as_deref(), Some(date));
    assert_eq!(filter.header("set-cookie", "session=word"), None);
    assert_eq!(filter.header("authorization", "Bearer word"), None);
}

#[test]
fn a_form_can_contain_json() {
    let request = encoding::percent(r#"{"auth":"word","command":"dns-rows-list"}"#);
    let shown = filter().body(format!("request={request}").as_bytes(), FORM, Request);
    check(&shown, r#"request={"auth":"«word»","command":"dns-rows-list"}"#);
}

#[test]
fn xml_keeps_its_structure_even_as_a_fragment() {
    for (body, expected) in [
        (
            "<?xml version=\"1.0\"?>\n<r>\n <sid>word</sid><s:msg>a &amp; b</s:msg><e/></r>",
            "<r><sid>«word»</sid><s:msg>a & b</s:msg><e/></r>",
        ),
        (
            r#"<is_ok>OK:</is_ok><record name="home" key="word"/>"#,
            r#"<is_ok>«OK:»</is_ok><record name="home" key="«word»"/>"#,
        ),
        (r#"<ERROR CODE="707" TEXT="Too often">"#, r#"<ERROR CODE="707" TEXT="Too often"/>"#),
        ("<r><password>word", "<r><password>«word»</password></r>"),
    ] {
        check_body(Reply, body, expected);
    }
}

#[test]
fn a_page_loses_its_tags_scripts_and_styles() {
    let page = "<!DOCTYPE html><html><head><title>502</title><style>p{}</style>\
                <SCRIPT>key='word'</SCRIPT></head><!-- word > word -->\
                <body><input value=\"word\"><p>Bad &lt;gateway&gt;</p><a href=\"word";
    check_body(ErrorReply, page, "(HTML page) 502 Bad <gateway>");
}

#[test]
fn a_long_list_keeps_its_start_and_the_items_of_the_user() {
    let record = |name: &str| json!({ "name": name, "zone": "example.org" });
    let mut records = vec![record("other"); 5000];
    records[4000] = record("home");
    let other = r#"{"name":"«other»","zone":"example.org"}"#;
    let expected = format!("[{other},{other},{},(4997 more)]", record("home"));
    check_body(Reply, &json!(records).to_string(), &expected);

    let zones = json!([1, 2, "other.net", "example.org", 5]).to_string();
    check_body(Reply, &zones, r#"[1,2,"example.org",(2 more)]"#);
    let by_id = r#"{"1":{},"2":{},"3":{},"4":{"host":"home"}}"#;
    check_body(Reply, by_id, r#"{"1":{},"2":{},"4":{"host":"home"},(1 more)}"#);
    let xml = "<z><r>1</r><r>2</r><r>3</r><r>home</r><next>5</next></z>";
    check_body(Reply, xml, "<z><r>1</r><r>2</r><r>home</r>(1 more)<next>5</next></z>");
}

#[test]
fn bodies_that_cannot_be_parsed_get_a_placeholder() {
    let cut = "(invalid JSON, 12 bytes: EOF while parsing a string at line 1 column 12)";
    let deep = "(invalid JSON, 100000 bytes: recursion limit exceeded at line 1 column 128)";
    for (body, expected) in [
        (r#"{"sid":"word"#.to_owned(), cut.to_owned()),
        (r#"Warning: {"sid":"word"#.to_owned(), format!("Warning: {cut}")),
        (r#"Warning: {"sid":"word"}"#.to_owned(), r#"Warning: {"sid":"«word»"}"#.to_owned()),
        ("\u{feff}{}".to_owned(), "\\ufeff{}".to_owned()),
        ("[".repeat(100_000), deep.to_owned()),
        ("<a>".repeat(100_000), "(invalid or deeply nested XML, 300000 bytes)".to_owned()),
        ("w\0o\0r\0d\0".to_owned(), "(binary data, 8 bytes)".to_owned()),
    ] {
        check_body(Reply, &body, &expected);
    }
    assert_eq!(filter().body(b"\x1f\x8b\x08word", "", Reply), "(binary data, 7 bytes)");
    assert_eq!(filter().body(b"ung\xfcltig", "", Reply), "(binary data, 8 bytes)");
}

#[test]
fn long_bodies_and_texts_are_cut() {
    let text = filter().body("wörd ".repeat(100_000).as_bytes(), "", Reply);
    assert_eq!(text, "wörd ".repeat(100) + "…");

    let members: serde_json::Map<_, _> = (0..50_000).map(|n| (n.to_string(), json!(1))).collect();
    let shown = filter().body(json!(members).to_string().as_bytes(), "", Reply);
    assert_eq!((shown.len(), shown.ends_with('…')), (MAX_BODY + '…'.len_utf8(), true));
}

#[test]
fn the_requests_of_the_users_own_api_only_show_words_in_keys_and_hosts() {
    let filter = filter_with(SecretKnowledge::Partial);
    check(&filter.host("dns.example.net"), "dns.example.net");
    check(&filter.path_and_query("/word/home?action=word"), "/«word»/home?action=«word»");
    check(&filter.body(b"bad word 192.0.2.1", "", ErrorReply), "«bad» «word» 192.0.2.1");
    check(&filter.body(br#"{"error":"word"}"#, "", ErrorReply), r#"{"error":"«word»"}"#);
}

fn random_text(random: &mut Random, alphabet: &str, length: u64) -> String {
    let alphabet: Vec<char> = alphabet.chars().collect();
    let mut index = || usize::try_from(random.below(alphabet.len() as u64)).expect("it is small");
    (0..length).map(|_| alphabet[index()]).collect()
}

/// Filters a text in every place where a server or a request can have it.
fn in_every_place(filter: &DebugFilter, text: &str) -> String {
    let percent = encoding::percent(text);
    let escaped = crate::text::xml::escaped(text);
    let nested = json!({ "message": format!("no {text} here"), "list": [{ "id": text }] });

    let mut shown = vec![
        filter.path_and_query(&format!("/{percent}?{percent}&action={percent}&key={percent}")),
        filter.url(&format!("https://example.net/{percent}?error={percent}")),
        filter.message(&format!("cannot use {text} now")),
    ];
    for kind in [Request, Reply, ErrorReply] {
        let form = format!("cmd={percent}&json={}", encoding::percent(&nested.to_string()));
        shown.push(filter.body(form.as_bytes(), FORM, kind));
        for body in [
            nested.to_string(),
            json!({ "error": percent, text: escaped }).to_string(),
            format!("<error text=\"{escaped}\"><msg>{escaped}</msg></error>"),
            format!("<html><p>no {escaped} here</p></html>"),
            format!("no {text} here, nor {percent}"),
        ] {
            shown.push(filter.body(body.as_bytes(), "", kind));
        }
    }
    shown.join(" ")
}

#[test]
fn no_part_of_a_configured_secret_appears() {
    for seed in 0..200 {
        let mut random = Random::new(seed);
        // Its parts are plain words, so only the masking can hide them.
        let parts = [(); 3].map(|()| random_text(&mut random, "qwxyz", 6));
        let separator = random_text(&mut random, " &=%+/?#\"'<>{}\\;,äA4", 1 + seed % 3);
        let secret = parts.join(&separator);

        let filter = DebugFilter::new(&[Secret::new(&*secret)], [], SecretKnowledge::Complete);
        let shown = in_every_place(&filter, &secret);
        assert!(parts.iter().all(|part| !shown.contains(part)), "{secret}: {shown}");
    }
}

#[test]
fn no_random_token_appears_although_it_is_not_configured() {
    let base64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    for seed in 0..200 {
        let mut random = Random::new(seed);
        let alphabet = if seed % 2 == 0 { base64 } else { "0123456789abcdef" };
        let token = random_text(&mut random, alphabet, 24 + seed % 40);

        let shown = in_every_place(&filter(), &token);
        assert!(!shown.contains(&token[..12]), "{token}: {shown}");
    }
}

#[test]
fn any_body_becomes_one_printable_line_of_limited_length() {
    let pieces = "{}[]<>/\"':,&;=%#!-? \n\u{1b}\u{85}\u{feff}aZ09ä€";
    for seed in 0..2000 {
        let mut random = Random::new(seed);
        let start = ["", "{\"a\":\"", "<a>", "<html>", "a=%"][(seed % 5) as usize];
        let body = start.to_owned() + &random_text(&mut random, pieces, seed % 60);

        for media_type in ["", FORM] {
            let shown = filter().body(body.as_bytes(), media_type, ErrorReply);
            assert!(!shown.contains(char::is_control), "{body:?}: {shown:?}");
            assert!(shown.len() <= MAX_BODY + '…'.len_utf8(), "{body:?}");
        }
    }
}
