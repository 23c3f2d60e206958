-- Lists the statements of nodes that name the schema $1 and wait for their node, and ends those older than $2 ms.
select pid, host(client_addr), ceil(left_ms), case when left_ms <= 0 then pg_terminate_backend(pid) end
from pg_stat_activity, lateral (select $2 - 1000 * extract(epoch from now() - xact_start) as left_ms) age
where usename = session_user and datname = current_database() and state = 'active' and xact_start is not null
  and wait_event in ('ClientRead', 'ClientWrite')
  and query ~ '^/\* orrery [0-9a-f-]{13} \*/ ' and strpos(query, $1 || '.') > 0
