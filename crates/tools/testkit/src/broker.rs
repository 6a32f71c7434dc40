//! Starts a real MQTT broker, mosquitto, with or without a password and TLS.

use crate::folder::Folder;
use crate::port;
use crate::process::{capture_output, command, run};
use crate::requirements::installed;
use crate::tls::TestCertificate;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Stdio};
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{fs, io};

/// The user name and password of a broker with a login. This user may publish only below
/// `dynflare/` and `homeassistant/`.
pub const LOGIN: (&str, &str) = ("dynflare", "s3cret-of-the-broker");

/// The configuration file in the broker's directory.
const CONFIG: &str = "mosquitto.conf";

/// A running broker.
#[derive(Debug)]
pub struct Broker {
    address: SocketAddr,
    child: Child,
    lines: Receiver<String>,
    log: Arc<Mutex<String>>,
    tls: bool,
    directory: Folder,
}

/// Which clients a broker accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BrokerAccess {
    /// All clients.
    Open,
    /// Only clients with [`LOGIN`].
    Login,
}

impl Broker {
    /// Starts a broker and waits until it listens. Returns `None` if it is not installed.
    pub fn start(access: BrokerAccess, identity: Option<&TestCertificate>) -> Option<Self> {
        if !installed(&["mosquitto", "mosquitto_passwd"]) || !installed(&["mosquitto_sub"]) {
            return None;
        }
        let started = Self::try_start(access, identity);
        Some(started.unwrap_or_else(|error| panic!("mosquitto does not start: {error}")))
    }

    fn try_start(access: BrokerAccess, identity: Option<&TestCertificate>) -> io::Result<Self> {
        let directory = Folder::new();
        let port = port::free()?;
        let path = directory.path();
        let mut lines = vec![
            format!("listener {port} 127.0.0.1"),
            "user root".to_owned(),
            "persistence false".to_owned(),
            "log_dest stderr".to_owned(),
            "log_type all".to_owned(),
            format!("allow_anonymous {}", access == BrokerAccess::Open),
        ];
        if access == BrokerAccess::Login {
            let (passwords, permissions) = (path.join("passwords"), path.join("rights"));
            let (user, password) = LOGIN;
            run(command("mosquitto_passwd")
                .args(["-b", "-c"])
                .arg(&passwords)
                .args([user, password]))?;
            let rule = format!(
                "user {user}\ntopic readwrite dynflare/#\ntopic readwrite homeassistant/#\n"
            );
            fs::write(&permissions, rule)?;
            lines.push(format!("password_file {}", passwords.display()));
            lines.push(format!("acl_file {}", permissions.display()));
        }
        if let Some(identity) = identity {
            for (key, file, text) in [
                ("certfile", "cert.pem", &identity.pem().certificate),
                ("keyfile", "key.pem", &identity.pem().key),
            ] {
                fs::write(path.join(file), text)?;
                lines.push(format!("{key} {}", path.join(file).display()));
            }
        }
        fs::write(path.join(CONFIG), lines.join("\n") + "\n")?;
        let mut child = Self::launch(path)?;
        let (lines, log) = capture_output(&mut child);
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        let broker = Self { address, child, lines, log, tls: identity.is_some(), directory };
        broker.wait_until_logged(" running").map(|()| broker)
    }

    fn launch(directory: &Path) -> io::Result<Child> {
        let mut command = command("mosquitto");
        command.arg("-c").arg(directory.join(CONFIG));
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()
    }

    /// Ends the broker and starts it again at the same address. It has lost all retained messages.
    pub fn restart(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        self.child = Self::launch(self.directory.path()).expect("mosquitto was found");
        (self.lines, self.log) = capture_output(&mut self.child);
        self.wait_until_logged(" running").expect("it was running before");
    }

    /// Waits until the broker logs a line with this text. The error contains the log.
    pub fn wait_until_logged(&self, text: &str) -> io::Result<()> {
        let deadline = Instant::now() + Duration::from_secs(15);
        loop {
            let line = self.lines.recv_timeout(deadline.saturating_duration_since(Instant::now()));
            match line {
                Ok(line) if line.contains(text) => return Ok(()),
                Ok(_) => {}
                Err(_) => return Err(io::Error::other(self.log())),
            }
        }
    }

    /// The address that the broker listens on.
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The log of the broker so far.
    fn log(&self) -> String {
        self.log.lock().map_or_default(|log| log.clone())
    }

    /// Publishes a message that is not retained, to a broker without a login and TLS.
    pub fn publish(&self, topic: &str, payload: &str) {
        let port = self.address.port().to_string();
        let mut command = command("mosquitto_pub");
        command.args(["-h", "127.0.0.1", "-p", &port, "-q", "1", "-t", topic, "-m", payload]);
        run(&mut command).expect("the broker accepts the message");
    }

    /// Subscribes to all topics, including retained messages. `authority` is the certificate file
    /// of the issuer.
    pub fn listen(&self, access: BrokerAccess, authority: Option<&Path>) -> MqttSubscriber {
        // `stdbuf` disables buffering. Otherwise the message about the subscription would not
        // arrive.
        let mut command = command("stdbuf");
        let port = self.address.port().to_string();
        command.args(["-oL", "mosquitto_sub"]);
        command.args([
            "-h",
            "127.0.0.1",
            "-p",
            &port,
            "-q",
            "1",
            "-t",
            "#",
            "-d",
            "-F",
            "%r %t %p",
        ]);
        if access == BrokerAccess::Login {
            command.args(["-u", LOGIN.0, "-P", LOGIN.1]);
        }
        if let Some(file) = authority.filter(|_| self.tls) {
            command.arg("--cafile").arg(file);
        }
        command
            .current_dir(self.directory.path())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        let mut child = command.spawn().expect("mosquitto_sub was found");
        let (lines, _) = capture_output(&mut child);
        let listener = MqttSubscriber { child, lines };
        let subscribed =
            std::iter::from_fn(|| listener.line()).any(|line| line.starts_with("Subscribed"));
        assert!(subscribed, "cannot subscribe to the broker: {}", self.log());
        listener
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A client that is subscribed to all topics.
#[derive(Debug)]
pub struct MqttSubscriber {
    child: Child,
    lines: Receiver<String>,
}

/// A message that a subscriber has received.
#[derive(Debug)]
pub struct BrokerMessage {
    /// Whether it was published before the subscription, and retained by the broker.
    pub retained: bool,
    /// The topic.
    pub topic: String,
    /// The payload.
    pub payload: String,
}

impl MqttSubscriber {
    fn line(&self) -> Option<String> {
        self.lines.recv_timeout(Duration::from_secs(15)).ok()
    }

    /// Waits for the next `count` messages.
    pub fn messages(&self, count: usize) -> Vec<BrokerMessage> {
        let read = |line: String| {
            let (retained, rest) = line.split_once(' ')?;
            let (topic, payload) = rest.split_once(' ')?;
            let retained = ["0", "1"].iter().position(|digit| *digit == retained)? == 1;
            Some(BrokerMessage { retained, topic: topic.to_owned(), payload: payload.to_owned() })
        };
        let lines = std::iter::from_fn(|| self.line());
        lines.filter_map(read).take(count).collect()
    }
}

impl Drop for MqttSubscriber {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
