//! Remarks about what changes because Dynflare runs in another network than the old client.
//!
//! Docker's own networks have no IPv6 by default. A client in such a network only keeps A records,
//! even if its settings also ask for AAAA. Dynflare runs in the host's network and may add them, so
//! visitors then try an address that the router's firewall may block. The import cannot see the
//! zone, so it keeps both types, and says how to turn IPv6 off.
//!
//! Such a container also has its own interfaces, so `eth0` there is not the host's `eth0`.

use crate::draft::{
    AddressSource, ClientNetwork, DraftRecord, Families, ImportDraft, ImportPurpose,
};
use crate::finding::ImportRemark;
use crate::tool::Tool;
use crate::tree::NamedScalar;
use dynflare_provider::registry::AdapterKind;
use itertools::Itertools as _;

/// How many records and sources the draft had before those of a client were added.
#[derive(Clone, Copy)]
pub(crate) struct ClientStart {
    records: usize,
    sources: usize,
}

impl ImportDraft {
    /// Where the records and sources of the next client begin.
    pub(crate) fn client_start(&self) -> ClientStart {
        ClientStart { records: self.records.len(), sources: self.sources.len() }
    }

    /// Reports the records and sources of a client that depend on its network.
    pub(crate) fn report_network(&mut self, network: ClientNetwork, start: ClientStart) {
        if self.tool == Tool::Dynflare {
            return;
        }

        self.report_added_ipv6(network, start);
        if matches!(network, ClientNetwork::WithIpv6 | ClientNetwork::WithoutIpv6) {
            self.report_container_interfaces(start);
        }
    }

    fn report_added_ipv6(&mut self, network: ClientNetwork, start: ClientStart) {
        let cause = match (network, self.tool) {
            (ClientNetwork::WithoutIpv6, _) => {
                "the old container probably had no IPv6 in its own network"
            }
            // These programs have no usual image.
            (ClientNetwork::Unknown, Tool::Curl | Tool::Dness | Tool::Openwrt)
            | (ClientNetwork::Host | ClientNetwork::WithIpv6, _) => return,
            (ClientNetwork::Unknown, _) => {
                "if the old client ran in Docker's own network, it probably had no IPv6"
            }
        };
        let is_known = network == ClientNetwork::WithoutIpv6;
        let has_either_remark = matches!(self.tool, Tool::DdnsUpdater | Tool::Inadyn);

        let records = self.records[start.records..].iter();
        let records = records.cloned().collect_vec();
        // A client without any A record had IPv6, unless its container shows otherwise.
        let may_lack_ipv6 = is_known || records.iter().any(|record| record.families.v4());

        for record in records {
            let label = &record.label;
            match record.families {
                Families::Both if !has_either_remark => {
                    let remark =
                        if is_known { ImportRemark::Caution } else { ImportRemark::Changed };
                    let reason = self.added_ipv6_reason(cause, self.keeps_existing_types(&record));
                    self.report(remark, label, reason);
                }
                Families::V6 if may_lack_ipv6 => {
                    let reason = format!("{cause}, so Dynflare may add this AAAA record");
                    self.report_changed(label, reason);
                }
                Families::Both | Families::V4 | Families::V6 => {}
            }
        }
    }

    fn report_container_interfaces(&mut self, start: ClientStart) {
        let reason = "the old container had its own network interfaces, but Dynflare reads those \
                      of the network in which it runs; `dynflare plan` shows the result";

        let sources = self.sources[start.sources..].iter().filter(|imported| {
            matches!(&imported.source, AddressSource::Custom(spec) if spec.starts_with("interface"))
        });
        for scalar in sources.map(|imported| imported.scalar.clone()).collect_vec() {
            self.report_changed(&scalar, reason);
        }
    }

    /// Reports a setting with which the other client only updates one of the two types of the last
    /// record.
    pub(crate) fn report_either_type(&mut self, label: &NamedScalar) {
        let cause = format!("{} updates either A or AAAA", self.tool.name());
        let keeps_types = self.records.last().is_some_and(|last| self.keeps_existing_types(last));
        self.report(ImportRemark::Caution, label, self.added_ipv6_reason(&cause, keeps_types));
    }

    /// Whether a hostname that only has an A record gets no AAAA record. That needs a provider that
    /// can list its records.
    fn keeps_existing_types(&self, record: &DraftRecord) -> bool {
        let provider = self.accounts[record.account].provider;
        provider.adapter != AdapterKind::Push && record.is_name_only(provider)
    }

    fn added_ipv6_reason(&self, cause: &str, keeps_existing_types: bool) -> String {
        let effect = if keeps_existing_types {
            "with IPv6, Dynflare also updates the AAAA record of a hostname that has one, and \
             gives one to a new hostname"
        } else {
            "Dynflare updates both A and AAAA records if this machine has IPv6"
        };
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
            ImportPurpose::DirectUse | ImportPurpose::Switch => "",
        };
        format!("{cause}, but {effect}; to keep IPv4 only, {step} in this file{next_step}")
    }
}
