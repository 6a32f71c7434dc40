//! Names in wire form (RFC 1035 §3.1), and the keys by which zones store them.
//!
//! A key contains the labels of a name in reverse order, from the root down, in lower case,
//! separated by a zero octet. Comparing keys octet by octet gives the canonical order of RFC 4034
//! §6.1, and the names below a name follow it directly.

use dynflare_core::name::DomainName;
use dynflare_core::record::RecordType;
use std::fmt;
use std::ops::Deref;

/// The longest name in wire form, in octets, including the root label (RFC 1035 §2.3.4).
const MAX_LENGTH: usize = 255;
/// The most compression pointers in one name. Correct software uses one or two, and Go's resolver
/// follows ten. Without a limit, a message with thousands of pointers in each name could keep the
/// server busy.
const MAX_POINTERS: usize = 16;
/// Separates the labels of a key.
const SEPARATOR: u8 = 0;
/// Starts an escape sequence of two octets. A zero octet in a label becomes `ESCAPE` and 1,
/// `ESCAPE` itself becomes `ESCAPE` and 2.
const ESCAPE: u8 = 1;

/// A name in uncompressed wire form. It keeps the upper and lower case of the message.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WireName {
    length: u8,
    octets: [u8; MAX_LENGTH],
}

impl WireName {
    /// Reads the name at offset `at` of a message and follows its pointers, which must point
    /// backwards. Returns the name and the offset after it, or `None` if the name is malformed.
    pub(crate) fn read(message: &[u8], at: usize) -> Option<(Self, usize)> {
        let mut name = Self { length: 0, octets: [0; MAX_LENGTH] };
        let (mut position, mut end, mut before, mut pointers) = (at, None, at, 0);
        loop {
            let length = *message.get(position)?;
            match length {
                0 => {
                    name.push(&[0])?;
                    return Some((name, end.unwrap_or(position + 1)));
                }
                1..=63 => {
                    let next = position + 1 + usize::from(length);
                    name.push(message.get(position..next)?)?;
                    position = next;
                }
                192.. => {
                    let low = *message.get(position + 1)?;
                    end = end.or(Some(position + 2));
                    let target = usize::from(length & 63) << 8 | usize::from(low);
                    pointers += 1;
                    // Each pointer must point further back, so that the loop ends, and never into
                    // the header.
                    if target >= before || target < 12 || pointers > MAX_POINTERS {
                        return None;
                    }
                    (position, before) = (target, target);
                }
                _ => return None,
            }
        }
    }

    /// Converts a valid name to wire form.
    pub(crate) fn from_name(name: &DomainName) -> Self {
        let mut wire = Self { length: 0, octets: [0; MAX_LENGTH] };
        for label in name.labels() {
            let length =
                u8::try_from(label.len()).expect("a core name's labels have 63 octets at most");
            wire.push(&[length])
                .and_then(|()| wire.push(label.as_bytes()))
                .expect("a valid name fits");
        }
        wire.push(&[0]).expect("a valid name fits");
        wire
    }

    fn push(&mut self, octets: &[u8]) -> Option<()> {
        let from = usize::from(self.length);
        let to = from + octets.len();
        self.octets.get_mut(from..to)?.copy_from_slice(octets);
        self.length = u8::try_from(to).ok()?;
        Some(())
    }

    /// Converts the name to lower case (only ASCII letters, RFC 4343 §2.1).
    #[must_use]
    pub(crate) fn lower(mut self) -> Self {
        // The length octets are below 64, so they are never letters.
        self.octets.make_ascii_lowercase();
        self
    }
}

/// The length of the uncompressed name at the start of `octets`.
pub(crate) fn length(octets: &[u8]) -> Option<usize> {
    let mut at = 0;
    loop {
        match *octets.get(at)? {
            0 => return (at < MAX_LENGTH).then_some(at + 1),
            length @ 1..=63 => at += 1 + usize::from(length),
            _ => return None,
        }
    }
}

impl Deref for WireName {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.octets[..usize::from(self.length)]
    }
}

impl PartialEq for WireName {
    /// Names are equal regardless of case (RFC 4343 §2).
    fn eq(&self, other: &Self) -> bool {
        self.eq_ignore_ascii_case(other)
    }
}

impl fmt::Display for WireName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The data of a CNAME record is one name. Its text has no final dot.
        f.pad(&dynflare_record_data::to_text(RecordType::Cname, self).unwrap_or_default())
    }
}

/// The key of a name; see the module documentation.
#[derive(Clone, Copy)]
pub(crate) struct NameKey {
    length: u16,
    octets: [u8; 2 * MAX_LENGTH],
}

impl NameKey {
    /// Converts a valid name to its key.
    pub(crate) fn from_name(name: &DomainName) -> Self {
        Self::from_wire(&WireName::from_name(name))
    }

