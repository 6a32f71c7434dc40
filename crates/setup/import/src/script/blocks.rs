//! Follows the structure of a script, word by word: its conditions and its functions.

use crate::place::ImportPlace;
use crate::shell::{CONDITION, PIPE, SEQUENCE, ShellWord};

/// The words after which another command begins.
pub(crate) const COMMAND_PREFIXES: [&str; 9] =
    ["!", "{", "do", "elif", "else", "if", "then", "until", "while"];

/// A function of a script.
pub(crate) struct ScriptFunction {
    pub(crate) name: String,
    /// Where its opening brace is.
    pub(crate) start: ImportPlace,
    /// Its expanded words, including the closing brace. An operator stands for each line break.
    pub(crate) body: Vec<ShellWord>,
}

/// The name and the value of a variable before a conditional assignment.
pub(super) type EarlierValue = (String, String);

#[derive(Clone, Copy, PartialEq, Eq)]
enum BlockKind {
    If,
    Case,
    /// The commands after `&&` or `||`.
    List,
    Braces,
    Function,
}

struct Block {
    kind: BlockKind,
    /// Whether a condition decides if it runs.
    is_conditional: bool,
    /// The values that return at its end.
    earlier_values: Vec<EarlierValue>,
}

/// The blocks that are open at the current word.
#[derive(Default)]
pub(super) struct Blocks {
    open: Vec<Block>,
    /// Whether the current command already has its program.
    has_program: bool,
    /// The previous word of the line.
    previous: String,
    /// The name of a function whose opening brace comes next.
    announced: Option<String>,
    function: Option<ScriptFunction>,
    pub(super) functions: Vec<ScriptFunction>,
}

impl Blocks {
    /// Whether the next word begins a command.
    pub(super) fn is_at_command(&self) -> bool {
        !self.has_program
    }

    pub(super) fn is_conditional(&self) -> bool {
        self.open.last().is_some_and(|block| block.is_conditional)
    }

    pub(super) fn is_in_function(&self) -> bool {
        self.function.is_some()
    }

    /// Lets a value return at the end of the current branch.
    pub(super) fn restore_later(&mut self, value: EarlierValue) {
        if let Some(block) = self.open.last_mut() {
            block.earlier_values.push(value);
        }
    }

    /// Notes the end of a line. Returns the values of the branches that end there.
    pub(super) fn end_line(&mut self, place: ImportPlace) -> Vec<EarlierValue> {
        if [CONDITION, PIPE].contains(&self.previous.as_str()) {
            return Vec::new();
        }
        self.note(&ShellWord { text: SEQUENCE.to_owned(), place })
    }

    /// Notes a word that has no effect on the blocks, such as an assignment. Returns the previous
    /// one.
    pub(super) fn advance(&mut self, word: &ShellWord) -> String {
        if let Some(function) = &mut self.function {
            function.body.push(word.clone());
        }
        std::mem::replace(&mut self.previous, word.text.clone())
    }

    /// Notes a word that is no assignment. Returns the values of the branches that end with it, in
    /// the order in which they return.
    pub(super) fn note(&mut self, word: &ShellWord) -> Vec<EarlierValue> {
        let previous = self.advance(word);
        let text = word.text.as_str();
        let is_first = !self.has_program;
        self.has_program = !is_first || !COMMAND_PREFIXES.contains(&text);

        if [SEQUENCE, PIPE, CONDITION].contains(&text) {
            self.has_program = false;
            return self.note_operator(text);
        }
        if self.is_in(BlockKind::Case) && (is_first || previous == "in") && is_pattern(text) {
            self.has_program = false;
            return self.next_branch();
        }
        if self.note_function(word, &previous, is_first) || !is_first {
            return Vec::new();
        }

        match text {
            "if" => self.begin(BlockKind::If),
            "case" => self.begin(BlockKind::Case),
            "{" => self.begin(BlockKind::Braces),
            "elif" | "else" => return self.next_branch(),
            "fi" => return self.end(BlockKind::If),
            "esac" => return self.end(BlockKind::Case),
            "}" if self.is_in(BlockKind::Function) => {
                self.functions.extend(self.function.take());
                return self.end(BlockKind::Function);
            }
            "}" => return self.end(BlockKind::Braces),
            _ => {}
        }
        Vec::new()
    }

    fn note_operator(&mut self, operator: &str) -> Vec<EarlierValue> {
        if operator == SEQUENCE {
            return self.end(BlockKind::List);
        }
        if operator == CONDITION && !self.is_in(BlockKind::List) {
            self.begin(BlockKind::List);
        }
        Vec::new()
    }

    /// Returns whether the word belongs to `NAME() {` or `function NAME {`.
    fn note_function(&mut self, word: &ShellWord, previous: &str, is_first: bool) -> bool {
        let head = word.text.strip_suffix('{').unwrap_or(&word.text);
        if head == "()" {
            self.announced = Some(previous.to_owned());
        } else if previous == "function" || is_first && head.ends_with("()") {
            self.announced = Some(head.trim_end_matches("()").to_owned());
        } else if !head.is_empty() || self.announced.is_none() {
            self.announced = None;
            return false;
        }

        if word.text.ends_with('{')
            && let Some(name) = self.announced.take()
        {
            self.has_program = false;
            if self.function.is_some() {
                self.begin(BlockKind::Braces);
            } else {
                self.function = Some(ScriptFunction { name, start: word.place, body: Vec::new() });
                self.begin(BlockKind::Function);
            }
        }
        true
    }

    fn is_in(&self, kind: BlockKind) -> bool {
        self.open.last().is_some_and(|block| block.kind == kind)
    }

    fn begin(&mut self, kind: BlockKind) {
        let is_conditional =
            self.is_conditional() || !matches!(kind, BlockKind::Braces | BlockKind::Function);
        self.open.push(Block { kind, is_conditional, earlier_values: Vec::new() });
    }

    fn next_branch(&mut self) -> Vec<EarlierValue> {
        let values = self.open.last_mut().map(|block| std::mem::take(&mut block.earlier_values));
        values.into_iter().flatten().rev().collect()
    }

    /// Ends the current block if it has this kind. A stray word, as in a here-document, ends none.
    fn end(&mut self, kind: BlockKind) -> Vec<EarlierValue> {
        if !self.is_in(kind) {
            return Vec::new();
        }
        let values = self.next_branch();
        self.open.pop();
        values
    }
}

/// Whether a word is the pattern of a branch of `case`, such as `--proxy)`.
pub(crate) fn is_pattern(word: &str) -> bool {
    word.ends_with(')') && !word.contains("$(")
}
