http:
  routers:
    plain: {entryPoints: [plain], rule: "PathPrefix(`/raft`)", service: member}
    secure: {entryPoints: [secure], rule: "PathPrefix(`/raft`)", service: member, tls: {}}
  services:
    member: {loadBalancer: {servers: [{url: "http://127.0.0.1:12380"}]}}
tls:
  stores: {default: {defaultCertificate: {certFile: tls.pem, keyFile: tls.pem.key}}}
