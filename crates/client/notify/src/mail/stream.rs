//! The connection for the SMTP library, and the exchange before STARTTLS (RFC 3207).

use crate::failure::connection_closed;
use dynflare_core::fault::{Fault, FaultClass};
use dynflare_net::{ByteStream, Endpoint};
use lettre::transport::smtp::client::AsyncTokioStream;
use parking_lot::Mutex;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::{
    AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, BufReader, ReadBuf,
};

/// The maximum size of a reply in bytes: several lines of 512 bytes (RFC 5321 §4.5.3.1.5).
const MAX_REPLY_SIZE: u64 = 16 * 1024;

/// A connection to a mail server.
#[derive(derive_more::Debug)]
#[debug("SmtpStream")]
pub(super) struct SmtpStream {
    /// Data that is read before the data of the server.
    pending: &'static [u8],
    stream: Mutex<Box<dyn ByteStream>>,
}

impl SmtpStream {
    /// Wraps a new connection, before the server has sent its greeting.
    pub(super) fn new(stream: Box<dyn ByteStream>) -> Self {
        Self { pending: b"", stream: Mutex::new(stream) }
    }

    /// A connection whose greeting was read before TLS was set up. The library expects a greeting,
    /// so it gets a replacement.
    pub(super) fn after_starttls(stream: Box<dyn ByteStream>) -> Self {
        Self { pending: b"220 secured\r\n", ..Self::new(stream) }
    }

    fn stream(self: Pin<&mut Self>) -> Pin<&mut Box<dyn ByteStream>> {
        Pin::new(self.get_mut().stream.get_mut())
    }
}

impl AsyncRead for SmtpStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if self.pending.is_empty() {
            return self.stream().poll_read(cx, buffer);
        }
        let (available, remaining) =
            self.pending.split_at(self.pending.len().min(buffer.remaining()));
        buffer.put_slice(available);
        self.pending = remaining;
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for SmtpStream {
    fn poll_write(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        self.stream().poll_write(cx, bytes)
    }

    fn poll_flush(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream().poll_flush(cx)
    }

    fn poll_shutdown(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        self.stream().poll_shutdown(cx)
    }
}

impl AsyncTokioStream for SmtpStream {
    fn peer_addr(&self) -> io::Result<SocketAddr> {
        Err(io::ErrorKind::Unsupported.into())
    }
}

/// Reads the greeting and requests TLS. Data before the TLS handshake is an error, because an
/// attacker may have inserted it (RFC 3207 §6).
pub(super) async fn request_starttls(
    tcp: Box<dyn ByteStream>,
    name: &str,
    server: &Endpoint,
) -> Result<Box<dyn ByteStream>, Fault> {
    let connection_error = |_| connection_closed(server);
    let mut tcp = BufReader::new(tcp);
    expect_reply(&mut tcp, 220, "does not respond like a mail server", server).await?;
    tcp.write_all(format!("EHLO {name}\r\n").as_bytes()).await.map_err(connection_error)?;
    let extensions = expect_reply(&mut tcp, 250, "does not support EHLO", server).await?;
    if !extensions.iter().any(|extension| extension.eq_ignore_ascii_case("STARTTLS")) {
        let fault = Fault::invalid(format!("{server} does not offer STARTTLS"));
        return Err(fault.with_hint(
            "set `security = \"tls\"` for port 465, or `security = \"none\"` to send without \
             encryption; in a URL, write `smtp://` with the port 465, or `mailto://` with \
             `mode=insecure`",
        ));
    }
    tcp.write_all(b"STARTTLS\r\n").await.map_err(connection_error)?;
    expect_reply(&mut tcp, 220, "rejected STARTTLS", server).await?;
    if !tcp.buffer().is_empty() {
        let message = format!(
            "{server} sent data before TLS was set up; the connection may have been manipulated"
        );
        return Err(Fault::unexpected(message));
    }
    Ok(tcp.into_inner())
}

/// Reads a reply, and returns its lines if it has the expected code.
async fn expect_reply(
    tcp: &mut BufReader<Box<dyn ByteStream>>,
    expected: u16,
    problem: &str,
    server: &Endpoint,
) -> Result<Vec<String>, Fault> {
    let (code, lines) = read_reply(tcp).await.map_err(|_| connection_closed(server))?;
    if code == expected {
        return Ok(lines);
    }
    let class =
        if (400..500).contains(&code) { FaultClass::Unavailable } else { FaultClass::Unexpected };
    Err(Fault::new(class, format!("{server} {problem}")).with_status(format!("SMTP {code}")))
}

/// Reads a reply (RFC 5321 §4.2): its code, or 0 if there is none, and the text of its lines.
async fn read_reply(reader: &mut BufReader<Box<dyn ByteStream>>) -> io::Result<(u16, Vec<String>)> {
    let mut reader = reader.take(MAX_REPLY_SIZE);
    let mut lines = Vec::new();
    loop {
        let mut line = String::new();
        if reader.read_line(&mut line).await? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let line = line.trim_end();
        let (code, rest) = line.split_at_checked(3).unwrap_or_default();
        lines.push(rest.get(1..).unwrap_or_default().to_owned());
        if !rest.starts_with('-') {
            return Ok((code.parse().unwrap_or(0), lines));
        }
    }
}
