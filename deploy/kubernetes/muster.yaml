# A cluster of three muster servers. How to set it up: docs/install/containers.md.
# The nodes reach each other, and devices reach them, under names of their own, such as
# muster-0.muster-nodes.
apiVersion: v1
kind: Service
metadata:
  name: muster-nodes
  labels: {app.kubernetes.io/name: muster}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: muster}
  ports:
    - {name: devices, port: 4808}
    - {name: devices-udp, port: 4808, protocol: UDP}
    - {name: nodes, port: 4809}
---
# The portal and the admin API, on any node. Prometheus has to scrape each pod instead.
apiVersion: v1
kind: Service
metadata:
  name: muster
  labels: {app.kubernetes.io/name: muster}
spec:
  selector: {app.kubernetes.io/name: muster}
  ports:
    - {name: admin, port: 48080}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: muster
  labels: {app.kubernetes.io/name: muster}
spec:
  replicas: 3
  serviceName: muster-nodes
  podManagementPolicy: Parallel # after an outage, no node waits for another to start
  selector:
    matchLabels: {app.kubernetes.io/name: muster}
  template:
    metadata:
      labels: {app.kubernetes.io/name: muster}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # One machine that fails takes one node.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: muster}
      initContainers:
        # A new node joins with its invitation, or begins the cluster if that is the word "first". One with data is left alone.
        - name: join
          image: &image muster:latest
          args:
            - cluster
            - join
            - --name=$(POD_NAME)
            - --address=$(POD_NAME).muster-nodes.$(POD_NAMESPACE).svc:4809
            - --invitation-file=/invitations/$(POD_NAME)
          env: &env
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            # A directory of the server's own: the volume belongs to root.
            - {name: MUSTER_DATA, value: /data/muster}
            - {name: MUSTER_LICENSE_FILE, value: /license-files/}
            - {name: MUSTER_VENDOR_KEY, value: /etc/muster/}
            # The host names of portal, API and metrics. The last entry adds those from muster-settings.
            # If there are none, Kubernetes leaves it as it is written, and it matches no host.
            - name: MUSTER_ADMIN_HOST
              value: "muster,\
                muster.$(POD_NAMESPACE),\
                muster.$(POD_NAMESPACE).svc,\
                muster.$(POD_NAMESPACE).svc.cluster.local,\
                $(POD_NAME).muster-nodes,\
                $(POD_NAME).muster-nodes.$(POD_NAMESPACE),\
                $(POD_NAME).muster-nodes.$(POD_NAMESPACE).svc,\
                $(POD_NAME).muster-nodes.$(POD_NAMESPACE).svc.cluster.local,\
                $(MUSTER_ADMIN_HOST)"
          securityContext: &rights
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: invitations, mountPath: /invitations, readOnly: true}
      containers:
        - name: muster
          image: *image
          env: *env
          envFrom: # further settings, such as MUSTER_TRUST and MUSTER_DEVICE_ADDRESS
            - configMapRef: {name: muster-settings, optional: true}
          securityContext: *rights
          ports:
            - {name: devices, containerPort: 4808}
            - {name: devices-udp, containerPort: 4808, protocol: UDP}
            - {name: nodes, containerPort: 4809}
            - {name: admin, containerPort: 48080}
          readinessProbe:
            httpGet: {path: "/readyz?follower=ok", port: admin, scheme: HTTPS}
            periodSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: admin, scheme: HTTPS}
            periodSeconds: 10
            failureThreshold: 6
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi} # the server keeps to it, and warns when it needs 80 %
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: licenses, mountPath: /license-files, readOnly: true}
            - {name: vendor-keys, mountPath: /etc/muster, readOnly: true}
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: licenses # license files, and files with activation links
          secret: {secretName: muster-licenses, optional: true}
        - name: vendor-keys # only for license files that don't contain their key
          configMap: {name: muster-vendor-keys, optional: true}
        - name: tls # one certificate for all pods
          secret: {secretName: muster-tls, optional: true}
        - name: invitations
          secret: {secretName: muster-invitations, optional: true}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOncePod]
        resources: {requests: {storage: 10Gi}}
---
# Machines are emptied one at a time: two of three nodes serve.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: muster
  labels: {app.kubernetes.io/name: muster}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: muster}
