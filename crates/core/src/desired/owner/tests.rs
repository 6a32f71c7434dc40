//! Tests of ownership marks in typical comments.

use super::{OwnerMark, OwnerNameError, Ownership};
use alloc::string::ToString;

fn owner(text: &str) -> OwnerMark {
    OwnerMark::of(text).expect("an owner")
}

#[test]
fn the_mark_must_be_a_separate_word() {
    let plain = OwnerMark::unnamed();
    for comment in [
        "dynflare",
        " dynflare ",
        "dynflare.",
        "dynflare: web server",
        "dynflare, by the door",
        "web (dynflare)",
        "web [dynflare] server",
        "managed by dynflare",
        "managed by \"dynflare\"; do not edit",
        "managed by=dynflare",
        "dynflare dynflare",
        "dynflare:",
        "see dynflare.org, dynflare",
    ] {
        assert_eq!(plain.ownership_of(comment), Ownership::Ours, "{comment:?}");
    }
    for comment in [
        "",
        "web server",
        "Dynflare",
        "DYNFLARE",
        "dynflared",
        "mydynflare",
        "my-dynflare",
        "dynflare-old",
        "dynflare_2",
        "dynflare.example.org",
        "https://dynflare.example/",
        "https://git.example/dynflare/dynflare",
        "x:dynflare",
        "ops@dynflare",
        "dynflare/web",
        "dyn flare",
        "dynflaré",
        "ödynflare",
    ] {
        assert_eq!(plain.ownership_of(comment), Ownership::None, "{comment:?}");
    }
}

#[test]
fn a_mark_belongs_only_to_its_exact_owner() {
    for comment in [
        "dynflare:x",
        "web dynflare:x",
        "(dynflare:x)",
        "dynflare:x.",
        "dynflare:x: web",
        "dynflare:x, y",
    ] {
        assert_eq!(owner("x").ownership_of(comment), Ownership::Ours, "{comment:?}");
        assert_eq!(owner("y").ownership_of(comment), Ownership::Others, "{comment:?}");
        assert_eq!(owner("X").ownership_of(comment), Ownership::Others, "{comment:?}");
        assert_eq!(owner("xx").ownership_of(comment), Ownership::Others, "{comment:?}");
        assert_eq!(OwnerMark::unnamed().ownership_of(comment), Ownership::Others, "{comment:?}");
    }
}

#[test]
fn a_mark_without_owner_does_not_match_a_named_owner() {
    assert_eq!(owner("x").ownership_of("dynflare"), Ownership::Others);
    assert_eq!(owner("x").ownership_of("dynflare: x"), Ownership::Others);
}

#[test]
fn an_owner_with_a_longer_name_is_different() {
    for comment in ["dynflare:x-2", "dynflare:x_", "dynflare:xy"] {
        assert_eq!(owner("x").ownership_of(comment), Ownership::Others, "{comment:?}");
    }
    let longer_than_any = "dynflare:".to_string() + &"x".repeat(33);
    assert_eq!(OwnerMark::unnamed().ownership_of(&longer_than_any), Ownership::Others);
    assert_eq!(owner(&"x".repeat(32)).ownership_of(&longer_than_any), Ownership::Others);
}

#[test]
fn a_comment_with_two_marks_belongs_to_the_other_instance() {
    for comment in [
        "dynflare:x dynflare:y",
        "dynflare:y dynflare:x",
        "dynflare dynflare:x",
        "dynflare:x (was dynflare)",
    ] {
        assert_eq!(owner("x").ownership_of(comment), Ownership::Others, "{comment:?}");
    }
}

#[test]
fn each_owner_recognizes_only_its_own_mark() {
    let marks = [
        OwnerMark::unnamed(),
        owner("a"),
        owner("b"),
        owner("a-b"),
        owner("A"),
        owner("a_"),
        owner("0"),
    ];
    for mine in &marks {
        for theirs in &marks {
            let expected = if mine == theirs { Ownership::Ours } else { Ownership::Others };
            for comment in [theirs.to_string(), alloc::format!("web ({theirs}), by the door")] {
                assert_eq!(mine.ownership_of(&comment), expected, "{mine} {comment}");
            }
        }
    }
}

#[test]
fn validates_the_characters_and_length_of_an_owner() {
    for text in ["x", "0", "_", "-", "site-1_B", &"x".repeat(32)] {
        assert_eq!(
            OwnerMark::of(text).map(|mark| mark.to_string()),
            Ok(alloc::format!("dynflare:{text}"))
        );
    }
    for text in ["", " ", "a b", "a.b", "a:b", "ä", "a\n", &"x".repeat(33)] {
        assert_eq!(OwnerMark::of(text), Err(OwnerNameError), "{text:?}");
    }
    assert_eq!(OwnerMark::unnamed().to_string(), "dynflare");
    assert_eq!(OwnerMark::default(), OwnerMark::unnamed());
}

#[test]
fn only_the_owner_other_may_be_typed_with_capitals_or_a_space() {
    for comment in ["Dynflare:other", "dynflare: other", "VPS, Dynflare: Other."] {
        assert!(OwnerMark::unnamed().is_other_owner_named(comment), "{comment}");
        assert!(owner("nas").is_other_owner_named(comment), "{comment}");
        assert!(!owner("other").is_other_owner_named(comment), "{comment}");
    }
    for comment in ["Dynflare:nas", "dynflare: NAS", "dynflare: others", "Dynflare", "other"] {
        assert!(!OwnerMark::unnamed().is_other_owner_named(comment), "{comment}");
    }
}
