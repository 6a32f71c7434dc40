//! The table of kinds, sorted by name.

use crate::kinds::ChannelFieldKind::{self, Headers, List, Number, Secret, Text, Words};
use crate::kinds::ChannelFieldRequirement::{self, Default, Optional, Required};
use crate::kinds::fields::{
    check_base_url, check_mailbox, check_not_empty, check_optional_topic, check_server,
    check_template, check_topic, check_url, check_url_template,
};
use crate::kinds::{
    ApiVersionPath, ChannelField, ChannelKind, ChannelPurpose, ChannelTransport, HttpChannelRow,
    HttpChannelUrl, MessageMarkup, PingUrls, UrlSuffix, refusals,
};
use hyper::Method;
use std::time::Duration;

/// Every kind that this build supports, sorted by name.
pub const KINDS: &[ChannelKind] = &[
    DISCORD,
    GOTIFY,
    HEALTHCHECKS,
    KUMA,
    MAIL,
    MATRIX,
    MQTT,
    NTFY,
    PROGRAM,
    PUSHOVER,
    SLACK,
    TELEGRAM,
    WEBHOOK,
];

const HEADERS: ChannelField = field(
    "headers",
    Headers,
    Optional("none"),
    "additional headers, as a table; a value can be read with `env:` or `file:`",
);

/// The defaults of a kind.
const DEFAULT_CHANNEL: ChannelKind = ChannelKind {
    name: "",
    title: "",
    docs: "",
    purpose: ChannelPurpose::Events,
    fields: &[],
    dependent: &[],
    exclusive: &[],
    transport: ChannelTransport::Program,
};

/// The defaults of a request.
const DEFAULT_POST: HttpChannelRow = HttpChannelRow {
    method: Method::POST,
    url: HttpChannelUrl::Setting("webhook_url"),
    api_version: None,
    parameter: None,
    headers: &[("content-type", "application/json")],
    body: "",
    optional_members: &[],
    markup: MessageMarkup::Plain,
    priorities: ("", ""),
    retry_delay: None,
    explain: |fault, _, _| fault,
    may_return_page: false,
    pings: None,
};

const fn field(
    key: &'static str,
    kind: ChannelFieldKind,
    requirement: ChannelFieldRequirement,
    description: &'static str,
) -> ChannelField {
    ChannelField { key, kind, requirement, description }
}

const fn base_url_field(
    requirement: ChannelFieldRequirement,
    description: &'static str,
) -> ChannelField {
    field("base_url", Text(check_base_url), requirement, description)
}

const fn priority_field(min: i64, max: i64, default: &'static str) -> ChannelField {
    field("priority", Number(min, max), Optional(default), "the priority of all messages")
}

/// A text that is not empty.
const TEXT: ChannelFieldKind = Text(check_not_empty);

/// A secret that is not empty.
const SECRET: ChannelFieldKind = Secret(check_not_empty);

