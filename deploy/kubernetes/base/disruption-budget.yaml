# A three-member cluster tolerates one unavailable member. With five members, this budget leaves room for one unplanned
# failure.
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
