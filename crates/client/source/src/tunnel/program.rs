//! Runs the program that opens a tunnel: starts it without a shell in its own process group, reads
//! its output until it prints the URL of the tunnel, and ends it with all of its child processes.

use crate::excerpt;
use crate::failure::unavailable;
use crate::tunnel::{TunnelSettings, TunnelUrlSource};
use dynflare_core::fault::Fault;
use dynflare_net::error::os_error_text;
use dynflare_net::http::BaseUrl;
use dynflare_net::program::ProcessGroup;
use std::process::Stdio;
use std::sync::{Arc, OnceLock};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};
use tokio::process::{ChildStderr, ChildStdout, Command};
use tokio::task::JoinSet;

/// A running program. Dropping it kills the process group.
#[derive(Debug)]
pub(super) struct TunnelProcess {
    name: String,
    failure_hint: String,
    group: ProcessGroup,
    /// The last line of the error output, once that has ended.
    last_error: Arc<OnceLock<String>>,
    /// The URL of the tunnel, if it had to be read from the output.
    pub(super) url: Option<BaseUrl>,
    /// Tasks that keep reading the output, so that the program never blocks on a full pipe.
    drains: JoinSet<()>,
}

/// How many bytes of each output stream are searched for the URL or an error.
const MAX_OUTPUT: u64 = 64 * 1024;

impl TunnelProcess {
    /// Starts the command of the settings, if they have one, for a tunnel to this local port. If
    /// the URL of the tunnel comes from its output, waits until it is printed.
    pub(super) async fn start(settings: &TunnelSettings, port: u16) -> Result<Option<Self>, Fault> {
        let Some(command) = &settings.command else { return Ok(None) };
        let name = command.first().map_or("the command", String::as_str);
        let fault = |reason: &str| Fault::invalid(format!("cannot start {name}: {reason}"));
        let arguments = command.get(1..).ok_or_else(|| fault("it is empty"))?;
        let failure_hint = failure_hint(command);

        let port = port.to_string();
        let mut command = Command::new(name);
        command
            .args(arguments.iter().map(|argument| argument.replace("{port}", &port)))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::piped());
        for variable in &settings.hidden_variables {
            command.env_remove(variable);
        }
        let group =
            ProcessGroup::spawn(&mut command).map_err(|error| fault(&os_error_text(&error)))?;
        let mut process = Self {
            name: name.to_owned(),
            failure_hint,
            group,
            last_error: Arc::default(),
            url: None,
            drains: JoinSet::new(),
        };

        let output = process.group.0.stdout.take().zip(process.group.0.stderr.take());
        let (mut out, mut err) = output.ok_or_else(|| fault("cannot read its output"))?;
        if let TunnelUrlSource::CommandOutput(url_part) = &settings.url_source {
            let url = wait_for_url(&mut out, &mut err, url_part).await.map_err(|last_line| {
                process.fault("did not print the URL of the tunnel", &last_line)
            })?;
            process.url = Some(url);
        }
        process.drains.spawn(drain(out));
        process.drains.spawn(keep_last_line(err, Arc::clone(&process.last_error)));
        Ok(Some(process))
    }

    /// Why there is no tunnel, if the program has exited with an error.
    pub(super) fn failure(&mut self) -> Option<Fault> {
        let last_line = self.last_error.get()?;
        if !self.group.has_failed() {
            return None;
        }
        Some(self.fault("cannot open the tunnel", last_line))
    }

    /// The fault if the program has given up, with the last line that it has printed.
    fn fault(&self, problem: &str, last_line: &str) -> Fault {
        let fault =
            unavailable(format!("{} {problem}", self.name)).with_hint(self.failure_hint.clone());
        if last_line.is_empty() { fault } else { fault.with_reply(excerpt(last_line.trim())) }
    }
}

/// What to check if this command fails. A service has no home directory in which ssh would find its
/// files.
fn failure_hint(command: &[String]) -> String {
    let hint = "check that the tunnel's command works for the user who runs Dynflare";
    let is_ssh = command.first().is_some_and(|program| program.ends_with("ssh"));
    let has_key =
        command.iter().any(|word| word.starts_with("-i") || word.contains("IdentityFile"));
    let has_known_hosts = command.iter().any(|word| word.contains("UserKnownHostsFile"));

    if is_ssh && !(has_key && has_known_hosts) {
        return format!(
            "{hint}; in a service, ssh needs `-i KEY` and `-o UserKnownHostsFile=FILE`"
        );
    }
    hint.to_owned()
}

/// Waits until the program prints a URL without a path that contains `url_part`. The error is its
/// last line.
async fn wait_for_url(
    out: &mut ChildStdout,
    err: &mut ChildStderr,
    url_part: &str,
) -> Result<BaseUrl, String> {
    let mut out_lines = BufReader::new(out.take(MAX_OUTPUT)).split(b'\n');
    let mut err_lines = BufReader::new(err.take(MAX_OUTPUT)).split(b'\n');

    let mut last = String::new();
    loop {
        // A read error counts as the end of that stream.
        let line = tokio::select! {
            Ok(Some(line)) = out_lines.next_segment() => line,
            Ok(Some(line)) = err_lines.next_segment() => line,
            else => break,
        };
        let text = String::from_utf8_lossy(&line).into_owned();
        if let Some(url) = url(&text, url_part) {
            return Ok(url);
        }
        if !text.trim().is_empty() {
            last = text;
        }
    }

    Err(last)
}

