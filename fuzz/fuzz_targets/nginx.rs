//! See `dynflare::fuzzing::nginx`.

#![no_main]

libfuzzer_sys::fuzz_target!(|octets: &[u8]| dynflare::fuzzing::nginx(octets));
