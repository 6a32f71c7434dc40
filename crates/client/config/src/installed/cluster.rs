//! What a Kubernetes cluster tells its pods: the API server, and the service account with which
//! they use it (<https://kubernetes.io/docs/tasks/run-application/access-api-from-pod/>).

use crate::values::diagnostic::Diagnostic;
use crate::values::environment::Environment;
use crate::values::value::LocatedValue;
use std::path::PathBuf;

/// The directory of a pod's service account.
pub const SERVICE_ACCOUNT: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

/// The cluster in which this process runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterSettings {
    /// The URL of the API server.
    pub server: String,
    /// The certificate authority of the API server.
    pub ca_file: PathBuf,
    /// The token of the service account. The cluster replaces it regularly.
    pub token_file: PathBuf,
    /// The namespace of the pod.
    pub namespace: String,
    /// The name of the pod. With the host's network, the name of the machine.
    pub pod: String,
}

/// The URL of the cluster's API server. `None` outside of a cluster.
pub(crate) fn server_url(environment: &Environment) -> Option<String> {
    let host = environment.get("KUBERNETES_SERVICE_HOST")?;
    let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
    let port = environment.get("KUBERNETES_SERVICE_PORT").unwrap_or("443");
    Some(format!("https://{host}:{port}"))
}

/// Reads what the cluster provides. The error says what is missing.
pub fn cluster(environment: &Environment) -> Result<ClusterSettings, String> {
    let server = server_url(environment).ok_or("this process does not run in a Kubernetes pod")?;
    let directory = PathBuf::from(SERVICE_ACCOUNT);
    let namespace = std::fs::read_to_string(directory.join("namespace")).map_err(|_| {
        "the pod has no access to its service account; set `automountServiceAccountToken: true`"
    })?;
    Ok(ClusterSettings {
        server,
        ca_file: directory.join("ca.crt"),
        token_file: directory.join("token"),
        namespace: namespace.trim().to_owned(),
        pod: environment.get("HOSTNAME").unwrap_or("dynflare").to_owned(),
    })
}

/// Parses the name of a lease, which follows the rules for object names
/// (<https://kubernetes.io/docs/concepts/overview/working-with-objects/names/>).
pub(crate) fn parse_lease(value: &LocatedValue) -> Result<Option<String>, Diagnostic> {
    let text = value.text()?;
    let is_alphanumeric = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit();
    let is_label = |label: &str| {
        label.starts_with(is_alphanumeric)
            && label.ends_with(is_alphanumeric)
            && label.chars().all(|c| is_alphanumeric(c) || c == '-')
    };
    match text {
        "" => Ok(None),
        _ if text.len() <= 253 && text.split('.').all(is_label) => Ok(Some(text.to_owned())),
        _ => Err(value
            .error("invalid name of a Kubernetes object")
            .with_hint("use lower-case letters, digits and `-`, such as `dynflare`")),
    }
}
