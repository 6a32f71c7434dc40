//! Remarks about what the options of an imported record do to a record that already exists.
//!
//! Other programs send these options with each new address, or only for new records. Dynflare has
//! its own rules (`docs/reference/rules.md`, "Options of records"), and only `proxied=new` is
//! limited to new hostnames.

use crate::draft::{ImportDraft, ImportPurpose};
use crate::finding::ImportRemark::{Caution, Changed};
use crate::tool::Tool;
use crate::tree::NamedScalar;
use dynflare_provider::registry::{AdapterKind, ProviderInfo};

const PROXY_ON: &str = "the first update also turns on Cloudflare's proxy for existing records, \
                        and SSH and VPN connections do not work through it; remove `proxied=true` \
                        from the hostnames that you use for SSH or a VPN";
const PROXY_OFF: &str = "an existing record that is proxied stays proxied, and Dynflare warns \
                         about it until you apply or remove `proxied=false`";
const ONLY_AT_TAKEOVER: &str = "an existing record only gets this value if the first update \
                                changes its IP address; otherwise, Dynflare warns if it differs";
const ALSO_AT_TAKEOVER: &str = "this is no longer only for new records: an existing one also gets \
                                this value if the first update changes its IP address; otherwise, \
                                Dynflare warns if it differs";
const COMMENT_KEPT: &str = "an existing record keeps its comment, unless the first update changes \
                            its IP address";
const NO_SELECTION: &str = "the comment no longer selects the record, and can replace that of an \
                            existing one; if several machines update this hostname, give each its \
                            own `owner`";
const FIRST_REFRESH: &str = "the first update writes each existing record again with its current \
                             IP address, because the time of its last update is unknown";
const ONLY_CREATED: &str = "only the records that Dynflare has created are deleted when it stops; \
                            existing ones are kept. The other client deletes its records when you \
                            stop it, so restart Dynflare right after that";

const PROXY_FOR_NEW: &str = "only the records that Dynflare creates get the proxy; to turn it on \
                             for an existing record, use Cloudflare's dashboard";
const PROXY_KEPT: &str = "an existing record that is proxied stays proxied; to turn the proxy off, \
                          use Cloudflare's dashboard";
const EXISTING_KEPT: &str =
    "only the records that Dynflare has created are deleted when it stops; existing ones are kept";

impl ImportDraft {
    /// Reports how an imported option affects existing records, where the other program differs.
    pub(crate) fn report_existing_records(
        &mut self,
        provider: &ProviderInfo,
        key: &str,
        value: &str,
        scalar: &NamedScalar,
    ) {
        // After a switch, the options leave existing records alone.
        if self.purpose == ImportPurpose::Switch {
            match (self.tool, key, value) {
                (_, "proxied", "new") => self.report_changed(scalar, PROXY_FOR_NEW),
                // `DELETE_ON_STOP` can imply this option.
                (Tool::Oznu, "proxied", _) if scalar.key == "PROXIED" => {
                    self.report_changed(scalar, PROXY_KEPT);
                }
                (_, "on_stop", _) => self.report_changed(scalar, EXISTING_KEPT),
                _ => {}
            }
            return;
        }

        // Dynflare runs the commands of the original by the same rules. A write-only provider has
        // no existing records to compare.
        if self.tool == Tool::Dynflare || provider.adapter == AdapterKind::Push {
            return;
        }

        let (remark, reason) = match (self.tool, key, value) {
            (_, "proxied", "true") => (Caution, PROXY_ON),
            // favonia's program only uses its options for new records.
            (Tool::Favonia, "ttl", _) => (Caution, ALSO_AT_TAKEOVER),
            // <https://github.com/jeessy2/ddns-go/pull/980>
            (Tool::DdnsGo, "comment", _) => (Caution, NO_SELECTION),
            (Tool::Favonia, "comment", _) => (Caution, COMMENT_KEPT),
            (_, "proxied", "false") => (Changed, PROXY_OFF),
            (_, "ttl", _) => (Changed, ONLY_AT_TAKEOVER),
            (_, "comment", _) => (Changed, COMMENT_KEPT),
            (_, "refresh_after", _) => (Changed, FIRST_REFRESH),
            (_, "on_stop", "delete") => (Changed, ONLY_CREATED),
            _ => return,
        };
        self.report(remark, scalar, reason);
    }
}
