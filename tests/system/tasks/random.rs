//! Runs random tasks with the real program, while checks run and things go wrong. Whatever a task
//! has acknowledged must stay true, and nothing else may change.
//!
//! Even seeds have a daemon, and odd ones have single runs. `DYNFLARE_TEST_SEED` sets the first
//! seed, `DYNFLARE_TEST_SEEDS` their number (2, or 20 in a long run), and `DYNFLARE_TEST_PROGRAM`
//! another build of the program.

mod machine;
mod model;
mod whole_names;

use dynflare_core::pacing::random::Random;
use dynflare_testkit::length::length;
use machine::{Machine, ProviderBehaviour};
use model::{Model, Task, TaskOutcome};
use std::time::Duration;
use tokio::time::{Instant, sleep};
use whole_names::NameTask;

/// The number of steps for each seed.
const STEPS: usize = 12;

/// How long the checks may take to agree with the model, on a busy machine.
const SETTLING_TIME: Duration = Duration::from_secs(60);

/// What goes wrong during a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Trouble {
    Nothing,
    Provider(ProviderBehaviour),
    FullDisk,
    KilledTask,
    KilledCheck,
}

#[expect(clippy::disallowed_methods, reason = "variables set the length and the seed of the test")]
fn variable(name: &str) -> Option<String> {
    std::env::var(name).ok()
}

#[dynflare_testkit::test]
#[expect(
    clippy::print_stderr,
    reason = "a failure needs its seed, and the counts show what was tested"
)]
async fn the_file_dns_and_the_status_agree_with_what_the_tasks_have_acknowledged() {
    let number = |name, usual| variable(name).map_or(usual, |text| text.parse().expect("a number"));
    let first: u64 = number("DYNFLARE_TEST_SEED", 0);

    for seed in first..first + number("DYNFLARE_TEST_SEEDS", length(2, 20)) {
        let Some(machine) = Machine::new(seed, seed % 2 == 0).await else { return };
        let mut run =
            SeededRun { machine, model: Model::new(), random: Random::new(seed), counts: [0; 3] };

        run.settle().await;
        for _ in 0..STEPS {
            run.step().await;
            run.settle().await;
        }

        // A stop that a failed task has left only shows with the next address.
        run.machine.change_address();
        run.settle().await;

        let [acknowledged, failed, killed] = run.counts;
        eprintln!(
            "seed {seed} passed: {acknowledged} tasks acknowledged, {failed} failed, {killed} \
             killed"
        );
    }
}

struct SeededRun {
    machine: Machine,
    model: Model,
    random: Random,
    /// The tasks that were acknowledged, have failed and were killed.
    counts: [usize; 3],
}

impl SeededRun {
    async fn step(&mut self) {
        if self.random.chance(1, 4) {
            self.model.edit_by_hand(&self.machine, &mut self.random);
        }
        if self.random.chance(1, 3) {
            self.machine.change_address();
        }

        let trouble = self.choose_trouble();
        let count = if self.random.chance(1, 2) { 2 } else { 1 };
        let tasks = self.model.choose_tasks(count, &mut self.random);
        self.machine.log(format!("{trouble:?}: {tasks:?}"));

        match trouble {
            Trouble::Provider(behaviour) => self.machine.set_provider(behaviour),
            Trouble::FullDisk => self.machine.fill_disk(),
            Trouble::Nothing | Trouble::KilledTask | Trouble::KilledCheck => {}
        }
        self.run_tasks(&tasks, trouble).await;
        self.machine.end_trouble();
        if matches!(trouble, Trouble::KilledTask | Trouble::KilledCheck) {
            self.machine.wait_for_knot();
        }
    }

    fn choose_trouble(&mut self) -> Trouble {
        match self.random.below(12) {
            0..=2 => Trouble::Provider(ProviderBehaviour::Slow(Duration::from_millis(
                10 + self.random.below(90),
            ))),
            3 => Trouble::Provider(ProviderBehaviour::RefusesWritesAfter(self.random.below(2))),
            4 => Trouble::Provider(ProviderBehaviour::FailsAfter(self.random.below(8))),
            5 => Trouble::FullDisk,
            6 | 7 => Trouble::KilledTask,
            8 => Trouble::KilledCheck,
            _ => Trouble::Nothing,
        }
    }

    /// Runs the tasks at the same time, with a check that starts at a random moment.
    async fn run_tasks(&mut self, tasks: &[Task], trouble: Trouble) {
        let moments = [(); 2].map(|()| {
            self.machine
                .task_time()
                .mul_f64(f64::from(u32::try_from(self.random.below(120)).expect("small")) / 100.0)
        });
        let machine = &self.machine;
        let name_task = NameTask::choose(machine, &mut self.random);

        let run_task = async |task: Option<&Task>, kill_after: Option<Duration>| {
            let ended = machine.start(&task?.words()).finish(kill_after).await;
            // This is the state that the task has reported. A check must not change it afterwards.
            Some((ended, Model::read_records(machine, task?)))
        };
        let check = async {
            sleep(moments[0] / 2).await;
            let kill_after = (trouble == Trouble::KilledCheck).then_some(moments[1]);
            machine.check(kill_after).await;
        };
        let kill_after = (trouble == Trouble::KilledTask).then_some(moments[1]);
        let (first, second, third, ()) = tokio::join!(
            run_task(tasks.first(), kill_after),
            run_task(tasks.get(1), None),
            machine.start(&name_task.words()).finish(kill_after),
            check
        );

        let must_succeed = matches!(
            trouble,
            Trouble::Nothing | Trouble::KilledTask | Trouble::Provider(ProviderBehaviour::Slow(_))
        );
        name_task.check(&third, must_succeed, machine);
        self.counts[third.outcome().index()] += 1;

        for (task, (ended, records)) in tasks.iter().zip([first, second].into_iter().flatten()) {
            let outcome = ended.outcome();
            self.counts[outcome.index()] += 1;

            let has_failed = matches!(outcome, TaskOutcome::Failed { .. });
            self.machine.expect(!(has_failed && must_succeed && task.can_succeed()), || {
                format!("{task:?} has failed")
            });
            self.model.note(task, outcome, &records, &self.machine, trouble == Trouble::FullDisk);
        }
    }

    /// Runs checks until everything agrees with the model.
    async fn settle(&mut self) {
        let end = Instant::now() + SETTLING_TIME;
        loop {
            let has_time = Instant::now() < end;
            self.machine.check(None).await;
            let status = self.machine.start(&["status", "--json"]).finish(None).await;

            match whole_names::compare(&self.machine)
                .and_then(|()| self.model.compare(&self.machine, &status.json()))
            {
                Ok(()) => return,
                Err(difference) => {
                    self.machine.expect(difference.can_settle && has_time, || {
                        format!(
                            "{}\n{}\n{}",
                            difference.text,
                            status.text,
                            self.machine.read("state/memory.json")
                        )
                    });
                }
            }
            sleep(Duration::from_millis(100)).await;
        }
    }
}
