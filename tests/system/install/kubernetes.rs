//! Validates the Kubernetes manifests and the Helm chart, also with the options that
//! `kubernetes::node` does not deploy, and on machines that cannot run a node.

use crate::install::root;
use dynflare_testkit::kubernetes::KubernetesTools;
use std::path::PathBuf;

fn etc(path: &str) -> PathBuf {
    root().join("etc").join(path)
}

/// Checks the requirements for every pod, such as the restricted Pod Security Standard.
#[track_caller]
fn is_restricted(manifests: &str) {
    for line in [
        "runAsNonRoot: true",
        "readOnlyRootFilesystem: true",
        "allowPrivilegeEscalation: false",
        "type: RuntimeDefault",
        "automountServiceAccountToken: false",
    ] {
        assert!(manifests.contains(line), "{line}\n{manifests}");
    }
    let drops = ["drop: [ALL]", "drop:\n              - ALL", "- ALL"];
    assert!(drops.iter().any(|drop| manifests.contains(drop)), "{manifests}");
}

/// Whether the state directory is mounted read-only. Kustomize sorts the fields of a mount.
fn has_read_only_state(manifests: &str) -> bool {
    let (_, rest) = manifests.split_once("mountPath: /var/lib/dynflare").expect(manifests);
    rest.lines().take(3).any(|line| line.trim() == "readOnly: true")
}

#[test]
fn the_deployment_and_the_cron_job_are_valid_and_restricted() {
    let Some(tools) = KubernetesTools::find() else { return };
    for (path, kind, words) in [
        ("kubernetes/base", "deployment/dynflare", "--alive"),
        ("kubernetes/cronjob", "cronjob/dynflare", "- update"),
    ] {
        let built = tools.kustomize(&etc(path));
        let manifests = built.stdout;
        assert_eq!(built.code, 0, "{path}: {}", built.stderr);
        let report =
            tools.validate(&manifests).unwrap_or_else(|why| panic!("{path}: {why}\n{manifests}"));
        assert!(report.contains(kind), "{path}: {report}");
        assert!(manifests.contains(words), "{path}: {manifests}");
        assert_eq!(manifests.contains("kind: Deployment"), path.ends_with("base"));
        assert_eq!(has_read_only_state(&manifests), path.ends_with("cronjob"), "{manifests}");
        is_restricted(&manifests);
    }
}

#[test]
fn detects_a_mistake_in_a_manifest() {
    let Some(tools) = KubernetesTools::find() else { return };
    let manifests = tools.kustomize(&etc("kubernetes/base")).stdout;
    let why = tools.validate(&manifests.replace("replicas:", "replcas:")).expect_err("a slip");
    assert!(why.contains("replcas"), "{why}");
}

#[test]
fn the_helm_chart_is_valid_with_every_option() {
    let Some(tools) = KubernetesTools::find() else { return };
    let chart = etc("helm/dynflare");
    let token = ["--set", "secrets.cloudflare-token=abc"];
    tools.helm(&[&["lint", "--strict"][..], &token].concat(), &chart).exits(0);
    for (options, kind) in [
        (&[][..], "Deployment"),
        (&["--set", "kind=cronjob"], "CronJob"),
        (&["--set", "kind=cronjob,existingClaim=state"], "CronJob"),
        (
            &["--set", "secrets.cloudflare-token=abc,hostNetwork=true,existingClaim=state"],
            "Deployment",
        ),
        (
            &["--set", "existingSecret=mine,nodeSelector.zone=home", "--set", "kind=cronjob"],
            "CronJob",
        ),
        (&["--set", "imagePullSecrets[0].name=registry"], "Deployment"),
        (&["--set", "replicas=2"], "Role"),
        (&["--set", "discovery=true"], "ClusterRole"),
        (&["--set", "discovery=true"], "Role"),
        (&["--set", "discovery=true,kind=cronjob"], "ClusterRole"),
        (&["--set", "discovery=true,replicas=2"], "RoleBinding"),
    ] {
        let has = |text| options.concat().contains(text);
        let needed: &[&str] = match (has("discovery"), has("existingSecret")) {
            (true, _) => &["--set-string", "config=discovery.kubernetes = true"],
            (false, true) => &[],
            (false, false) => &token,
        };
        let made = tools.helm(&[&["template"], options, needed].concat(), &chart);
        let manifests = made.stdout;
        assert_eq!(made.code, 0, "{options:?}: {}", made.stderr);
        assert!(manifests.contains(&format!("kind: {kind}\n")), "{options:?}: {manifests}");
        assert_eq!(manifests.contains("imagePullSecrets"), has("imagePullSecrets"), "{manifests}");
        assert_eq!(manifests.contains("rollingUpdate:"), has("replicas=2"), "{manifests}");
        let loses_state = has("kind=cronjob") && !has("existingClaim");
        assert_eq!(has_read_only_state(&manifests), loses_state, "{manifests}");
        tools.validate(&manifests).unwrap_or_else(|why| panic!("{options:?}: {why}\n{manifests}"));
        is_restricted(&manifests);
    }
}

#[test]
fn the_helm_chart_refuses_values_that_cannot_work() {
    let Some(tools) = KubernetesTools::find() else { return };
    for (values, expected) in [
        ("replicas=1", "set secrets.cloudflare-token, or existingSecret"),
        ("secrets.token=abc", "set secrets.cloudflare-token, or existingSecret"),
        ("existingSecret=mine,secrets.cloudflare-token=abc", "not both"),
        ("existingSecret=mine,kind=daemonset", "expected deployment or cronjob"),
        ("existingSecret=mine,kind=cronjob,replicas=2", "a cron job only has one"),
        ("existingSecret=mine,existingClaim=state,replicas=2", "cannot share a volume"),
        ("existingSecret=mine,discovery=true", "config needs the table [discovery]"),
        ("config=discovery.kubernetes = true", "set discovery=true"),
        ("config=", "it is empty"),
        (r#"image={"tag": 20261226}"#, "image.tag: write it in quotes"),
        (
            r#"secrets={"cloudflare-token": 12345678}"#,
            "secrets.cloudflare-token: write it in quotes",
        ),
    ] {
        let option = if values.contains('{') { "--set-json" } else { "--set" };
        let refused = tools.helm(&["template", option, values], &etc("helm/dynflare"));
        let error_text = refused.stderr;
        assert!(refused.code != 0 && error_text.contains(expected), "{values}: {error_text}");
    }
}
