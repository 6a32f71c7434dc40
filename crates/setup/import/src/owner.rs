//! The owner mark, by which Dynflare recognizes its records: a word in their comments.

use crate::draft::ImportDraft;
use crate::tree::NamedScalar;
use dynflare_core::desired::{OwnerMark, Ownership};

/// The longest comment that every plan of Cloudflare permits, in characters.
const MAX_COMMENT_LENGTH: usize = 100;

impl ImportDraft {
    /// Sets `owner`, which applies to all records.
    pub(crate) fn set_owner(&mut self, scalar: &NamedScalar) {
        let owner = match OwnerMark::of(&scalar.text) {
            Ok(owner) => owner,
            Err(error) => return self.report_lost(scalar, error.to_string()),
        };

        let has_comments = self.records.iter().any(|record| record.option("comment").is_some());
        if owner != self.owner && has_comments {
            let reason = "`owner` applies to all records, but the comments of previous ones name \
                          another owner";
            return self.report_lost(scalar, reason);
        }

        self.owner = owner;
        self.set("owner", &scalar.text, scalar);
    }

    /// The comment of a record, with the mark.
    pub(crate) fn marked_comment(&mut self, scalar: &NamedScalar) -> Option<String> {
        let text = scalar.text.replace(char::is_control, " ");
        match self.owner.ownership_of(&text) {
            Ownership::Ours => return Some(text),
            Ownership::Others => {
                let reason = format!(
                    "the comment contains the owner name of another Dynflare instance, so it was \
                     replaced by `{}`",
                    self.owner
                );
                self.report_changed(scalar, reason);
                return None;
            }
            Ownership::None => {}
        }

        let mark = format!(" ({})", self.owner);
        let mut reason = format!(
            "`{}` was added to the comment, because Dynflare recognizes its records by it",
            self.owner
        );

        // The plan permits the old comment, and at least this length.
        let length = text.chars().count();
        let available = MAX_COMMENT_LENGTH.max(length) - mark.len();
        if length > available {
            reason.push_str("; the comment was shortened to make room for it");
        }
        self.report_changed(scalar, reason);

        let text: String = text.chars().take(available).collect();
        Some(format!("{}{mark}", text.trim_end()))
    }
}
