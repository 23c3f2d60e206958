-- Has the server close this connection when the node is gone. The values of the URL's `options` and of the role stay.
select set_config(name, value, false)
from (values
  ('tcp_keepalives_idle', '10s'), ('tcp_keepalives_interval', '5s'), ('tcp_keepalives_count', '4'),
  ('tcp_user_timeout', '30s')
) wanted (name, value) join pg_settings using (name)
where source not in ('client', 'user', 'database user')
