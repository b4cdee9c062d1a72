# Headless service that provides stable pod DNS names, such as rafthttp-0.rafthttp.
apiVersion: v1
kind: Service
metadata:
  name: rafthttp
  labels:
    app.kubernetes.io/name: rafthttp
spec:
  clusterIP: None
  # Pods become ready only after a leader is elected, so they must be able to resolve each other before then.
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: rafthttp
  ports:
    - name: peer
      port: 2380
      # A number, because not every Kubernetes release resolves the port names of an init container.
      targetPort: 2380
---
# Client service. Routes to any ready member, which redirects writes to the leader.
apiVersion: v1
kind: Service
metadata:
  name: rafthttp-kv
  labels:
    app.kubernetes.io/name: rafthttp
spec:
  selector:
    app.kubernetes.io/name: rafthttp
  ports:
    - name: kv
      port: 8080
      targetPort: kv
