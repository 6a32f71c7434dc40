//! The provider type `http`, which sends requests defined by the user, over real sockets.

use crate::support::custom_provider::run_with_config;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::http_server::{TestHttpServer, handler, reply};
use hyper::Request;
use hyper::body::Bytes;
use std::sync::{Arc, Mutex};

const SECRET: &str = "s3cr3t/token";

/// The server's value and the requests that it received.
#[derive(Default)]
struct State {
    value: String,
    asked: Vec<String>,
    /// The response to write requests.
    answer: Option<(u16, String)>,
}

/// Starts a server that stores a value and returns it as JSON.
async fn server() -> (TestHttpServer, Arc<Mutex<State>>) {
    let state = Arc::new(Mutex::new(State::default()));
    let shared = Arc::clone(&state);
    let server = TestHttpServer::http(handler(move |request: Request<Bytes>| {
        let state = Arc::clone(&shared);
        async move {
            let mut state = state.lock().expect("the mutex is not poisoned");
            let body = String::from_utf8_lossy(request.body()).into_owned();
            let header = |name: &str| {
                request
                    .headers()
                    .get(name)
                    .and_then(|value| value.to_str().ok())
                    .unwrap_or_default()
                    .to_owned()
            };
            let line = format!(
                "{} {} {} {} {body}",
                request.method(),
                request.uri(),
                header("authorization"),
                header("content-type")
            );
            state.asked.push(line);
            if request.uri().path() == "/show" {
                return match state.value.as_str() {
                    "" => reply(404, ""),
                    value => reply(200, serde_json::json!({ "a": [{ "ip": value }] }).to_string()),
                };
            }
            if let Some((status, text)) = &state.answer {
                return reply(*status, text.clone());
            }
            let found = ["203.0.113.7", "203.0.113.8"]
                .into_iter()
                .find(|ip| body.contains(ip) || request.uri().to_string().contains(ip));
            found.unwrap_or_default().clone_into(&mut state.value);
            reply(200, "OK: done")
        }
    }))
    .await;
    (server, state)
}

fn config(base: &str, more: &str) -> String {
    format!(
        "records = [\"mine:example.org:A:home?ttl=120\"]\n\
         [providers.mine]\n\
         type = \"http\"\n\
         method = \"PUT\"\n\
         url = \"{base}/set/{{zone}}/{{host}}?t={{secret:token}}\"\n\
         headers = {{ Authorization = \"Bearer {{secret:token}}\" }}\n\
         body = \
         '{{\"name\":\"{{name}}\",\"type\":\"{{type}}\",\"value\":\"{{ip}}\",\"ttl\":{{ttl}},\
         \"k\":\"{{secret:quoted}}\"}}'\n\
         contains = \"OK\"\n\
         {more}\n\
         [providers.mine.secrets]\n\
         token = \"{SECRET}\"\n\
         quoted = 'a\"b\\c'\n"
    )
}

const EXPECTED: &str = "PUT /set/example.org/home?t=s3cr3t%2Ftoken Bearer s3cr3t/token \
                        application/json \
                        {\"name\":\"home.example.org\",\"type\":\"A\",\"value\":\"203.0.113.7\",\
                        \"ttl\":120,\"k\":\"a\\\"b\\\\c\"}";

#[dynflare_testkit::test]
async fn reads_a_readable_value_first_and_writes_it_only_once() {
    let (server, state) = server().await;
    let folder = Folder::new();
    let base = server.base();
    let read = format!("read = {{ url = \"{base}/show?n={{name}}\", pointer = \"/a/0/ip\" }}");
    for _ in 0..2 {
        let (exit, text) = run_with_config(&folder, "update", &config(base, &read)).await;
        assert_eq!(exit, 0, "{text}");
    }
    let state = state.lock().expect("the mutex is not poisoned");
    assert_eq!(state.value, "203.0.113.7");
    let writes: Vec<&String> = state.asked.iter().filter(|line| line.starts_with("PUT")).collect();
    assert_eq!(writes, [EXPECTED]);
    assert!(state.asked[0].starts_with("GET /show?n=home.example.org "), "{:?}", state.asked);
}

