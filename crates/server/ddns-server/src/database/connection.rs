//! Connects to PostgreSQL, and connects again after a failure.
//!
//! All statements share one connection, which processes them in order. They need no session state,
//! so a connection pooler between the instances and the database is possible.

use crate::database::parameter::SqlParameter;
use crate::database::{Database, schema};
use crate::event::ServerEvent;
use dynflare_net::error::os_error_text;
use dynflare_net::http_server::tls::load_certified_key;
use dynflare_net::{BoxFuture, ByteStream, Network, RequestEffect};
use dynflare_server_settings::database_url::DatabaseTlsFiles;
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::task::JoinSet;
use tokio::time::{Instant, timeout};
use tokio_postgres::tls::{ChannelBinding, MakeTlsConnect, TlsConnect, TlsStream};
use tokio_postgres::{Client, Row, Socket};
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;
use tokio_rustls::rustls::sign::SingleCertAndKey;

/// The time limit for connecting, and for each statement. Routers wait at least 20 seconds for a
/// response.
const TIMEOUT: Duration = Duration::from_secs(5);

/// After a failure, all requests within this time get the same error. Otherwise, they would wait
/// for each other.
const PAUSE: Duration = Duration::from_secs(1);

/// The application protocol, which PostgreSQL requires for `sslnegotiation=direct`.
const ALPN: &[u8] = b"postgresql";

/// Why a statement failed. It is temporary, or an error in the setup that the user can correct at
/// the database.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the database does not work: {0}")]
pub struct DatabaseError(pub(super) String);

impl DatabaseError {
    pub(super) fn new(reason: impl Into<String>) -> Self {
        Self(reason.into())
    }
}

impl From<tokio_postgres::Error> for DatabaseError {
    fn from(error: tokio_postgres::Error) -> Self {
        if let Some(reply) = error.as_db_error() {
            return Self(reply.message().to_owned());
        }
        let cause = std::error::Error::source(&error).map(ToString::to_string);
        let text = cause.unwrap_or_else(|| error.to_string());
        Self(os_error_text(&io::Error::other(text)))
    }
}

/// An open connection.
pub(super) struct DatabaseClient {
    client: Client,
    connected: Instant,
    /// The time of the database when the connection was opened, in seconds since 1970.
    clock: f64,
    /// The task that sends and receives. Dropping it closes the connection, even if the database no
    /// longer responds.
    _task: JoinSet<Result<(), tokio_postgres::Error>>,
}

impl DatabaseClient {
    /// The time of the database after which a statement that was due at `start` must have no
    /// effect. The database may still execute it, for example after waiting for a lock.
    pub(super) fn deadline(&self, start: Instant) -> f64 {
        self.clock + (self.connected.elapsed() + TIMEOUT).as_secs_f64()
            - start.elapsed().as_secs_f64()
    }

    pub(super) async fn query(
        &self,
        statement: &str,
        parameters: &[&dyn SqlParameter],
    ) -> Result<Vec<Row>, tokio_postgres::Error> {
        let parameters: Vec<_> = parameters.iter().map(|parameter| parameter.typed()).collect();
        self.client.query_typed(statement, &parameters).await
    }
}

/// The connection, or why the last attempt to open it failed.
#[derive(Default)]
pub(super) struct ConnectionState {
    client: Option<Arc<DatabaseClient>>,
    last_error: Option<(Instant, DatabaseError)>,
}

impl Database {
    /// Reports the beginning and the end of a problem.
    fn note_result(&self, error: Option<&DatabaseError>) {
        let mut current = self.current_error.lock();
        match (current.is_some(), error) {
            (false, Some(error)) => (self.event_sink)(ServerEvent::Problem(format!(
                "{error}; routers have to repeat their updates until it works again"
            ))),
            (true, None) => {
                (self.event_sink)(ServerEvent::Progress("the database works again".to_owned()));
            }
            (true, Some(_)) | (false, None) => {}
        }
        *current = error.cloned();
    }

    /// Runs statements within the time limit. After any failure, the next call opens a new
    /// connection: to the new primary server after a failover, and to check the tables if they have
    /// changed.
    pub(super) async fn run<T, R>(
        &self,
        statements: impl FnOnce(Arc<DatabaseClient>) -> R,
    ) -> Result<T, DatabaseError>
    where
        R: Future<Output = Result<T, tokio_postgres::Error>>,
    {
        let client = self.client().await.inspect_err(|error| self.note_result(Some(error)))?;
        let result = match timeout(TIMEOUT, statements(Arc::clone(&client))).await {
            Ok(result) => result.map_err(DatabaseError::from),
            Err(_) => Err(DatabaseError::new("no response within 5 seconds")),
        };
        if result.is_err() {
            self.connection.lock().await.client.take_if(|current| Arc::ptr_eq(current, &client));
        }
        self.note_result(result.as_ref().err());
        result
    }

