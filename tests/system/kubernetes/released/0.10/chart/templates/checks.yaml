{{- /* Refuses values with which the pod cannot work, or that would have no effect. */ -}}
{{- $replicas := int .Values.replicas -}}
{{- /* The configuration without its comments. */ -}}
{{- $config := regexReplaceAll "(?m)^\\s*#.*$" .Values.config "" -}}

{{- if not (trim $config) -}}
  {{- fail "config: it is empty" -}}
{{- end -}}
{{- /* Helm would write a number as 1.2345678e+07. */ -}}
{{- if kindIs "float64" .Values.image.tag -}}
  {{- fail "image.tag: write it in quotes" -}}
{{- end -}}
{{- range $key, $value := .Values.secrets -}}
  {{- if kindIs "float64" $value -}}
    {{- fail (printf "secrets.%s: write it in quotes" $key) -}}
  {{- end -}}
{{- end -}}
{{- if and .Values.existingSecret .Values.secrets -}}
  {{- fail "set either existingSecret or secrets, not both" -}}
{{- end -}}
{{- range regexFindAll "/run/secrets/dynflare/[-._a-zA-Z0-9]+" $config -1 -}}
  {{- if not (or $.Values.existingSecret (get $.Values.secrets (base .))) -}}
    {{- fail (printf "config refers to %s: set secrets.%s, or existingSecret" . (base .)) -}}
  {{- end -}}
{{- end -}}

{{- if and (gt $replicas 1) (eq .Values.kind "cronjob") -}}
  {{- fail "replicas: a cron job only has one" -}}
{{- end -}}
{{- if and (gt $replicas 1) .Values.existingClaim -}}
  {{- fail "existingClaim: several replicas cannot share a volume, and keep their state in the lease" -}}
{{- end -}}

{{- $asksCluster := regexMatch "kubernetes\"?\\s*=\\s*(true|\")" $config -}}
{{- if and .Values.discovery (not $asksCluster) -}}
  {{- fail "discovery: config needs the table [discovery] with `kubernetes = true`" -}}
{{- end -}}
{{- if and (regexMatch "kubernetes\"?\\s*=\\s*true" $config) (not .Values.discovery) -}}
  {{- fail "config has `kubernetes = true`: set discovery=true, which allows the pod to read the cluster" -}}
{{- end -}}
