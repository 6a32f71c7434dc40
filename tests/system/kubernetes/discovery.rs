//! Names that the objects of a real API server request.

use crate::kubernetes::replica::{Replica, prepare_namespace};
use crate::support::lab::{Lab, TOKEN};
use crate::support::program::dynflare;
use dynflare_testkit::api_server::TestCluster;
use dynflare_testkit::cloudflare::FakeZone;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::wait_for;
use rustix::process::Signal;
use std::fs;
use std::time::Duration;
use tokio::time::sleep;

/// The permissions to read the objects, as in the manifests for users.
const DISCOVERY_MANIFEST: &str = include_str!("../../../etc/kubernetes/base/discovery.yaml");

/// The kinds of routes, each with a version that its clusters have. Older ones only have this one
/// of `TLSRoute`.
const ROUTE_KINDS: [(&str, &str); 3] =
    [("GRPCRoute", "v1"), ("HTTPRoute", "v1"), ("TLSRoute", "v1alpha3")];

/// Installs a kind of the Gateway API, without a schema. `more` is added to its specification.
fn install_kind(cluster: &TestCluster, (kind, versions): (&str, &[&str]), more: &str) {
    let singular = kind.to_lowercase();
    let version = |version: &&str| {
        let is_stored = *version == versions[0];
        format!(
            "    - name: {version}
      served: true
      storage: {is_stored}
      schema:
        openAPIV3Schema:
          type: object
          x-kubernetes-preserve-unknown-fields: true
"
        )
    };
    let text: Vec<String> = versions.iter().map(version).collect();
    let text = text.concat();
    let manifest = format!(
        "apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: {singular}s.gateway.networking.k8s.io
  annotations: {{ api-approved.kubernetes.io: \"unapproved, for tests\" }}
spec:
  group: gateway.networking.k8s.io
  names: {{ kind: {kind}, plural: {singular}s, singular: {singular} }}
  scope: Namespaced
{more}  versions:
{text}"
    );
    cluster.kubectl(&["apply", "--filename", "-"], &manifest);
    let name = format!("crd/{singular}s.gateway.networking.k8s.io");
    cluster.kubectl(&["wait", "--for=condition=Established", &name], "");
}

/// Creates a route for `NAME.example.org`.
fn create_route(cluster: &TestCluster, (kind, version): (&str, &str), name: &str) {
    let route = format!(
        "apiVersion: gateway.networking.k8s.io/{version}
kind: {kind}
metadata: {{ name: {name} }}
spec: {{ hostnames: [{name}.example.org] }}
"
    );
    cluster.kubectl(&["apply", "--filename", "-"], &route);
}

const OBJECTS: &str = r"
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: blog
  annotations: { external-dns.alpha.kubernetes.io/ttl: 5m }
spec:
  rules: [{ host: blog.example.org }, { host: blog.example.net }]
---
apiVersion: v1
kind: Service
metadata:
  name: mail
  annotations: { external-dns.alpha.kubernetes.io/hostname: mail.example.org }
spec:
  type: LoadBalancer
  ports: [{ port: 25 }]
---
apiVersion: v1
kind: Service
metadata:
  name: internal
  annotations: { external-dns.alpha.kubernetes.io/hostname: internal.example.org }
spec:
  ports: [{ port: 80 }]
";

/// Routes without hosts, with the status that a controller gives them.
const GATEWAYS: &str = r#"
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: { name: public }
spec:
  listeners: [{ name: shop, port: 443, protocol: HTTPS, hostname: shop.example.org }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: tunnel
  annotations: { external-dns.kubernetes.io/target: tunnel.example.net }
spec:
  listeners: [{ name: photos, port: 443, protocol: HTTPS, hostname: photos.example.org }]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: { name: both }
spec:
  parentRefs: [{ name: public }, { name: tunnel }]
status:
  parents:
    - { parentRef: { name: public }, conditions: [{ type: Accepted, status: "True" }] }
    - { parentRef: { name: tunnel }, conditions: [{ type: Accepted, status: "True" }] }
"#;

/// Applies the manifests as the guide describes it, with all optional lines.
fn apply_generated_manifests(cluster: &TestCluster) {
    let folder = Folder::new();
    let directory = folder.path().join("dynflare-kubernetes");
    dynflare(["generate", "kubernetes", "--output"]).arg(&directory).run_blocking().exits(0);
    let file = directory.join("kustomization.yaml");
    let text = fs::read_to_string(&file).expect("the file exists");
    let text = text.replace("\n#  - ", "\n  - ").replace("\n#patches:", "\npatches:");
    fs::write(&file, text).expect("the file can be written");
    cluster.kubectl(&["apply", "--kustomize", &directory.display().to_string()], "");
}

/// Waits until exactly these names have an address.
async fn published(lab: &Lab, names: &[&str]) {
    let published = async || {
        let mut names: Vec<String> =
            lab.cloudflare.records("example.org").into_iter().map(|record| record.name).collect();
        names.sort();
        names
    };
    let expected: Vec<String> = names.iter().map(|name| format!("{name}.example.org")).collect();
    wait_for(published, |names| *names == expected).await;
}

/// A lab whose daemons observe the cluster.
async fn world() -> Lab {
    let lab = Lab::new().await;
    lab.cloudflare.add_zone(FakeZone::new("example.org"));
    let settings = lab.config("confirm = false\nrouter_events = \"off\"\nsentinel = \"off\"");
    let discovery = "[discovery]\nkubernetes = true\ndomains = [\"example.org\"]\ngrace = \"2s\"\n";
    lab.folder.file("dynflare.toml", &format!("{settings}\n{discovery}"));
    lab
}

#[dynflare_testkit::test]
async fn objects_get_records_and_lose_them_only_if_they_are_deleted() {
    let Some(mut cluster) = TestCluster::start() else { return };
    prepare_namespace(&cluster, "dynflare");
    cluster.kubectl(&["apply", "--filename", "-"], DISCOVERY_MANIFEST);
    for ((kind, version), name) in ROUTE_KINDS.into_iter().zip(["rpc", "shop", "tls"]) {
        install_kind(&cluster, (kind, &[version]), "");
        create_route(&cluster, (kind, version), name);
    }
    cluster.kubectl(&["apply", "--filename", "-"], OBJECTS);
    let lab = world().await;
    let daemon = Replica::start(&lab, &cluster, ("dynflare", "pod-1"), TOKEN);
    published(&lab, &["blog", "mail", "rpc", "shop", "tls"]).await;
    let blog = lab
        .cloudflare
        .records("example.org")
        .into_iter()
        .find(|record| record.name.starts_with("blog"));
    assert_eq!(blog.expect("a record").ttl, 300);

    let hostname = "external-dns.alpha.kubernetes.io/hostname=smtp.example.org";
    cluster.kubectl(&["annotate", "--overwrite", "service/mail", hostname], "");
    published(&lab, &["blog", "rpc", "shop", "smtp", "tls"]).await;

    // The daemon misses a change, and the server no longer has it.
    daemon.signal(Signal::STOP);
    cluster.kubectl(&["delete", "ingress/blog"], "");
    cluster.restart_without_history();
    daemon.signal(Signal::CONT);
    published(&lab, &["rpc", "shop", "smtp", "tls"]).await;

    // The next pod only knows from the lease that a record was created for the deleted object.
    daemon.signal(Signal::KILL);
    cluster.kubectl(&["delete", "service/mail"], "");
    let mut daemon = Replica::start(&lab, &cluster, ("dynflare", "pod-2"), TOKEN);
    published(&lab, &["rpc", "shop", "tls"]).await;

    cluster.kill();
    daemon.says("so their records are not deleted").await;
    // Longer than the grace period.
    sleep(Duration::from_secs(4)).await;
    published(&lab, &["rpc", "shop", "tls"]).await;
}

#[dynflare_testkit::test]
async fn routes_follow_their_gateways_although_another_kind_cannot_be_read() {
    let Some(cluster) = TestCluster::shared() else { return };
    apply_generated_manifests(&cluster);
    // The server cannot convert the stored objects, because nothing listens at this address.
    let conversion = "  conversion:
    strategy: Webhook
    webhook:
      conversionReviewVersions: [v1]
      clientConfig: { url: \"https://127.0.0.1:1/\" }
";
    install_kind(&cluster, ("TLSRoute", &["v1alpha3", "v1"]), conversion);
    create_route(&cluster, ("TLSRoute", "v1alpha3"), "tls");
    cluster.kubectl(&["apply", "--filename", "-"], OBJECTS);
    for kind in ["Gateway", "HTTPRoute"] {
        install_kind(&cluster, (kind, &["v1"]), "");
    }
    cluster.kubectl(&["apply", "--filename", "-"], GATEWAYS);
    create_route(&cluster, ("HTTPRoute", "v1"), "unattached");
    let lab = world().await;
    let mut daemon = Replica::start(&lab, &cluster, ("dynflare", "pod-1"), TOKEN);
    daemon.says("cannot read tlsroutes").await;
    published(&lab, &["blog", "mail", "shop"]).await;
    cluster.kubectl(&["annotate", "gateway/tunnel", "external-dns.kubernetes.io/target-"], "");
    published(&lab, &["blog", "mail", "photos", "shop"]).await;
}
