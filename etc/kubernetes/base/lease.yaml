# Lets the replicas elect a leader, which updates the records and saves its state in the Lease.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: dynflare
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    # Do not rename this to `dynflare`: Kustomize would mistake that for the name of the ConfigMap.
    resourceNames: [dynflare-writer]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: dynflare
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: dynflare
subjects:
  - kind: ServiceAccount
    name: dynflare
