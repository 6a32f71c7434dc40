//! Looks after the unlisted hostnames in the daemon. All requests are sent in the background, so no
//! update of a configured record waits for them.

use crate::follow::{FollowNews, FollowUp};
use crate::left_behind::{DueListings, DueZones};
use crate::own_addresses::{self, desired_address, is_default_route};
use crate::zones::UnlistedContext;
use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundOutcome;
use itertools::Itertools as _;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

/// A result of the work in the background.
pub enum UnlistedEvent {
    /// Hostnames have followed the address, or have failed to.
    Following(FollowNews),
    /// No more hostnames follow for now. The daemon saves the state, and
    /// [starts what is due](UnlistedWorker::start_due_work).
    FollowingEnded,
    /// The zones in which hostnames may have been left behind are listed.
    Listed(DueListings),
}

/// The work that continues between rounds. Dropping it cancels its requests.
pub struct UnlistedWorker {
    /// The latest detection of each family on the default route, even if it has no result.
    detections: BTreeMap<Family, Arc<DetectionReport>>,
    /// Whether a record has confirmed an address since due zones were last looked for.
    is_online: bool,
    /// The confirmed addresses that no update has dealt with yet.
    targets: Vec<IpAddr>,
    /// At most one update, because its writes could otherwise overtake those for a newer address.
    following: JoinSet<()>,
    /// Whether that update may change records.
    may_write: bool,
    listing: JoinSet<DueListings>,
    news_sender: mpsc::UnboundedSender<FollowNews>,
    news: mpsc::UnboundedReceiver<FollowNews>,
}

impl Default for UnlistedWorker {
    fn default() -> Self {
        let (news_sender, news) = mpsc::unbounded_channel();
        Self {
            detections: BTreeMap::new(),
            is_online: false,
            targets: Vec::new(),
            following: JoinSet::new(),
            may_write: false,
            listing: JoinSet::new(),
            news_sender,
            news,
        }
    }
}

impl UnlistedWorker {
    /// Saves the addresses of a round that may write.
    pub fn note_round(&mut self, context: UnlistedContext<'_>, round: &RoundOutcome, now: u64) {
        for report in &round.detections {
            if report.named_source.is_none() && report.uplink.is_none() {
                self.detections.insert(report.family(), Arc::clone(report));
                self.targets.retain(|target| Family::of(*target) != report.family());
            }
        }
        self.note_results(context, &round.detections, &round.records, now);
    }

    /// The same for records whose provider has answered after the end of their round.
    pub fn note_late_results(
        &mut self,
        context: UnlistedContext<'_>,
        events: &[RecordEvent],
        now: u64,
    ) {
        // A later round may have detected another address. Hostnames must not return to this one.
        let is_latest = |address: IpAddr| {
            self.detections.get(&Family::of(address)).is_some_and(|latest| {
                let is_same = latest.address() == Some(address)
                    || latest.equivalent_addresses.contains(&address);
                is_same && is_default_route(latest)
            })
        };
        let is_current = |event: &&RecordEvent| desired_address(event).is_some_and(is_latest);
        let events = events.iter().filter(is_current).collect_vec();

        let detections = self.detections.values().cloned().collect_vec();
        self.note_results(context, &detections, events, now);
    }

    fn note_results<'a>(
        &mut self,
        UnlistedContext { settings, setup, state }: UnlistedContext<'_>,
        detections: &[Arc<DetectionReport>],
        events: impl IntoIterator<Item = &'a RecordEvent>,
        now: u64,
    ) {
        if !setup.can_list_zones() {
            return;
        }

        let targets =
            own_addresses::note_results(detections, events, settings, &mut state.lock(), now);
        self.is_online |= targets.is_some();
        self.targets.extend(targets.into_iter().flatten());
    }

    /// Starts the requests that are due after the results so far. `zones` has the zone of each
    /// configured record, unless that record fails.
    pub fn start_due_work(
        &mut self,
        context: UnlistedContext<'_>,
        zones: &[Option<&str>],
        now: u64,
    ) {
        if self.following.is_empty() {
            let targets = self.targets.drain(..).unique().collect();
            if let Some(follow_up) = FollowUp::find(context, zones, targets, now) {
                self.start_following(follow_up, context);
            }
        }

        if std::mem::take(&mut self.is_online)
            && let Some(due) = DueZones::find(context, zones, now)
        {
            due.note_attempt(&mut context.state.lock());
            self.listing.spawn(due.list());
        }
    }

    fn start_following(&mut self, follow_up: FollowUp, context: UnlistedContext<'_>) {
        let settings = context.settings.clone();
        let setup = context.setup.clone();
        let state = context.state.clone();
        let sender = self.news_sender.clone();

        self.may_write = follow_up.may_write;
        self.following.spawn(async move {
            let context = UnlistedContext { settings: &settings, setup: &setup, state: &state };
            // The receiver is only gone when the daemon stops.
            follow_up.run(context, |news| drop(sender.send(news))).await;
        });
    }

    /// Whether unlisted hostnames may be changing now.
    pub fn is_updating(&self) -> bool {
        self.may_write && !self.following.is_empty()
    }

    /// Waits for the next result. The future can be dropped without losing one.
    pub async fn next(&mut self) -> UnlistedEvent {
        // The news of an update come before its end.
        tokio::select! {
            biased;
            Some(news) = self.news.recv() => UnlistedEvent::Following(news),
            Some(_) = self.following.join_next() => UnlistedEvent::FollowingEnded,
            Some(Ok(listings)) = self.listing.join_next() => UnlistedEvent::Listed(listings),
        }
    }
}
