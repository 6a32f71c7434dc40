//! A source that reads a small file written by another program: addresses separated by white space,
//! with comments after `#`.
//!
//! The file is read for each detection. The first address of the family counts, and a file without
//! one means that there is no address. A missing file or any other text is an error, so that a
//! broken writer is not mistaken for "no address".

use crate::failure::{unavailable, unexpected};
use crate::{Engine, LIMIT, SourceError, SourceQuestion, excerpt};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::fault::Fault;
use dynflare_core::quorum::Opinion;
use dynflare_net::error::os_error_text;
use dynflare_net::resource::Resource;
use std::io::{self, Read};
use std::net::IpAddr;
use std::path::{Path, PathBuf};

/// The path of the file.
#[derive(Debug)]
pub(super) struct FileEngine {
    pub(super) path: PathBuf,
}

#[async_trait]
impl Engine for FileEngine {
    fn kind(&self) -> &'static str {
        "file"
    }

    fn resources(&self) -> Vec<Resource> {
        vec![Resource::File(self.path.clone())]
    }

    fn is_remote(&self) -> bool {
        false
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let path = self.path.clone();
        // The file may be on a slow network file system, so reading it must not block other tasks.
        let text = tokio::task::spawn_blocking(move || read(&path)).await;
        let text = text.map_err(|_| unexpected("reading the file was interrupted"))?;
        let text = text.map_err(|error| {
            unavailable(format!("cannot read {}: {}", self.path.display(), os_error_text(&error)))
        })?;
        Ok(first_address(&text, question.family)?)
    }
}

fn read(path: &Path) -> io::Result<String> {
    // Reading a pipe or a device could block forever.
    if !std::fs::metadata(path)?.is_file() {
        return Err(io::Error::other("it is not a regular file"));
    }
    let mut text = String::new();
    std::fs::File::open(path)?.take(LIMIT as u64 + 1).read_to_string(&mut text)?;
    if text.len() > LIMIT {
        return Err(io::Error::other(format!("it is larger than {LIMIT} bytes")));
    }
    Ok(text)
}

fn first_address(text: &str, family: Family) -> Result<Opinion, Fault> {
    let mut found = None;
    // Some editors write a byte order mark.
    for line in text.trim_start_matches('\u{feff}').lines() {
        let line = line.split_once('#').map_or(line, |(before, _)| before);
        for word in line.split_ascii_whitespace() {
            let address: IpAddr = word.parse().map_err(|_| {
                Fault::invalid("the file contains text that is not an address")
                    .with_reply(excerpt(word))
            })?;
            if found.is_none() && Family::of(address) == family {
                found = Some(address);
            }
        }
    }
    Ok(found.map_or(Opinion::NoAddress, Opinion::Address))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(text: &str) -> Opinion {
        Opinion::Address(text.parse().expect("an address"))
    }

    #[test]
    fn the_first_address_of_the_family_counts() {
        let text = "# from the modem\n2001:db8::7  192.0.2.7\r\n192.0.2.8 # the old one\n";
        assert_eq!(first_address(text, Family::V4), Ok(address("192.0.2.7")));
        assert_eq!(first_address(text, Family::V6), Ok(address("2001:db8::7")));
    }

    #[test]
    fn a_file_without_an_address_means_no_address() {
        for text in ["", "\n", "# nothing\n", "\u{feff}\n"] {
            assert_eq!(first_address(text, Family::V4), Ok(Opinion::NoAddress), "{text:?}");
        }
        assert_eq!(first_address("192.0.2.7", Family::V6), Ok(Opinion::NoAddress));
    }

    #[test]
    fn rejects_a_file_with_anything_but_addresses() {
        for text in ["down", "192.0.2.7 down", "192.0.2.7/24", "192.0.2.7,192.0.2.8", "192.0.2.07"]
        {
            assert!(first_address(text, Family::V4).is_err(), "{text}");
        }
    }
}
