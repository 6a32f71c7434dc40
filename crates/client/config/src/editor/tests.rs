//! Tests of the layout and the escaping of changed files.

use super::*;

fn parse(text: &str) -> ConfigEditor {
    ConfigEditor::parse(text).expect("valid TOML")
}

#[test]
fn adds_a_record_and_keeps_comments_and_format() {
    for (before, after) in [
        ("records = [\"a.org\"] # mine\n", "records = [\"a.org\", \"b.example.org\"] # mine\n"),
        ("records = [\"a.org\",]\n", "records = [\"a.org\", \"b.example.org\",]\n"),
        ("records = []\n[x]\n", "records = [\"b.example.org\"]\n[x]\n"),
        ("version = 1 # x\n\n[x]\n", "version = 1 # x\nrecords = [\"b.example.org\"]\n\n[x]\n"),
        ("version = 1", "version = 1\nrecords = [\"b.example.org\"]\n"),
        ("records = [ 'a.org' ]\r\n# x\r\n", "records = [ 'a.org', \"b.example.org\" ]\r\n# x\r\n"),
        (
            "records = [\n    \"a.org\" # home\n    # the end\n]\n",
            "records = [\n    \"a.org\", # home\n    \"b.example.org\",\n    # the end\n]\n",
        ),
        (
            "records = [\n  \"a.org\",\n  \"c.org\", # office\n]\n",
            "records = [\n  \"a.org\",\n  \"c.org\", # office\n  \"b.example.org\",\n]\n",
        ),
        ("records = [\n  \"a.org\"]\n", "records = [\n  \"a.org\", \"b.example.org\"]\n"),
        ("records = \"a.org\"\n", "records = [\"a.org\", \"b.example.org\"]\n"),
        (
            "[[records]]\nrecord = 'a.org'\n",
            "[[records]]\nrecord = 'a.org'\n\n[[records]]\nrecord = \"b.example.org\"\n",
        ),
    ] {
        let mut file = parse(before);
        file.add_record("b.example.org");
        assert_eq!(file.to_string(), after);
    }
    assert!(ConfigEditor::parse("[x\n").is_none());
}

#[test]
fn removes_a_record_with_its_comment_and_keeps_the_others() {
    for (before, after) in [
        ("['b', 'a'] # x", "['a'] # x"),
        ("['a', 'b', 'c']", "['a', 'c']"),
        ("['a', { record = 'b', ttl = 1 }]", "['a']"),
        ("'b'", "[]"),
        (
            "[\n  'a', # A\n  # All:\n  'b', # B\n  # C:\n  'c',\n]",
            "[\n  'a', # A\n  # All:\n  # C:\n  'c',\n]",
        ),
        ("[\n  'a', # A\n  'b' # B\n]", "[\n  'a' # A\n]"),
        ("[\n  'a', # A\n  'b', # B\n]", "[\n  'a', # A\n]"),
        ("[ # All\n  'b', # B\n]", "[ # All\n]"),
    ] {
        let mut file = parse(&format!("records = {before}\n"));
        file.remove_records(|text| text == "b");
        assert_eq!(file.to_string(), format!("records = {after}\n"));
    }
    let mut file = parse("version = 1\n[[records]]\nrecord = 'b'\n");
    file.remove_records(|text| text == "b");
    assert_eq!(file.to_string(), "version = 1\nrecords = []\n");
}

#[test]
fn writes_a_new_file_with_comments() {
    let mut file = ConfigEditor::default();
    file.set(&["version"], 1);
    file.comment(&["version"], "Two\nlines.");
    file.add_table(&["serve", "zones", "example.org"]);
    file.comment(&["serve", "zones", "example.org"], "A zone.");
    file.add_record("a.org");
    file.begin_paragraph(&["records"], "Names.");
    assert_eq!(
        file.to_string(),
        "# Two\n# lines.\nversion = 1\n\n# Names.\nrecords = [\"a.org\"]\n\n\
         # A zone.\n[serve.zones.\"example.org\"]\n"
    );
}

#[test]
fn escapes_keys_and_values_and_keeps_the_comments_of_a_replaced_value() {
    for text in ["a\"b\\c\u{1}", "'\"\"\"", "a\n[b]\r\nc = 1", "ü # x", ""] {
        let mut file = parse("[a]\r\n# above\r\nb = 1 # behind\r\n");
        file.set(&["a", "b"], text);
        file.set(&["c", text], 2);
        let result = file.to_string();
        assert!(
            result.starts_with("[a]\r\n# above\r\nb = ") && result.contains(" # behind\r\n"),
            "{result}"
        );
        let file = parse(&result);
        assert_eq!(file.get(&["a", "b"]).and_then(Item::as_str), Some(text));
        assert_eq!(file.keys(&["c"]), [text]);
    }
}

