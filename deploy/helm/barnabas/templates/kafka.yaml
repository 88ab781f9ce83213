{{- $name := .Release.Name }}
{{- $replicas := int .Values.replicas }}
{{- $controllers := int .Values.controllers }}
{{- $external := .Values.external }}
{{- $protocol := printf "%s%s" (empty .Values.sasl.secretName | ternary "" "SASL_") (empty .Values.tls.secretName | ternary "PLAINTEXT" "SSL") }}

{{- if or (lt $controllers 1) (lt $replicas $controllers) }}
{{- fail "controllers must be between 1 and replicas." }}
{{- end }}
{{- if and $external.addresses (ne (len $external.addresses) $replicas) }}
{{- fail "external.addresses needs one HOST:PORT for each replica." }}
{{- end }}
{{- $ports := list }}
{{- range $external.addresses }}
{{- $ports = append $ports (regexFind "[0-9]+$" .) }}
{{- if not (regexMatch "^[][A-Za-z0-9.:_-]+:[0-9]+$" .) }}{{ fail (printf "%s in external.addresses is not HOST:PORT." .) }}{{ end }}
{{- end }}
{{- if and (eq $external.type "NodePort") (ne (len $ports) (len (uniq $ports))) }}
{{- fail "With NodePort, each of external.addresses needs its own port." }}
{{- end }}
{{- if and $external.addresses (not .Values.sasl.secretName) (not $external.allowUnauthenticated) }}
{{- fail "External access needs sasl.secretName, or external.allowUnauthenticated=true." }}
{{- end }}

