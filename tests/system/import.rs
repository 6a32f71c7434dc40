//! `dynflare import`, compared with the real clients whose files it reads.

mod peers;
