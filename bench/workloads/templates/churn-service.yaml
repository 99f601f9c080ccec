apiVersion: v1
kind: Service
metadata:
  generateName: churn-
spec:
  selector: {app: churn}
  ports:
  - port: 80
