/**
 * Answers: error texts of Redis 6.2, 7.0, 7.2 and 8, of Upstash, of Dragonfly and of the client,
 * with the fault that each means for a write. A
 * text that was misunderstood belongs here first.
 *
 * Sources: the servers' own texts; 7.0's were recorded.
 * @module
 */
import type { FaultCode } from "../../../../fault.ts";

/** One text, and the fault that a write fails with. */
export interface RedisAnswer {
  readonly text: string;
  readonly means: FaultCode;
}

/** Refusals that a command gets as they are, and a script wrapped in a text that depends on the version. */
const REFUSALS: readonly RedisAnswer[] = [
  { text: "OOM command not allowed when used memory > 'maxmemory'.", means: "full" },
  { text: "READONLY You can't write against a read only replica.", means: "read-only" },
  {
    text:
      "MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist " +
      "to disk. Commands that may modify the data set are disabled, because this instance is " +
      "configured to report errors during writes if RDB snapshotting fails " +
      "(stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error.",
    means: "read-only",
  },
  {
    text: "MISCONF Errors writing to the AOF file: No space left on device",
    means: "read-only",
  },
  { text: "NOREPLICAS Not enough good replicas to write.", means: "unavailable" },
];

/** The answers to a script that fails, by version: 6.2 puts the refusal behind the script's name. */
const WRAPPINGS: readonly ((refusal: string) => string)[] = [
  (refusal) => refusal,
  (refusal) =>
    `ERR Error running script (call to f_0123456789abcdef0123456789abcdef01234567): ` +
    `@user_script:12: @user_script: 12: -${refusal} `,
  (refusal) => `${refusal} script: 0123456789abcdef0123456789abcdef01234567, on @user_script:12.`,
];

/** The server's, of every version. */
export const SERVER_ANSWERS: readonly RedisAnswer[] = [
  ...REFUSALS.flatMap(({ text, means }) => WRAPPINGS.map((wrap) => ({ text: wrap(text), means }))),
  { text: "LOADING Redis is loading the dataset in memory", means: "unavailable" },
  {
    text: "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
    means: "unavailable",
  },
  { text: "CLUSTERDOWN The cluster is down", means: "unavailable" },
  { text: "CLUSTERDOWN Hash slot not served", means: "unavailable" },
  { text: "TRYAGAIN Multiple keys request during rehashing of slot", means: "unavailable" },
  { text: "MOVED 8032 127.0.0.1:7001", means: "unavailable" },
  {
    text: "BUSY Redis is busy running a script. You can only call SCRIPT KILL or SHUTDOWN NOSAVE.",
    means: "unavailable",
  },
  { text: "ERR max number of clients reached", means: "unavailable" },
  { text: "ERR DB capacity quota exceeded", means: "full" },
  { text: "ERR max requests limit exceeded. Limit: 500000, Usage: 500000", means: "unavailable" },
  { text: "ERR max daily request limit exceeded", means: "unavailable" },
  { text: "ERR max concurrent connections exceeded", means: "unavailable" },
  { text: "ERR Your database has been temporarily rate-limited", means: "unavailable" },
  { text: "ERR max request size exceeded", means: "corrupt" },
  {
    text: "ERR Error running script (call to 0123): @user_script:2: script tried accessing " +
      "undeclared key, key: {o0}seq",
    means: "mismatch",
  },
  {
    text: "ERR Error running script (call to f_0123): @user_script:12: @user_script: 12: " +
      "Lua script attempted to access a non local key in a cluster node",
    means: "unavailable",
  },
  {
    text:
      "ERR Script attempted to execute a write command while the cluster is down and readonly " +
      "script: 0123, on @user_script:12.",
    means: "unavailable",
  },
  {
    text: "ERR Can not execute the command on a stale replica script: 0123, on @user_script:12.",
    means: "unavailable",
  },
  {
    text:
      "ERR Error running script (call to f_0123): @user_script:12: Script killed by user with " +
      "SCRIPT KILL...",
    means: "unavailable",
  },
  {
    text: "ERR Script killed by user with SCRIPT KILL... script: 0123, on @user_script:12.",
    means: "unavailable",
  },
  { text: "NOAUTH Authentication required.", means: "mismatch" },
  { text: "WRONGPASS invalid username-password pair or user is disabled.", means: "mismatch" },
  {
    text: "NOPERM User jobs has no permissions to run the 'evalsha' command",
    means: "mismatch",
  },
  {
    text: "NOPERM this user has no permissions to run the 'evalsha' command or its subcommand",
    means: "mismatch",
  },
  { text: "NOPERM this user has no permissions to run the 'evalsha' command", means: "mismatch" },
  {
    text: "ERR The user executing the script can't run this command or subcommand script: 0123, " +
      "on @user_script:12.",
    means: "mismatch",
  },
  {
    text: "DENIED Redis is running in protected mode because protected mode is enabled",
    means: "mismatch",
  },
  {
    text: "ERR Error running script (call to f_0123): @user_script:12: @user_script: 12: " +
      "The user executing the script can't run this command or subcommand",
    means: "mismatch",
  },
  {
    text: "ERR ACL failure in script: User jobs has no permissions to run the 'set' command " +
      "script: 0123, on @user_script:12.",
    means: "mismatch",
  },
  { text: "ERR DB index is out of range", means: "mismatch" },
  {
    text: "ERR unknown command 'EVALSHA', with args beginning with: '0123' ",
    means: "mismatch",
  },
  {
    text: "ERR user_script:12: attempt to index local 'record' (a nil value) script: 0123, " +
      "on @user_script:12.",
    means: "corrupt",
  },
  {
    text: "ERR Error running script (call to f_0123): @user_script:12: @user_script: 12: " +
      "-WRONGTYPE Operation against a key holding the wrong kind of value ",
    means: "corrupt",
  },
  {
    text: "WRONGTYPE Operation against a key holding the wrong kind of value script: 0123, " +
      "on @user_script:12.",
    means: "corrupt",
  },
  // An unknown refusal: the write's outcome has to be read.
  { text: "UNHEARDOF of in any version so far", means: "timeout" },
];

/** The client's errors when there is no answer. */
export const CLIENT_ANSWERS: readonly RedisAnswer[] = [
  { text: "Command timed out", means: "timeout" },
  { text: "Connection is closed.", means: "timeout" },
  { text: "Reached the max retries per request limit (which is 0).", means: "timeout" },
  { text: "read ECONNRESET", means: "timeout" },
  { text: "Socket closed unexpectedly", means: "timeout" },
  {
    text: "Socket timeout: the server has sent nothing for 2000 ms",
    means: "timeout",
  },
  {
    text: "Stream isn't writeable and enableOfflineQueue options is false",
    means: "unavailable",
  },
  {
    text: "Cluster isn't ready and enableOfflineQueue options is false",
    means: "unavailable",
  },
  { text: "connect ECONNREFUSED 127.0.0.1:1", means: "unavailable" },
  { text: "connect EHOSTUNREACH 10.0.0.1:6379", means: "unavailable" },
  { text: "getaddrinfo ENOTFOUND x", means: "unavailable" },
  { text: "getaddrinfo EAI_AGAIN x", means: "unavailable" },
  {
    text: "Too many Cluster redirections. Last error: ReplyError: TRYAGAIN Multiple keys request " +
      "during rehashing of slot",
    means: "unavailable",
  },
  {
    text: "All sentinels are unreachable. Retrying from scratch after 500ms. Last error: " +
      "WRONGPASS invalid username-password pair or user is disabled.",
    means: "mismatch",
  },
];
