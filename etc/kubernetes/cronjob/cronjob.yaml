apiVersion: batch/v1
kind: CronJob
metadata:
  name: dynflare
  labels:
    app.kubernetes.io/name: dynflare
spec:
  schedule: "*/5 * * * *"
  # An update check that is still running is not interrupted. The next one is skipped.
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 240
      template:
        metadata:
          labels:
            app.kubernetes.io/name: dynflare
        spec:
          restartPolicy: Never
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
              args: ["update"]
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
              volumeMounts:
                - name: config
                  mountPath: /etc/dynflare
                  readOnly: true
                - name: secret
                  mountPath: /run/secrets/dynflare
                  readOnly: true
                - name: state
                  mountPath: /var/lib/dynflare
                  readOnly: true
          volumes:
            - name: config
              configMap:
                name: dynflare
            - name: secret
              secret:
                secretName: dynflare
                defaultMode: 0440
            # A state file would be lost with the pod, so this volume is read-only. Dynflare then asks
            # DNS before it sends an update to a provider that cannot list its records, but repeats
            # its notifications in each run. To prevent that, add the claim in kustomization.yaml.
            - name: state
              emptyDir: {}