{{- $settings := dict "barnabas.metrics.listener" "0.0.0.0:9404" }}
{{- if or $external.addresses (ne $protocol "PLAINTEXT") }}
{{- $_ := set $settings "inter.broker.listener.name" $protocol }}
{{- $_ = set $settings "listener.security.protocol.map" (printf "%[1]s:%[1]s,CONTROLLER:%[1]s,EXTERNAL:%[1]s" $protocol) }}
{{- end }}
{{- if .Values.tls.secretName }}
{{- $settings = merge $settings (dict "ssl.keystore.type" "PEM" "ssl.truststore.type" "PEM") }}
{{- end }}
{{- if .Values.sasl.secretName }}
{{- $settings = merge $settings (dict "sasl.enabled.mechanisms" "PLAIN" "sasl.mechanism.inter.broker.protocol" "PLAIN"
  "sasl.mechanism.controller.protocol" "PLAIN") }}
{{- end }}
{{- range $key, $value := .Values.settings }}
{{- if kindIs "map" $value }}{{ fail (printf "settings.%s is nested. Write each name in full; with --set, escape its dots." $key) }}{{ end }}
{{- if has $key (list "listeners" "advertised.listeners" "node.id" "process.roles" "controller.quorum.voters" "log.dirs" "log.dir" "metadata.log.dir"
  "barnabas.metrics.listener") }}
{{- fail (printf "The chart sets %s. Remove it from settings." $key) }}
{{- end }}
{{- $_ := set $settings $key $value }}
{{- end }}
# The nodes discover each other through the DNS names of a headless service.
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}, labels: { app: {{ $name }} } }
spec:
  clusterIP: None
  # Controllers have to reach each other before any node is ready.
  publishNotReadyAddresses: true
  selector: { app: {{ $name }} }
  ports: [{ name: clients, port: 9092 }, { name: controllers, port: 9093 }, { name: metrics, port: 9404 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: { name: {{ $name }} }
spec:
  maxUnavailable: 1
  selector: { matchLabels: { app: {{ $name }} } }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: {{ $name }} }
spec:
  podSelector: { matchLabels: { app: {{ $name }} } }
  policyTypes: [Ingress]
  # The web console listens on loopback only. Use kubectl port-forward.
  ingress:
    # Replication and the controller quorum.
    - from: [{ podSelector: { matchLabels: { app: {{ $name }} } } }]
      ports: [{ port: 9092 }, { port: 9093 }]
    {{- if .Values.sasl.secretName }}
    # Clients, in any namespace.
    - from: [{ namespaceSelector: {} }]
      ports: [{ port: 9092 }]
    # Prometheus. The metrics need no login, and contain topic names and group IDs.
    - from:
        {{- range prepend (.Values.metricsNamespaces | default list) .Release.Namespace }}
        - namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: {{ quote . }} } }
        {{- end }}
      ports: [{ port: 9404 }]
    {{- else }}
    # Clients and Prometheus, in any namespace.
    - from: [{ namespaceSelector: {} }]
      ports: [{ port: 9092 }, { port: 9404 }]
    {{- end }}
    {{- if $external.addresses }}
    # Clients outside Kubernetes.
    - ports: [{ port: 9094 }]
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: { name: {{ $name }} }
spec:
  serviceName: {{ $name }}
  replicas: {{ $replicas }}
  # No pod is ready without a quorum, so OrderedReady would never start the second one.
  podManagementPolicy: Parallel
  updateStrategy: { type: RollingUpdate }
  selector: { matchLabels: { app: {{ $name }} } }
  template:
    metadata:
      labels: { app: {{ $name }} }
      annotations: { prometheus.io/scrape: "true", prometheus.io/port: "9404" }
    spec:
      terminationGracePeriodSeconds: 300
      # Meets the restricted Pod Security Standard, together with the container's securityContext.
      securityContext:
        { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, fsGroupChangePolicy: OnRootMismatch, runAsNonRoot: true, seccompProfile: { type: RuntimeDefault } }
      # A service such as kafka-ui would otherwise add KAFKA_ variables.
      enableServiceLinks: false
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - { weight: 100, podAffinityTerm: { topologyKey: kubernetes.io/hostname, labelSelector: { matchLabels: { app: {{ $name }} } } } }
      containers:
        - name: kafka
          image: {{ .Values.image }}
          securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: [ALL] } }
          command: ["/bin/sh", "-c"]
          # Pod 0 is node 1, and so on.
          args:
            - export KAFKA_NODE_ID=$((${HOSTNAME##*-} + 1));
              {{- if $external.addresses }}
              set -- {{ range $external.addresses }}{{ squote . }} {{ end }}; shift ${HOSTNAME##*-};
              export KAFKA_ADVERTISED_LISTENERS="EXTERNAL://$1,$KAFKA_ADVERTISED_LISTENERS";
              {{- end }}
              {{- /* Not only if there are such pods now, so that scaling does not restart the others. */}}
              [ $KAFKA_NODE_ID -le {{ $controllers }} ] || export KAFKA_PROCESS_ROLES=broker
              KAFKA_LISTENERS="${KAFKA_LISTENERS%,CONTROLLER*}" KAFKA_ADVERTISED_LISTENERS="${KAFKA_ADVERTISED_LISTENERS%,CONTROLLER*}";
              exec barnabas start --in-container --data /var/lib/barnabas --console-listener http://127.0.0.1:8080
          env:
            - { name: CLUSTER_ID, value: {{ .Values.clusterId | default (printf "%s/%s" .Release.Namespace $name | sha256sum | trunc 16 | b64enc | trunc 22) | quote }} }
            - { name: POD_NAME, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            - { name: POD_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
            - { name: DOMAIN, value: "{{ $name }}.$(POD_NAMESPACE).svc.{{ .Values.clusterDomain }}" }
            - { name: KAFKA_LISTENERS, value: "{{ $protocol }}://:9092,{{ if $external.addresses }}EXTERNAL://:9094,{{ end }}CONTROLLER://:9093" }
            - { name: KAFKA_ADVERTISED_LISTENERS, value: "{{ $protocol }}://$(POD_NAME).$(DOMAIN):9092,CONTROLLER://$(POD_NAME).$(DOMAIN):9093" }
            - { name: KAFKA_CONTROLLER_QUORUM_VOTERS, value: "{{ range $pod := until $controllers }}{{ if $pod }},{{ end }}{{ add1 $pod }}@{{ $name }}-{{ $pod }}.$(DOMAIN):9093{{ end }}" }
            {{- range $key, $value := $settings }}
            {{- $list := join (eq $key "super.users" | ternary ";" ",") $value }}
            {{- $text := kindIs "float64" $value | ternary (toJson $value) $list }}
            - { name: KAFKA_{{ $key | replace "_" "__" | replace "-" "___" | replace "." "_" | upper }}, value: {{ replace "$" "$$" $text | quote }} }
            {{- end }}
            {{- with .Values.tls.secretName }}
            - { name: KAFKA_SSL_KEYSTORE_KEY, valueFrom: { secretKeyRef: { name: {{ . }}, key: tls.key } } }
            - { name: KAFKA_SSL_KEYSTORE_CERTIFICATE_CHAIN, valueFrom: { secretKeyRef: { name: {{ . }}, key: tls.crt } } }
            - { name: KAFKA_SSL_TRUSTSTORE_CERTIFICATES, valueFrom: { secretKeyRef: { name: {{ . }}, key: ca.crt } } }
            {{- end }}
            {{- if .Values.sasl.secretName }}
            - { name: KAFKA_OPTS, value: -Djava.security.auth.login.config=/etc/barnabas-sasl/jaas.conf }
            {{- end }}
          ports:
            - { name: clients, containerPort: 9092 }
            - { name: controllers, containerPort: 9093 }
            - { name: metrics, containerPort: 9404 }
            - { name: console, containerPort: 8080 }
          # A node is live as soon as its process runs, also while it waits for a quorum or recovers its logs.
          startupProbe: { httpGet: { path: /health/live, port: 9404 }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 150 }
          livenessProbe: { httpGet: { path: /health/live, port: 9404 }, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }
          # Ready means serving, in contact with the quorum and in the ISR, so a rolling update waits for each node to catch up.
          # A pod starts unready. Once it is ready, only 30 seconds of failures make it unready, so a brief ISR shrink does not.
          readinessProbe: { httpGet: { path: /health/ready, port: 9404 }, periodSeconds: 2, timeoutSeconds: 5, failureThreshold: 15 }
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /var/lib/barnabas }
            {{- with .Values.sasl.secretName }}
            - { name: sasl, mountPath: /etc/barnabas-sasl, readOnly: true }
      volumes: [{ name: sasl, secret: { secretName: {{ . }}, defaultMode: 288 } }]
            {{- end }}
  volumeClaimTemplates:
    {{- /* Kubernetes rejects any change of this template, and so of the number of controllers. */}}
    - metadata: { name: data{{ if ne $controllers 3 }}, annotations: { barnabas/controllers: "{{ $controllers }}" }{{ end }} }
      spec:
        accessModes: [ReadWriteOnce]
        resources: { requests: { storage: {{ .Values.storage.size }} } }
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
{{- range $pod, $address := $external.addresses }}
{{- $port := regexFind "[0-9]+$" $address }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}-{{ $pod }}-external, annotations: {{ toJson $external.annotations }} }
spec:
  type: {{ $external.type }}
  # A pod that is catching up can still lead partitions.
  publishNotReadyAddresses: true
  selector: { statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $pod }} }
  ports: [{ name: clients, port: {{ $port }}, targetPort: 9094{{ if eq $external.type "NodePort" }}, nodePort: {{ $port }}{{ end }} }]
{{- end }}
