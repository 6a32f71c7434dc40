//! Reads the forms and links of a page, and builds the request that a browser would send.

use dynflare_net::text::encoding::percent;
use itertools::Itertools as _;
use regex_lite::Regex;

/// A form, with the button that is pressed.
pub(super) struct HtmlForm {
    pub(super) action: String,
    fields: Vec<Field>,
}

struct Field {
    name: String,
    value: String,
    /// `None` unless it is a checkbox or a radio button.
    is_checked: Option<bool>,
}

impl HtmlForm {
    /// The first form that has a button with this text.
    pub(super) fn with_button(page: &str, text: &str) -> Option<Self> {
        let button_end = format!(">{text}</button>");
        let mut forms = page.split("<form").skip(1).filter_map(|rest| rest.split("</form>").next());
        let form = forms.find(|form| form.contains(&button_end))?;

        let mut fields = Vec::new();
        for tag in form.split("<input").skip(1).filter_map(|rest| rest.split('>').next()) {
            let is_choice = matches!(attribute(tag, "type")?.as_str(), "checkbox" | "radio");
            let name = attribute(tag, "name")?;
            let is_ticked = tag.ends_with(" checked");
            fields.push(Field {
                name,
                value: attribute(tag, "value").unwrap_or_default(),
                is_checked: is_choice.then_some(is_ticked),
            });
        }
        for select in form.split("<select").skip(1) {
            let option = select.split("<option").find(|option| option.contains(" selected>"))?;
            let name = attribute(select, "name")?;
            fields.push(Field { name, value: attribute(option, "value")?, is_checked: None });
        }

        let button = form.split(&button_end).next()?.rsplit("<button").next()?;
        if let Some(name) = attribute(button, "name") {
            fields.push(Field { name, value: attribute(button, "value")?, is_checked: None });
        }
        Some(Self { action: attribute(form, "action")?, fields })
    }

    /// Types a value, or clicks the checkbox with it. Returns whether the form has that field.
    pub(super) fn answer(&mut self, name: &str, value: &str) -> bool {
        let is_meant = |field: &&mut Field| {
            field.name == name && (field.is_checked.is_none() || field.value == value)
        };
        let Some(field) = self.fields.iter_mut().find(is_meant) else { return false };

        value.clone_into(&mut field.value);
        field.is_checked = field.is_checked.map(|is_checked| !is_checked);
        true
    }

    pub(super) fn body(&self) -> String {
        let sent = self.fields.iter().filter(|field| field.is_checked != Some(false));
        sent.map(|field| format!("{}={}", field.name, percent(&field.value))).join("&")
    }
}

/// The address of the link with this text.
pub(super) fn link(page: &str, text: &str) -> Option<String> {
    let (before, _) = page.split_once(&format!(">{text}</a>"))?;
    attribute(before.rsplit("<a").next()?, "href")
}

fn attribute(tag: &str, name: &str) -> Option<String> {
    let pattern = Regex::new(&format!(" {name}=\"([^\"]*)\"")).expect("a pattern");
    Some(pattern.captures(tag)?[1].replace("&quot;", "\"").replace("&amp;", "&"))
}
