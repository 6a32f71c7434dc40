//! A person adds `www.example.org`, which is an alias (CNAME) of their own hostname.

use crate::commands::{ADDRESS, User};
use crate::fake::Fake;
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
