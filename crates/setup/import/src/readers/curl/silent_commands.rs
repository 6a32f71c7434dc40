//! Recognizes the commands of a function that cannot add an address to its output.

use crate::readers::curl::{find_url, is_lookup_service};
use crate::script::assignment;
use crate::shell::{self, ShellWord, base_name};
use crate::text::has_word;
use std::net::IpAddr;

/// The programs and keywords that print nothing.
const SILENT: &str = ") : [ [[ ]] } break case continue declare done esac exit export false fi for \
                      local logger readonly return shift sleep test true unset";

/// Whether a pipeline prints nothing, or only a fixed text without an address.
pub(super) fn is_silent(pipeline: &[ShellWord]) -> bool {
    let Some(last) = shell::commands(pipeline).last() else { return true };
    let program = base_name(&last[0].text);
    let mut arguments = last[1..].iter().map(|word| word.text.as_str());

    let is_redirection =
        |word: &ShellWord| word.text.trim_start_matches(['1', '&']).starts_with('>');
    // A test can continue after `&&`, and an array on the next line.
    let is_continuation = last[last.len() - 1].text == "]]"
        || find_url(last[0].text.trim_end_matches(')')).is_some_and(|url| is_lookup_service(&url));
    let only_assigns = last.iter().all(|word| assignment(word).is_some() || is_error_output(word));
    let begins_array = assignment(&last[0]).is_some_and(|(_, value)| value.starts_with('('));
    if last.iter().any(is_redirection) || is_continuation || only_assigns || begins_array {
        return true;
    }

    match program {
        "echo" | "printf" => arguments.all(is_fixed_text),
        "grep" => arguments.any(|word| word.starts_with('-') && word.contains('q')),
        _ => has_word(SILENT, program),
    }
}

fn is_error_output(word: &ShellWord) -> bool {
    word.text.starts_with("2>")
}

fn is_fixed_text(text: &str) -> bool {
    !text.contains('$') && text.split_whitespace().all(|word| word.parse::<IpAddr>().is_err())
}
