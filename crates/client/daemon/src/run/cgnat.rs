//! Behind carrier-grade NAT, every update succeeds, and visitors still cannot connect. A container
//! that is configured with variables never runs `init` or `doctor`, which would say so.
//!
//! The daemon therefore asks the router once for each public IPv4 address, in the background, and
//! shows a note if the router has a shared one. The machine's own address does not count, because
//! pods, cloud servers and Tailscale use the same range.

use crate::nat_facts::{
    ask_for_shared_address, has_answer_from_internet, has_public_ipv6_interface,
};
use crate::run::{BackgroundOutcome, Daemon};
use crate::trigger::RouterEventMode;
use dynflare_config::RecordSettings;
use dynflare_core::address::Family;
use dynflare_core::record::RecordType;
use dynflare_core::scheduler::DetectionPath;
use dynflare_engine::round::ManagedRecord;
use dynflare_report::detection::DetectionReport;
use dynflare_report::nat::CgnatNote;
use std::net::IpAddr;
use std::sync::Arc;

const DEFAULT_IPV4: DetectionPath = DetectionPath { family: Family::V4, uplink: None };

/// Whether the note can show with this record how to publish only IPv6.
fn is_example(record: &RecordSettings) -> bool {
    record.key().rtype == RecordType::A && record.source.is_none() && record.app.is_none()
}

impl Daemon {
    /// Asks the router if a check has found an IPv4 address that it was not asked about. Call this
    /// after the check is closed.
    pub(super) fn ask_about_cgnat(&mut self, detections: &[Arc<DetectionReport>]) {
        if self.settings.router_events.value == RouterEventMode::Off || !self.uses_public_ipv4() {
            return self.forget_cgnat();
        }

        let mut reports = detections.iter().filter(|report| report.named_source.is_none());
        let Some(report) = reports.find(|report| report.path() == DEFAULT_IPV4) else { return };
        if report.detour.is_some() {
            return self.forget_cgnat();
        }

        let Some(public) = report.address() else { return };
        if self.cgnat_question == Some(public) || !has_answer_from_internet(report) {
            return;
        }

        self.cgnat_question = Some(public);
        let answer = ask_for_shared_address(&self.settings, self.setup.network().clone());
        let example = self.settings.records.iter().find(|record| is_example(record)).cloned();
        self.background.spawn(async move {
            let note = match answer.await {
                Some(router) => {
                    let has_ipv6 = has_public_ipv6_interface().await;
                    CgnatNote::find(router, public, has_ipv6, example.as_ref())
                }
                None => None,
            };
            BackgroundOutcome::RouterAnswered { public, note }
        });
    }

    /// Shows or removes the note, unless the address has changed again in the meantime.
    pub(super) fn note_cgnat(&mut self, public: IpAddr, note: Option<CgnatNote>) {
        if self.cgnat_question != Some(public) {
            return;
        }

        if let Some(note) = note.as_ref().filter(|_| self.recorder.daemon.cgnat.is_none()) {
            self.log_notice(format!("{}; {}", note.message, note.hint));
        }
        self.recorder.daemon.cgnat = note;
        self.publish_status();
    }

    pub(super) fn forget_cgnat(&mut self) {
        self.cgnat_question = None;
        self.recorder.daemon.cgnat = None;
    }

    /// Whether an A record is published with the address of the default route.
    fn uses_public_ipv4(&self) -> bool {
        let state = self.state.lock();
        let is_published = |record: &ManagedRecord| {
            state.published(&record.account_rrset_key()).is_some_and(|values| !values.is_empty())
        };

        self.setup.records.iter().any(|record| {
            record.template.key().rtype == RecordType::A
                && record.pool_paths().any(|path| path == DEFAULT_IPV4)
                && is_published(record)
        })
    }
}
