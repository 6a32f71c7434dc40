//! Finds the variables that only hold URLs of IP lookup services: that of a loop such as
//! `for url in https://api.ipify.org https://ifconfig.me`, arrays, and parameters of functions.

use crate::readers::curl::parameters::Parameters;
use crate::readers::curl::{find_url, is_lookup_service};
use crate::script::{Script, assignment};
use crate::shell::{self, ShellWord};
use std::collections::BTreeMap;

/// For each list, one of its URLs. `None` if it also has other values.
#[derive(Default)]
pub(super) struct ServiceLists(BTreeMap<String, Option<String>>);

impl ServiceLists {
    pub(super) fn of(script: &Script, parameters: &Parameters) -> Self {
        let mut lists = Self::default();
        lists.note_assignments(script.lines.iter().flatten());

        for command in script.lines.iter().flat_map(|line| shell::commands(line)) {
            let mut words = command.iter().skip_while(|word| word.text != "for").skip(1);
            if let Some(name) = words.next()
                && words.next().is_some_and(|word| word.text == "in")
            {
                for item in words {
                    lists.note(&name.text, &item.text);
                }
            }
        }

        for (name, arguments) in &parameters.arguments {
            for argument in arguments {
                lists.note(name, &argument.text);
            }
        }
        lists
    }

    /// An expanded text with one of the URLs in place of each list.
    pub(super) fn with_urls(&self, text: &str) -> String {
        let mut parts = text.split("${");
        let mut result = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = part.split_once('}').unwrap_or_default();
            match self.0.get(name.trim_end_matches('…')) {
                Some(Some(url)) => result.extend([url, rest]),
                _ => result.extend(["${", part]),
            }
        }
        result
    }

    /// Notes the items of arrays, which can span several lines, and the output of commands.
    fn note_assignments<'w>(&mut self, mut words: impl Iterator<Item = &'w ShellWord>) {
        while let Some(word) = words.next() {
            let Some((name, value)) = assignment(word) else { continue };
            if value.contains("$(") {
                self.0.insert(name.to_owned(), None);
            }

            let mut item = value.strip_prefix('(');
            while let Some(text) = item {
                self.note(name, text.trim_end_matches(')'));
                item =
                    if text.ends_with(')') { None } else { words.next().map(|next| &*next.text) };
            }
        }
    }

    /// Notes a value of a list. The shell splits it at spaces.
    fn note(&mut self, name: &str, value: &str) {
        for item in value.split_whitespace() {
            let item = self.with_urls(item);
            let url = find_url(&item).filter(is_lookup_service);

            let known = self.0.entry(name.to_owned()).or_insert_with(|| Some(String::new()));
            *known = url.filter(|_| known.is_some()).map(|url| url.host);
        }
    }
}
