//! The usual refusals of single services, each with its own cause and action.
//! `tests/integration/notify/refusals.rs` has their responses.

use dynflare_core::fault::{Fault, FaultClass};
use serde_json::Value;
use std::time::Duration;

fn explained(fault: Fault, cause: &str, hint: impl Into<String>) -> Fault {
    Fault { what: cause.to_owned(), ..fault }.with_hint(hint)
}

/// <https://spec.matrix.org/v1.11/client-server-api/#common-error-codes>
pub(super) fn matrix(fault: Fault, _status: u16, body: &Value) -> Fault {
    match body["errcode"].as_str() {
        Some("M_FORBIDDEN") => explained(
            fault,
            "the user of the token is not in the room, or may not write there",
            "invite this user to the room, and accept the invitation; also check the ID of the \
             room",
        ),
        Some("M_UNKNOWN_TOKEN") => explained(
            fault,
            "the access token is wrong, has expired, or its session was logged out",
            "create a token that does not expire, and do not log out of its session; one from \
             Element may only last for hours",
        ),
        _ => fault,
    }
}

pub(super) fn ntfy(fault: Fault, _status: u16, body: &Value) -> Fault {
    if body["code"] != 40301 {
        return fault;
    }
    explained(
        fault,
        "the server does not allow messages to this topic",
        "use the token or the password of a user who may write to the topic, or choose another \
         topic",
    )
}

/// <https://pushover.net/api#friendly> and <https://pushover.net/api#limits>
pub(super) fn pushover(fault: Fault, status: u16, _body: &Value) -> Fault {
    match status {
        429 => explained(
            Fault { class: FaultClass::Barred, retry_after: None, ..fault },
            "the account has used all messages of this month",
            "wait for the next month, or buy more messages at Pushover",
        ),
        500.. => {
            let wait = fault.retry_after.max(Some(Duration::from_secs(5)));
            fault.with_retry_after(wait)
        }
        _ => fault,
    }
}

/// <https://core.telegram.org/bots/api#responseparameters>
pub(super) fn telegram(fault: Fault, status: u16, body: &Value) -> Fault {
    if let Some(id) = body["parameters"]["migrate_to_chat_id"].as_i64() {
        return explained(
            fault,
            "the group has a new ID",
            format!("change the ID of the chat to {id}"),
        );
    }

    let Some(description) = body["description"].as_str().map(str::to_lowercase) else {
        return fault;
    };
    match status {
        // The token is part of the path.
        401 | 404 => explained(
            fault,
            "the token of the bot is wrong or was revoked",
            "copy the token from @BotFather",
        ),
        403 if description.ends_with("to bots") || description.ends_with("to the bot") => {
            explained(
                fault,
                "the ID of the chat is that of a bot",
                "use the ID of your own user or of a group; @userinfobot shows yours",
            )
        }
        400 | 403 if status == 403 || description.contains("chat not found") => explained(
            fault,
            "the bot cannot write to this chat",
            "open the bot in Telegram and press Start, or add it to the group; also check the ID \
             of the chat",
        ),
        _ => fault,
    }
}
