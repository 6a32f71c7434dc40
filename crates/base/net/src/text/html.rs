//! Recognizes the HTML pages that proxies and overloaded servers send in place of an API's
//! response.
//!
//! The media type does not show them, because some APIs declare plain text as HTML. A page may be
//! cut off anywhere.

/// The tags that show a page even after an XML declaration.
const DOCUMENT_TAGS: [&str; 2] = ["!doctype html", "html"];

/// The tags of pages that lack those of a document.
const CONTENT_TAGS: [&str; 8] = ["head", "body", "title", "h1", "p", "br", "div", "center"];

/// Whether a text is an HTML page, and not plain text, JSON or other XML.
pub fn is_page(text: &str) -> bool {
    let text = text.trim_start_matches('\u{feff}').trim_start();
    if !text.starts_with('<') {
        return false;
    }

    let text = text.to_ascii_lowercase();
    let has_any = |tags: &[&str]| tags.iter().any(|tag| end_of_tag_name(&text, tag).is_some());
    has_any(&DOCUMENT_TAGS) || (!text.starts_with("<?xml") && has_any(&CONTENT_TAGS))
}

/// The title of a page; `None` if it is missing or empty.
pub fn title(page: &str) -> Option<&str> {
    let start = end_of_tag_name(&page.to_ascii_lowercase(), "title")?;
    let (_attributes, content) = page[start..].split_once('>')?;
    content.split('<').next().map(str::trim).filter(|title| !title.is_empty())
}

/// The position after the name of the first opening tag with this name, in a text in lower case.
fn end_of_tag_name(text: &str, name: &str) -> Option<usize> {
    let opening = format!("<{name}");
    let is_delimiter = |next: char| next.is_whitespace() || matches!(next, '>' | '/');
    text.match_indices(&opening)
        .map(|(start, _)| start + opening.len())
        .find(|end| text[*end..].chars().next().is_none_or(is_delimiter))
}
