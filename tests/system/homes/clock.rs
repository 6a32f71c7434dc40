//! Moves the system time and the monotonic time of running programs. With libfaketime, the time
//! jumps back and forth while several threads look up names.

use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use std::fs::File;
use std::os::unix::fs::FileExt as _;
use std::path::PathBuf;
use std::process::Command;

pub(super) struct FakeClock {
    /// How many seconds it is ahead.
    offset: u32,
    file: File,
    folder: Folder,
}

impl FakeClock {
    /// A clock with the real time. Unless it `moves_date`, only timers follow it. `None` without a
    /// compiler.
    pub(super) fn new(moves_date: bool) -> Option<Self> {
        if !installed(&["c++"]) {
            return None;
        }

        let folder = Folder::new();
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/system/homes/clock.cc");
        TestOutput::of(
            Command::new("c++")
                .args(["-shared", "-fPIC", &format!("-DMOVES_DATE={moves_date}"), source, "-o"])
                .arg(folder.path().join("clock.so")),
        )
        .exits(0);

        let file = File::create(folder.path().join("offset")).expect("the file can be created");
        file.set_len(8).expect("the file can be written");
        Some(Self { offset: 0, file, folder })
    }

    pub(super) fn advance(&mut self, seconds: u32) {
        self.offset += seconds;
        self.file.write_all_at(&self.offset.to_ne_bytes(), 0).expect("the file can be written");
    }

    /// Makes all timers a hundred times slower from now on.
    pub(super) fn slow_down(&self) {
        self.file.write_all_at(&1_u32.to_ne_bytes(), 4).expect("the file can be written");
    }

    /// The arguments of `env` that give a program this clock.
    pub(super) fn variables(&self) -> [(&'static str, PathBuf); 2] {
        let folder = self.folder.path();
        [("LD_PRELOAD", folder.join("clock.so")), ("CLOCK_FILE", folder.join("offset"))]
    }
}
