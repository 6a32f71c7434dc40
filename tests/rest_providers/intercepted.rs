//! A fake API with an additional behaviour, for states and limits that only some tests need.

use crate::fake::{Fake, Features, Reply};
use crate::fake_request::Asked;
use crate::store::Store;

struct Intercepted<F> {
    fake: &'static dyn Fake,
    answer: F,
}

/// A fake whose requests go to `intercept` first. If that returns a response, the fake does not see
/// the request.
pub(crate) fn intercepted(
    fake: &'static dyn Fake,
    intercept: impl Fn(&Asked) -> Option<Reply> + Send + Sync + 'static,
) -> &'static dyn Fake {
    let answer = move |store: &mut Store, asked: &Asked| {
        let usual =
            || if fake.lets_in(asked) { fake.answer(store, asked) } else { fake.shut_out() };
        intercept(asked).unwrap_or_else(usual)
    };
    Box::leak(Box::new(Intercepted { fake, answer }))
}

/// A fake whose responses go through `rewrite`. It accepts all credentials, so that it also works
/// with the real program, whose signatures have the current time.
pub(crate) fn rewritten(
    fake: &'static dyn Fake,
    rewrite: impl Fn(Reply) -> Reply + Send + Sync + 'static,
) -> &'static dyn Fake {
    let answer = move |store: &mut Store, asked: &Asked| rewrite(fake.answer(store, asked));
    Box::leak(Box::new(Intercepted { fake, answer }))
}

impl<F: Fn(&mut Store, &Asked) -> Reply + Send + Sync> Fake for Intercepted<F> {
    fn id(&self) -> &'static str {
        self.fake.id()
    }

    fn features(&self) -> Features {
        self.fake.features()
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        self.fake.fields()
    }

    fn lets_in(&self, _asked: &Asked) -> bool {
        true
    }

    fn writes(&self, asked: &Asked) -> bool {
        self.fake.writes(asked)
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        (self.answer)(store, asked)
    }
}
