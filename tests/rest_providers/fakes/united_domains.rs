//! united-domains, which has the API of IONOS.

use crate::fake::{Fake, Features, Reply};
use crate::fake_request::Asked;
use crate::fakes::ionos::Ionos;
use crate::store::Store;

pub(crate) struct UnitedDomains;

impl Fake for UnitedDomains {
    fn id(&self) -> &'static str {
        "united-domains"
    }

    fn features(&self) -> Features {
        Ionos.features()
    }

    fn fields(&self) -> &'static [(&'static str, &'static str)] {
        Ionos.fields()
    }

    fn lets_in(&self, asked: &Asked) -> bool {
        Ionos.lets_in(asked)
    }

    fn shut_out(&self) -> Reply {
        Ionos.shut_out()
    }

    fn answer(&self, store: &mut Store, asked: &Asked) -> Reply {
        Ionos.answer(store, asked)
    }
}
