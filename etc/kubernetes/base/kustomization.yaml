# Runs Dynflare as a daemon. Edit dynflare.toml and cloudflare-token in this directory, then run: kubectl apply -k .
# Kustomize adds a hash to the names of both, so that a change restarts the pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: dynflare
resources:
  - namespace.yaml
  - deployment.yaml
# For a second replica that takes over if the first fails, uncomment lease.yaml, patches and replicas.yaml.
# To create records for Ingresses, routes and Services, uncomment all four lines.
#  - discovery.yaml
#  - lease.yaml
#patches:
#  - path: replicas.yaml
configMapGenerator:
  - name: dynflare
    files: [dynflare.toml]
secretGenerator:
  - name: dynflare
    files: [cloudflare-token]
