# A three-member Raft cluster. Each pod runs a node and its sidecar. See docs/guides/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - disruption-budget.yaml
  - network-policy.yaml
  - services.yaml
  - statefulset.yaml
configMapGenerator:
  # Must match the StatefulSet's replica count. Member IDs are derived from this list, so never change it after
  # bootstrap.
  - name: rafthttp-members
    literals:
      - "RAFTHTTP_INITIAL_CLUSTER=\
          rafthttp-0=http://rafthttp-0.rafthttp:2380,\
          rafthttp-1=http://rafthttp-1.rafthttp:2380,\
          rafthttp-2=http://rafthttp-2.rafthttp:2380"
      - "RAFTHTTP_KV_URLS=\
          rafthttp-0=http://rafthttp-0.rafthttp:8080,\
          rafthttp-1=http://rafthttp-1.rafthttp:8080,\
          rafthttp-2=http://rafthttp-2.rafthttp:8080"
