# Enables mutual TLS between peers. Create the Secret and the CA ConfigMap first; see docs/guides/deployment.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
configMapGenerator:
  - name: rafthttp-members
    behavior: merge
    literals:
      - "RAFTHTTP_INITIAL_CLUSTER=\
          rafthttp-0=https://rafthttp-0.rafthttp:2380,\
          rafthttp-1=https://rafthttp-1.rafthttp:2380,\
          rafthttp-2=https://rafthttp-2.rafthttp:2380"
patches:
  - path: sidecar-tls.yaml
