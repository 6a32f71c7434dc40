{{- if eq .Values.kind "deployment" -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "dynflare.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  strategy:
    {{- if gt (int .Values.replicas) 1 }}
    type: RollingUpdate
    # Helm 4 only removes fields that it has set, and the server's defaults would prevent a return to Recreate.
    rollingUpdate:
      maxSurge: 1
      maxUnavailable: 0
    {{- else }}
    type: Recreate
    {{- end }}
  selector:
    matchLabels:
      {{- include "dynflare.labels" . | nindent 6 }}
  template:
    {{- include "dynflare.pod" (dict "root" . "words" "run") | nindent 4 }}
{{- else if eq .Values.kind "cronjob" -}}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "dynflare.labels" . | nindent 4 }}
spec:
  schedule: {{ .Values.schedule | quote }}
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 60
  successfulJobsHistoryLimit: 1
  failedJobsHistoryLimit: 3
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 240
      template:
        {{- include "dynflare.pod" (dict "root" . "words" "update") | nindent 8 }}
{{- else -}}
{{- fail (printf "kind: expected deployment or cronjob, not %s" .Values.kind) -}}
{{- end }}