#[dynflare_testkit::test]
async fn remembers_the_written_value_if_it_cannot_be_read() {
    let (server, state) = server().await;
    let folder = Folder::new();
    for _ in 0..2 {
        let (exit, text) = run_with_config(&folder, "update", &config(server.base(), "")).await;
        assert_eq!(exit, 0, "{text}");
    }
    let asked = &state.lock().expect("the mutex is not poisoned").asked;
    let expected = EXPECTED.replace(":120,", ":60,");
    assert!(*asked == [EXPECTED] || *asked == [expected], "{asked:?}");
}

#[dynflare_testkit::test]
async fn masks_secrets_that_an_error_response_repeats() {
    let (server, state) = server().await;
    let base = server.base();
    let read = format!("read = {{ url = \"{base}/show\", pointer = \"/a/0/ip\" }}");
    for (status, reply, expected) in [
        (
            403,
            format!("no: {SECRET} s3cr3t%2Ftoken"),
            "`mine` rejected the credentials, or they lack a permission",
        ),
        (422, SECRET.to_owned(), "`mine` rejected the request as invalid"),
        (200, format!("badauth {SECRET}"), ""),
        (500, SECRET.to_owned(), ""),
    ] {
        state.lock().expect("the mutex is not poisoned").answer = Some((status, reply));
        let folder = Folder::new();
        // The last run repeats a saved reply.
        for more in [read.as_str(), "", ""] {
            let (exit, text) = run_with_config(&folder, "update", &config(base, more)).await;
            assert_ne!(exit, 0, "{text}");
            assert!(text.contains(expected), "{status}: {text}");
            assert!(!text.contains("s3cr3t"), "{status}: {text}");
        }
    }
}

#[dynflare_testkit::test]
async fn the_hint_after_a_refusal_has_no_empty_list_of_credentials() {
    let (server, state) = server().await;
    state.lock().expect("the mutex is not poisoned").answer = Some((403, "no".to_owned()));

    let (_, text) = run_with_config(&Folder::new(), "update", &config(server.base(), "")).await;
    assert!(text.contains("check the credentials") && !text.contains("credentials: "), "{text}");
}

#[dynflare_testkit::test]
async fn masks_credentials_written_directly_into_a_url_or_header() {
    let (server, state) = server().await;
    let folder = Folder::new();
    let base = server.base();
    let reply =
        "no such key: /set?host=home&key=s3cr3t%2Ftoken, s3cr3t/token, s3cr3t-word, s3cr3t-header";
    state.lock().expect("the mutex is not poisoned").answer = Some((422, reply.to_owned()));
    let read = format!(
        "read = {{ url = \"{base}/get?s3cr3t-word\", headers = {{ X-Key = \"s3cr3t-header\" }} }}"
    );
    let config = format!(
        "records = [\"mine:example.org:A:home\"]\n[providers.mine]\ntype = \"http\"\n\
         url = \"{base}/set?host={{host}}&ip={{ip}}&key=s3cr3t%2Ftoken\"\n{read}\n"
    );
    let (exit, text) = run_with_config(&folder, "update", &config).await;
    assert_ne!(exit, 0, "{text}");
    assert!(text.contains("no such key: /set?host=home&key=***, ***, ***, ***"), "{text}");
}

#[dynflare_testkit::test]
async fn repeats_a_request_after_a_short_retry_after() {
    let is_busy = std::sync::atomic::AtomicBool::new(true);
    let server = TestHttpServer::http(handler(move |_| {
        let mut response = reply(
            if is_busy.swap(false, std::sync::atomic::Ordering::SeqCst) { 429 } else { 200 },
            "",
        );
        response.headers_mut().insert("retry-after", 0.into());
        std::future::ready(response)
    }))
    .await;
    let config = format!(
        "records = [\"mine:example.org:A:home\"]\n\
         [providers.mine]\n\
         type = \"http\"\n\
         method = \"PUT\"\n\
         url = \"{}/{{name}}/{{ip}}\"\n",
        server.base()
    );
    let (code, output) = run_with_config(&Folder::new(), "update", &config).await;
    assert_eq!(code, 0, "{output}");
}
