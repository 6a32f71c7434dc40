//! The commit thread, which makes all changes to zones. It applies waiting changes together, writes
//! them with one sync, and reports each result once it is durable. Readers see a change from then
//! on and never wait for the disk.

use crate::answer::AnswerWriter;
use crate::change::{self, ChangeError, EncodedRrSetChange};
use crate::draft::{PendingNames, ZoneDraft, ZoneDraftOutcome};
use crate::journal::JournalStore;
use crate::message::{ParsedDnsRequest, Rcode};
use crate::open::ReconfigurationPlan;
use crate::settings::{KeySettings, NameServerSetupError, ServedZoneSettings};
use crate::state::{SharedZoneTable, ZoneChanges, ZoneTable};
use crate::tsig::TsigSigner;
use crate::update::DnsUpdateRequest;
use std::collections::BTreeMap;
use tokio::sync::mpsc::{self, Receiver};
use tokio::sync::oneshot;

/// The most changes in one commit.
const MAX_BATCH: usize = 1024;
/// The most changes that can wait.
pub(crate) const MAX_WAITING: usize = 4096;

/// An update that has been checked as far as possible without its zone. It takes effect only when
/// it is submitted.
#[must_use = "an update has no effect and gets no answer until it is submitted"]
pub struct PreparedDnsUpdate {
    pub(crate) jobs: mpsc::Sender<ZoneWriterCommand>,
    /// The key of the zone.
    pub(crate) zone: Box<[u8]>,
    pub(crate) update: DnsUpdateRequest,
    pub(crate) answer: DnsAnswerTemplate,
}

/// The answer to an update, complete except for the response code, which is not known yet.
pub(crate) struct DnsAnswerTemplate {
    octets: Vec<u8>,
    signing: TsigSigner,
}

impl DnsAnswerTemplate {
    pub(crate) fn new(request: &ParsedDnsRequest<'_>, signing: TsigSigner) -> Self {
        let mut octets = Vec::with_capacity(128);
        AnswerWriter::answering(request, &mut octets).finish(request.edns, Rcode::NoError);
        Self { octets, signing }
    }

    fn fill(mut self, rcode: Rcode) -> Vec<u8> {
        self.octets[3] |= (rcode as u16).to_be_bytes()[1] & 15;
        self.signing.sign_now(&mut self.octets);
        self.octets
    }
}

impl PreparedDnsUpdate {
    /// Submits the update. `answer` receives the answer in wire form once the change is durable, or
    /// SERVFAIL at once if too many changes are waiting. It runs on the commit thread, so it must
    /// only send the answer and return.
    pub fn submit(self, answer: impl FnOnce(&[u8]) + Send + 'static) {
        let Self { jobs, zone, update, answer: template } = self;
        let notify: UpdateCallback = Box::new(move |rcode| answer(&template.fill(rcode)));
        match jobs.try_reserve() {
            Ok(permit) => {
                permit.send(ZoneWriterCommand::Job(zone, ZoneWriterJob::Update(update, notify)));
            }
            Err(_) => notify(Rcode::ServFail),
        }
    }

    /// Submits the update and waits for the answer in wire form. `None` if the server stops first.
    pub async fn submit_and_wait(self) -> Option<Vec<u8>> {
        let (sender, receiver) = oneshot::channel();
        self.submit(move |answer| {
            // The receiver may have been dropped.
            let _: Result<(), _> = sender.send(answer.to_vec());
        });
        receiver.await.ok()
    }
}

/// Receives the result of a change made by the program itself.
type ChangeSender = oneshot::Sender<Result<u32, ChangeError>>;
/// Receives the response code of an update.
type UpdateCallback = Box<dyn FnOnce(Rcode) + Send>;

/// A change to be made, with the receiver of its result.
pub(crate) enum ZoneWriterJob {
    /// Made by the program itself.
    Change(Vec<EncodedRrSetChange>, ChangeSender),
    /// Received as a DNS update.
    Update(DnsUpdateRequest, UpdateCallback),
}

/// A command for the commit thread.
pub(crate) enum ZoneWriterCommand {
    /// Changes the zone with this key.
    Job(Box<[u8]>, ZoneWriterJob),
    /// Replaces the settings: zones and keys.
    Settings(
        Vec<ServedZoneSettings>,
        Vec<KeySettings>,
        oneshot::Sender<Result<(), NameServerSetupError>>,
    ),
}

/// The result of a change, with the callback that receives it.
enum CommitOutcome {
    Change(Result<u32, ChangeError>, ChangeSender),
    Update(Rcode, UpdateCallback),
}

