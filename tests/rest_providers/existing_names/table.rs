//! A table of existing setups. Each row has its own subdomain, for which `~` stands, and its app is
//! `app.~`. All rows share one zone, so that a few runs are enough.

use super::homelab::{FIRST, HOUR, Homelab, SECOND, WEEK};
use super::zone::{HostedZone, PROXIED};
use dynflare_testkit::nameserver::{NameServerKind, TestNameServer};
use itertools::Itertools;
use serde_json::Value;

/// The columns are the kind of app, the hand-made records, the result, and what a visitor gets:
/// before, with discovery (after following a hint), after a change of address, after the app has
/// stopped, and when it returns an hour or a week later, after a further change. `1`, `2` and `3`
/// are the machine's addresses, `+` is the proxy, and `!` marks a record that is also in `records`.
const SETUPS: &str = r"
site  |                                   | create | -       1       2       -       3
site  | app.~ TXT hello                   | create | -       1       2       -       3
site  | app.~ A 1                         | adopt  | 1       1       2       2       3
label | app.~ A 1+                        | adopt  | 1+      1+      2+      2+      3+
site  | app.~ CNAME HOME, !home.~ A 1     | leave  | 1       1       2       2       3
site  | app.~ CNAME HOME+, !home.~ A 1    | leave  | 1+      1+      2+      2+      3+
label | app.~ CNAME TUNNEL                | leave  | TUNNEL  TUNNEL  TUNNEL  TUNNEL  TUNNEL
site  | app.~ CNAME PARKED                | fail   | PARKED  1       2       -       3
site  | app.~ A LAN                       | leave  | LAN     LAN     LAN     LAN     LAN
label | app.~ A VPN                       | leave  | VPN     VPN     VPN     VPN     VPN
site  | app.~ A OTHER                     | fail   | OTHER   1       2       2       3
site  | app.~ A OTHER+                    | fail   | OTHER+  1+      2+      2+      3+
site  | app.~ A 1, *.~ A LAN              | adopt  | 1       1       2       2       3
label | *.~ CNAME TUNNEL                  | leave  | TUNNEL  TUNNEL  TUNNEL  TUNNEL  TUNNEL
site  | *.~ CNAME PARKED                  | fail   | PARKED  1       2       -       3
label | *.~ A LAN                         | leave  | LAN     LAN     LAN     LAN     LAN
site  | *.~ A 1                           | create | 1       1       2       1       1
site  | *.~ A 1+                          | create | 1+      1+      2+      1+      1+
label | *.~ A 1+                          | create | 1+      1+      2+      1+      1+
site  | *.~ A OTHER                       | fail   | OTHER   1       2       2       3
site  | *.~ A OTHER+                      | fail   | OTHER+  1+      2+      2+      3+
site  | !*.~ A 1                          | create | 1       1       2       2       3
site  | !*.~ A 1+                         | create | 1+      1+      2+      2+      3+
label | !*.~ A 1+                         | create | 1+      1+      2+      2+      3+
site  | !*.~ A LAN                        | leave  | LAN     LAN     LAN     LAN     LAN
label | !*.~ A LAN                        | create | LAN     1       2       LAN     3
site  | *.~ CNAME HOME, !home.~ A 1       | create | 1       1       2       2       3
site  | *.~ CNAME HOME, !home.~ A 1+      | create | 1+      1+      2+      2+      3+
label | *.~ CNAME HOME, !home.~ A 1+      | create | 1+      1+      2+      2+      3+
label | *.~ CNAME HOME+, !home.~ A 1      | create | 1+      1+      2+      2+      3+
site  | *.~ CNAME HOME, !home.~ A LAN     | leave  | LAN     LAN     LAN     LAN     LAN
site  | *.~ CNAME HOME, home.~ A 1        | leave  | 1       1       1       1       1
";

const WITH_TAKE_OVER: &str = r"
site  | app.~ A OTHER                     | create | OTHER   1       2       2       3
site  | app.~ A LAN                       | create | LAN     1       2       2       3
site  | app.~ CNAME TUNNEL                | leave  | TUNNEL  TUNNEL  TUNNEL  TUNNEL  TUNNEL
site  | *.~ CNAME TUNNEL                  | create | TUNNEL  1       2       TUNNEL  3
site  | *.~ A OTHER+                      | create | OTHER+  1+      2+      OTHER+  3+
site  | *.~ CNAME HOME, home.~ A 1+       | create | 1+      1+      2+      1+      3+
label | *.~ A 1+                          | create | 1+      1+      2+      1+      3+
";