    /// Converts a name in wire form to its key.
    pub(crate) fn from_wire(name: &[u8]) -> Self {
        let mut key = Self { length: 0, octets: [0; 2 * MAX_LENGTH] };
        let (mut starts, mut count, mut at) = ([0_u8; 128], 0, 0);
        while name[at] != 0 {
            starts[count] = u8::try_from(at).expect("invariant: a name has 255 octets at most");
            count += 1;
            at += 1 + usize::from(name[at]);
        }
        for (position, &start) in starts[..count].iter().rev().enumerate() {
            if position > 0 {
                key.push(SEPARATOR);
            }
            let start = usize::from(start);
            for octet in &name[start + 1..][..usize::from(name[start])] {
                if matches!(*octet, SEPARATOR | ESCAPE) {
                    key.push(ESCAPE);
                    // They become 1 and 2, so that the order of names stays the same.
                    key.push(octet + 1);
                } else {
                    key.push(octet.to_ascii_lowercase());
                }
            }
        }
        key
    }

    fn push(&mut self, octet: u8) {
        self.octets[usize::from(self.length)] = octet;
        self.length += 1;
    }
}

impl Deref for NameKey {
    type Target = [u8];

    fn deref(&self) -> &[u8] {
        &self.octets[..usize::from(self.length)]
    }
}

/// Whether the name with the key `key` is below the name with the key `above`. An empty key is
/// above all others.
pub(crate) fn is_below(key: &[u8], above: &[u8]) -> bool {
    if above.is_empty() {
        return !key.is_empty();
    }
    key.len() > above.len() && key[above.len()] == SEPARATOR && key.starts_with(above)
}

/// The part of `key` after the key `zone`. Empty for the zone's own name, `None` for a name outside
/// the zone.
pub(crate) fn relative<'k>(key: &'k [u8], zone: &[u8]) -> Option<&'k [u8]> {
    if key.len() == zone.len() {
        return (key == zone).then_some(&[]);
    }
    is_below(key, zone).then(|| if zone.is_empty() { key } else { &key[zone.len() + 1..] })
}

/// The key of the parent name; `None` for an empty key.
pub(crate) fn parent(key: &[u8]) -> Option<&[u8]> {
    if key.is_empty() {
        return None;
    }
    let cut = key.iter().rposition(|&octet| octet == SEPARATOR).unwrap_or(0);
    Some(&key[..cut])
}

/// The key of a name, and those of all names above it. The closest comes first.
pub(crate) fn ancestors(key: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::successors(Some(key), |key| parent(key))
}

/// Appends the labels of a key in wire form, leftmost first, without the root label.
fn push_labels(key: &[u8], out: &mut Vec<u8>) {
    let mut rest = key;
    while let Some(above) = parent(rest) {
        let label = if above.is_empty() { rest } else { &rest[above.len() + 1..] };
        let at = out.len();
        out.push(0);
        let mut octets = label.iter();
        while let Some(&octet) = octets.next() {
            out.push(match octet {
                ESCAPE => octets.next().map_or(ESCAPE, |octet| octet - 1),
                octet => octet,
            });
        }
        out[at] =
            u8::try_from(out.len() - at - 1).expect("invariant: a label has 63 octets at most");
        rest = above;
    }
}

/// Whether these bytes, read from a file, are a valid key.
pub(crate) fn is_valid_name_key(key: &[u8]) -> bool {
    let (mut label, mut total, mut octets) = (0, 1, key.iter());
    while let Some(&octet) = octets.next() {
        let is_valid = match octet {
            SEPARATOR => label > 0,
            ESCAPE => matches!(octets.next(), Some(1 | 2)),
            octet => !octet.is_ascii_uppercase(),
        };
        label = if octet == SEPARATOR { 0 } else { label + 1 };
        total += 1;
        if !is_valid || label > 63 {
            return false;
        }
    }
    // In wire form, each label has a length octet. The key has one separator less than that.
    key.is_empty() || (label > 0 && total < MAX_LENGTH)
}

/// The full name in wire form, from a relative key and the name of its zone.
pub(crate) fn absolute(key: &[u8], zone: &[u8]) -> Vec<u8> {
    let mut name = Vec::with_capacity(key.len() + 1 + zone.len());
    push_labels(key, &mut name);
    name.extend_from_slice(zone);
    name
}

#[cfg(test)]
mod tests {
    use super::*;
    use dynflare_core::name::DomainName;
    use proptest::prelude::*;

    fn wire(text: &str) -> WireName {
        WireName::from_name(&DomainName::parse(text).expect("a name"))
    }

    fn key(text: &str) -> Vec<u8> {
        NameKey::from_wire(&wire(text)).to_vec()
    }

    #[test]
    fn keys_are_in_canonical_order() {
        // The example of RFC 4034 §6.1.
        let names: [&[u8]; 9] = [
            b"\x07example\x00",
            b"\x01a\x07example\x00",
            b"\x08yljkjljk\x01a\x07example\x00",
            b"\x01Z\x01a\x07example\x00",
            b"\x04zABC\x01a\x07EXAMPLE\x00",
            b"\x01z\x07example\x00",
            b"\x01\x01\x01z\x07example\x00",
            b"\x01*\x01z\x07example\x00",
            b"\x01\xc8\x01z\x07example\x00",
        ];
        let keys: Vec<Vec<u8>> =
            names.iter().map(|name| NameKey::from_wire(name).to_vec()).collect();
        assert!(keys.is_sorted(), "{keys:?}");
    }

