//! Using the status page: live updates, without scripts, by keyboard, and with hostile texts and
//! foreign origins.

use crate::page::fixture::{Stage, crowded, now, ordinary, past, troubled};
use dynflare_report::status::{DaemonStatus, RecordState};
use dynflare_testkit::browser::Browser;
use serde_json::{Value, json};
use std::sync::Arc;

/// A text that tries to run scripts in the page.
const HOSTILE: &str = "\"'></code></table></main><script>window.hit=1</script><img src=x \
                       onerror=window.hit=2><svg onload=window.hit=3>";

/// The text of each row in the table of records.
async fn records(browser: &mut Browser) -> Vec<String> {
    browser.text("#records tbody tr:not(.domain)").await
}

#[dynflare_testkit::test]
async fn a_change_appears_without_reloading_the_page_and_keeps_the_focus() {
    let Some(mut browser) = Browser::start() else { return };
    let with_more_names = |mut status: DaemonStatus| {
        status.records.extend(crowded(now()).records.split_off(4));
        let mut alias = status.records[0].clone();
        "alias.example.org".clone_into(&mut alias.record.name);
        alias.state = RecordState::LeftAlone;
        alias.left_alone = Some("alias of home.example.org".into());
        status.records.push(alias);
        status
    };
    let stage = Stage::showing(with_more_names(ordinary(now())), &past(now()));
    browser.open(&stage.url(), json!({})).await;
    browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
    browser
        .evaluate(
            "window.same = true; document.querySelector('#left-alone summary').click(); \
             document.querySelector('#left-alone summary').focus()",
        )
        .await;
    assert!(records(&mut browser).await[0].contains("Up to date"));
    stage.status.send_replace(Arc::new(with_more_names(troubled(now()))));
    browser
        .wait_until("/failing/i.test(document.querySelector('#records td.status').innerText)")
        .await;
    let kept = "[window.same, document.activeElement.tagName, \
                document.querySelector('details').open, document.title, \
                !!document.getElementById('problems-title')]";
    let expected = json!([true, "SUMMARY", true, "3 problems · Dynflare", true]);
    assert_eq!(browser.evaluate(kept).await, expected);
    stage.status.send_replace(Arc::new(ordinary(now())));
    browser
        .wait_until(
            "document.title === 'Up to date · Dynflare' && \
             !document.getElementById('problems-title')",
        )
        .await;
    assert_eq!(browser.reported_problems().await, json!([]));
}

#[dynflare_testkit::test]
async fn shows_that_the_daemon_is_gone_and_reconnects_when_it_is_back() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &[]);
    browser.open(&stage.url(), json!({})).await;
    browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
    let at = stage.server.address();
    drop(stage);
    browser
        .wait_until("document.getElementById('live').textContent.startsWith('Disconnected')")
        .await;
    let look = browser
        .evaluate("[document.title, getComputedStyle(document.querySelector('main')).filter]")
        .await;
    assert_eq!(look, json!(["Disconnected · Dynflare", "grayscale(1)"]));
    browser.picture("disconnected").await;

    let _again = Stage::at(at, troubled(now()), &[]);
    browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
    browser.wait_until("document.title === '3 problems · Dynflare'").await;
}

#[dynflare_testkit::test]
async fn a_page_of_another_version_is_reloaded_to_get_the_new_style() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &[]);
    browser.open(&stage.url(), json!({})).await;
    browser.evaluate("document.getElementById('live').dataset.version = '0.0.1'").await;

    stage.status.send_replace(Arc::new(troubled(now())));
    browser.wait_until("document.title === '3 problems · Dynflare'").await;

    let last_load = browser.evaluate("performance.getEntriesByType('navigation')[0].type").await;
    assert_eq!(last_load, "reload");
}

#[dynflare_testkit::test]
async fn without_scripts_the_page_shows_the_same_content_and_how_to_refresh_it() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(troubled(now()), &past(now()));
    browser.open(&stage.url(), json!({})).await;
    let parts =
        "#problems h3, .problem p:not(.quiet), #records tbody th, #overview code, .legend li";
    let with_scripts = browser.text(parts).await;
    browser.open(&stage.url(), json!({ "script": false })).await;
    let without_scripts = browser.text(parts).await;
    assert!(with_scripts.len() > 12, "{with_scripts:?}");
    assert_eq!(without_scripts, with_scripts);
    let offered = browser.text("noscript .live").await.join(" ");
    assert!(offered.contains("Reload"), "{offered}");
    browser.picture("troubled-without-scripts").await;
}

