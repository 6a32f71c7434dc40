//! A source that runs a program, which prints one address and nothing else.
//!
//! The program is started without a shell and without input. It is killed when the question is
//! dropped or times out.

use crate::{Engine, LIMIT, SourceError, SourceQuestion, one_address};
use async_trait::async_trait;
use dynflare_core::address::Family;
use dynflare_core::fault::FaultClass;
use dynflare_core::quorum::Opinion;
use dynflare_net::program::ProgramCommand;
use dynflare_net::resource::Resource;
use std::sync::Arc;

/// The program to run.
#[derive(Clone, derive_more::Debug)]
pub(super) struct CommandEngine {
    pub(super) program: String,
    /// They may contain a password.
    #[debug(skip)]
    pub(super) arguments: Vec<String>,
    /// Environment variables that are not passed to the program.
    pub(super) hidden_variables: Vec<String>,
}

#[async_trait]
impl Engine for CommandEngine {
    fn kind(&self) -> &'static str {
        "command"
    }

    fn resources(&self) -> Vec<Resource> {
        vec![Resource::Program(self.program.clone())]
    }

    fn is_remote(&self) -> bool {
        false
    }

    async fn ask(&self, question: SourceQuestion<'_>) -> Result<Opinion, SourceError> {
        let digit = if question.family == Family::V4 { "4" } else { "6" };
        let arguments = self.arguments.iter().map(|argument| argument.replace("{family}", digit));
        let argv: Vec<String> = std::iter::once(self.program.clone()).chain(arguments).collect();
        let command = ProgramCommand {
            argv: &argv,
            excluded_variables: &self.hidden_variables,
            extra_variables: Vec::new(),
            input: None,
            limit: Some(LIMIT),
            timeout: question.timeout,
        };
        let output = command.run().await;
        let output = output.map_err(|error| error.to_fault(&command, FaultClass::Unavailable))?;

        if !output.status.success() {
            return Err(output.to_fault(&self.program, FaultClass::Unavailable).into());
        }
        Ok(Opinion::Address(one_address(&output.stdout, question.family)?))
    }

    fn without_environment_variables(
        &self,
        names: &dyn Fn() -> Vec<String>,
    ) -> Option<Arc<dyn Engine>> {
        let hidden_variables = [self.hidden_variables.clone(), names()].concat();
        Some(Arc::new(Self { hidden_variables, ..self.clone() }))
    }
}
