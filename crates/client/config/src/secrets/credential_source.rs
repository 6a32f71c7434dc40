//! Describes where the credentials of an account are set, for the hint after the provider has
//! rejected them.

use crate::secrets::secret::{SecretReference, passed_credential};
use crate::values::environment::Environment;
use crate::values::origin::Origin;
use std::path::Path;

impl SecretReference {
    /// Where the user sets this secret. Never contains the secret itself.
    pub(crate) fn source(&self, environment: &Environment) -> String {
        let (kind, target) = self.target().unwrap_or_default();
        match kind {
            "file" => self.describe_file(&self.resolve(target, environment), environment),
            "credential" => self.credential_file(target),
            "env" => format!("the variable `{target}`"),
            // The arguments may contain secrets.
            "cmd" => {
                format!("the command `{}`", target.split_whitespace().next().unwrap_or_default())
            }
            _ => match self.location.origin() {
                Origin::File { path, line } => format!("line {line} of `{path}`"),
                Origin::Variable(name) => format!("the variable `{name}`"),
                Origin::Argument(name) => format!("the argument `{name}`"),
                Origin::Default => "the default".to_owned(),
            },
        }
    }

    fn describe_file(&self, path: &Path, environment: &Environment) -> String {
        if let Some(directory) = environment.get("CREDENTIALS_DIRECTORY")
            && path.starts_with(directory)
            && let Some(name) = path.file_name()
        {
            self.credential_file(&name.to_string_lossy())
        } else if passed_credential(path, environment).is_some() {
            format!("`{}` when the service starts, so restart it after a change", path.display())
        } else {
            format!("`{}`", path.display())
        }
    }

    /// The file from which systemd loads a credential: the installation saves it next to the
    /// configuration. The copy that the service reads is no place for a new secret.
    fn credential_file(&self, name: &str) -> String {
        let installed = self.location.file().map(|config| config.with_file_name(name));
        match installed.filter(|path| path.exists()) {
            Some(path) => format!("`{}`", path.display()),
            None => format!("the systemd credential `{name}`"),
        }
    }
}
