//! Reduces an HTML page to the text that a browser would show. Attributes and scripts are dropped,
//! because login pages keep their tokens there.

use quick_xml::escape::unescape;

/// The parts whose content is invisible, with their ends.
const INVISIBLE_PARTS: [(&str, &str); 3] =
    [("<script", "</script>"), ("<style", "</style>"), ("<!--", "-->")];

/// The text of a page. The page may be cut off anywhere.
pub(super) fn visible_text(page: &str) -> String {
    let lower_case = page.to_ascii_lowercase();

    let mut text = String::new();
    let mut position = 0;
    while position < page.len() {
        let tag = lower_case[position..].find('<').map_or(page.len(), |at| position + at);
        text.extend([&page[position..tag], " "]);
        position = tag + markup_length(&lower_case[tag..]);
    }
    text
}

/// The length of the tag or the invisible part at the start of a text.
fn markup_length(text: &str) -> usize {
    let part = INVISIBLE_PARTS.iter().find(|(start, _)| text.starts_with(start));
    let end = part.map_or(">", |(_, end)| end);
    text.find(end).map_or(text.len(), |at| at + end.len())
}

/// Decodes the entities of XML and numeric references. All other text stays unchanged.
pub(super) fn decode_entities(text: &str) -> String {
    let mut pieces = text.split('&');
    let mut decoded = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let entity = piece.split_once(';').and_then(|(name, rest)| {
            Some((unescape(&format!("&{name};")).ok()?.into_owned(), rest))
        });
        match entity {
            Some((character, rest)) => decoded.extend([&character, rest]),
            None => decoded.extend(["&", piece]),
        }
    }
    decoded
}
