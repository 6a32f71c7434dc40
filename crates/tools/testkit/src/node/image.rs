//! Builds the images of a node with Buildah, as archives that containerd can import.

use crate::folder::Folder;
use crate::process::{command, run};
use std::path::Path;

/// The name of the image with Dynflare. The kubelet would try to pull the tag `latest`.
pub const DYNFLARE_IMAGE: &str = "registry.example.org/dynflare:1";

/// The name of the image whose process holds the namespaces of a pod.
pub(super) const PAUSE_IMAGE: &str = "registry.example.org/pause:1";

const CONTAINERFILE: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../../etc/container/Containerfile");

/// The folder `dynflare` replaces the stage of the `Containerfile` that compiles the program.
const SCRIPT: &str = r#"
mkdir -p dynflare/image/usr/bin dynflare/image/etc/ssl/certs pause "$ARCHIVES"
strip -o dynflare/image/usr/bin/dynflare "$PROGRAM"
ldd "$PROGRAM" | grep -o '/[^ ]*' | xargs --no-run-if-empty cp --parents -L -t dynflare/image
cp "$AUTHORITY" dynflare/image/etc/ssl/certs/ca-certificates.crt

cp /usr/bin/busybox pause/sleep
printf 'FROM scratch\nCOPY sleep /\nENTRYPOINT ["/sleep", "1d"]\n' > pause/Containerfile

build() {
    buildah --root "$PWD/root" --runroot "$PWD/run" --storage-driver vfs \
        build --quiet --isolation chroot --format docker --pull-never "$@"
}
build --tag "docker-archive:$ARCHIVES/pause.tar:$PAUSE_IMAGE" pause
build --tag "docker-archive:$ARCHIVES/dynflare.tar:$DYNFLARE_IMAGE" \
    --build-context "build=$PWD/dynflare" --file "$CONTAINERFILE" dynflare
"#;

/// Writes the archives into a new folder. The program only trusts the authority in this file.
pub(super) fn build_images(program: &Path, authority: &Path, archives: &Path) {
    let work = Folder::new();

    let mut shell = command("unshare");
    shell.args(["--mount", "sh", "-ec", SCRIPT]).current_dir(work.path());
    shell.env("PROGRAM", program).env("AUTHORITY", authority).env("ARCHIVES", archives);
    shell.env("CONTAINERFILE", CONTAINERFILE);
    shell.env("DYNFLARE_IMAGE", DYNFLARE_IMAGE).env("PAUSE_IMAGE", PAUSE_IMAGE);
    run(&mut shell).expect("the images can be built");
}
