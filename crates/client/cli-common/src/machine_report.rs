//! The facts for `doctor` that need the rights of root.

use crate::options::Invocation;
use crate::other_instances::{self, OtherInstance};

/// What only root can find out about this machine. It is read before the command gives up its
/// rights.
#[derive(Debug, Default, serde::Deserialize, serde::Serialize)]
pub struct MachineReport {
    /// Whether the service still runs a program whose file was replaced.
    pub runs_replaced_program: bool,
    /// The crontabs and daemons that run Dynflare next to the service.
    pub other_instances: Vec<OtherInstance>,
}

impl MachineReport {
    /// Looks at the processes and the crontabs.
    pub fn new(invocation: &Invocation) -> Self {
        Self {
            runs_replaced_program: other_instances::runs_replaced_program(),
            other_instances: other_instances::find(
                &invocation.command_names,
                &other_instances::service_names(),
            ),
        }
    }
}
