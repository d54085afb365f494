{{- include "tidelog.check" . -}}
# A settings file for each pod. Any setting of a plugin may be a password, so all are in a Secret.
{{- /* `helm template` does not print NOTES.txt. */}}
{{- include "tidelog.warnings" . | replace "\n" "\n# " }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}-settings
  labels: {{- include "tidelog.selector" . | nindent 4 }}
stringData:
  {{- $isCluster := gt (int .Values.replicaCount) 1 }}
  {{- range $id := until (int .Values.replicaCount) }}
  {{- $host := printf "%s-%d.%s" $.Release.Name $id (include "tidelog.domain" $) }}
  {{- $isController := and $isCluster (lt $id 3) }}
  {{ $.Release.Name }}-{{ $id }}: |
    node.id={{ $id }}
    {{- if $isCluster }}
    process.roles=broker{{ if $isController }},controller{{ end }}
    {{- end }}
    listeners=CLIENT://:9092,NODE://:9094{{ if $isController }},CONTROLLER://:9093{{ end }}{{ if $.Values.external.addresses }},EXTERNAL://:9095{{ end }}
    advertised.listeners=CLIENT://{{ $host }}:9092,NODE://{{ $host }}:9094{{ if $isController }},CONTROLLER://{{ $host }}:9093{{ end }}{{ with $.Values.external.addresses }},EXTERNAL://{{ index . $id }}{{ end }}
    {{- include "tidelog.settings" $ | trim | nindent 4 }}
  {{- end }}
