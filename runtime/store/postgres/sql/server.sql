-- What the driver needs to know of a server before it uses a connection.
select json_build_object(
  'version', current_setting('server_version_num')::int4,
  'versionName', split_part(current_setting('server_version'), ' ', 1),
  'readOnly', pg_is_in_recovery() or current_setting('transaction_read_only') = 'on',
  'encoding', current_setting('server_encoding'),
  'isolation', current_setting('default_transaction_isolation'),
  -- Neon turns fsync off, because its commits are made durable by other servers.
  'fsync', current_setting('fsync') = 'on' or coalesce(current_setting('neon.tenant_id', true), '') <> '',
  'synchronousCommit', current_setting('synchronous_commit'),
  'standbyNames', current_setting('synchronous_standby_names'),
  'role', current_user,
  'database', current_database(),
  'pid', pg_backend_pid()
)
