global: {checkNewVersion: false, sendAnonymousUsage: false}
providers: {file: {filename: routes.yml}}
entryPoints:
  plain:
    address: "10.0.0.1:2380"
    transport: {respondingTimeouts: {readTimeout: 0}}
  secure:
    address: "10.0.0.1:2443"
    transport: {respondingTimeouts: {readTimeout: 0}}
