//! What follows a round: the saved failures, the status, and the events for the history and the
//! notifications.
//!
//! The daemon, a run from cron and a task all call [`close_check`], so start reading in `close.rs`.
//! The other public modules take the facts that arrive between two checks. No other crate changes
//! an incident or a problem.
//!
//! This crate is internal to Dynflare. Its interface can change in any version.

pub mod apps;
pub mod changes;
mod close;
mod facts;
pub mod interruptions;
pub mod last_run;
pub mod platforms;
pub mod problem_ends;
mod public_addresses;
mod record_tracker;
mod recorder;
pub mod replicas;
mod saved_health;
mod single_run;
mod status;
pub mod translate;
pub mod zone_problems;

pub use close::{CheckNews, close_check};
pub use facts::{CheckFacts, Closer, ResultArrival};
pub use recorder::Recorder;
pub use recorder::alarms::IncidentNews;
pub use recorder::results::RecordNews;
pub use single_run::{SingleRunOutcome, close_single_run};
