//! The commands and files of the Kubernetes guide.

const GUIDE: &str = include_str!("../../../../docs/guide/kubernetes.md");

/// The first code block that contains this text.
#[track_caller]
pub(super) fn block(text: &str) -> &'static str {
    let mut blocks =
        GUIDE.split("```").skip(1).step_by(2).filter_map(|block| Some(block.split_once('\n')?.1));
    blocks.find(|block| block.contains(text)).expect(text).trim_end()
}

/// The first code span that starts with this text.
#[track_caller]
pub(super) fn span(start: &str) -> &'static str {
    GUIDE.split('`').find(|span| span.starts_with(start)).expect(start)
}
