//! The labels of containers, and the annotations of Kubernetes objects: `dynflare.name` with
//! options, or those of external-dns
//! (<https://kubernetes-sigs.github.io/external-dns/latest/docs/annotations/annotations/>).

use crate::discovery::{App, AppObstacle};
use dynflare_net::text::quantity::parse_duration;
use dynflare_net::text::suggest;
use std::collections::BTreeMap;

/// The maximum length of a label or value in messages. Valid ones are shorter.
const MAX_LENGTH: usize = 300;

/// The prefix of Dynflare's own labels.
const OWN: &str = "dynflare.";

/// The record options that have a label.
const OPTIONS: [&str; 5] = ["confirm", "enforce", "proxied", "source", "ttl"];

/// The prefixes of the annotations of external-dns: the default since its version 0.22, which has
/// priority, and the one before.
const EXTERNAL_DNS: [&str; 2] =
    ["external-dns.kubernetes.io/", "external-dns.alpha.kubernetes.io/"];

/// The controllers for which an annotation of external-dns counts.
const CONTROLLERS: [&str; 2] = ["dns-controller", "dynflare"];

/// Whether a label is one of Dynflare or of external-dns.
pub fn is_relevant(key: &str) -> bool {
    key.starts_with(OWN) || EXTERNAL_DNS.iter().any(|prefix| key.starts_with(prefix))
}

/// Reads the labels of an app. `None` if it requests no name and has no invalid label.
pub fn read<'l>(title: &str, labels: impl IntoIterator<Item = (&'l str, &'l str)>) -> Option<App> {
    let mut app = read_labels(title, labels, &mut Vec::new());

    // Dynflare cannot tell which site of a reverse proxy leads to this container.
    if app.names.is_empty() && !app.options.is_empty() {
        let options = suggest::quoted_list(app.options.keys().map(String::as_str));
        app.problems.push(format!(
            "its options ({options}) have no effect without a hostname in the label `{OWN}name`"
        ));
    }
    Some(app).filter(has_content)
}

/// Reads the annotations of a Kubernetes object that also has hosts of its own, such as an Ingress.
/// The hosts are an app of their own, because they may also be outside of the allowed domains.
pub fn read_object<'l>(
    title: &str,
    labels: impl IntoIterator<Item = (&'l str, &'l str)>,
    mut hosts: Vec<String>,
) -> Vec<App> {
    let app = read_labels(title, labels, &mut hosts);
    let of_hosts = App { names: hosts, is_explicit: false, problems: Vec::new(), ..app.clone() };
    [app, of_hosts].into_iter().filter(has_content).collect()
}

fn has_content(app: &App) -> bool {
    !app.names.is_empty() || !app.problems.is_empty()
}

/// Reads the names and options. Clears `hosts` if an annotation says that they do not count.
fn read_labels<'l>(
    title: &str,
    labels: impl IntoIterator<Item = (&'l str, &'l str)>,
    hosts: &mut Vec<String>,
) -> App {
    let labels: BTreeMap<&str, &str> =
        labels.into_iter().map(|(key, value)| (key, value.trim())).collect();
    let mut app = App { title: title.to_owned(), is_explicit: true, ..App::default() };
    read_external_dns(&labels, hosts, &mut app);
    for (key, value) in &labels {
        let Some(option) = key.strip_prefix(OWN) else { continue };
        if option == "name" {
            app.names = split_names(value);
            if app.names.is_empty() {
                app.problems.push(format!("the label `{key}` is empty"));
            }
        } else if OPTIONS.contains(&option) {
            app.options.insert(option.to_owned(), shorten(value));
        } else {
            let hint = match suggest::nearest(option, OPTIONS.into_iter().chain(["name"])) {
                Some(word) => format!("did you mean `{OWN}{word}`?"),
                None => "the labels are `dynflare.name`, `dynflare.proxied`, `dynflare.source`, \
                         `dynflare.ttl`, `dynflare.enforce` and `dynflare.confirm`"
                    .to_owned(),
            };
            app.problems.push(format!("unknown label `{}`; {hint}", shorten(key)));
        }
    }
    app
}

fn read_external_dns(labels: &BTreeMap<&str, &str>, hosts: &mut Vec<String>, app: &mut App) {
    let value = |key: &str| {
        EXTERNAL_DNS
            .iter()
            .find_map(|prefix| labels.get(format!("{prefix}{key}").as_str()).copied())
    };
    if value("controller").is_some_and(|controller| !CONTROLLERS.contains(&controller)) {
        hosts.clear();
        return;
    }
    let mut names = value("hostname").map_or_default(split_names);
    match value("ingress-hostname-source").or_else(|| value("gateway-hostname-source")) {
        Some("annotation-only") => hosts.clear(),
        Some("defined-hosts-only") => names.clear(),
        _ => {}
    }
    // With an empty target, a route does not use that of its Gateway.
    let target = value("target").filter(|target| !target.is_empty());
    app.obstacle = target.map(|target| AppObstacle::Target(shorten(target)));
    app.names = names;
    if let Some(ttl) = value("ttl") {
        let seconds =
            parse_duration(ttl).map_or_else(|| shorten(ttl), |ttl| ttl.as_secs().to_string());
        app.options.insert("ttl".to_owned(), seconds);
    }
    if let Some(proxied) = value("cloudflare-proxied") {
        app.options.insert("proxied".to_owned(), shorten(proxied));
    }
}

fn split_names(text: &str) -> Vec<String> {
    text.split([',', ' ', '\n'])
        .map(str::trim)
        .filter(|name| !name.is_empty())
        .map(shorten)
        .collect()
}

