//! Tells the caller of a step whether it has asked a question. Such a step cannot be repeated
//! without the user.

use std::cell::Cell;

tokio::task_local! {
    /// Belongs to the innermost step that is running.
    static HAS_ASKED: Cell<bool>;
}

/// The result of a step.
pub(crate) struct StepOutcome<T> {
    pub(crate) result: T,
    /// Whether the step, or a step within it, has asked a question.
    pub(crate) has_asked: bool,
}

/// Runs a step that may ask questions.
pub(crate) async fn run_step<T>(step: impl Future<Output = T>) -> StepOutcome<T> {
    let with_outcome = async {
        let result = step.await;
        StepOutcome { result, has_asked: HAS_ASKED.with(Cell::get) }
    };
    let outcome = HAS_ASKED.scope(Cell::new(false), with_outcome).await;

    if outcome.has_asked {
        note_question();
    }
    outcome
}

/// Outside of a step, this does nothing.
pub(super) fn note_question() {
    HAS_ASKED.try_with(|has_asked| has_asked.set(true)).ok();
}

#[cfg(test)]
mod tests {
    use super::*;

    #[dynflare_testkit::test]
    async fn a_question_counts_for_its_own_step_and_those_around_it() {
        let outer = run_step(async {
            let asking = run_step(async { note_question() }).await;
            let silent = run_step(async {}).await;
            (asking.has_asked, silent.has_asked)
        });

        let outer = outer.await;
        assert_eq!(outer.result, (true, false));
        assert!(outer.has_asked);
    }
}
