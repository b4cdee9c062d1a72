# Creates a CA, and the Secret that overlays/tls reads. Use this CA for nothing else. See docs/guides/deployment.md.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: self-signed}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: rafthttp-ca-1}
spec:
  isCA: true
  commonName: rafthttp-ca-1
  secretName: rafthttp-ca-1
  issuerRef: {name: self-signed}
  duration: 87600h
  # Keep the key on renewal, so that the pods still trust what the renewed CA issues.
  privateKey: {rotationPolicy: Never}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: rafthttp-ca-1}
spec: {ca: {secretName: rafthttp-ca-1}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: rafthttp-peer-tls}
spec:
  secretName: rafthttp-peer-tls
  issuerRef: {name: rafthttp-ca-1}
  usages: [digital signature, server auth, client auth]
  dnsNames: [rafthttp-0.rafthttp, rafthttp-1.rafthttp, rafthttp-2.rafthttp]
