{{/*
Adds the entries of .from to .into as text. `--set a.b=1` creates nested maps, so their names are joined with dots again.
A null counts as not given. .value is the name of the chart's value, for errors.
*/}}
{{- define "tidelog.flatten" -}}
{{- range $key, $entry := .from }}
{{- $name := print ($.prefix | default "") $key }}
{{- if kindIs "map" $entry }}
{{- include "tidelog.flatten" (dict "value" $.value "from" $entry "into" $.into "prefix" (print $name ".")) }}
{{- else if not (kindIs "invalid" $entry) }}
{{- $items := list }}
{{- range kindIs "slice" $entry | ternary $entry (list $entry) }}
{{- if has (kindOf .) (list "map" "slice" "invalid") }}
{{- fail (printf "%s has a list for %s with an item that is not text, a number or a boolean." $.value $name) }}
{{- end }}
{{- $items = append $items (include "tidelog.text" .) }}
{{- end }}
{{- $separator := has $name (list "super.users" "tidelog.create.topics") | ternary ";" "," }}
{{- $text := join $separator $items }}
{{- if and (hasKey $.into $name) (ne (get $.into $name) $text) }}
{{- fail (printf "%s has two values for %s, with dots in the name and as nested maps. Remove one. To override a name with dots, use --set '%s.%s=VALUE'." $.value $name $.value (replace "." "\\." $name)) }}
{{- end }}
{{- $_ := set $.into $name $text }}
{{- end }}
{{- end }}
{{- end }}

{{/* Helm reads a file's numbers as floats. It would print 1e+10, and it rounds Java's largest long up by one. */}}
{{- define "tidelog.text" -}}
{{- if and (kindIs "float64" .) (eq (floor .) .) }}
{{- eq . 9223372036854775808.0 | ternary "9223372036854775807" (printf "%.0f" .) }}
{{- else }}
{{- . }}
{{- end }}
{{- end }}

{{/* One line for each valid value without effect. */}}
{{- define "tidelog.warnings" -}}
{{- if and (.Values.acls).superUsers (not .Values.acls.enabled) }}
WARNING: acls.superUsers has no effect without acls.enabled.
{{- end }}
{{- with .Values.external }}
{{- if and (not .addresses) (or .annotations .allowInsecure (ne (.type | default "LoadBalancer") "LoadBalancer")) }}
WARNING: The values of external have no effect without external.addresses.
{{- end }}
{{- end }}
{{- end }}
