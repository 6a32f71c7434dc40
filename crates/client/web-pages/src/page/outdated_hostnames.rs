//! The hostnames that still have an old address, and that Dynflare does not update. Another device
//! may update them later, so they only turn the banner amber.

use crate::page::follow_line::render_prevention;
use crate::page::{PageContent, paragraph, section, text, value};
use maud::{Html, html};

/// The section with these hostnames, or an empty element in its place.
pub(super) fn render_left_behind(page: PageContent<'_>) -> Html {
    let Some(note) = &page.status.left_behind else {
        return html! { div #left-behind {} };
    };

    let content = html! {
        article.card.panel {
            (paragraph(&format!("{}, and {}", note.summary(), note.reason())))
            @if !note.records.is_empty() {
                ul {
                    @for one in &note.records {
                        li {
                            (text(&one.record.name)) " points to "
                            (value(&one.address.to_string()))
                        }
                    }
                }
            }
            (page.frame.advice(&note.page_hint))
            (render_prevention(page))
        }
    };
    section("left-behind", "Hostnames with your old IP address", &content)
}