#[dynflare_testkit::test]
async fn all_controls_are_reachable_by_keyboard_with_a_visible_focus() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(troubled(now()), &past(now()));
    browser.open(&stage.url(), json!({})).await;
    let mut reached = Vec::new();
    for _ in 0..40 {
        browser.press("Tab").await;
        let code = "(() => { const e = document.activeElement, s = getComputedStyle(e), b = \
                    e.getBoundingClientRect(); return [e.innerText ?? '', s.outlineStyle !== \
                    'none' && parseFloat(s.outlineWidth) >= 2, b.width > 0 && b.left >= 0 && b.top \
                    >= 0, e.matches('body'), e.matches('.bars li')]; })()";
        let seen = browser.evaluate(code).await;
        if seen[3] == true {
            break;
        }
        assert_eq!((&seen[1], &seen[2]), (&json!(true), &json!(true)), "{seen}");
        let text = if seen[4] == true { Some("timeline") } else { seen[0].as_str() };
        reached.push(text.unwrap_or_default().to_owned());
    }
    reached.dedup();
    let expected = [
        "Skip to the content",
        "Hide addresses and domains",
        "Status",
        "History",
        "Diagnosis",
        "https://dash.cloudflare.com/profile/api-tokens",
        "timeline",
    ];
    assert!(
        reached.len() == expected.len()
            && reached.iter().zip(expected).all(|(text, start)| text.starts_with(start)),
        "{reached:?}"
    );
    browser.open(&stage.url(), json!({})).await;
    browser.press("Tab").await;
    browser.picture("focus").await;
    browser.press("Enter").await;
    assert_eq!(
        browser.evaluate("[location.hash, document.activeElement.id]").await,
        json!(["#main", "main"])
    );
    browser.open(&format!("{}diagnosis", stage.url()), json!({})).await;
    browser.evaluate("document.querySelector('details summary').focus()").await;
    browser.press("Enter").await;
    assert_eq!(browser.evaluate("document.querySelector('details').open").await, json!(true));
    let roles = "[...document.querySelectorAll('header, main, footer, section')].every(e => \
                 e.tagName !== 'SECTION' || \
                 document.getElementById(e.getAttribute('aria-labelledby')))";
    assert_eq!(
        browser.evaluate(roles).await,
        json!(true),
        "every section is labelled by its heading"
    );
}

/// Replaces every text in a value with the hostile one.
fn poisoned(value: Value) -> Value {
    match value {
        Value::String(_) => HOSTILE.into(),
        Value::Array(items) => items.into_iter().map(poisoned).collect(),
        Value::Object(fields) => fields
            .into_iter()
            .map(|(key, field)| match key.as_str() {
                // An address is a parsed type, so it cannot contain other text.
                "address" => (key, field),
                _ => (key, poisoned(field)),
            })
            .collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => value,
    }
}

