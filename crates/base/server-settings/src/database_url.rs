//! The URL of the database, with the options of libpq
//! (<https://www.postgresql.org/docs/current/libpq-connect.html>).
//!
//! Connections to other machines use TLS with a valid certificate, unless the URL contains
//! `sslmode=disable`. If the URL contains several servers, the one that accepts changes is used. An
//! option that is not supported is an error.

use dynflare_net::secret::Secret;
use percent_encoding::percent_decode_str;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;
use tokio_postgres::Config;
use tokio_postgres::config::{Host, LoadBalanceHosts, SslMode, SslNegotiation, TargetSessionAttrs};

/// The default time limit for connecting to a single server.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Options that the URL can replace. With them, a connection to a machine that has disappeared ends
/// soon.
const DEFAULT_OPTIONS: [&str; 3] =
    ["application_name=dynflare", "tcp_user_timeout=5000", "keepalives_idle=10"];

/// The text is not the URL of a PostgreSQL database. Contains the reason, without the URL, because
/// that is a secret.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct InvalidDatabaseUrl(String);

/// The address of the database and the credentials.
pub struct DatabaseUrl {
    /// The options for the client library.
    pub config: Config,
    /// The files for TLS, which that library does not handle.
    pub files: DatabaseTlsFiles,
    /// Distinguishes URLs, and the key for digests of wrong passwords depends on it.
    pub text: Secret,
}

/// The PEM files that a URL names.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct DatabaseTlsFiles {
    /// `sslrootcert`: further certificate authorities.
    pub authorities: Option<PathBuf>,
    /// `sslcert`: the certificate of this client.
    pub certificate: Option<PathBuf>,
    /// `sslkey`: its private key.
    pub key: Option<PathBuf>,
}

impl DatabaseUrl {
    /// Parses a URL such as `postgres://dynflare:PASSWORD@db.example.org/dynflare`.
    pub fn parse(url: &Secret) -> Result<Self, InvalidDatabaseUrl> {
        let invalid = |reason: &str| Err(InvalidDatabaseUrl(reason.to_owned()));
        let text = url.expose().trim();
        if !text.starts_with("postgres://") && !text.starts_with("postgresql://") {
            return invalid("expected a URL that starts with postgres://");
        }
        let (known, files) = with_known_options(text)?;
        let mut config: Config = known.parse().map_err(|error: tokio_postgres::Error| {
            let cause = std::error::Error::source(&error).map(ToString::to_string);
            InvalidDatabaseUrl(format!(
                "invalid URL: {}",
                cause.unwrap_or_else(|| error.to_string())
            ))
        })?;
        if config.get_hosts().is_empty() {
            return invalid("the URL has no host");
        }
        // Otherwise, a part of the password would be sent to the DNS resolver.
        if config
            .get_hosts()
            .iter()
            .any(|host| matches!(host, Host::Tcp(name) if name.contains('@')))
        {
            return invalid("write the character `@` in the password as `%40`");
        }
        if files.certificate.is_some() != files.key.is_some() {
            return invalid("a client certificate needs both `sslcert` and `sslkey`");
        }
        let has_tls_options = files != DatabaseTlsFiles::default()
            || config.get_ssl_negotiation() == SslNegotiation::Direct;
        if config.get_ssl_mode() == SslMode::Prefer {
            let is_local = config.get_hosts().iter().all(is_this_machine)
                && config.get_hostaddrs().iter().all(IpAddr::is_loopback);
            config.ssl_mode(if is_local && !has_tls_options {
                SslMode::Disable
            } else {
                SslMode::Require
            });
        } else if config.get_ssl_mode() == SslMode::Disable && has_tls_options {
            return invalid("remove either `sslmode=disable` or the other options for TLS");
        }
        // After a failover, the previous primary server only allows reading.
        config.target_session_attrs(TargetSessionAttrs::ReadWrite);
        // A server that accepts connections but does not respond must not hide the others.
        config.load_balance_hosts(LoadBalanceHosts::Random);
        if config.get_connect_timeout().is_none() {
            let has_others = config.get_hosts().len() > 1;
            config.connect_timeout(if has_others { CONNECT_TIMEOUT / 2 } else { CONNECT_TIMEOUT });
        }
        Ok(Self { config, files, text: Secret::new(text) })
    }

    /// The password, or an empty text.
    pub fn password(&self) -> &[u8] {
        self.config.get_password().unwrap_or_default()
    }
}

/// Replaces or removes the options of a URL that the client library does not know, and adds the
/// defaults.
fn with_known_options(url: &str) -> Result<(String, DatabaseTlsFiles), InvalidDatabaseUrl> {
    let host = url.find('@').unwrap_or_default();
    let (start, options) =
        url.split_at(url[host..].find('?').map_or(url.len(), |index| host + index));
    let (mut known, mut files) =
        (DEFAULT_OPTIONS.map(str::to_owned).to_vec(), DatabaseTlsFiles::default());
    for option in options.trim_start_matches('?').split('&').filter(|option| !option.is_empty()) {
        let path = |value| Some(PathBuf::from(&*percent_decode_str(value).decode_utf8_lossy()));
        match option.split_once('=').unwrap_or((option, "")) {
            ("sslmode", "verify-full" | "verify-ca") => known.push("sslmode=require".to_owned()),
            ("keepalives_count", count) => known.push(format!("keepalives_retries={count}")),
            // Dynflare already behaves like this. With TLS, the certificate is always verified
            // completely, so its binding to the password is not necessary.
            ("sslmode", "allow")
            | ("sslrootcert", "system")
            | ("sslsni", "1")
            | ("sslcompression", "0")
            | ("ssl_min_protocol_version", "TLSv1" | "TLSv1.1" | "TLSv1.2")
            | ("gssencmode", "disable" | "prefer")
            | ("client_encoding", "UTF8" | "utf8")
            | ("target_session_attrs", "primary")
            | ("channel_binding" | "fallback_application_name", _) => {}
            ("sslrootcert", value) => files.authorities = path(value),
            ("sslcert", value) => files.certificate = path(value),
            ("sslkey", value) => files.key = path(value),
            ("target_session_attrs", "read-only" | "standby" | "prefer-standby") => {
                let reason =
                    "remove `target_session_attrs`: Dynflare needs the server that accepts changes";
                return Err(InvalidDatabaseUrl(reason.to_owned()));
            }
            _ => known.push(option.to_owned()),
        }
    }
    Ok((format!("{start}?{}", known.join("&")), files))
}

