# A one-off pod with the console's data volume, in which to replace a damaged SQLite database. docs/backup.md has the steps.

apiVersion: v1
kind: Pod
metadata:
  name: redlock-console-restore
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  # As process 1, `sleep` ignores SIGTERM.
  terminationGracePeriodSeconds: 1
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    fsGroup: 10001
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: restore
      # The same image as in kubernetes.yaml.
      image: registry.example.com/redlock-console:TAG
      command: [sleep, infinity]
      env:
        # With the image's own HOST, the settings are valid only if they include a login.
        - name: HOST
          value: 127.0.0.1
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      volumeMounts:
        - name: data
          mountPath: /data
        - name: tmp
          mountPath: /tmp
  volumes:
    - name: data
      persistentVolumeClaim:
        claimName: redlock-console
    - name: tmp
      emptyDir: {}
