# One console on SQLite. Its settings are in the Secret `redlock-console`. In a copy of this file, set the image, then:
#   kubectl create secret generic redlock-console --from-env-file ~/redlock-console.env
#   kubectl apply -f kubernetes-volume.yaml -f kubernetes.yaml
# Do not add the Secret here: if a setting is removed from `stringData`, `kubectl apply` leaves it in effect.
# docs/deployment.md has the steps, how to change settings, and what changes with PostgreSQL and behind an Ingress.

apiVersion: apps/v1
kind: Deployment
metadata:
  name: redlock-console
spec:
  # The old pod must give up the volume before the new one starts.
  replicas: 1
  strategy:
    type: Recreate
  selector:
    matchLabels:
      app.kubernetes.io/name: redlock-console
  template:
    metadata:
      labels:
        app.kubernetes.io/name: redlock-console
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The console exits within eight seconds of SIGTERM.
      terminationGracePeriodSeconds: 15
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        # Otherwise each start would open the console's private files to the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: console
          # Build it from the Containerfile, and push it to your registry.
          image: registry.example.com/redlock-console:TAG
          envFrom:
            - secretRef:
                name: redlock-console
          env:
            # The console lists only as many locks as fit in its heap. Keep the memory limit at least 300Mi above the heap,
            # which leaves room for one command through `kubectl exec`.
            - name: NODE_OPTIONS
              value: --max-old-space-size=1024
          # A large incident needs most of a core: see docs/limits.md. There is no CPU limit, because throttling delays votes.
          resources:
            requests:
              cpu: "1"
              memory: 512Mi
            limits:
              memory: 1536Mi
          ports:
            - name: http
              containerPort: 3000
          # No probe fails because Redis or PostgreSQL is down: that is when the console is needed.
          # The startup probe allows ten minutes for a database migration.
          startupProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          # /readyz would wait for a pass over all key names. The pages work meanwhile, and say that locks may be missing.
          readinessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 6
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: data
              mountPath: /data
            # Backup commands need room for a temporary copy of the database.
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: data
          persistentVolumeClaim:
            claimName: redlock-console
        - name: tmp
          emptyDir: {}
---
apiVersion: v1
kind: Service
metadata:
  name: redlock-console
spec:
  selector:
    app.kubernetes.io/name: redlock-console
  ports:
    - name: http
      port: 3000
      targetPort: http
