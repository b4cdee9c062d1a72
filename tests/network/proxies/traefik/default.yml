global: {checkNewVersion: false, sendAnonymousUsage: false}
providers: {file: {filename: routes.yml}}
entryPoints:
  plain:
    address: "10.0.0.1:2380"
  secure:
    address: "10.0.0.1:2443"