/// With status 429, `retry_after` contains the delay in seconds, like the header. `flags` 4 is
/// `SUPPRESS_EMBEDS`: no previews of URLs.
const DISCORD: ChannelKind = ChannelKind {
    name: "discord",
    title: "Discord",
    docs: "https://docs.discord.com/developers/resources/webhook#execute-webhook",
    fields: &[field(
        "webhook_url",
        Secret(check_url),
        Required,
        "the URL of the channel's webhook (a secret)",
    )],
    transport: ChannelTransport::Http(HttpChannelRow {
        body: r#"{"content":"{message}","allowed_mentions":{"parse":[]},"flags":4}"#,
        markup: MessageMarkup::Discord,
        // Discord's default is version 6, in which the header `Retry-After` is in milliseconds.
        api_version: Some(ApiVersionPath {
            unversioned: "/api/webhooks/",
            versioned: "/api/v10/webhooks/",
        }),
        // Otherwise, Discord also reports a success for a message that it has not saved.
        parameter: Some(("wait", "true")),
        retry_delay: Some(("/retry_after", 1.0)),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const GOTIFY: ChannelKind = ChannelKind {
    name: "gotify",
    title: "Gotify",
    docs: "https://gotify.net/docs/pushmsg",
    fields: &[
        base_url_field(Required, "the URL of the server"),
        HEADERS,
        priority_field(0, 10, "5, or 8 if you have to act"),
        field("token", SECRET, Required, "the token of an application (a secret)"),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Base("/message"),
        headers: &[("content-type", "application/json"), ("x-gotify-key", "{token}")],
        body: r#"{"title":"{title}","message":"{message}","priority":{priority}}"#,
        priorities: ("5", "8"),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const HEALTHCHECKS: ChannelKind = ChannelKind {
    name: "healthchecks",
    title: "Healthchecks",
    docs: "https://healthchecks.io/docs/http_api/",
    purpose: ChannelPurpose::Pings,
    fields: &[
        HEADERS,
        field(
            "ping_url",
            Secret(check_url),
            Required,
            "the ping URL of the check (a secret), with UUID or slug, at healthchecks.io or on \
             your own server",
        ),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Setting("ping_url"),
        headers: &[("content-type", "text/plain; charset=utf-8")],
        body: "{text}",
        pings: Some(PingUrls {
            started: Some(UrlSuffix { path: "/start", query: None }),
            succeeded: UrlSuffix { path: "", query: None },
            failed: UrlSuffix { path: "/fail", query: None },
            test: UrlSuffix { path: "/log", query: None },
            max_per_minute: Some(5),
            interval_setting: "Period",
            interval_unit: ("minutes", 60),
            further_advice: " and the Grace Time to 15 minutes",
        }),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const KUMA: ChannelKind = ChannelKind {
    name: "kuma",
    title: "Uptime Kuma",
    docs: "https://github.com/louislam/uptime-kuma/blob/master/server/routers/api-router.js",
    purpose: ChannelPurpose::Pings,
    fields: &[
        HEADERS,
        field(
            "ping_url",
            Secret(check_url),
            Required,
            "the push URL of the monitor (a secret), as shown by Uptime Kuma",
        ),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        method: Method::GET,
        url: HttpChannelUrl::Setting("ping_url"),
        headers: &[],
        pings: Some(PingUrls {
            started: None,
            succeeded: UrlSuffix { path: "", query: Some("status=up&msg={text}") },
            failed: UrlSuffix { path: "", query: Some("status=down&msg={text}") },
            test: UrlSuffix { path: "", query: Some("status=up&msg={text}") },
            max_per_minute: None,
            interval_setting: "Heartbeat Interval",
            interval_unit: ("seconds", 1),
            further_advice: "",
        }),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const MAIL: ChannelKind = ChannelKind {
    name: "mail",
    title: "e-mail (SMTP)",
    docs: "https://www.rfc-editor.org/rfc/rfc5321",
    fields: &[
        field("from", Text(check_mailbox), Required, "the sender: an address, or `Name <address>`"),
        field("password", SECRET, Optional("no login"), "the password (a secret)"),
        field(
            "security",
            Words(&["starttls", "tls", "none"]),
            Default("starttls"),
            "`starttls` (port 587), `tls` from the start (port 465, and the default for it) or \
             `none` (port 25)",
        ),
        field(
            "server",
            Text(check_server),
            Required,
            "the mail server: NAME, NAME:PORT, IPV4:PORT or [IPV6]:PORT",
        ),
        field(
            "to",
            List(check_mailbox),
            Required,
            "the recipients: an address or a list of addresses",
        ),
        field("username", TEXT, Optional("no login"), "the user name"),
    ],
    dependent: &[("password", "username"), ("username", "password")],
    transport: ChannelTransport::Mail,
    ..DEFAULT_CHANNEL
};

/// The path contains an identifier of the message, so that the server accepts it only once. With
/// status 429, `retry_after_ms` contains the delay. A default push rule silences the type
/// `m.notice`.
const MATRIX: ChannelKind = ChannelKind {
    name: "matrix",
    title: "Matrix",
    docs: "https://spec.matrix.org/v1.11/client-server-api/#put_matrixclientv3roomsroomidsendeventtypetxnid",
    fields: &[
        base_url_field(Required, "the URL of the homeserver"),
        HEADERS,
        field(
            "room_id",
            Text(check_room),
            Required,
            "the room's internal ID, such as `!abc:matrix.org`; the token's user must be in the \
             room",
        ),
        field("token", SECRET, Required, "the access token of a user (a secret)"),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        method: Method::PUT,
        url: HttpChannelUrl::Base(
            "/_matrix/client/v3/rooms/{room_id}/send/m.room.message/dynflare-{id}",
        ),
        headers: &[("content-type", "application/json"), ("authorization", "Bearer {token}")],
        body: r#"{"msgtype":"{msgtype}","body":"{message}"}"#,
        retry_delay: Some(("/retry_after_ms", 1000.0)),
        explain: refusals::matrix,
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

fn check_room(text: &str) -> Result<(), String> {
    if text.starts_with('!') {
        return Ok(());
    }
    Err("expected the internal ID of a room, which starts with `!`, not an alias `#…`".to_owned())
}

const MQTT: ChannelKind = ChannelKind {
    name: "mqtt",
    title: "MQTT",
    docs: "https://docs.oasis-open.org/mqtt/mqtt/v3.1.1/os/mqtt-v3.1.1-os.html",
    fields: &[
        field(
            "discovery_prefix",
            Text(check_optional_topic),
            Default("homeassistant"),
            "the discovery prefix of Home Assistant; if it is empty, no devices are announced",
        ),
        field("password", SECRET, Optional("no login"), "the password (a secret)"),
        field(
            "security",
            Words(&["none", "tls"]),
            Default("none"),
            "`none` (port 1883) or `tls` (port 8883)",
        ),
        field(
            "server",
            Text(check_server),
            Required,
            "the broker: NAME, NAME:PORT, IPV4:PORT or [IPV6]:PORT",
        ),
        field(
            "topic_prefix",
            Text(check_topic),
            Default("dynflare"),
            "the prefix of all topics; each instance of Dynflare needs its own",
        ),
        field(
            "username",
            TEXT,
            Optional("no login"),
            "the user name; some brokers need no password",
        ),
    ],
    dependent: &[("password", "username")],
    transport: ChannelTransport::Mqtt,
    ..DEFAULT_CHANNEL
};

const NTFY: ChannelKind = ChannelKind {
    name: "ntfy",
    title: "ntfy",
    docs: "https://docs.ntfy.sh/publish/#publish-as-json",
    fields: &[
        base_url_field(Default("https://ntfy.sh"), "the URL of the server"),
        HEADERS,
        field(
            "password",
            SECRET,
            Optional("no login"),
            "the password (a secret), if there is no token",
        ),
        priority_field(1, 5, "3, or 4 if you have to act"),
        field("token", SECRET, Optional("no login"), "an access token (a secret)"),
        field(
            "topic",
            SECRET,
            Required,
            "the topic (a secret: anyone who knows it can read the messages)",
        ),
        field("username", TEXT, Optional("no login"), "the user name, if there is no token"),
    ],
    dependent: &[("password", "username"), ("username", "password")],
    exclusive: &[("password", "token")],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Base("/"),
        headers: &[
            ("content-type", "application/json"),
            ("authorization", "Bearer {token}"),
            ("authorization", "Basic {basic}"),
        ],
        body: r#"{"topic":"{topic}","title":"{title}","message":"{message}","priority":{priority}}"#,
        priorities: ("3", "4"),
        explain: refusals::ntfy,
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const PROGRAM: ChannelKind = ChannelKind {
    name: "program",
    title: "a program on this machine",
    docs: "https://pubs.opengroup.org/onlinepubs/9799919799/functions/posix_spawn.html",
    fields: &[
        field(
            "command",
            List(check_not_empty),
            Required,
            "the program and its arguments, as a list; no shell is used",
        ),
        field(
            "timeout",
            ChannelFieldKind::Duration(Duration::from_millis(100), Duration::from_secs(300)),
            Optional("10s"),
            "the time limit, after which the program and all its child processes are killed",
        ),
    ],
    transport: ChannelTransport::Program,
    ..DEFAULT_CHANNEL
};

const PUSHOVER: ChannelKind = ChannelKind {
    name: "pushover",
    title: "Pushover",
    docs: "https://pushover.net/api",
    fields: &[
        base_url_field(Default("https://api.pushover.net"), "the URL of the API"),
        field("device", TEXT, Optional("all"), "the names of the devices, separated by commas"),
        priority_field(-2, 1, "0"),
        field("token", SECRET, Required, "the token of an application (a secret)"),
        field("user_key", SECRET, Required, "the key of a user or of a group (a secret)"),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Base("/1/messages.json"),
        body: r#"{"token":"{token}","user":"{user_key}","title":"{title}","message":"{message}","priority":{priority},"timestamp":{at}}"#,
        optional_members: &[r#""device":"{device}""#],
        priorities: ("0", "0"),
        explain: refusals::pushover,
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const SLACK: ChannelKind = ChannelKind {
    name: "slack",
    title: "Slack",
    docs: "https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks",
    fields: &[
        field(
            "channel",
            TEXT,
            Optional("that of the webhook"),
            "the channel, if the webhook allows others",
        ),
        field(
            "webhook_url",
            Secret(check_url),
            Required,
            "the URL of the incoming webhook (a secret)",
        ),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        body: r#"{"text":"{message}","mrkdwn":false,"unfurl_links":false}"#,
        optional_members: &[r#""channel":"{channel}""#],
        markup: MessageMarkup::Slack,
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

/// With status 429, `parameters` contains the delay in seconds
/// (<https://core.telegram.org/bots/api#responseparameters>).
const TELEGRAM: ChannelKind = ChannelKind {
    name: "telegram",
    title: "Telegram",
    docs: "https://core.telegram.org/bots/api#sendmessage",
    fields: &[
        base_url_field(Default("https://api.telegram.org"), "the URL of the API"),
        field("chat_id", TEXT, Required, "the chat: a number in quotes, or `@name` of a channel"),
        field(
            "thread_id",
            Number(1, 0x7fff_ffff),
            Optional("none"),
            "the number of a topic in a group",
        ),
        field("token", SECRET, Required, "the token of the bot (a secret)"),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Base("/bot{token}/sendMessage"),
        body: r#"{"chat_id":"{chat_id}","text":"{message}","link_preview_options":{"is_disabled":true}}"#,
        optional_members: &[r#""message_thread_id":{thread_id}"#],
        retry_delay: Some(("/parameters/retry_after", 1.0)),
        explain: refusals::telegram,
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const WEBHOOK: ChannelKind = ChannelKind {
    name: "webhook",
    title: "any HTTP endpoint",
    docs: "https://www.rfc-editor.org/rfc/rfc9110",
    fields: &[
        field(
            "body",
            Text(check_template),
            Default("{json}"),
            "the body, with placeholders such as `{title}`; values are escaped for JSON, forms and \
             XML",
        ),
        HEADERS,
        field(
            "method",
            Words(&["GET", "PATCH", "POST", "PUT"]),
            Default("POST"),
            "the method; a `GET` has no body",
        ),
        field(
            "token",
            SECRET,
            Optional("none"),
            "a secret for the placeholder `{token}` in `body`",
        ),
        field(
            "webhook_url",
            Secret(check_url_template),
            Required,
            "the URL (a secret); may contain placeholders such as `{title}`",
        ),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        headers: &[],
        body: "{body}",
        may_return_page: true,
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};
