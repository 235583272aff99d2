# The results of all nights. All pods write to this volume, so its storage class must support ReadWriteMany.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: sim-nights
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 10Gi
