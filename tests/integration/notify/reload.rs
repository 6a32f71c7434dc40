//! Configuration reloads while a notification waits for its next attempt.

use crate::support::notifications::{
    WithValue, changed, ended, failing, network, of, secret, target,
};
use dynflare_core::fault::FaultClass;
use dynflare_messages::clean::Cleaner;
use dynflare_notify::{DeliveryCounts, Notifier};
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::mpsc;

/// A server that fails for its first request, and the paths of all requests.
async fn broken_at_first() -> (TestHttpServer, mpsc::UnboundedReceiver<String>) {
    let (sender, receiver) = mpsc::unbounded_channel();
    let first = AtomicBool::new(true);
    let server =
        TestHttpServer::http(handler(move |request: hyper::Request<hyper::body::Bytes>| {
            let _ = sender.send(request.uri().path().to_owned());
            let status = if first.swap(false, Ordering::SeqCst) { 503 } else { 200 };
            async move { reply(status, "") }
        }));
    (server.await, receiver)
}

#[dynflare_testkit::test]
async fn an_unchanged_target_still_receives_its_pending_notification() {
    let (server, mut asked) = broken_at_first().await;
    let targets =
        target(of("webhook").with_value("webhook_url", secret(format!("{}/news", server.base()))));
    let (mut notifier, mut outcomes) = Notifier::start(&targets, &network(), Cleaner::default());
    notifier.notify(&[changed()]);
    assert_eq!(asked.recv().await.expect("a request"), "/news");
    notifier.reconfigure(&targets, &network(), Cleaner::default());
    ended(&mut outcomes).await.expect("delivered at the second attempt");
    assert_eq!(asked.recv().await.expect("a request"), "/news");
    assert_eq!(notifier.delivery_counts(), DeliveryCounts { delivered: 1, failed: 0 });
}

#[dynflare_testkit::test]
async fn a_changed_target_uses_its_new_url_and_the_old_one_is_not_tried_again() {
    let (server, mut asked) = broken_at_first().await;
    let at = |path: &str| {
        target(of("webhook").with_value("webhook_url", secret(format!("{}{path}", server.base()))))
    };
    let (mut notifier, mut outcomes) = Notifier::start(&at("/old"), &network(), Cleaner::default());
    notifier.notify(&[changed()]);
    assert_eq!(asked.recv().await.expect("a request"), "/old");
    notifier.reconfigure(&at("/new"), &network(), Cleaner::default());
    let fault = ended(&mut outcomes).await.expect_err("the server failed");
    assert_eq!(fault.class, FaultClass::Unavailable);
    notifier.notify(&[failing()]);
    ended(&mut outcomes).await.expect("delivered");
    assert_eq!(asked.recv().await.expect("a request"), "/new");
    assert_eq!(notifier.delivery_counts(), DeliveryCounts { delivered: 1, failed: 1 });
}
