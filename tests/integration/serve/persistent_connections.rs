//! Persistent connections: several requests on one connection, forms, and time limits.

use crate::support::echo_server::{body, exchange};
use dynflare_net::http_server::listen::{HttpServer, HttpServerLimits};
use dynflare_net::http_server::{EventualResponse, HttpHandler, IncomingRequest, ServerResponse};
use dynflare_testkit::port;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::time::timeout;

/// Repeats the body of each request. Answers requests to `/late` only after a signal.
#[derive(Default)]
struct Parrot {
    go: Notify,
    heard: Notify,
}

impl HttpHandler for Parrot {
    fn answer<'a>(&'a self, asked: &'a IncomingRequest<'a>) -> EventualResponse<'a> {
        let text = String::from_utf8_lossy(asked.body).into_owned();
        match asked.path {
            "/late" => EventualResponse::Later(Box::pin(async move {
                self.heard.notify_one();
                self.go.notified().await;
                ServerResponse::text(200, "late")
            })),
            _ => ServerResponse::text(200, text).into(),
        }
    }

    fn max_form_size(&self, path: &str) -> Option<usize> {
        (path == "/form").then_some(16)
    }
}

async fn serve(limits: HttpServerLimits) -> (HttpServer, Arc<Parrot>) {
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.expect("loopback has free ports");
    let parrot = Arc::new(Parrot::default());
    (HttpServer::start(listener, None, limits, parrot.clone()).expect("the server starts"), parrot)
}

const GET: &str = "GET / HTTP/1.1\r\nHost: h\r\n\r\n";

#[dynflare_testkit::test]
async fn a_connection_accepts_a_limited_number_of_requests() {
    let (server, _) =
        serve(HttpServerLimits { requests: 5, ..HttpServerLimits::for_public_listener() }).await;
    let answers = exchange(server.address(), GET.repeat(9).as_bytes()).await;
    assert_eq!(answers.matches("HTTP/1.1 200").count(), 5, "{answers}");
    assert_eq!(answers.matches("connection: close").count(), 1, "{answers}");
}

#[dynflare_testkit::test(start_paused)]
async fn closes_an_idle_connection() {
    let (server, _) = serve(HttpServerLimits {
        step_timeout: Duration::from_millis(100),
        ..HttpServerLimits::for_public_listener()
    })
    .await;
    // The server closes the connection, because the client does not ask for it.
    let answers = exchange(server.address(), GET.repeat(3).as_bytes()).await;
    assert_eq!(answers.matches("HTTP/1.1 200").count(), 3, "{answers}");
    assert!(!answers.contains("connection: close"), "{answers}");
}

#[dynflare_testkit::test]
async fn closes_connections_after_one_request_while_slots_are_scarce() {
    let (server, _) =
        serve(HttpServerLimits { connections: 2, ..HttpServerLimits::for_public_listener() }).await;
    let _quiet = TcpStream::connect(server.address()).await.expect("the server listens");
    let answers = exchange(server.address(), GET.repeat(3).as_bytes()).await;
    assert_eq!(answers.matches("HTTP/1.1 200").count(), 1, "{answers}");
    assert!(answers.contains("connection: close"), "{answers}");
}

#[dynflare_testkit::test]
async fn limits_the_number_of_connections_per_address() {
    let (server, _) =
        serve(HttpServerLimits { per_address: 1, ..HttpServerLimits::for_public_listener() }).await;
    let mut first = TcpStream::connect(server.address()).await.expect("the server listens");
    first.write_all(GET.as_bytes()).await.expect("the connection is open");
    let mut beginning = [0; 15];
    first.read_exact(&mut beginning).await.expect("an answer");
    assert_eq!(&beginning, b"HTTP/1.1 200 OK");
    let refused = exchange(server.address(), GET.as_bytes()).await;
    assert!(
        refused.starts_with("HTTP/1.1 503 ") && refused.contains("retry-after: 5\r\n"),
        "{refused}"
    );
}

