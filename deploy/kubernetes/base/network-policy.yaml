# None of these ports authenticates its clients, except for the peer port with TLS. The sidecar's ports are given by
# number, because policy engines do not resolve the port names of an init container.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: rafthttp
  labels:
    app.kubernetes.io/name: rafthttp
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: rafthttp
  policyTypes:
    - Ingress
  ingress:
    # The peer port, for the members.
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rafthttp
      ports:
        - protocol: TCP
          port: 2380
    # The store, for the pods of this namespace.
    - from:
        - podSelector: {}
      ports:
        - protocol: TCP
          port: kv
    # The metrics port, for the namespaces that have this label.
    - from:
        - namespaceSelector:
            matchLabels:
              rafthttp-monitoring: "true"
      ports:
        - protocol: TCP
          port: 2382
