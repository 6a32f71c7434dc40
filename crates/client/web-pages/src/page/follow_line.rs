//! Says whether the hostnames that the configuration does not list follow the address, and leads to
//! the page that changes this. A viewer who cannot use that page reads what to set instead.

use crate::page::buttons::PageButton;
use crate::page::{PageContent, PageRoute, prose};
use dynflare_report::follow_status::FollowSwitch;
use dynflare_report::words::capitalize;
use maud::{Html, html};

const NONE_FOLLOW: &str = "unlisted hostnames at Cloudflare do not follow your IP address";

/// The line below the table of hostnames.
pub(super) fn render_follow_line(page: PageContent<'_>) -> Html {
    let following = &page.status.following;
    let switch = following.switch.as_ref();
    let Some(mut sentence) = following.sentence().or(switch.map(|_| NONE_FOLLOW)) else {
        return html! {};
    };

    let mut buttons = html! {};
    if let Some(note) = &following.page_note
        && let Some(button) = note.action().and_then(PageButton::of)
        && page.frame.offers(&button)
    {
        sentence = note.advice();
        buttons = page.frame.secondary_buttons(&[button]);
    }

    html! {
        p.remark #unlisted {
            span {
                (prose(&capitalize(sentence))) "."
                @if !page.frame.can_switch_following
                    && let Some(FollowSwitch { opposite: Some(setting), is_on }) = switch
                {
                    " To turn this " (if *is_on { "off" } else { "on" })
                    ", set " code { (setting) } "."
                }
            }
            @if page.frame.can_switch_following && let Some(switch) = switch {
                " " a.secondary href=(PageRoute::Unlisted.address()) {
                    (if switch.is_on { "Review or turn off" } else { "Let them follow" })
                }
            }
        }
        (buttons)
    }
}

/// The end of the note about hostnames that were left behind, if the setting is off.
pub(super) fn render_prevention(page: PageContent<'_>) -> Html {
    let Some(switch) = page.status.following.switch.as_ref().filter(|switch| !switch.is_on) else {
        return html! {};
    };

    html! {
        @if page.frame.can_switch_following {
            p.remark {
                a href=(PageRoute::Unlisted.address()) { "Let all your hostnames follow" }
                " future changes. That repairs no outdated record."
            }
        } @else if let Some(setting) = &switch.opposite {
            p.remark {
                "To let all your hostnames follow future changes, set " code { (setting) } "."
            }
        }
    }
}
