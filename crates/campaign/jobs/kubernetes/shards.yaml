apiVersion: batch/v1
kind: Job
metadata:
  name: sim-shards
spec:
  completionMode: Indexed
  completions: @SHARDS@
  parallelism: @SHARDS@
  # This needs Kubernetes 1.29. One lost shard must not end the others.
  backoffLimitPerIndex: 3
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: sim
          image: "@IMAGE@"
          imagePullPolicy: Always
          command: [sh, -c, '@BUNDLE@/shard "$NIGHT" "$((JOB_COMPLETION_INDEX + 1))" --jobs 1']
          env:
            - name: NIGHT
              value: "0"
          resources:
            requests:
              cpu: "1"
              memory: 512Mi
          volumeMounts:
            - name: nights
              mountPath: /srv/@BUNDLE@/nights
      volumes:
        - name: nights
          persistentVolumeClaim:
            claimName: sim-nights
