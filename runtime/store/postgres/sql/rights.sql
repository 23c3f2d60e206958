-- Who may submit what, in a form that dumps can live with. It replaces the table `submitter` and the row security of
-- inbox.sql: rows that name roles can't be restored where a role is missing, and row security fails the dumps of all
-- roles but the owner, or hides rows from them.
--
-- A right is now a privilege. Each list of namespaces has a view `submit_to_…` that returns it, and a role has the list
-- if it was granted that view's column. So rights follow a role that is renamed, and are in a dump exactly if other
-- privileges are. It is the column's privilege, because no default privilege, `grant … on all tables` or predefined role
-- gives that.

-- Each list's view, with each role that has it. Others may be able to create views in the schema, so the owner counts.
create view submit_grant as
  select c.oid::regclass as list, acl.grantee as role
  from pg_class inbox, pg_class c, pg_attribute a, aclexplode(a.attacl) acl
  where inbox.oid = 'inbox'::regclass and c.relname >= 'submit_to_' and c.relname < 'submit_to`'
    and c.relnamespace = inbox.relnamespace and c.relowner = inbox.relowner
    and a.attrelid = c.oid and a.attnum = 1 and acl.privilege_type = 'SELECT' and acl.grantee <> 0;

-- Roles that submit read `submit_grant`, which shows nothing that the catalog doesn't.
create or replace function submit_privileges() returns setof text
language sql stable set search_path from current as $$
  values ('insert (namespaces, id, idempotency_key, request, payload) on inbox'), ('select on submit_right, submit_grant'),
    ('execute on function submit, submit_is_taken')
$$;

-- The namespaces of each role whose rights the current user has.
create function submit_lists() returns setof text[]
language plpgsql stable set search_path from current as $$
declare
  one regclass;
begin
  for one in select list from submit_grant where pg_has_role(role, 'usage') loop
    return query execute format('select namespaces from %s', one);
  end loop;
end $$;

create or replace view submit_right with (security_barrier) as
  select namespaces from submit_lists() namespaces
  union all
  select null from pg_class where oid = 'inbox'::regclass and pg_has_role(relowner, 'usage');

-- Takes a role's list away. Views that nobody has any more stay: dropping one would wait for open transactions.
create function submit_drop_list(of_role regrole) returns void
language plpgsql set search_path from current as $$
declare
  one regclass;
begin
  perform pg_advisory_xact_lock('inbox'::regclass::oid::int4, 0);
  for one in select list from submit_grant where role = of_role loop
    execute format('revoke select (namespaces) on %s from %s', one, of_role);
  end loop;
end $$;

-- Gives a role this list in place of the one that it has.
create function submit_set_list(of_role regrole, namespaces text[]) returns void
language plpgsql set search_path from current as $$
declare
  list constant text := 'submit_to_'
    || coalesce(left(encode(sha256(convert_to(namespaces::text, 'UTF8')), 'hex'), 32), 'any_queue');
  owner constant regrole := (select relowner from pg_class where oid = 'inbox'::regclass);
begin
  perform submit_drop_list(of_role);
  if not exists (select from pg_class where oid = to_regclass(list) and relowner = owner) then
    execute format('create view %I as select %L::text[] as namespaces', list, namespaces);
    execute format('alter view %I owner to %s', list, owner);
  end if;
  execute format('grant select (namespaces) on %I to %s', list, of_role);
end $$;

create or replace function grant_submit(role regrole, namespaces text[] default null) returns void
language plpgsql set search_path from current as $$
declare
  privilege text;
begin
  if namespaces = '{}' then perform submit_refuse('namespaces', 'must not be empty; null means all queues'); end if;
  perform submit_check('queue', coalesce(to_jsonb(one), 'null')) from unnest(namespaces) one;
  perform submit_set_list(role, namespaces);
  execute format('grant usage on schema %I to %s', current_schema(), role);
  for privilege in select submit_privileges() loop
    execute format('grant %s to %s', privilege, role);
  end loop;
end $$;

create or replace function revoke_submit(role regrole) returns void
language plpgsql set search_path from current as $$
declare
  privilege text;
begin
  perform submit_drop_list(role);
  -- The owner needs its own rights to run a node.
  if role = (select relowner from pg_class where oid = 'inbox'::regclass) then return; end if;
  for privilege in select submit_privileges() loop
    execute format('revoke %s from %s', privilege, role);
  end loop;
  execute format('revoke usage on schema %I from %s', current_schema(), role);
end $$;

revoke all on function submit_drop_list, submit_set_list from public;

create trigger own_namespaces before insert on inbox for each row execute function submit_check_row();
alter table inbox enable always trigger own_namespaces;
drop policy own_namespaces on inbox;
alter table inbox disable row level security;

do $$
declare
  one record;
begin
  for one in select * from submitter where role in (select oid from pg_roles) loop
    perform submit_set_list(one.role, one.namespaces);
    execute format('grant select on submit_grant to %s', one.role);
  end loop;
end $$;
drop table submitter;
