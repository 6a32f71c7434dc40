//! A person adds `www.example.org`, which is an alias (CNAME) of their own hostname, or adds the
//! domain and leaves `www` out.

use crate::commands::{ADDRESS, User};
use crate::fake::Fake;
use crate::fakes::BY_MODULE;
use crate::running_fake::{NAME, RunningFake, ZONE, name};
use dynflare_core::record::RecordType;
use dynflare_edit::add::{self, AddAudience, AddError, AddOptions};
use dynflare_messages::problem::ProblemLevel;
use dynflare_provider::registry;

/// `www` is typed alone, and `blog` together with its target.
pub(crate) async fn adds_the_target_of_an_alias(fake: &'static dyn Fake) {
    let has_apex = registry::find(fake.id()).expect("a provider").capabilities.apex;
    let (label, target) = if has_apex { ("@", ZONE) } else { ("nas", "nas.example.org") };
    let world = RunningFake::filled(fake, |store| {
        for (alias, target) in [("www.example.org", target), ("blog.example.org", NAME)] {
            store.add(target, "A", ADDRESS, 3600);
            store.add(alias, "CNAME", target, 3600);
        }
    });
    let user = User::at(fake, world.await);
    user.world.state.lock().expect("the mutex is not poisoned").checks_credentials = false;
    user.configure(&[""; 0], "confirm = false");

    let id = fake.id();
    let options = AddOptions {
        records: ["www", "blog", "home"].map(|label| format!("{id}:{label}.{ZONE}")).into(),
        zone: Some(name(ZONE)),
        types: Some(vec![RecordType::A]),
        audience: AddAudience::Person,
        ..AddOptions::default()
    };
    let addition = match Box::pin(add::prepare(user.draft(), &options)).await {
        Ok(addition) => addition,
        Err(AddError::Other(error)) => panic!("{}", error.text(ProblemLevel::Error)),
        Err(AddError::NoAccount(missing)) => {
            panic!("{}", missing.error().text(ProblemLevel::Error))
        }
    };

    let expected = [label, "home"].map(|label| format!("{id}:{ZONE}:A:{label}"));
    assert_eq!(addition.draft().file.records(), expected);
    assert_eq!(user.world.writes(), 0);
}

/// The notes about `www` after a person has added the parked domain.
async fn notes_about_www(fake: &'static dyn Fake, [name, rtype, value]: [&str; 3]) -> Vec<String> {
    let world = RunningFake::filled(fake, |store| {
        store.add(ZONE, "A", "198.51.100.4", 3600);
        store.add(name, rtype, value, 3600);
    });
    let user = User::at(fake, world.await);
    user.world.state.lock().expect("the mutex is not poisoned").checks_credentials = false;
    user.configure(&[""; 0], "confirm = false");

    let options = AddOptions {
        records: vec![format!("{}:{ZONE}:A:@", fake.id())],
        audience: AddAudience::Person,
        ..AddOptions::default()
    };
    let Ok(mut addition) = Box::pin(add::prepare(user.draft(), &options)).await else {
        panic!("{} refuses the domain", fake.id());
    };

    let notes = addition.preview().expect("a change").notes.into_iter().map(String::from);
    notes.filter(|note| note.starts_with("www.")).collect()
}

#[dynflare_testkit::test]
async fn a_parked_www_gets_a_note_unless_it_is_an_alias_of_the_domain() {
    const WWW: &str = "www.example.org";
    let address = "www.example.org still points to 198.51.100.4; if it should lead to this \
                   machine, too, run `dynflare add www.example.org`";
    let alias = "www.example.org is still an alias (CNAME) of parking.example.net; if it should \
                 lead to this machine, too, change it to an alias of example.org at the provider";

    for registrar in ["gandi", "hetzner_cloud", "infomaniak", "namecheap", "namecom", "ovh"] {
        let &(_, fake) = BY_MODULE.iter().find(|(module, _)| *module == registrar).expect("a fake");
        for (record, expected) in [
            ([WWW, "A", "198.51.100.4"], &[address][..]),
            (["*.example.org", "A", "198.51.100.4"], &[address]),
            ([WWW, "CNAME", "parking.example.net"], &[alias]),
            ([WWW, "CNAME", ZONE], &[]),
        ] {
            assert_eq!(notes_about_www(fake, record).await, expected, "{}", fake.id());
        }
    }
}
