{{- define "tidelog.selector" -}}
app.kubernetes.io/name: tidelog
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* What follows a pod's name in its host name. */}}
{{- define "tidelog.domain" -}}
{{ .Release.Name }}-nodes.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{/*
The preStop hook, which becomes one line. It waits for a stopped pod too, unless all pods are stopping.
Only the name server shows that: it responds, and the Service of the ready pods has no address.
It is asked twice, because getent reports a lost packet like a missing name. The final dots exclude the search domains.
The name server may stop first, so the hook ends after 30 s without it. can-stop needs it too, and so waits in short steps.
Only exit code 1 of can-stop means that waiting can help.
*/}}
{{- define "tidelog.preStop" -}}
{{- $domain := trimSuffix "." .Values.clusterDomain -}}
tidelog-ready || exit 0;
names_resolve() { getent hosts kubernetes.default.svc.{{ $domain }}. >/dev/null; };
no_pod_stays() { ! getent hosts {{ .Release.Name }}-ready.{{ .Release.Namespace }}.svc.{{ $domain }}. >/dev/null && names_resolve; };
left={{ int .Values.safeStopSeconds }};
end=$(($(date +%s) + left));
resolved=$(date +%s);
until tidelog cluster can-stop "${POD_NAME##*-}" --accept-downtime --no-wait-for-stopped --wait $((left < 10 ? left : 10)); do
  [ $? -eq 1 ] || exit 1;
  if names_resolve; then
    resolved=$(date +%s);
    if no_pod_stays && sleep 1 && no_pod_stays; then exit 1; fi;
  elif [ $(($(date +%s) - resolved)) -ge 30 ]; then
    exit 1;
  fi;
  sleep 3;
  left=$((end - $(date +%s)));
  [ $left -ge 0 ] || exit 1;
done
{{- end }}

{{- define "tidelog.check" -}}
{{- $count := int .Values.replicaCount }}
{{- if or (lt $count 1) (eq $count 2) }}
{{- fail (printf "replicaCount is %v, expected 1 or at least 3." .Values.replicaCount) }}
{{- end }}
{{- /* The settings files of the installed release. An earlier chart has them in a ConfigMap. */}}
{{- $installed := list }}
{{- range (lookup "v1" "Secret" .Release.Namespace (print .Release.Name "-settings")).data }}
{{- $installed = append $installed (b64dec .) }}
{{- else }}
{{- $installed = (lookup "v1" "ConfigMap" .Release.Namespace .Release.Name).data | default dict | values }}
{{- end }}
{{- with $before := len $installed }}
{{- if or (lt $count $before) (and (eq $before 1) (gt $count 1)) }}
{{- fail (printf "replicaCount cannot go from %d to %d. A cluster can only grow, and a single node stays one." $before $count) }}
{{- end }}
{{- end }}
{{- with .Values.external }}
{{- if and .addresses (ne (len .addresses) $count) }}
{{- fail (printf "external.addresses has %d entries, expected one for each of the %d pods." (len .addresses) $count) }}
{{- end }}
{{- if and .addresses (not (and $.Values.usersSecret $.Values.tlsSecret)) (not .allowInsecure) }}
{{- fail "external.addresses would admit anyone, or expose passwords. Set usersSecret and tlsSecret, or external.allowInsecure=true." }}
{{- end }}
{{- end }}
{{- if and (.Values.acls).enabled (not .Values.usersSecret) }}
{{- fail "acls.enabled needs usersSecret, because ACLs name users." }}
{{- end }}
{{- if and .Values.backup.restoreOnEmptyVolume (or (gt $count 1) (not .Values.backup.location)) }}
{{- fail "backup.restoreOnEmptyVolume needs backup.location and replicaCount=1. A pod of a cluster copies from the other pods." }}
{{- end }}
{{- if and (include "tidelog.isOpen" (include "tidelog.settings" .)) (not (or .Values.allowInsecure .Values.external.allowInsecure)) }}
{{- if gt $count 1 }}
{{- fail "The ports of the controllers and the brokers would admit any pod. Set usersSecret, or allowInsecure=true. A running cluster without logins needs allowInsecure=true." }}
{{- else if not (include "tidelog.isOpen" (join "\n" $installed)) }}
{{- fail "Any pod could read and change all records. Set usersSecret, or allowInsecure=true." }}
{{- end }}
{{- end }}
{{- end }}