/// No valid label has a backquote, which would end the quotation in a message.
fn shorten(text: &str) -> String {
    text.chars().take(MAX_LENGTH).collect::<String>().replace('`', "'")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn app(labels: &[(&str, &str)]) -> App {
        read("container web", labels.iter().copied()).expect("an app")
    }

    fn option<'s>(app: &'s App, key: &str) -> Option<&'s str> {
        app.options.get(key).map(String::as_str)
    }

    #[test]
    fn reads_names_and_options() {
        let labels =
            [("dynflare.name", "home.example.org, www.example.org"), ("dynflare.proxied", "true")];
        let app = app(&labels);
        assert_eq!(app.names, ["home.example.org", "www.example.org"]);
        assert_eq!((option(&app, "proxied"), option(&app, "ttl")), (Some("true"), None));
        assert_eq!(app.problems, [""; 0]);
    }

    #[test]
    fn reads_the_label_confirm() {
        let app = app(&[("dynflare.name", "home.example.org"), ("dynflare.confirm", "false")]);
        assert_eq!(option(&app, "confirm"), Some("false"));
    }

    #[test]
    fn reads_the_annotations_of_external_dns() {
        let hostname = ("external-dns.alpha.kubernetes.io/hostname", "a.example.org,b.example.org");
        let annotated = app(&[
            hostname,
            ("external-dns.alpha.kubernetes.io/ttl", "1m30s"),
            ("external-dns.alpha.kubernetes.io/cloudflare-proxied", "false"),
        ]);
        assert_eq!(annotated.names, ["a.example.org", "b.example.org"]);
        assert_eq!(
            (option(&annotated, "ttl"), option(&annotated, "proxied")),
            (Some("90"), Some("false"))
        );
        let plain = app(&[hostname, ("external-dns.alpha.kubernetes.io/ttl", "300")]);
        assert_eq!(option(&plain, "ttl"), Some("300"));
        let controller = |name| {
            let labels = [hostname, ("external-dns.alpha.kubernetes.io/controller", name)];
            read("", labels).is_some()
        };
        assert_eq!(["dns-controller", "dynflare", "other"].map(controller), [true, true, false]);
        let elsewhere = app(&[hostname, ("external-dns.alpha.kubernetes.io/target", "192.0.2.1")]);
        assert_eq!(elsewhere.obstacle, Some(AppObstacle::Target("192.0.2.1".to_owned())));
    }

    #[test]
    fn annotations_with_both_prefixes_apply_to_the_hosts_of_an_object() {
        check_annotations("external-dns.kubernetes.io/");
        check_annotations("external-dns.alpha.kubernetes.io/");
        let both = app(&[
            ("external-dns.alpha.kubernetes.io/hostname", "old.example.org"),
            ("external-dns.alpha.kubernetes.io/ttl", "300"),
            ("external-dns.kubernetes.io/hostname", "new.example.org"),
        ]);
        assert_eq!(
            (both.names.join(" "), option(&both, "ttl")),
            ("new.example.org".to_owned(), Some("300"))
        );
    }

    fn check_annotations(prefix: &str) {
        let read = |annotations: &[(&str, &str)]| {
            let keys = annotations.iter().map(|(key, value)| (format!("{prefix}{key}"), *value));
            let annotations: Vec<(String, &str)> = keys.collect();
            let pairs = annotations.iter().map(|(key, value)| (key.as_str(), *value));
            read_object("Ingress web/blog", pairs, vec!["host.example.org".to_owned()])
        };
        let names = |apps: &[App]| -> Vec<String> {
            apps.iter().flat_map(|app| app.names.clone()).collect()
        };
        let hostname = ("hostname", "a.example.org");
        let both = read(&[hostname, ("ttl", "5m")]);
        assert_eq!(names(&both), ["a.example.org", "host.example.org"]);
        assert!(both.iter().all(|app| option(app, "ttl") == Some("300")), "{both:?}");
        assert_eq!([both[0].is_explicit, both[1].is_explicit], [true, false]);
        assert_eq!(
            names(&read(&[hostname, ("ingress-hostname-source", "annotation-only")])),
            ["a.example.org"]
        );
        let defined = [hostname, ("gateway-hostname-source", "defined-hosts-only")];
        assert_eq!(names(&read(&defined)), ["host.example.org"]);
        assert_eq!(read(&[hostname, ("controller", "other")]), []);
        let elsewhere = read(&[("target", "tunnel.example.net")]);
        assert_eq!(
            elsewhere[0].obstacle,
            Some(AppObstacle::Target("tunnel.example.net".to_owned()))
        );
        assert_eq!(read(&[("target", "")])[0].obstacle, None);
    }

    #[test]
    fn own_labels_have_priority() {
        let app = app(&[
            ("external-dns.alpha.kubernetes.io/hostname", "a.example.org"),
            ("external-dns.alpha.kubernetes.io/ttl", "300"),
            ("dynflare.name", "b.example.org"),
            ("dynflare.ttl", "60"),
        ]);
        assert_eq!(
            (app.names.as_slice(), option(&app, "ttl")),
            (&["b.example.org".to_owned()][..], Some("60"))
        );
    }

    #[test]
    fn reports_unknown_labels_and_ignores_those_of_others() {
        let problem = |key| app(&[(key, "x")]).problems.join("; ");
        assert_eq!(
            problem("dynflare.names"),
            "unknown label `dynflare.names`; did you mean `dynflare.name`?"
        );
        assert!(
            problem("dynflare.port").contains("the labels are"),
            "{}",
            problem("dynflare.port")
        );
        assert_eq!(app(&[("dynflare.name", " ")]).problems, ["the label `dynflare.name` is empty"]);
        assert_eq!(
            read("", [("com.docker.compose.project", "web"), ("traefik.enable", "true")]),
            None
        );
    }
}