#[test]
fn copies_a_table_in_any_notation_to_the_end() {
    let before = "[providers.a]\nx = 1\n[notify.b]\n# y = 2\n\n";
    for (other, expected) in [
        (
            "# above\n[providers.c]\nx = 1 # behind\n[providers.c.d]\ny = 2\n",
            "x = 1 # behind\n[providers.c.d]\ny = 2\n",
        ),
        ("providers.c.x = 1\n", "x = 1\n"),
        ("providers = { c = { x = 1 } }\n", "x = 1\n"),
    ] {
        let mut file = parse(before);
        file.copy_table(&parse(other), &["providers", "c"]);
        assert_eq!(file.to_string(), format!("{before}[providers.c]\n{expected}"));
    }
    for before in ["providers = { a = { x = 1 } }\n", "providers.a.x = 1\n"] {
        let mut file = parse(before);
        file.copy_table(&parse("[providers.c]\n# inside\nx = 2\n"), &["providers", "c"]);
        assert_eq!(parse(&file.to_string()).keys(&["providers"]), ["a", "c"], "{file}");
    }
}

#[test]
fn replaces_strings_but_not_comments() {
    let mut file = parse("a = 'x' # \"x\"\n[b]\nc = [ \"x\", \"z\", { d = \"x\" } ]\n");
    file.replace_strings(|text| (text == "x").then(|| "y".to_owned()));
    assert_eq!(file.to_string(), "a = \"y\" # \"x\"\n[b]\nc = [ \"y\", \"z\", { d = \"y\" } ]\n");
}

#[test]
fn a_long_list_gets_a_line_for_each_record() {
    let mut file = parse("records = [\"a.org\"] # mine\n");
    let long = format!("{}.org", "b".repeat(95));
    file.add_record(&long);
    file.add_record("c.org");
    assert_eq!(
        file.to_string(),
        format!("records = [\n  \"a.org\",\n  \"{long}\",\n  \"c.org\",\n] # mine\n")
    );
}

#[test]
fn an_option_stays_in_its_place_with_its_comments() {
    let table = |keys: &str| format!("[[records]]\nrecord = 'b?proxied=true'\n{keys}");
    for (before, options, after) in [
        ("# above\nttl = 300 # behind\n", "ttl=120", "# above\nttl = 120 # behind\n"),
        ("# above\nttl = 300 # behind\n", "ttl=", "# above\n# behind\n"),
        ("# above\nttl = 300\ntags = 'a'\n", "ttl=", "# above\ntags = 'a'\n"),
        (
            "# ttl = 1\n",
            "paused=true&tags=a,b%2Cc",
            "paused = true\ntags = [\"a\", \"b,c\"]\n# ttl = 1\n",
        ),
        ("paused = true\n", "paused=false&comment=1+2", "comment = \"1 2\"\n"),
    ] {
        let mut file = parse(&table(before));
        file.set_record_options(|_| Some(options));
        assert_eq!(file.to_string(), table(after));
    }

    let mut file = parse(&table(""));
    file.set_record_options(|_| Some("proxied=false"));
    assert_eq!(file.to_string(), "[[records]]\nrecord = \"b?proxied=false\"\n");
}

#[test]
fn comments_between_tables_stay_where_they_are() {
    let (a, b) = (
        "[[records]]\nrecord = 'a'\n# proxied = true\n",
        "\n# About b\n[[records]]\nrecord = 'b'\n",
    );
    for end in ["", "\n# About x\n[x]\n"] {
        let mut file = parse(&format!("{a}\n# panel = 3\n{b}{end}"));
        file.remove_records(|text| text == "b");
        assert_eq!(file.to_string(), format!("{a}\n# panel = 3\n{end}"));

        let mut file = parse(&format!("{a}{end}"));
        file.add_record("c");
        file.add_record("d");
        let added = "\n[[records]]\nrecord = \"c\"\n\n[[records]]\nrecord = \"d\"\n";
        assert_eq!(file.to_string(), format!("{a}{added}{end}"));

        let mut file = parse(&format!("{a}\n# About n\n[notify.n]\ny = 1\n{end}"));
        file.remove(&["notify", "n"]);
        assert_eq!(file.to_string(), format!("{a}{end}"));
    }
}

#[test]
fn a_file_keeps_its_characters_and_line_endings_in_utf8() {
    let utf16 = |text: &str| {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>()
    };
    for (before, after) in [
        ("\u{feff}a = 1 # ü\u{a0}\n".into(), "a = 2 # ü\u{a0}\n"),
        (utf16("a = 1 # ü\r\n"), "a = 2 # ü\r\n"),
    ] {
        let mut file = ConfigEditor::from_bytes(&before).expect("valid TOML");
        file.set(&["a"], 2);
        assert_eq!(file.to_string(), after);
    }
}
