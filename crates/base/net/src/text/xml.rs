//! Parses XML responses to a tree of elements with local name, attributes, text and child elements.
//!
//! Tags must match, and the depth is limited. Document type declarations are rejected, and with
//! them custom entities. [`Element::read_tolerant`] accepts the mistakes of routers.

use quick_xml::Reader;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesStart, Event};
use thiserror::Error;

/// The maximum depth of elements. The responses of APIs and routers have about ten levels.
const MAX_DEPTH: usize = 64;

/// Which documents are accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum XmlTolerance {
    Strict,
    Tolerant,
}

/// An element or attribute is missing.
#[derive(Debug, PartialEq, Eq, Error)]
#[error("missing {0}")]
pub struct MissingXmlNode(String);

/// An XML element.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Element {
    /// The name without the prefix.
    pub name: String,
    attributes: Vec<(String, String)>,
    text: String,
    children: Vec<Element>,
}

impl Element {
    /// Parses a document and returns its root. `None` if it is not one well-formed document.
    pub fn read(document: &[u8]) -> Option<Self> {
        Self::parse(std::str::from_utf8(document).ok()?, XmlTolerance::Strict)
    }

    /// Like [`Self::read`], but accepts what other UPnP clients accept: ISO-8859-1, bytes after the
    /// document, end tags that are missing or have another name, and `&` as text. Attributes are
    /// ignored.
    pub fn read_tolerant(document: &[u8]) -> Option<Self> {
        // The first 256 characters of Unicode are those of ISO-8859-1.
        let latin1 = || document.iter().copied().map(char::from).collect();
        let text = std::str::from_utf8(document).map_or_else(|_| latin1(), str::to_owned);
        Self::parse(&text, XmlTolerance::Tolerant)
    }

    fn parse(text: &str, tolerance: XmlTolerance) -> Option<Self> {
        let is_tolerant = tolerance == XmlTolerance::Tolerant;
        let mut reader = Reader::from_str(text.trim_start_matches('\u{feff}').trim_start());
        let config = reader.config_mut();
        config.expand_empty_elements = true;
        config.check_end_names = !is_tolerant;
        config.allow_unmatched_ends = is_tolerant;
        config.allow_dangling_amp = is_tolerant;
        let (mut open, mut root): (Vec<Self>, Option<Self>) = (Vec::new(), None);
        loop {
            match reader.read_event().ok()? {
                Event::Start(start) => {
                    if open.len() >= MAX_DEPTH || root.is_some() {
                        return None;
                    }
                    open.push(if is_tolerant {
                        Self::named(&start)
                    } else {
                        Self::from_start(&start)?
                    });
                }
                Event::End(end) => {
                    let count = if is_tolerant {
                        closed_count(&open, end.local_name().as_ref())
                    } else {
                        1
                    };
                    for _ in 0..count {
                        let mut element = open.pop()?;
                        let text = std::mem::take(&mut element.text);
                        text.trim().clone_into(&mut element.text);
                        let Some(parent) = open.last_mut() else {
                            root = Some(element);
                            continue;
                        };
                        // Routers do not mix text and elements, so an end tag is missing after the
                        // text.
                        let has_open_text = is_tolerant && !element.text.is_empty();
                        let siblings = if has_open_text {
                            std::mem::take(&mut element.children)
                        } else {
                            Vec::new()
                        };
                        parent.children.push(element);
                        parent.children.extend(siblings);
                    }
                }
                Event::Text(_) if is_tolerant && open.is_empty() => {}
                Event::Text(content) => append_text(&mut open, &content.xml10_content())?,
                Event::CData(content) => append_text(&mut open, &content.xml10_content())?,
                Event::GeneralRef(reference) => {
                    let name = reference.xml10_content();
                    let text = match (reference.resolve_char_ref().ok()?, resolve_xml_entity(&name))
                    {
                        (Some(letter), _) => letter.to_string(),
                        (None, Some(text)) => text.to_owned(),
                        (None, None) if is_tolerant => format!("&{name};"),
                        (None, None) => return None,
                    };
                    append_text(&mut open, &text)?;
                }
                Event::Comment(_) | Event::Decl(_) | Event::PI(_) => {}
                Event::DocType(_) | Event::Empty(_) => return None,
                Event::Eof => return root.filter(|_| open.is_empty()),
            }
        }
    }

    fn named(start: &BytesStart<'_>) -> Self {
        Self { name: start.local_name().as_ref().to_owned(), ..Self::default() }
    }

    fn from_start(start: &BytesStart<'_>) -> Option<Self> {
        let mut attributes = Vec::new();
        for attribute in start.attributes() {
            let attribute = attribute.ok()?;
            let value =
                attribute.normalized_value(quick_xml::XmlVersion::Implicit1_0).ok()?.into_owned();
            attributes.push((attribute.key.local_name().as_ref().to_owned(), value));
        }
        Some(Self { attributes, ..Self::named(start) })
    }

    /// All child elements in their order.
    pub fn children(&self) -> &[Self] {
        &self.children
    }

    /// The child elements with this name.
    pub fn all(&self, name: &'static str) -> impl Iterator<Item = &Self> {
        self.children.iter().filter(move |child| child.name == name)
    }

    /// The first element at a path of names, separated by `/`.
    pub fn find(&self, path: &str) -> Option<&Self> {
        path.split('/').try_fold(self, |element, name| {
            element.children.iter().find(|child| child.name == name)
        })
    }

