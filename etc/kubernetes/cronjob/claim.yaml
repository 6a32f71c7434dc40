# A volume for the state directory. If the cluster has no default storage class, add `storageClassName`.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: dynflare
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 1Gi