    #[test]
    fn is_below_compares_whole_labels() {
        assert!(is_below(&key("a.example.org"), &key("example.org")));
        assert!(!is_below(&key("example.org"), &key("example.org")));
        assert!(!is_below(&key("notexample.org"), &key("example.org")));
        assert_eq!(relative(&key("b.a.example.org"), &key("example.org")), Some(&b"a\0b"[..]));
        assert_eq!(relative(&key("example.org"), &key("example.org")), Some(&b""[..]));
        assert_eq!(relative(&key("example.com"), &key("example.org")), None);
        assert_eq!(parent(b"a\0b"), Some(&b"a"[..]));
        assert_eq!(parent(b"a"), Some(&b""[..]));
        assert_eq!(parent(b""), None);
    }

    #[test]
    fn compression_pointers_must_point_backwards() {
        let mut message = vec![0; 12];
        message.extend(b"\x03www\x07example\x00\xc0\x10\x01a\xc0\x0c");
        let (name, next) = WireName::read(&message, 25).expect("the pointer is valid");
        assert_eq!((name.to_string().as_str(), next), ("example", 27));
        let (name, next) =
            WireName::read(&message, 27).expect("the label and the pointer are valid");
        assert_eq!((name.to_string().as_str(), next), ("a.www.example", 31));
        for wrong in
            [&b"\xc0\x0c"[..], b"\xc0\x0d", b"\xc0\x00", b"\x40a\x00", b"\x03ww", b"\xc0", b""]
        {
            let mut message = vec![0; 12];
            message.extend(wrong);
            assert!(WireName::read(&message, 12).is_none(), "{wrong:?}");
        }
        let mut long = vec![0; 12];
        for _ in 0..4 {
            long.push(63);
            long.extend([b'x'; 63]);
        }
        long.push(0);
        assert!(WireName::read(&long, 12).is_none(), "257 octets");
    }

    #[test]
    fn rejects_names_with_too_many_pointers() {
        // The root label, then pointers, each to the entry before it.
        let mut message = vec![0; 13];
        message.extend([0xc0, 12]);
        for at in (13..200).step_by(2) {
            message.extend([0xc0, at]);
        }
        let after = |pointers: usize| WireName::read(&message, 11 + 2 * pointers);
        assert!(after(1).is_some() && after(16).is_some());
        assert!(after(17).is_none() && after(90).is_none());
    }

    #[test]
    fn is_key_rejects_malformed_bytes() {
        for right in [&b""[..], b"org", b"org\0example", b"\x01\x01", b"\x01\x02\0a", &[b'x'; 63]] {
            assert!(is_valid_name_key(right), "{right:?}");
        }
        let long = [b"x".repeat(63), b"x".repeat(63), b"x".repeat(63), b"x".repeat(62)].join(&0);
        for wrong in [
            &b"\0"[..],
            b"org\0",
            b"\0org",
            b"a\0\0b",
            b"Org",
            b"\x01",
            b"\x01\x03",
            &[b'x'; 64],
            &long,
        ] {
            assert!(!is_valid_name_key(wrong), "{wrong:?}");
        }
        assert!(is_valid_name_key(&long[..long.len() - 1]), "a name of 255 octets is valid");
    }

    proptest! {
        #[test]
        fn a_key_converts_back_to_its_name(
            labels in prop::collection::vec(
                prop::collection::vec(prop_oneof![any::<u8>(), 0..3_u8], 1..20), 0..6
            )
        ) {
            let mut name = Vec::new();
            for label in &labels {
                name.push(u8::try_from(label.len()).expect("the length fits"));
                name.extend(label);
            }
            let mut back = Vec::new();
            let key = NameKey::from_wire(&[name.as_slice(), &[0]].concat());
            prop_assert!(is_valid_name_key(&key), "{:?}", &*key);
            push_labels(&key, &mut back);
            prop_assert_eq!(back, name.to_ascii_lowercase());
        }

        #[test]
        fn keys_sort_by_labels(
            one in any::<[u8; 3]>(), other in any::<[u8; 3]>(), split in any::<bool>()
        ) {
            let wire = |octets: [u8; 3]| [&[3], &octets[..], &[1, b'z', 0]].concat();
            let two = |octets: [u8; 3]| if split {
                [&[1, octets[0], 2, octets[1], octets[2]], &[1, b'z', 0][..]].concat()
            } else { wire(octets) };
            let (a, b) = (NameKey::from_wire(&wire(one)), NameKey::from_wire(&two(other)));
            let lower = |octets: [u8; 3]| octets.to_ascii_lowercase();
            let expected = if split {
                // Compares labels from the right: `one` with the last two octets of `other`.
                lower(one).as_slice().cmp(&lower(other)[1..]).then(std::cmp::Ordering::Less)
            } else {
                lower(one).cmp(&lower(other))
            };
            prop_assert_eq!((*a).cmp(&*b), expected);
        }
    }
}