    /// Runs one statement.
    pub(super) async fn query(
        &self,
        statement: &str,
        parameters: &[&dyn SqlParameter],
    ) -> Result<Vec<Row>, DatabaseError> {
        self.run(async |client| client.query(statement, parameters).await).await
    }

    /// Runs one statement, and returns whether the first column of its first row exists and is
    /// true.
    pub(super) async fn is_true(
        &self,
        statement: &str,
        parameters: &[&dyn SqlParameter],
    ) -> Result<bool, DatabaseError> {
        let rows = self.query(statement, parameters).await?;

        Ok(rows.first().map_or(Ok(false), |row| row.try_get(0))?)
    }

    /// Reports an error in the data. The next call opens a new connection, which checks the tables.
    pub(super) async fn reject(&self, error: DatabaseError) -> DatabaseError {
        self.connection.lock().await.client = None;
        self.note_result(Some(&error));
        error
    }

    async fn client(&self) -> Result<Arc<DatabaseClient>, DatabaseError> {
        let mut state = self.connection.lock().await;
        if let Some(client) = state.client.as_ref().filter(|open| !open.client.is_closed()) {
            return Ok(Arc::clone(client));
        }
        if let Some((at, error)) = &state.last_error
            && at.elapsed() < PAUSE
        {
            return Err(error.clone());
        }
        let connected = timeout(2 * TIMEOUT, self.connect()).await;
        let too_slow = |_| Err(DatabaseError::new("cannot connect within 10 seconds"));
        let result = connected.unwrap_or_else(too_slow).map(Arc::new);
        state.client = result.clone().ok();
        state.last_error = result.clone().err().map(|error| (Instant::now(), error));
        result
    }

    async fn connect(&self) -> Result<DatabaseClient, DatabaseError> {
        let tls = self.network.trust_store().config(&[ALPN]).await;
        let mut tls = tls.map_err(|error| DatabaseError::new(error.to_string()))?;
        // Each connection reads the files, so that a renewed certificate is used.
        if let DatabaseTlsFiles { certificate: Some(certificate), key: Some(key), .. } =
            &self.url.files
        {
            let pair = load_certified_key(certificate, key).map_err(DatabaseError::new)?;
            Arc::make_mut(&mut tls).client_auth_cert_resolver =
                Arc::new(SingleCertAndKey::from(pair));
        }
        let tls =
            TlsHandshake { config: tls, network: self.network.clone(), server: String::new() };
        let (client, connection) = self.url.config.connect(tls).await?;
        // The client reports the end of the connection with its next statement.
        let mut task = JoinSet::new();
        task.spawn(connection);
        schema::prepare(&client).await?;
        let connected = Instant::now();
        let clock = "SELECT extract(epoch FROM clock_timestamp())::float8";
        let clock = client.query_typed_one(clock, &[]).await?.try_get(0)?;
        Ok(DatabaseClient { client, connected, clock, _task: task })
    }
}

/// Our own TLS for the client library.
#[derive(Clone)]
struct TlsHandshake {
    config: Arc<ClientConfig>,
    network: Network,
    /// The name in the certificate, which the library sets. Empty for a Unix socket, which does not
    /// use TLS.
    server: String,
}

/// A connection with TLS. The library's trait can be implemented for this trait of our own, but not
/// for the stream of rustls.
trait EncryptedStream: ByteStream {}

impl EncryptedStream for tokio_rustls::client::TlsStream<Socket> {}

type EncryptedSocket = Box<dyn EncryptedStream>;

impl MakeTlsConnect<Socket> for TlsHandshake {
    type Stream = EncryptedSocket;
    type TlsConnect = TlsHandshake;
    type Error = io::Error;

    fn make_tls_connect(&mut self, host: &str) -> io::Result<TlsHandshake> {
        Ok(TlsHandshake { server: host.to_owned(), ..self.clone() })
    }
}

impl TlsConnect<Socket> for TlsHandshake {
    type Stream = EncryptedSocket;
    type Error = io::Error;
    type Future = BoxFuture<'static, io::Result<EncryptedSocket>>;

    fn connect(self, socket: Socket) -> Self::Future {
        Box::pin(async move {
            let server = ServerName::try_from(self.server.clone()).map_err(io::Error::other)?;
            let connector = tokio_rustls::TlsConnector::from(self.config);
            let stream = connector.connect(server, socket).await.map_err(|error| {
                let error = self.network.trust_store().note_failed_handshake(&self.server, &error);
                let fault = error.into_fault(RequestEffect::Read);
                let hint = fault.hint.map_or_default(|hint| format!("; {hint}"));
                io::Error::other(fault.what + &hint)
            })?;
            Ok(Box::new(stream) as EncryptedSocket)
        })
    }
}

impl TlsStream for EncryptedSocket {
    fn channel_binding(&self) -> ChannelBinding {
        // The verified certificate already prevents an attack between client and server.
        ChannelBinding::none()
    }
}
