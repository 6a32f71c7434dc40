//! Scripted dialogues: the questions, the effects of answers and lookups, and the resulting configuration.

use super::dialogue::{
    AddressPresence, Dialogue, DialogueStep, FamilySummary, QuestionTopic, RecordSummary, SetupLookup,
    SetupLookupError, SetupLookupErrorKind, SetupLookupOutcome, UserAnswer, UserChoice, is_asked,
};
use super::draft::{self, InitContext};
use super::question;
use dynflare_config::{ConfigArguments, Environment};
use dynflare_core::address::Family;
use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use dynflare_net::secret::Secret;
use dynflare_provider::registry;
use std::path::Path;

const KINDS: [&str; 3] = ["compose", "cron", "systemd"];

fn name(text: &str) -> DomainName {
    DomainName::parse(text).expect("a literal name")
}

fn there(host: &str, rtype: RecordType, content: &str) -> RecordSummary {
    RecordSummary { name: name(host), rtype, content: content.to_owned() }
}

fn trouble(kind: SetupLookupErrorKind) -> SetupLookupError {
    SetupLookupError { kind, text: "error: it was refused".to_owned() }
}

/// A dialogue with scripted answers.
struct Conversation {
    dialogue: Dialogue,
    said: Vec<String>,
}

impl Conversation {
    fn new() -> Self {
        Self { dialogue: Dialogue::new(KINDS.into()), said: Vec::new() }
    }

    /// Answers the next question. `environment` does the lookups before it.
    fn answer(
        &mut self,
        text: &str,
        mut environment: impl FnMut(SetupLookup) -> SetupLookupOutcome,
    ) -> Result<QuestionTopic, String> {
        loop {
            match self.dialogue.next() {
                DialogueStep::LookUp(lookup) => {
                    let feedback = self.dialogue.apply_lookup(environment(lookup));
                    assert!(feedback.required_credentials.is_none() || feedback.repeats_question);
                    self.said.extend(feedback.lines.into_iter().chain(feedback.required_credentials));
                }
                DialogueStep::Ask(topic) => {
                    let question =
                        question::for_topic(topic, &self.dialogue, Path::new("/etc/dynflare/dynflare.toml"));
                    self.said.extend(question.intro.iter().cloned());
                    self.said.push(question.line());
                    let text = match &question.default {
                        Some((default, _)) if text.is_empty() => default,
                        _ => text,
                    };
                    let secret = question.visibility == registry::FieldVisibility::Secret && !text.is_empty();
                    let answer = if secret {
                        UserAnswer::Secret(Secret::new(text))
                    } else {
                        UserAnswer::Text(text.to_owned())
                    };
                    return self.dialogue.answer(topic, answer).map(|()| topic);
                }
                DialogueStep::Done => panic!("the dialogue has ended before the answer `{text}`"),
            }
        }
    }

    /// Gives invalid answers and checks the error messages.
    #[track_caller]
    fn misunderstands(&mut self, answers: &[(&str, &str)]) {
        for (text, reason) in answers {
            match self.answer(text, open) {
                Ok(topic) => panic!("{text}: accepted as an answer to {topic:?}"),
                Err(error) => assert!(error.contains(reason), "{text}: {error}"),
            }
        }
    }

    fn text(&self) -> String {
        let context = InitContext {
            environment: Environment::default(),
            arguments: ConfigArguments::default(),
            base_url: None,
        };
        draft::text(&self.dialogue, &context, |name| format!("file:{name}"))
    }
}

/// A provider that lists its zones and records, and a machine with an IPv4 address.
fn open(lookup: SetupLookup) -> SetupLookupOutcome {
    match lookup {
        SetupLookup::Zones => {
            SetupLookupOutcome::Zones(Ok(Some(vec![name("example.org"), name("example.com")])))
        }
        SetupLookup::Records => SetupLookupOutcome::Records(Ok(Some(vec![
            there("home.example.org", RecordType::A, "198.51.100.4"),
            there("example.org", RecordType::A, "198.51.100.4"),
            there("www.example.org", RecordType::Cname, "example.org"),
            there("home.example.org", RecordType::Aaaa, "2001:db8::4"),
        ]))),
        SetupLookup::ChosenNames => panic!("the records of a listed zone are not read again"),
        SetupLookup::Detect => {
            let summary = |family, presence, verdict: &str| FamilySummary {
                family,
                presence,
                verdict: verdict.to_owned(),
            };
            SetupLookupOutcome::Detect(vec![
                summary(Family::V4, AddressPresence::Present, "IPv4: 203.0.113.7"),
                summary(Family::V6, AddressPresence::Unknown, "IPv6: not agreed"),
            ])
        }
    }
}

