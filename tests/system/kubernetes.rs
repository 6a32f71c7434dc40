//! Replicas of the daemon that use a real Kubernetes API server, as in a pod.

mod discovery;
mod lease;
mod replica;
