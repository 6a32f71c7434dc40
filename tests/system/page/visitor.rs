//! Uses the forms of the web UI in a real browser.

use dynflare_testkit::browser::Browser;
use serde_json::json;

/// The JavaScript expression for the link or button with this text.
pub(crate) fn find_control(text: &str) -> String {
    format!("[...document.querySelectorAll('a, button')].find(one => one.textContent === {text:?})")
}

/// Activates the link or button with this text by keyboard, and waits until the page contains
/// `expected`.
pub(crate) async fn activate(browser: &mut Browser, text: &str, expected: &str) {
    let find = find_control(text);
    browser.wait_until(&format!("{find} !== undefined")).await;
    browser.evaluate(&format!("{find}.focus()")).await;
    browser.follow().await;
    wait_for_text(browser, expected).await;
}

/// Sends the form with this button in the background, which is what another tab would send.
pub(crate) async fn send_from_another_tab(browser: &mut Browser, button: &str) {
    let code = format!(
        "(button => fetch(button.form.action, {{ method: 'POST', \
         body: new URLSearchParams(new FormData(button.form, button)) }}).then(() => true))({})",
        find_control(button)
    );
    browser.evaluate(&code).await;
}

pub(crate) async fn wait_for_text(browser: &mut Browser, text: &str) {
    browser
        .wait_until(&format!(
            "document.readyState === 'complete' && document.body.innerText.includes({text:?})"
        ))
        .await;
}

/// Types into the field with this name.
pub(crate) async fn fill(browser: &mut Browser, name: &str, text: &str) {
    browser.evaluate(&format!("document.getElementsByName({name:?})[0].focus()")).await;
    type_text(browser, text).await;
}

/// Types a text into the focused field.
pub(crate) async fn type_text(browser: &mut Browser, text: &str) {
    for character in text.chars() {
        browser.press(&character.to_string()).await;
    }
}

/// The width of a phone. There, the browser runs no scripts.
pub(crate) const PHONE: u64 = 390;

/// Takes a picture, and checks the width of the page. With scripts, it also runs axe.
pub(crate) async fn inspect(browser: &mut Browser, name: &str, width: u64) {
    browser.picture(&format!("{name}-{width}")).await;
    if width != PHONE {
        let axe = browser.axe().await;
        assert_eq!((&axe["violations"], &axe["incomplete"]), (&json!([]), &json!([])), "{name}");
    }
    let page_width = browser.evaluate("document.documentElement.scrollWidth").await;
    assert!(page_width.as_u64() <= Some(width), "{name}: {page_width}");
}
