# Each pair of pods is an application. The memory request differs for every index.
apiVersion: v1
kind: Pod
metadata:
  generateName: different-
  labels:
    app: pair-{{ DivideInt .Index 2 }}
spec:
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
      - weight: 100
        podAffinityTerm:
          topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app: pair-{{ DivideInt .Index 2 }}
  containers:
  - name: main
    image: registry.example/pause:1.0
    resources:
      requests:
        cpu: {{ AddInt 50 (Mod (MultiplyInt .Index 37) 950) }}m
        memory: {{ AddInt 65536 (MultiplyInt .Index 64) }}Ki
