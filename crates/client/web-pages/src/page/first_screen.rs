//! The first page while there are no names. It asks for one.

use crate::page::overview::render_addresses;
use crate::page::{GUIDED_FIELD, PageContent, PageRoute, hidden, paragraph};
use maud::{Html, html};

/// The question, and the address once it is known.
pub(super) fn render_first_screen(page: PageContent<'_>) -> Html {
    let has_address = page.status.addresses.iter().any(|status| status.address.is_some());

    html! {
        @if page.frame.is_for_owner() {
            h1 { label for="names" { "Which hostname should point to this machine?" } }
            div.card.panel { (page.frame.form(PageRoute::Add, &render_fields())) }
        } @else {
            h1 { "There are no hostnames yet" }
            div.card.panel { (paragraph("to add one, run `dynflare add HOSTNAME`")) }
        }
        @if has_address {
            div.card.overview #overview { (render_addresses(page)) }
        }
    }
}

fn render_fields() -> Html {
    html! {
        div.field {
            p.quiet #names-hint {
                "Enter a hostname in your own domain, such as " code { "home.example.org" }
                    ", or a free one from "
                a href="https://www.duckdns.org/" target="_blank" rel="noreferrer"
                    { "Duck DNS (new tab)" } "."
            }
            input type="text" #names name="names" required autofocus autocomplete="off"
                autocapitalize="none"
                spellcheck="false" aria-describedby="names-hint";
        }
        (hidden(GUIDED_FIELD, "true"))
        div.buttons {
            button.primary { "Add the hostname" }
            button.secondary name="more_options" value="true" formnovalidate { "More options" }
        }
    }
}
