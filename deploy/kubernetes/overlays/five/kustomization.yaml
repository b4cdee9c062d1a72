# A five-member cluster. The replica count must match the length of both member lists.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
replicas:
  - name: rafthttp
    count: 5
configMapGenerator:
  - name: rafthttp-members
    behavior: merge
    literals:
      - "RAFTHTTP_INITIAL_CLUSTER=\
          rafthttp-0=http://rafthttp-0.rafthttp:2380,\
          rafthttp-1=http://rafthttp-1.rafthttp:2380,\
          rafthttp-2=http://rafthttp-2.rafthttp:2380,\
          rafthttp-3=http://rafthttp-3.rafthttp:2380,\
          rafthttp-4=http://rafthttp-4.rafthttp:2380"
      - "RAFTHTTP_KV_URLS=\
          rafthttp-0=http://rafthttp-0.rafthttp:8080,\
          rafthttp-1=http://rafthttp-1.rafthttp:8080,\
          rafthttp-2=http://rafthttp-2.rafthttp:8080,\
          rafthttp-3=http://rafthttp-3.rafthttp:8080,\
          rafthttp-4=http://rafthttp-4.rafthttp:8080"
