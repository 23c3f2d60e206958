-- What applications call: `submit`, and `grant_submit` and `revoke_submit` for the store's owner. See docs/sql.md.
--
-- `submit` runs with its caller's rights. Its checks are in submit_checks.sql.

-- The hash by which a key names its job. The keys of a role with namespaces are kept apart by queue, as those of an API
-- key are.
create function submit_key_hash(key text, own_queue text) returns text
language sql stable
return translate(
  encode(sha256(coalesce(convert_to(own_queue, 'UTF8') || '\x00'::bytea, '') || convert_to(key, 'UTF8')), 'base64'),
  '+/=', '-_'
);

-- Tells a role that can't read jobs no more than the API tells any key.
create function submit_is_taken(job_id text) returns boolean
language sql stable security definer set search_path = pg_catalog, pg_temp set enable_seqscan = off
return exists (select from actor where id = job_id) or exists (select from inbox where id = job_id);

-- `payload`: json, jsonb, or a row; text is read as JSON. `options`: any other fields of POST /job.
create function submit(
  name text,
  payload anycompatible default null::json,
  queue text default null,
  delay interval default null,
  run_at timestamptz default null,
  priority int4 default null,
  concurrency_key text default null,
  tags text[] default null,
  id text default null,
  idempotency_key text default null,
  options jsonb default null
) returns text
language plpgsql set search_path from current set plan_cache_mode = force_generic_plan as $$
declare
  called_at constant timestamptz := clock_timestamp();
  request jsonb := jsonb_strip_nulls(jsonb_build_object(
    'name', name, 'queue', queue, 'priority', priority, 'concurrencyKey', concurrency_key, 'id', id,
    'delay', ceil(extract(epoch from called_at + delay - called_at) * 1000),
    -- Rounded up, because a job never starts early.
    'runAt', case when isfinite(run_at)
      then to_char((run_at + interval '999 microseconds') at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')
      else run_at::text end,
    'tags', tags
  ));
  payload_text text := coalesce(
    case when pg_typeof(payload) in ('text'::regtype, 'varchar'::regtype) then payload::text::json else to_json(payload) end,
    'null'
  );
  field record;
  granted record;
  own_queue text;
  job_id text := 's' || lpad(to_hex((extract(epoch from called_at) * 1000)::int8), 11, '0')
    || left(md5(gen_random_uuid()::text), 16);
begin
  if name is null then perform submit_refuse('name', 'must not be null'); end if;
  if options is not null then
    if jsonb_typeof(options) <> 'object' then perform submit_refuse('options', 'must be a JSON object'); end if;
    perform submit_refuse(key, 'is given twice, as an argument and in options')
      from jsonb_object_keys(options) key where request ? key;
    request := request || options;
  end if;
  for field in select * from jsonb_each(request) loop
    perform submit_check(field.key, field.value);
  end loop;
  if request ?& '{delay,runAt}' then perform submit_refuse('run_at and delay', 'can''t be used together'); end if;
  if num_nonnulls(request -> 'id', request -> 'unique', idempotency_key) > 1 then
    perform submit_refuse('only one of id, unique and idempotency_key', 'can be used');
  end if;
  if request ? 'unique' and not request -> 'unique' ? 'key' then perform submit_refuse('unique.key', 'is required'); end if;
  if idempotency_key !~ '^[\x21-\x7e]+$' or length(idempotency_key) > 255 then
    perform submit_refuse('idempotency_key', 'must be 1 to 255 visible ASCII characters');
  end if;
  if octet_length(payload_text) > 262144 then perform submit_refuse('payload', 'must be at most 262144 bytes of JSON'); end if;

  queue := request ->> 'queue';
  select r.namespaces into granted from submit_right r
    where r.namespaces is null
      or exists (select from unnest(r.namespaces) one where queue = one or starts_with(queue, one || '.'))
    order by r.namespaces nulls first limit 1;
  if not found then
    raise 'orrery.submit: the role % may not submit to %', current_user, coalesce('the queue ' || queue, 'every queue')
      using errcode = 'insufficient_privilege', hint = 'Name a queue in one of the namespaces that it was granted.';
  end if;
  if granted.namespaces is not null then own_queue := queue; end if;

  if idempotency_key is not null then
    job_id := 'k' || submit_key_hash(idempotency_key, own_queue);
  elsif request ? 'unique' then
    job_id := 'u' || submit_key_hash(request #>> '{unique,key}', own_queue) || '@' || job_id;
  elsif request ? 'id' then
    job_id := request ->> 'id';
    if submit_is_taken(job_id) then
      raise 'orrery.submit: a job with the id % exists', job_id using errcode = 'unique_violation';
    end if;
  end if;
  insert into inbox (namespaces, id, idempotency_key, request, payload)
    values (granted.namespaces, job_id, idempotency_key, request::text, payload_text);
  return job_id;
end $$;

-- The rights that `submit` needs, as GRANT and REVOKE name them.
create function submit_privileges() returns setof text
language sql stable set search_path from current as $$
  values ('insert (namespaces, id, idempotency_key, request, payload) on inbox'), ('select on submit_right'),
    ('execute on function submit, submit_is_taken')
$$;

-- Lets a role call `submit`, for all queues or for those of some namespaces. A later call replaces the namespaces.
create function grant_submit(role regrole, namespaces text[] default null) returns void
language plpgsql set search_path from current as $$
declare
  privilege text;
begin
  if namespaces = '{}' then perform submit_refuse('namespaces', 'must not be empty; null means all queues'); end if;
  perform submit_check('queue', coalesce(to_jsonb(one), 'null')) from unnest(namespaces) one;
  insert into submitter values (role, namespaces)
    on conflict on constraint submitter_pkey do update set namespaces = excluded.namespaces;
  execute format('grant usage on schema %I to %s', current_schema(), role);
  for privilege in select submit_privileges() loop
    execute format('grant %s to %s', privilege, role);
  end loop;
end $$;

create function revoke_submit(role regrole) returns void
language plpgsql set search_path from current as $$
declare
  privilege text;
begin
  delete from submitter s where s.role = revoke_submit.role;
  -- The owner needs its own rights to run a node.
  if role = (select relowner from pg_class where oid = 'inbox'::regclass) then return; end if;
  for privilege in select submit_privileges() loop
    execute format('revoke %s from %s', privilege, role);
  end loop;
  execute format('revoke usage on schema %I from %s', current_schema(), role);
end $$;

revoke all on function submit, submit_is_taken, grant_submit, revoke_submit from public;
