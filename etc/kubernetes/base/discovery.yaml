# Lets Dynflare read the hostnames of Ingresses, routes, Gateways and Services.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: dynflare
rules:
  - apiGroups: [""]
    resources: [services]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways, grpcroutes, httproutes, tlsroutes]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: dynflare
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: dynflare
subjects:
  - kind: ServiceAccount
    name: dynflare
    namespace: dynflare
