//! A user who does exactly what the words of a step say, and knows nothing else.

use super::home::{Home, Reader};
use regex_lite::{Captures, Regex};
use std::assert_matches;
use std::fmt::Write as _;

/// One for each of two hostnames, or an import and the step that it allows.
const MAX_STEPS: usize = 2;

type Action = fn(&mut Home, &Captures);

/// The words that the user understands. The first match counts.
const ACTIONS: &[(&str, Action)] = &[
    (r"run `\S*dynflare ([^`]+)`", |home, words| {
        assert_eq!(home.reader, Reader::Terminal, "no command changes a variable");
        home.run(&format!("{} --yes", &words[1])).exits(0);
    }),
    (r"set `(ZONE=[^`]+)`, and delete SUBDOMAIN", |home, words| {
        home.set(&words[1]);
        home.variables.remove("SUBDOMAIN");
    }),
    (r"set `([A-Z0-9_]+=[^`]+)`(?: and `([A-Z0-9_]+=[^`]+)`)?", |home, words| {
        for variable in words.iter().skip(1).flatten() {
            home.set(variable.as_str());
        }
    }),
    (r"rename ([A-Z_]+) to ([A-Z_]+)", |home, words| {
        let value = home.variables.remove(&words[1]).expect("the user has this variable");
        home.variables.insert(words[2].to_owned(), value);
    }),
    (r"write `file:` before the path", |home, _| {
        let token = home.variables.get_mut("CLOUDFLARE_API_TOKEN").expect("a variable");
        token.insert_str(0, "file:");
    }),
    (r"write the zone \S+ in the record, such as `([^`]+)`", |home, words| {
        assert_matches!(home.reader, Reader::Terminal | Reader::Records);
        home.set_hostnames(&[&words[1]]);
    }),
    (r"(?:use `--allow [^`]+`, or )?set `([a-z_]+ = [^`]+)`", |home, words| {
        home.edit_config(|text| format!("{}\n{text}", &words[1]));
    }),
    (r"add `([^`]+)` to ([A-Z0-9_]+)", |home, words| home.add_to(&words[2], &words[1])),
    (r"remove (\S+) from ([A-Z0-9_]+)", |home, words| home.remove_from(&words[2], &words[1])),
    (r"in RECORDS, write (\S+)(?: only)? as `([^`]+)`", |home, words| {
        home.remove_from("RECORDS", &words[1]);
        home.add_to("RECORDS", &words[2]);
    }),
    (r"add `[^`]+` to the options of (\S+) in RECORDS, as in `([^`]+)`", |home, words| {
        home.remove_from("RECORDS", &words[1]);
        home.add_to("RECORDS", &words[2]);
    }),
    (r"write each hostname in RECORDS like `([^`]+:)[^:`]+`", |home, words| {
        let names = home.variables["RECORDS"].split(',');
        let entries: Vec<_> = names.map(|name| format!("{}{name}", &words[1])).collect();
        home.set(&format!("RECORDS={}", entries.join(",")));
    }),
    (r"(?:write the hostname as|give it the option `[^`]+`, as in) `([^`]+)`", |home, words| {
        assert_matches!(home.reader, Reader::Terminal | Reader::Records);
        home.set_hostnames(&[&words[1].replace("HOSTNAME", "home.example.org")]);
    }),
    (r"add `\?(\S+)` to the source", |home, words| {
        let change =
            |text: &str| text.replace("interface:lan0", &format!("interface:lan0?{}", &words[1]));
        match home.reader {
            Reader::Terminal => home.edit_config(change),
            _ => home.set(&format!("RECORDS={}", change(&home.variables["RECORDS"]))),
        }
    }),
    (r"add `(&source=interface:)NAME` to the record", |home, words| {
        let change = |text: &str| text.replace("=::7", &format!("=::7{}devices", &words[1]));
        match home.reader {
            Reader::Terminal => home.edit_config(change),
            _ => home.set(&format!("RECORDS={}", change(&home.variables["RECORDS"]))),
        }
    }),
    (r"list (the hostname|\S+) (?:only in|in both) (\w+)(?: and (IP6_DOMAINS))?", |home, words| {
        let name = words[1].replace("the hostname", "home.example.org");
        home.remove_from("DOMAINS", &name);
        for variable in words.iter().skip(2).flatten() {
            home.add_to(variable.as_str(), &name);
        }
    }),
    // The test goes on with the new container.
    (r"add a container like this one for (\w+)\.example\.org", |home, words| {
        home.set(&format!("SUBDOMAIN={}", &words[1]));
    }),
    (r"set the TTL of (\w+)\S+ to (\d+) at your DNS provider", |home, words| {
        home.change_records(&words[1], |record| record.ttl(words[2].parse().expect("a number")));
    }),
    (r"turn off the proxy for (\w+)\S+ at Cloudflare", |home, words| {
        home.change_records(&words[1], |mut record| {
            record.proxied = false;
            record
        });
    }),
    (r"first import your Compose file with `.*? (import FILE [^`]+)`", |home, words| {
        home.import(&words[1]);
    }),
];

