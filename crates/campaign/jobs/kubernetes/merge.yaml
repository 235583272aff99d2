apiVersion: batch/v1
kind: Job
metadata:
  name: sim-merge
spec:
  # A failed merge means a failed campaign.
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: sim
          image: "@IMAGE@"
          imagePullPolicy: Always
          command: [sh, -c, '@BUNDLE@/merge "$NIGHT" --jobs 1']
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
