//! Uses the forms of the web UI over HTTP, as a browser would.

use crate::support::web_page::{Button, Page};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// A client that keeps its cookie and follows redirects.
#[derive(Clone, Default)]
pub(crate) struct Visitor {
    /// Address and port.
    pub(crate) address: String,
    pub(crate) cookie: String,
}

#[derive(Debug)]
pub(crate) struct Response {
    pub(crate) status: u16,
    pub(crate) head: String,
    pub(crate) body: String,
}

impl Response {
    pub(crate) fn header(&self, name: &str) -> Option<&str> {
        let lines = self.head.lines().filter_map(|line| line.split_once(": "));
        lines.filter(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value).next()
    }

    /// The name and the value of the new cookie whose name begins with this.
    pub(crate) fn cookie(&self, name: &str) -> &str {
        let mut cookies =
            self.head.lines().filter_map(|line| line.split_once(": ")?.1.split(';').next());
        cookies.find(|cookie| cookie.starts_with(name)).expect(&self.head)
    }

    /// Checks that the page contains these texts.
    #[track_caller]
    pub(crate) fn shows(&self, texts: &[&str]) {
        for text in texts {
            assert!(
                self.body.contains(text),
                "{text:?} in {}",
                self.body.rsplit("</style>").next().unwrap_or_default()
            );
        }
    }

    /// The ticked checkbox that stands for the secret of this field, as a browser sends it.
    #[track_caller]
    pub(crate) fn kept_secret(&self, field: &str) -> String {
        self.shows(&[&format!("name=\"kept.{field}\" value=\"true\" checked")]);
        format!("kept.{field}=true")
    }

    pub(crate) fn form_token(&self) -> &str {
        let value = self.body.split("name=\"form_token\" value=\"").nth(1).expect("a form");
        value.split('"').next().unwrap_or_default()
    }
}

impl Visitor {
    /// Sends a request without following redirects. `headers` may replace the `Host`.
    pub(crate) async fn send(
        &self,
        method: &str,
        path: &str,
        headers: &str,
        body: &str,
    ) -> Response {
        let host = if headers.contains("Host: ") {
            String::new()
        } else {
            format!("Host: {}\r\n", self.address)
        };
        let request = format!(
            "{method} {path} HTTP/1.1\r\n\
             {host}{headers}Cookie: {}\r\n\
             Content-Length: {}\r\n\
             \r\n\
             {body}",
            self.cookie,
            body.len()
        );
        let mut stream = TcpStream::connect(&self.address).await.expect("the server listens");
        stream.write_all(request.as_bytes()).await.expect("the server reads");
        let mut text = String::new();
        stream.read_to_string(&mut text).await.expect("text");
        let (head, body) = text.split_once("\r\n\r\n").expect("a complete response");
        assert!(!text.contains("cfut_"), "no token is ever sent to the browser: {text}");
        let status =
            head.split(' ').nth(1).and_then(|status| status.parse().ok()).expect("a status");
        Response { status, head: head.to_owned(), body: body.to_owned() }
    }

    /// Keeps the cookie of a response, and follows its redirects, which must be relative.
    pub(crate) async fn follow(&mut self, mut response: Response) -> Response {
        if let Some(cookie) = response.header("set-cookie") {
            cookie.split(';').next().unwrap_or_default().clone_into(&mut self.cookie);
        }
        while let Some(path) = response.header("location") {
            assert!(!path.starts_with('/'), "{path}");
            response =
                self.send("GET", &format!("/{}", path.trim_start_matches("./")), "", "").await;
        }
        response
    }

    pub(crate) async fn get(&mut self, path: &str) -> Response {
        self.follow(self.send("GET", path, "", "").await).await
    }

    /// Presses the first of these buttons, with the answers that its form shows.
    pub(crate) async fn press(
        &mut self,
        page: &Response,
        is_wanted: impl Fn(&Button) -> bool,
    ) -> Response {
        for form in Page::parse(&page.body).forms {
            if let Some(button) = form.buttons.iter().find(|button| is_wanted(button)) {
                let path = format!("/{}", form.action.trim_start_matches("./"));
                return self
                    .follow(self.send("POST", &path, "", &form.body_with(button)).await)
                    .await;
            }
        }
        panic!("no such button: {page:?}");
    }

    /// Submits the form of a page, and returns the next one.
    pub(crate) async fn submit(&mut self, form: &Response, path: &str, answers: &str) -> Response {
        let body = format!("form_token={}&{answers}", form.form_token());
        self.follow(self.send("POST", path, "", &body).await).await
    }
}