/// The first advice for the first row is to exclude the hostname.
const WITHOUT_ADOPTION: &str = r"
site  | app.~ A 1                         | fail   | 1       1       1       1       1
site  | app.~ CNAME TUNNEL                | leave  | TUNNEL  TUNNEL  TUNNEL  TUNNEL  TUNNEL
site  | *.~ A 1+                          | create | 1+      1+      2+      1+      1+
";

const THIRD: &str = "203.0.113.3";
const LAN: &str = "192.168.1.2";

struct Row {
    text: &'static str,
    host: String,
    is_label: bool,
    records: Vec<String>,
    result: &'static str,
    visits: Vec<String>,
}

impl Row {
    fn parse(text: &'static str, subdomain: &str) -> Self {
        let (kind, records, result, visits) =
            text.split('|').map(str::trim).collect_tuple().expect("four columns");
        let record = |text: &str| text.split(' ').map(expand).join(" ").replace('~', subdomain);

        Self {
            text,
            host: format!("app.{subdomain}"),
            is_label: kind == "label",
            records: records.split_terminator(", ").map(record).collect(),
            result,
            visits: visits.split_whitespace().map(expand).collect(),
        }
    }
}

fn expand(word: &str) -> String {
    if let Some(word) = word.strip_suffix('+') {
        return expand(word) + PROXIED;
    }
    let text = match word {
        "-" => "",
        "1" => FIRST,
        "2" => SECOND,
        "3" => THIRD,
        "HOME" => "home.~.example.org",
        "LAN" => LAN,
        "OTHER" => "198.51.100.4",
        "PARKED" => "pixie.porkbun.com",
        "TUNNEL" => "tunnel.example.net",
        "VPN" => "100.64.0.4",
        other => other,
    };
    text.to_owned()
}

/// The rows that are possible at a provider.
fn rows_at(account: &str, table: &'static str, prefix: &str) -> Vec<Row> {
    let is_possible = |row: &&str| {
        (account == "cloudflare" || !row.contains('+'))
            && (account != "pihole" || !row.contains('*'))
    };
    let rows = table.trim().lines().filter(is_possible).enumerate();
    rows.map(|(index, text)| Row::parse(text, &format!("{prefix}{index}"))).collect()
}

/// Creates the records and the apps of the rows, and configures the marked records.
fn set_up(lab: &mut Homelab, rows: &[Row], setting: &str) {
    let mut configured = Vec::new();
    for record in rows.iter().flat_map(|row| &row.records) {
        lab.zone.set(record.trim_start_matches('!'));

        if let Some((host, _)) = record.strip_prefix('!').and_then(|rest| rest.split_once(' ')) {
            let source =
                if record.ends_with(LAN) { format!("?source={LAN}") } else { String::new() };
            configured.push(format!("{}:example.org:A:{host}{source}", lab.zone.account()));
        }
    }

    lab.settings = format!("records = {configured:?}\n{setting}\n");
    start_apps(lab, rows);
}

fn start_apps(lab: &Homelab, rows: &[Row]) {
    lab.set_sites(rows.iter().filter(|row| !row.is_label).map(|row| &row.host));
    lab.set_containers(rows.iter().filter(|row| row.is_label).map(|row| &row.host));
}

fn result_of(record: &Value) -> &str {
    match record["outcome"].as_str().expect("an outcome") {
        "changed" if record["warnings"].to_string().contains("becomes public") => "reveal",
        "changed" => "create",
        "unchanged" if record["adopted"] == true => "adopt",
        "left-alone" => "leave",
        "refused" | "failed" => "fail",
        other => other,
    }
}

fn follow_first_advice(lab: &mut Homelab, host: &str, record: &Value) {
    let hint = record["hint"].as_str().or(record["fault"]["hint"].as_str()).expect("a hint");
    let advice = hint.split(';').next().expect("a first part");
    let word_after = |start: &str| advice.split_once(start)?.1.split([' ', '`']).next();

    if let Some(address) = word_after("set it to ") {
        let proxy = if advice.contains("with the proxy on") { PROXIED } else { "" };
        lab.zone.set(&format!("{host} A {address}{proxy}"));
    } else if let Some(alias) = word_after("delete the alias ") {
        lab.zone.delete(alias.trim_end_matches(".example.org"));
    } else {
        let entry = word_after("add `").unwrap_or_else(|| panic!("{hint}"));
        lab.settings = format!("{}discovery.exclude = ['{entry}']", lab.settings);
    }
}