#[dynflare_testkit::test]
async fn hostile_texts_are_shown_and_never_run() {
    let Some(mut browser) = Browser::start() else { return };
    let status = serde_json::to_value(troubled(now())).expect("the value can be serialized");
    let status: DaemonStatus =
        serde_json::from_value(poisoned(status)).expect("the changed JSON is a valid status");
    let mut news = past(now());
    for one in &mut news {
        let record = one.record.as_mut().expect("every one has a record");
        (record.name, record.account) = (HOSTILE.into(), HOSTILE.into());
        let mut value = serde_json::to_value(&one.details).expect("the value can be serialized");
        for field in ["from", "to"] {
            if value.get(field).is_some() {
                value[field] = json!([HOSTILE]);
            }
        }
        one.details = serde_json::from_value(value).expect("the changed JSON is a valid status");
    }
    let stage = Stage::showing(status.clone(), &news);
    for (path, scheme) in [("", "light"), ("diagnosis", "dark")] {
        browser.open(&(stage.url() + path), json!({ "scheme": scheme, "width": 360 })).await;
        browser.wait_until("document.getElementById('live').textContent === 'Live'").await;
        // The next status is inserted by the page's script.
        let version = format!("{HOSTILE} {scheme}");
        let config_mistake = Some(version.clone());
        stage.status.send_replace(Arc::new(DaemonStatus {
            version,
            config_mistake,
            ..status.clone()
        }));
        let is_updated = format!("document.getElementById('main').innerText.includes('{scheme}')");
        browser.wait_until(&is_updated).await;
        let found = "[window.hit ?? null, document.querySelectorAll('script').length, \
                     document.querySelectorAll('img, svg[onload]').length]";
        assert_eq!(browser.evaluate(found).await, json!([null, 1, 0]));
        assert_eq!(browser.reported_problems().await, json!([]));
        let words = browser.text("body").await.join(" ");
        assert!(words.matches("<script>window.hit=1</script>").count() > 0, "{words}");
    }
    browser.picture("hostile").await;
}

#[dynflare_testkit::test]
async fn rejects_rebound_host_names_and_requests_from_other_origins() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &[]);
    let port = stage.server.address().port();
    // The browser resolves this name to 127.0.0.1, like after a DNS rebinding attack.
    for path in ["", "events", "status", "metrics"] {
        let answer =
            browser.open(&format!("http://rebound.example.org:{port}/{path}"), json!({})).await;
        assert_eq!(answer["status"], 421, "{path}");
        let text = browser.text("body").await.join(" ");
        assert!(
            !text.contains("203.0.113.77")
                && text.contains("DYNFLARE_LISTEN_NAMES: rebound.example.org"),
            "{text}"
        );
        assert_eq!(
            browser.text("header").await.concat().trim(),
            "Dynflare",
            "not even the name of the machine"
        );
    }
    // A page of another origin that sends requests without the user's knowledge.
    let other = Stage::showing(DaemonStatus::default(), &[]);
    browser.open(&format!("{}status", other.url()), json!({})).await;
    let ask = format!("fetch('{}status').then(() => 'read', () => 'refused')", stage.url());
    assert_eq!(browser.evaluate(&ask).await, "refused");
    let ask = format!(
        "fetch('{}', {{mode: 'no-cors'}}).then(answer => answer.type, () => 'refused')",
        stage.url()
    );
    assert_eq!(browser.evaluate(&ask).await, "refused", "even an opaque response is refused");
    let frame = format!(
        "new Promise(done => {{ const frame = document.createElement('iframe'); frame.src = '{}'; \
         frame.onload = () => {{ let seen; try {{ seen = frame.contentDocument?.body?.innerText ?? \
         'closed'; }} catch {{ seen = 'closed'; }} done(seen); }}; document.body.append(frame); \
         }})",
        stage.url()
    );
    let seen = browser.evaluate(&frame).await;
    assert!(!seen.as_str().unwrap_or_default().contains("203.0.113.77"), "{seen}");
}

#[dynflare_testkit::test]
async fn the_response_headers_forbid_foreign_scripts() {
    let Some(mut browser) = Browser::start() else { return };
    let stage = Stage::showing(ordinary(now()), &[]);
    let answer = browser.open(&stage.url(), json!({})).await;
    let headers = &answer["headers"];
    assert_eq!(headers["content-security-policy"], dynflare_web_pages::page::POLICY.as_str());
    assert_eq!(
        (&headers["cache-control"], &headers["x-content-type-options"]),
        (&json!("no-store"), &json!("nosniff"))
    );
    // Styles and scripts that do not belong to the page have no effect, even if they are inserted.
    let put = "(() => { const s = document.createElement('script'); s.textContent = 'window.hit = \
               1'; document.body.append(s); document.body.setAttribute('onclick', 'window.hit = \
               2'); document.body.click(); return window.hit ?? null; })()";
    assert_eq!(browser.evaluate(put).await, json!(null));
    let complaints = browser.reported_problems().await.to_string();
    assert!(complaints.contains("Content Security Policy"), "{complaints}");
}
