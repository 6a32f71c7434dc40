//! Reads UPnP's XML as a flat list: the elements without child elements, in document order, with
//! local name and parent.

use dynflare_net::text::xml::Element;
use itertools::Itertools;

/// An element that only contains text.
#[derive(Clone, Debug)]
pub(super) struct XmlLeaf {
    /// The name without the prefix.
    pub(super) name: String,
    /// The text without surrounding white space.
    pub(super) text: String,
    /// The number of the parent element. Elements are numbered in document order.
    pub(super) parent: usize,
}

/// The leaves of a document. `None` if it is not one well-formed document.
pub(super) fn leaves(document: &[u8]) -> Option<Vec<XmlLeaf>> {
    let mut leaves = Vec::new();
    gather(&Element::read_tolerant(document)?, &mut 0, &mut leaves);
    Some(leaves)
}

/// Adds the leaves below an element. Afterwards, `number` is the number of the last element in it.
fn gather(element: &Element, number: &mut usize, leaves: &mut Vec<XmlLeaf>) {
    let parent = *number;
    for child in element.children() {
        *number += 1;
        if child.children().is_empty() {
            let (name, text) = (child.name.clone(), child.own_text().to_owned());
            leaves.push(XmlLeaf { name, text, parent });
        } else {
            gather(child, number, leaves);
        }
    }
}

/// The text of the only leaf with this name. `None` if there is none or more than one.
pub(super) fn single_text<'l>(leaves: &'l [XmlLeaf], name: &str) -> Option<&'l str> {
    leaves.iter().filter(|leaf| leaf.name == name).exactly_one().ok().map(|leaf| leaf.text.as_str())
}

#[cfg(test)]
mod tests {
    use super::super::tests::each_garbled;
    use super::*;

    fn read(text: &str) -> Option<Vec<(String, String, usize)>> {
        let found = leaves(text.as_bytes())?;
        Some(found.into_iter().map(|leaf| (leaf.name, leaf.text, leaf.parent)).collect())
    }

    fn leaf(name: &str, text: &str, parent: usize) -> (String, String, usize) {
        (name.to_owned(), text.to_owned(), parent)
    }

    #[test]
    fn returns_leaves_in_order_with_their_parent() {
        let text = "<?xml version=\"1.0\"?>\n<a><s:b> x \
                    </s:b><c><d/></c><c><d>1&amp;&#50;</d><e><![CDATA[<]]></e></c></a>\n";
        assert_eq!(
            read(text),
            Some(vec![leaf("b", "x", 0), leaf("d", "", 2), leaf("d", "1&2", 4), leaf("e", "<", 4)])
        );
    }

    #[test]
    fn rejects_text_that_is_not_one_document() {
        // The tests of the XML parser cover other invalid documents.
        assert_eq!((read("x"), read("<a>"), read("<a/><a/>")), (None, None, None));
    }

    #[test]
    fn returns_the_text_only_if_the_name_is_unique() {
        let found = leaves(b"<r><a>1</a><b>2</b><b>3</b></r>").expect("a document");
        assert_eq!(
            (single_text(&found, "a"), single_text(&found, "b"), single_text(&found, "c")),
            (Some("1"), None, None)
        );
    }

    #[test]
    fn garbled_input_never_panics() {
        each_garbled(
            &[b"<?xml version=\"1.0\"?><a x=\"y\"><b>1&amp;2</b><c/><!-- --></a>"],
            |document| {
                let _read = leaves(document);
            },
        );
    }
}
