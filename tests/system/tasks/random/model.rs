//! The random test runs tasks such as `add` and `remove` while things go wrong, so it cannot know
//! in advance which of them will succeed. But whatever a task has reported must stay true.
//!
//! This module keeps a model of those reports, and says what the configuration file, DNS and the
//! status must contain.

use super::machine::{Machine, TOKENS};
use dynflare_core::pacing::random::Random;
use serde_json::Value;

/// The list at the start. No task removes these names, so that each account always has one.
pub(super) const INITIAL_RECORDS: &str = r#"records = [
  # comment 0
  "cloudflare:example.org:A:anchor?ttl=300&proxied=false",
  "rfc2136:example.org:A:anchor?ttl=300",
  "cloudflare:example.net:A:hidden",
  "noip:auto:A:router.example.com",
]"#;

/// The records that the tasks change. One name is in both accounts.
const SLOTS: [Slot; 6] = [
    Slot { account: Account::Cloudflare, name: "a" },
    Slot { account: Account::Cloudflare, name: "b" },
    Slot { account: Account::Cloudflare, name: "both" },
    Slot { account: Account::Knot, name: "both" },
    Slot { account: Account::Knot, name: "c" },
    Slot { account: Account::Knot, name: "d" },
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Account {
    Cloudflare,
    Knot,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Slot {
    pub(super) account: Account,
    pub(super) name: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct DnsRecord {
    pub(super) address: String,
    pub(super) ttl: u32,
}

/// An entry of the list `records`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Entry {
    ttl: u32,
    is_paused: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Add { ttl: u32 },
    SetTtl(u32),
    Pause,
    Resume,
    Remove { deletes_records: bool },
    Login { token: usize },
}

#[derive(Clone, Debug)]
pub(super) struct Task {
    action: Action,
    /// The indices in [`SLOTS`].
    slots: Vec<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum TaskOutcome {
    Acknowledged,
    Failed { lists_remains: bool },
    Killed,
}

#[derive(Clone, Debug, Default)]
struct SlotModel {
    entry: Option<Entry>,
    /// The records while no check may write them. `None` until they are read, if a check may still
    /// be writing.
    frozen: Option<Vec<DnsRecord>>,
    /// The TTL in DNS while checks update the record. `None` until it is read, if nothing has
    /// promised one.
    ttl: Option<u32>,
    /// Whether a task has removed it, so that the status must not list it.
    is_forgotten: bool,
}

pub(super) struct Model {
    slots: [SlotModel; SLOTS.len()],
    /// The index in [`TOKENS`].
    token: usize,
    comments: usize,
    foreign_data: Option<Vec<String>>,
}

/// Something that is not as the model says.
pub(super) struct Difference {
    pub(super) text: String,
    /// Whether a check may still correct it.
    pub(super) can_settle: bool,
}

impl Slot {
    fn account(self) -> &'static str {
        if self.account == Account::Cloudflare { "cloudflare" } else { "rfc2136" }
    }

    fn head(self) -> String {
        format!("{}:example.org:A:{}", self.account(), self.name)
    }

    /// Its entry in the file.
    fn entry(self, machine: &Machine) -> Option<Entry> {
        let file: toml::Table =
            machine.read("dynflare.toml").parse().expect("the file is always complete");
        let texts =
            file["records"].as_array().expect("a list").iter().filter_map(toml::Value::as_str);
        let options: Vec<&str> =
            texts.filter_map(|text| text.strip_prefix(&format!("{}?", self.head()))).collect();
        machine.expect(options.len() <= 1, || format!("{self:?} is listed twice"));

        let is_paused = options.first()?.ends_with("&paused=true");
        let ttl = options[0].replace("&proxied=false", "").replace("&paused=true", "");
        let ttl = ttl.trim_start_matches("ttl=").parse();
        machine.expect(ttl.is_ok(), || format!("{self:?} has other options"));
        Some(Entry { ttl: ttl.ok()?, is_paused })
    }
}

impl Task {
    pub(super) fn words(&self) -> Vec<String> {
        let name = |index: &usize| {
            format!("{}:{}.example.org", SLOTS[*index].account(), SLOTS[*index].name)
        };
        let names = self.slots.iter().map(name).collect::<Vec<_>>().join(" ");
        let line = match self.action {
            Action::Add { ttl } => {
                let records =
                    self.slots.iter().map(|index| format!("{}?ttl={ttl}", SLOTS[*index].head()));
                format!("add --yes {}", records.collect::<Vec<_>>().join(" "))
            }
            Action::SetTtl(ttl) => format!("set --yes {names} ttl={ttl}"),
            Action::Pause => format!("set {names} paused=true"),
            Action::Resume => format!("set --yes {names} paused=false"),
            Action::Remove { deletes_records: true } => format!("remove {names} --delete-records"),
            Action::Remove { deletes_records: false } => format!("remove {names} --keep-records"),
            Action::Login { token } => {
                format!("login --yes cloudflare --token-file ./{}", TOKENS[token].0)
            }
        };
        line.split(' ').map(str::to_owned).collect()
    }

    pub(super) fn can_succeed(&self) -> bool {
        self.action != Action::Login { token: TOKENS.len() - 1 }
    }
}

impl Action {
    fn entry_after(self, entry: Option<Entry>) -> Option<Entry> {
        match self {
            Self::Add { ttl } => Some(Entry { ttl, is_paused: false }),
            Self::SetTtl(ttl) => Some(Entry { ttl, ..entry? }),
            Self::Pause | Self::Resume => Some(Entry { is_paused: self == Self::Pause, ..entry? }),
            Self::Remove { .. } => None,
            Self::Login { .. } => entry,
        }
    }
}

impl TaskOutcome {
    pub(super) fn index(self) -> usize {
        match self {
            Self::Acknowledged => 0,
            Self::Failed { .. } => 1,
            Self::Killed => 2,
        }
    }
}

impl SlotModel {
    fn is_updated(&self) -> bool {
        self.entry.is_some_and(|entry| !entry.is_paused)
    }
}

pub(super) fn pick(random: &mut Random, count: usize) -> usize {
    usize::try_from(random.below(count as u64)).expect("it is small")
}

impl Model {
    pub(super) fn new() -> Self {
        Self { slots: Default::default(), token: 0, comments: 1, foreign_data: None }
    }

    /// Tasks that are possible now. They concern different records, so their order does not matter.
    pub(super) fn choose_tasks(&self, count: usize, random: &mut Random) -> Vec<Task> {
        let mut free: Vec<usize> = (0..SLOTS.len()).collect();
        let mut tasks = Vec::new();
        if random.chance(1, 8) {
            tasks.push(Task {
                action: Action::Login { token: pick(random, TOKENS.len()) },
                slots: Vec::new(),
            });
        }

        while tasks.len() < count {
            let mut slots = vec![free.swap_remove(pick(random, free.len()))];
            let (entry, ttl) = (
                self.slots[slots[0]].entry,
                60 * u32::try_from(2 + random.below(9)).expect("it is small"),
            );
            let action = match (entry, random.below(6)) {
                (None, _) => Action::Add { ttl },
                (Some(_), choice @ 0..=2) => Action::Remove { deletes_records: choice > 0 },
                (Some(Entry { is_paused: true, .. }), _) => Action::Resume,
                (Some(_), 3) => Action::Pause,
                (Some(_), _) => Action::SetTtl(ttl),
            };

            let second =
                free.iter().position(|index| self.slots[*index].entry.is_some() == entry.is_some());
            if let Some(position) = second.filter(|_| {
                matches!(action, Action::Add { .. } | Action::Remove { .. }) && random.chance(1, 2)
            }) {
                slots.push(free.swap_remove(position));
            }
            tasks.push(Task { action, slots });
        }
        tasks
    }

    /// Adds or removes an entry with an editor, and adds a comment.
    pub(super) fn edit_by_hand(&mut self, machine: &Machine, random: &mut Random) {
        let index = pick(random, SLOTS.len());
        let (head, slot) = (SLOTS[index].head(), &mut self.slots[index]);
        let mut new_lines = format!("records = [\n  # comment {}\n", self.comments);
        self.comments += 1;

        let entry = slot.entry.xor(Some(Entry { ttl: 120, is_paused: false }));
        new_lines.extend(entry.map(|entry| format!("  \"{head}?ttl={}\",\n", entry.ttl)));
        *slot = SlotModel { entry, ..SlotModel::default() };
        machine.log(format!("by hand: {head} has {entry:?}"));

        let text = machine.read("dynflare.toml");
        let lines = text.split_inclusive('\n').filter(|line| !line.contains(&format!("{head}?")));
        machine.write(
            "dynflare.toml",
            &lines.collect::<String>().replace("records = [\n", &new_lines),
        );
    }

    pub(super) fn read_records(machine: &Machine, task: &Task) -> Vec<Vec<DnsRecord>> {
        task.slots.iter().map(|index| machine.records(SLOTS[*index])).collect()
    }

    /// Notes the end of a task. `records` are those that it has left.
    pub(super) fn note(
        &mut self,
        task: &Task,
        outcome: TaskOutcome,
        records: &[Vec<DnsRecord>],
        machine: &Machine,
        is_disk_full: bool,
    ) {
        let has_new_token = |token: usize| machine.read("token").trim() == TOKENS[token].1;
        let has_new_entry =
            |index: &usize| SLOTS[*index].entry(machine) != self.slots[*index].entry;
        let is_saved = match (outcome, task.action) {
            (TaskOutcome::Killed, Action::Login { token }) => has_new_token(token),
            (TaskOutcome::Killed, _) => task.slots.iter().any(has_new_entry),
            _ => outcome == TaskOutcome::Acknowledged,
        };
        if let (true, Action::Login { token }) = (is_saved, task.action) {
            machine.expect(task.can_succeed(), || "a token that cannot write was saved".to_owned());
            self.token = token;
        }

        for (index, records) in task.slots.iter().zip(records) {
            let slot = &mut self.slots[*index];
            let had_record =
                slot.ttl.is_some() || slot.frozen.as_ref().is_some_and(|frozen| !frozen.is_empty());
            if is_saved {
                slot.entry = task.action.entry_after(slot.entry);
                slot.is_forgotten =
                    slot.entry.is_none() && outcome == TaskOutcome::Acknowledged && !is_disk_full;
            }

            let may_delete = task.action == Action::Remove { deletes_records: true }
                && (is_saved || outcome == TaskOutcome::Failed { lists_remains: true });
            machine.expect(may_delete || !had_record || !records.is_empty(), || {
                format!("{task:?} has lost a record")
            });

            match (outcome, task.action) {
                (TaskOutcome::Failed { lists_remains: false }, _) => continue,
                (TaskOutcome::Acknowledged, Action::Add { ttl } | Action::SetTtl(ttl)) => {
                    let expected = [DnsRecord { address: machine.address(), ttl }];
                    machine
                        .expect(*records == expected, || format!("{task:?} has left {records:?}"));
                    slot.ttl = Some(ttl);
                }
                (TaskOutcome::Acknowledged, Action::Remove { deletes_records: true }) => {
                    machine.expect(records.is_empty(), || format!("{task:?} has left {records:?}"));
                }
                (TaskOutcome::Acknowledged, _) => slot.ttl = None,
                (TaskOutcome::Failed { .. } | TaskOutcome::Killed, _) => {
                    (slot.ttl, slot.is_forgotten) = (None, false);
                }
            }
            slot.frozen = (outcome == TaskOutcome::Acknowledged).then(|| records.clone());
        }
    }

    /// Compares everything with the model. If it agrees, the model learns what it has left open.
    pub(super) fn compare(&mut self, machine: &Machine, status: &Value) -> Result<(), Difference> {
        self.compare_files(machine)?;
        let records = SLOTS.map(|slot| machine.records(slot));
        for ((slot, model), records) in SLOTS.iter().zip(&self.slots).zip(&records) {
            compare_slot(*slot, model, records, machine, status)?;
        }
        for account in [Account::Cloudflare, Account::Knot] {
            let (slot, entry) =
                (Slot { account, name: "anchor" }, Some(Entry { ttl: 300, is_paused: false }));
            compare_slot(
                slot,
                &SlotModel { entry, ttl: Some(300), ..SlotModel::default() },
                &machine.records(slot),
                machine,
                status,
            )?;
        }

        let foreign_data = machine.foreign_data();
        let expected = self.foreign_data.get_or_insert_with(|| foreign_data.clone());
        require(foreign_data == *expected, false, || {
            format!("other records have changed: {foreign_data:?}")
        })?;

        for (model, records) in self.slots.iter_mut().zip(records) {
            model.ttl = records.first().map(|record| record.ttl).filter(|_| model.is_updated());
            model.frozen = (!model.is_updated()).then_some(records);
        }
        Ok(())
    }

    fn compare_files(&self, machine: &Machine) -> Result<(), Difference> {
        let text = machine.read("dynflare.toml");
        require(
            (0..self.comments).all(|number| text.contains(&format!("# comment {number}\n"))),
            false,
            || "a comment is lost".to_owned(),
        )?;
        require(machine.read("token").trim() == TOKENS[self.token].1, false, || {
            "the file has another token".to_owned()
        })
    }
}

pub(super) fn require(
    condition: bool,
    can_settle: bool,
    text: impl FnOnce() -> String,
) -> Result<(), Difference> {
    if condition { Ok(()) } else { Err(Difference { text: text(), can_settle }) }
}

fn compare_slot(
    slot: Slot,
    model: &SlotModel,
    records: &[DnsRecord],
    machine: &Machine,
    status: &Value,
) -> Result<(), Difference> {
    let entry = slot.entry(machine);
    require(entry == model.entry, false, || {
        format!("the file has {entry:?} for {slot:?}, and not {model:?}")
    })?;

    let dns_text = || format!("DNS has {records:?} for {slot:?}, and not {model:?}");
    if model.is_updated() {
        let is_right = |record: &DnsRecord| {
            record.address == machine.address() && model.ttl.is_none_or(|ttl| ttl == record.ttl)
        };
        require(matches!(records, [record] if is_right(record)), true, dns_text)?;
    } else {
        require(model.frozen.as_ref().is_none_or(|frozen| frozen == records), false, dns_text)?;
    }

    let shown =
        if machine.has_daemon() { &status["status"]["records"] } else { &status["records"] };
    let is_slot = |record: &&Value| {
        record["account"] == slot.account()
            && record["name"] == format!("{}.example.org", slot.name)
    };
    let shown = shown.as_array().into_iter().flatten().find(is_slot);
    let agrees = match (model.entry, shown) {
        (Some(Entry { is_paused: true, .. }), Some(shown)) => {
            shown["state"] == "paused" || shown["paused"] == true
        }
        (Some(Entry { ttl, .. }), Some(shown)) => {
            // A killed task can leave another TTL, which the status must then report.
            let is_right = records[0].ttl == ttl;
            shown["values"][0] == machine.address()
                && shown["failing"].is_null()
                && shown.get("right").is_none_or(|right| *right == is_right)
        }
        (Some(_), None) => false,
        // Without a daemon, the status lists what a killed task or an edit by hand has left.
        (None, shown) => shown.is_none() || !machine.has_daemon() && !model.is_forgotten,
    };
    require(agrees, true, || {
        format!("the status has {shown:?} for {slot:?}, and not {model:?}; DNS has {records:?}")
    })
}
