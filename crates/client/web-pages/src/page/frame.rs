//! What all pages have in common: the header, the navigation, the style, and the policy that
//! prevents the browser from running anything else.

use crate::page::icon::{crossed_eye, favicon, logo};
use crate::page::{PageRoute, text};
use dynflare_net::http_server::{IncomingRequest, ServerResponse, header_values};
use dynflare_net::interfaces::own_machine::machine_name;
use dynflare_net::text::encoding::to_base64;
use hyper::header::{
    CONTENT_SECURITY_POLICY, HeaderName, HeaderValue, REFERRER_POLICY, X_FRAME_OPTIONS,
};
use maud::{DOCTYPE, Html, html};
use ring::digest;
use std::sync::LazyLock;

pub(super) const STYLE: &str = include_str!("style.css");
pub(super) const SCRIPT: &str = concat!(
    include_str!("hiding.js"),
    include_str!("forms.js"),
    include_str!("times.js"),
    include_str!("timeline.js"),
    include_str!("live.js")
);

/// The name of the form field with the token of the session.
pub const TOKEN_FIELD: &str = "form_token";

/// The hidden field in the forms that add hostnames. A script's request lacks it, and gets exactly
/// the hostnames that it names, without questions about the rest of the zone.
pub const GUIDED_FIELD: &str = "guided";

/// The content security policy. It allows the own style and script by their hashes, the icon, and
/// requests to the own server.
pub static POLICY: LazyLock<String> = LazyLock::new(|| {
    format!(
        "default-src 'none'; style-src {}; script-src {}; connect-src 'self'; img-src data:; \
         base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
        policy_hash(STYLE),
        policy_hash(SCRIPT)
    )
});

/// The user of a page.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PageViewer {
    /// Was refused, and may be another site. Does not even learn the name of the machine.
    Outsider,
    /// Sees no navigation: before the login, and during the setup.
    #[default]
    Guest,
    /// Can read the status, but change nothing.
    Reader,
    /// Is logged in.
    Owner,
}

/// The surroundings of one page.
#[derive(Clone, Debug, Default)]
pub struct PageFrame {
    /// Decides about the navigation and the buttons.
    pub viewer: PageViewer,
    /// What was requested.
    pub route: PageRoute,
    /// The relative address to which a task that starts here returns. `None` leaves that to the
    /// task.
    pub return_address: Option<String>,
    /// The token for the forms of the session.
    pub token: String,
    /// The result of the task that has led here.
    pub confirmation: Option<Html>,
    /// Whether the browser has connected over HTTPS or to localhost.
    pub is_secure: bool,
    /// Whether the names come from a variable or from arguments, so that no form can change them.
    pub has_fixed_names: bool,
    /// Whether the viewer can turn `update_unlisted` on and off.
    pub can_switch_following: bool,
}

/// The part of a page that differs from the others.
#[derive(Debug, Default)]
pub struct PageBody {
    /// The title of the browser's tab.
    pub title: String,
    /// The content, with its heading.
    pub main: Html,
    /// What a browser without scripts shows instead of "Live". If it is set, the page updates its
    /// part with the ID `content`.
    pub reload_offer: Option<Html>,
    /// Whether the tab gets a warning sign.
    pub has_problem: bool,
}

impl PageFrame {
    /// The frame of a page without a session.
    pub fn new(viewer: PageViewer, route: PageRoute) -> Self {
        Self { viewer, route, ..Self::default() }
    }

    /// The same for the answer to this request.
    pub fn for_request(viewer: PageViewer, request: &IncomingRequest<'_>) -> Self {
        // Browsers only send this header in a secure context
        // (<https://www.w3.org/TR/fetch-metadata/>).
        let is_secure = header_values(request.headers, "sec-fetch-mode").next().is_some();
        Self { is_secure, ..Self::new(viewer, PageRoute::of(request.path)) }
    }

    /// Whether the viewer may change the configuration.
    pub fn is_for_owner(&self) -> bool {
        self.viewer == PageViewer::Owner
    }

    /// A form that is posted to this route.
    pub fn form(&self, route: PageRoute, fields: &Html) -> Html {
        html! {
            form method="post" action=(route.address()) {
                (hidden(TOKEN_FIELD, &self.token))
                @if let Some(address) = &self.return_address { (hidden("back", address)) }
                (fields)
            }
        }
    }

