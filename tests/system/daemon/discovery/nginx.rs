//! The sites of Debian's real nginx.

use crate::support::discovery::{lab, names, single_run};
use crate::support::nginx_folder::{NGINX, NginxFolder};
use dynflare_testkit::requirements::installed;

#[dynflare_testkit::test]
async fn the_records_are_those_of_the_sites_that_nginx_serves() {
    if !installed(&[NGINX]) {
        return;
    }
    let (lab, nginx) = (lab().await, NginxFolder::new());
    nginx.enable(
        "several",
        "server_name A.example.org\n'b.example.org'; server_name \"c.example.org\";",
    );
    nginx.enable("wildcards", "server_name *.d.example.org .e.example.org app.*;");
    nginx.enable("others", "server_name \"\" ~^regex\\.example\\.org$ $hostname example.com;");
    nginx.enable(
        "syntax",
        "# server_name comment.example.org;\nif ($uri = \"}\") { return 301 /${uri}#a; }",
    );
    let _server = nginx.start().await;

    single_run(&lab, "home", &nginx.setting(), &["update"]).await.exits(0);
    let labels: Vec<String> =
        names(&lab).iter().map(|name| name.replace(".example.org", "")).collect();
    assert_eq!(labels, ["*.d", "*.e", "a", "app", "b", "c", "e"]);

    assert!(names(&lab).iter().all(|name| nginx.serves(&name.replace('*', "x"))));
    assert!(!nginx.serves("d.example.org") && !nginx.serves("comment.example.org"));
}
