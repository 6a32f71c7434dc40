//! One entry of `--debug`, from the start of its request to the end.

use crate::debug_log::filter::BodyKind;
use crate::debug_log::{DebugFilter, DebugWriter, IS_VERBOSE, NEW_HOSTNAMES, WRITER, dns_request};
use crate::{BaseUrl, NetError, Network};
use dynflare_core::fault::Fault;
use hyper::header::{CONTENT_TYPE, HeaderName, HeaderValue};
use hyper::{HeaderMap, Method};
use std::fmt::Display;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

/// After this many milliseconds, a request is no routine. Its caller may give up before it fails.
const SLOW_MILLISECONDS: u128 = 1000;

/// The entry of a running request. It is written when it is dropped, so that it also appears if the
/// caller stops waiting, as the detection does once a majority agrees. Without `--debug`, it is
/// empty, and its methods do nothing.
#[must_use]
pub struct DebugEntry(Option<Box<OpenEntry>>);

struct OpenEntry {
    writer: DebugWriter,
    filter: Arc<DebugFilter>,
    start: Instant,
    /// When the reply was complete. Filtering a large one takes noticeable time.
    end: Option<Instant>,
    /// The method and the server, such as `GET api.ipify.org`.
    request: String,
    outcome: String,
    is_routine: bool,
    /// The lines with headers and bodies. Only requests to providers have them.
    details: Option<Vec<String>>,
}

impl DebugEntry {
    /// Starts the entry of a request that only shows its method and its server.
    pub fn for_server(method: impl Display, server: impl Display) -> Self {
        Self::start(None, |filter| format!("{method} {}", filter.host(&server.to_string())))
    }

    /// The same for a program or a Unix socket. A program's arguments can contain secrets, so they
    /// are left out.
    pub fn for_path(method: &str, path: impl Display) -> Self {
        Self::start(None, |filter| format!("{method} {}", filter.path(&path.to_string())))
    }

    /// Starts the entry of an encoded DNS query or update.
    pub fn for_dns(request: &[u8], server: impl Display) -> Self {
        Self::start(None, |filter| {
            let request = dns_request::describe(request).unwrap_or_else(|| "request".to_owned());
            format!("DNS {request} at {}", filter.host(&server.to_string()))
        })
    }

    /// Starts the entry of an HTTP request. It has details if the network has a filter for them.
    pub(crate) fn for_http(
        network: &Network,
        base: &BaseUrl,
        method: &Method,
        path: &str,
        headers: &[(HeaderName, HeaderValue)],
        body: &[u8],
    ) -> Self {
        let account_filter = network.debug_filter.as_ref();
        let mut entry = Self::start(account_filter, |filter| {
            let mut line = format!("{method} {}", filter.host(&base.authority()));
            if account_filter.is_some() {
                line += &filter.path_and_query(&format!("{}{path}", base.prefix()));
            }
            line
        });

        if let Some(open) = &mut entry.0
            && account_filter.is_some()
        {
            open.details = Some(Vec::new());
            let headers = headers.iter().map(|(name, value)| (name, value));
            open.add_details(BodyKind::Request, headers, body);
        }
        entry
    }

    fn start(
        filter: Option<&Arc<DebugFilter>>,
        describe: impl FnOnce(&DebugFilter) -> String,
    ) -> Self {
        let Some(writer) = WRITER.lock().clone() else { return Self(None) };
        let mut filter = filter.cloned().unwrap_or_default();
        if let Some(names) = Some(NEW_HOSTNAMES.lock()).filter(|names| !names.is_empty()) {
            filter = Arc::new(filter.with_names(names.iter()));
        }

        Self(Some(Box::new(OpenEntry {
            writer,
            request: describe(&filter),
            filter,
            start: Instant::now(),
            end: None,
            outcome: "cancelled".to_owned(),
            is_routine: false,
            details: None,
        })))
    }

    /// The entry of a routine request is only written with `-v`, or if the request is slow.
    pub(crate) fn set_routine(&mut self, is_routine: bool) {
        if let Some(open) = &mut self.0 {
            open.is_routine = is_routine;
        }
    }

    /// Writes the entry. `outcome` returns the status or the error, without data from the reply.
    pub fn finish(mut self, outcome: impl FnOnce() -> String) {
        if let Some(open) = &mut self.0 {
            open.outcome = open.filter.message(&outcome());
        }
    }

    /// Writes the entry with the `status` of the reply, or with the network error.
    pub fn finish_with<T>(self, result: &Result<T, NetError>, status: impl FnOnce(&T) -> String) {
        self.finish(|| result.as_ref().map_or_else(NetError::to_string, status));
    }

    /// Writes the entry with `ok`, or with the fault. The server's reply in it is left out.
    pub fn finish_with_fault(self, fault: Option<&Fault>) {
        self.finish(|| match fault {
            None => "ok".to_owned(),
            Some(Fault { what, status: Some(status), .. }) => format!("{what} ({status})"),
            Some(fault) => fault.what.clone(),
        });
    }

    /// Adds the reply to the entry of an HTTP request.
    pub(crate) fn note_http_reply(&mut self, status: u16, headers: &HeaderMap, body: &[u8]) {
        if let Some(open) = &mut self.0 {
            open.end = Some(Instant::now());
            let kind = if status >= 400 { BodyKind::ErrorReply } else { BodyKind::Reply };
            open.add_details(kind, headers.iter(), body);
        }
    }
}

impl OpenEntry {
    fn add_details<'h>(
        &mut self,
        kind: BodyKind,
        headers: impl Iterator<Item = (&'h HeaderName, &'h HeaderValue)>,
        body: &[u8],
    ) {
        let Some(details) = &mut self.details else { return };
        let arrow = if kind == BodyKind::Request { '>' } else { '<' };

        let mut media_type = String::new();
        for (name, value) in headers {
            let value = String::from_utf8_lossy(value.as_bytes());
            if let Some(shown) = self.filter.header(name.as_str(), &value) {
                details.push(format!("{arrow} {name}: {shown}"));
            }
            if name == CONTENT_TYPE {
                media_type = value.into_owned();
            }
        }

        if !body.is_empty() {
            details.push(format!("{arrow} {}", self.filter.body(body, &media_type, kind)));
        } else if kind != BodyKind::Request {
            details.push(format!("{arrow} (empty body)"));
        }
    }
}

impl Drop for OpenEntry {
    fn drop(&mut self) {
        let duration = self.end.unwrap_or_else(Instant::now).duration_since(self.start).as_millis();
        if self.is_routine && duration < SLOW_MILLISECONDS && !IS_VERBOSE.load(Ordering::Relaxed) {
            return;
        }

        let line = format!("{}: {}, {duration} ms", self.request, self.outcome);
        (self.writer)(&line, self.details.as_deref().unwrap_or_default());
    }
}