    /// Like [`Self::find`], but a missing element is an error.
    pub fn require(&self, path: &str) -> Result<&Self, MissingXmlNode> {
        self.find(path)
            .ok_or_else(|| MissingXmlNode(format!("element `{path}` in `{}`", self.name)))
    }

    /// The text of the first element at a path.
    pub fn text_at(&self, path: &str) -> Result<&str, MissingXmlNode> {
        self.require(path).map(|element| element.text.as_str())
    }

    /// The text of this element.
    pub fn own_text(&self) -> &str {
        &self.text
    }

    /// The value of an attribute.
    pub fn attribute(&self, name: &str) -> Result<&str, MissingXmlNode> {
        let found = self.attributes.iter().find(|(key, _)| key == name);
        found
            .map(|(_, value)| value.as_str())
            .ok_or_else(|| MissingXmlNode(format!("attribute `{name}` of `{}`", self.name)))
    }
}

/// How many open elements an end tag closes if it may have the wrong name. Elements without an end
/// tag end with their parent. An unknown name ends the innermost element if that contains only
/// text.
fn closed_count(open: &[Element], name: &str) -> usize {
    match open.iter().rposition(|element| element.name == name) {
        Some(position) => open.len() - position,
        None => usize::from(open.last().is_some_and(|element| element.children.is_empty())),
    }
}

/// Adds text to the innermost open element. Outside the root, only white space is allowed.
fn append_text(open: &mut [Element], text: &str) -> Option<()> {
    match open.last_mut() {
        Some(element) => element.text.push_str(text),
        None if text.trim().is_empty() => {}
        None => return None,
    }
    Some(())
}

/// Escapes a text for XML.
pub fn escaped(text: &str) -> String {
    quick_xml::escape::escape(text).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_elements_by_path_with_attributes_and_text() {
        let text = "<?xml version=\"1.0\"?>\r\n\
                    <a xmlns=\"x\"><s:b k=\"1 &amp; 2\"> x&lt;<![CDATA[<]]> \
                    </s:b><c><d/><d>2</d></c></a>\n";
        let root = Element::read(text.as_bytes()).expect("a document");
        let b = root.require("b").expect("the element exists");
        assert_eq!((b.own_text(), b.attribute("k")), ("x<<", Ok("1 & 2")));
        assert_eq!(root.require("c").expect("the element exists").all("d").count(), 2);
        assert_eq!(root.text_at("c/d"), Ok(""));
        assert!(root.text_at("c/e").is_err() && b.attribute("l").is_err());
    }

    #[test]
    fn rejects_invalid_documents() {
        let deep = "<a>".repeat(100_000);
        for text in [
            "",
            "x",
            "<a>",
            "<a></b>",
            "<a/><a/>",
            "x<a/>",
            "<a b=c/>",
            "<!DOCTYPE a [<!ENTITY b \"c\">]><a>&b;</a>",
            "<a>&b;</a>",
            "<a b=\"&c;\"/>",
            deep.as_str(),
        ] {
            assert_eq!(
                Element::read(text.as_bytes()),
                None,
                "{}",
                text.chars().take(40).collect::<String>()
            );
        }
        assert_eq!(Element::read(&[b'<', b'a', b'>', 0xff, b'<', b'/', b'a', b'>']), None);
    }

    #[test]
    fn accepts_the_mistakes_of_routers_if_requested() {
        let good = "<?xml version=\"1.0\"?><a><b>x</b><c><d>1</d></c></a>";
        let expected = Element::read(good.as_bytes());
        assert!(expected.is_some());
        for (document, mistake) in [
            (format!("{good}\0"), "a NUL at the end"),
            (format!("{good}\r\n\0\0garbage"), "text at the end"),
            (good.replace("</b>", "</B>"), "another name in the end tag"),
            (good.replace("</b>", "</b></x>"), "an additional end tag"),
            (good.replace("</b>", ""), "a missing end tag after text"),
            (good.replace("</c>", ""), "a missing end tag after elements"),
            (good.replace("</d></c>", "</c>"), "two elements with one end tag"),
        ] {
            assert_eq!(Element::read_tolerant(document.as_bytes()), expected, "{mistake}");
            assert_eq!(Element::read(document.as_bytes()), None, "{mistake}");
        }
        let text =
            |document: &[u8]| Some(Element::read_tolerant(document)?.text_at("b").ok()?.to_owned());
        let latin1 = b"<?xml version=\"1.0\" encoding=\"ISO-8859-1\"?><a><b>B\xfcro</b></a>";
        assert_eq!(text(latin1).as_deref(), Some("B\u{fc}ro"));
        assert_eq!(text(b"<a><b>AT&T &nbsp;&amp;</b></a>").as_deref(), Some("AT&T &nbsp;&"));
        for incomplete in ["", "x", "<a>", "<a><b>x</b>", "<a/><a/>"] {
            assert_eq!(Element::read_tolerant(incomplete.as_bytes()), None, "{incomplete}");
        }
    }

    #[test]
    fn escaped_text_is_parsed_unchanged() {
        let text = "\"a\" & <b> 'c'";
        let root = Element::read(format!("<a b=\"{0}\">{0}</a>", escaped(text)).as_bytes())
            .expect("a document");
        assert_eq!((root.own_text(), root.attribute("b")), (text, Ok(text)));
    }
}
