//! Reverse proxies in Docker's own network, set up as in the guides: for the web UI, and for
//! discovery.

use super::{
    GUIDE, HOME, Host, SERVICES_GUIDE, TOKEN, block, env_with_password, recommended, span,
};
use crate::support::program::BINARY;
use dynflare_testkit::requirements::{downloaded, installed};
use std::path::Path;

const WEB_UI_GUIDE: &str = include_str!("../../../../docs/guide/status-page.md");

/// The hostname of the web UI, and the address of the Docker host, in the guide.
const NAME: &str = "dynflare.example.org";
const EXAMPLE_ADDRESS: &str = "192.168.1.10";

/// The address from which [`Host::request`] connects.
const VISITOR: &str = "192.168.77.1";

const PROXIES: &str = "services:
  traefik:
    image: proxy
    command: [/traefik, --entrypoints.web.address=:443, --providers.file.directory=/conf/traefik]
    ports: [\"443:443\"]
    volumes: [\"./conf:/conf:ro\", \"TRAEFIK:/traefik:ro\"]
  nginx:
    image: proxy
    command: [/nginx, -e, stderr, -c, /conf/nginx.conf]
    ports: [\"80:80\"]
    volumes: [\"./conf:/conf:ro\", \"/usr/sbin/nginx:/nginx:ro\"]
";

/// Sends the same headers as a proxy host of Nginx Proxy Manager.
const NGINX: &str = "daemon off; master_process off; user root root; pid /nginx.pid; events {}
http {
    access_log off;
    server {
        listen 80;
        location / {
            proxy_http_version 1.1;
            proxy_set_header Host $host;
            proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
            proxy_set_header X-Forwarded-Proto $scheme;
            proxy_set_header X-Forwarded-Scheme $scheme;
            proxy_set_header X-Real-IP $remote_addr;
            proxy_pass http://192.168.1.10:9153;
        }
    }
}
";

/// Starts Dynflare as in the guide, with these lines in `.env`.
fn start_dynflare(host: &Host, lines: &str) {
    host.docker.write(".env", &format!("{}{lines}", env_with_password(GUIDE)));
    host.up(&recommended().replace("    environment:\n", "    env_file: .env\n    environment:\n"));
    host.wait_for_log("web UI at");
}

fn start_proxies(host: &Host, traefik: &Path) {
    let docker = &host.docker;
    docker.copy_libraries(Path::new("/usr/sbin/nginx"), "proxy");
    docker.write("proxy/etc/passwd", "root:x:0:0::/:/bin/sh\n");
    docker.write("proxy/etc/group", "root:x:0:\n");
    docker.succeed("mkdir -p proxy/var/lib/nginx");
    docker.import("proxy", "proxy", "sh");

    let route = block(WEB_UI_GUIDE, "loadBalancer");
    docker.write("proxies/conf/traefik/dynflare.yaml", &route.replace(EXAMPLE_ADDRESS, HOME));
    docker.write("proxies/conf/nginx.conf", &NGINX.replace(EXAMPLE_ADDRESS, HOME));
    docker.write("proxies/compose.yaml", &PROXIES.replace("TRAEFIK", &traefik.to_string_lossy()));
    docker.succeed("cd proxies && docker compose up --detach");
}

#[dynflare_testkit::test(multi_thread)]
async fn a_login_through_traefik_or_nginx_counts_for_the_visitor_and_not_for_the_proxy() {
    let Some(servers) = downloaded("web-servers").filter(|_| installed(&["nginx"])) else { return };
    let Some(host) = Host::with_root_engine() else { return };
    start_dynflare(&host, &block(WEB_UI_GUIDE, "DYNFLARE_LISTEN_PROXIES="));
    start_proxies(&host, &servers.join("bin/traefik"));

    let destination = format!("::{HOME}:");
    // Without a certificate resolver, Traefik signs its own certificate.
    let options = ["--connect-to", &destination, "--insecure"];
    for (earlier_logins, scheme) in ["https", "http"].into_iter().enumerate() {
        let url = format!("{scheme}://{NAME}/login");
        let has_started = async || host.request(&url, &options).contains("Dynflare");
        dynflare_testkit::harness::wait_until("the proxy answers", has_started).await;

        let login = [&options[..], &["--data", "password=correct-horse"]].concat();
        let page = host.request(&url, &login);
        assert!(page.contains("name=\"form_token\""), "{page}");

        let log = host.wait_for_log("page: login from");
        let logins = log.matches(&format!("page: login from {VISITOR}\n")).count();
        assert_eq!(logins, earlier_logins + 1, "{log}");
    }
}

/// An app whose middleware has a secret, and Dynflare with the guide's URL.
const NEIGHBOURS: &str = r#"
  app:
    image: busybox
    labels:
      traefik.http.routers.app.rule: Host("app.example.org")
      traefik.http.routers.app.entrypoints: traefik
      traefik.http.routers.app.middlewares: key
      traefik.http.middlewares.key.headers.customrequestheaders.X-Key: s3cret
      traefik.http.services.app.loadbalancer.server.port: "80"
  dynflare:
    image: dynflare
    container_name: dynflare
    network_mode: host
    environment:
      CLOUDFLARE_API_TOKEN: YOUR_TOKEN
      DYNFLARE_DISCOVERY_DOMAINS: example.org
      DYNFLARE_DISCOVERY_TRAEFIK: http://127.0.0.1:8080
"#;

/// The routers that a user of the file provider already has.
const OWN_ROUTERS: &str = r#"    site:
      rule: Host("file.example.org")
      service: noop@internal
"#;

/// Builds Traefik's image. Its container gets Docker's socket and a file for the file provider.
fn prepare_traefik(host: &Host, traefik: &Path) {
    let docker = &host.docker;

    // The official image has the same entry point and port. This one only has the dynamic linker.
    docker.copy_libraries(Path::new(BINARY), "traefik");
    docker.succeed(
        r#"tar -C traefik -c . | docker import --change 'ENTRYPOINT ["/traefik"]' \
        --change 'EXPOSE 80' - traefik"#,
    );

    docker.write("routers.yml", &(block(SERVICES_GUIDE, "entryPoints:") + OWN_ROUTERS));
    let mounts = format!(
        "'{}:/traefik:ro', './routers.yml:/routers.yml:ro', \
         '/var/run/docker.sock:/var/run/docker.sock:ro'",
        traefik.display()
    );
    docker
        .write("compose.override.yaml", &format!("services:\n  traefik:\n    volumes: [{mounts}]"));
}

/// Starts a recipe with the user's own provider, and an app with this name in its label.
fn start_traefik(host: &Host, recipe: &str, provider: &str, app: &str) {
    let default_port = span(SERVICES_GUIDE, "--entrypoints.http.");
    let command = format!("    command:\n      - {provider}\n      - {default_port}\n");
    let neighbours =
        NEIGHBOURS.replace("YOUR_TOKEN", TOKEN).replace("app.example", &format!("{app}.example"));
    host.up(&(recipe.replace("    command:\n", &command) + &neighbours));
}

/// The recipe with the guide's changes for the host's network.
fn in_host_network(recipe: &str) -> String {
    let address = span(SERVICES_GUIDE, "127.0.0.1:8080");
    let label = span(SERVICES_GUIDE, "traefik.http.services.");
    recipe
        .replace("address=:8080", &format!("address={address}"))
        .replace("    labels:\n", &format!("    network_mode: host\n    labels:\n      {label}\n"))
}

/// Sends a request to Traefik's API from the app's container.
fn ask_as_neighbour(host: &Host, path: &str) -> String {
    let request = format!("printf 'GET {path} HTTP/1.0\\r\\n\\r\\n'; sleep 1");
    host.docker
        .shell(&format!("({request}) | docker compose exec -T app busybox nc traefik 8080"))
        .1
}

#[dynflare_testkit::test(multi_thread)]
async fn traefik_shows_its_routers_to_dynflare_and_publishes_nothing_else() {
    let Some(servers) = downloaded("web-servers") else { return };
    let Some(host) = Host::with_root_engine() else { return };
    prepare_traefik(&host, &servers.join("bin/traefik"));
    let recipe = block(SERVICES_GUIDE, "traefik.enable");

    // With the Docker provider, a neighbour sees no middleware.
    start_traefik(&host, &recipe, "--providers.docker=true", "app");
    host.wait_for_record("app", "11.22.33.44");
    let routers = ask_as_neighbour(&host, "/api/http/routers");
    assert!(routers.contains("app.example.org") && !routers.contains("s3cret"), "{routers}");

    for path in ["/api/http/middlewares", "/api/rawdata", "/api/version/../rawdata", "/dashboard/"]
    {
        let response = ask_as_neighbour(&host, path);
        assert!(response.contains(" 404 ") && !response.contains("s3cret"), "{path}: {response}");
    }

    // In the host's network, other machines still reach port 80, but not the API.
    start_traefik(&host, &in_host_network(&recipe), "--providers.docker=true", "host");
    host.wait_for_record("host", "11.22.33.44");
    let website = host.request(&format!("http://{HOME}/"), &[]);
    assert!(website.contains("404 page not found"), "{website}");
    let api = host.request(&format!("http://{HOME}:8080/api/version"), &[]);
    assert!(api.contains("Failed to connect"), "{api}");

    // With the file provider, no container gets a router or a record.
    start_traefik(&host, &recipe, "--providers.file.filename=/routers.yml", "private");
    host.wait_for_record("file", "11.22.33.44");
    let routers = ask_as_neighbour(&host, "/api/http/routers");
    assert!(routers.contains("site@file") && !routers.contains("@docker"), "{routers}");
    assert_eq!(host.cloudflare.contents("example.org", "private.example.org", "A"), [""; 0]);
}
