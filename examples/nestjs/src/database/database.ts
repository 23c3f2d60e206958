import {
  Injectable,
  Logger,
  OnApplicationShutdown,
  OnModuleInit,
} from "@nestjs/common";
import { Pool } from "pg";

/** The application's only pool: requests and jobs share it. */
@Injectable()
export class Database implements OnModuleInit, OnApplicationShutdown {
  private readonly logger = new Logger(Database.name);
  readonly pool = new Pool({
    connectionString: process.env.DATABASE_URL,
    max: 10,
  });

  async onModuleInit(): Promise<void> {
    await this.pool.query(`CREATE TABLE IF NOT EXISTS invoices (
      id serial PRIMARY KEY, customer text NOT NULL, sent_at timestamptz
    )`);
  }

  async onApplicationShutdown(): Promise<void> {
    await this.pool.end();
    this.logger.log("Closed the pool");
  }
}
