//! Tests of the syntax and of the folders. The tests of the daemon compare the names with a real
//! nginx.

use super::*;
use dynflare_core::pacing::random::Random;

/// Text in a site that looks like syntax, but has no effect on its names.
const DISTRACTIONS: [&str; 10] = [
    "# server_name comment.example.org; { \"\n",
    "if ($request_method = \"GET\") { return 200 \"}\"; }",
    "return 301 https://${host}x#top;",
    "add_header X it's;",
    "add_header X 'a \\' } ;';",
    "location ~ \"^/a{2}$\" { server_name nested.example.org; }",
    "set $a b}c;",
    "set $a b\\;c\\{;",
    "content_by_lua_block { if #t > 0 then t = { \"}\" } end -- it's }\n s = [[ { ]] }",
    "\r\n\t",
];

/// A host of Nginx Proxy Manager, which includes files that only its container has.
const PROXY_HOST: &str = "# cloud.example.org\n\
    map $scheme $hsts_header {\n  https \"max-age=1;\";\n}\n\
    server {\n  set $server \"192.168.1.5\";\n  listen 80;\n  server_name cloud.example.org;\n  \
    include conf.d/include/block-exploits.conf;\n  \
    location / { include conf.d/include/proxy.conf; }\n}\n";

fn read(files: &[(&str, &str)]) -> (tempfile::TempDir, FolderReader) {
    let directory = tempfile::tempdir().expect("a temporary folder");
    for (name, text) in files {
        let path = directory.path().join(name);
        fs::create_dir_all(path.parent().expect("a folder")).expect("a new folder");
        fs::write(path, text).expect("a new file");
    }

    let domains =
        ["example.org", "example.net"].map(|name| DomainName::parse(name).expect("a name"));
    let folder = NginxFolder { path: directory.path().to_owned(), domains: domains.into() };
    (directory, FolderReader { folder, known: HashMap::new() })
}

fn site(names: &str) -> String {
    format!("server {{ server_name {names}; }}")
}

#[test]
fn each_form_of_a_name_has_its_records() {
    for (text, expected) in [
        (site("A.example.org\n'b.example.org'; server_name \"example.net\""), "a b example.net"),
        (site("*.example.org"), "*"),
        (site(".example.org"), "* example.org"),
        (site("app.* www.example.*"), "app"),
        (site("_ \"\" ~^a\\.example\\.org$ ~a.example.org $host a..example.org example.com"), ""),
        (format!("http {{ {} }}", site("a.example.org")), "a"),
        (format!("stream {{ {0} }} mail {{ {0} }}", site("a.example.org")), ""),
        ("map $a $b { server_name a.example.org; }".to_owned(), ""),
        (format!("\u{feff}{}", site("a.example.org")), "a"),
    ] {
        let names = read(&[("a.conf", &text)]).1.read_names().expect(&text);
        assert_eq!(names.join(" ").replace(".example.org", ""), expected, "{text}");
    }
}

#[test]
fn only_the_active_files_of_each_layout_count() {
    let (_directory, mut reader) = read(&[
        ("proxy_host/1.conf", PROXY_HOST),
        ("redirection_host/1.conf", &site("old.example.org")),
        ("dead_host/1.conf", &site("dead.example.org")),
        ("proxy-confs/plex.subdomain.conf", &site("plex.*")),
        ("proxy-confs/sonarr.subdomain.conf.sample", &site("sonarr.*")),
        ("proxy-confs/radarr.subfolder.conf", "location /radarr { return 301 /; }"),
        ("sites-enabled/blog", &site("blog.example.org")),
        ("sites-enabled/.blog.swp", "{"),
        ("sites-available/draft", &site("draft.example.org")),
    ]);

    let names = reader.read_names().expect("valid files").join(" ");
    assert_eq!(names.replace(".example.org", ""), "blog cloud old plex");
}

