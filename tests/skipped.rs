//! Says which tests have not run. Cargo runs this program after the others in `tests`, because it
//! is the last one by name.

#[test]
fn lists_the_skipped_tests() {
    dynflare_testkit::skipped::print_report();
}
