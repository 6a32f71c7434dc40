//! What a task has done, in one sentence.

/// A sentence such as "added home.example.org". The names are kept apart, because the history
/// repeats it for each one.
#[derive(Clone, Debug, Default, derive_more::Display)]
#[display("{start}{}{end}", names.as_deref().unwrap_or_default())]
pub struct TaskSummary {
    start: String,
    names: Option<String>,
    end: String,
}

impl TaskSummary {
    /// A verb, followed by a list of names.
    pub(super) fn of_names(verb: &str, names: String) -> Self {
        Self { start: format!("{verb} "), names: Some(names), end: String::new() }
    }

    /// A list of names, followed by what is true of each of them now.
    pub fn of_result(names: String, result: &str) -> Self {
        Self { start: String::new(), names: Some(names), end: format!(": {result}") }
    }

    pub(super) fn replace_names(&mut self, names: String) {
        self.names = Some(names);
    }

    pub(super) fn append(&mut self, text: &str) {
        self.end.push_str(text);
    }

    /// Adds a further thing that was done.
    pub(super) fn add_step(&mut self, step: String) {
        if self.start.is_empty() {
            self.start = step;
        } else {
            self.append(&format!(" and {step}"));
        }
    }

    /// The same sentence about other names.
    pub(super) fn for_names(&self, names: &str) -> String {
        let names = if self.names.is_some() { names } else { "" };
        format!("{}{names}{}", self.start, self.end)
    }
}

impl<T: Into<String>> From<T> for TaskSummary {
    fn from(sentence: T) -> Self {
        Self { start: sentence.into(), ..Self::default() }
    }
}
