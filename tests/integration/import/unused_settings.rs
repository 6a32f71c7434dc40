//! Settings that do not affect the result cause no errors, and absent ones get no remarks.

use crate::support::import::run;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;

/// Runs a command with a file of this content as its last argument.
fn run_with_file(arguments: &[&str], content: &str) -> TestOutput {
    let folder = Folder::new();
    folder.file("other", content);
    run(folder.path(), &[arguments, &["other"]].concat())
}

#[test]
fn a_zone_in_a_variable_is_only_needed_if_the_provider_cannot_find_it() {
    let file = "protocol=cloudflare, zone_env=MY_ZONE, login=token, password=t home.example.com\n";
    let output = run_with_file(&["config", "--config"], file);
    assert!(output.stdout.contains("A:home"), "{output:?}");

    let file = "protocol=netcup, zone_env=MY_ZONE, login=1, apikey=k, password=p a.example.com\n";
    let output = run_with_file(&["check", "--config"], file).exits(2);
    assert!(output.stderr.contains("write it into the file"), "{output:?}");
}

#[test]
fn the_old_names_of_the_global_options_of_openwrt_are_known() {
    let file = "config ddns 'global'\n\
                option allow_local_ip '0'\n\
                option date_format '%F'\n\
                option log_dir '/var/log/ddns'\n\
                option log_lines '100'\n\
                option run_dir '/var/run/ddns'\n\
                config service 'home'\n\
                option enabled '1'\n\
                option service_name 'duckdns.org'\n\
                option domain 'myhome'\n\
                option password 't'\n";
    run_with_file(&["check", "--config"], file).exits(0);
}

#[test]
fn no_remark_names_a_variable_of_duck_dns_that_is_not_set() {
    let file = "docker run -e SUBDOMAINS=myhome -e TOKEN=t lscr.io/linuxserver/duckdns\n";
    let printed = run_with_file(&["import"], file).stderr;
    assert!(printed.contains("does not rely on Duck DNS for your IP address"), "{printed}");
    assert!(!printed.contains("UPDATE_IP"), "{printed}");
}