fn is_this_machine(host: &Host) -> bool {
    match host {
        Host::Tcp(name) => {
            name == "localhost" || name.parse::<IpAddr>().is_ok_and(|address| address.is_loopback())
        }
        #[cfg(unix)]
        Host::Unix(_) => true,
    }
}

/// Checks a URL without connecting, and returns the password in it.
pub fn password_in(url: &Secret) -> Result<Option<Secret>, InvalidDatabaseUrl> {
    let url = DatabaseUrl::parse(url)?;
    let password = std::str::from_utf8(url.password()).ok().filter(|password| !password.is_empty());
    Ok(password.map(Secret::new))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_machines_need_tls_unless_the_url_disables_it() {
        let mode = |url: &str| {
            let parsed = DatabaseUrl::parse(&Secret::new(format!("postgres://u:p@{url}")));
            parsed.map(|url| url.config.get_ssl_mode()).map_err(|error| error.to_string())
        };
        assert_eq!(mode("db.example.org/d"), Ok(SslMode::Require));
        assert_eq!(mode("db.example.org/d?sslmode=verify-full"), Ok(SslMode::Require));
        assert_eq!(
            mode("db.example.org/d?channel_binding=require&sslmode=verify-ca"),
            Ok(SslMode::Require)
        );
        assert_eq!(mode("db.example.org/d?sslmode=disable"), Ok(SslMode::Disable));
        assert_eq!(mode("localhost/d"), Ok(SslMode::Disable));
        assert_eq!(mode("127.0.0.1:5433/d"), Ok(SslMode::Disable));
        assert_eq!(mode("127.0.0.1/d?sslmode=require"), Ok(SslMode::Require));
        assert_eq!(mode("localhost,db.example.org/d"), Ok(SslMode::Require));
        assert!(mode("db.example.org/d?nonsense=1").is_err_and(|error| error.contains("nonsense")));
    }

    #[test]
    fn a_password_may_contain_options_and_no_part_of_it_becomes_a_host() {
        let parse = |text: &str| DatabaseUrl::parse(&Secret::new(text));
        let url =
            parse("postgres://u:p?sslmode=verify-full&x@db.example.org/d").expect("a valid URL");
        assert_eq!(url.password(), b"p?sslmode=verify-full&x");
        let error = parse("postgres://u:p@ssword@db.example.org/d")
            .map(drop)
            .expect_err("an ambiguous URL");
        assert_eq!(error.to_string(), "write the character `@` in the password as `%40`");
    }

    fn with_options(options: &str) -> Result<DatabaseUrl, String> {
        DatabaseUrl::parse(&Secret::new(format!("postgres://u:p@localhost/d?{options}")))
            .map_err(|error| error.0)
    }

    #[test]
    fn accepts_the_common_options_of_libpq() {
        for (options, mode) in [
            ("sslmode=allow&gssencmode=disable&target_session_attrs=primary", SslMode::Disable),
            (
                "client_encoding=UTF8&keepalives_count=3&fallback_application_name=x&",
                SslMode::Disable,
            ),
            ("sslmode=verify-full&sslrootcert=system&sslsni=1", SslMode::Require),
            ("sslrootcert=/etc/ca.pem", SslMode::Require),
            ("sslnegotiation=direct", SslMode::Require),
            ("hostaddr=192.0.2.1", SslMode::Require),
        ] {
            assert_eq!(
                with_options(options).map(|url| url.config.get_ssl_mode()),
                Ok(mode),
                "{options}"
            );
        }
        let url =
            with_options("sslrootcert=%2Fca%20one+two.pem&connect_timeout=2&keepalives_idle=7")
                .expect("valid");
        assert_eq!(url.files.authorities, Some("/ca one+two.pem".into()));
        assert_eq!(url.config.get_connect_timeout(), Some(&Duration::from_secs(2)));
        assert_eq!(url.config.get_keepalives_idle(), Duration::from_secs(7));
        assert_eq!(url.config.get_tcp_user_timeout(), Some(&Duration::from_secs(5)));
    }

    #[test]
    fn an_option_that_would_have_no_effect_is_an_error() {
        for (options, named) in [
            ("gssencmode=require", "`gssencmode`"),
            ("sslcrl=/etc/crl.pem", "`sslcrl`"),
            ("target_session_attrs=read-only", "`target_session_attrs`"),
            ("sslcert=/etc/client.pem", "`sslkey`"),
            ("sslmode=disable&sslrootcert=/etc/ca.pem", "`sslmode=disable`"),
        ] {
            let error = with_options(options).map(drop).expect_err(options);
            assert!(error.contains(named), "{options}: {error}");
        }
    }
}
