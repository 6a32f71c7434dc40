//! The remarks for a container in which the user has only replaced the image.
//!
//! Its log names each variable that has another effect than before. These rows have priority over
//! those of the reader: they leave out the values that make no difference, and they give no advice
//! that needs a configuration file.

use crate::finding::ImportRemark::{Ignored, Lost, None};
use crate::ledger::KnownSettings;
use crate::tool::Tool;

/// For the variables that the images of all these clients read.
pub(super) const IMAGE: KnownSettings =
    &[("PUID PGID", Ignored, "the container runs as 65532, unless it has the option `user`")];

const FAVONIA: KnownSettings = &[
    (
        "CF_ACCOUNT_ID CLOUDFLARE_ACCOUNT_ID DELETE_ON_FAILURE=false EMOJI=false QUIET=true \
         UPDATE_ON_START=true IP4_DETECTION_FILTER=keep-all IP6_DETECTION_FILTER=keep-all",
        None,
        "",
    ),
    // Only `WAF_LISTS` and `hostid6` use these.
    (
        "IP4_DEFAULT_PREFIX_LEN IP6_DEFAULT_PREFIX_LEN MANAGED_WAF_LIST_ITEMS_COMMENT_REGEX \
         WAF_LIST_DESCRIPTION WAF_LIST_ITEM_COMMENT",
        None,
        "",
    ),
    (
        "CACHE_EXPIRATION",
        Ignored,
        "Dynflare reads your records after each change, and otherwise every hour, or as often as \
         DYNFLARE_AUDIT_INTERVAL says",
    ),
    ("CF_DDNS_*", Ignored, "Dynflare does not read `config.json`"),
    (
        "IP4_DETECTION_FILTER IP6_DETECTION_FILTER",
        Lost,
        "filters are not supported; to refuse addresses, list their networks in DYNFLARE_DENY",
    ),
    (
        "MANAGED_RECORDS_COMMENT_REGEX",
        Lost,
        "Dynflare recognizes its records by the owner name in their comment; if several instances \
         update the same hostname, replace this variable and RECORD_COMMENT with DYNFLARE_OWNER",
    ),
    ("QUIET", Ignored, "Dynflare does not log the update checks that change nothing"),
    ("SHOUTRRR_FILE", Ignored, "the file is empty, or cannot be read"),
    ("UPDATE_ON_START", Ignored, "Dynflare always checks your records when it starts"),
    (
        "UPDATE_TIMEOUT",
        Ignored,
        "each request has its own time limit, which grows with DETECTION_TIMEOUT above 12s",
    ),
    ("WAF_LISTS", Lost, "Dynflare needs a configuration file to update a list"),
];

const DUCKDNS: KnownSettings = &[
    ("LOG_FILE=false", None, ""),
    (
        "LOG_FILE",
        Ignored,
        "Dynflare writes no log file; `dynflare history` lists your earlier IP addresses",
    ),
    ("DOCKER_MODS", Ignored, "Dynflare's image cannot install mods"),
    ("UMASK", Ignored, "only their owner can read Dynflare's files"),
    (
        "FILE__DOCKER_MODS FILE__LOG_FILE FILE__PGID FILE__PUID FILE__TZ FILE__UMASK \
         FILE__UPDATE_IP",
        Ignored,
        "only the token can be in a file, so the default applies",
    ),
];

/// For the variables of one client.
pub(super) fn of_client(tool: Tool) -> KnownSettings {
    match tool {
        Tool::Duckdns => DUCKDNS,
        Tool::Favonia => FAVONIA,
        _ => &[],
    }
}
