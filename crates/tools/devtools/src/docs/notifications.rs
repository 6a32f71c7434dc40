//! Generates the reference page about notifications, with example messages.

use crate::docs::{add_table, anchor, heading, start_page, write_to};
use dynflare_core::Timestamp;
use dynflare_messages::clean::Cleaner;
use dynflare_messages::record::RecordIdentity;
use dynflare_notification_services::kinds::{
    ChannelFieldKind, ChannelFieldRequirement, ChannelKind, ChannelPurpose, KINDS, PLACES,
    SINGLE_RECORD_PLACES,
};
use dynflare_notify::NotificationMessage;
use dynflare_notify::program::VARIABLES;
use dynflare_report::history_event::{HistoryEvent, HistoryEventDetails, StoredBallot};
use dynflare_report::status::FailureImpact;
use std::time::Duration;

/// 2026-11-23 08:00 UTC.
const EXAMPLE_TIME: Timestamp = Timestamp::from_secs(1_795_420_800);

const INTRODUCTION: &str = "\
Dynflare can notify you when a record changes or fails. Add a table for each target:

```toml
[notify.phone]
type = \"ntfy\"
topic = \"file:/etc/dynflare/ntfy-topic\"
on = [\"failing\", \"recovered\", \"refused\"]

[notify.healthchecks]
ping_url = \"env:HEALTHCHECKS_URL\"
```

`type` can be omitted if it is the name of the table. `dynflare notify test` sends a test message \
to all targets.

