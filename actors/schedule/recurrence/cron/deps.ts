/**
 * Croner, which reads the cron texts of schedules that version 0.1.0 stored.
 * @module
 */
export { CronDate, CronPattern } from "croner";
