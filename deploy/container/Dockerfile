# Orrery's image, for one node and for clusters (docs/containers.md). In a clone:
#   npm pack --pack-destination deploy/container
#   docker build -t orrery deploy/container

# Not Alpine: npm has no Deno for it.
ARG BASE=docker.io/library/debian:trixie-slim
# Only installs the package: the image has neither Node.js nor npm.
ARG BUILDER=docker.io/library/node:26-trixie-slim

FROM ${BUILDER} AS install
RUN apt-get update -qq && apt-get install -y -qq --no-install-recommends tini
WORKDIR /opt/orrery
COPY orrery-*.tgz /tmp/
RUN set -- /tmp/orrery-*.tgz \
  && { [ $# = 1 ] || { echo "Keep only one of these packages beside the Dockerfile: $*"; exit 1; }; } \
  && npm install --ignore-scripts --no-audit --no-fund --no-save "$1"
# Leaves one Deno, the newest libzmq for this machine, TypeScript without its command line, and no types, sources,
# source maps, manual, or READMEs and changelogs of dependencies.
RUN cd node_modules \
  && cp "$(node -p 'require("deno/install_api.cjs").runInstall()')" /usr/bin/deno \
  && rm -rf deno @deno .bin cmake-ts node-addon-api \
  && find zeromq/build -name '*.node' ! -path "*/linux/$(node -p process.arch)/node/glibc-*" -delete \
  && find zeromq/build -name '*.node' | sort -V | head -n -1 | xargs -r rm \
  && rm -rf typescript/lib/_ts*.js typescript/lib/*/ \
  && find . -type f \( -name '*.map' -o -name '*.ts' -o -name '*.[cm]ts' \) -delete \
  && find orrery/docs orrery/design orrery/spec -type f \( -name '*.md' -o -name '*.png' \) -delete \
  && rm -rf zeromq/src \
  && find . -type f ! -path './orrery/*' \( -iname 'readme.md' -o -iname 'changelog.md' \) -delete

FROM ${BASE}
RUN useradd --uid 10001 --no-log-init --home-dir /tmp orrery \
  && mkdir -p /app/handlers /app/data \
  && chown orrery /app/data
COPY --from=install /usr/bin/deno /usr/bin/tini /usr/local/bin/
COPY --from=install /opt/orrery /opt/orrery
COPY orrery /usr/local/bin/
COPY health.js /opt/orrery/
# On this address a node starts only with keys. Besides its store, it writes only to /tmp.
ENV ORRERY_HTTP=0.0.0.0:8080 DENO_DIR=/tmp/deno DENO_NO_UPDATE_CHECK=1
# A number, so that Kubernetes can tell that it is not root.
USER 10001:10001
# A node's defaults are here: cluster.json, handlers/ and data/orrery.db.
WORKDIR /app
VOLUME /app/data
EXPOSE 8080 7400
HEALTHCHECK --interval=15s --timeout=10s --start-period=30s CMD ["env", "OTEL_DENO=false", "deno", "run", "--no-config", "--allow-net", "--allow-env", "--allow-sys", "/opt/orrery/health.js"]
# As PID 1, tini passes signals on, and reaps the processes that handlers leave behind.
ENTRYPOINT ["tini", "--", "orrery"]
CMD ["node"]
