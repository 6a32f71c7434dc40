//! Replaces variables in texts, as Docker Compose does
//! (<https://docs.docker.com/reference/compose-file/interpolation/>). The syntax is that of shells,
//! with `$$` for a dollar sign.
//!
//! An *expanded* text has the same syntax. Its known variables are replaced, and the others are
//! written as `${NAME}`.

use crate::files::EXPANSION_LIMIT;
use crate::value::{DraftValue, is_name, leading_name};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// The deepest permitted nesting of `${A:-${B}}`.
const MAX_DEPTH: usize = 16;

/// The variables that are set.
#[derive(Clone, Default)]
pub(crate) struct KnownVariables {
    /// The expanded values.
    values: BTreeMap<String, String>,
    /// Variables that have priority.
    outer: Option<Rc<Self>>,
    /// The number of bytes that were inserted into texts. Without a limit, a few lines could expand
    /// to gigabytes.
    inserted_bytes: Rc<Cell<usize>>,
    /// The names of the variables that texts have referred to.
    used_names: Rc<RefCell<BTreeSet<String>>>,
    /// Whether `$(…)` is the output of a command.
    pub(crate) has_commands: bool,
}

impl KnownVariables {
    /// No variables besides these, which have priority over those that are set later.
    pub(crate) fn within(outer: &Rc<Self>) -> Self {
        Self {
            outer: Some(Rc::clone(outer)),
            inserted_bytes: Rc::clone(&outer.inserted_bytes),
            used_names: Rc::clone(&outer.used_names),
            ..Self::default()
        }
    }

    /// The variables of a shell at its start.
    pub(crate) fn of_shell() -> Self {
        Self { has_commands: true, ..Self::default() }
    }

    /// Sets a variable to an expanded text.
    pub(crate) fn insert(&mut self, name: &str, expanded: String) {
        self.values.insert(name.to_owned(), expanded);
    }

    /// The expanded value of a variable.
    pub(crate) fn get(&self, name: &str) -> Option<&String> {
        self.outer.as_ref().and_then(|outer| outer.get(name)).or_else(|| self.values.get(name))
    }

    /// Whether a variable is set, and an expanded text has referred to it.
    pub(crate) fn is_used(&self, name: &str) -> bool {
        self.get(name).is_some() && self.used_names.borrow().contains(name)
    }

    /// The value of a text, with its variables replaced.
    pub(crate) fn value(&self, text: &str) -> DraftValue {
        value_of_expanded(&self.expand(text))
    }

    /// Expands a text.
    pub(crate) fn expand(&self, text: &str) -> String {
        self.expand_nested(text, 0)
    }

    fn expand_nested(&self, text: &str, depth: usize) -> String {
        let pairs = if text.contains("${") { brace_pairs(text) } else { BTreeMap::new() };

        let mut out = String::new();
        let mut at = 0;
        while let Some(before) = text[at..].find('$') {
            out.push_str(&text[at..at + before]);
            at += before + 1;
            let after = &text[at..];
            let name = leading_name(after);

            if depth < MAX_DEPTH
                && let Some(end) = pairs.get(&at)
            {
                out.push_str(&self.expand_variable(&text[at + 1..*end], depth));
                at = end + 1;
            } else if is_name(name) {
                out.push_str(&self.expand_variable(name, depth));
                at += name.len();
            } else if self.has_commands
                && after.starts_with(|c: char| c == '(' || c.is_ascii_digit())
            {
                out.push('$');
            } else {
                out.push_str("$$");
                at += usize::from(after.starts_with('$'));
            }
        }
        out + &text[at..]
    }

    /// Expands the text between `${` and `}`: a name, optionally with a default or a replacement.
    fn expand_variable(&self, inner: &str, depth: usize) -> String {
        let (name, operator) = inner.split_at(leading_name(inner).len());
        self.used_names.borrow_mut().insert(name.to_owned());

        // After a colon, an empty value counts as not set.
        let (value, operator) = match operator.strip_prefix(':') {
            Some(operator) => (self.get(name).filter(|value| !value.is_empty()), operator),
            None => (self.get(name), operator),
        };
        let (operator, operand) = operator.split_at_checked(1).unwrap_or((operator, ""));

        let inserted_bytes = self.inserted_bytes.get().saturating_add(value.map_or(0, String::len));
        self.inserted_bytes.set(inserted_bytes);
        let is_too_long = inserted_bytes > EXPANSION_LIMIT;

        match (operator, value) {
            ("" | "-" | "=" | "?", Some(value)) if !is_too_long => value.clone(),
            ("+", Some(_)) | ("-" | "=", None) if !operand.is_empty() => {
                self.expand_nested(operand, depth + 1)
            }
            ("+", _) => String::new(),
            ("-" | "=", None) if self.get(name).is_some() => String::new(),
            // An empty default says nothing about the value, which is probably set elsewhere.
            ("" | "-" | "=" | "?", None) => format!("${{{name}}}"),
            _ => format!("${{{name}…}}"),
        }
    }
}

