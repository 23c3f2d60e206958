# Redis, three nodes and Jaeger, to try a cluster on one computer (docs/containers.md).
# Checked with `docker-compose config`; it has not been run on a Docker engine.
#
# The API has no keys here, so publish its ports only on 127.0.0.1.
name: orrery

x-orrery: &orrery
  image: orrery
  pull_policy: never # you build it; an image of this name in a registry is not ours
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]

x-node: &node
  <<: *orrery
  environment:
    # Set another in each environment: the store then refuses the nodes of the others.
    ORRERY_CLUSTER_NAME: ${ORRERY_CLUSTER_NAME:-}
    OTEL_EXPORTER_OTLP_ENDPOINT: http://jaeger:4318
  volumes:
    - ./cluster.json:/app/cluster.json:ro
    - key:/app/data:ro
  depends_on:
    keygen: { condition: service_completed_successfully }
    redis: { condition: service_started }
  restart: unless-stopped
  stop_grace_period: 35s

services:
  # Creates the cluster key at the first start.
  keygen:
    <<: *orrery
    entrypoint: [sh, -c, "test -f data/cluster.key || orrery keygen data/cluster.key"]
    volumes: ["key:/app/data"]
  node1: { <<: *node, hostname: node1, ports: ["127.0.0.1:8080:8080"] }
  node2: { <<: *node, hostname: node2, ports: ["127.0.0.1:8081:8080"] }
  node3: { <<: *node, hostname: node3, ports: ["127.0.0.1:8082:8080"] }
  redis:
    image: docker.io/library/redis:8.10
    # Without the append-only file, Redis would lose jobs, and the nodes would refuse it.
    command: [redis-server, --appendonly, "yes"]
    volumes: ["redis:/data"]
    restart: unless-stopped
  jaeger:
    image: cr.jaegertracing.io/jaegertracing/jaeger:2.20.0
    ports: ["127.0.0.1:16686:16686"]

volumes:
  key:
  redis:
