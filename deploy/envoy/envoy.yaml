# Envoy in front of Orrery's nodes (docs/proxies.md). Change the nodes' addresses and the certificate, then:
#   envoy --mode validate -c envoy.yaml
static_resources:
  listeners:
    - name: orrery
      address:
        socket_address: { address: 0.0.0.0, port_value: 443 }
      # Only a request that fits can be sent again; a worker's has up to 7 MiB.
      per_connection_buffer_limit_bytes: 8388608
      filter_chains:
        - transport_socket:
            name: envoy.transport_sockets.tls
            typed_config:
              "@type": type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.DownstreamTlsContext
              common_tls_context:
                # Browsers open only six HTTP/1.1 connections, and each tab needs one for events.
                alpn_protocols: [h2, http/1.1]
                tls_certificates:
                  - certificate_chain: { filename: /etc/ssl/orrery/cert.pem }
                    private_key: { filename: /etc/ssl/orrery/key.pem }
          filters:
            - name: envoy.filters.network.http_connection_manager
              typed_config:
                "@type": type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager
                stat_prefix: orrery
                # Sets X-Forwarded-For, for the audit log.
                use_remote_address: true
                # Streams and uploads have no end, so routes have no time-out. Event streams send something every 15 s.
                stream_idle_timeout: 75s
                # Envoy answers 503 when a connection breaks, but clients take 503 for "nothing was accepted" and repeat
                # the request. 502 tells them that nobody knows.
                local_reply_config:
                  mappers:
                    - filter:
                        response_flag_filter: { flags: [UC, UR, LR] }
                      status_code: 502
                route_config:
                  virtual_hosts:
                    - name: orrery
                      domains: ["*"]
                      routes:
                        - name: reads
                          match:
                            prefix: /
                            headers:
                              - name: ":method"
                                string_match: { safe_regex: { regex: GET|HEAD } }
                          route: &repeatable
                            cluster: orrery
                            timeout: 0s
                            retry_policy:
                              retry_on: connect-failure,reset,retriable-status-codes
                              retriable_status_codes: [503]
                              num_retries: 2
                              host_selection_retry_max_attempts: 3
                              retry_host_predicate: &another_node
                                - name: envoy.retry_host_predicates.previous_hosts
                                  typed_config:
                                    "@type": type.googleapis.com/envoy.extensions.retry.host.previous_hosts.v3.PreviousHostsPredicate
                        # Other routes ignore this header.
                        - name: jobs and flows with a key
                          match:
                            safe_regex: { regex: ".*/(job|flow)" }
                            headers:
                              - { name: idempotency-key, present_match: true }
                          route: *repeatable
                        # Passed on only if no node has seen it, or one has answered 503 and so accepted nothing.
                        - name: other writes
                          match: { prefix: / }
                          route:
                            cluster: orrery
                            timeout: 0s
                            retry_policy:
                              retry_on: connect-failure,retriable-status-codes
                              retriable_status_codes: [503]
                              num_retries: 2
                              host_selection_retry_max_attempts: 3
                              retry_host_predicate: *another_node
                http_filters:
                  - name: envoy.filters.http.router
                    typed_config:
                      "@type": type.googleapis.com/envoy.extensions.filters.http.router.v3.Router
  clusters:
    - name: orrery
      # An address below may also be a name that stands for all nodes.
      type: STRICT_DNS
      # A machine that is gone doesn't refuse connections.
      connect_timeout: 2s
      load_assignment:
        cluster_name: orrery
        endpoints:
          - lb_endpoints:
              - endpoint: { address: { socket_address: { address: 10.0.0.1, port_value: 8080 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.2, port_value: 8080 } } }
              - endpoint: { address: { socket_address: { address: 10.0.0.3, port_value: 8080 } } }
      # A node that starts, drains or has lost its store gets no requests.
      health_checks:
        - http_health_check: { path: /readyz, host: localhost }
          interval: 1s
          no_traffic_interval: 1s
          timeout: 3s
          unhealthy_threshold: 2
          healthy_threshold: 1
      # By default Envoy ignores health once half of the nodes are down. This waits until nearly all are, whose answers
      # then say why.
      common_lb_config:
        healthy_panic_threshold: { value: 1 }
      # Every event stream takes a connection, and all requests of a node that dies are repeated at once.
      circuit_breakers:
        thresholds:
          - { max_connections: 16384, max_requests: 16384, max_retries: 1024 }
