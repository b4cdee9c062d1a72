apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rafthttp
  labels:
    app.kubernetes.io/name: rafthttp
spec:
  serviceName: rafthttp
  replicas: 3
  # Start pods in parallel, because none becomes ready without a quorum, and a new cluster needs all of them. Updates
  # still roll one pod at a time.
  podManagementPolicy: Parallel
  # A recreated pod has a new address, and cluster DNS may return the old one for 30 s. Wait longer than that before a
  # rolling update restarts the next pod, because two members that have both moved cannot find each other. The wait
  # also lets the member catch up with the log. With parallel pod management, this takes effect from Kubernetes 1.34;
  # for earlier releases, see docs/guides/deployment.md.
  minReadySeconds: 35
  selector:
    matchLabels:
      app.kubernetes.io/name: rafthttp
  template:
    metadata:
      labels:
        app.kubernetes.io/name: rafthttp
    spec:
      automountServiceAccountToken: false
      # Service links would inject variables such as RAFTHTTP_KV_PORT, which look like options.
      enableServiceLinks: false
      # Must exceed --shutdown-grace (5 s by default).
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        # Makes the volume writable by the non-root user.
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        # Soft constraints, so that the cluster can also run on a single machine.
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
          # A native sidecar starts before the node and stops after it, so that a leader can transfer leadership.
          restartPolicy: Always
          image: rafthttp
          # The default pull policy for untagged images is Always, which would ignore a locally loaded image.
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
            # Tells this cluster from others with the same URLs. The member IDs derive from it, so create the ConfigMap
            # before the first start, and never change it. A cluster that began without it has the default token.
            - name: RAFTHTTP_INITIAL_CLUSTER_TOKEN
              valueFrom:
                configMapKeyRef:
                  name: rafthttp-cluster
                  key: token
                  optional: true
            - name: RAFTHTTP_LISTEN_PEER_URLS
              value: http://0.0.0.0:2380
            # Containers in a pod share the loopback interface. The probes also use this address.
            - name: RAFTHTTP_LISTEN_NODE
              value: http://127.0.0.1:2381
            - name: RAFTHTTP_LISTEN_METRICS_URLS
              value: http://0.0.0.0:2382
            - name: RAFTHTTP_SNAPSHOT_DIR
              value: /var/lib/rafthttp/snapshots
            # Use half of the container memory for the heap instead of the default quarter.
            - name: JAVA_OPTS
              value: -XX:MaxRAMPercentage=50
          ports:
            - name: peer
              containerPort: 2380
            - name: metrics
              containerPort: 2382
          # The kubelet cannot reach the pod's loopback interface, so use exec probes.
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
          # The heap is half of the memory limit, and queue limits are derived from the heap. The request equals the
          # limit to avoid eviction under memory pressure. There is no CPU limit, because throttling delays heartbeats
          # and causes elections.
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
            # Used only by JVM diagnostic tools.
            - name: sidecar-tmp
              mountPath: /tmp
      containers:
        # Replace this container with your own Raft node.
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
            - name: RAFTHTTP_INITIAL_CLUSTER_TOKEN
              valueFrom:
                configMapKeyRef:
                  name: rafthttp-cluster
                  key: token
                  optional: true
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
          # The store keeps its data on the heap, which is half of the memory limit. RocksDB needs up to 128 MiB more.
          resources:
            requests:
              cpu: 100m
              memory: 640Mi
            limits:
              memory: 640Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
          volumeMounts:
            - name: data
              mountPath: /var/lib/rafthttp
            # RocksDB extracts its native library to /tmp.
            - name: node-tmp
              mountPath: /tmp
      volumes:
        # Each container has its own /tmp volume, because both JVMs run as PID 1 and would use the same socket for
        # jcmd.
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
