-- What there is of the store in the schema $1, and what the role may do there.
select json_build_object(
  'hasSchema', n.oid is not null,
  'mayCreateSchema', has_database_privilege(current_database(), 'create'),
  'mayUse', has_schema_privilege(n.oid, 'usage'),
  'mayCreate', has_schema_privilege(n.oid, 'create'),
  'owner', pg_get_userbyid(c.relowner),
  'isOwner', pg_has_role(c.relowner, 'usage'),
  'ownerMayCreate', has_schema_privilege(c.relowner, n.oid, 'create'),
  'hasFormat', exists (select from pg_class where relnamespace = n.oid and relname = 'store_format')
)
from (select) one
left join pg_namespace n on n.nspname = $1
left join pg_class c on c.relnamespace = n.oid and c.relname = 'store_parameter'
