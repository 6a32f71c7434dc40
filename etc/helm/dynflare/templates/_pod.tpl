{{- define "dynflare.labels" -}}
app.kubernetes.io/name: dynflare
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "dynflare.secret" -}}
{{ .Values.existingSecret | default .Release.Name }}
{{- end }}

{{- /* Not empty if the daemon needs a lease: for several replicas, or to remember the records of services when its pod is
replaced. */ -}}
{{- define "dynflare.lease" -}}
{{ if and (eq .Values.kind "deployment") (or .Values.discovery (gt (int .Values.replicas) 1)) }}{{ .Release.Name }}{{ end }}
{{- end }}

{{- /* Not empty if the pods need access to the API of the cluster. */ -}}
{{- define "dynflare.access" -}}
{{ if or .Values.discovery (include "dynflare.lease" .) }}true{{ end }}
{{- end }}

{{- /* The pod of both kinds; `words` is what the program is told. */ -}}
{{- define "dynflare.pod" -}}
{{- $ := .root -}}
metadata:
  labels:
    {{- include "dynflare.labels" $ | nindent 4 }}
  annotations:
    checksum/config: {{ $.Values.config | sha256sum }}
    checksum/secrets: {{ $.Values.secrets | toJson | sha256sum }}
spec:
  {{- if include "dynflare.access" $ }}
  serviceAccountName: {{ $.Release.Name }}
  automountServiceAccountToken: true
  {{- else }}
  # Without this line, the API server would keep the account of an earlier revision, which the upgrade deletes.
  serviceAccountName: default
  automountServiceAccountToken: false
  {{- end }}
  {{- if gt (int $.Values.replicas) 1 }}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          {{- include "dynflare.labels" $ | nindent 10 }}
  {{- end }}
  {{- with $.Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  enableServiceLinks: false
  {{- if $.Values.hostNetwork }}
  hostNetwork: true
  dnsPolicy: ClusterFirstWithHostNet
  {{- end }}
  {{- with $.Values.dnsConfig }}
  dnsConfig:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- if eq .words "update" }}
  restartPolicy: Never
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: dynflare
      image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
      imagePullPolicy: {{ $.Values.image.pullPolicy }}
      args: [{{ .words }}]
      {{- with include "dynflare.lease" $ }}
      env:
        - name: DYNFLARE_LEASE
          value: {{ . }}
      {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities:
          drop: [ALL]
      resources:
        {{- toYaml $.Values.resources | nindent 8 }}
      {{- if eq .words "run" }}
      livenessProbe:
        exec:
          command: ["/usr/bin/dynflare", "status", "--alive"]
        periodSeconds: 60
        timeoutSeconds: 10
        failureThreshold: 5
      readinessProbe:
        exec:
          command: ["/usr/bin/dynflare", "status", "--check"]
        # The command succeeds until the first update check has ended, so the probe waits for that check.
        initialDelaySeconds: 10
        periodSeconds: 15
        timeoutSeconds: 10
      {{- end }}
      volumeMounts:
        - name: config
          mountPath: /etc/dynflare
          readOnly: true
        {{- if or $.Values.existingSecret $.Values.secrets }}
        - name: secret
          mountPath: /run/secrets/dynflare
          readOnly: true
        {{- end }}
        - name: state
          mountPath: /var/lib/dynflare
          {{- if and (eq $.Values.kind "cronjob") (not $.Values.existingClaim) }}
          # Without a state file, Dynflare asks DNS before it sends an update again.
          readOnly: true
          {{- end }}
  volumes:
    - name: config
      configMap:
        name: {{ $.Release.Name }}
    {{- if or $.Values.existingSecret $.Values.secrets }}
    - name: secret
      secret:
        secretName: {{ include "dynflare.secret" $ }}
        defaultMode: 0440
    {{- end }}
    - name: state
      {{- if $.Values.existingClaim }}
      persistentVolumeClaim:
        claimName: {{ $.Values.existingClaim }}
      {{- else }}
      emptyDir: {}
      {{- end }}
  {{- with $.Values.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $.Values.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with $.Values.affinity }}
  affinity:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
