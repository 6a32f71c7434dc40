//! The table of kinds, sorted by name.

use super::fields::check_server;
use super::fields::{check_base_url, check_not_empty, check_template, check_url, check_url_template};
use super::fields::{check_optional_topic, check_topic};
use super::{
    ApiVersionPath, ChannelField, ChannelFieldKind, ChannelFieldRequirement, ChannelKind, ChannelPurpose,
    ChannelTransport, HttpChannelRow, HttpChannelUrl, MessageMarkup, PingUrls, UrlSuffix,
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

const HEADERS: ChannelField = ChannelField {
    key: "headers",
    kind: ChannelFieldKind::Headers,
    requirement: ChannelFieldRequirement::Optional("none"),
    description: "additional headers, as a table; values may be references to secrets",
};

/// The defaults of a kind.
const DEFAULT_CHANNEL: ChannelKind = ChannelKind {
    name: "",
    title: "",
    docs: "",
    purpose: ChannelPurpose::Events,
    fields: &[],
    dependent: &[],
    exclusive: &[],
    keeps_state: false,
    transport: ChannelTransport::Program,
};

/// The defaults of a request.
const DEFAULT_POST: HttpChannelRow = HttpChannelRow {
    method: Method::POST,
    url: HttpChannelUrl::Setting("webhook_url"),
    api_version: None,
    headers: &[("content-type", "application/json")],
    body: "",
    markup: MessageMarkup::Plain,
    max_length: 1000,
    priorities: ("", ""),
    retry_seconds_pointer: None,
    retry_milliseconds_pointer: None,
    pings: None,
};

const fn secret_field(
    key: &'static str,
    requirement: ChannelFieldRequirement,
    description: &'static str,
) -> ChannelField {
    ChannelField { key, kind: ChannelFieldKind::Secret(check_not_empty), requirement, description }
}

const fn base_url_field(requirement: ChannelFieldRequirement, description: &'static str) -> ChannelField {
    ChannelField { key: "base_url", kind: ChannelFieldKind::Text(check_base_url), requirement, description }
}

const fn priority_field(min: i64, max: i64, default: &'static str) -> ChannelField {
    ChannelField {
        key: "priority",
        kind: ChannelFieldKind::Number(min, max),
        requirement: ChannelFieldRequirement::Optional(default),
        description: "the priority of all messages",
    }
}

const fn webhook_field(description: &'static str) -> ChannelField {
    ChannelField {
        key: "webhook_url",
        kind: ChannelFieldKind::Secret(check_url),
        requirement: ChannelFieldRequirement::Required,
        description,
    }
}

const fn ping_url_field(description: &'static str) -> ChannelField {
    ChannelField {
        key: "ping_url",
        kind: ChannelFieldKind::Secret(check_url),
        requirement: ChannelFieldRequirement::Required,
        description,
    }
}

/// With status 429, `retry_after` contains the delay in seconds, like the header. `flags` 4 is
/// `SUPPRESS_EMBEDS`: no previews of URLs.
const DISCORD: ChannelKind = ChannelKind {
    name: "discord",
    title: "Discord",
    docs: "https://docs.discord.com/developers/resources/webhook#execute-webhook",
    fields: &[webhook_field("the URL of the channel's webhook (a secret)")],
    transport: ChannelTransport::Http(HttpChannelRow {
        body: r#"{"content":"{message}","allowed_mentions":{"parse":[]},"flags":4}"#,
        markup: MessageMarkup::Discord,
        // Discord's default is version 6, in which the header `Retry-After` is in milliseconds.
        api_version: Some(ApiVersionPath { unversioned: "/api/webhooks/", versioned: "/api/v10/webhooks/" }),
        retry_seconds_pointer: Some("/retry_after"),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const GOTIFY: ChannelKind = ChannelKind {
    name: "gotify",
    title: "Gotify",
    docs: "https://gotify.net/docs/pushmsg",
    fields: &[
        base_url_field(ChannelFieldRequirement::Required, "the URL of the server"),
        HEADERS,
        priority_field(0, 10, "5, or 8 if you have to act"),
        secret_field("token", ChannelFieldRequirement::Required, "the token of an application (a secret)"),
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
        ping_url_field(
            "the ping URL of the check (a secret), with UUID or slug, at healthchecks.io or on your own server",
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
    fields: &[HEADERS, ping_url_field("the push URL of the monitor (a secret), as shown by Uptime Kuma")],
    transport: ChannelTransport::Http(HttpChannelRow {
        method: Method::GET,
        url: HttpChannelUrl::Setting("ping_url"),
        headers: &[],
        pings: Some(PingUrls {
            started: None,
            succeeded: UrlSuffix { path: "", query: Some("status=up&msg={text}") },
            failed: UrlSuffix { path: "", query: Some("status=down&msg={text}") },
            test: UrlSuffix { path: "", query: Some("status=up&msg={text}") },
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
        ChannelField {
            key: "from",
            kind: ChannelFieldKind::Text(crate::mail::check_mailbox),
            requirement: ChannelFieldRequirement::Required,
            description: "the sender: an address, or `Name <address>`",
        },
        secret_field("password", ChannelFieldRequirement::Optional("no login"), "the password (a secret)"),
        ChannelField {
            key: "security",
            kind: ChannelFieldKind::Words(&["starttls", "tls", "none"]),
            requirement: ChannelFieldRequirement::Default("starttls"),
            description: "`starttls` (port 587), `tls` from the start (port 465) or `none` (port 25)",
        },
        ChannelField {
            key: "server",
            kind: ChannelFieldKind::Text(check_server),
            requirement: ChannelFieldRequirement::Required,
            description: "the mail server: NAME, NAME:PORT, IPV4:PORT or [IPV6]:PORT",
        },
        ChannelField {
            key: "to",
            kind: ChannelFieldKind::List(crate::mail::check_mailbox),
            requirement: ChannelFieldRequirement::Required,
            description: "the recipients: an address or a list of addresses",
        },
        ChannelField {
            key: "username",
            kind: ChannelFieldKind::Text(check_not_empty),
            requirement: ChannelFieldRequirement::Optional("no login"),
            description: "the user name",
        },
    ],
    dependent: &[("password", "username"), ("username", "password")],
    transport: ChannelTransport::Mail,
    ..DEFAULT_CHANNEL
};

/// The path contains an identifier of the message, so that the server accepts it only once. With status 429,
/// `retry_after_ms` contains the delay.
const MATRIX: ChannelKind = ChannelKind {
    name: "matrix",
    title: "Matrix",
    docs: "https://spec.matrix.org/v1.11/client-server-api/#put_matrixclientv3roomsroomidsendeventtypetxnid",
    fields: &[
        base_url_field(ChannelFieldRequirement::Required, "the URL of the homeserver"),
        HEADERS,
        ChannelField {
            key: "room_id",
            kind: ChannelFieldKind::Text(check_room),
            requirement: ChannelFieldRequirement::Required,
            description: "the internal ID of the room, `!…`; the user of the token must be a member",
        },
        secret_field("token", ChannelFieldRequirement::Required, "the access token of a user (a secret)"),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        method: Method::PUT,
        url: HttpChannelUrl::Base("/_matrix/client/v3/rooms/{room_id}/send/m.room.message/dynflare-{id}"),
        headers: &[("content-type", "application/json"), ("authorization", "Bearer {token}")],
        body: r#"{"msgtype":"m.notice","body":"{message}"}"#,
        retry_milliseconds_pointer: Some("/retry_after_ms"),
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
        ChannelField {
            key: "discovery_prefix",
            kind: ChannelFieldKind::Text(check_optional_topic),
            requirement: ChannelFieldRequirement::Default("homeassistant"),
            description: "the discovery prefix of Home Assistant; if it is empty, no devices are announced",
        },
        secret_field("password", ChannelFieldRequirement::Optional("no login"), "the password (a secret)"),
        ChannelField {
            key: "security",
            kind: ChannelFieldKind::Words(&["none", "tls"]),
            requirement: ChannelFieldRequirement::Default("none"),
            description: "`none` (port 1883) or `tls` (port 8883)",
        },
        ChannelField {
            key: "server",
            kind: ChannelFieldKind::Text(check_server),
            requirement: ChannelFieldRequirement::Required,
            description: "the broker: NAME, NAME:PORT, IPV4:PORT or [IPV6]:PORT",
        },
        ChannelField {
            key: "topic_prefix",
            kind: ChannelFieldKind::Text(check_topic),
            requirement: ChannelFieldRequirement::Default("dynflare"),
            description: "the prefix of all topics",
        },
        ChannelField {
            key: "username",
            kind: ChannelFieldKind::Text(check_not_empty),
            requirement: ChannelFieldRequirement::Optional("no login"),
            description: "the user name; some brokers need no password",
        },
    ],
    dependent: &[("password", "username")],
    keeps_state: true,
    transport: ChannelTransport::Mqtt,
    ..DEFAULT_CHANNEL
};

const NTFY: ChannelKind = ChannelKind {
    name: "ntfy",
    title: "ntfy",
    docs: "https://docs.ntfy.sh/publish/#publish-as-json",
    fields: &[
        base_url_field(ChannelFieldRequirement::Default("https://ntfy.sh"), "the URL of the server"),
        HEADERS,
        secret_field(
            "password",
            ChannelFieldRequirement::Optional("no login"),
            "the password (a secret), if there is no token",
        ),
        priority_field(1, 5, "3, or 4 if you have to act"),
        secret_field("token", ChannelFieldRequirement::Optional("no login"), "an access token (a secret)"),
        secret_field(
            "topic",
            ChannelFieldRequirement::Required,
            "the topic (a secret: anyone who knows it can read the messages)",
        ),
        ChannelField {
            key: "username",
            kind: ChannelFieldKind::Text(check_not_empty),
            requirement: ChannelFieldRequirement::Optional("no login"),
            description: "the user name, if there is no token",
        },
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
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const PROGRAM: ChannelKind = ChannelKind {
    name: "program",
    title: "a program on this machine",
    docs: "https://pubs.opengroup.org/onlinepubs/9799919799/functions/posix_spawn.html",
    fields: &[
        ChannelField {
            key: "command",
            kind: ChannelFieldKind::List(check_not_empty),
            requirement: ChannelFieldRequirement::Required,
            description: "the program and its arguments, as a list; no shell is used",
        },
        ChannelField {
            key: "timeout",
            kind: ChannelFieldKind::Duration(Duration::from_millis(100), Duration::from_secs(300)),
            requirement: ChannelFieldRequirement::Optional("10s"),
            description: "the time limit, after which the program and all its child processes are killed",
        },
    ],
    transport: ChannelTransport::Program,
    ..DEFAULT_CHANNEL
};

const PUSHOVER: ChannelKind = ChannelKind {
    name: "pushover",
    title: "Pushover",
    docs: "https://pushover.net/api",
    fields: &[
        base_url_field(ChannelFieldRequirement::Default("https://api.pushover.net"), "the URL of the API"),
        priority_field(-2, 1, "0"),
        secret_field("token", ChannelFieldRequirement::Required, "the token of an application (a secret)"),
        secret_field(
            "user_key",
            ChannelFieldRequirement::Required,
            "the key of a user or of a group (a secret)",
        ),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Base("/1/messages.json"),
        body: r#"{"token":"{token}","user":"{user_key}","title":"{title}","message":"{message}","priority":{priority},"timestamp":{at}}"#,
        priorities: ("0", "0"),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const SLACK: ChannelKind = ChannelKind {
    name: "slack",
    title: "Slack",
    docs: "https://docs.slack.dev/messaging/sending-messages-using-incoming-webhooks",
    fields: &[webhook_field("the URL of the incoming webhook (a secret)")],
    transport: ChannelTransport::Http(HttpChannelRow {
        body: r#"{"text":"{message}","mrkdwn":false,"unfurl_links":false}"#,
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
        base_url_field(ChannelFieldRequirement::Default("https://api.telegram.org"), "the URL of the API"),
        ChannelField {
            key: "chat_id",
            kind: ChannelFieldKind::Text(check_not_empty),
            requirement: ChannelFieldRequirement::Required,
            description: "the chat: a number in quotes, or `@name` of a channel",
        },
        secret_field("token", ChannelFieldRequirement::Required, "the token of the bot (a secret)"),
    ],
    transport: ChannelTransport::Http(HttpChannelRow {
        url: HttpChannelUrl::Base("/bot{token}/sendMessage"),
        body: r#"{"chat_id":"{chat_id}","text":"{message}","link_preview_options":{"is_disabled":true}}"#,
        retry_seconds_pointer: Some("/parameters/retry_after"),
        ..DEFAULT_POST
    }),
    ..DEFAULT_CHANNEL
};

const WEBHOOK: ChannelKind = ChannelKind {
    name: "webhook",
    title: "any HTTP endpoint",
    docs: "https://www.rfc-editor.org/rfc/rfc9110",
    fields: &[
        ChannelField {
            key: "body",
            kind: ChannelFieldKind::Text(check_template),
            requirement: ChannelFieldRequirement::Default("{json}"),
            description: "the body, with placeholders such as `{title}`; values are escaped as JSON if it starts with `{` or `[`",
        },
        HEADERS,
        ChannelField {
            key: "method",
            kind: ChannelFieldKind::Words(&["GET", "PATCH", "POST", "PUT"]),
            requirement: ChannelFieldRequirement::Default("POST"),
            description: "the method; a `GET` has no body",
        },
        secret_field(
            "token",
            ChannelFieldRequirement::Optional("none"),
            "a secret for the placeholder `{token}` in `body`",
        ),
        ChannelField {
            key: "webhook_url",
            kind: ChannelFieldKind::Secret(check_url_template),
            requirement: ChannelFieldRequirement::Required,
            description: "the URL (a secret); may contain placeholders such as `{title}`",
        },
    ],
    transport: ChannelTransport::Http(HttpChannelRow { headers: &[], body: "{body}", ..DEFAULT_POST }),
    ..DEFAULT_CHANNEL
};
