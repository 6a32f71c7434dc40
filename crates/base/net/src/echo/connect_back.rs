//! The request that asks an echo server to connect back to its client, and the answer.
//!
//! Both are signed with the shared secret. A public key cannot be used, because a client cannot
//! sign with it. The request contains the address at which the client expects the connection, and
//! the server compares it with the sender's. So a recorded request is useless at any other address.

use crate::echo::echo_signature::{EchoSigner, EchoVerifier, Nonce};
use crate::text::encoding::{from_hex, from_percent, hex, percent};
use dynflare_core::Timestamp;
use ring::hmac;
use std::net::SocketAddr;

/// The path of the request.
pub const PATH: &str = "/connect-back";

/// The first line of every signed text, so that a signature is not valid for any other purpose.
const LABEL: &str = "dynflare connect back 1";

/// The secret that signs requests and answers.
#[derive(Debug)]
pub struct ConnectBackKey(hmac::Key);

impl ConnectBackKey {
    /// The key of a server, if it is a shared secret.
    pub fn of_server(signer: &EchoSigner) -> Option<Self> {
        if let EchoSigner::HmacSha256(key) = signer { Some(Self(key.clone())) } else { None }
    }

    /// The key of a client, if it is a shared secret.
    pub fn of_client(verifier: &EchoVerifier) -> Option<Self> {
        if let EchoVerifier::HmacSha256(key) = verifier { Some(Self(key.clone())) } else { None }
    }

    fn sign(&self, text: &str) -> String {
        hex(hmac::sign(&self.0, text.as_bytes()).as_ref())
    }

    fn has_signed(&self, text: &str, signature: &str) -> bool {
        from_hex::<32>(signature)
            .is_some_and(|tag| hmac::verify(&self.0, text.as_bytes(), &tag).is_ok())
    }
}

/// A request for one TCP connection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConnectBackRequest {
    /// Makes the answer useless for any other request.
    pub nonce: Nonce,
    /// The client's public address, and the port.
    pub to: SocketAddr,
    /// The client's time.
    pub time: Timestamp,
}

impl ConnectBackRequest {
    /// The path and the query, with the signature.
    pub fn path(&self, key: &ConnectBackKey) -> String {
        let (to, signature) = (percent(&self.to.to_string()), key.sign(&self.text("request")));
        format!(
            "{PATH}?nonce={}&to={to}&time={}&signature={signature}",
            self.nonce.as_str(),
            self.time.as_secs()
        )
    }

    /// Reads the query. `None` unless it is signed with this key.
    pub fn from_query(query: &str, key: &ConnectBackKey) -> Option<Self> {
        let field = |name: &str| query.split('&').find_map(|pair| pair.strip_prefix(name));
        let request = Self {
            nonce: Nonce::parse(field("nonce=")?)?,
            to: from_percent(field("to=")?).parse().ok()?,
            time: Timestamp::from_secs(field("time=")?.parse().ok()?),
        };
        key.has_signed(&request.text("request"), field("signature=")?).then_some(request)
    }

    /// The answer: `open` or `closed`, and the signature.
    pub fn answer(&self, is_open: bool, key: &ConnectBackKey) -> String {
        let result = if is_open { "open" } else { "closed" };
        format!("{result} {}", key.sign(&self.text(result)))
    }

    /// Whether the connection has opened. `None` unless this is the signed answer to this request.
    pub fn read_answer(&self, answer: &str, key: &ConnectBackKey) -> Option<bool> {
        let (result, signature) = answer.trim().split_once(' ')?;
        let is_valid =
            matches!(result, "open" | "closed") && key.has_signed(&self.text(result), signature);
        is_valid.then_some(result == "open")
    }

    fn text(&self, subject: &str) -> String {
        format!(
            "{LABEL}\n{subject}\n{}\n{}\n{}\n",
            self.nonce.as_str(),
            self.to,
            self.time.as_secs()
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::secret::Secret;

    fn key(letter: &str) -> ConnectBackKey {
        let signer = EchoSigner::parse(&Secret::new(letter.repeat(32))).expect("a key");
        ConnectBackKey::of_server(&signer).expect("a shared secret")
    }

    fn request() -> ConnectBackRequest {
        let to = "[2001:db8::7]:443".parse().expect("an address");
        ConnectBackRequest {
            nonce: Nonce::fresh().expect("randomness"),
            to,
            time: Timestamp::from_secs(1_700_000_000),
        }
    }

    #[test]
    fn a_request_is_only_valid_with_its_key_and_without_changes() {
        let request = request();
        let path = request.path(&key("a"));
        let (_, query) = path.split_once('?').expect("a query");
        assert_eq!(ConnectBackRequest::from_query(query, &key("a")), Some(request));
        assert_eq!(ConnectBackRequest::from_query(query, &key("b")), None);
        for (old, new) in
            [("443&", "22&"), ("7%5D", "8%5D"), ("=1700000000", "=1700000001"), ("signature", "x")]
        {
            assert_eq!(
                ConnectBackRequest::from_query(&query.replace(old, new), &key("a")),
                None,
                "{new}"
            );
        }
    }

    #[test]
    fn an_answer_is_only_valid_for_its_request_and_its_result() {
        let (first, second, key) = (request(), request(), key("a"));
        for is_open in [false, true] {
            assert_eq!(first.read_answer(&first.answer(is_open, &key), &key), Some(is_open));
            assert_eq!(second.read_answer(&first.answer(is_open, &key), &key), None);
        }
        assert_eq!(
            first.read_answer(&first.answer(false, &key).replace("closed", "open"), &key),
            None
        );
        let reflected = format!("request {}", key.sign(&first.text("request")));
        assert_eq!(first.read_answer(&reflected, &key), None);
    }
}