async fn check_rows(lab: &mut Homelab, rows: &[Row]) {
    let check_visits = |lab: &Homelab, step: usize| {
        for row in rows {
            assert_eq!(lab.zone.visit(&row.host), row.visits[step], "step {step} of {}", row.text);
        }
    };
    check_visits(lab, 0);

    let records = lab.update().await;
    for row in rows {
        let name = format!("{}.example.org", row.host);
        let record = records.iter().find(|record| record["name"] == name).expect("a result");
        assert_eq!(result_of(record), row.result, "{}: {record}", row.text);

        if row.result == "fail" {
            assert_eq!(lab.zone.visit(&row.host), row.visits[0], "{}", row.text);
            follow_first_advice(lab, &row.host, record);
        }
    }
    lab.run("update", 0).await;
    check_visits(lab, 1);

    lab.change_address();
    lab.run("update", 0).await;
    check_visits(lab, 2);

    lab.set_sites([""; 0]);
    lab.set_containers([""; 0]);
    lab.run("update", 0).await;
    check_visits(lab, 3);

    check_stop(lab, rows, HOUR, THIRD).await;

    lab.set_sites([""; 0]);
    lab.set_containers([""; 0]);
    lab.run("update", 0).await;
    check_stop(lab, rows, WEEK, "203.0.113.4").await;
}

/// Changes the address while the apps are stopped, and starts them again. The user must be warned
/// about exactly those hostnames that have lost this machine.
async fn check_stop(lab: &Homelab, rows: &[Row], seconds: u64, new_address: &str) {
    let old_address = lab.zone.visit("always");
    lab.pass_time(seconds);
    lab.set_address(new_address);

    let output = lab.run("update", 0).await;
    for row in rows {
        let is_stranded = lab.zone.visit(&row.host).starts_with(&old_address);
        let warning = format!("warning: {}.example.org A at ", row.host);
        assert_eq!(output.contains(&warning), is_stranded, "{}\n{output}", row.text);
    }

    start_apps(lab, rows);
    let records = lab.update().await;
    for row in rows {
        let expected = row.visits[4].replace(THIRD, new_address);
        assert_eq!(lab.zone.visit(&row.host), expected, "after {seconds} s: {}", row.text);

        // A hand-made wildcard has kept the first address, which is a conflict by now.
        let is_lost = row.visits[2].starts_with(SECOND) && !expected.starts_with(new_address);
        let name = format!("{}.example.org", row.host);
        let result = records.iter().find(|record| record["name"] == name).map(result_of);
        assert_eq!(result == Some("fail"), is_lost, "{}", row.text);
    }
}

async fn check_tables(mut zone: HostedZone) {
    for (table, prefix, setting) in [
        (SETUPS, "default", ""),
        (WITH_TAKE_OVER, "true", "discovery.take_over = true"),
        (WITHOUT_ADOPTION, "false", "discovery.take_over = false"),
    ] {
        let rows = rows_at(zone.account(), table, prefix);
        let mut lab = Homelab::new(zone).await;
        set_up(&mut lab, &rows, setting);
        check_rows(&mut lab, &rows).await;

        zone = lab.zone;
        zone.delete("always");
    }
}

#[dynflare_testkit::test]
async fn existing_setups_keep_working_at_cloudflare() {
    check_tables(HostedZone::at_cloudflare().await).await;
}

#[dynflare_testkit::test]
async fn existing_setups_keep_working_at_a_provider_without_comments() {
    check_tables(HostedZone::at("netlify").await).await;
}

#[dynflare_testkit::test]
async fn existing_setups_keep_working_at_pihole() {
    check_tables(HostedZone::at("pihole").await).await;
}

#[dynflare_testkit::test]
#[ignore = "needs BIND"]
async fn existing_setups_keep_working_at_bind() {
    let Some(server) = TestNameServer::start(NameServerKind::Bind) else { return };
    check_tables(HostedZone::NameServer(server)).await;
}
