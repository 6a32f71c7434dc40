# Keeps the state directory in the volume of claim.yaml.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: dynflare
spec:
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: dynflare
              volumeMounts:
                - name: state
                  mountPath: /var/lib/dynflare
                  readOnly: false
          volumes:
            - name: state
              emptyDir: null
              persistentVolumeClaim:
                claimName: dynflare
