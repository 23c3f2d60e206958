-- Ends the statements that begin with the comment $1: the driver has stopped waiting for them. One that waits for a
-- synchronous standby would otherwise keep its locks and its connection for as long as the standby is away.
-- An idle connection may be a pooler's by now, so it is ended only if it is $2, which the driver had to itself.
select count(pg_terminate_backend(pid)) from pg_stat_activity
where usename = session_user and starts_with(query, $1) and (state = 'active' or pid = $2) and pid <> pg_backend_pid()
