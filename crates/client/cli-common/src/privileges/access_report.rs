//! The part of `dynflare check -v` that shows what the client may read, write and start, and which
//! hosts it may contact.

use crate::output::Output;
use crate::privileges::contacts::{ContactGroup, contacts};
use crate::privileges::sandbox::{PathAccess, SandboxPolicy, SandboxUse};
use dynflare_config::{Environment, Settings};
use dynflare_report::block::Block;
use dynflare_report::words::group;
use serde::Serialize;

/// The purpose of what happens before the sandbox starts.
const CONFIGURATION: &str = "configuration and secrets, before the sandbox starts";

/// The access of a configuration. Secrets are masked.
#[derive(Serialize)]
pub(crate) struct AccessReport {
    /// Whether the sandbox is on.
    sandbox: bool,
    /// Why it is off.
    reason: Option<&'static str>,
    limits_sockets: bool,
    local: Vec<LocalAccess>,
    contacts: Vec<ContactGroup>,
}

/// The paths with the same kind of access and the same purpose.
#[derive(Serialize)]
struct LocalAccess {
    access: &'static str,
    purpose: String,
    paths: Vec<String>,
}

impl AccessReport {
    pub(crate) fn new(settings: &Settings, environment: &Environment, output: &Output) -> Self {
        let policy = SandboxPolicy::new(settings, environment, SandboxUse::Update);
        let clean = |text: &str| output.cleaner.clean(text);
        let row = |access, purpose: &str, path: &str| ((access, clean(purpose)), clean(path));
        let files = settings
            .loaded_files
            .paths()
            .map(|path| row("read", CONFIGURATION, &path.to_string_lossy()));
        let secret_programs =
            settings.secret_programs.iter().map(|program| row("start", CONFIGURATION, program));
        let rules = policy.rules.iter().map(|rule| {
            let access = match rule.access {
                PathAccess::Read => "read",
                PathAccess::Write => "write",
                PathAccess::Connect => "connect",
            };
            row(access, &rule.purpose, &rule.path.to_string_lossy())
        });
        let programs =
            policy.programs.iter().map(|(program, purpose)| row("start", purpose, program));
        let local = group(files.chain(secret_programs).chain(rules).chain(programs));
        let local = local.into_iter().map(|((access, purpose), paths)| LocalAccess {
            access,
            purpose,
            paths,
        });

        let mut contacts = contacts(settings);
        contacts.iter_mut().flat_map(|group| &mut group.hosts).for_each(|host| *host = clean(host));
        Self {
            sandbox: policy.obstacle.is_none(),
            reason: policy.obstacle,
            limits_sockets: policy.limits_sockets(),
            local: local.collect(),
            contacts,
        }
    }

    pub(crate) fn blocks(&self) -> Vec<Block> {
        let sandbox = match self.reason {
            Some(reason) => format!(
                "the sandbox is off: {reason}; `update` needs the following access, but \
                 is not limited to it:"
            ),
            None if self.limits_sockets => "`update` runs in a sandbox, where it cannot \
                                            start programs and can only use these paths:"
                .to_owned(),
            None => "`update` runs in a sandbox, where it cannot start programs and can \
                     only use these files (sockets are not restricted):"
                .to_owned(),
        };
        let local = self.local.iter().map(|group| {
            vec![group.access.to_owned(), group.purpose.clone(), group.paths.join(", ")]
        });
        let contacts = self.contacts.iter().map(|group| {
            vec![group.purpose.clone(), group.learns.to_owned(), group.hosts.join(", ")]
        });
        vec![
            Block::Text(sandbox),
            Block::Table(vec!["access", "for", "paths"], local.collect()),
            Block::Text(
                "Dynflare may contact these hosts (the sandbox does not block other hosts):"
                    .to_owned(),
            ),
            Block::Table(vec!["for", "they learn", "hosts"], contacts.collect()),
        ]
    }
}
