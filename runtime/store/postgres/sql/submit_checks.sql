-- The checks of jobs from SQL. They apply what they can of the rules of POST /job, so that a mistake fails the caller's
-- transaction. The node that reads the row applies all rules again.
--
-- This is no migration: it is run whenever migrations are, so edit it in place. To bring a change to existing stores,
-- add a migration, even an empty one. It locks no table.

create or replace function submit_refuse(field text, rule text) returns void
language plpgsql as $$
begin
  raise 'orrery.submit: % %', field, rule using errcode = 'invalid_parameter_value';
end $$;

-- Whether `value` is a string of at most `chars_max` characters that matches `pattern`.
create or replace function submit_matches(value jsonb, pattern text, chars_max int4) returns boolean
language sql immutable
return jsonb_typeof(value) = 'string' and length(value #>> '{}') <= chars_max and value #>> '{}' ~ pattern;

create or replace function submit_is_whole(value jsonb, least_value int8, most int8) returns boolean
language sql immutable
return case when jsonb_typeof(value) = 'number'
  then value::numeric between least_value and most and value::numeric = trunc(value::numeric) else false end;

create or replace function submit_is_duration(value jsonb) returns boolean
language sql immutable
return submit_is_whole(value, 0, 315619200000) or submit_matches(
  value,
  '^\s*(([0-9.]+ ?(w|weeks?|d|days?|h|hrs?|hours?|m|mins?|minutes?|s|secs?|seconds?|ms|msecs?|milliseconds?),? ?)+|P[0-9.WDTHMS]+)\s*$',
  64
);

-- Checks one field of a request, or with a `path` like retry.base, a part of one.
create or replace function submit_check(path text, value jsonb) returns void
language plpgsql set search_path from current as $$
declare
  id_pattern constant text := '^[A-Za-z0-9._:@/~+=-]+$';
  id_chars constant text := ' characters from A-Z a-z 0-9 . _ : @ / ~ + = -';
  part record;
begin
  if path in ('name', 'queue') then
    if not submit_matches(value, '^[A-Za-z0-9][A-Za-z0-9._:-]*$', 100) then
      perform submit_refuse(path, 'must be 1 to 100 characters from A-Z a-z 0-9 . _ : - and start with a letter or digit');
    elsif starts_with(value #>> '{}', 'orrery.') then
      perform submit_refuse(path, 'must not begin with "orrery."');
    end if;
  elsif path in (
    'delay', 'timeout', 'retry.base', 'retry.max', 'retention.completed', 'retention.failed', 'sla.startWithin',
    'sla.finishWithin', 'sla.succeedWithin', 'unique.window'
  ) then
    if not submit_is_duration(value) then
      perform submit_refuse(path, 'must be a duration from 0 to ten years: ms as a number, or text like "30s"');
    end if;
  elsif path in ('sla.cancelAfter', 'idleTimeout') then
    if not submit_is_duration(value) or value #>> '{}' !~ '[1-9]' then
      perform submit_refuse(path, 'must be a duration from 1 ms to ten years: ms as a number, or text like "30s"');
    end if;
  elsif path = 'maxPostponements' then
    if not submit_is_whole(value, 0, 1000000) then
      perform submit_refuse(path, 'must be a whole number from 0 to 1000000');
    end if;
  elsif path = 'priority' then
    if not submit_is_whole(value, 0, 9) then perform submit_refuse(path, 'must be a whole number from 0 to 9'); end if;
  elsif path = 'retry.attempts' then
    if not submit_is_whole(value, 1, 100) then perform submit_refuse(path, 'must be a whole number from 1 to 100'); end if;
  elsif path in ('concurrencyKey', 'parentKey') then
    if not submit_matches(value, id_pattern, 100) then perform submit_refuse(path, 'must be 1 to 100' || id_chars); end if;
  elsif path = 'id' then
    if not submit_matches(value, id_pattern, 200) then perform submit_refuse(path, 'must be 1 to 200' || id_chars); end if;
  elsif path = 'tags' then
    if jsonb_typeof(value) <> 'array' or jsonb_array_length(value) > 20 then
      perform submit_refuse(path, 'must be a list of at most 20 tags');
    elsif exists (select from jsonb_array_elements(value) tag where not submit_matches(tag, id_pattern, 100)) then
      perform submit_refuse(path, 'must each be 1 to 100' || id_chars);
    end if;
  elsif path = 'runAt' then
    if not submit_matches(value, '^\s*(19[7-9]\d|2[01]\d\d)-\d\d-\d\d[Tt ]\d\d:\d\d[0-9:.,]* ?[-+ZzUuGg]', 64) then
      perform submit_refuse(path, 'must be a date, time and zone from 1970 to 2199');
    end if;
  elsif path = 'delivery' then
    if value not in ('"at-least-once"', '"at-most-once"') then
      perform submit_refuse(path, 'must be at-least-once or at-most-once');
    end if;
  elsif path = 'retry.backoff' then
    if value not in ('"exponential"', '"fixed"') then perform submit_refuse(path, 'must be exponential or fixed'); end if;
  elsif path = 'retry.exhausted' then
    if value not in ('"fail"', '"hold"') then perform submit_refuse(path, 'must be fail or hold'); end if;
  elsif path = 'unique.key' then
    if not submit_matches(value, '.', 255) then perform submit_refuse(path, 'must be a string of 1 to 255 characters'); end if;
  elsif path = 'unique.shared' then
    if jsonb_typeof(value) <> 'boolean' then perform submit_refuse(path, 'must be true or false'); end if;
  elsif path = 'unique.onConflict' then
    if value not in ('"keep"', '"queue-one"') then
      perform submit_refuse(path, 'must be keep or queue-one; the others are only supported by POST /job');
    end if;
  elsif path = 'metadata' then
    if jsonb_typeof(value) <> 'object' or value @? 'strict $.* ? (@.type() != "string")' then
      perform submit_refuse(path, 'must be an object of strings');
    elsif octet_length(value::text) > 8192 then
      perform submit_refuse(path, 'must be at most 8192 bytes of JSON');
    end if;
  elsif path = 'collect' then
    if jsonb_typeof(value) = 'object' then
      for part in select * from jsonb_each(value) loop
        perform submit_check_collect(part.key, part.value);
      end loop;
    elsif value <> 'false' then
      perform submit_refuse(path, 'must be false, or an object such as {"key": "user-7", "wait": "5m", "size": 100}');
    end if;
  elsif path = 'traceContext' then
    perform submit_refuse(path, 'is given as the setting orrery.trace_context');
  elsif path in ('retry', 'retention', 'sla', 'unique') then
    if jsonb_typeof(value) <> 'object' then perform submit_refuse(path, 'must be an object'); end if;
    for part in select * from jsonb_each(value) loop
      perform submit_check(path || '.' || part.key, part.value);
    end loop;
  elsif path in ('debounce', 'throttle', 'schedule', 'keepPlace', 'keyInherited', 'signal') then
    perform submit_refuse(path, 'is only supported by POST /job');
  elsif path not in ('expires', 'retry.factor', 'retry.jitter', 'retry.on', 'retry.notOn') then
    perform submit_refuse(path, 'is not an option');
  end if;
end $$;

create or replace function submit_check_collect(field text, value jsonb) returns void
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
  elsif not submit_is_duration(value) then
    perform submit_refuse('collect.wait', 'must be a duration from 0 to ten years: ms as a number, or text like "30s"');
  end if;
end $$;

-- Checks what `collect` can't be combined with. The database doesn't know what handlers declare.
create or replace function submit_check_collected(request jsonb, payload text) returns void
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
  if request #> '{sla,cancelAfter}' is not null then
    perform submit_refuse('sla.cancelAfter', 'can''t be used with collect: it would cancel later items before their time');
  end if;
end $$;

-- The trigger of the inbox. A role that inserts rows without `submit` can't claim other namespaces. The owner inserts the
-- rows of all roles when it restores them.
create or replace function submit_check_row() returns trigger
language plpgsql set search_path from current as $$
declare
  trace_context constant text := current_setting('orrery.trace_context', true);
begin
  -- Libraries send the trace context as a setting. It goes under the one key that no request uses.
  if octet_length(trace_context) between 1 and 8192 then
    new.request := new.request::jsonb || jsonb_build_object('payload', trace_context);
  end if;
  if strpos(new.request, '"collect"') > 0 then
    if new.request::jsonb -> 'collect' is not null then
      perform submit_check_collected(new.request::jsonb, new.payload);
    end if;
  end if;
  if (select pg_has_role(relowner, 'usage') from pg_class where oid = tg_relid) then return new; end if;
  if exists (select from submit_right r where r.namespaces is not distinct from new.namespaces) then return new; end if;
  raise 'permission denied: the role % was not granted these namespaces; call submit instead', current_user
    using errcode = 'insufficient_privilege';
end $$;

-- They run with the caller's rights, whatever the database's default privileges are.
grant execute on function submit_refuse, submit_matches, submit_is_whole, submit_is_duration, submit_check,
  submit_check_collect, submit_check_collected to public;
