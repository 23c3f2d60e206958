-- Lets jobs from SQL have `collect`. It locks no table.

-- The function of postponements.sql keeps the other options.
alter function submit_check rename to submit_check_uncollected;

create function submit_check(path text, value jsonb) returns void
language plpgsql set search_path from current as $$
declare
  part record;
begin
  if path = 'keepPlace' then
    perform submit_refuse(path, 'is only supported by POST /job');
  elsif path <> 'collect' then
    perform submit_check_uncollected(path, value);
  elsif jsonb_typeof(value) = 'object' then
    for part in select * from jsonb_each(value) loop
      perform submit_check_collect(part.key, part.value);
    end loop;
  elsif value <> 'false' then
    perform submit_refuse(path, 'must be false, or an object such as {"key": "user-7", "wait": "5m", "size": 100}');
  end if;
end $$;

create function submit_check_collect(field text, value jsonb) returns void
language plpgsql set search_path from current as $$
begin
  if field = 'key' then
    if not submit_matches(value, '.', 255) then
      perform submit_refuse('collect.key', 'must be a string of 1 to 255 characters');
    end if;
  elsif field = 'size' then
    if not submit_is_whole(value, 1, 1000) then
      perform submit_refuse('collect.size', 'must be a whole number from 1 to 1000');
    end if;
  elsif field <> 'wait' then
    perform submit_refuse('collect.' || field, 'is not an option');
  elsif not submit_is_whole(value, 0, 315619200000) and not submit_matches(
    value,
    '^\s*(([0-9.]+ ?(w|weeks?|d|days?|h|hrs?|hours?|m|mins?|minutes?|s|secs?|seconds?|ms|msecs?|milliseconds?),? ?)+|P[0-9.WDTHMS]+)\s*$',
    64
  ) then
    perform submit_refuse('collect.wait', 'must be a duration from 0 to ten years: ms as a number, or text like "30s"');
  end if;
end $$;

-- Checks what `collect` can't be combined with. The database doesn't know what handlers declare.
create function submit_check_collected(request jsonb, payload text) returns void
language plpgsql set search_path from current as $$
begin
  if request -> 'collect' = 'false' then
    if payload !~ '^\s*\[' then perform submit_refuse('collect', 'is false, so the payload must be a list of items'); end if;
    return;
  end if;
  perform submit_refuse(
    argument,
    format('can''t be used with collect: %s. For a job of its own, send a list as the payload, with collect: false', instead)
  )
  from (values
    ('id', 'id', 'an item has no job of its own. To make it safe to repeat, give it an idempotency_key'),
    ('unique', 'unique', 'to add an item only once, give it an idempotency_key'),
    ('delay', 'delay', 'a list is due after collect.wait'),
    ('runAt', 'run_at', 'a list is due after collect.wait')
  ) refused (field, argument, instead)
  where request ? field;
end $$;
-- Default privileges may differ from those with which the first ones were made.
grant execute on function submit_check, submit_check_collect, submit_check_collected to public;

-- As in queue_one.sql, but it also checks and marks a request with `collect`. Older nodes make a failed job of it, and
-- the mark puts the version that it needs into that job's error.
create or replace function submit_check_row() returns trigger
language plpgsql set search_path from current as $$
declare
  trace_context constant text := current_setting('orrery.trace_context', true);
begin
  if octet_length(trace_context) between 1 and 8192 then
    new.request := new.request::jsonb || jsonb_build_object('payload', trace_context);
  end if;
  if strpos(new.request, '"queue-one"') > 0 then
    if new.request::jsonb #>> '{unique,onConflict}' = 'queue-one' then
      new.request := new.request::jsonb || '{"queue-one needs 0.7.0": true}';
    end if;
  end if;
  if strpos(new.request, '"collect"') > 0 then
    if new.request::jsonb -> 'collect' is not null then
      perform submit_check_collected(new.request::jsonb, new.payload);
      new.request := new.request::jsonb || '{"collect needs 0.9.0": true}';
    end if;
  end if;
  if (select pg_has_role(relowner, 'usage') from pg_class where oid = tg_relid) then return new; end if;
  if exists (select from submit_right r where r.namespaces is not distinct from new.namespaces) then return new; end if;
  raise 'permission denied: the role % was not granted these namespaces; call submit instead', current_user
    using errcode = 'insufficient_privilege';
end $$;
