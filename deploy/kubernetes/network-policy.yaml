# For a namespace that denies traffic by default: allows QUIC and TCP between the hosts.
# Each host chooses its port. Other policies must allow HTTP, DNS and PostgreSQL.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: shop-hosts
spec:
  podSelector:
    matchLabels: {app: shop}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: shop}
      ports: [{protocol: UDP}, {protocol: TCP}]
  egress:
    - to:
        - podSelector:
            matchLabels: {app: shop}
      ports: [{protocol: UDP}, {protocol: TCP}]