/// A provider that cannot list anything.
fn closed(lookup: SetupLookup) -> SetupLookupOutcome {
    match lookup {
        SetupLookup::Zones => SetupLookupOutcome::Zones(Ok(None)),
        SetupLookup::Records => SetupLookupOutcome::Records(Ok(None)),
        SetupLookup::ChosenNames => SetupLookupOutcome::ChosenNames(Ok(None)),
        SetupLookup::Detect => open(lookup),
    }
}

#[test]
fn offers_the_existing_zones_and_names_and_the_detected_types() {
    let mut session = Conversation::new();
    for (text, topic) in [
        ("Cloudflare", "--provider"),
        ("t0ken", "--token-file"),
        ("2", "--zone"),
        ("2, new", "--name"),
        ("", "--type"),
        ("", "--config"),
        ("systemd", "--generate"),
    ] {
        let answered = session.answer(text, open).unwrap_or_else(|reason| panic!("{text}: {reason}"));
        assert_eq!(answered.flag(), topic);
    }
    assert_eq!(session.dialogue.next(), DialogueStep::Done);
    assert_eq!(session.dialogue.deployment_kind, UserChoice::Chosen("systemd"));
    assert_eq!(session.dialogue.records(), ["cloudflare:example.org:A:home", "cloudflare:example.org:A:new"]);
    let output = session.said.join("\n");
    for expected in [
        "create it at https://dash.cloudflare.com/profile/api-tokens",
        "Zone.DNS:Edit",
        "token (not shown): ",
        "The account has 2 zones:\n  1  example.com\n  2  example.org",
        "  1  @     A 198.51.100.4\n  2  home  A 198.51.100.4, AAAA 2001:db8::4",
        "IPv4: 203.0.113.7",
        "A+AAAA [A]: ",
        "[/etc/dynflare/dynflare.toml]: ",
    ] {
        assert!(output.contains(expected), "{expected:?} in\n{output}");
    }
    assert!(!output.contains("t0ken"), "{output}");
    let text = session.text();
    assert!(text.contains("token = \"file:cloudflare-token\"") && !text.contains("t0ken"), "{text}");
}

#[test]
fn writes_only_the_name_if_the_provider_finds_its_zone() {
    let with_subzone = |lookup| match lookup {
        SetupLookup::Zones => {
            SetupLookupOutcome::Zones(Ok(Some(vec![name("example.org"), name("lab.example.org")])))
        }
        other => open(other),
    };
    for (answers, records) in [
        (["cloudflare", "t0ken", "example.org", "home, @", "both"], ["home.example.org", "example.org"]),
        // The provider would find the zone lab.example.org instead.
        (
            ["cloudflare", "t0ken", "example.org", "home, nas.lab", "both"],
            ["home.example.org", "cloudflare:example.org:A+AAAA:nas.lab"],
        ),
        (
            ["noip", "pa55word", "somebody", "a.example.org, b.example.org", "both"],
            ["a.example.org", "b.example.org"],
        ),
    ] {
        let mut session = Conversation::new();
        let look_up = |lookup| if answers[0] == "noip" { closed(lookup) } else { with_subzone(lookup) };
        for text in answers {
            session.answer(text, look_up).unwrap_or_else(|reason| panic!("{text}: {reason}"));
        }
        assert_eq!(session.dialogue.records(), records);
    }
}

