//! Remarks about hostnames that Dynflare may give their first AAAA record.
//!
//! Docker's own networks have no IPv6 by default. A client in such a network only keeps A records,
//! even if its settings also ask for AAAA. Dynflare runs in the host's network and adds them, so
//! visitors then try an address that the router's firewall may block. The import cannot see the
//! zone, so it keeps both types, and says how to turn IPv6 off.

use crate::draft::{Families, ImportDraft, ImportPurpose};
use crate::finding::ImportRemark;
use crate::tool::Tool;
use crate::tree::NamedScalar;
use itertools::Itertools as _;

/// The network in which the other client runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ClientNetwork {
    /// It has IPv6 if the machine does.
    LikeMachine,
    /// A network of its container, for which IPv6 is not turned on.
    WithoutIpv6,
    /// The file only has the variables of a container.
    Unknown,
}

impl ImportDraft {
    /// Reports the records from the index `first` on that have both types, if their client may have
    /// had no IPv6.
    pub(crate) fn report_network(&mut self, network: ClientNetwork, first: usize) {
        let (remark, cause) = match (network, self.tool) {
            // The reader of ddns-updater reports these records in every network.
            (ClientNetwork::LikeMachine, _) | (_, Tool::DdnsUpdater | Tool::Dynflare) => return,
            (ClientNetwork::WithoutIpv6, _) => {
                (ImportRemark::Caution, "the old container probably had no IPv6 in its own network")
            }
            (ClientNetwork::Unknown, _) => (
                ImportRemark::Changed,
                "unless the old container used the host's network, it probably had no IPv6",
            ),
        };

        let reason = self.added_ipv6_reason(cause);
        let records = self.records[first..].iter();
        let with_both = records.filter(|record| record.families == Families::Both);
        for label in with_both.map(|record| record.label.clone()).collect_vec() {
            self.report(remark, &label, &reason);
        }
    }

    /// Reports a setting with which the other client only updates one of the two types.
    pub(crate) fn report_either_type(&mut self, label: &NamedScalar) {
        let cause = format!("{} updates either A or AAAA", self.tool.name());
        self.report(ImportRemark::Caution, label, self.added_ipv6_reason(&cause));
    }

    fn added_ipv6_reason(&self, cause: &str) -> String {
        let step = match self.tool {
            Tool::DdnsUpdater => "set `ip_version` to `ipv4`",
            Tool::Duckdns => "set `UPDATE_IP=ipv4`",
            Tool::Favonia => "set `IP6_PROVIDER=none`",
            Tool::Inadyn => "set `allow-ipv6 = false`",
            Tool::Timothymiller => "set `IP6_PROVIDER=none` or `\"aaaa\": false`",
            _ => "turn off IPv6",
        };
        let next_step = match self.purpose {
            ImportPurpose::NewFile => {
                " and import it again, or use the command `set` with `type=A` for each hostname"
            }
            ImportPurpose::DirectUse => "",
        };
        format!(
            "{cause}, but Dynflare updates both A and AAAA records if this machine has IPv6; to \
             keep IPv4 only, {step} in this file{next_step}"
        )
    }
}
