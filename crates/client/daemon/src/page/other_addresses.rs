//! The addresses that visitors may get besides those that Dynflare updates. They may be wanted, so
//! they do not look like problems.

use crate::page::{PageContent, paragraph, section};
use dynflare_report::address_notes::AddressNote;
use dynflare_report::address_notes::text::MAX_EXPLAINED;
use maud::{Markup, html};

/// The section with all notes, or an empty element in its place.
pub(super) fn render_other_addresses(page: PageContent<'_>) -> Markup {
    let notes = &page.status.other_addresses;
    if notes.is_empty() {
        return html! { div #other-addresses {} };
    }

    let is_folded = notes.len() > MAX_EXPLAINED + 1;
    let (visible, folded) = notes.split_at(if is_folded { MAX_EXPLAINED } else { notes.len() });
    let content = html! {
        @for note in visible { (render_note(note)) }
        @if is_folded {
            details #further-addresses {
                summary { (folded.len()) " more records" }
                @for note in folded { (render_note(note)) }
            }
        }
    };
    section("other-addresses", "Other addresses", &content)
}

fn render_note(note: &AddressNote) -> Markup {
    html! { article.card.panel { (paragraph(&note.message())) (paragraph(&note.hint)) } }
}
