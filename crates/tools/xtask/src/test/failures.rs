//! Finds the reasons for a failure in the output of cargo.

/// How many lines are shown of each end of a test's message, and of the end of other output.
const MAX_LINES: usize = 20;

/// How many characters are shown of each line.
const MAX_WIDTH: usize = 400;

/// The message of each failed test, and then all their names. Without a failed test, the last lines
/// of the output.
pub(super) fn summary(output: &str) -> String {
    let lines: Vec<&str> = output.lines().collect();
    let (mut shown, mut names) = (Vec::new(), Vec::new());
    for (at, line) in lines.iter().enumerate() {
        if let Some(name) = test_name(line) {
            let is_of_test = |line: &&&str| test_name(line).is_none() && **line != "failures:";
            let printed: Vec<&str> =
                lines[at + 1..].iter().take_while(is_of_test).copied().collect();
            // What a test has printed before its panic is less important.
            let start = printed.iter().position(|line| line.contains(" panicked at ")).unwrap_or(0);
            shown.push(*line);
            shown.extend(both_ends(&printed[start..]));
            names.push(format!("failed test: {name}"));
        } else if line.contains("process didn't exit successfully") && line.contains("(signal: ") {
            // A test program that has crashed lists no failures. If the watchdog has ended it, the
            // lines before name the test that hung.
            if line.contains("SIGKILL") {
                let before = &lines[..at];
                shown.extend(before.iter().filter(|line| line.contains(" has been running for ")));
                shown.extend(&before[at.saturating_sub(MAX_LINES)..]);
            }
            shown.push(line.trim());
        }
    }
    if shown.is_empty() {
        shown.extend(&lines[lines.len().saturating_sub(MAX_LINES)..]);
    }
    let shown = shown.iter().map(|line| line.chars().take(MAX_WIDTH).collect());
    shown.chain(names).collect::<Vec<String>>().join("\n")
}

/// The first and the last lines that are not empty. A message starts with the failed assertion. If
/// it quotes a program, that program's error is at its end.
fn both_ends<'t>(message: &[&'t str]) -> Vec<&'t str> {
    let mut lines: Vec<&str> = message.iter().copied().filter(|line| !line.is_empty()).collect();
    if lines.len() > 2 * MAX_LINES {
        lines.splice(MAX_LINES..lines.len() - MAX_LINES, ["[…]"]);
    }
    lines
}

/// The name of the failed test whose output starts after this line.
fn test_name(line: &str) -> Option<&str> {
    line.strip_prefix("---- ")?.strip_suffix(" stdout ----")
}

#[cfg(test)]
mod tests {
    use super::summary;

    #[test]
    fn shows_the_messages_and_then_the_names_of_the_failed_tests_of_all_programs() {
        let output = "test a::one ... FAILED\n\
                      \n\
                      failures:\n\
                      \n\
                      ---- a::one stdout ----\n\
                      noise\n\
                      \n\
                      thread 'a::one' panicked at a.rs:1:1:\n\
                      wrong\n\
                      \n\
                      ---- a::two stdout ----\n\
                      Error: late\n\
                      \n\
                      failures:\n    a::one\n    a::two\n\
                      \n\
                      test b::three ... ok\n\
                      \x20 process didn't exit successfully: `c` (signal: 6, SIGABRT)\n";
        let expected = "---- a::one stdout ----\nthread 'a::one' panicked at a.rs:1:1:\nwrong\n\
                        ---- a::two stdout ----\nError: late\n\
                        process didn't exit successfully: `c` (signal: 6, SIGABRT)\n\
                        failed test: a::one\nfailed test: a::two";
        assert_eq!(summary(output), expected);
    }

    #[test]
    fn shows_both_ends_of_a_long_message() {
        let start = "---- a stdout ----\nthread 'a' panicked at a.rs:1:1:\n";
        let end = "error: cannot start\n  cause: no space\n";
        let asked = |count| "question\n".repeat(count);

        let expected = format!("{start}{}[…]\n{}{end}failed test: a", asked(19), asked(18));
        assert_eq!(summary(&format!("{start}{}{end}", asked(100))), expected);
    }

    #[test]
    fn shows_the_end_of_other_output() {
        let output = "Compiling\n".repeat(100) + "error: could not compile\n";
        assert_eq!(summary(&output), "Compiling\n".repeat(19) + "error: could not compile");
    }
}