/// Reads the error output to its end, and then stores the last line that is not empty.
async fn keep_last_line(mut output: ChildStderr, last_line: Arc<OnceLock<String>>) {
    let mut bytes = Vec::new();
    // A read error counts as the end of the output.
    let _ = (&mut output).take(MAX_OUTPUT).read_to_end(&mut bytes).await;
    drain(output).await;

    let text = String::from_utf8_lossy(&bytes);
    last_line.get_or_init(|| text.trim_end().lines().last().unwrap_or_default().to_owned());
}

async fn drain(mut output: impl AsyncRead + Unpin) {
    // A read error means that the program has closed its output.
    let _ = tokio::io::copy(&mut output, &mut tokio::io::sink()).await;
}

/// The first URL in a line that has no path and contains `url_part`. Links to terms and manuals
/// have a path.
fn url(line: &str, url_part: &str) -> Option<BaseUrl> {
    let mut candidates = line.match_indices("http").map(|(at, _)| &line[at..]);
    candidates.find_map(|text| {
        let end = text.find(|c: char| !c.is_ascii_graphic() || "\"'<>|)(,;\\".contains(c));
        let text = text[..end.unwrap_or(text.len())].trim_end_matches(['.', '!']);
        let url: BaseUrl = text.parse().ok()?;
        (url.prefix().is_empty() && text.contains(url_part)).then_some(url)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_net::http_server::client_address::ForwardingMethod;
    use std::num::NonZeroUsize;

    fn found(line: &str, url_part: &str) -> Option<String> {
        url(line, url_part).map(|url| url.to_string())
    }

    #[test]
    fn finds_the_url_in_the_output_of_tunnel_programs() {
        for (line, expected) in [
            (
                "2026-11-23T07:00:00Z INF |  \
                 https://four-words-and-more.trycloudflare.com           |",
                "https://four-words-and-more.trycloudflare.com",
            ),
            ("your url is: https://calm-cat-7.loca.lt\n", "https://calm-cat-7.loca.lt"),
            (
                "abc.example.org tunneled with tls termination, https://abc.example.org\r\n",
                "https://abc.example.org",
            ),
            ("{\"url\":\"http://127.0.0.1:18200\",\"id\":1}", "http://127.0.0.1:18200"),
            (
                "see https://www.example.org/terms/ and (https://tunnel.example.org)",
                "https://tunnel.example.org",
            ),
        ] {
            assert_eq!(found(line, "").as_deref(), Some(expected), "{line}");
        }
    }

    #[test]
    fn ignores_links_with_a_path_and_other_hosts() {
        for line in [
            "Terms of Use (https://www.cloudflare.com/website-terms/), and Cloudflare reserves",
            "following: https://developers.cloudflare.com/cloudflare-one/connections/connect-apps",
            "http",
            "https://",
            "https:// x",
            "httpx://a",
            "https://user:password@a.example",
        ] {
            assert_eq!(found(line, ""), None, "{line}");
        }
        assert_eq!(
            found("https://admin.example.org https://x.lhr.life", ".lhr.life").as_deref(),
            Some("https://x.lhr.life")
        );
    }

    #[test]
    fn only_ssh_without_its_files_gets_the_hint_about_them() {
        for (command, expected) in [
            ("/usr/bin/ssh -R 80:localhost:{port} vps", true),
            ("ssh -i key vps", true),
            ("ssh -i key -o UserKnownHostsFile=hosts vps", false),
            ("cloudflared tunnel", false),
        ] {
            let words: Vec<String> = command.split(' ').map(str::to_owned).collect();
            assert_eq!(failure_hint(&words).contains("-i KEY"), expected, "{command}");
        }
    }

    fn shell(script: &str) -> Vec<String> {
        ["sh", "-c", script].map(str::to_owned).to_vec()
    }

    async fn spoken(command: &[String]) -> Result<(TunnelProcess, BaseUrl), Fault> {
        let settings = TunnelSettings {
            url_source: TunnelUrlSource::CommandOutput(String::new()),
            port: None,
            command: Some(command.to_vec()),
            hidden_variables: Vec::new(),
            method: ForwardingMethod::default(),
            hops: NonZeroUsize::MIN,
        };
        let process = TunnelProcess::start(&settings, 4711).await?.expect("there is a command");
        let url = process.url.clone().expect("the URL comes from the output");
        Ok((process, url))
    }

    #[dynflare_testkit::test]
    async fn an_error_quotes_the_last_output_of_the_program() {
        let fault = spoken(&shell("echo no account >&2; exit 1")).await.expect_err("refused");
        assert_eq!(fault.to_string(), "sh did not print the URL of the tunnel (\"no account\")");
        let missing = spoken(&["/nowhere/tunnel".to_owned()]).await.expect_err("refused");
        assert_eq!(missing.what, "cannot start /nowhere/tunnel: no such file or directory");
        let flood = spoken(&shell("exec >&-; yes >&2")).await;
        assert!(flood.is_err());
    }

    #[cfg(target_os = "linux")]
    #[dynflare_testkit::test]
    async fn dropping_a_program_also_ends_its_child_processes() {
        use dynflare_testkit::harness::wait_until;
        use dynflare_testkit::signal::is_orphan_running;

        let script = "sleep 600 & echo http://child-$!:{port}; wait";
        let (process, url) = spoken(&shell(script)).await.expect("the program prints a URL");
        let child = url.to_string().replace("http://child-", "").replace(":4711", "");
        let group = [process.group.0.id().expect("it runs"), child.parse().expect("a process ID")];
        assert!(group.into_iter().all(is_orphan_running));

        drop(process);
        wait_until("both have ended", async || !group.into_iter().any(is_orphan_running)).await;
    }
}
