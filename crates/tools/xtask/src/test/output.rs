//! Follows the output of a command while it runs.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// Runs a command and shows its output. If it fails, the error is the output.
pub(super) fn show_output(command: &mut Command) -> Result<(), String> {
    read_output(command, |line| println!("{line}"))
}

/// The same, but passes each line on instead of showing it.
pub(super) fn read_output(
    command: &mut Command,
    mut on_line: impl FnMut(&str),
) -> Result<(), String> {
    let name = command.get_program().to_string_lossy().into_owned();
    let failed = |error: std::io::Error| format!("cannot run {name}: {error}");
    // One pipe for both streams keeps the order of their lines.
    let (reader, writer) = std::io::pipe().map_err(failed)?;
    command.stdin(Stdio::null()).stdout(writer.try_clone().map_err(failed)?).stderr(writer);
    let mut child = command.spawn().map_err(failed)?;
    // The pipe only ends when this process has closed its copies.
    command.stdout(Stdio::null()).stderr(Stdio::null());
    let (sender, lines) = mpsc::channel();
    std::thread::spawn(move || {
        BufReader::new(reader)
            .split(b'\n')
            .map_while(Result::ok)
            .try_for_each(|line| sender.send(line))
    });
    let mut output = String::new();
    loop {
        match lines.recv_timeout(Duration::from_secs(2)) {
            Ok(line) => {
                let line = String::from_utf8_lossy(&line);
                on_line(&line);
                output.extend([&line, "\n"]);
            }
            Err(RecvTimeoutError::Timeout) if child.try_wait().map_err(failed)?.is_none() => {}
            // A server that a crashed test has left behind keeps the pipe open.
            Err(_) => break,
        }
    }
    if child.wait().map_err(failed)?.success() { Ok(()) } else { Err(output) }
}

#[cfg(test)]
mod tests {
    use super::{Command, show_output};

    #[test]
    fn keeps_both_streams_of_a_failed_command_in_their_order() {
        let run = |script: &str| show_output(Command::new("sh").args(["-c", script]));
        assert_eq!(
            run("echo one; echo two >&2; echo three; exit 1"),
            Err("one\ntwo\nthree\n".to_owned())
        );
        assert_eq!(run("echo one"), Ok(()));
    }
}
