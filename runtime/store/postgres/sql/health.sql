-- What the doctor looks at, beyond server.sql. $1 is the store's schema.
select json_build_object(
  'autovacuum', current_setting('autovacuum') = 'on' and current_setting('track_counts') = 'on',
  'freeConnections', (
    select least(
      current_setting('max_connections')::int4
        - current_setting('superuser_reserved_connections')::int4
        -- PostgreSQL 16 and later have this role and this setting.
        - case when exists(select from pg_roles where rolname = 'pg_use_reserved_connections' and not pg_has_role(oid, 'usage'))
          then current_setting('reserved_connections', true)::int4 else 0 end
        - (select sum(numbackends) from pg_stat_database),
      case when not rolsuper then least(
        nullif(rolconnlimit, -1) - (select count(*) from pg_stat_activity where usename = rolname),
        nullif(datconnlimit, -1) - (select numbackends from pg_stat_database where datid = d.oid)
      ) end
    )
    from pg_roles, pg_database d where rolname = session_user and datname = current_database()
  ),
  -- Only their names: an ordinary role doesn't see their states.
  'standbys', array(select lower(application_name) from pg_stat_replication),
  'bytes', (
    select coalesce(sum(pg_total_relation_size(c.oid)), 0) from pg_class c join pg_namespace n on n.oid = c.relnamespace
    where n.nspname = $1 and c.relkind = 'r'
  ),
  -- What keeps vacuum from removing dead rows. An open transaction that has written makes every new snapshot as old as
  -- itself, in all databases, so it goes before the sessions that only seem old.
  'holder', (
    select json_build_object('kind', kind, 'name', name, 'who', who, 'seconds', seconds, 'transactions', transactions)
    from (
      select case when datname is null then 'standby' else 'session' end as kind, pid::text as name,
        concat_ws(', ', 'role ' || usename, 'application ' || nullif(application_name, '')) as who,
        -- Null for another role's session.
        floor(extract(epoch from now() - xact_start)) as seconds,
        greatest(age(backend_xid), case when datname is null or datname = current_database() then age(backend_xmin) end)
          as transactions,
        age(backend_xid) as own_age
      from pg_stat_activity
      where pid <> pg_backend_pid() and usename is not null and coalesce(query, '') not ilike 'vacuum%'
      union all
      select 'prepared', gid, 'role ' || owner, floor(extract(epoch from now() - prepared)), age(transaction),
        age(transaction)
      from pg_prepared_xacts
      union all
      select 'slot', slot_name, '', null, age(xmin), null from pg_replication_slots
    ) holders
    where transactions is not null order by transactions desc, own_age desc nulls last limit 1
  )
)
