# Without a controller manager, a namespace has no default ServiceAccount.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: burner
