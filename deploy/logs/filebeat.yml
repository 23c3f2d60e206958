# Filebeat 8 or later: what nodes print, brought to Elasticsearch as it is: its fields are the Elastic Common Schema's.
# Put elasticsearch-template.json first; docs/logs.md says how.
# Try changes with `filebeat test config -c "$PWD/filebeat.yml"`.
filebeat.inputs:
  # Standard output in a file, as with systemd's StandardOutput=append:/var/log/orrery/a.log.
  - type: filestream
    id: orrery
    paths:
      - /var/log/orrery/*.log
    # The audit file has field names of its own, which the data stream would reject.
    prospector.scanner.exclude_files: ['/audit\.log$']
  # In containers instead:
  # - type: filestream
  #   id: orrery-containers
  #   paths: [/var/log/containers/orrery-*.log]
  #   prospector.scanner.symlinks: true
  #   parsers: [container: { stream: all }]
  # In systemd's journal instead:
  # - type: journald
  #   id: orrery
  #   include_matches.match: [_SYSTEMD_UNIT=orrery.service]

processors:
  # The ready line is for supervisors, and alone has texts where the schema has objects.
  - replace:
      fields:
        - field: message
          pattern: '"event":"node\.ready","http":("[^"]*"),"node":"[^"]*"'
          replacement: '"event.action":"node.ready","url.full":$1'
  - decode_json_fields:
      fields: [message]
      target: ""
      overwrite_keys: true
      expand_keys: true
      add_error_key: true
  - add_host_metadata: ~

output.elasticsearch:
  hosts: ["${ELASTICSEARCH_URL:http://127.0.0.1:9200}"]
  api_key: "${ELASTICSEARCH_API_KEY:}"
  index: logs-orrery-default

setup.template.enabled: false
setup.ilm.enabled: false
