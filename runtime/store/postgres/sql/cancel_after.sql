-- Lets jobs from SQL have `sla.cancelAfter`, and refuses `signal` by name. It locks no table.

-- The function of collect.sql keeps the other options.
alter function submit_check rename to submit_check_uncancelled;

create function submit_check(path text, value jsonb) returns void
language plpgsql set search_path from current as $$
begin
  if path = 'signal' then
    perform submit_refuse(path, 'is only supported by POST /job');
  elsif path <> 'sla.cancelAfter' then
    perform submit_check_uncancelled(path, value);
  elsif not submit_is_whole(value, 1, 315619200000) and not submit_matches(
    value,
    '^(?=.*[1-9])\s*(([0-9.]+ ?(w|weeks?|d|days?|h|hrs?|hours?|m|mins?|minutes?|s|secs?|seconds?|ms|msecs?|milliseconds?),? ?)+|P[0-9.WDTHMS]+)\s*$',
    64
  ) then
    perform submit_refuse(path, 'must be a duration from 1 ms to ten years: ms as a number, or text like "30s"');
  end if;
end $$;
-- Default privileges may differ from those with which the first ones were made.
grant execute on function submit_check to public;

-- As in collect.sql, but it also checks and marks a request with `sla.cancelAfter`.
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
  if strpos(new.request, '"cancelAfter"') > 0 then
    if new.request::jsonb #> '{sla,cancelAfter}' is not null then
      if jsonb_typeof(new.request::jsonb -> 'collect') = 'object' then
        perform submit_refuse('sla.cancelAfter', 'can''t be used with collect: it would cancel later items before their time');
      end if;
      new.request := new.request::jsonb || '{"sla.cancelAfter needs 0.10.0": true}';
    end if;
  end if;
  if (select pg_has_role(relowner, 'usage') from pg_class where oid = tg_relid) then return new; end if;
  if exists (select from submit_right r where r.namespaces is not distinct from new.namespaces) then return new; end if;
  raise 'permission denied: the role % was not granted these namespaces; call submit instead', current_user
    using errcode = 'insufficient_privilege';
end $$;
