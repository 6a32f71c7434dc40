//! Hints about the configuration that have already been shown. Without this, cron would send an
//! email with the same hint after every run.

use crate::Timestamp;
use crate::saved_state::notice::wording::Wording;
#[cfg(feature = "serde")]
use crate::serialization::rows;
use alloc::borrow::ToOwned;
use alloc::collections::{BTreeMap, BTreeSet};
use alloc::format;
use alloc::string::String;
use core::time::Duration;

pub mod wording;

/// How long a hint is remembered that no longer applies. If it applies again after
/// that, it is shown again.
pub const FORGOTTEN_AFTER: Duration = Duration::from_hours(8 * 24);

/// The stored time is only updated after this time, so that not every run writes the state.
const DAY: Duration = Duration::from_hours(24);

/// A hint that has applied within this time probably did so in the last daily run.
const RECENT: Duration = Duration::from_hours(49);

/// The start of the text that stands for all notes about apps.
const APP_NOTES: &str = "notes about apps ";

/// The hints that were shown. Each has the time when it last applied, with a precision of a day.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct ShownNotices(
    #[cfg_attr(feature = "serde", serde(with = "rows"))] BTreeMap<Notice, Shown>,
);

/// The key of a hint. It is a struct, like its value [`Shown`], so that the saved state contains
/// field names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Notice {
    text: String,
}

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
struct Shown {
    last: Timestamp,
    #[cfg_attr(feature = "serde", serde(flatten))]
    wording: Wording,
}

impl ShownNotices {
    /// Notes that a hint applies, and returns whether it must be shown.
    pub fn note_shown(&mut self, text: &str, now: Timestamp) -> bool {
        self.0.retain(|_, shown| now.distance(shown.last) < FORGOTTEN_AFTER);
        let known = self.last_applied_at(text);
        if known.is_none_or(|last| now.distance(last) >= DAY) {
            self.put(text.to_owned(), now);
        }
        known.is_none()
    }

    /// When a hint last applied.
    pub fn last_applied_at(&self, text: &str) -> Option<Timestamp> {
        self.0.get(&Notice { text: text.to_owned() }).map(|shown| shown.last)
    }

    /// All hints in order, for saving.
    pub fn all(&self) -> impl Iterator<Item = (&str, Timestamp)> {
        self.0.iter().map(|(notice, shown)| (notice.text.as_str(), shown.last))
    }

    /// Restores a saved hint.
    pub fn put(&mut self, text: String, last: Timestamp) {
        self.0.insert(Notice { text }, Shown { last, wording: Wording::default() });
    }
}

impl ShownNotices {
    /// Notes all hints about a configuration, and returns those that must be shown.
    pub fn note_config_hints<'t>(
        &mut self,
        texts: &'t [String],
        now: Timestamp,
    ) -> BTreeSet<&'t str> {
        self.note_all(texts, now, |text| !text.starts_with(APP_NOTES))
    }

    /// Notes the hash of all notes about apps, and returns whether they must be shown.
    pub fn note_app_hints(&mut self, hash: u64, now: Timestamp) -> bool {
        let texts = [format!("{APP_NOTES}{hash:x}")];
        !self.note_all(&texts, now, |text| text.starts_with(APP_NOTES)).is_empty()
    }

    /// Applies the changes between `before` and `after`. Removals are left out, because another
    /// process may still need the hint, and it expires anyway.
    pub fn merge(&mut self, before: &Self, after: &Self) {
        for (notice, shown) in &after.0 {
            if before.0.get(notice) != Some(shown) {
                self.0.insert(notice.clone(), shown.clone());
            }
        }
    }

    /// Returns the new hints. After an upgrade, unknown texts replace those that have disappeared.
    /// If there are more unknown ones, any of them can be the new hint, so all are returned.
    fn note_all<'t>(
        &mut self,
        texts: &'t [String],
        now: Timestamp,
        is_same_kind: fn(&str) -> bool,
    ) -> BTreeSet<&'t str> {
        let mut unknown = BTreeSet::new();
        for text in texts {
            if self.note_shown(text, now) {
                unknown.insert(text.as_str());
            }
            if let Some(shown) = self.0.get_mut(&Notice { text: text.clone() }) {
                shown.wording = Wording::current();
            }
        }

        // The remaining old texts may belong to another cron job.
        let mut unmatched = unknown.len();
        self.0.retain(|notice, shown| {
            let is_replaced = unmatched > 0
                && !shown.wording.is_current()
                && is_same_kind(&notice.text)
                && now.distance(shown.last) < RECENT;
            unmatched -= usize::from(is_replaced);
            !is_replaced
        });

        if unmatched == 0 { BTreeSet::new() } else { unknown }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_secs(1_800_000_000);

    fn of_earlier_version(texts: &[&str]) -> ShownNotices {
        let mut notices = ShownNotices::default();
        for text in texts {
            notices.put((*text).to_owned(), NOW);
        }
        notices
    }

    fn count_new<const N: usize>(
        notices: &mut ShownNotices,
        texts: [&str; N],
        now: Timestamp,
    ) -> usize {
        notices.note_config_hints(&texts.map(String::from), now).len()
    }

    #[test]
    fn reworded_hints_are_not_shown_again_but_later_ones_are() {
        let mut notices = of_earlier_version(&["same", "old", "other job", "notes about apps 1"]);
        assert_eq!(count_new(&mut notices, ["same", "new"], NOW.plus(DAY)), 0);
        assert_eq!(count_new(&mut notices, ["second job"], NOW.plus(DAY)), 0);
        assert_eq!(count_new(&mut notices, ["later"], NOW.plus(DAY)), 1);

        assert!(!notices.note_app_hints(2, NOW.plus(DAY)));
        assert!(notices.note_app_hints(3, NOW.plus(DAY)));
    }

    #[test]
    fn an_upgrade_does_not_hide_an_additional_hint() {
        assert_eq!(count_new(&mut of_earlier_version(&["same"]), ["same", "more"], NOW), 1);
        assert_eq!(count_new(&mut of_earlier_version(&["old"]), ["new", "more"], NOW), 2);
        assert_eq!(count_new(&mut of_earlier_version(&["ended"]), ["more"], NOW.plus(3 * DAY)), 1);
    }

    #[test]
    fn a_hint_is_shown_once_as_long_as_it_applies() {
        let mut notices = ShownNotices::default();
        assert!(notices.note_shown("everybody can read it", NOW));
        let first = notices.clone();
        assert!(!notices.note_shown(
            "everybody can read it",
            NOW.plus(DAY.saturating_sub(Duration::from_secs(1)))
        ));
        assert_eq!(notices, first, "the state has not changed");
        for week in 1..10 {
            assert!(!notices.note_shown("everybody can read it", NOW.plus(week * 7 * DAY)));
        }
        assert!(notices.note_shown("another one", NOW.plus(63 * DAY)));
        assert!(notices.note_shown("everybody can read it", NOW.plus(63 * DAY + FORGOTTEN_AFTER)));
        assert_eq!(notices.all().count(), 1);
    }
}
