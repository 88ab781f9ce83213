# docs/kubernetes.md describes the values.
image: barnabas:0.4.0
replicas: 3
# The first pods are also controllers. This number cannot change after the installation.
controllers: 3
# Defaults to an ID that is derived from the namespace and the release name. It cannot change either.
clusterId: ""
clusterDomain: cluster.local
storage: { size: 20Gi, className: "" }
resources: { requests: { cpu: 250m, memory: 256Mi } }
# Broker settings, such as num.partitions: 3.
settings: {}
# A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it.
tls: { secretName: "" }
# A secret with jaas.conf, whose KafkaServer entry has the nodes' own login and the users of the PLAIN mechanism.
sasl: { secretName: "" }
# With SASL, only the release's namespace and these can read the metrics, which need no login. List the namespace of Prometheus.
metricsNamespaces: []
external:
  # The HOST:PORT that each pod advertises to clients outside Kubernetes. Each pod gets a Service with that port.
  addresses: []
  type: NodePort
  annotations: {}
  allowUnauthenticated: false
