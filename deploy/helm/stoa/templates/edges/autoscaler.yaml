{{- if and (.Values.edges).enabled ((.Values.edges).autoscaling).maxReplicas }}
{{- $edges := .Values.edges }}
{{- if lt (int $edges.autoscaling.maxReplicas) (int $edges.replicas) }}
{{- fail "edges.autoscaling.maxReplicas is less than edges.replicas" }}
{{- end }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  {{- include "stoa.edge.metadata" . | nindent 2 }}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: {{ include "stoa.edge.fullname" . }}}
  minReplicas: {{ $edges.replicas }}
  maxReplicas: {{ $edges.autoscaling.maxReplicas }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: {{ $edges.autoscaling.cpuPercent }}}
  behavior:
    # The viewers of an edge that stops must connect again, so edges go one at a time.
    scaleDown:
      policies: [{type: Pods, value: 1, periodSeconds: 120}]
{{- end }}