/// The value of an expanded text. If the whole text is one unknown variable, or `$(cat FILE)`, it
/// is a reference. With other unknown parts, the value is absent.
pub(crate) fn value_of_expanded(text: &str) -> DraftValue {
    let unknown_parts = text.replace("$$", "\0");
    if !unknown_parts.contains('$') {
        DraftValue::Literal(text.replace("$$", "$"))
    } else if let Some(path) = file_in_command(text) {
        DraftValue::Reference(format!("file:{path}"))
    } else if unknown_parts.contains("$(") {
        DraftValue::Absent("the output of a command".to_owned())
    } else if unknown_parts.contains("${") {
        DraftValue::of_template(&unknown_parts, "${", "}")
    } else {
        DraftValue::Absent("an argument of the script".to_owned())
    }
}

/// The expanded text whose value is this text.
pub(crate) fn escaped(text: &str) -> String {
    text.replace('$', "$$")
}

/// The path in `$(cat PATH)`.
fn file_in_command(text: &str) -> Option<&str> {
    let command = text.strip_prefix("$(")?.strip_suffix(')')?.trim();
    let path = command
        .strip_prefix("cat ")
        .or_else(|| command.strip_prefix('<'))?
        .trim()
        .trim_matches(['"', '\'']);
    let is_path = !path.is_empty()
        && !path.contains(|c: char| c.is_whitespace() || "|;&<>()$`\"'*?~".contains(c));
    is_path.then_some(path)
}

/// The position of the closing brace for that of each opening one.
fn brace_pairs(text: &str) -> BTreeMap<usize, usize> {
    let mut pairs = BTreeMap::new();
    let mut open = Vec::new();
    for (at, byte) in text.bytes().enumerate() {
        match byte {
            b'{' => open.push(at),
            b'}' => pairs.extend(open.pop().map(|start| (start, at))),
            _ => {}
        }
    }
    pairs
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::assert_matches;

    fn with_variables(mut known: KnownVariables) -> KnownVariables {
        for (name, value) in
            [("ZONE", "example.org"), ("EMPTY", ""), ("OTHER", "x"), ("ALIAS", "${TOKEN}")]
        {
            known.insert(name, value.to_owned());
        }
        known
    }

    #[test]
    fn substitutes_variables_like_compose() {
        let known = with_variables(KnownVariables::default());
        for (text, expected) in [
            ("home.${ZONE}", "home.example.org"),
            ("$ZONE.", "example.org."),
            ("pa$$word $5 $ $(x) %ZONE%", "pa$word $5 $ $(x) %ZONE%"),
            ("${EMPTY:-b}${EMPTY-c}${NONE:-d}${NONE-e}${EMPTY:-}", "bde"),
            ("${NONE:-${OTHER}}", "x"),
            ("${ZONE:?must be set}", "example.org"),
            ("${ZONE:+a}${EMPTY:+b}${EMPTY+c}${NONE+d}", "ac"),
            ("${ZONE", "${ZONE"),
        ] {
            assert_eq!(known.value(text), DraftValue::Literal(expected.to_owned()), "{text}");
        }
        for text in ["$TOKEN", "${TOKEN}", "${TOKEN:-}", "${TOKEN?}", "${ALIAS:-x}"] {
            assert_eq!(known.value(text), DraftValue::Reference("env:TOKEN".to_owned()), "{text}");
        }
        for (text, name) in [("a${TOKEN}", "TOKEN"), ("$$$TOKEN", "TOKEN"), ("${ZONE%%.*}", "ZONE")]
        {
            let description = format!("the whole value (with the variable `{name}` filled in)");
            assert_eq!(known.value(text), DraftValue::Absent(description));
        }
    }

    #[test]
    fn the_output_of_a_command_is_unknown_except_for_a_file() {
        let known = with_variables(KnownVariables::of_shell());
        assert_eq!(known.expand("$ZONE $TOKEN $(date) $"), "example.org ${TOKEN} $(date) $$");
        let file = DraftValue::Reference("file:/root/token".to_owned());
        assert_eq!(known.value("$(cat /root/token)"), file);
        assert_eq!(known.value("$(< \"/root/token\")"), file);
        assert_eq!(known.value("a$$(b"), DraftValue::Literal("a$(b".to_owned()));
        for text in
            ["$(pass show token)", "a$(cat /root/token)", "$(cat a | head -1)", "$(cat a b)"]
        {
            assert_eq!(
                known.value(text),
                DraftValue::Absent("the output of a command".to_owned()),
                "{text}"
            );
        }
    }

    #[test]
    fn limits_the_length_of_values_that_refer_to_each_other() {
        let mut known = KnownVariables::default();
        known.insert("A0", "x".to_owned());
        let mut total = 0;
        for level in 1..100 {
            let text = known.expand(&format!("$A{0}$A{0}", level - 1));
            total += text.len();
            known.insert(&format!("A{level}"), text);
        }
        assert!(total < 2 * EXPANSION_LIMIT, "{total}");
        assert_matches!(known.value("$A99"), DraftValue::Absent(_));
    }

    #[test]
    fn reads_texts_with_many_open_braces_in_a_short_time() {
        let text = "${A:-".repeat(200_000);
        assert_eq!(KnownVariables::default().value(&text), DraftValue::Literal(text));
    }
}
