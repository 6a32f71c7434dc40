//! Dynflare in Kubernetes. `node` deploys it to a real node. The other modules only start the API
//! server, so that they can suspend and disturb a replica.

mod discovery;
mod lease;
mod left_behind;
mod node;
mod replica;