/// Runs the commit thread until all senders are dropped.
pub(crate) fn run_zone_writer(
    shared: &SharedZoneTable,
    mut journal: Option<JournalStore>,
    mut commands: Receiver<ZoneWriterCommand>,
) {
    let mut batch = Vec::with_capacity(MAX_BATCH);
    while commands.blocking_recv_many(&mut batch, MAX_BATCH) > 0 {
        let mut jobs = Vec::with_capacity(batch.len());
        for command in batch.drain(..) {
            match command {
                ZoneWriterCommand::Job(zone, job) => jobs.push((zone, job)),
                ZoneWriterCommand::Settings(zones, keys, sender) => {
                    commit(shared, journal.as_mut(), std::mem::take(&mut jobs));
                    // The receiver may have been dropped.
                    let _: Result<(), _> =
                        sender.send(arrange(shared, journal.as_mut(), zones, keys));
                }
            }
        }
        commit(shared, journal.as_mut(), jobs);
    }
}

/// Applies new settings to the zones.
fn arrange(
    shared: &SharedZoneTable,
    journal: Option<&mut JournalStore>,
    zones: Vec<ServedZoneSettings>,
    keys: Vec<KeySettings>,
) -> Result<(), NameServerSetupError> {
    let state = shared.read();
    let plan = ReconfigurationPlan::new(&state, zones, keys)?;
    plan.save(&state, journal)?;
    drop(state);
    shared.update(|state| plan.apply(state));
    Ok(())
}

/// Applies changes one after the other, writes them together, and reports the results.
fn commit(
    shared: &SharedZoneTable,
    journal: Option<&mut JournalStore>,
    jobs: Vec<(Box<[u8]>, ZoneWriterJob)>,
) {
    let mut pending: BTreeMap<Box<[u8]>, PendingNames> = BTreeMap::new();
    // This thread is the only writer, so the state read here is still current when the changes are
    // applied below.
    let state = shared.read();
    let outcomes: Vec<CommitOutcome> =
        jobs.into_iter().map(|job| make(&state, &mut pending, job)).collect();
    pending.retain(|_, names| !names.is_empty());
    let changes: ZoneChanges =
        pending.into_iter().map(|(key, names)| (*state.zones[&key].zone.origin(), names)).collect();
    let written = journal
        .filter(|_| !changes.is_empty())
        .map_or(Ok(()), |journal| journal.commit(&state, &changes));
    drop(state);
    if written.is_ok() && !changes.is_empty() {
        shared.update(|state| state.apply(&changes));
    }
    let failure = written.err().map(|error| error.to_string());
    for one in outcomes {
        match (one, &failure) {
            // The caller may have stopped waiting. The change is made anyway.
            (CommitOutcome::Change(Ok(_), sender), Some(error)) => {
                drop(sender.send(Err(ChangeError::Store(error.clone()))));
            }
            (CommitOutcome::Change(result, sender), _) => drop(sender.send(result)),
            (CommitOutcome::Update(Rcode::NoError, notify), Some(_)) => notify(Rcode::ServFail),
            (CommitOutcome::Update(rcode, notify), _) => notify(rcode),
        }
    }
}

/// Applies one change on top of the earlier ones of its batch. If it fails, the batch stays as it
/// is.
fn make(
    state: &ZoneTable,
    pending: &mut BTreeMap<Box<[u8]>, PendingNames>,
    (key, job): (Box<[u8]>, ZoneWriterJob),
) -> CommitOutcome {
    let zone = state.served_zone(&key);
    let batch = pending.entry(key).or_default();
    let draft = zone.map(|zone| ZoneDraft::new(&zone.zone, batch));
    let add_to = |batch: &mut PendingNames, outcome: ZoneDraftOutcome| {
        batch.extend(outcome.names);
        outcome.serial
    };
    match job {
        ZoneWriterJob::Change(changes, sender) => {
            let result =
                draft.ok_or(ChangeError::Stopped).and_then(|draft| change::apply(draft, &changes));
            CommitOutcome::Change(result.map(|outcome| add_to(batch, outcome)), sender)
        }
        ZoneWriterJob::Update(update, notify) => {
            let result = draft.ok_or(Rcode::NotAuth).and_then(|draft| update.apply(draft));
            let error = result.map(|outcome| add_to(batch, outcome)).err();
            CommitOutcome::Update(error.unwrap_or(Rcode::NoError), notify)
        }
    }
}
