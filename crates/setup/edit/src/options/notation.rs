//! Reads options as the user types them.

use crate::EditError;
use crate::entries::parse_address_types;
use crate::entry_parts::EntryOptions;
use crate::options::TYPE;
use dynflare_config::OPTIONS;
use dynflare_core::record::RecordType;
use dynflare_core::record::notation::split_options;
use dynflare_net::text::encoding::from_form;
use dynflare_net::text::suggest::{nearest, quoted_list};
use itertools::Itertools as _;

/// Reads words such as `ttl=60`, whose values are meant literally.
pub fn encode(words: &[String]) -> Result<EntryOptions, EditError> {
    let mut options = EntryOptions::default();
    for word in words {
        let Some((key, value)) = word.split_once('=') else {
            let hint = "write it like `proxied=true`";
            return Err(EditError::usage(
                &format!("cannot set `{word}`"),
                "it has no value",
                Some(hint),
            ));
        };

        check_key(key)?;
        options.push(key, value.replace('%', "%25").replace('&', "%26").replace('+', "%2B"));
    }
    Ok(options)
}

/// Fails unless the options behind a name are known, and have values. A URL has no options,
/// and gets its own error when it is read as a hostname.
pub fn check_notation(record: &str) -> Result<(), EditError> {
    let (head, options) = split_options(record);
    if head.contains("://") {
        return Ok(());
    }

    let words = options.split('&').filter(|word| !word.is_empty());
    encode(&words.map(str::to_owned).collect_vec()).map(drop)
}

fn check_key(key: &str) -> Result<(), EditError> {
    let keys = || OPTIONS.iter().map(|option| option.key).chain([TYPE]).sorted();
    let hint = match nearest(key, keys()) {
        Some(known) if known == key => return Ok(()),
        _ if matches!(key, "account" | "provider") => {
            "to move a hostname, run `dynflare add NAME --move --provider PROVIDER`".to_owned()
        }
        Some(similar) => format!("did you mean `{similar}`?"),
        None => format!("the options are {}", quoted_list(keys())),
    };
    Err(EditError::usage(&format!("cannot set `{key}`"), "there is no such option", Some(&hint)))
}

/// Separates `type` from the other options of a record.
pub fn take_types(
    options: &EntryOptions,
) -> Result<(EntryOptions, Option<Vec<RecordType>>), EditError> {
    let types = options.get(TYPE).map(|value| parse_address_types(&from_form(value))).transpose();
    let types = types.map_err(|reason| EditError::in_argument(TYPE, &reason))?;
    Ok((options.pairs().filter(|(key, _)| *key != TYPE).collect(), types))
}