#[test]
fn repeats_a_question_with_a_suggestion_after_an_invalid_answer() {
    let mut session = Conversation::new();
    session.misunderstands(&[
        ("cloudfalre", "did you mean `cloudflare`?"),
        ("hetzner", "did you mean `hetzner-cloud`"),
        ("nowhere at all", "run `dynflare providers`"),
        ("exec", "can only be set up in the configuration file"),
    ]);
    assert!(session.answer("cloudfalre", open).is_err());
    // An empty answer accepts the suggestion.
    assert_eq!(session.answer("", open), Ok(QuestionTopic::Provider));
    session.answer("t0ken", open).expect("a token");
    session.misunderstands(&[
        ("3", "the account has no zone `3`; it has access to example.com, example.org"),
        ("exmaple.org", "did you mean `example.org`?"),
        ("home.example.org", "`home.example.org` is in the zone example.org"),
        ("", "a zone is required"),
    ]);
    session.answer("example.org", open).expect("a zone");
    session.misunderstands(&[
        ("www", "is an alias of example.org (CNAME)"),
        ("home.example.com", "is in the zone example.com, not in example.org"),
        ("1, 3", "the list has no number 3; if this is a name, enter 3.example.org"),
        ("a b@d", "`b@d`"),
        (",", "a name is required"),
    ]);
    session.answer("@", open).expect("a name");
    assert!(session.answer("CNAME", open).expect_err("no address").contains("expected A, AAAA or A+AAAA"));
    session.answer("both", open).expect("types");
    assert_eq!(session.dialogue.records(), ["example.org"]);
    session.answer("", open).expect("a file");
    assert!(session.answer("systemctl", open).expect_err("no kind").contains("did you mean `systemd`?"));
    session.answer("", open).expect("no deployment files");
    assert_eq!(session.dialogue.deployment_kind, UserChoice::Declined);
}

#[test]
fn asks_for_a_rejected_token_again_and_describes_the_required_one() {
    let mut session = Conversation::new();
    session.answer("cloudflare", open).expect("a provider");
    session.answer("wrong", open).expect("a token");
    let refuse_lookup = |lookup| match lookup {
        SetupLookup::Zones => SetupLookupOutcome::Zones(Err(trouble(SetupLookupErrorKind::Refused))),
        other => open(other),
    };
    let topic = session.answer("right", refuse_lookup).expect("another token");
    assert_eq!(topic.flag(), "--token-file");
    let output = session.said.join("\n");
    assert!(
        output.contains("error: it was refused\n  required: token (an API token with Zone.DNS:Edit"),
        "{output}"
    );
    // A token without access to any zone is rejected, too.
    let find_nothing = |lookup| {
        if lookup == SetupLookup::Zones {
            SetupLookupOutcome::Zones(Ok(Some(Vec::new())))
        } else {
            open(lookup)
        }
    };
    assert_eq!(session.answer("third", find_nothing).expect("a third").flag(), "--token-file");
    assert!(session.said.join("\n").contains("the account has no access to any zone"));
    // So is a token that the provider rejects later.
    let fail_once = |lookup| {
        if lookup == SetupLookup::Records {
            SetupLookupOutcome::Records(Err(trouble(SetupLookupErrorKind::Refused)))
        } else {
            open(lookup)
        }
    };
    session.answer("example.org", fail_once).expect("a zone");
    assert_eq!(session.answer("fourth", fail_once).expect("a fourth").flag(), "--token-file");
}

#[test]
fn accepts_answers_unchecked_and_says_so_if_lookups_fail() {
    let unavailable = |lookup| match lookup {
        SetupLookup::Zones => SetupLookupOutcome::Zones(Err(trouble(SetupLookupErrorKind::Unknown))),
        SetupLookup::Records => SetupLookupOutcome::Records(Err(trouble(SetupLookupErrorKind::Unknown))),
        SetupLookup::ChosenNames => {
            SetupLookupOutcome::ChosenNames(Err(trouble(SetupLookupErrorKind::Unknown)))
        }
        SetupLookup::Detect => SetupLookupOutcome::Detect(Vec::new()),
    };
    let mut session = Conversation::new();
    for text in ["cloudflare", "t0ken", "example.org", "home", "", "", ""] {
        session.answer(text, unavailable).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    }
    assert_eq!(session.dialogue.records(), ["cloudflare:example.org:A+AAAA:home"]);
    let text = "your credentials and names cannot be checked now";
    assert_eq!(session.said.iter().filter(|line| *line == text).count(), 1, "{:?}", session.said);
}

#[test]
fn an_empty_answer_selects_the_default_way_to_start_dynflare() {
    let mut session = Conversation::new();
    session.dialogue.default_deployment_kind = "systemd";
    for text in ["cloudflare", "t0ken", "example.org", "home", "", "", ""] {
        session.answer(text, open).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    }
    assert_eq!(session.dialogue.deployment_kind, UserChoice::Chosen("systemd"));
    let question = "Start Dynflare automatically with (systemd, compose, cron, none) [systemd]: ";
    assert_eq!(session.said.last().map(String::as_str), Some(question));
}

