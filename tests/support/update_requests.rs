//! Accounts of `dynflare serve`, and the update requests of a router.

use crate::support::serving::dynflare_in;
use dynflare_testkit::folder::Folder;

/// Creates an account. Returns its configuration and the headers of its client.
pub(crate) fn account(folder: &Folder, hosts: &[&str]) -> (String, String) {
    account_of("box", folder, hosts)
}

pub(crate) fn account_of(user: &str, folder: &Folder, hosts: &[&str]) -> (String, String) {
    let mut arguments = vec!["serve", "account", "add", user, "--json"];
    for host in hosts {
        arguments.extend(["--host", host]);
    }
    let ran = dynflare_in(folder, &arguments).run_blocking().exits(0);
    let made: serde_json::Value = serde_json::from_str(&ran.stdout).expect("JSON");
    let text = |key: &str| made[key].as_str().expect("a text").to_owned();
    let shown = base64(&format!("{user}:{}", text("password")));
    (text("lines"), format!("Authorization: Basic {shown}\r\nUser-Agent: test\r\n"))
}

/// Base64 as in RFC 4648 section 4.
pub(crate) fn base64(text: &str) -> String {
    const LETTERS: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let mut encoded = String::new();
    for piece in text.as_bytes().chunks(3) {
        let octet = |place: usize| u32::from(piece.get(place).copied().unwrap_or(0));
        let bits = octet(0) << 16 | octet(1) << 8 | octet(2);
        for place in 0..4 {
            let letter = char::from(LETTERS[(bits >> (18 - 6 * place) & 63) as usize]);
            encoded.push(if place > piece.len() { '=' } else { letter });
        }
    }
    encoded
}

pub(crate) fn update(host: &str, address: &str) -> String {
    format!("/nic/update?hostname={host}&myip={address}")
}

pub(crate) fn word(answer: &str) -> &str {
    answer.split_once('\n').map_or("", |(_, body)| body.trim())
}
