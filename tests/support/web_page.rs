//! Reads the links, the forms and the result from any page of the web UI.

/// The main part of a page, without the navigation.
#[derive(Clone, Default)]
pub(crate) struct Page {
    pub(crate) links: Vec<String>,
    pub(crate) forms: Vec<Form>,
    /// The first sentence of the message after a task.
    pub(crate) result: Option<String>,
}

#[derive(Clone, Default)]
pub(crate) struct Form {
    pub(crate) action: String,
    pub(crate) fields: Vec<Field>,
    pub(crate) buttons: Vec<Button>,
}

#[derive(Clone)]
pub(crate) struct Field {
    pub(crate) name: String,
    /// What a browser sends for it.
    pub(crate) value: Option<String>,
    pub(crate) kind: FieldKind,
}

#[derive(Clone, PartialEq, Eq)]
pub(crate) enum FieldKind {
    Hidden,
    Text,
    Secret,
    /// It has this value if it is ticked.
    Checkbox(String),
    /// A list or a group of radio buttons, with all its values.
    Choice(Vec<String>),
}

#[derive(Clone)]
pub(crate) struct Button {
    pub(crate) label: String,
    /// Empty if the button sends no field.
    pub(crate) name: String,
    pub(crate) value: String,
    pub(crate) is_main: bool,
}

/// What is between `<` and `>`. The web UI escapes these characters everywhere else.
#[derive(Clone, Copy)]
struct Tag<'h>(&'h str);

impl Page {
    pub(crate) fn parse(html: &str) -> Self {
        let (_, main) = html.split_once("<main").unwrap_or_else(|| panic!("no page: {html}"));
        let mut page = Self { result: result_in(main), ..Self::default() };

        let mut form = Form::default();
        for (tag, text) in tags(main) {
            match tag.element() {
                "a" => page.links.push(tag.attribute("href")),
                "form" => form.action = tag.attribute("action"),
                "/form" => page.forms.push(std::mem::take(&mut form)),
                _ if form.action.is_empty() => {}
                _ => form.read(tag, text),
            }
        }
        page
    }
}

impl Form {
    pub(crate) fn field(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// The names and values that a browser sends.
    pub(crate) fn sent_with<'f>(&'f self, button: &'f Button) -> Vec<(&'f str, &'f str)> {
        let filled = |field: &'f Field| Some((field.name.as_str(), field.value.as_deref()?));
        let mut sent: Vec<_> = self.fields.iter().filter_map(filled).collect();
        if !button.name.is_empty() {
            sent.push((&button.name, &button.value));
        }
        sent
    }

    /// The body of that request.
    pub(crate) fn body_with(&self, button: &Button) -> String {
        form_urlencoded::Serializer::new(String::new())
            .extend_pairs(self.sent_with(button))
            .finish()
    }

    fn read(&mut self, tag: Tag, text: &str) {
        let name = tag.attribute("name");
        let value = tag.attribute("value");

        match (tag.element(), tag.attribute("type").as_str()) {
            ("button", _) => {
                let is_main = tag.attribute("class") == "primary";
                self.buttons.push(Button { label: unescape(text), name, value, is_main });
            }
            ("select", _) => self.add(name, None, FieldKind::Choice(Vec::new())),
            ("option", _) => self.add_to_choice(value, tag.has("selected")),
            ("input", "radio") => {
                if self.field(&name).is_none() {
                    self.add(name, None, FieldKind::Choice(Vec::new()));
                }
                self.add_to_choice(value, tag.has("checked"));
            }
            ("input", "checkbox") => {
                let sent = tag.has("checked").then(|| value.clone());
                self.add(name, sent, FieldKind::Checkbox(value));
            }
            ("input", "hidden") => self.add(name, Some(value), FieldKind::Hidden),
            ("input", "password") => self.add(name, Some(value), FieldKind::Secret),
            ("input", _) => self.add(name, Some(value), FieldKind::Text),
            _ => {}
        }
    }

    fn add(&mut self, name: String, value: Option<String>, kind: FieldKind) {
        self.fields.push(Field { name, value, kind });
    }

    /// The suggestions for a text field are options too, but they belong to no choice.
    fn add_to_choice(&mut self, option: String, is_chosen: bool) {
        if let Some(Field { value, kind: FieldKind::Choice(options), .. }) = self.fields.last_mut()
        {
            if is_chosen {
                *value = Some(option.clone());
            }
            options.push(option);
        }
    }
}

impl<'h> Tag<'h> {
    fn element(self) -> &'h str {
        self.0.split(' ').next().unwrap_or_default()
    }

    /// Empty if the tag lacks it.
    fn attribute(self, name: &str) -> String {
        let rest = self.0.split_once(&format!(" {name}=\"")).map_or("", |(_, rest)| rest);
        unescape(rest.split('"').next().unwrap_or_default())
    }

    fn has(self, flag: &str) -> bool {
        self.0.split(' ').any(|word| word == flag)
    }
}

/// Each tag with the text that follows it.
fn tags(html: &str) -> impl Iterator<Item = (Tag<'_>, &str)> {
    html.split('<').filter_map(|rest| rest.split_once('>')).map(|(tag, text)| (Tag(tag), text))
}

fn result_in(main: &str) -> Option<String> {
    let (_, message) = main.split_once("class=\"confirmation\"")?;
    let (paragraph, _) = message.split_once("</p>")?;
    Some(tags(paragraph).map(|(_, text)| unescape(text)).collect())
}

fn unescape(text: &str) -> String {
    text.replace("&quot;", "\"").replace("&lt;", "<").replace("&gt;", ">").replace("&amp;", "&")
}
