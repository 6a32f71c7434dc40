//! Detects the address for the page's first screen. Without records, no round does that.

use crate::run::{BackgroundOutcome, Daemon};
use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use dynflare_round_setup as round_setup;

impl Daemon {
    /// Starts the detections, if the page asks for the first name.
    pub(super) fn detect_for_first_screen(&mut self) {
        let has_names = !self.setup.records.is_empty() || !self.settings.paused.is_empty();
        if has_names || self.settings.page_password.is_none() {
            return;
        }

        let setup =
            round_setup::detection_setup(&self.settings, self.setup.network(), &self.state.lock());
        for family in Family::BOTH {
            let setup = setup.clone();
            self.background.spawn(async move {
                match setup.detect_family(family).await {
                    Some(report) => BackgroundOutcome::Detected(Box::new(report)),
                    None => BackgroundOutcome::None,
                }
            });
        }
    }

    /// Shows an address. A failure is no problem, because no name needs the address yet.
    pub(super) fn show_on_first_screen(&mut self, report: &DetectionReport) {
        if self.setup.records.is_empty() && report.address().is_some() {
            self.recorder.note_detection(report, self.clock.now().wall, &self.cleaner);
            self.publish_status();
        }
    }
}
