//! What a source, a provider or a notification target uses outside of this process.
//!
//! Each of them declares its resources. A single run cannot use a file, a socket or a program that
//! is not declared.

use crate::connection::proxy::Proxy;
use std::path::PathBuf;

/// Something outside of this process.
#[derive(Debug, PartialEq, Eq)]
pub enum Resource {
    /// A file or a directory that is read after the configuration was loaded.
    File(PathBuf),
    /// A Unix socket.
    Socket(PathBuf),
    /// A program, without its arguments, which may contain a password.
    Program(String),
    /// A local port on which it listens.
    Port(u16),
    /// The name or the address of a server, or a description if only a run can find it.
    Host(String),
}

impl Resource {
    /// A server.
    pub fn host(host: &str) -> Self {
        Self::Host(host.to_owned())
    }

    /// The server of a proxy.
    pub fn proxy(proxy: &Proxy) -> Self {
        Self::host(proxy.host())
    }

    /// The program of a command line.
    pub fn program(argv: &[String]) -> Self {
        Self::Program(argv.first().cloned().unwrap_or_default())
    }
}
