//! The output of a command as a list of blocks. The command line prints them, wrapped at the width
//! of the terminal.

use dynflare_messages::problem::Problem;
use itertools::Itertools;

/// A part of the output.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Block {
    /// Lines for standard output.
    Text(String),
    /// An error or a note, for standard error.
    Problem(Problem),
    /// Any other text for standard error.
    Remark(String),
    /// Rows of cells for standard output. Without headings, they look like lines of text.
    Table(Vec<&'static str>, Vec<Vec<String>>),
}

impl Block {
    /// A table, unless it has no rows.
    pub(crate) fn table(headings: Vec<&'static str>, rows: Vec<Vec<String>>) -> Option<Self> {
        (!rows.is_empty()).then_some(Self::Table(headings, rows))
    }

    /// The block as text without colours. The cells of a table are separated by ` | `.
    pub fn plain(&self) -> String {
        let row = |row: &Vec<String>| row.join(" | ");
        crate::style::plain(&match self {
            Self::Text(text) | Self::Remark(text) => text.clone(),
            Self::Problem(problem) => problem.to_string(),
            Self::Table(headings, rows) => {
                let headings = Some(headings.join(" | ")).filter(|headings| !headings.is_empty());
                headings.into_iter().chain(rows.iter().map(row)).join("\n")
            }
        })
    }
}

/// Blocks as lines without colours.
pub fn plain_text(blocks: &[Block]) -> String {
    blocks.iter().map(Block::plain).join("\n")
}
