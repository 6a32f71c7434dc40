# deployment: run as a daemon; cronjob: run at the times in `schedule`
kind: deployment
schedule: "*/5 * * * *"
# With 2, another pod takes over if the one that updates the records fails (deployment only)
replicas: 1
# Create records for Ingresses, routes and Services; `config` needs the table [discovery] with `kubernetes = true`.
# A cron job only deletes them if it has a volume (`existingClaim`)
discovery: false

image:
  # Build the image, and enter the name of your image here:
  # https://github.com/dynflare/dynflare/blob/main/docs/guide/installation.md#container-image
  repository: ghcr.io/dynflare/dynflare
  # If empty, the chart's appVersion
  tag: ""
  pullPolicy: IfNotPresent
# For a private registry, such as [{name: registry}]
imagePullSecrets: []

# The content of dynflare.toml. Refer to secrets as file:/run/secrets/dynflare/KEY
config: |
  version = 1
  records = ["cloudflare:example.org:A+AAAA:home"]

  [providers.cloudflare]
  token = "file:/run/secrets/dynflare/cloudflare-token"

# An existing Secret with the keys that the configuration refers to, ...
existingSecret: ""
# ... or the values for a new Secret
secrets: {}

# Use the host's network, to see its IPv6 addresses (the namespace must allow this)
hostNetwork: false
# The pod's DNS settings. If your nodes have a DNS search domain with a wildcard record, the pod cannot reach
# your provider without {options: [{name: ndots, value: "1"}]}
dnsConfig: {}

# The volume claim for the state directory. If empty, the state file is lost with the pod.
# A cron job needs one for notifications, and to avoid repeating a failed update at providers that
# cannot list their records, such as No-IP and Duck DNS. To use the claim `dynflare`,
# create it in the namespace of the release: kubectl apply -f etc/kubernetes/cronjob/claim.yaml
existingClaim: ""

resources:
  requests:
    cpu: 5m
    memory: 16Mi
  limits:
    memory: 64Mi

nodeSelector: {}
tolerations: []
affinity: {}