#[test]
fn offers_only_the_init_system_of_this_machine_but_accepts_others() {
    let mut dialogue = Dialogue::new(vec!["cron", "launchd", "openrc", "systemd"]);
    assert_eq!(dialogue.offered_deployment_kinds(), ["cron", "launchd", "openrc", "systemd"]);
    dialogue.default_deployment_kind = "openrc";
    assert_eq!(dialogue.offered_deployment_kinds(), ["openrc", "cron"]);
    dialogue.answer(QuestionTopic::Deployment, UserAnswer::Text("systemd".to_owned())).expect("a known kind");
    assert_eq!(dialogue.deployment_kind, UserChoice::Chosen("systemd"));
}

#[test]
fn does_not_ask_for_a_zone_if_the_provider_takes_complete_names() {
    let mut session = Conversation::new();
    for text in ["noip", "pa55word", "somebody"] {
        session.answer(text, closed).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    }
    let reason = session.answer("myhome", closed).expect_err("half a name");
    assert!(reason.contains("enter a name such as myhome.example.org"), "{reason}");
    for text in ["myhome.example.org", "A", "x.toml", ""] {
        session.answer(text, closed).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    }
    assert_eq!(session.dialogue.records(), ["noip:auto:A:myhome.example.org"]);
    assert_eq!(session.dialogue.next(), DialogueStep::Done);
}

#[test]
fn reads_names_relative_to_the_only_zone_of_a_provider() {
    for name in ["myhome", "myhome.duckdns.org"] {
        let mut session = Conversation::new();
        for text in ["duckdns", "t0ken", name, "A", "x.toml", ""] {
            session.answer(text, closed).unwrap_or_else(|reason| panic!("{text}: {reason}"));
        }
        assert_eq!(session.dialogue.records(), ["duckdns:duckdns.org:A:myhome"]);
        assert_eq!(session.dialogue.next(), DialogueStep::Done);
        let output = session.said.join("\n");
        assert!(output.contains("Records to update (names, comma-separated; below duckdns.org)"), "{output}");
    }
}

#[test]
fn asks_for_each_credential_and_writes_secrets_to_separate_files() {
    for info in registry::all().into_iter().filter(|info| !info.setup_fields().is_empty()) {
        let mut session = Conversation::new();
        session.answer(info.id, closed).unwrap_or_else(|reason| panic!("{}: {reason}", info.id));
        for field in info.setup_fields().iter().filter(|field| is_asked(field)) {
            let topic =
                session.answer("value-1", closed).unwrap_or_else(|reason| panic!("{}: {reason}", info.id));
            assert_eq!(topic, QuestionTopic::Credential(field), "{}", info.id);
        }
        let text = session.text();
        for field in info.setup_fields().iter().filter(|field| is_asked(field)) {
            let value = match field.visibility {
                registry::FieldVisibility::Secret => {
                    format!("file:{}-{}", info.id, field.key.replace('_', "-"))
                }
                registry::FieldVisibility::Plain => "value-1".to_owned(),
            };
            assert!(text.contains(&format!("\n{} = \"{value}\"\n", field.key)), "{}: {text}", info.id);
        }
    }
}

#[test]
fn reads_the_records_of_the_chosen_names_if_the_zone_cannot_be_listed() {
    let look_up = |lookup| match lookup {
        SetupLookup::Zones => SetupLookupOutcome::Zones(Ok(Some(vec![name("example.org")]))),
        SetupLookup::ChosenNames => SetupLookupOutcome::ChosenNames(Ok(Some(vec![there(
            "home.example.org",
            RecordType::A,
            "198.51.100.4",
        )]))),
        other => closed(other),
    };
    let mut session = Conversation::new();
    for text in ["desec", "t0ken", "", "home new", ""] {
        session.answer(text, look_up).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    }
    let output = session.said.join("\n");
    assert!(
        output.contains("home.example.org has A 198.51.100.4\nnew.example.org has no address record yet"),
        "{output}"
    );
    // A zone that does not exist is asked for again.
    let no_zone = |lookup| {
        if lookup == SetupLookup::ChosenNames {
            SetupLookupOutcome::ChosenNames(Err(trouble(SetupLookupErrorKind::NoZone)))
        } else {
            closed(lookup)
        }
    };
    let mut session = Conversation::new();
    for text in ["desec", "t0ken", "example.net", "home"] {
        session.answer(text, no_zone).unwrap_or_else(|reason| panic!("{text}: {reason}"));
    }
    assert_eq!(session.answer("example.org", no_zone), Ok(QuestionTopic::Zone));
}
