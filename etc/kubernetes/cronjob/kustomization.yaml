# Runs Dynflare every five minutes instead of as a daemon: kubectl apply -k .
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - cronjob.yaml
# You need a volume claim for the state directory if you use notifications. It also keeps Dynflare from
# repeating a failed update at a provider that cannot list its records, such as No-IP or Duck DNS.
# To add one, remove the # before both lines with claim.yaml.
#  - claim.yaml
namespace: dynflare
patches:
#  - path: use-claim.yaml
  - patch: |
      $patch: delete
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: dynflare
  - patch: |
      $patch: delete
      apiVersion: v1
      kind: ServiceAccount
      metadata:
        name: dynflare