{{/* Not empty if these settings let a pod connect without a login or a certificate. */}}
{{- define "tidelog.isOpen" -}}
{{- $open := regexMatch "(?m)^ssl\\.client\\.auth=required$" . | ternary "PLAINTEXT" "PLAINTEXT|SSL" }}
{{- regexFind (printf "(?im)^listener\\.security\\.protocol\\.map=.*\\b(CLIENT|NODE|CONTROLLER):(%s)" $open) . }}
{{- end }}

{{/* The settings that all pods share. */}}
{{- define "tidelog.settings" -}}
{{- $protocol := printf "%s%s" (ternary "SASL_" "" (not (empty .Values.usersSecret))) (ternary "SSL" "PLAINTEXT" (not (empty .Values.tlsSecret))) }}
{{- $own := dict "log.dirs" "/var/lib/kafka/data/log" "inter.broker.listener.name" "NODE" }}
{{- $_ := set $own "listener.security.protocol.map" (replace "?" $protocol "CLIENT:?,EXTERNAL:?,NODE:?,CONTROLLER:?") }}
{{- if gt (int .Values.replicaCount) 1 }}
{{- $voters := list }}
{{- range until 3 }}
{{- $voters = append $voters (printf "%d@%s-%d.%s:9093" . $.Release.Name . (include "tidelog.domain" $)) }}
{{- end }}
{{- $_ := set $own "controller.quorum.voters" (join "," $voters) }}
{{- $_ := set $own "controller.listener.names" "CONTROLLER" }}
{{- $_ := set $own "cluster.id" (printf "%s/%s" .Release.Namespace .Release.Name | sha256sum | trunc 21 | printf "%sA") }}
{{- $_ := set $own "default.replication.factor" 3 }}
{{- $_ := set $own "min.insync.replicas" 2 }}
{{- end }}
{{- if .Values.usersSecret }}
{{- range list "sasl.enabled.mechanisms" "sasl.mechanism.inter.broker.protocol" "sasl.mechanism.controller.protocol" }}
{{- $_ := set $own . "PLAIN" }}
{{- end }}
{{- end }}
{{- if (.Values.acls).enabled }}
{{- $_ := set $own "authorizer.class.name" "org.apache.kafka.metadata.authorizer.StandardAuthorizer" }}
{{- $_ := set $own "super.users" (prepend (.Values.acls.superUsers | default list) "User:tidelog-node" | join ";User:") }}
{{- end }}
{{- with .Values.topics }}{{ $_ := set $own "tidelog.create.topics" (printf "%s;" (join ";" .)) }}{{ end }}
{{- if .Values.metrics.enabled }}{{ $_ := set $own "tidelog.metrics.address" "0.0.0.0:9404" }}{{ end }}
{{- if .Values.registry.enabled }}{{ $_ := set $own "tidelog.registry.address" "0.0.0.0:8081" }}{{ $_ := set $own "tidelog.registry.listener.name" "CLIENT" }}{{ end }}
{{- with .Values.backup.location }}{{ $_ := set $own "tidelog.backup.location" . }}{{ end }}
{{- if .Values.backup.restoreOnEmptyVolume }}{{ $_ := set $own "tidelog.backup.on.empty.directory" "take-over" }}{{ end }}
{{- $given := dict }}
{{- include "tidelog.flatten" (dict "value" "settings" "from" .Values.settings "into" $given) }}
{{- range $name, $value := mergeOverwrite $own $given }}
{{ $name }}={{ toString $value | replace "\\" "\\\\" | replace "\n" "\\n" | replace "\r" "\\r" }}
{{- end }}
{{- end }}