    /// The HTML document.
    pub fn document(&self, body: &PageBody) -> String {
        let markup = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta name="color-scheme" content="light dark";
                    meta name="robots" content="noindex";
                    title { (body.title) " · Dynflare" }
                    link rel="icon" href=(favicon(!body.has_problem));
                    style { (Html::from_already_escaped_const(STYLE)) }
                    // It runs before the body exists, so that no hidden address is ever drawn.
                    @if self.viewer != PageViewer::Outsider { script { (Html::from_already_escaped_const(SCRIPT)) } }
                }
                body {
                    (self.render_header(body))
                    main #main tabindex="-1" {
                        @if let Some(confirmation) = &self.confirmation {
                            div.confirmation role="status" { (confirmation) }
                        }
                        (body.main)
                    }
                }
            }
        };
        markup.into_string()
    }

    /// The document with the headers that protect it from other sites.
    pub fn respond(&self, status: u16, body: &PageBody) -> ServerResponse {
        let policy = HeaderValue::from_str(&POLICY).expect("invariant: the policy is ASCII");
        let same_origin = HeaderValue::from_static("same-origin");

        let response = ServerResponse::new(status, "text/html; charset=utf-8", self.document(body))
            .with_header(CONTENT_SECURITY_POLICY, policy)
            .with_header(REFERRER_POLICY, HeaderValue::from_static("no-referrer"))
            .with_header(X_FRAME_OPTIONS, HeaderValue::from_static("DENY"))
            .with_header(
                HeaderName::from_static("cross-origin-resource-policy"),
                same_origin.clone(),
            );

        // Elsewhere, browsers ignore this header, and log an error.
        if self.is_secure {
            response.with_header(HeaderName::from_static("cross-origin-opener-policy"), same_origin)
        } else {
            response
        }
    }

    /// A page that only contains a message.
    pub fn message(&self, status: u16, title: &str, content: &Html) -> ServerResponse {
        let main = html! { h1 { (title) } div.card.panel { (content) } };
        self.respond(status, &PageBody { title: title.to_owned(), main, ..PageBody::default() })
    }

    fn render_header(&self, body: &PageBody) -> Html {
        let has_navigation = matches!(self.viewer, PageViewer::Reader | PageViewer::Owner);
        html! {
            header {
                @if has_navigation { a.skip href="#main" { "Skip to the content" } }
                p.brand {
                    (logo()) b { "Dynflare" }
                    @if self.viewer != PageViewer::Outsider {
                        " " span.quiet { (text(&machine_name())) }
                    }
                }
                @if let Some(offer) = &body.reload_offer {
                    p.live #live role="status" data-version=(env!("CARGO_PKG_VERSION")) {}
                    noscript { p.live { (offer) } }
                }
                @if self.viewer != PageViewer::Outsider {
                    button #hide-addresses type="button" role="switch" aria-checked="false" {
                        (crossed_eye()) span { "Hide addresses and domains" } i {}
                    }
                }
                @if self.is_for_owner() {
                    (self.form(PageRoute::Logout, &html! { button.link { "Log out" } }))
                }
                @if has_navigation { (self.render_navigation()) }
            }
        }
    }

    fn render_navigation(&self) -> Html {
        let mut links = vec![(PageRoute::Home, "Status")];
        if self.is_for_owner() {
            links.extend([
                (PageRoute::Accounts, "Accounts"),
                (PageRoute::Notifications, "Notifications"),
            ]);
        }
        links.extend([(PageRoute::History, "History"), (PageRoute::Diagnosis, "Diagnosis")]);

        let current = match self.route {
            PageRoute::Add | PageRoute::Name | PageRoute::Reach | PageRoute::Unlisted => {
                PageRoute::Home
            }
            PageRoute::Doctor => PageRoute::Diagnosis,
            route => route,
        };
        html! {
            nav aria-label="Pages" {
                @for (route, label) in links {
                    a href=(route.address()) aria-current=[
                        (route == current).then_some("true")
                    ] { (label) }
                }
            }
        }
    }
}

/// A field that the user does not see.
pub fn hidden(name: &str, value: &str) -> Html {
    html! { input type="hidden" name=(name) value=(value); }
}

/// The hash with which a content security policy allows a style or a script.
fn policy_hash(text: &str) -> String {
    let hash = digest::digest(&digest::SHA256, text.as_bytes());
    format!("'sha256-{}'", to_base64(hash.as_ref()))
}
