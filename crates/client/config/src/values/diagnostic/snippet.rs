//! Formats a diagnostic together with the lines of the file that it refers to, in colour.

use crate::values::diagnostic::{ColourMode, Diagnostic};
use crate::values::origin::ConfigInput;
use annotate_snippets::{AnnotationKind, Group, Level, Renderer, Snippet};
use dynflare_messages::problem::ProblemLevel;

pub(super) fn render(diagnostic: &Diagnostic, colour: ColourMode) -> String {
    let renderer = match colour {
        ColourMode::Never => Renderer::plain(),
        ColourMode::Ansi => Renderer::styled(),
    };
    let level = match diagnostic.problem.level {
        ProblemLevel::Error => Level::ERROR,
        ProblemLevel::Warning => Level::WARNING,
        ProblemLevel::Note | ProblemLevel::Ok => Level::NOTE,
    };
    let mut group = Group::with_title(level.primary_title(diagnostic.message()));

    let mut excerpt = String::new();
    if let Some(location) = &diagnostic.location {
        match &location.config_text().input {
            ConfigInput::File(path) => {
                // The library searches the whole source for each error, which can be a large file.
                let (lines, shown) = (location.shown_lines(), location.shown_range());
                let span = shown.start - lines.start..shown.end - lines.start;
                let span = AnnotationKind::Primary.span(span);
                let source = &location.config_text().shown()[lines];
                let snippet =
                    Snippet::source(source).line_start(location.line()).path(path.as_ref());
                group = group.element(snippet.annotation(span));
            }
            ConfigInput::Variable(_) | ConfigInput::Argument(_) => {
                excerpt = crate::values::diagnostic::excerpt(location);
            }
        }
    }
    renderer.render(&[group]) + &excerpt
}