#[test]
fn a_folder_that_may_lack_sites_is_a_failure_with_its_path() {
    let (directory, mut reader) = read(&[("readme", "")]);
    let mut error = || reader.read_names().expect_err("a failure");
    let path = |name| directory.path().join(name);
    assert!(error().ends_with("has no nginx configuration"));

    fs::write(path("a.conf"), "server {").expect("a new file");
    assert!(error().ends_with("a.conf: a block lacks its `}`"));

    File::create(path("a.conf")).and_then(|file| file.set_len(MAX_FILE_SIZE + 1)).expect("a file");
    assert!(error().contains("a.conf: it is larger than 16"));

    #[cfg(unix)]
    {
        fs::remove_file(path("a.conf")).expect("an own file");
        std::os::unix::fs::symlink("/nonexistent/a", path("a.conf")).expect("a link");
        assert!(error().ends_with("a.conf is a link to /nonexistent/a, which does not exist"));
    }

    fs::remove_dir_all(directory.path()).expect("an own folder");
    assert!(error().starts_with(&format!("cannot read {}", directory.path().display())));
}

#[test]
fn a_change_within_the_same_second_is_noticed() {
    let (directory, mut reader) = read(&[("a.conf", &site("a.example.org"))]);
    let path = directory.path().join("a.conf");
    let modified = path.metadata().and_then(|metadata| metadata.modified()).expect("a time");
    assert_eq!(reader.read_names(), Ok(vec!["a.example.org".to_owned()]));

    fs::write(&path, site("b.example.org")).expect("an own file");
    let file = File::options().write(true).open(&path);
    file.and_then(|file| file.set_modified(modified)).expect("an own file");
    assert_eq!(reader.read_names(), Ok(vec!["b.example.org".to_owned()]));
}

#[test]
fn a_site_keeps_its_names_among_any_distractions_and_every_cut_is_noticed() {
    for seed in 0..200 {
        let mut random = Random::new(seed);
        let mut pick =
            |count: usize| usize::try_from(random.next_u64() % 1000).expect("small") % count;

        let mut text = "server {".to_owned();
        let mut expected = Vec::new();
        for number in 0..=pick(4) {
            let quote = ["", "'", "\""][pick(3)];
            let distraction = DISTRACTIONS[pick(DISTRACTIONS.len())];
            expected.push(format!("host{number}.example.org"));
            text.extend([distraction, "server_name ", quote, &expected[number], quote, ";"]);
        }
        text.push('}');

        assert_eq!(server_names(text.as_bytes()), Ok(expected), "{text}");
        for end in 1..text.len() {
            assert!(server_names(&text.as_bytes()[..end]).is_err(), "{}", &text[..end]);
        }
    }
}

#[test]
fn a_syntax_error_only_counts_in_a_file_that_may_have_sites() {
    let names = |text: &str| read(&[("a.conf", PROXY_HOST), ("b.conf", text)]).1.read_names();

    for other in ["SecRuleEngine On\n", "# server {\nSecRule ARGS \"%{tx.a}\" it's }", "a \"b"] {
        assert_eq!(names(other), Ok(vec!["cloud.example.org".to_owned()]), "{other}");
    }
    for broken in ["http {", "}\nserver{}", "a \"b;\nserver # blog\n{}", "\u{feff}server {"] {
        assert!(names(broken).is_err(), "{broken}");
    }
}

#[test]
fn too_many_hostnames_in_the_domains_are_refused() {
    let most = site(&(0..MAX_NAMES).map(|number| format!("h{number}.example.org")).join(" "));
    let with = |names| read(&[("a.conf", &most), ("conf.d/b.conf", &site(names))]).1.read_names();

    assert_eq!(with("h1.example.org example.com").map(|names| names.len()), Ok(MAX_NAMES));
    let error = with("more.example.org").expect_err("too many");
    assert!(error.ends_with("b.conf, the sites have more than 50000 hostnames"), "{error}");
}