#[dynflare_testkit::test(start_paused)]
async fn incomplete_forms_do_not_block_other_clients() {
    let (server, _) =
        serve(HttpServerLimits { connections: 4, ..HttpServerLimits::for_public_listener() }).await;
    let mut incomplete = Vec::new();
    for _ in 0..4 {
        let mut stream = TcpStream::connect(server.address()).await.expect("the server listens");
        stream
            .write_all(
                b"POST /form HTTP/1.1\r\n\
                  Host: h\r\n\
                  Expect: 100-continue\r\n\
                  Content-Length: 9\r\n\
                  \r\n",
            )
            .await
            .expect("the connection is open");
        // The server waits for the form.
        let mut beginning = [0; 12];
        stream.read_exact(&mut beginning).await.expect("an answer");
        assert_eq!(&beginning, b"HTTP/1.1 100");
        incomplete.push(stream);
    }
    // Long before the time limit for a form.
    let answer =
        tokio::time::timeout(Duration::from_secs(4), exchange(server.address(), GET.as_bytes()));
    assert!(answer.await.expect("another client is served at once").starts_with("HTTP/1.1 200"));
}

#[dynflare_testkit::test]
async fn reads_forms_only_at_their_paths_and_up_to_their_maximum_size() {
    let (server, _) = serve(HttpServerLimits::for_public_listener()).await;
    let to = server.address();
    let post = |path: &str, form: &str| {
        let length = form.len();
        format!(
            "POST {path} HTTP/1.1\r\n\
             Host: h\r\n\
             Connection: close\r\n\
             Content-Length: {length}\r\n\
             \r\n\
             {form}"
        )
    };
    let taken = exchange(to, post("/form", "a=b&c=d").as_bytes()).await;
    assert_eq!((body(&taken), taken.starts_with("HTTP/1.1 200")), ("a=b&c=d", true), "{taken}");
    let refused = exchange(to, post("/", "a=b").as_bytes()).await;
    assert!(refused.starts_with("HTTP/1.1 405"), "{refused}");
    let large = exchange(to, post("/form", &"x".repeat(17)).as_bytes()).await;
    assert!(large.starts_with("HTTP/1.1 413"), "{large}");
    let chunked = "POST /form HTTP/1.1\r\n\
                   Host: h\r\n\
                   Connection: close\r\n\
                   Transfer-Encoding: chunked\r\n\
                   \r\n\
                   9\r\n\
                   123456789\r\n\
                   9\r\n\
                   123456789\r\n\
                   0\r\n\
                   \r\n";
    let large = exchange(to, chunked.as_bytes()).await;
    assert!(large.starts_with("HTTP/1.1 413"), "{large}");
    let put = exchange(to, b"PUT /form HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n").await;
    assert!(put.starts_with("HTTP/1.1 405") && put.contains("allow: GET, POST"), "{put}");
}

#[dynflare_testkit::test(start_paused)]
async fn answers_an_incomplete_form_after_a_timeout() {
    let (server, _) = serve(HttpServerLimits {
        step_timeout: Duration::from_millis(100),
        ..HttpServerLimits::for_public_listener()
    })
    .await;
    let slow = "POST /form HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\na=b";
    // The limit for the complete response is 20 s.
    let answer =
        timeout(Duration::from_secs(15), exchange(server.address(), slow.as_bytes())).await;
    let answer = answer.expect("the limit for each step applies");
    assert!(answer.starts_with("HTTP/1.1 408"), "{answer}");
}

#[dynflare_testkit::test]
async fn answers_503_if_a_response_takes_too_long() {
    let (server, _) = serve(HttpServerLimits {
        response_timeout: Duration::from_millis(100),
        ..HttpServerLimits::for_public_listener()
    })
    .await;
    let late =
        exchange(server.address(), b"GET /late HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n")
            .await;
    assert!(late.starts_with("HTTP/1.1 503"), "{late}");
}

#[dynflare_testkit::test]
async fn a_stopping_server_finishes_open_requests_and_accepts_no_new_ones() {
    let (server, parrot) = serve(HttpServerLimits::for_public_listener()).await;
    let to = server.address();
    let asked =
        tokio::spawn(async move { exchange(to, b"GET /late HTTP/1.1\r\nHost: h\r\n\r\n").await });
    let mut quiet = TcpStream::connect(to).await.expect("the server listens");
    parrot.heard.notified().await;
    let finished = tokio::spawn(server.finish(Duration::from_secs(60)));
    let mut nothing = Vec::new();
    let ended = quiet.read_to_end(&mut nothing).await;
    assert!(
        matches!(ended, Ok(0) | Err(_)),
        "a connection without a request is closed: {nothing:?}"
    );
    port::wait_until_closed(to).await;
    parrot.go.notify_one();
    let answer = asked.await.expect("the client ends");
    assert_eq!(body(&answer), "late");
    finished.await.expect("the server ends");
}
