//! Filters XML. This does not use [`crate::text::xml`], which rejects what a reader most needs to see:
//! fragments without a root, and elements without an end. Some providers reply with those.

use crate::debug_log::filter::long_lists::shorten;
use crate::debug_log::filter::names::Mention;
use crate::debug_log::filter::{DebugFilter, Disclosure, MAX_BODY};
use quick_xml::Reader;
use quick_xml::events::{BytesStart, Event};

/// The maximum depth of elements. The responses of APIs have about ten levels.
const MAX_DEPTH: usize = 64;

#[derive(Default)]
struct Node {
    name: String,
    attributes: Vec<(String, String)>,
    /// With its entities, which the filter decodes.
    text: String,
    children: Vec<Node>,
}

impl DebugFilter {
    /// Filters a document or a fragment. One that cannot be parsed only gets a placeholder.
    pub(super) fn xml(&self, text: &str, around: Disclosure) -> String {
        // A server may repeat a secret without escaping it, and the parser would split it.
        let Some(document) = parse(&self.masker.mask_with_short_secrets(text)) else {
            return format!("(invalid or deeply nested XML, {} bytes)", text.len());
        };

        let mut writer = XmlWriter { filter: self, around, shown: String::new() };
        writer.write_content(&document);
        writer.shown
    }
}

/// Returns a node without a name that contains the whole text.
fn parse(text: &str) -> Option<Node> {
    let mut reader = Reader::from_str(text);
    let config = reader.config_mut();
    config.expand_empty_elements = true;
    config.check_end_names = false;
    config.allow_unmatched_ends = true;
    config.allow_dangling_amp = true;

    let mut open = vec![Node::default()];
    loop {
        match reader.read_event().ok()? {
            Event::Start(_) if open.len() > MAX_DEPTH => return None,
            Event::Start(start) => open.push(Node::new(&start)?),
            Event::End(_) => close_innermost(&mut open),
            Event::Text(content) => open.last_mut()?.text += &content.xml10_content(),
            Event::CData(content) => open.last_mut()?.text += &content.xml10_content(),
            Event::GeneralRef(name) => {
                open.last_mut()?.text.extend(["&", &name.xml10_content(), ";"]);
            }
            Event::Eof => break,
            _ => {}
        }
    }

    while open.len() > 1 {
        close_innermost(&mut open);
    }
    open.pop()
}

fn close_innermost(open: &mut Vec<Node>) {
    if let [.., parent, innermost] = open.as_mut_slice() {
        parent.children.push(std::mem::take(innermost));
        open.pop();
    }
}

impl Node {
    fn new(start: &BytesStart<'_>) -> Option<Self> {
        let mut attributes = Vec::new();
        // The search for duplicates would take quadratic time.
        for attribute in start.attributes().with_checks(false) {
            let attribute = attribute.ok()?;
            attributes.push((attribute.key.as_ref().to_owned(), attribute.value.into_owned()));
        }
        Some(Self { name: start.name().as_ref().to_owned(), attributes, ..Self::default() })
    }

    /// The name without its prefix.
    fn local_name(&self) -> &str {
        self.name.rsplit(':').next().unwrap_or_default()
    }
}

struct XmlWriter<'f> {
    filter: &'f DebugFilter,
    /// What all values of this body may show.
    around: Disclosure,
    shown: String,
}

impl XmlWriter<'_> {
    fn write_element(&mut self, node: &Node) {
        let name = self.filter.key(&node.name);
        self.shown.extend(["<", &name]);

        // ZoneEdit explains a refusal as `<ERROR CODE="707" TEXT="…">`.
        let is_error = node.local_name().eq_ignore_ascii_case("error");
        let around = if is_error { self.filter.descriptions } else { self.around };
        for (key, value) in &node.attributes {
            if self.shown.len() > MAX_BODY {
                return;
            }
            let value = self.filter.value(value, self.filter.disclosure_of(key, around));
            self.shown.extend([" ", &self.filter.key(key), "=\"", &value, "\""]);
        }

        if node.text.trim().is_empty() && node.children.is_empty() {
            self.shown += "/>";
        } else {
            self.shown.push('>');
            self.write_content(node);
            self.shown.extend(["</", &name, ">"]);
        }
    }

    fn write_content(&mut self, node: &Node) {
        let disclosure = self.filter.disclosure_of(node.local_name(), self.around);
        self.shown += &self.filter.value(node.text.trim(), disclosure);

        // Neighbours with the same name are a list.
        for list in node.children.chunk_by(|one, next| one.name == next.name) {
            let (items, omitted) = shorten(list.iter().collect(), |item| self.mention_in(item));
            for item in items {
                if self.shown.len() > MAX_BODY {
                    return;
                }
                self.write_element(item);
            }
            if omitted > 0 {
                self.shown.extend(["(", &omitted.to_string(), " more)"]);
            }
        }
    }

    fn mention_in(&self, node: &Node) -> Mention {
        let names = &self.filter.names;
        let in_attributes = node.attributes.iter().map(|(_, value)| names.mention_in(value));
        let in_children = node.children.iter().map(|child| self.mention_in(child));
        in_attributes.chain(in_children).fold(names.mention_in(&node.text), Mention::max)
    }
}
