//! The switch that hides the IP addresses and the domains, in a real browser.

use crate::page::fixture::{Stage, now, ordinary, past, troubled};
use crate::page::visitor::{activate, wait_for_text};
use dynflare_report::status::DaemonStatus;
use dynflare_testkit::browser::Browser;
use serde_json::{Value, json};
use std::sync::Arc;

/// Whether any address of the example data is in the title, a text or an attribute.
const HAS_ADDRESS: &str = r"/203\.0\.113|198\.51\.100|2001:|db8/
    .test(document.title + (document.body?.innerHTML ?? '') + (document.body?.textContent ?? ''))";

/// Notes in `window.flashes` whenever the browser could draw an address: after each piece of the
/// document that it has parsed, and in each frame.
fn flash_detector() -> String {
    format!(
        "window.flashes = 0;
         const look = () => {{
           if (document.body && getComputedStyle(document.body).opacity !== '0' && {HAS_ADDRESS}) {{
             window.flashes++;
           }}
         }};
         new MutationObserver(() => document.readyState === 'loading' && look())
           .observe(document, {{ subtree: true, childList: true }});
         document.addEventListener('readystatechange', look);
         (function eachFrame() {{ look(); requestAnimationFrame(eachFrame); }})();"
    )
}

async fn flip_switch(browser: &mut Browser) {
    browser.evaluate("document.querySelector('[role=switch]').focus()").await;
    browser.press("Space").await;
}

/// Whether the switch is on, and whether the page has an address.
async fn state(browser: &mut Browser) -> Value {
    let is_on = "document.querySelector('[role=switch]').ariaChecked === 'true'";
    browser.evaluate(&format!("[{is_on}, {HAS_ADDRESS}]")).await
}

#[dynflare_testkit::test]
async fn no_page_shows_an_address_while_it_loads_or_after_a_live_update() {
    let Some(mut browser) = Browser::start() else { return };
    let browser = &mut browser;
    let stage = Stage::showing(troubled(now()), &past(now()));
    browser.open(&stage.url(), json!({})).await;
    assert_eq!(state(browser).await, json!([false, true]));

    flip_switch(browser).await;
    assert_eq!(state(browser).await, json!([true, false]));
    let text = browser.text("body").await.concat();
    assert!(text.contains("home.••••••.•••") && !text.contains("example.org"), "{text}");
    assert_eq!(browser.axe().await["violations"], json!([]));
    browser.picture("hidden-addresses").await;

    browser.preload(&flash_detector()).await;
    for (link, text) in [("History", "used for"), ("Diagnosis", "Counters"), ("Status", "Last")] {
        activate(browser, link, text).await;
        assert_eq!(state(browser).await, json!([true, false]), "{link}");
        assert_eq!(browser.evaluate("flashes").await, json!(0), "{link}");
    }

    let mistake = "198.51.100.44 and 2001:db8::44 are invalid";
    let status = DaemonStatus { config_mistake: Some(mistake.into()), ..ordinary(now()) };
    stage.status.send_replace(Arc::new(status));
    wait_for_text(browser, "•••.•••.•••.••• and ••••:••••::•••• are invalid").await;
    assert_eq!(state(browser).await, json!([true, false]));
    assert_eq!(browser.evaluate("flashes").await, json!(0));

    // The addresses of the live update return, and stay after a reload.
    flip_switch(browser).await;
    wait_for_text(browser, mistake).await;
    assert_eq!(
        browser.text("#overview code").await,
        ["203.0.113.77", "2001:db8:77:1:21f:5bff:fe3c:9d02"]
    );
    browser.reload().await;
    assert_eq!(state(browser).await, json!([false, true]));
    assert_eq!(browser.reported_problems().await, json!([]));
}

#[dynflare_testkit::test]
async fn addresses_are_found_in_any_text_and_forms_keep_their_values() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &[]);
    browser.open(&stage.url(), json!({})).await;
    flip_switch(&mut browser).await;

    for (text, expected) in [
        ("at 203.0.113.7.", "at <4>."),
        ("http://192.0.2.1:8080/", "http://<4>:8080/"),
        ("static:192.0.2.1 a:b:192.0.2.1", "static:<4> a:b:<4>"),
        ("static:2001:db8::1: timeout", "static:<6>: timeout"),
        ("[2001:DB8:0:1:2:3:4:5]:53, ::1 and 2001:db8::/48", "[<6>]:53, <6> and <6>/48"),
        ("203-0-113-7.example.net said 203.0.11…", "<domain> said <4>"),
        ("2026-11-23 05:49:08+01:00, 0.11.0", "2026-11-23 05:49:08+01:00, 0.11.0"),
        ("cloudflare:example.org:A:home", "cloudflare:<domain>:A:home"),
        ("*.lab.Example.org, me@example.org.", "*.lab.<domain>, me@<domain>."),
        ("myself.duckdns.org and bücher.example.co.uk", "<domain> and <domain>"),
        ("/etc/nginx/shop.example.org.conf", "/etc/nginx/shop.<domain>.conf"),
        ("example.com-le-ssl.conf and nginx.conf", "<domain>.conf and nginx.conf"),
        ("file:example.com-token and blog.example.com-ssl", "file:<domain> and <domain>"),
        ("myself.duckdns.org-token and example.org_2", "<domain> and <domain>"),
        ("notexample.org in dynflare.toml, 0.8 s", "<domain> in dynflare.toml, 0.8 s"),
        ("Zone.DNS:Edit, since 0.16.0-beta", "Zone.DNS:Edit, since 0.16.0-beta"),
    ] {
        let code = format!(
            "(async text => {{
               const link = document.body.appendChild(document.createElement('a'));
               link.textContent = link.title = link.ariaLabel = text;
               showTitle(text);
               await Promise.resolve();
               return [link.textContent, link.title, link.ariaLabel, document.title];
             }})({})",
            json!(text)
        );
        let expected = expected.replace("<4>", "•••.•••.•••.•••").replace("<6>", "••••:••••::••••");
        let expected = expected.replace("<domain>", "••••••.•••");
        assert_eq!(browser.evaluate(&code).await, json!(vec![expected; 4]));
    }

    let code = "(async () => {
        const field = document.body.appendChild(document.createElement('input'));
        Object.assign(field, { type: 'text', value: 'http://192.0.2.1/' });
        await Promise.resolve();
        return [field.value, getComputedStyle(field).webkitTextSecurity];
    })()";
    assert_eq!(browser.evaluate(code).await, json!(["http://192.0.2.1/", "disc"]));
}

#[dynflare_testkit::test]
async fn without_scripts_there_is_no_switch() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &[]);
    browser.open(&stage.url(), json!({ "script": false })).await;

    let header = browser.text("header").await.concat();
    assert!(header.contains("History") && !header.contains("Hide"), "{header}");
}
