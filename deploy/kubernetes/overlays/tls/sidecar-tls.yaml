apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: rafthttp
spec:
  template:
    spec:
      initContainers:
        - name: sidecar
          env:
            - name: RAFTHTTP_LISTEN_PEER_URLS
              value: https://0.0.0.0:2380
            - name: RAFTHTTP_PEER_CERT_FILE
              value: /etc/rafthttp/tls/tls.crt
            - name: RAFTHTTP_PEER_KEY_FILE
              value: /etc/rafthttp/tls/tls.key
            - name: RAFTHTTP_PEER_TRUSTED_CA_FILE
              value: /etc/rafthttp/ca/ca.crt
            - name: RAFTHTTP_PEER_CLIENT_CERT_AUTH
              value: "true"
            # The API needs no token, because only this pod's containers can reach its loopback interface.
            - name: RAFTHTTP_NODE_ALLOW_UNAUTHENTICATED_CLIENTS
              value: "true"
          volumeMounts:
            # Mount the whole directories, because subPath mounts do not receive updates.
            - name: peer-tls
              mountPath: /etc/rafthttp/tls
              readOnly: true
            - name: peer-ca
              mountPath: /etc/rafthttp/ca
              readOnly: true
      volumes:
        - name: peer-tls
          secret:
            secretName: rafthttp-peer-tls
            # Readable by the fsGroup. The mode is octal.
            defaultMode: 0440
        # The Secret's own ca.crt holds only the current issuer. Trusting it would cut off the first pod that receives
        # a certificate from a new CA.
        - name: peer-ca
          configMap:
            name: rafthttp-peer-ca
