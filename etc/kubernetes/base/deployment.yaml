# The pod has no permissions in the cluster, unless kustomization.yaml adds some.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: dynflare
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dynflare
  labels:
    app.kubernetes.io/name: dynflare
spec:
  # To run two replicas, see kustomization.yaml. They need a Lease, or both would write the records.
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: dynflare
  template:
    metadata:
      labels:
        app.kubernetes.io/name: dynflare
    spec:
      serviceAccountName: dynflare
      automountServiceAccountToken: false
      enableServiceLinks: false
      # If your nodes have a DNS search domain with a wildcard record, uncomment the next line.
      #dnsConfig: { options: [{ name: ndots, value: "1" }] }
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: dynflare
          # Build the image, push it to your registry, and enter the name of your image here:
          # https://github.com/dynflare/dynflare/blob/main/docs/guide/installation.md#container-image
          image: ghcr.io/dynflare/dynflare:0.17
          args: ["run"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          resources:
            requests:
              cpu: 5m
              memory: 16Mi
            limits:
              memory: 64Mi
          # Restarts the pod if the daemon stops responding, but not if a provider is down.
          livenessProbe:
            exec:
              command: ["/usr/bin/dynflare", "status", "--alive"]
            periodSeconds: 60
            timeoutSeconds: 10
            failureThreshold: 5
          # The pod is ready if the last successful update check is recent. This probe never restarts it.
          readinessProbe:
            exec:
              command: ["/usr/bin/dynflare", "status", "--check"]
            # The command succeeds until the first update check has ended, so the probe waits for that check.
            initialDelaySeconds: 10
            periodSeconds: 15
            timeoutSeconds: 10
          volumeMounts:
            - name: config
              mountPath: /etc/dynflare
              readOnly: true
            - name: secret
              mountPath: /run/secrets/dynflare
              readOnly: true
            - name: state
              mountPath: /var/lib/dynflare
      volumes:
        - name: config
          configMap:
            name: dynflare
        - name: secret
          secret:
            secretName: dynflare
            defaultMode: 0440
        - name: state
          emptyDir: {}
