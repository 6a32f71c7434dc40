//! "Did you mean": finds the most similar valid word.

use strsim::osa_distance;

/// The candidate that is most similar to `word`, if the difference may be a typing error.
pub fn nearest<'c>(word: &str, candidates: impl IntoIterator<Item = &'c str>) -> Option<&'c str> {
    let word = word.to_lowercase();
    let length = word.chars().count();
    let rank_candidate = |candidate: &'c str| {
        let lower = candidate.to_lowercase();
        let candidate_length = lower.chars().count();
        let common_prefix = lower.chars().zip(word.chars()).take_while(|(a, b)| a == b).count();
        let distance = osa_distance(&word, &lower);
        // An abbreviation such as `dead` for `deadline` counts as one typing error.
        let is_shortened = common_prefix >= 4 && common_prefix + 1 >= length;
        // An extended word such as `deadline_seconds` is similar to `deadline`, regardless of its
        // length.
        let is_extended = common_prefix >= 4 && common_prefix + 1 >= candidate_length;
        let limit =
            ((length.max(candidate_length) + 1) / 3).clamp(1, 3).min(length.saturating_sub(1));
        let priority = if is_shortened { distance.min(1) } else { distance };
        (is_shortened || is_extended || distance <= limit)
            .then_some((priority, distance, candidate))
    };
    let nearest = candidates
        .into_iter()
        .filter_map(rank_candidate)
        .min_by_key(|(priority, distance, _)| (*priority, *distance));
    nearest.map(|(_, _, candidate)| candidate)
}

/// The suggestion as the end of a sentence, or an empty text if no word is similar.
pub fn did_you_mean<'c>(word: &str, candidates: impl IntoIterator<Item = &'c str>) -> String {
    nearest(word, candidates).map_or_default(|suggestion| format!("; did you mean `{suggestion}`?"))
}

/// Formats words as a list in a sentence: "`a`, `b` and `c`".
pub fn quoted_list<'c>(words: impl IntoIterator<Item = &'c str>) -> String {
    join_quoted(words, "and")
}

/// Formats words as alternatives in a sentence: "`a`, `b` or `c`".
pub fn quoted_alternatives<'c>(words: impl IntoIterator<Item = &'c str>) -> String {
    join_quoted(words, "or")
}

fn join_quoted<'c>(words: impl IntoIterator<Item = &'c str>, conjunction: &str) -> String {
    let words: Vec<String> = words.into_iter().map(|word| format!("`{word}`")).collect();
    list(&words, conjunction)
}

/// Formats words as a list in a sentence: "a, b and c".
pub fn list(words: &[String], conjunction: &str) -> String {
    match words.split_last() {
        None => String::new(),
        Some((single, [])) => single.clone(),
        Some((last, rest)) => format!("{} {conjunction} {last}", rest.join(", ")),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn suggests_a_word_only_for_a_typo() {
        let keys = ["panel", "quorum", "records", "deadline"];
        for (word, expected) in [
            ("pannel", Some("panel")),
            ("qourum", Some("quorum")),
            ("Record", Some("records")),
            ("deadlines", Some("deadline")),
            ("quorum_size", Some("quorum")),
            ("dead", Some("deadline")),
            ("deadlime", Some("deadline")),
            ("frequency", None),
            ("x", None),
        ] {
            assert_eq!(nearest(word, keys), expected, "{word}");
        }
    }

    #[test]
    fn prefers_the_corrected_typo_to_another_word_with_the_same_prefix() {
        let sources = ["akamai", "akamai-dns", "cloudflare", "cloudflare-dns", "ipify"];
        for (word, expected) in
            [("akamai-dsn", "akamai-dns"), ("cloudflaredns", "cloudflare-dns"), ("ipfi", "ipify")]
        {
            assert_eq!(nearest(word, sources), Some(expected), "{word}");
        }
        assert_eq!(
            nearest("x-forwarded", ["forwarded", "x-forwarded-for"]),
            Some("x-forwarded-for")
        );
    }

    #[test]
    fn lists_words_as_in_a_sentence() {
        assert_eq!(quoted_list(["a"]), "`a`");
        assert_eq!(quoted_list(["a", "b", "c"]), "`a`, `b` and `c`");
        assert_eq!(quoted_alternatives(["a", "b", "c"]), "`a`, `b` or `c`");
    }
}
