//! A pod whose node has a search domain with a wildcard record reaches the user's own web server
//! instead of the provider.

use crate::support::lab::Lab;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use dynflare_testkit::requirements::{installed, privileged};
use dynflare_testkit::tls::{CertificateAuthority, CertificateValidity};

const CURE: &str = "hint: if there is a wildcard record below the node's search domain \
                    example.org, this pod connects to the wrong server; to prevent that, set the \
                    option `ndots: \"1\"` in its `dnsConfig`; otherwise, ";

/// Runs a command with the files `hosts` and `resolv.conf` of the folder `$0`.
const WITH_FILES: &str = "mount --bind \"$0/hosts\" /etc/hosts && \
                          mount --bind \"$0/resolv.conf\" /etc/resolv.conf && exec \"$@\"";

#[dynflare_testkit::test]
async fn a_wrong_certificate_names_the_search_domain_until_ndots_is_lowered() {
    if !privileged() || !installed(&["unshare"]) {
        return;
    }
    let lab = Lab::new().await;
    let authority = CertificateAuthority::new();
    let certificate = authority.issue(&["home.example.org"], CertificateValidity::Current);
    let home = TestHttpServer::https(&certificate, handler(|_| async { reply(404, "") })).await;
    lab.folder.file("hosts", "127.0.0.1 api.example.com\n");
    let api = format!("https://api.example.com:{}", home.address().port());
    let folder = lab.folder.path().display().to_string();

    let trusted = format!("ca_file = \"{}\"", authority.file().display());
    for (settings, ndots, is_named) in [(&*trusted, 5, true), ("", 5, true), (&*trusted, 1, false)]
    {
        let resolver = format!(
            "search dns.svc.cluster.local svc.cluster.local cluster.local example.org\n\
             nameserver 127.0.0.1\noptions ndots:{ndots}\n"
        );
        lab.folder.file("resolv.conf", &resolver);
        let config = lab.config_at(&format!("records = [\"home.example.org\"]\n{settings}"), &api);

        let update = lab.command(&config, &["update"]).env("PATH", "/usr/bin:/bin");
        let ran =
            update.behind(["unshare", "--mount", "sh", "-c", WITH_FILES, &folder]).run().await;

        assert!(ran.stderr.contains("the certificate of api.example.com"), "{ran:?}");
        assert_eq!(ran.stderr.contains(CURE), is_named, "{ran:?}");
    }
}
