//! Spells header names in HTTP/1.1 requests as a standard prints them.
//!
//! Header names are case-insensitive (RFC 9110 §5.1), and the HTTP library sends them in lower
//! case. But some routers compare them literally. This writer replaces the names in the requests
//! that the library writes.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};
use tokio::io::AsyncWrite;

/// The names in their usual spelling.
pub type HeaderSpelling = &'static [&'static str];

/// The writing half of a connection, which replaces the names of headers.
#[derive(Debug)]
pub(crate) struct SpellingWriter<T> {
    pub(crate) stream: T,
    pub(crate) names: HeaderSpelling,
}

/// Replaces the names in the head of a request. The length stays the same.
fn spell(bytes: &[u8], names: HeaderSpelling) -> Vec<u8> {
    let mut spelled = bytes.to_vec();
    let mut start = 0;
    for line in bytes.split_inclusive(|byte| *byte == b'\n') {
        if start == 0 && !line.ends_with(b" HTTP/1.1\r\n") || line == b"\r\n" {
            // This is not the head, or it ends here.
            break;
        }
        let length = line.iter().position(|byte| *byte == b':').unwrap_or(0);
        let name = names.iter().find(|name| name.as_bytes().eq_ignore_ascii_case(&line[..length]));
        if let Some(name) = name {
            spelled[start..start + length].copy_from_slice(name.as_bytes());
        }
        start += line.len();
    }
    spelled
}

impl<T: AsyncWrite + Unpin> AsyncWrite for SpellingWriter<T> {
    /// The library writes the whole head at once, because the stream does not support several
    /// buffers.
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let spelled = spell(bytes, self.names);
        Pin::new(&mut self.stream).poll_write(context, &spelled)
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn replaces_names_only_in_the_head_of_a_request() {
        let names: HeaderSpelling = &["SOAPAction", "Host"];
        let spelled = |text: &str| String::from_utf8(spell(text.as_bytes(), names)).expect("text");
        assert_eq!(
            spelled(
                "POST /host: HTTP/1.1\r\n\
                 host: soapaction\r\n\
                 x: y\r\n\
                 soapaction: \"a:b\"\r\n\
                 \r\n\
                 host: x\r\n"
            ),
            "POST /host: HTTP/1.1\r\n\
             Host: soapaction\r\n\
             x: y\r\n\
             SOAPAction: \"a:b\"\r\n\
             \r\n\
             host: x\r\n"
        );
        assert_eq!(spelled("host: a body\r\nhost: x\r\n"), "host: a body\r\nhost: x\r\n");
        assert_eq!(spelled(""), "");
    }
}
