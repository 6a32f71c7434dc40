//! The form that adds notification targets.

use crate::support::configured_user::{ConfiguredUser, ntfy};
use crate::support::web_ui::{log_in, start_with_password};
use crate::tasks::whole_name::question_id;
use std::os::unix::fs::symlink;
use std::sync::atomic::Ordering;

#[dynflare_testkit::test]
async fn the_form_takes_the_urls_of_notify_add_and_can_select_the_problems() {
    let home = ConfiguredUser::new().await;
    let (_daemon, mut visitor) = start_with_password(&home).await;
    let form = log_in(&mut visitor).await;
    let mut submit = async |answers: &str| visitor.submit(&form, "/notifications", answers).await;

    // The server refuses its first message.
    let (server, messages) = ntfy().await;
    messages.store(1, Ordering::Relaxed);
    let base = server.base();
    let url = format!("{}/alerts?disabletls=yes", base.replace("http:", "ntfy:"));

    for (answers, error) in [
        ("notify=url&url=".to_owned(), "URL is empty"),
        (format!("notify=url&url={url}%26on=changed&only_problems=on"), "or with the checkbox"),
        (format!("notify=ntfy&ntfy.topic={url}&ntfy.token=tk_1"), "leave the other fields empty"),
    ] {
        submit(&answers).await.shows(&[error]);
    }

    let page = submit(&format!("notify=ntfy&ntfy.topic={url}")).await;
    page.shows(&["Added the notification target ntfy"]);
    assert!(!home.read("dynflare.toml").contains("\non = "));

    let urls = format!("generic%2B{base}/hook?@key=value+{base}/api/push/token");
    let page = submit(&format!("notify=url&url={urls}&only_problems=on")).await;
    page.shows(&["webhook and kuma", "not only after problems"]);

    let config = home.read("dynflare.toml");
    let events = r#"on = ["failing", "recovered", "refused", "config"]"#;
    assert_eq!(config.matches(events).count(), 1, "{config}");
    assert!(messages.load(Ordering::Relaxed) >= 4, "each target gets a test message");
    page.shows(&["Gets all events", "Only gets failed updates, recoveries, refused updates and"]);
    assert!(!page.body.contains("the topic …"), "the end of a short topic stays secret");

    let long_topic = url.replace("alerts", "office-7f3a9c");
    let page = submit(&format!("notify=url&url={long_topic}&label=B%C3%BCro")).await;
    page.shows(&["Added the notification target büro", "Sends to the topic …3a9c at"]);
    assert!(!page.body.contains("office"), "{page:?}");
}

#[dynflare_testkit::test]
async fn removing_a_target_deletes_its_secret_unless_that_is_made_by_hand_or_still_used() {
    let home = ConfiguredUser::new().await;
    let targets = [
        ("plain", "notify-plain-topic", false),
        ("own", "my-topic", true),
        ("shared", "notify-shared-topic", true),
        ("copied", "notify-copied-topic", true),
        ("linked", "notify-linked-topic", true),
    ];
    for (target, file, _) in targets {
        home.lab.folder.file(file, "secret-topic");
        home.append(&format!("[notify.{target}]\ntype = 'ntfy'\ntopic = 'file:{file}'"));
    }
    let shared = home.path("notify-shared-topic");
    home.append(&format!("[notify.ntfy]\ntopic = 'cmd:cat {}'", shared.display()));
    home.lab.folder.file("second-job.toml", "[notify.ntfy]\ntopic = 'file:notify-copied-topic'");
    symlink("notify-linked-topic", home.path("link")).expect("a writable folder");

    let (_daemon, mut visitor) = start_with_password(&home).await;
    let form = log_in(&mut visitor).await;
    for (target, file, stays) in targets {
        let question = visitor.submit(&form, "/notifications", &format!("remove={target}")).await;
        let result = visitor.submit(&form, "/confirm", &question_id(&question)).await;

        result.shows(&[file, if stays { "is no longer used" } else { "was deleted" }]);
        assert_eq!(home.path(file).exists(), stays, "{file}");
    }
}
