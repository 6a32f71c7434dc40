//! Runs moto, an AWS emulator that checks signatures and permissions, with Route 53 and one
//! account.
//!
//! `cargo xtask test` downloads it.

use crate::folder::Folder;
use crate::process::capture_output;
use crate::skipped::note_skipped;
use crate::{downloads, port};
use serde_json::Value;
use std::io;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// Creates a user with the permissions listed in the adapter's documentation, the zone
/// `example.org`, and a private zone with the same name. Prints the access key. moto accepts the
/// first requests after `reset-auth` without a signature.
const SET_UP: &str = r#"
import boto3, json, sys, urllib.request
base = sys.argv[1]
headers = {"content-type": "text/plain"}
reset = urllib.request.Request(base + "/moto-api/reset-auth", data=b"5", headers=headers)
urllib.request.urlopen(reset).read()
def client(service):
    return boto3.client(service, endpoint_url=base, region_name="us-east-1",
                        aws_access_key_id="x", aws_secret_access_key="x")
iam = client("iam")
iam.create_user(UserName="dynflare")
actions = ["ListHostedZones", "ListHostedZonesByName", "ListResourceRecordSets",
           "ChangeResourceRecordSets"]
allow = {"Effect": "Allow", "Action": ["route53:" + action for action in actions], "Resource": "*"}
policy = json.dumps({"Version": "2012-10-17", "Statement": [allow]})
iam.put_user_policy(UserName="dynflare", PolicyName="dns", PolicyDocument=policy)
key = iam.create_access_key(UserName="dynflare")["AccessKey"]
route53 = client("route53")
private = {"HostedZoneConfig": {"PrivateZone": True},
           "VPC": {"VPCRegion": "us-east-1", "VPCId": "vpc-1"}}
route53.create_hosted_zone(Name="example.org", CallerReference="private", **private)
route53.create_hosted_zone(Name="example.org", CallerReference="public")
print(json.dumps([key["AccessKeyId"], key["SecretAccessKey"]]))
"#;

/// A running emulation. It ends when the value is dropped.
pub struct Moto {
    child: Child,
    /// The base URL.
    pub base: String,
    /// The ID of the user's access key.
    pub key_id: String,
    /// The secret of the access key.
    pub secret: String,
    /// Dropped after the process has ended.
    _directory: Folder,
}

impl Moto {
    /// Starts moto and creates the account and the zones.
    ///
    /// Returns `None` if it cannot run, which is an error in CI.
    pub fn start() -> Option<Self> {
        match Self::try_start() {
            Ok(moto) => Some(moto),
            Err(reason) => {
                note_skipped(&format!("cannot run moto: {reason}"));
                None
            }
        }
    }

    fn try_start() -> Result<Self, String> {
        let home = downloads::folder("moto")?;
        let text = |error: io::Error| error.to_string();
        let directory = Folder::new();
        let port = port::free().map_err(text)?;
        let mut child = Command::new(home.join("bin/moto_server"))
            .args(["-H", "127.0.0.1", "-p", &port.to_string()])
            .env("INITIAL_NO_AUTH_ACTION_COUNT", "0")
            .env("PYTHONUNBUFFERED", "1")
            .current_dir(directory.path())
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .map_err(text)?;
        let (lines, log) = capture_output(&mut child);
        let base = format!("http://127.0.0.1:{port}");
        let mut moto = Self {
            child,
            base,
            key_id: String::new(),
            secret: String::new(),
            _directory: directory,
        };
        let deadline = Instant::now() + Duration::from_secs(120);
        while let Ok(line) = lines.recv_timeout(deadline.saturating_duration_since(Instant::now()))
        {
            if line.contains("Running on") {
                (moto.key_id, moto.secret) = set_up(&home, &moto.base)?;
                return Ok(moto);
            }
        }
        let log = log.lock().map_or_default(|log| log.clone());
        Err(format!("it does not start: {log}"))
    }
}

impl Drop for Moto {
    fn drop(&mut self) {
        // An error means that the process has already ended.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn set_up(home: &Path, base: &str) -> Result<(String, String), String> {
    let mut python = Command::new(home.join("bin/python"));
    let output = python.args(["-c", SET_UP, base]).stdin(Stdio::null()).output();
    let output = output.map_err(|error| error.to_string())?;
    let key: Value = serde_json::from_slice(&output.stdout)
        .map_err(|_| format!("its set-up fails: {}", String::from_utf8_lossy(&output.stderr)))?;
    let part = |number: usize| key[number].as_str().unwrap_or_default().to_owned();
    Ok((part(0), part(1)))
}
