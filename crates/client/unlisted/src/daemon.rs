//! Looks after the unlisted hostnames in the daemon. All requests are sent in the background, so no
//! update of a configured record waits for them.

use crate::address_facts::{self, desired_address, is_default_route, omitted_address};
use crate::due_listings::{CheckOrigin, DueListings, DueZones};
use crate::first_run::FirstChanges;
use crate::follow::{FollowNews, FollowUp};
use crate::zones::UnlistedContext;
use dynflare_config::Settings;
use dynflare_core::Timestamp;
use dynflare_core::address::Family;
use dynflare_engine::detection::DetectionReport;
use dynflare_engine::event::RecordEvent;
use dynflare_engine::round::RoundOutcome;
use dynflare_engine::state::StateHandle;
use dynflare_report::hostname_search::notes::UnlistedNote;
use dynflare_round_setup::RoundSetup;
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
    /// The first check has replaced an address that other hostnames still have.
    FirstRun(UnlistedNote),
}

/// The work that continues between rounds. Dropping it cancels its requests.
pub struct UnlistedWorker {
    /// The latest detection of each family on the default route, even if it has no result.
    detections: BTreeMap<Family, Arc<DetectionReport>>,
    /// Whether a record has confirmed an address since due zones were last looked for.
    is_online: bool,
    /// Who has started that check.
    origin: CheckOrigin,
    /// The confirmed addresses that no update has dealt with yet.
    targets: Vec<IpAddr>,
    /// At most one update, because its writes could otherwise overtake those for a newer address.
    following: JoinSet<()>,
    /// Whether that update may change records.
    may_write: bool,
    listing: JoinSet<DueListings>,
    first_changes: FirstChanges,
    first_listing: JoinSet<Option<UnlistedNote>>,
    news_sender: mpsc::UnboundedSender<FollowNews>,
    news: mpsc::UnboundedReceiver<FollowNews>,
}

/// What a task in the background needs of its context, which a reload can replace meanwhile.
struct OwnedContext {
    settings: Settings,
    setup: RoundSetup,
    state: StateHandle,
}

impl OwnedContext {
    fn new(UnlistedContext { settings, setup, state }: UnlistedContext<'_>) -> Self {
        Self { settings: settings.clone(), setup: setup.clone(), state: state.clone() }
    }

    fn context(&self) -> UnlistedContext<'_> {
        UnlistedContext { settings: &self.settings, setup: &self.setup, state: &self.state }
    }
}

impl Default for UnlistedWorker {
    fn default() -> Self {
        let (news_sender, news) = mpsc::unbounded_channel();
        Self {
            detections: BTreeMap::new(),
            is_online: false,
            origin: CheckOrigin::Automatic,
            targets: Vec::new(),
            following: JoinSet::new(),
            may_write: false,
            listing: JoinSet::new(),
            first_changes: FirstChanges::default(),
            first_listing: JoinSet::new(),
            news_sender,
            news,
        }
    }
}

impl UnlistedWorker {
    /// Notes that the user has asked for the next check.
    pub fn request_listing(&mut self) {
        self.origin = CheckOrigin::User;
    }

    /// Saves the addresses of a round that may write.
    pub fn note_round(
        &mut self,
        context: UnlistedContext<'_>,
        round: &RoundOutcome,
        now: Timestamp,
    ) {
        for report in &round.detections {
            if report.named_source.is_none() && report.uplink.is_none() {
                self.detections.insert(report.family(), Arc::clone(report));
                self.targets.retain(|target| Family::of(*target) != report.family());
            }
        }
        self.note_results(context, &round.detections, &round.records.iter().collect_vec(), now);
    }

    /// The same for records whose provider has answered after the end of their round.
    pub fn note_late_results(
        &mut self,
        context: UnlistedContext<'_>,
        events: &[RecordEvent],
        now: Timestamp,
    ) {
        // A later round may have detected another address. Hostnames must not return to this one.
        let is_latest = |address: IpAddr| {
            self.detections.get(&Family::of(address)).is_some_and(|latest| {
                let is_same = latest.address() == Some(address)
                    || latest.equivalent_addresses.contains(&address);
                is_same && is_default_route(latest)
            })
        };
        let is_current = |event: &&RecordEvent| {
            desired_address(event).or_else(|| omitted_address(event)).is_some_and(is_latest)
        };
        let events = events.iter().filter(is_current).collect_vec();

        let detections = self.detections.values().cloned().collect_vec();
        self.note_results(context, &detections, &events, now);
    }

    fn note_results(
        &mut self,
        context: UnlistedContext<'_>,
        detections: &[Arc<DetectionReport>],
        events: &[&RecordEvent],
        now: Timestamp,
    ) {
        let UnlistedContext { settings, setup, state } = context;
        if !setup.can_list_zones() {
            return;
        }

        self.first_changes.note(context, events);
        let targets =
            address_facts::note_results(detections, events, settings, &mut state.lock(), now);
        self.is_online |= targets.is_some();
        self.targets.extend(targets.into_iter().flatten());
    }

    /// Starts the requests that are due after the results so far. `zones` has the zone of each
    /// configured record, unless that record fails.
    pub fn start_due_work(
        &mut self,
        context: UnlistedContext<'_>,
        zones: &[Option<&str>],
        now: Timestamp,
    ) {
        self.start_first_listing(context, zones, now);

        if self.following.is_empty() {
            let targets = self.targets.drain(..).unique().collect();
            if let Some(follow_up) = FollowUp::find(context, zones, targets, now) {
                self.start_following(follow_up, context);
            }
        }

        if std::mem::take(&mut self.is_online)
            && let Some(due) = DueZones::find(context, zones, std::mem::take(&mut self.origin), now)
        {
            due.note_attempt(&mut context.state.lock());
            self.listing.spawn(due.list());
        }
    }

    fn start_first_listing(
        &mut self,
        context: UnlistedContext<'_>,
        zones: &[Option<&str>],
        now: Timestamp,
    ) {
        let changes = std::mem::take(&mut self.first_changes);
        let changed_zones = changes.zones(context, zones, now);
        if changed_zones.is_empty() {
            return;
        }

        let owned = OwnedContext::new(context);
        self.first_listing
            .spawn(async move { changes.describe(owned.context(), &changed_zones).await });
    }

    fn start_following(&mut self, follow_up: FollowUp, context: UnlistedContext<'_>) {
        let owned = OwnedContext::new(context);
        let sender = self.news_sender.clone();

        self.may_write = follow_up.may_write;
        self.following.spawn(async move {
            // The receiver is only gone when the daemon stops.
            follow_up.run(owned.context(), |news| drop(sender.send(news))).await;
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
            Some(Ok(Some(note))) = self.first_listing.join_next() => UnlistedEvent::FirstRun(note),
        }
    }
}
