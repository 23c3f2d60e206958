-- Lets jobs from SQL have `unique.onConflict: queue-one`. It locks no table.

-- As in metadata.sql, with one more case.
create or replace function submit_check(path text, value jsonb) returns void
language plpgsql set search_path from current as $$
begin
  if path = 'traceContext' then
    perform submit_refuse(path, 'is given as the setting orrery.trace_context');
  elsif path = 'unique.onConflict' then
    if value not in ('"keep"', '"queue-one"') then
      perform submit_refuse(path, 'must be keep or queue-one; the others are only supported by POST /job');
    end if;
  elsif path <> 'metadata' then
    perform submit_check_others(path, value);
  elsif jsonb_typeof(value) <> 'object' or value @? 'strict $.* ? (@.type() != "string")' then
    perform submit_refuse(path, 'must be an object of strings');
  elsif octet_length(value::text) > 8192 then
    perform submit_refuse(path, 'must be at most 8192 bytes of JSON');
  end if;
end $$;

-- As in metadata.sql, but it marks such a request. Older nodes would take it for `keep`, and drop the job. They refuse
-- an unknown field, so they make a failed job instead, whose error has the name of that field.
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
  if (select pg_has_role(relowner, 'usage') from pg_class where oid = tg_relid) then return new; end if;
  if exists (select from submit_right r where r.namespaces is not distinct from new.namespaces) then return new; end if;
  raise 'permission denied: the role % was not granted these namespaces; call submit instead', current_user
    using errcode = 'insufficient_privilege';
end $$;
