//! The `Lease` object
//! (<https://kubernetes.io/docs/reference/kubernetes-api/cluster-resources/lease-v1/>). Its fields
//! have the same meaning as in the leader election of Kubernetes' own components, so other tools
//! can show them.

use crate::kubernetes::{ApiError, ApiServer};
use dynflare_core::scheduler::lease::{LEASE_DURATION, StoredLease};
use jiff::{Timestamp, ToSpan};
use serde_json::{Value, json};
use std::time::Duration;

/// The annotation with the state that the next writer needs.
const STATE: &str = "dynflare/state";

/// A lease with the state that belongs to it.
#[derive(Clone, Debug)]
pub(super) struct LeaseObject {
    pub(super) lease: StoredLease,
    pub(super) state: Option<String>,
    /// How often another replica has taken it over.
    transitions: i64,
}

/// Reads and changes one lease.
pub(super) struct LeaseStore {
    pub(super) server: ApiServer,
    /// The path of all leases in the namespace.
    list: String,
    pub(super) name: String,
    /// The last time that was written. Each renewal needs another one, or the server does not count
    /// it as a change.
    renewed: Timestamp,
}

impl LeaseStore {
    pub(super) fn new(server: ApiServer, namespace: &str, name: &str) -> Self {
        let list = format!("/apis/coordination.k8s.io/v1/namespaces/{namespace}/leases");
        Self { server, list, name: name.to_owned(), renewed: Timestamp::UNIX_EPOCH }
    }

    /// Reads the lease. `None` if there is none.
    pub(super) async fn read(&self) -> Result<Option<LeaseObject>, ApiError> {
        match self.server.get(&self.path()).await {
            Ok(object) => parse(&object).map(Some),
            Err(error) if error.status() == Some(404) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Creates the lease for this replica.
    pub(super) async fn create(
        &mut self,
        holder: &str,
        state: Option<&str>,
    ) -> Result<LeaseObject, ApiError> {
        let object = json!({
            "apiVersion": "coordination.k8s.io/v1",
            "kind": "Lease",
            "metadata": {
                "name": self.name, "annotations": state.map(|state| json!({ STATE: state }))
            },
            "spec": self.acquired_spec(holder, 0),
        });
        parse(&self.server.create(&self.list, &object).await?)
    }

    /// Takes over a lease that has expired.
    pub(super) async fn take_over(
        &mut self,
        object: &LeaseObject,
        holder: &str,
    ) -> Result<LeaseObject, ApiError> {
        let spec = self.acquired_spec(holder, object.transitions + 1);
        self.change(object, spec, None).await
    }

    /// Renews the lease of this replica, and replaces the state if there is a new one.
    pub(super) async fn renew(
        &mut self,
        object: &LeaseObject,
        state: Option<&str>,
    ) -> Result<LeaseObject, ApiError> {
        let spec = json!({ "renewTime": self.next_time() });
        self.change(object, spec, state).await
    }

    /// Gives up the lease, so that another replica can take it over at once.
    pub(super) async fn release(
        &mut self,
        object: &LeaseObject,
        state: Option<&str>,
    ) -> Result<(), ApiError> {
        let spec = json!({ "holderIdentity": null, "renewTime": self.next_time() });
        self.change(object, spec, state).await.map(drop)
    }

    /// The fields of a lease that a replica acquires now.
    fn acquired_spec(&mut self, holder: &str, transitions: i64) -> Value {
        let time = self.next_time();
        json!({
            "holderIdentity": holder,
            "leaseDurationSeconds": LEASE_DURATION.as_secs(),
            "acquireTime": time,
            "renewTime": time,
            "leaseTransitions": transitions,
        })
    }

    /// Changes the lease if it still has the version of `object`. An empty state deletes the
    /// annotation.
    async fn change(
        &self,
        object: &LeaseObject,
        spec: Value,
        state: Option<&str>,
    ) -> Result<LeaseObject, ApiError> {
        let mut fields =
            json!({ "metadata": { "resourceVersion": object.lease.version }, "spec": spec });
        if let Some(state) = state {
            fields["metadata"]["annotations"] =
                json!({ STATE: (!state.is_empty()).then_some(state) });
        }
        parse(&self.server.change(&self.path(), &fields).await?)
    }

    fn path(&self) -> String {
        format!("{}/{}", self.list, self.name)
    }

    /// The current time with the precision of the API, but always another one than the last.
    fn next_time(&mut self) -> String {
        let now = Timestamp::now();
        let is_same = now.as_microsecond() == self.renewed.as_microsecond();
        self.renewed = if is_same { now.checked_add(1.microsecond()).unwrap_or(now) } else { now };
        self.renewed.strftime("%Y-%m-%dT%H:%M:%S.%6fZ").to_string()
    }
}

fn parse(object: &Value) -> Result<LeaseObject, ApiError> {
    let (metadata, spec) = (&object["metadata"], &object["spec"]);
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let version = text(&metadata["resourceVersion"]);
    let version =
        version.ok_or_else(|| ApiError::Response("the lease has no version".to_owned()))?;
    let duration =
        spec["leaseDurationSeconds"].as_u64().map_or(LEASE_DURATION, Duration::from_secs);
    Ok(LeaseObject {
        lease: StoredLease {
            version,
            holder: text(&spec["holderIdentity"]).unwrap_or_default(),
            duration,
        },
        state: text(&metadata["annotations"][STATE]),
        transitions: spec["leaseTransitions"].as_i64().unwrap_or(0),
    })
}
