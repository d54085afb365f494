{{- $isCluster := gt (int .Values.replicaCount) 1 }}
{{- $annotations := dict }}
{{- include "tidelog.flatten" (dict "value" "podAnnotations" "from" .Values.podAnnotations "into" $annotations) }}
{{- $nodeSelector := dict }}
{{- include "tidelog.flatten" (dict "value" "nodeSelector" "from" .Values.nodeSelector "into" $nodeSelector) -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "tidelog.selector" . | nindent 4 }}
spec:
  replicas: {{ int .Values.replicaCount }}
  serviceName: {{ .Release.Name }}-nodes
  # No controller is ready before a majority runs. Updates still replace one pod at a time,
  # but they do not wait for a pod with a lower number that is down. The preStop hook does that.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "tidelog.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "tidelog.selector" . | nindent 8 }}
      annotations:
        {{- range $name, $value := $annotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
        checksum/settings: {{ list (include "tidelog.settings" .) .Values.external.addresses | toJson | sha256sum }}
        {{- if .Values.metrics.enabled }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9404"
        {{- end }}
    spec:
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ quote . }}
      {{- end }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson $nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      terminationGracePeriodSeconds: {{ add .Values.safeStopSeconds 120 }}
      securityContext:
        runAsNonRoot: true
        {{- $user := dig "userId" 1000 .Values.AsMap }}
        {{- if gt (int $user) 0 }}
        runAsUser: {{ int $user }}
        fsGroup: {{ int $user }}
        {{- else if ne (toString $user) "auto" }}
        {{- fail (printf "userId is %v, expected a number above 0, or auto." $user) }}
        {{- end }}
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      topologySpreadConstraints:
        {{- range $key, $otherwise := dict "kubernetes.io/hostname" .Values.spread "topology.kubernetes.io/zone" "ScheduleAnyway" }}
        - topologyKey: {{ $key }}
          maxSkew: 1
          nodeTaintsPolicy: Honor
          whenUnsatisfiable: {{ $otherwise }}
          labelSelector:
            matchLabels: {{- include "tidelog.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: tidelog
          image: {{ required "Set image to where you have pushed Tidelog's image." .Values.image | quote }}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          ports:
            - {name: client, containerPort: 9092}
            {{- if .Values.registry.enabled }}
            - {name: registry, containerPort: 8081}
            {{- end }}
            {{- if .Values.metrics.enabled }}
            - {name: metrics, containerPort: 9404}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - {name: TIDELOG_BOOTSTRAP_SERVER, value: "$(POD_NAME).{{ include "tidelog.domain" . }}:{{ if (.Values.acls).enabled }}9094{{ else }}9092{{ end }}"}
            {{- if (.Values.acls).enabled }}
            # Commands in the pod, and its preStop hook, then log in as the node.
            - {name: KAFKA_CLIENT_LISTENER_NAME, value: NODE}
            {{- end }}
            - {name: TIDELOG_COMMAND_CONFIG, value: /dev/shm/tidelog-client.properties}
            {{- if .Values.tlsSecret }}
            - {name: KAFKA_TLS_TYPE, value: PEM}
            {{- end }}
            {{- with .Values.usersSecret }}
            - {name: KAFKA_INTER_BROKER_USER, value: tidelog-node}
            - {name: KAFKA_CONTROLLER_USER, value: tidelog-node}
            {{- range $name, $key := dict "CLIENT_USERS" "client-users" "CLIENT_PASSWORDS" "client-passwords" "INTER_BROKER_PASSWORD" "node-password" "CONTROLLER_PASSWORD" "node-password" }}
            - name: KAFKA_{{ $name }}
              valueFrom: {secretKeyRef: {name: {{ quote $.Values.usersSecret }}, key: {{ $key }}}}
            {{- end }}
            {{- end }}
            {{- range .Values.extraEnv }}
            - {{ toJson . }}
            {{- end }}
          {{- with .Values.backup.secret }}
          envFrom:
            - secretRef: {name: {{ quote . }}}
          {{- end }}
          # No liveness probe: a node ends itself when it fails, and recovery or a restore may take long.
          readinessProbe:
            exec: {command: [tidelog-ready]}
            periodSeconds: 2
            timeoutSeconds: 5
          {{- if $isCluster }}
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - {{ regexReplaceAll "\\s+" (include "tidelog.preStop" .) " " | squote }}
          {{- end }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/kafka/data}
            - {name: tmp, mountPath: /tmp}
            - {name: settings, mountPath: /mnt/shared/config/server.properties, subPathExpr: $(POD_NAME)}
            {{- if .Values.tlsSecret }}
            - {name: tls, mountPath: /opt/bitnami/kafka/config/certs, readOnly: true}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        - {name: settings, secret: {secretName: {{ .Release.Name }}-settings, defaultMode: 0440}}
        {{- with .Values.tlsSecret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
            defaultMode: 0440
            items:
              - {key: tls.crt, path: kafka.keystore.pem}
              - {key: tls.key, path: kafka.keystore.key}
              - {key: ca.crt, path: kafka.truststore.pem}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests: {storage: {{ quote .Values.storage.size }}}