Without a configuration file, use [URLs](#urls).

## Targets";

const EVENTS: &str = "
## Events

By default, a target receives all events. To select some of them, set `on`. `changed` includes \
changed options, such as the TTL. If you only want the changes of A records or of AAAA records, \
write `changed-ipv4` or `changed-ipv6` instead. `refused` includes warnings, for example if the \
address alternates, or if an option differs at the provider. If the machine loses IPv6 while a \
hostname still has an AAAA record, you get one such warning at the first check after \
`no_address_grace`. Only the daemon sends `config`; a run from cron prints the error and fails.

Webhooks, programs and MQTT brokers get the texts below. The other targets are for people, and \
get [messages about hostnames](../guide/notifications.md#what-you-receive).
";

const DELIVERY: &str = "
## Delivery and retries

* A failing record is reported once: after several failures in a row (`failing_after`), which must \
last a minute in the daemon, or immediately if trying again cannot help. A further alarm follows \
if you now have to act, or if the address \
[becomes outdated](health.md#whether-a-failing-record-is-outdated). Runs from cron need a writable \
state file to count their failures.
* Records with the same event share a message, which can wait up to two minutes for a slow \
provider. Programs, MQTT brokers and [some webhooks](#placeholders) receive a message for each \
record, without this delay.
* If a target cannot be reached, Dynflare tries again up to four times within about three minutes, \
and repeats an alarm every hour until the problem ends. A message that may have arrived is not \
sent again, unless the target can recognize duplicates.
* A target that has lost a message is a warning in `status`, `doctor`, `notify list` and the web \
UI, until a message or `dynflare notify test` succeeds. Health and the exit code of `update` do \
not change.
* A response with status 200 is a refusal if its JSON has `\"ok\": false`, or an `errcode` other \
than 0 and 200. HTTP redirects are not followed.
* If a target has its own `proxy`, it replaces the [setting of this name](configuration.md#proxy).

## Settings of each target
";

const URLS: &str = "
## URLs

If you have notification URLs for Apprise or Shoutrrr, set the variable `DYNFLARE_NOTIFY` to one \
or more of them, separated by spaces. With `DYNFLARE_NOTIFY_FILE`, they are in a file, which \
may contain `#` comments. These targets are added to those in the configuration file.

A target receives all events, unless its URL selects some, as in \
`ntfy://TOPIC?on=failing,recovered,refused`. With an unknown event, you get a note and all events. \
The URLs of Healthchecks, Uptime Kuma and `generic` pass `on` to their service instead.

| target | Apprise | Shoutrrr |
|---|---|---|
| Discord | `discord://WEBHOOK/TOKEN` | `discord://TOKEN@WEBHOOK` |
| E-mail | `mailtos://USER:PASSWORD@DOMAIN/?smtp=SERVER&to=ADDRESS` | \
`smtp://USER:PASSWORD@SERVER:587/?from=ADDRESS&to=ADDRESS` |
| Gotify | `gotifys://SERVER/TOKEN` | `gotify://SERVER/TOKEN` |
| ntfy | `ntfy://TOPIC`, `ntfys://SERVER/TOPIC` | `ntfy://SERVER/TOPIC` |
| Pushover | `pover://USER@TOKEN` | `pushover://shoutrrr:TOKEN@USER` |
| Slack | `slack://A/B/C` | `slack://hook:A-B-C@webhook` |
| Telegram | `tgram://BOT:TOKEN/CHAT` | `telegram://BOT:TOKEN@telegram?chats=CHAT` |
| Any HTTP endpoint | | `generic+https://SERVER/PATH` |

For Healthchecks and Uptime Kuma, paste the URL that they show. Matrix and MQTT need the web UI \
or a table. A workflow of Microsoft Teams needs a table, because it only shows cards:

```toml
[notify.teams]
type = \"webhook\"
webhook_url = \"file:/etc/dynflare/teams-url\"
body = '''{\"type\": \"message\", \"attachments\": [{\"contentType\": \
\"application/vnd.microsoft.card.adaptive\", \"content\":
  {\"type\": \"AdaptiveCard\", \"version\": \"1.4\", \"body\": [{\"type\": \"TextBlock\", \
      \"text\": \"{message}\", \"wrap\": true}]}}]}'''
```

Gmail needs an [app password](https://myaccount.google.com/apppasswords). Outlook.com accepts no \
password for sending.

Dynflare always uses HTTPS for `gotify://` and `ntfy://`. If your server only supports HTTP, add \
`?disabletls=yes`. The password of a `mailto://` URL is only sent without encryption if you add \
`?mode=insecure`. `dynflare check` names each parameter that Dynflare ignores, unless it only \
affects the appearance or the timing of messages.
";

const TEMPLATES: &str = "
## Placeholders

The settings `body` and `webhook_url` of a webhook can contain these. Their values are escaped as \
needed in JSON, URLs, forms and XML. With a placeholder that belongs to a single record \
(%SINGLE%), the webhook receives a message for each record.
";

const JSON_FORMAT: &str = "
## JSON format

Webhooks without a `body`, programs and MQTT brokers receive each event as a JSON object:

";

const JSON_FIELDS: &str = "
Some fields depend on the event:

| field | exists |
|---|---|
| `record` | if the event is about a record |
| `from`, `to` | for `changed`; `from` only if the previous values are known |
| `change` | for `changed`, if options have changed |
| `cause` | for `failing` and `refused`, and for `config` if the configuration is invalid |
| `hint` | if there is something that you can do |
| `left_behind` | for a warning about a hostname that still has your old IP address: the \
number of such hostnames that are announced together |
| `since` | for `failing` and `recovered` |
| `skipped` | `true` for `recovered`, if there is no address for the record now |
| `times` | for `failing` |
| `what` | `options` for changed options, `warning` for a warning, and `config-right` if the \
configuration is valid again |

## Programs

A program reads the JSON object from its standard input. It runs without a shell, and its \
environment contains these variables, but no credentials:
";

const PROGRAM_RESULTS: &str = "
Exit code 0 means success, and 75 that Dynflare should try again. For any other code, Dynflare \
logs the last line of the program's standard error.

## MQTT topics

| topic | content |
|---|---|
| `dynflare/news` | each event, as JSON |
| `dynflare/ACCOUNT/NAME/TYPE/value` | the values of a record, or `none` (retained) |
| `dynflare/ACCOUNT/NAME/TYPE/problem` | `ON` if the record has a problem, otherwise `OFF` \
(retained) |

Home Assistant shows each record as a sensor and a binary sensor of the device Dynflare. If you \
remove a record from the configuration while the daemon runs, its topics are deleted. If you \
remove it while Dynflare is stopped, delete its entities in Home Assistant. The problem sensor \
turns on after a single failed check, so give its automations a `for:` of five minutes.
";

/// Generates the page.
pub(super) fn page() -> String {
    let mut page = start_page("Notifications", INTRODUCTION);
    let rows = KINDS.iter().map(|kind| {
        let title = heading(kind.title);
        let purpose = match kind.purpose {
            ChannelPurpose::Events => "messages",
            ChannelPurpose::Pings => {
                "a ping for each check, so that the service can alert you if they stop"
            }
        };
        vec![
            format!("[{title}](#{})", anchor(&title)),
            format!("`{}`", kind.name),
            purpose.to_owned(),
        ]
    });
    add_table(&mut page, &["target", "`type`", "receives"], rows);
    page.push_str(EVENTS);
    let rows = examples().into_iter().map(|event| {
        let message = NotificationMessage::of(&event, &Cleaner::default());
        vec![format!("`{}`", message.kind), message.sentences()]
    });
    add_table(&mut page, &["event", "example"], rows);
    page.push_str(DELIVERY);
    for kind in KINDS {
        add_target(kind, &mut page);
    }
    page.push_str(URLS);
    let single_record = SINGLE_RECORD_PLACES.map(|name| format!("`{{{name}}}`"));
    page.push_str(&TEMPLATES.replace("%SINGLE%", &single_record.join(", ")));
    let rows = PLACES
        .iter()
        .map(|(name, description)| vec![format!("`{{{name}}}`"), (*description).to_owned()]);
    add_table(&mut page, &["placeholder", "value"], rows);
    write_to(
        &mut page,
        format_args!("{JSON_FORMAT}```json\n{}\n```\n{JSON_FIELDS}", example_json()),
    );
    let rows = VARIABLES
        .iter()
        .map(|(name, description)| vec![format!("`{name}`"), (*description).to_owned()]);
    add_table(&mut page, &["variable", "value"], rows);
    page.push_str(PROGRAM_RESULTS);
    page
}

/// Adds a section with the settings of a kind of target.
fn add_target(kind: &ChannelKind, page: &mut String) {
    write_to(page, format_args!("\n### {}\n", heading(kind.title)));
    let rows = kind.fields.iter().map(|field| {
        let default = match field.requirement {
            ChannelFieldRequirement::Required => "required".to_owned(),
            ChannelFieldRequirement::Default(text) => format!("`{text}`"),
            ChannelFieldRequirement::Optional(text) => text.to_owned(),
        };
        let range = match field.kind {
            ChannelFieldKind::Number(least, most) => format!(", {least} to {most}"),
            ChannelFieldKind::Words(words) if !field.description.contains('`') => {
                format!(": `{}`", words.join("`, `"))
            }
            _ => String::new(),
        };
        vec![format!("`{}`", field.key), default, format!("{}{range}", field.description)]
    });
    add_table(page, &["setting", "default", "description"], rows);
    // The others have the address of a standard.
    if !["mail", "program", "webhook"].contains(&kind.name) {
        write_to(page, format_args!("\n[Documentation of {}]({})\n", kind.title, kind.docs));
    }
}

fn news(details: HistoryEventDetails) -> HistoryEvent {
    let record = RecordIdentity {
        account: "cloudflare".into(),
        name: "home.example.org".into(),
        rtype: "A".into(),
    };
    HistoryEvent::new(EXAMPLE_TIME.plus(Duration::from_hours(3)), Some(record), details)
}

fn examples() -> Vec<HistoryEvent> {
    let value = |text: &str| vec![text.to_owned()];
    let of_program = |details| HistoryEvent { record: None, ..news(details) };
    vec![
        news(HistoryEventDetails::Changed {
            from: Some(value("203.0.113.5")),
            to: value("203.0.113.7"),
        }),
        HistoryEvent {
            impact: Some(FailureImpact::RightAddress),
            ..news(HistoryEventDetails::Failing {
                times: 3,
                since: EXAMPLE_TIME,
                cause: "Cloudflare is temporarily unavailable (HTTP 502)".into(),
                hint: Some("wait; Dynflare tries again in 30 seconds".into()),
            })
        },
        news(HistoryEventDetails::Recovered {
            since: EXAMPLE_TIME,
            skipped: false,
            left_alone: false,
        }),
        news(HistoryEventDetails::Refused {
            cause: "it would remove 3 values, and the limit is 1".into(),
            hint: None,
        }),
        of_program(HistoryEventDetails::Config { cause: "unknown setting `pannel`".into() }),
        of_program(HistoryEventDetails::ConfigRight),
    ]
}

fn example_json() -> String {
    let ballots = vec![StoredBallot {
        source: "ipify".into(),
        operator: "ipify".into(),
        family: 4,
        said: "203.0.113.7".into(),
        took_ms: Some(84),
    }];
    let details = HistoryEventDetails::Changed {
        from: Some(vec!["203.0.113.5".into()]),
        to: vec!["203.0.113.7".into()],
    };
    let mut message =
        NotificationMessage::of(&HistoryEvent { ballots, ..news(details) }, &Cleaner::default());
    message.id = "0123456789abcdef".repeat(2);
    serde_json::to_string_pretty(&message.to_json()).expect("a JSON value can be serialized")
}
