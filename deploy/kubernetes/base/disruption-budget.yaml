# Three members do without one, and no more. With five members one at a time leaves a margin for an accident.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: rafthttp
  labels:
    app.kubernetes.io/name: rafthttp
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: rafthttp
