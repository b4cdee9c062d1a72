apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rafthttp
  labels:
    app.kubernetes.io/name: rafthttp
spec:
  serviceName: rafthttp
  replicas: 3
  # All at once, since the first is not ready before there is a second. Updates still go one by one.
  podManagementPolicy: Parallel
  # Between two restarts of an update: time to catch up with the log.
  minReadySeconds: 10
  selector:
    matchLabels:
      app.kubernetes.io/name: rafthttp
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rafthttp
    spec:
      automountServiceAccountToken: false
      # Else the Service rafthttp-kv would set RAFTHTTP_KV_PORT and more, which look like options.
      enableServiceLinks: false
      # Above --shutdown-grace, 5 s.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        # Makes the volume writable for that user.
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        # Only a preference, so that the cluster comes up on a single machine too.
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rafthttp
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: rafthttp
      initContainers:
        - name: sidecar
          # A native sidecar: it starts before the node and is stopped after it, so a leader can hand over.
          restartPolicy: Always
          image: rafthttp
          # Without a tag the default would be Always, and an image that was loaded into the machines would not do.
          imagePullPolicy: IfNotPresent
          args:
            - sidecar
          env:
            - name: RAFTHTTP_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RAFTHTTP_INITIAL_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: rafthttp-members
                  key: RAFTHTTP_INITIAL_CLUSTER
            - name: RAFTHTTP_LISTEN_PEER_URLS
              value: http://0.0.0.0:2380
            # Containers of a pod share loopback. Probes ask here as well.
            - name: RAFTHTTP_LISTEN_NODE
              value: http://127.0.0.1:2381
            - name: RAFTHTTP_STATE_DIR
              value: /var/lib/rafthttp/state
            - name: RAFTHTTP_SNAPSHOT_DIR
              value: /var/lib/rafthttp/snapshots
            # Half of the memory for the heap, where the default is a quarter.
            - name: JAVA_OPTS
              value: -XX:MaxRAMPercentage=50
          ports:
            - name: peer
              containerPort: 2380
          # The kubelet reaches no loopback, so the check runs inside.
          startupProbe:
            exec:
              command:
                - /opt/rafthttp/bin/healthcheck
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 60
          livenessProbe:
            exec:
              command:
                - /opt/rafthttp/bin/healthcheck
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          # Ready when a node is attached.
          readinessProbe:
            exec:
              command:
                - /opt/rafthttp/bin/healthcheck
                - /readyz
            periodSeconds: 5
            timeoutSeconds: 3
          # The heap is half of the limit, and the queues' limits follow from the heap. Request and limit are equal, so that
          # another pod's growth does not evict it. There is no CPU limit: a throttled heartbeat costs an election.
          resources:
            requests:
              cpu: 100m
              memory: 1Gi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /var/lib/rafthttp
            # Only for the JVM's diagnostic tools.
            - name: sidecar-tmp
              mountPath: /tmp
      containers:
        # Your own Raft node goes here.
        - name: node
          image: rafthttp-kvstore
          imagePullPolicy: IfNotPresent
          args:
            - node
          env:
            - name: RAFTHTTP_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: RAFTHTTP_INITIAL_CLUSTER
              valueFrom:
                configMapKeyRef:
                  name: rafthttp-members
                  key: RAFTHTTP_INITIAL_CLUSTER
            - name: RAFTHTTP_NODE
              value: http://127.0.0.1:2381
            - name: RAFTHTTP_DATA_DIR
              value: /var/lib/rafthttp/data
            - name: RAFTHTTP_LISTEN_KV
              value: http://0.0.0.0:8080
            - name: RAFTHTTP_KV_URLS
              valueFrom:
                configMapKeyRef:
                  name: rafthttp-members
                  key: RAFTHTTP_KV_URLS
            - name: JAVA_OPTS
              value: -XX:MaxRAMPercentage=50
          ports:
            - name: kv
              containerPort: 8080
          startupProbe:
            httpGet:
              path: /healthz
              port: kv
            periodSeconds: 2
            timeoutSeconds: 3
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /healthz
              port: kv
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          readinessProbe:
            httpGet:
              path: /readyz
              port: kv
            periodSeconds: 5
            timeoutSeconds: 3
          # The store is in memory, half of which is heap; the log is on disk.
          resources:
            requests:
              cpu: 100m
              memory: 512Mi
            limits:
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /var/lib/rafthttp
            # SQLite's driver unpacks its native library there.
            - name: node-tmp
              mountPath: /tmp
      volumes:
        # One each: both JVMs are process 1, and would write the same file of counters.
        - name: sidecar-tmp
          emptyDir:
            sizeLimit: 64Mi
        - name: node-tmp
          emptyDir:
            sizeLimit: 64Mi
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 1Gi
