//! The addresses that visitors may get besides those that Dynflare updates. They may be wanted, so
//! they do not look like problems.

use crate::page::buttons::PageButton;
use crate::page::{PageContent, paragraph, section};
use dynflare_report::address_notes::AddressNoteKind;
use dynflare_report::address_notes::group::NoteGroup;
use dynflare_report::address_notes::text::MAX_EXPLAINED;
use itertools::Itertools as _;
use maud::{Html, html};

/// The section with all notes, or an empty element in its place.
pub(super) fn render_other_addresses(page: PageContent<'_>) -> Html {
    let notes = NoteGroup::all(&page.status.other_addresses);
    if notes.is_empty() {
        return html! { div #other-addresses {} };
    }

    let is_folded = notes.len() > MAX_EXPLAINED + 1;
    let (visible, folded) = notes.split_at(if is_folded { MAX_EXPLAINED } else { notes.len() });
    let content = html! {
        @for note in visible { (render_note(note, page)) }
        @if is_folded {
            details #further-addresses {
                summary { (folded.len()) " more notes" }
                @for note in folded { (render_note(note, page)) }
            }
        }
    };
    let title =
        if notes.iter().all(is_removed) { "No longer updated" } else { "Other IP addresses" };
    section("other-addresses", title, &content)
}

fn is_removed(note: &NoteGroup<'_>) -> bool {
    note.first().kind == AddressNoteKind::Removed
}

fn render_note(note: &NoteGroup<'_>, page: PageContent<'_>) -> Html {
    html! {
        article.card.panel {
            (paragraph(&note.message()))
            @if is_removed(note) && page.frame.is_for_owner() {
                (paragraph(&note.first().page_advice))
                (render_buttons(note, page))
            } @else {
                (paragraph(&note.first().hint))
            }
        }
    }
}

fn render_buttons(note: &NoteGroup<'_>, page: PageContent<'_>) -> Html {
    let add_again = PageButton::add_again(complete_entry(note));
    let dismiss = PageButton::dismiss_note(note.selector());

    if note.is_removed_hostname() && page.frame.offers(&add_again) {
        page.frame.optional_buttons(&[add_again, dismiss])
    } else {
        page.frame.optional_buttons(&[dismiss])
    }
}

/// The removed records with their account and types. Without the account, a hostname that was only
/// in a local DNS server could be published at another provider.
fn complete_entry(note: &NoteGroup<'_>) -> String {
    let record = &note.first().record;
    let types = note.notes().iter().map(|one| &one.record.rtype).sorted().join("+");
    format!("{}:auto:{types}:{}", record.account, record.name)
}