impl Home {
    /// What a command prints, in one line.
    pub(super) fn read(&self, command: &str) -> String {
        self.run(command).text().split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// Takes the step after `purpose` for as long as the command shows it.
    pub(super) fn take_steps(&mut self, command: &str, purpose: &str) {
        let mut shown = self.read(command);
        assert!(shown.contains(purpose), "{:?} reads no `{purpose}`: {shown}", self.reader);

        for _ in 0..MAX_STEPS {
            let Some((_, step)) = shown.split_once(purpose) else { return };
            self.take(step);
            shown = self.read(command);
        }
    }

    /// The same. Afterwards, the daemon runs, and no report has the message.
    pub(super) fn follow(&mut self, command: &str, message: &str, purpose: &str) {
        let shown = self.read(command);
        assert!(shown.contains(message), "{:?} reads no `{message}`: {shown}", self.reader);

        self.take_steps(command, purpose);
        self.assert_gone(command, message);
    }

    pub(super) fn assert_gone(&self, command: &str, message: &str) {
        for shown in [self.start_daemon(), self.read(command)] {
            assert!(!shown.contains(message), "{:?}, {:?}: {shown}", self.reader, self.variables);
        }
    }

    /// Takes the step with which this text starts.
    pub(super) fn take(&mut self, text: &str) {
        for (pattern, action) in ACTIONS {
            let pattern = Regex::new(&format!("^{pattern}")).expect("a pattern");
            if let Some(words) = pattern.captures(text) {
                return action(self, &words);
            }
        }
        panic!("{:?} does not understand: {text}", self.reader);
    }

    fn add_to(&mut self, variable: &str, item: &str) {
        let earlier = self.variables.get(variable).map_or_default(|list| format!("{list},"));
        self.set(&format!("{variable}={earlier}{item}"));
    }

    fn remove_from(&mut self, variable: &str, hostname: &str) {
        let (label, _) = hostname.split_once('.').expect("a full hostname");
        let list = self.variables.remove(variable).expect("the user has this variable");

        for entry in list.split(',').filter(|entry| !entry.contains(label)) {
            self.add_to(variable, entry);
        }
    }

    /// Imports the variables of the old client, and goes on with the new file.
    fn import(&mut self, command: &str) {
        let is_ours = |name: &String| {
            ["DYNFLARE_", "SSL_", "XDG_"].iter().any(|prefix| name.starts_with(prefix))
        };
        let mut compose = "services:\n  ddns:\n    image: dynflare\n    network_mode: host\n    \
                           environment:\n"
            .to_owned();
        for (name, value) in self.variables.extract_if(.., |name, _| !is_ours(name)) {
            writeln!(compose, "      - {name}={value}").expect("a string");
        }
        self.folder.file("compose.yml", &compose);
        self.run(&command.replace("FILE", "compose.yml")).exits(0);

        let (_, output) = command.rsplit_once(' ').expect("the new file");
        self.set(&format!("DYNFLARE_CONFIG={}", self.folder.path().join(output).display()));
        self.reader = Reader::Terminal;
    }
}
