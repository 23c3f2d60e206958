apiVersion: v1
kind: Service
metadata:
  name: orrery
spec:
  selector: { app.kubernetes.io/name: orrery } # any ready node answers any request
  ports:
    - { name: http, port: 80, targetPort: http } # so the URL is http://orrery
