# The data volume of kubernetes.yaml. It has its own file, so that `kubectl delete -f kubernetes.yaml` keeps the audit log.

apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: redlock-console
spec:
  # SQLite needs block storage or a local disk, not NFS.
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 2Gi
