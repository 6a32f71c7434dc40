//! The files of `dynflare generate`, checked by other programs.

use crate::install::root;
use crate::support::program::dynflare;
use dynflare_testkit::compose;
use dynflare_testkit::folder::Folder;
use dynflare_testkit::harness::TestOutput;
use dynflare_testkit::requirements::installed;
use std::fs;

fn file(path: &str) -> String {
    fs::read_to_string(root().join("etc").join(path)).expect("the file is part of the repository")
}

#[test]
fn the_steps_for_systemd_install_the_secrets_of_the_configuration() {
    let place = Folder::new();
    let config = place.path().join("home.toml").display().to_string();
    let text = "version = 1\n[providers.cloudflare]\ntoken = \"credential:cf\"\n\
                [notify.ntfy]\ntopic = \"credential:ntfy-topic\"\n";
    fs::write(&config, text).expect("the directory exists");
    let at = place.path().join("unit").display().to_string();
    let words =
        ["--config", &config, "generate", "systemd", "--program", "/bin/true", "--output", &at];
    let ran = dynflare(words).run_blocking();
    let steps = &ran.stdout;
    let source = place.path().display();
    for name in ["cf", "ntfy-topic"] {
        assert!(
            steps.contains(&format!("install -m 640 -g dynflare {source}/{name} /etc/dynflare/\n")),
            "{steps}"
        );
    }
    let unit = place.path().join("unit/dynflare.service");
    let written = fs::read_to_string(&unit).expect("the file was written");

    // The manual page is not installed.
    let lines = written.lines().filter(|line| !line.starts_with("Documentation=man:"));
    fs::write(&unit, lines.collect::<Vec<_>>().join("\n")).expect("the file can be written");
    let unit = unit.display().to_string();
    let Some(output) = dynflare_testkit::machine::analyze(&["verify", &unit]) else { return };
    assert!(output.code == 0 && output.stderr.is_empty(), "{output:?}");
}

#[test]
fn the_launchd_plist_and_the_windows_task_are_valid() {
    let program = "import \
                   plistlib,sys;d=plistlib.load(open(sys.argv[1],'rb'));\
                   print(d['ProgramArguments'],d['KeepAlive'])";
    let path = root().join("etc/launchd/io.github.dynflare.plist");
    if !installed(&["python3"]) {
        return;
    }
    let ran = TestOutput::of(std::process::Command::new("python3").args(["-c", program]).arg(path));
    assert_eq!(ran.stdout.trim(), "['/usr/bin/dynflare', 'run'] {'SuccessfulExit': False}");
    let task = fs::read(root().join("etc/windows/dynflare.xml"))
        .expect("the file is part of the repository");
    let task = dynflare_net::text::xml::Element::read(&task).expect("one document");
    assert_eq!(task.text_at("Actions/Exec/Command"), Ok("/usr/bin/dynflare"));
    assert_eq!(
        task.text_at("Settings/ExecutionTimeLimit"),
        Ok("PT0S"),
        "no time limit, because the daemon runs permanently"
    );
    // `RestartOnFailure` does not apply to a program that ends after its start.
    assert_eq!(task.text_at("Triggers/TimeTrigger/Repetition/Interval"), Ok("PT1M"));
    assert_eq!(task.text_at("Settings/MultipleInstancesPolicy"), Ok("IgnoreNew"));
}

#[test]
fn the_compose_file_is_valid_and_the_linter_detects_a_mistake() {
    let good = root().join("etc/container/compose.yaml");
    let Some(complaints) = compose::judge(&good) else { return };
    assert_eq!(complaints, "");
    let folder = Folder::new();
    let slip = folder.path().join("compose.yaml");
    fs::write(&slip, file("container/compose.yaml").replace("read_only:", "readonly:"))
        .expect("the file can be written");
    let complaints = compose::judge(&slip).expect("the linter is installed");
    assert!(complaints.contains("'readonly' was unexpected"), "{complaints}");
}
