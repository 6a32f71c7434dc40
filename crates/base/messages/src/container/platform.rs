//! The users of Home Assistant and Kubernetes have no Compose file and no Docker commands, so they
//! take other steps for the same change.

/// What manages the container.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContainerPlatform {
    /// Docker or Podman.
    Docker,
    /// Dynflare runs as an app of Home Assistant.
    HomeAssistant,
    /// Dynflare runs in a pod.
    Kubernetes,
}

impl ContainerPlatform {
    /// How to replace a forgotten password of the web UI.
    pub fn password_hint(self) -> &'static str {
        match self {
            Self::Docker => {
                "to set a new password, change `DYNFLARE_PAGE_PASSWORD`, and recreate the \
                 container, for example with `docker compose up --detach`"
            }
            Self::HomeAssistant => {
                "enter a new password on the app's Configuration tab in Home Assistant, and \
                 restart the app"
            }
            Self::Kubernetes => {
                "to set a new password, change `page_password` or `DYNFLARE_PAGE_PASSWORD` in your \
                 manifests or Helm values, and apply them"
            }
        }
    }

    /// What to do about a configuration file that cannot be replaced.
    pub fn read_only_hint(self) -> &'static str {
        match self {
            Self::Docker => {
                "mount a volume or a whole folder there, not a single file, and leave out `:ro`"
            }
            Self::HomeAssistant => "check that Home Assistant's disk is not full or read-only",
            Self::Kubernetes => "edit the configuration in your manifests or Helm values",
        }
    }

    /// What replaces the commands of `dynflare service`.
    pub fn service_hint(self) -> &'static str {
        match self {
            Self::Docker => "on the host, use `docker restart`, `docker logs` and `docker rm`",
            Self::HomeAssistant => "use the app's Info and Log tabs in Home Assistant",
            Self::Kubernetes => {
                "use `kubectl get pods`, `kubectl logs` and `kubectl rollout restart`"
            }
        }
    }

    /// Where the user changes an environment variable.
    pub fn variables_place(self) -> &'static str {
        match self {
            Self::Docker => "in your Compose file or its `.env`",
            Self::HomeAssistant => "on the app's Configuration tab",
            Self::Kubernetes => "in your manifests",
        }
    }

    /// How to give the container the addresses and ports of its host. `None` if it always has them.
    pub(super) fn host_network_hint(self) -> Option<&'static str> {
        match self {
            Self::Docker => Some(
                "add `network_mode: host` to its Compose file, or start it with `--network host`",
            ),
            Self::HomeAssistant => None,
            Self::Kubernetes => Some("set `hostNetwork: true` for the pod"),
        }
    }
}
