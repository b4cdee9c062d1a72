# Restricts the peer port, which is unauthenticated without TLS, to cluster members. The client port is unrestricted.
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
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: rafthttp
      ports:
        - protocol: TCP
          port: peer
    - ports:
        - protocol: TCP
          port: kv
